"""The HTTP and etcd ports behind a reverse proxy: the client's address, and streams."""

import json
import subprocess
import urllib.request

import grpc
from changes.support import history
from resolver.support import unused_port
from servers import wait_for
from support import IntegrationTest

FORWARDED = {"X-Forwarded-For": "192.0.2.7"}


def field(number, value):
    return bytes([number << 3 | 2, len(value)]) + value


class ClientAddress(IntegrationTest):
    def write_through_each_api(self, node):
        """Returns the client of each write, according to the history."""
        before = len(history(node))
        instance = {"service_name": f"a{before}", "endpoint": {"type": "tcp", "value": "h"}}
        node.call("POST", "/api/v1/instances", instance, FORWARDED)
        node.call("PUT", "/v1/agent/service/register", {"Name": f"b{before}"}, FORWARDED)
        url = f'http://{node.etcd}/v2/keys/skydns/local/skydns/c{before}/x?value={{"host":"10.0.0.1"}}'
        urllib.request.urlopen(urllib.request.Request(url, method="PUT", headers=FORWARDED), timeout=30).close()
        with grpc.insecure_channel(node.etcd) as channel:
            put = field(1, f"/skydns/local/skydns/d{before}/x".encode()) + field(2, b'{"host":"10.0.0.1"}')
            channel.unary_unary("/etcdserverpb.KV/Put")(put, timeout=30, metadata=[("x-forwarded-for", "192.0.2.7")])
        wait_for(lambda: len(history(node)) == before + 4, "all writes are recorded")
        return {entry["client"] for entry in history(node)[:4]}

    def test_the_header_counts_only_while_its_sender_is_trusted(self):
        (settings := self.directory() / "regdns.yaml").write_text("trusted-proxies: 127.0.0.1/32\n")
        node = self.server("--config", settings, "--etcd", "127.0.0.1:0")
        self.assertEqual(self.write_through_each_api(node), {"192.0.2.7"})
        node.request("PUT", "/v1/agent/service/register", {"Name": "bad", "Port": 70000}, FORWARDED)
        wait_for(lambda: any("bad" in line and "192.0.2.7" in line for line in node.log().splitlines()), "it is logged")
        settings.write_text("trusted-proxies: 10.0.0.0/8\n")
        node.reload()
        wait_for(lambda: self.write_through_each_api(node) == {"127.0.0.1"}, "the new list applies")

    def test_an_explained_lookup_has_the_rights_of_the_client(self):
        node = self.server("--forward", f"127.0.0.1:{unused_port()}", "--allow-recursion", "127.0.0.0/8")
        response = node.call("GET", "/api/v1/lookup?name=example.org", None, FORWARDED)
        self.assertEqual(response["rcode"], "REFUSED")
        self.assertIn("192.0.2.7", json.dumps(response))

    def test_a_hidden_client_is_recorded_as_the_proxy_without_its_rights(self):
        node = self.server("--forward", f"127.0.0.1:{unused_port()}", "--allow-recursion", "127.0.0.0/8")
        hidden = {"Forwarded": "proto=https"}
        self.assertEqual(node.call("GET", "/api/v1/lookup?name=example.org", None, hidden)["rcode"], "REFUSED")
        node.call("PUT", "/v1/agent/service/register", {"Name": "web"}, hidden)
        wait_for(lambda: history(node), "the write is recorded")
        self.assertEqual(history(node)[0]["client"], "127.0.0.1")

    def test_a_forwarded_request_is_never_the_local_operator(self):
        node = self.server("--auth", "trusted")
        self.assertEqual(node.request("GET", "/api/v1/namespaces")[0], 200)
        for header in ("X-Forwarded-For", "X-Real-IP"):
            self.assertEqual(node.request("GET", "/api/v1/namespaces", None, {header: "127.0.0.1"})[0], 403)


class Streams(IntegrationTest):
    def nginx(self, node):
        """Starts nginx with nothing but a `proxy_pass`, and returns its address."""
        directory, address = self.directory(), f"127.0.0.1:{unused_port()}"
        paths = "".join(f"{kind}_temp_path .;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        server = f"server {{ listen {address}; location / {{ proxy_pass http://{node.http}; }} }}"
        main = "daemon off; master_process off; pid nginx.pid; events {}"
        (directory / "nginx.conf").write_text(f"{main} http {{ access_log off; {paths} {server} }}")
        process = subprocess.Popen(["/usr/sbin/nginx", "-p", directory, "-c", "nginx.conf", "-e", "stderr"])
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        wait_for((directory / "nginx.pid").exists, "nginx has started")
        return address

    def test_events_and_site_exports_are_not_held_back(self):
        west = self.server("--site", "west", "--export", "*")
        west.register("web", "10.2.0.1:80")
        proxy = self.nginx(west)
        with urllib.request.urlopen(f"http://{proxy}/api/v1/events", timeout=10) as events:
            self.assertEqual(events.readline(), b"event: ready\n")
        east = self.server("--site", "east", "--peer-site", f"west=http://{proxy}")
        wait_for(lambda: east.addresses("west._site.web") == ["10.2.0.1"], "the other site has a copy")
