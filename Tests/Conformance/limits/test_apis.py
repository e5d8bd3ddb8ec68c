"""The size limits of the HTTP, etcd, Eureka and Consul APIs. Each is tested with the largest accepted request too."""

import base64
import http.client
import json
import socket
import urllib.parse

from clients import ANY_PORT, KIB, MIB, LimitTest
from servers import wait_for


def padded(document, size):
    """Returns a JSON document that trailing spaces bring to `size` bytes."""
    return json.dumps(document).ljust(size)


def instance(**fields):
    return {"service_name": "web", "endpoint": {"type": "tcp", "value": "127.0.0.1:9"}, **fields}


class APITest(LimitTest):
    """Tests that share one server."""

    @classmethod
    def setUpClass(cls):
        owner = LimitTest()
        cls.addClassCleanup(owner.doCleanups)
        cls.node = owner.server("--etcd", ANY_PORT)

    def assert_limit(self, limit, request, status, text=""):
        """Checks that `request(limit)` succeeds, and that `request(limit + 1)` gets the status and the text."""
        accepted, document = request(limit)
        self.assertIn(accepted, range(200, 300), str(document)[:300])
        rejected, document = request(limit + 1)
        self.assertEqual(rejected, status, str(document)[:300])
        self.assertIn(text, str(document))

    def call(self, *request):
        return self.send(self.node.http, *request)

    def register(self, **fields):
        return self.node.request("POST", "/api/v1/instances", instance(**fields))


class Registry(APITest):
    def put(self, key, value):
        body = {name: base64.b64encode(text.encode()).decode() for name, text in (("key", key), ("value", value))}
        return self.send(self.node.etcd, "POST", "/v3/kv/put", json.dumps(body))

    def test_key(self):
        self.assert_limit(512, lambda size: self.put("k" * size, "v"), 400, "512")

    def test_instance(self):
        self.assertEqual(self.register(tags=[f"t{number}" for number in range(3000)])[0], 201)
        self.assertIn("65536", str(self.register(tags=[f"t{number}" for number in range(3300)])[1]))

        def consul(size):
            return self.node.request("PUT", "/v1/agent/service/register", {"Name": "big", "Tags": ["x" * size]})

        self.assertEqual(consul(63 * KIB)[0], 200)
        self.assertIn("65536", consul(64 * KIB)[1])

    def test_definition(self):
        self.assert_limit(MIB, lambda size: self.call("PUT", "/api/v1/definitions/web", padded({}, size)), 413)
        self.assert_limit(64, lambda size: self.node.request("PUT", f"/api/v1/definitions/{'n' * size}", {}), 400, "64")

    def test_namespace_name(self):
        server = self.server("--auth", "trusted")

        def register(name):
            return server.request("POST", "/api/v1/instances", instance(), {"Authorization": f"Bearer {name}"})

        self.assert_limit(1024, lambda size: register("n" * size), 400, "1024")
        self.assertEqual(register("a\tb")[0], 400)


class HTTP(APITest):
    def test_request_head(self):
        def status(*sizes):
            headers = {f"X-{number}": "x" * size for number, size in enumerate(sizes)}
            return self.node.request("GET", "/api/v1/services", headers=headers)[0]

        self.assertEqual([status(16000), status(16 * KIB)], [200, 431])
        self.assertEqual([status(16000, 16000), status(16000, 16000, 1000)], [200, 431])
        # The client adds Host and Accept-Encoding.
        self.assertEqual([status(*[1] * 98), status(*[1] * 99)], [200, 431])

    def test_request_body(self):
        self.assert_limit(MIB, lambda size: self.call("POST", "/api/v1/instances", padded(instance(), size)), 413)

    def test_imported_entry(self):
        self.node.call("PUT", "/v1/kv/imported", "1")
        entry = next(line for line in self.node.call("GET", "/api/v1/export").splitlines() if "imported" in line)
        self.assert_limit(10 * MIB, lambda size: self.call("POST", "/api/v1/import", entry.ljust(size)), 413)

    def test_values_of_an_imported_entry(self):
        """Neither array is an entry, but only the larger one is rejected before it is parsed."""
        for count, is_over in ((549_999, False), (550_000, True)):
            status, text = self.call("POST", "/api/v1/import", json.dumps([0] * count))
            self.assertEqual((status, "is not valid JSON" in text), (400, is_over), text)


class Eureka(APITest):
    def register_xml(self, extra):
        body = (
            "<instance><hostName>h</hostName><app>WEB</app><ipAddr>10.0.0.1</ipAddr><vipAddress>web</vipAddress>"
            f"<dataCenterInfo><name>MyOwn</name></dataCenterInfo>{extra}</instance>"
        )
        return self.call("POST", "/eureka/apps/WEB", body, "application/xml")

    def test_xml_elements(self):
        self.assert_limit(16384, lambda count: self.register_xml("<a/>" * (count - 7)), 400, "16384")

    def test_xml_depth(self):
        self.assert_limit(32, lambda depth: self.register_xml("<a>" * (depth - 1) + "</a>" * (depth - 1)), 400, "32")


class Consul(APITest):
    def service(self, **fields):
        return self.node.request("PUT", "/v1/agent/service/register", {"Name": "web", **fields})

    def select(self, expression):
        return self.node.request("GET", "/v1/catalog/nodes?filter=" + urllib.parse.quote_plus(expression, "()`={}"))

    def test_checks_of_a_node(self):
        def register(numbers):
            checks = [{"CheckID": f"c{number}", "Name": "c"} for number in numbers]
            return self.node.request("PUT", "/v1/catalog/register", {"Node": "n", "Address": "::1", "Checks": checks})

        self.assert_limit(1024, lambda count: register(range(count)), 400, "Too many checks")
        self.assertEqual(register([1024])[0], 400)

    def test_checks_of_a_session(self):
        def create(count):
            return self.node.request("PUT", "/v1/session/create", {"NodeChecks": ["serfHealth"] * count})

        self.assert_limit(1024, create, 400, "Too many checks")

    def test_service_meta(self):
        self.assert_limit(64, lambda count: self.service(Meta={f"k{n}": "v" for n in range(count)}), 400, "64")
        self.assert_limit(128, lambda size: self.service(Meta={"k" * size: "v"}), 400, "Key is too long")
        self.assert_limit(512, lambda size: self.service(Meta={"k": "v" * size}), 400, "Value is too long")

    def test_kv_key_and_value(self):
        self.assert_limit(4096, lambda size: self.node.request("PUT", f"/v1/kv/{'k' * size}", "v"), 400)
        self.assert_limit(512 * KIB, lambda size: self.call("PUT", "/v1/kv/k", "v" * size), 413)

    def test_transaction(self):
        def operations(count, size=1):
            value = base64.b64encode(bytes(size)).decode()
            return [{"KV": {"Verb": "set", "Key": f"t{number}", "Value": value}} for number in range(count)]

        self.assert_limit(128, lambda count: self.node.request("PUT", "/v1/txn", operations(count)), 413)
        self.assert_limit(512 * KIB, lambda size: self.call("PUT", "/v1/txn", padded(operations(1), size)), 413)
        self.assert_limit(383, lambda kib: self.call("PUT", "/v1/txn", json.dumps(operations(1, kib * KIB))), 413)

    def test_filter_and_pattern_length(self):
        self.assertEqual([self.select("Node==a".ljust(size))[0] for size in (16000, 16 * KIB)], [200, 431])
        self.assert_limit(4096, lambda size: self.select(f"Node matches `[{'a' * (size - 2)}]`"), 500, "4096")

    def test_filter_nesting(self):
        self.assert_limit(32, lambda depth: self.select("(" * depth + "Node==a" + ")" * depth), 500, "32 levels")
        self.assert_limit(32, lambda depth: self.select("not " * depth + "Node==a"), 500, "32 levels")
        self.assert_limit(32, lambda depth: self.select(f"Node matches `{'(' * depth}a{')' * depth}`"), 500, "deeply")


class Health(APITest):
    def test_check_count(self):
        self.assert_limit(16, lambda count: self.register(checks=[{"type": "ttl", "ttl": "1h"}] * count), 400, "16")

    def test_check_interval_and_timeout(self):
        def check(interval, timeout):
            return self.register(checks=[{"type": "tcp", "interval": f"{interval}ms", "timeout": f"{timeout}ms"}])

        self.assert_limit(86_400_000, lambda interval: check(interval, 1000), 400, "interval")
        self.assert_limit(30_000, lambda timeout: check(60_000, timeout), 400, "timeout")
        self.assertEqual([check(interval, 50)[0] for interval in (99, 100)], [400, 201])

    def test_output_is_truncated(self):
        def output(instance_id):
            return self.node.health(instance_id)["checks"][0].get("output", "")

        reported = self.node.register("reported", "127.0.0.1:9", {"id": "ttl", "type": "ttl", "ttl": "1h"})
        self.node.call("PUT", f"/api/v1/instances/{reported}/checks/ttl", {"state": "warning", "output": "x" * 2000})
        self.assertEqual(output(reported), "x" * 1024)

        probed = self.node.register("probed", self.node.http, {"type": "http", "path": "/metrics"})
        self.assertEqual(len(wait_for(lambda: output(probed), "the probe has run")), 512)

    def test_drain_reason(self):
        def drain(size):
            return self.node.request("PUT", "/api/v1/hosts/10.0.0.1/drain", {"reason": "x" * size})

        self.assert_limit(1024, drain, 400, "1024")


class Traces(LimitTest):
    def test_the_export_queue_drops_the_newest_requests(self):
        collector = socket.socket()
        self.addCleanup(collector.close)
        # The port refuses connections, because the socket does not listen.
        collector.bind(("127.0.0.1", 0))
        server = self.server("--traces", f"http://127.0.0.1:{collector.getsockname()[1]}")
        connection = http.client.HTTPConnection(server.http, timeout=20)
        self.addCleanup(connection.close)
        for _ in range(8200):
            connection.request("GET", "/api/v1/services")
            connection.getresponse().read()
        self.assertEqual(server.metric("regdns_traces_waiting"), 8192)
        self.assertGreaterEqual(server.metric("regdns_traces_left_out_total"), 8)
