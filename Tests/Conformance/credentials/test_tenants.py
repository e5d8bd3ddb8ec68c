"""What one tenant stores neither degrades the node, nor shows without a token, nor takes another's metrics."""

import json
import re
import socket
from collections import Counter
from urllib.parse import quote

import dnsraw
from servers import ServerTest, wait_for


def login(tenant):
    return {"Authorization": f"Bearer {tenant}"}


class Readiness(ServerTest):
    def start(self, *flags):
        self.node = self.server("--auth", "trusted", "--namespace-domain", "a=a.internal", "--stubzones", *flags)

    def status(self):
        return self.node.call("GET", "/api/v1/status")

    def degraded(self):
        return self.node.call("GET", "/readyz").get("degraded", [])

    def silent_server(self):
        server = socket.socket(type=socket.SOCK_DGRAM)
        self.addCleanup(server.close)
        server.bind(("127.0.0.1", 0))
        return server.getsockname()[1]

    def query_until_down(self, zone):
        def is_down():
            dnsraw.udp(dnsraw.hostport(self.node.dns), dnsraw.query(f"host.{zone}", "A"), timeout=1)
            upstreams = [each for each in self.status()["upstreams"] if zone in json.dumps(each)]
            return upstreams and upstreams[0]["state"] == "unresponsive"

        wait_for(is_down, f"the operator sees that the server of {zone} is down", 60)

    def test_stub_zones(self):
        self.start("--forward-zone", f"corp.test=127.0.0.1:{self.silent_server()}")
        for tenant, key, zone in (
            ("a", "internal/a/dns/stub/internal/a/merger", "merger.a.internal"),
            ("default", "local/skydns/dns/stub/test/merger", "merger.test"),
        ):
            value = quote(json.dumps({"host": "127.0.0.1", "port": self.silent_server()}))
            self.node.call("PUT", f"/v2/keys/skydns/{key}/ns1?value={value}", headers=login(tenant))
            self.query_until_down(zone)
            self.assertEqual((self.degraded(), self.status()["degraded"]), ([], []))
        self.query_until_down("corp.test")
        self.assertRegex("".join(self.degraded()), "^forwarding: .* is not responding for corp.test$")

    def test_invalid_values(self):
        self.start()
        self.node.call("PUT", "/v2/keys/skydns/internal/a/web/x1?value=nonsense", headers=login("a"))
        self.assertEqual(self.degraded(), [])
        self.assertIn("not valid service records: 1", "".join(self.status()["warnings"]))

    def test_the_problems_of_a_source_are_for_the_operator(self):
        catalog = self.directory()
        (catalog / "merger.json").write_text('{"instances": []}')
        self.start("--catalog-files", catalog)
        (catalog / "merger.json").write_text("{")
        wait_for(lambda: "merger" in json.dumps(self.status()["degraded"]), "the operator sees the problem")
        self.assertEqual(len(self.degraded()), 1)
        for path in ("/readyz", "/healthz", "/uptime"):
            self.assertNotIn("merger", json.dumps(self.node.call("GET", path)))


class ServiceMetrics(ServerTest):
    def test_namespaces_share_the_series(self):
        node = self.server("--auth", "trusted")
        for tenant, count in (("a", 2100), ("b", 10), ("c", 600)):
            for number in range(count):
                body = {"service_name": f"s{number}", "endpoint": {"type": "tcp", "value": "10.0.0.1:80"}}
                node.call("POST", "/api/v1/instances", {**body, "status": "STARTING", "lease": "never"}, login(tenant))
        page = node.call("GET", "/metrics")

        def series(name):
            return Counter(re.findall(rf'^regdns_registry_service_{name}{{namespace="(\w+)"', page, re.MULTILINE))

        self.assertEqual(series("instances"), {"a": 495, "b": 10, "c": 495})
        self.assertEqual(series("healthy_instances"), {"a": 1390, "b": 10, "c": 600})
