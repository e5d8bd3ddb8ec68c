"""A second `regdns apply` writes nothing, and no run restarts a check or ends a drain."""

from changes.support import history
from servers import wait_for
from support import TTL_CHECK, ApplyTest, Backend, entry, offers, trace


class Idempotence(ApplyTest):
    def setUp(self):
        self.node = self.server()

    def test_a_second_run_writes_nothing(self):
        entries = [entry("web-1", weight=0, priority=0, locality="eu/a", metadata={"b": 1.5, "a": ["é"]}, tags=["t"])]
        entries += [{"service_name": "DB", "endpoint": "https://db.example/v1"}, entry("job-1", checks=[TTL_CHECK])]
        rules = [{"service": "web", "weighted": True, "failover": False}]
        first = self.sync(self.node, "team", entries, rules, created=4)
        self.assertEqual((len(offers(first)), len(history(self.node))), (1, 1))
        before = trace(self.node)
        for flags in ((), ("--take-over",)):
            second = self.sync(self.node, "team", entries[::-1], rules, *flags, unchanged=4)
            self.assertEqual((trace(self.node), offers(second)), (before, []))

    def test_defaults_that_are_written_out_are_not_a_change(self):
        self.sync(self.node, "team", [entry("web-1", checks=[TTL_CHECK]), entry("web-2")], created=2)
        defaults = {"status": "UP", "tags": [], "checks": [], "lease": "never", "text": "", "ttl_answer": 0}
        entries = [entry("web-1", checks=[{"id": "ttl", "type": "ttl", "ttl": "60m"}])]
        entries += [entry("web-2", {"type": "tcp", "value": "10.0.0.1:80"}, **defaults)]
        self.sync(self.node, "team", entries, unchanged=2)

    def test_a_reported_check_retains_its_result(self):
        checked = entry("web-1", checks=[TTL_CHECK])
        self.sync(self.node, "team", [checked], created=1)
        self.assertEqual(self.node.addresses("web"), [])
        self.node.call("PUT", "/api/v1/instances/web-1/checks/ttl", {"output": "fine"})
        results = self.node.health("web-1")["checks"]
        self.sync(self.node, "team", [checked], unchanged=1)
        self.sync(self.node, "team", [checked | {"weight": 5}], changed=1)
        self.sync(self.node, "other", [checked | {"weight": 5}], (), "--take-over", changed=1)
        self.assertEqual((self.node.health("web-1")["checks"], self.node.addresses("web")), (results, ["10.0.0.1"]))

    def test_a_probed_check_is_not_restarted(self):
        backend = Backend(self)

        def checked(name, **fields):
            return entry(name, backend.http, checks=[{"type": "http", "path": f"/{name}", "interval": "1h"}], **fields)

        def wait_until_passing(name):
            wait_for(lambda: self.node.health(name).get("state") == "passing", f"{name} passes its check")

        self.sync(self.node, "team", [checked("web-1")], created=1)
        wait_until_passing("web-1")
        health, probes = self.node.health("web-1"), backend.paths.count("/web-1")
        self.sync(self.node, "team", [checked("web-1")], unchanged=1)
        self.sync(self.node, "team", [checked("web-1", tags=["v2"])], changed=1)
        # A restarted check would probe before this later one does.
        self.sync(self.node, "other", [checked("db-1")], created=1)
        wait_until_passing("db-1")
        self.assertEqual((self.node.health("web-1"), backend.paths.count("/web-1")), (health, probes))

    def test_drains_remain(self):
        entries = [entry(f"web-{n}", f"10.0.0.{n}:80") for n in (1, 2, 3)]
        self.sync(self.node, "team", entries, created=3)
        self.succeed(self.node, "drain", "web/web-1", "--reason", "disk")
        self.succeed(self.node, "drain", "--host", "10.0.0.2")
        drains, before = self.node.call("GET", "/api/v1/drains"), trace(self.node)
        self.sync(self.node, "team", entries, unchanged=3)
        self.assertEqual(trace(self.node), before)
        self.sync(self.node, "team", [each | {"weight": 5} for each in entries], changed=3)
        self.assertEqual((self.node.call("GET", "/api/v1/drains"), self.node.addresses("web")), (drains, ["10.0.0.3"]))
        self.succeed(self.node, "undrain", "web/web-1")
        self.succeed(self.node, "undrain", "--host", "10.0.0.2")
        self.assertCountEqual(self.node.addresses("web"), ["10.0.0.1", "10.0.0.2", "10.0.0.3"])
