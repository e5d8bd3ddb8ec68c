"""`--memory-limit 128MiB` limits the resident memory, and still admits what fits."""

import base64
import contextlib
import gzip
import http.client
import itertools
import json
import random
import re
import resource
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from clients import ANY_PORT, HTTP2, KIB, MIB, LimitTest
from servers import wait_for

SOURCES = Path(__file__).resolve().parents[3] / "Sources"
JSON, FORM = "application/json", "application/x-www-form-urlencoded"
CONNECTIONS = "regdns_memory_connections_bytes"
REFUSED_DNS = "regdns_dns_tcp_connections_refused_total"


def dense_bodies(size):
    """Returns bodies of about `size` bytes that are many times as large once they are parsed."""
    return [(JSON, '{"a":[' + "[0]," * (size // 4) + "0]}"), (FORM, "a&" * (size // 2))]


def request(address, method, path, body=None, headers=None):
    """Returns the response with its body in `data`, or None if the server closed the connection during the upload."""
    with contextlib.closing(http.client.HTTPConnection(address, timeout=120)) as connection:
        with contextlib.suppress(ConnectionError):
            connection.request(method, path, body, headers or {})
            response = connection.getresponse()
            response.data = response.read()
            return response
    return None


def routes(address):
    """Returns a port's routes. Every path in the sources is tried, and the router's `Allow` header has its methods."""
    folders = ("Features", "Extensions", "HTTPAdmin", "Services/APISupport")
    files = (file for folder in folders for file in (SOURCES / folder).rglob("*.swift"))
    texts = {text for file in files for text in re.findall(r'"([\w.{}-]*/[\w./{}-]*)"', file.read_text())}
    paths = {re.sub(r"\{.*?\}", "a", text).strip("/") for text in texts}
    paths |= {"preserve", "sync", "verify", "events", "join", "leave", "api/v1/revocations/restore"}
    found = set()
    for path in {prefix + path for prefix in ("/", "/eureka/", "/v3/", "/api/v1/cluster/") for path in paths} | {
        "/v2/keys/a"
    }:
        response = request(address, "TRACE", path)
        if response.status == 405:
            found |= {(method, path) for method in re.findall("[A-Z]+", response.getheader("Allow", "POST"))}
    return sorted(route for route in found if route[0] not in ("HEAD", "OPTIONS"))


class ResidentMemory(LimitTest):
    def setUp(self):
        super().setUp()
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        self.node = self.server("--memory-limit", "128MiB", "--etcd", ANY_PORT, "--log-level", "error")

    def assert_within_limit(self, what=""):
        status = Path(f"/proc/{self.node.process.pid}/status").read_text()
        self.assertLess(int(re.search(r"VmHWM:\s+(\d+)", status)[1]) * KIB, 128 * MIB, what)

    def problems(self):
        return " ".join(self.node.call("GET", "/readyz").get("degraded", []))

    def fill(self, write):
        """Calls `write` with 0, 1, 2 and so on until the registry is full. Returns the number of accepted writes."""
        for number in itertools.count():
            status, text = write(number)
            self.assert_within_limit(f"after {number} writes")
            if status >= 300:
                self.assertIn("--memory-limit", str(text))
                return number

    def fill_with_keys(self):
        return self.fill(lambda n: self.node.request("PUT", f"/v1/kv/fill/{n}", random.randbytes(100_000)))

    def blocking_query(self):
        self.node.call("PUT", "/v1/kv/a", "1")
        return f"/v1/kv/a?index={self.node.call('GET', '/v1/kv/a')[0]['ModifyIndex']}"

    def test_idle_connections(self):
        for number in range(2000):
            self.assertEqual(self.get(self.node.http, "/version")[1], 200, f"connection {number}")
        self.assertEqual(self.problems(), "")
        # The registry cannot use what the connections have borrowed.
        self.assertGreater(self.fill_with_keys(), 150)

    def test_idle_connections_after_large_requests(self):
        body = " " * 200_000
        for _ in range(2000):
            connection = self.connect(self.node.http)
            connection.sendall(
                f"GET /version HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 200000\r\n\r\n{body}".encode()
            )
            self.assertEqual(connection.recv(12), b"HTTP/1.1 200")
        self.assert_within_limit()

    def test_a_thousand_watching_clients(self):
        head = f"GET {self.blocking_query()} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".encode()
        for _ in range(1000):
            self.connect(self.node.http).sendall(head)
        wait_for(lambda: self.node.metric("regdns_consul_waiting") == 1000, "all queries are waiting")
        self.assert_within_limit()

    def test_status_warns_before_connections_are_rejected(self):
        self.fill_with_keys()
        while "connections" not in self.problems():
            self.assertEqual({self.get(self.node.http, "/version")[1] for _ in range(20)}, {200})
        while (result := self.get(self.node.http, "/version"))[1] == 200:
            pass
        self.assertIn(b"--memory-limit", result[0].recv(4096))
        self.assert_within_limit()

    def test_status_warns_before_the_registry_is_full(self):
        for number in itertools.count():
            self.node.call("PUT", f"/v1/kv/{number}", "x" * 400_000)
            if self.problems():
                break
        self.assertRegex(self.problems(), "almost full.*--memory-limit")

    def test_incomplete_heads(self):
        head = b"GET / HTTP/1.1\r\n" + b"X-Padding: %s\r\n" % (b"x" * 15_000) * 3
        for _ in range(2500):
            self.connect(self.node.etcd).sendall(head)
        self.assertEqual(self.get(self.node.etcd, "/version")[1], 200)
        self.assert_within_limit()

    def test_incomplete_dns_messages(self):
        for _ in range(200):
            with contextlib.suppress(ConnectionError):
                self.connect(self.node.dns).sendall(b"\xff\xff" + b"x" * 60_000)
        # The budget is 2 MiB, and the connections would otherwise stay until they time out.
        wait_for(lambda: self.node.metric(REFUSED_DNS) >= 200 - 2 * MIB // 60_000, "the others are closed", 60)
        self.assertEqual(self.node.addresses("none"), [])

    def test_large_bodies_on_all_routes(self):
        all_routes = [(address, *route) for address in (self.node.http, self.node.etcd) for route in routes(address)]
        found = {(method, path) for _, method, path in all_routes}
        described = self.node.call("GET", "/openapi.json")["paths"]
        # The routes of SSDP exist only with that source.
        described = {re.sub(r"\{.*?\}", "a", path) for path in described if "ssdp" not in path}
        self.assertLessEqual(described, {path for _, path in found})
        others = {("PUT", "/v1/txn"), ("POST", "/eureka/apps/a"), ("POST", "/v3/kv/txn"), ("PUT", "/v2/keys/a")}
        self.assertLessEqual(others, found)
        self.fill(lambda n: self.node.request("PUT", f"/v1/kv/fill/{n}", "x" * 400_000))
        # The smaller bodies are just within the limit on values, and the larger ones within that on bytes.
        bodies = dense_bodies(500_000) * 2 + dense_bodies(1_040_000)
        with ThreadPoolExecutor(len(bodies)) as pool:
            for address, method, path in all_routes:
                if method == "GET":
                    continue
                sent = [pool.submit(request, address, method, path, text, {"Content-Type": t}) for t, text in bodies]
                for response in filter(None, (future.result() for future in sent)):
                    if b"too many values" in response.data or b"in flight" in response.data:
                        self.assertIn(b"--memory-limit", response.data)
                self.assert_within_limit(f"{method} {path}")

    def test_waits_on_all_routes(self):
        query = self.blocking_query().partition("?")[2]
        for address in (self.node.http, self.node.etcd):
            for path in (path for method, path in routes(address) if method == "GET"):
                wait = "true" if path.startswith("/v2") else "60s"
                client = HTTP2(self.connect(address))
                for _ in range(200):
                    client.start("GET", f"{path}?{query}&wait={wait}&" + "a&" * 500)
                client.synchronize()
                self.assert_within_limit(path)
                client.connection.close()
                wait_for(lambda: self.node.metric(CONNECTIONS) < MIB, f"the requests for {path} are released", 60)

    def test_blocking_queries_with_long_urls(self):
        path = self.blocking_query() + "&a" * 7900
        for _ in range(10):
            client = HTTP2(self.connect(self.node.http))
            for _ in range(250):
                client.start("GET", path)
            client.synchronize()
        wait_for(lambda: self.node.metric("regdns_consul_waiting") > 20, "some queries are waiting")
        self.assertIn("connections", self.problems())
        self.assertIn("--memory-limit", str(self.node.request("GET", path)))
        self.assertEqual(self.node.request("GET", "/v1/kv/a")[0], 200)
        self.assert_within_limit()

    def test_headers_of_checks(self):
        def register(number, headers):
            check = {"HTTP": "http://127.0.0.1:1/", "Interval": "24h", "Header": headers}
            body = json.dumps({"Name": f"s{number}", "Check": check}, separators=(",", ":"))
            return self.node.request("PUT", "/v1/agent/service/register", body)

        repeated = {"a" * 60: [""] * 10_000}
        native = {"service_name": "a", "endpoint": {"type": "tcp", "value": "127.0.0.1:1"}}
        native["checks"] = [{"type": "http", "headers": repeated}]
        for status, text in (register(0, repeated), self.node.request("POST", "/api/v1/instances", native)):
            self.assertEqual((status, "256 KiB" in str(text)), (400, True), str(text)[:300])
        self.assertGreater(self.fill(lambda number: register(number, {"a": [""] * 18_000})), 10)

    def check_lists(self, count, patterns):
        """Expects `count` matches of each pattern in the response for its path, with and without gzip."""
        for (path, pattern), encoding in itertools.product(patterns.items(), ("gzip", "identity")):
            response = request(self.node.http, "GET", path, None, {"Accept-Encoding": encoding})
            self.assertEqual(response.status, 200, f"{path}: {response.data[:300]}")
            self.assertIn(response.getheader("Content-Encoding"), (None, encoding))
            text = gzip.decompress(response.data) if response.getheader("Content-Encoding") else response.data
            self.assertEqual(text.count(pattern), count, path)
            self.assertTrue(text.endswith(b">") or json.loads(text), path)
            self.assert_within_limit(path)

    def fill_with_instances(self, note):
        def register(number):
            instance = {"hostName": f"h{number}", "app": "WEB", "ipAddr": "10.0.0.1", "vipAddress": "web"}
            instance |= {"dataCenterInfo": {"name": "MyOwn"}, "metadata": {"note": note()}}
            instance["leaseInfo"] = {"durationInSecs": 600}
            return self.node.request("POST", "/eureka/apps/WEB", {"instance": instance})

        return self.fill(register)

    def test_lists_of_a_full_registry(self):
        lists = dict.fromkeys(("/eureka/apps", "/eureka/apps/WEB", "/eureka/vips/web"), b"<note>")
        lists |= dict.fromkeys(("/api/v1/instances", "/v1/catalog/service/web", "/v1/health/service/web"), b'"note"')
        self.check_lists(self.fill_with_instances(lambda: "x" * 40_000), lists)

    def test_lists_that_do_not_compress(self):
        count = self.fill_with_instances(lambda: base64.b64encode(random.randbytes(30_000)).decode())
        self.check_lists(count, {"/eureka/apps": b"<note>", "/api/v1/instances": b'"note"'})

    def test_keys_that_do_not_compress(self):
        self.check_lists(self.fill_with_keys(), {"/v1/kv/fill/?recurse": b'"Key"'})

    def test_long_outputs_do_not_keep_failing_instances_in_dns(self):
        self.node = self.server("--memory-limit", "64MiB", "--log-level", "error")
        reports, check = [], {"type": "ttl", "ttl": "1h", "id": "a"}
        for number in range(800):
            name = self.node.register(f"job{number}", "10.0.0.1:80", check, lease="never")
            self.node.call("PUT", f"/api/v1/instances/{name}/checks/a")
            reports.append((f"/api/v1/instances/{name}/checks/a", {"state": "critical", "output": "é" * 2000}))
        for number in range(400):
            service = {"Name": f"c{number}", "Address": "10.0.0.2", "Check": {"TTL": "1h", "Status": "passing"}}
            self.node.call("PUT", "/v1/agent/service/register", service)
            reports.append((f"/v1/agent/check/update/service:c{number}", {"Status": "critical", "Output": "x" * 4000}))
        self.fill_with_keys()
        self.fill(lambda n: self.node.request("PUT", f"/v1/kv/small/{n}", "1"))
        for path, body in reports:
            self.node.call("PUT", path, body)
        self.assertEqual((self.node.addresses("job799"), self.node.addresses("c399")), ([], []))

    def test_a_full_registry_releases_locks(self):
        session = self.node.call("PUT", "/v1/session/create")["ID"]
        for number in range(40):
            self.assertIs(self.node.call("PUT", f"/v1/kv/lock/{number}?acquire={session}", "1"), True)
        self.fill_with_keys()
        self.fill(lambda n: self.node.request("PUT", f"/v1/kv/small/{n}", "1"))
        self.node.call("PUT", f"/v1/session/destroy/{session}")
        wait_for(lambda: session not in str(self.node.call("GET", "/v1/kv/lock/?recurse")), "the locks are released")
