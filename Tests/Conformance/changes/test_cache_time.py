"""A drain waits for the records that were served before their TTL was lowered."""

from servers import wait_for
from support import ChangeTest, output


class LoweredTTL(ChangeTest):
    def expect_wait(self, node, target, seconds):
        actual = node.call("PUT", f"/api/v1/{target}/drain")["cache_seconds"]
        self.assertIn(actual, range(max(0, seconds - 60), seconds + 1), target)

    def check_store(self, store):
        nodes = first, second = self.pair(store)

        def add(number, **fields):
            first.register(f"s{number}", f"10.0.0.{number}:80", instance_id=f"i{number}", **fields)

        def expect_ttls(is_expected):
            def matches(records):
                return records and is_expected(records[0][3])

            wait_for(lambda: all(matches(second.records(f"s{n}")) for n in (1, 2, 3)), "n2 serves the TTLs")

        add(1, lease="never")
        add(2, lease=500)
        add(3, lease="never", ttl_answer=900)
        add(4, lease="never", ttl_answer=5)
        expect_ttls(lambda ttl: ttl > 100)
        output(first, "set", "s1/i1", "--ttl", 5)
        add(2, lease=100)
        output(first, "delete", "s3")
        add(3, lease="never", ttl_answer=5)
        expect_ttls(lambda ttl: ttl <= 100)
        for node in nodes:
            for number, seconds in enumerate((3600, 500, 900, 5), 1):
                self.expect_wait(node, f"instances/i{number}", seconds)
            self.expect_wait(node, "hosts/10.0.0.3", 900)

    def test_gossip(self):
        self.check_store("gossip")

    def test_etcd(self):
        self.check_store("etcd")

    def test_redis(self):
        self.check_store("redis")

    def test_a_reloaded_default(self):
        config = self.directory() / "regdns.yaml"
        config.write_text("ttl: 700")
        node = self.server("--config", config)
        node.register("web", "10.0.0.1:80", instance_id="a", lease="never")
        config.write_text("ttl: 5")
        node.reload()
        wait_for(lambda: node.records("web")[0][3] == 5, "the TTL is reloaded")
        self.expect_wait(node, "instances/a", 700)

    def test_a_ttl_that_was_never_served(self):
        node = self.server()
        node.register("web", "10.0.0.1:80", instance_id="a", lease="never", status="STARTING")
        node.register("web", "10.0.0.1:80", instance_id="a", lease="never", ttl_answer=2)
        self.expect_wait(node, "instances/a", 2)

    def test_a_host_that_an_instance_has_left(self):
        node = self.server()
        for host in ("10.0.0.1", "10.0.0.2"):
            node.register("web", f"{host}:80", instance_id="a", lease="never", ttl_answer=300)
        self.expect_wait(node, "hosts/10.0.0.1", 300)
        self.expect_wait(node, "hosts/10.0.0.3", 0)

    def test_a_restored_drain(self):
        node = self.server()
        node.register("web", "10.0.0.1:80", instance_id="a", lease="never", ttl_answer=300)
        node.call("POST", "/api/v1/import", {"drain": {"instance": "a", "since": "2020-01-01T00:00:00Z"}})
        self.expect_wait(node, "instances/a", 300)
