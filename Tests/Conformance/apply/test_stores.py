"""`regdns apply` with each store, from either of two nodes."""

import subprocess
from concurrent.futures import ThreadPoolExecutor

from changes.support import history
from memory.ballast import start_store
from servers import wait_for
from support import TTL_CHECK, ApplyTest, content, entry, fleet, instances, run

POLICY = {"service": "web", "weighted": True}
ENTRIES = [
    entry("web-1", weight=0, priority=0, locality="eu/a", tags=["b", "a"], metadata={"b": 1, "a": [None]}, text="é"),
    entry("web-2", "10.0.0.2:80", checks=[TTL_CHECK], ttl_answer=5),
    entry("web-3", "https://web.example/v1", status="OUT_OF_SERVICE"),
    entry("web-4", {"type": "postgres", "value": "10.0.0.4:80"}, status="DOWN"),
    {"service_name": "DB", "endpoint": "[2001:db8::1]:5432"},
]


class Cases:
    """The cases for every store. A subclass has a method `start`, which returns two nodes."""

    def setUp(self):
        self.first, self.second = self.start()

    def agreed(self):
        """Returns the content of the registry once both nodes have the same."""
        return wait_for(lambda: (found := content(self.first)) == content(self.second) and found, "the nodes agree")

    def test_either_node_continues(self):
        self.second.register("web", "10.1.0.1:80", instance_id="client", lease=600)
        self.sync(self.first, "other", [entry("cache-1")], [POLICY | {"service": "cache"}])
        wait_for(lambda: self.first.instance("client"), "the client has replicated")
        empty = self.agreed()
        self.sync(self.first, "team", ENTRIES, [POLICY], created=6)
        self.first.call("PUT", "/api/v1/instances/web-2/checks/ttl", {})
        self.succeed(self.first, "drain", "web/web-1")
        self.agreed()
        wait_for(lambda: "10.0.0.2" in self.second.addresses("web"), "the report has replicated")
        for node in (self.second, self.first):
            latest = history(node)[0]["id"]
            self.sync(node, "team", ENTRIES, [POLICY], unchanged=6)
            self.assertEqual(history(node)[0]["id"], latest)
        self.sync(self.second, "team", [each | {"weight": 9} for each in ENTRIES], [POLICY], changed=5, unchanged=1)
        self.agreed()
        self.assertCountEqual(self.first.addresses("web"), ["10.0.0.2", "10.1.0.1"])
        self.succeed(self.second, "undrain", "web/web-1")
        before = self.agreed()
        result = self.sync(self.first, "team", deleted=6)
        self.assertEqual(self.agreed(), empty)
        self.undo(result)
        self.assertEqual(self.agreed(), before)

    def test_owners_are_the_same_on_both_nodes(self):
        self.sync(self.first, "team", [entry("web-1")], [POLICY])
        self.agreed()
        self.succeed(self.second, "set", "web/web-1", "--weight", 5)
        self.succeed(self.second, "policy", "web", "--failover")
        before = self.agreed()
        self.assertEqual(self.owned(self.first, "team"), {"web-1", "policy web"})
        refused = run(self.second, "apply", self.catalog([entry("web-1")], [POLICY]), "--managed-by", "other")
        self.assertEqual((refused.returncode, self.agreed()), (1, before))
        result = self.sync(self.second, "other", [entry("web-1")], [POLICY], "--take-over", changed=2)
        self.agreed()
        self.assertEqual(self.owned(self.first, "team"), set())
        self.undo(result)
        self.assertEqual(self.agreed(), before)

    def test_a_run_of_several_requests(self):
        before = self.agreed()
        result = self.sync(self.first, "team", fleet(300), created=300)
        self.agreed()
        self.sync(self.second, "team", fleet(300), unchanged=300)
        self.undo(result)
        self.assertEqual(self.agreed(), before)

    def test_two_jobs_apply_the_same_files_concurrently(self):
        with ThreadPoolExecutor(2) as pool:
            list(pool.map(lambda node: self.sync(node, "team", fleet(50), [POLICY]), (self.first, self.second)))
        self.agreed()
        self.sync(self.first, "team", fleet(50), [POLICY], unchanged=51)


class SharedStoreCases(Cases):
    """Both nodes read one store, so a run need not wait for the previous run's writes to reach its node."""

    def test_a_run_immediately_after_another_nodes_write(self):
        for number in range(3):
            self.first.register("web", "10.1.0.1:80", instance_id=f"web-{number}", lease="never")
            body = {"instances": [entry(f"web-{number}")]}
            results = self.second.call("POST", "/api/v1/apply?managed_by=team", body)["results"]
            self.assertEqual([result["action"] for result in results], ["refused"])
        self.agreed()
        self.assertEqual({each["endpoint"]["value"] for each in instances(self.second).values()}, {"10.1.0.1:80"})

    def test_a_restart_of_all_nodes(self):
        self.sync(self.first, "team", ENTRIES, [POLICY], created=6)
        for node in (self.first, self.second):
            node.kill()
        self.sync(self.second.start("--node", "n2"), "team", ENTRIES, [POLICY], unchanged=6)


class Gossip(Cases, ApplyTest):
    def start(self):
        return self.pair("gossip")


class Etcd(SharedStoreCases, ApplyTest):
    def start(self):
        return self.pair("etcd")


class Redis(SharedStoreCases, ApplyTest):
    def start(self):
        flags = start_store(self, "redis")
        # Without keyspace events, each wait for the other node takes up to two seconds.
        words = ["redis-cli", "-u", flags[-1], "config", "set", "notify-keyspace-events", "Exg$"]
        subprocess.run(words, capture_output=True, timeout=60, check=True)
        return [self.server(*flags, node=name) for name in ("n1", "n2")]
