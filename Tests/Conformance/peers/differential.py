"""Sends the same requests to regdns and to a real Consul, and fails on any difference that a test does not declare.

Each test method of a `DifferentialTest` is one sequence:

    def test_session_info(self):
        session = self.put("/v1/session/create", {"Name": "a"})["ID"]
        self.get("/v1/session/info/{}", session)

A request returns a `Pair` of decoded bodies. A `Pair` in a path or a body stands for each server's own value.
The status, the body and the headers in `HEADERS` are compared. UUIDs and indexes are compared by shape only.
"""

import dataclasses
import fnmatch
import http.client
import json
import re
import shutil
import tempfile
import time
import unittest
import urllib.parse
from pathlib import Path

import programs
from servers import Server, wait_for

NODE = "n1"
HEADERS = ("Content-Type", "Allow", "Location", "X-Consul-Index", "X-Consul-KnownLeader", "X-Consul-LastContact")
INDEX_FIELDS = {"CreateIndex", "ModifyIndex", "X-Consul-Index"}
UUID = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")


@dataclasses.dataclass
class Pair:
    """One value from each server. Indexing a pair indexes both values."""

    consul: object
    regdns: object
    # Set on the pair that a request returns: the statuses and the response headers.
    status: "Pair | None" = None
    headers: "Pair | None" = None

    def __getitem__(self, key):
        return Pair(self.consul[key], self.regdns[key])

    def map(self, transform):
        return Pair(transform(self.consul), transform(self.regdns))

    @property
    def index(self):
        return self.headers["X-Consul-Index"].map(int)


def side_of(value, side):
    """Replaces each `Pair` in a value with one server's half."""
    if isinstance(value, Pair):
        return getattr(value, side)
    if isinstance(value, dict):
        return {key: side_of(item, side) for key, item in value.items()}
    return [side_of(item, side) for item in value] if isinstance(value, list) else value


def send(address, method, path, body=None, headers=None):
    """Returns the status, the headers and the body, which is decoded if it is JSON."""
    connection = http.client.HTTPConnection(address, timeout=30)
    try:
        data = body if body is None or isinstance(body, str | bytes) else json.dumps(body)
        connection.request(method, path, data.encode() if isinstance(data, str) else data, headers or {})
        response = connection.getresponse()
        text = response.read().decode(errors="replace")
        is_json = text and "application/json" in response.getheader("Content-Type", "")
        return response.status, response.headers, json.loads(text) if is_json else text
    finally:
        connection.close()


def differences(consul, regdns, location):
    """Yields the location and both values of each difference."""
    if isinstance(consul, dict) and isinstance(regdns, dict):
        for key in sorted(consul.keys() | regdns.keys()):
            yield from differences(consul.get(key, "<absent>"), regdns.get(key, "<absent>"), f"{location}.{key}")
    elif isinstance(consul, list) and isinstance(regdns, list) and len(consul) == len(regdns):
        for position, (left, right) in enumerate(zip(consul, regdns, strict=True)):
            yield from differences(left, right, f"{location}.{position}")
    elif comparable(consul, location) != comparable(regdns, location):
        yield location, consul, regdns


def comparable(value, location):
    """Removes what legitimately varies between two servers. The type is included because `0 == False` in Python."""
    if location.rsplit(".", 1)[-1] in INDEX_FIELDS and str(value).isdigit():
        return type(value), "0" if int(value) == 0 else "index" if int(value) < 10**14 else "too large"
    return type(value), UUID.sub("<uuid>", value) if isinstance(value, str) else value


class Consul:
    """A single real Consul server. `http` and `dns` are its addresses."""

    def __init__(self, directory, node=NODE, wan_port=-1, **settings):
        ports = dict(zip(("http", "dns", "serf_lan", "server"), programs.free_ports(4), strict=True))
        settings = {
            "node_name": node,
            "bind_addr": "127.0.0.1",
            "ports": {**ports, "serf_wan": wan_port, "grpc": -1},
            "server": True,
            "bootstrap_expect": 1,
            "performance": {"raft_multiplier": 1},
            "data_dir": str(Path(directory) / "data"),
            "disable_update_check": True,
            "disable_coordinates": True,
            **settings,
        }
        (Path(directory) / "consul.json").write_text(json.dumps(settings))
        self.http, self.dns = f"127.0.0.1:{ports['http']}", f"127.0.0.1:{ports['dns']}"
        self.program = programs.Program(directory, "consul", "agent", "-config-file", "consul.json")

    def wait_until_ready(self):
        # The tagged addresses appear once the agent has synced its own node with the catalog.
        url = f"http://{self.http}/v1/health/service/consul?passing"
        wait_for(lambda: '"lan"' in programs.fetch(url)[1], "Consul has a leader and its own node", 60)


class DifferentialTest(unittest.TestCase):
    """Starts one Consul and one regdns for the class, and empties both after each test."""

    regdns_flags = ()
    consul_settings = None

    @classmethod
    def setUpClass(cls):
        directory = Path(tempfile.mkdtemp(prefix="regdns-test-"))
        cls.addClassCleanup(shutil.rmtree, directory, ignore_errors=True)
        cls.consul = Consul(directory, **(cls.consul_settings or {}))
        cls.addClassCleanup(cls.consul.program.kill)
        cls.regdns = Server(directory, "--node", NODE, "--consul-domain", "consul", *cls.regdns_flags)
        cls.addClassCleanup(cls.regdns.kill)
        cls.regdns.start()
        cls.consul.wait_until_ready()

    def tearDown(self):
        for server in (self.consul, self.regdns):
            self.empty(server.http)

    @staticmethod
    def empty(address):
        def read(path):
            return send(address, "GET", path)[2] or []

        def remove(path, name):
            send(address, "PUT", path + urllib.parse.quote(name))

        for session in read("/v1/session/list"):
            remove("/v1/session/destroy/", session["ID"])
        send(address, "DELETE", "/v1/kv/?recurse")
        for service in read("/v1/agent/services"):
            remove("/v1/agent/service/deregister/", service)
        for check in read("/v1/agent/checks"):
            remove("/v1/agent/check/deregister/", check)
        for node in read("/v1/catalog/nodes"):
            if node["Node"] != NODE:
                send(address, "PUT", "/v1/catalog/deregister", {"Node": node["Node"]})

    def request(self, method, path, *arguments, body=None, headers=None, differs=(), settle=0):
        """Sends a request to both servers and compares the responses.

        `arguments` fill the `{}` in the path. `differs` lists shell patterns for the locations of harmless differences:
        `status`, `header.NAME`, `body`, `body.0.Service.Tags` and so on; give the reason in a comment. With `settle`,
        the request is repeated for up to that many seconds until the responses agree.
        """
        deadline = time.monotonic() + settle
        while True:
            responses = [
                send(
                    getattr(self, side).http,
                    method,
                    path.format(*side_of(list(arguments), side)) if arguments else path,
                    side_of(body, side),
                    side_of(headers, side),
                )
                for side in ("consul", "regdns")
            ]
            found = self.undeclared_differences(responses, [differs] if isinstance(differs, str) else differs)
            if not found:
                status, response_headers, document = (Pair(*values) for values in zip(*responses, strict=True))
                return Pair(document.consul, document.regdns, status, response_headers)
            if time.monotonic() >= deadline:
                self.fail(f"{method} {path} {body or ''}\n" + "\n".join(found))
            time.sleep(0.05)

    @staticmethod
    def undeclared_differences(responses, declared):
        documents = [
            {"status": status, "header": {name: headers.get(name) for name in HEADERS}, "body": body}
            for status, headers, body in responses
        ]
        patterns = list(declared)
        if all(document["body"] == "" for document in documents):
            # regdns also names a type for an empty body.
            patterns.append("header.Content-Type")
        return [
            f"  {location[1:]}: Consul {consul!r}, regdns {regdns!r}"
            for location, consul, regdns in differences(*documents, "")
            if not any(fnmatch.fnmatchcase(location[1:], pattern) for pattern in patterns)
        ]

    def get(self, path, *arguments, **options):
        return self.request("GET", path, *arguments, **options)

    def put(self, path, body=None, *arguments, **options):
        return self.request("PUT", path, *arguments, body=body, **options)

    def delete(self, path, *arguments, **options):
        return self.request("DELETE", path, *arguments, **options)
