"""Requests and settings that are accepted for compatibility, but may not do what their author meant."""

from servers import ServerTest, wait_for


class Warnings(ServerTest):
    def test_two_leases(self):
        node, body = self.server(), {"service_name": "web", "endpoint": {"type": "tcp", "value": "10.0.0.1:80"}}
        for lease, ttl, ignored in (
            ("5m", 5, ["lease"]),
            (300, 5, ["lease"]),
            ("never", 5, ["ttl"]),
            ("1m", 60, []),
            ("5m", 0, []),
        ):
            reply = node.call("POST", "/api/v1/instances", {**body, "lease": lease, "ttl": ttl})
            self.assertEqual([text.split(": ignored")[0] for text in reply.get("warnings", [])], ignored)

    def test_both_lists_take_the_same_filters(self):
        node = self.server()
        node.register("web", "10.0.0.1:80", instance_id="up", tags=["a"])
        node.register("web", "10.0.0.2:80", {"type": "ttl", "ttl": "1h"})
        for route in ("services/web?", "instances?service_name=web&"):
            for query in ("status=UP", "healthy=true", "tags=a"):
                reply = node.call("GET", f"/api/v1/{route}{query}")
                self.assertEqual(([one["id"] for one in reply["instances"]], reply.get("warnings")), (["up"], None))
        self.assertIn("helthy", node.call("GET", "/api/v1/services/web?helthy=true")["warnings"][0])

    def test_an_alias_that_hides_its_srv_record(self):
        flat, plain = self.server("--flatten-aliases", "true"), self.server()
        for node in (flat, plain):
            for service, endpoint in (("a", "10.0.0.1:80"), ("b", "b.test"), ("c", "c.test:80"), ("d", "d.test:80")):
                node.register(service, endpoint)
        wait_for(lambda: "--flatten-aliases" in plain.log(), "the server warns")
        for node in (flat, plain):
            node.stop()
        (line,) = [line for line in (flat.log() + plain.log()).splitlines() if "--flatten-aliases" in line]
        self.assertRegex(line, r"service\W+c\b")

    def test_a_lookup_of_a_bare_service_name(self):
        node = self.server()
        node.register("payments", "10.0.0.1:80")
        node.register("idle", "10.0.0.2:80", status="STARTING")
        for name in ("payments", "idle"):
            self.assertIn(f"Did you mean {name}.skydns.local?", node.call("GET", f"/ui/resolve?name={name}"))
        self.assertNotIn("Did you mean", node.call("GET", "/ui/resolve?name=other"))
