"""Fills a server with the kinds of entry whose owner is recorded when a token for `web*` writes them."""

import http.client
import json
import os
import subprocess
from urllib.parse import quote

from servers import ServerTest

SCOPE = ("--service", "web*")
# The estimate includes the allocator's rounding, so two equal servers can differ by a few of about 5,000 entries.
ROUNDING = 10


def address(n):
    return f"10.{n >> 16}.{n >> 8 & 255}.{n & 255}"


def key(pattern):
    def put(n):
        value = quote(json.dumps({"host": address(n)}))
        return "PUT", f"/v2/keys/skydns/local/skydns/{pattern.format(n)}", f"value={value}"

    return put


def application(n, vip=None):
    fields = {"instanceId": f"e{n}", "app": f"WEB{n}", "hostName": address(n), "ipAddr": address(n), "status": "UP"}
    fields |= {"vipAddress": vip or f"v{n}.corp", "dataCenterInfo": {"name": "MyOwn"}}
    fields |= {"leaseInfo": {"durationInSecs": 3600}}
    return "POST", f"/eureka/apps/WEB{n}", json.dumps({"instance": fields})


REGION_KEY, HOST_KEY = key("east/web/x{}"), key("host{}/web/x1")


class Client:
    """One connection with one token."""

    def __init__(self, node, token):
        self.connection, self.token = http.client.HTTPConnection(node.http, timeout=60), token

    def send(self, method, path, body=""):
        kind = "x-www-form-urlencoded" if path.startswith("/v2/") else "json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": f"application/{kind}"}
        self.connection.request(method, path, body.encode(), headers)
        response = self.connection.getresponse()
        self.body = response.read().decode()
        return response.status

    def add_ballast(self, node, fraction):
        """Fills that much of the registry with large keys."""
        n, target = 0, fraction * node.metric("regdns_memory_registry_limit_bytes")
        while node.metric("regdns_memory_registry_bytes") < target:
            if self.send("PUT", f"/v2/keys/skydns/ballast/{n}", "value=" + "x" * 50_000) != 201:
                raise AssertionError(self.body)
            n += 1

    def fill(self, put, first=0):
        """Returns how many entries fit."""
        n = first
        while self.send(*put(n)) < 300:
            n += 1
        if "--memory-limit" not in self.body:
            raise AssertionError(f"entry {n}: {self.body}")
        return n - first


class FillTest(ServerTest):
    def setUp(self):
        self.secret = self.directory() / "jwt.secret"
        self.secret.write_text("0123456789abcdef" * 4)
        self.auth = ("--auth", "jwt", "--jwt-secret-file", self.secret)
        self.small = (*self.auth, "--memory-limit", "64MiB")

    def client(self, node, *scope):
        command = [os.environ["REGDNS"], "token", "--namespace", "default", "--jwt-secret-file", self.secret, *scope]
        client = Client(node, subprocess.check_output(command, text=True, timeout=60).strip())
        self.addCleanup(client.connection.close)
        return client
