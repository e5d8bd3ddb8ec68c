"""Requests and settings that are accepted for compatibility, but may not do what their author meant."""

import json

from changes.support import down, run
from servers import ServerTest, wait_for

INSTANCE = {"service_name": "web", "instance_id": "w", "endpoint": {"type": "tcp", "value": "10.0.0.1:80"}}
INVALID_FIELDS = [
    *(("locality", value) for value in ("New York", "a/b/c", {"region": "eu"}, ["a"], 7, True)),
    *((name, value) for name in ("zero_weight", "zero_priority") for value in ("yes", 1, {})),
]


def ignored_names(reply):
    return [text.split(": invalid value")[0] for text in reply["warnings"]]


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


class FormerlyIgnoredInput(ServerTest):
    """0.3.0 ignored these names, so their invalid values must not fail a request."""

    def setUp(self):
        self.node = self.server()

    def test_registrations_updates_and_imports(self):
        node = self.node
        for name, value in INVALID_FIELDS:
            body = {**INSTANCE, "lease": "never", "weight": 1, "priority": 1, name: value}
            for request in (
                ("POST", "/api/v1/instances", body),
                ("PUT", "/api/v1/instances/w", body),
                ("POST", "/api/v1/import", {"instance": body}),
            ):
                self.assertEqual(ignored_names(node.call(*request)), [name], request)
                self.assertNotIn(name, node.instance("w"))
            reply = node.call("POST", "/api/v1/restore", {"operations": [{"put": json.dumps({"instance": body})}]})
            self.assertEqual(reply["results"][0]["status"], "ok")
            self.assertIn(f"{name}: invalid value", reply["results"][0]["reason"])

    def test_the_import_command(self):
        lines = [
            {"instance": {**INSTANCE, "lease": "never", "locality": "New York"}, "check_home": 1},
            {"drain": {"host": "10.0.0.1", "service": "web", "scoped": "no"}},
        ]
        file = self.node.directory / "export"
        header = run(self.node, "export").stdout.splitlines()[0]
        file.write_text("\n".join([header, *map(json.dumps, lines)]))
        result = run(self.node, "import", file)
        self.assertEqual(result.returncode, 0, result.stderr)
        for line, name in ((2, "locality"), (2, "check_home"), (3, "service"), (3, "scoped")):
            self.assertRegex(result.stderr, f"export:{line}: .*{name}: invalid value")
        self.assertEqual(self.node.health("w")["state"], "maintenance")

    def test_the_filters_of_a_service(self):
        node = self.node
        node.register("web", "10.0.0.1:80", tags=["a"])
        node.call("POST", "/api/v1/import", {"instance": {**INSTANCE, "status": "IDLE"}})
        for query in ("status=passing", "status=%zz", "locality=New+York", "locality=a/b/c", "tags=a,"):
            reply = node.call("GET", f"/api/v1/services/web?{query}")
            self.assertEqual((len(reply["instances"]), ignored_names(reply)), (2, [query.split("=")[0]]), query)
        for query, count in (("status=up", 1), ("status=DOWN", 0), ("status=IDLE", 1), ("tags=b", 0)):
            reply = node.call("GET", f"/api/v1/services/web?{query}")
            self.assertEqual((len(reply["instances"]), reply.get("warnings")), (count, None), query)

    def test_the_exit_status_of_a_deregistration(self):
        for query in ("exit_status=-1", "exit_status=256", "exit_status=", "holder=h&exit_status=killed"):
            self.node.call("POST", "/api/v1/instances", {**INSTANCE, "holder": "h"})
            self.assertEqual(ignored_names(self.node.call("DELETE", f"/api/v1/instances/w?{query}")), ["exit_status"])
            self.assertEqual((self.node.instance("w"), down(self.node)), ({}, {}))

    def test_the_status_of_a_report(self):
        node, path = self.node, "/api/v1/instances/w/checks/ttl"
        node.register("web", "10.0.0.1:80", {"type": "ttl", "ttl": "1h"}, instance_id="w")
        for status in ("ok", 200, "maintenance"):
            self.assertEqual(ignored_names(node.call("PUT", path, {"status": status})), ["status"])
            self.assertEqual(node.health("w")["state"], "passing")
        self.assertEqual(node.call("PUT", path, {"status": "critical"}), "")
        self.assertEqual(node.health("w")["state"], "critical")

    def test_a_consul_locality_with_a_zero_value(self):
        for value in ("", False, 0, [], {"Region": False}):
            self.node.call("PUT", "/v1/agent/service/register", {"Name": "web", "Locality": value})
            self.node.call("PUT", "/v1/catalog/register", {"Node": "x", "Address": "10.0.0.1", "Locality": value})

    def test_commands_reject_an_invalid_locality(self):
        for command, rest in (("add", ()), ("add", ("--keep",)), ("run", ("--", "echo", "started"))):
            result = run(self.node, command, "web", "10.0.0.1:80", "--id", "w", "--locality", "New York", *rest)
            self.assertEqual((result.returncode, result.stdout, self.node.instance("w")), (1, "", {}))
            self.assertIn("expected REGION/ZONE", result.stderr)
