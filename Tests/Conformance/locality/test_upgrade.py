"""A node of 0.3.0 beside a current one."""

from changes.support import ChangeTest, eureka_instance, output, run
from memory.ballast import start_store
from servers import wait_for
from zones import NETWORKS, add, fill, zones_for


class MixedCluster(ChangeTest):
    def nodes(self, store):
        is_gossip = store == "gossip"
        flags = ("--gossip", "127.0.0.1:0", "--gossip-profile", "local") if is_gossip else start_store(self, store)
        new = self.server(*flags, *NETWORKS, "--locality", "eu/a", node="new")
        with self.released():
            return new, self.server(*flags, *(("--join", new.gossip) if is_gossip else ()), node="old")

    def check_policy(self, store):
        new, old = self.nodes(store)
        fill(new, failover=True, prefer_local=True, min_local=50)
        add(new, 4, priority=20)
        wait_for(lambda: old.instance("web-4-1") and zones_for(old, 1) == {1, 2, 3}, "the old node fails over")
        self.assertEqual(output(old, "policy"), [{"service": "web", "failover": True}])
        output(old, "policy", "web", "--weighted")
        wait_for(lambda: "weighted" in output(new, "policy", "web"), "the change arrives")
        self.assertEqual(zones_for(new, 1), {1})
        output(old, "policy", "web", "--delete")
        local = {"service": "web", "prefer_local": True, "min_local": 50}
        wait_for(lambda: output(new, "policy") == [local], "only the options that it knows are deleted")
        self.assertEqual(run(old, "backup", self.directory() / "backup").returncode, 0)

    def test_policy_with_gossip(self):
        self.check_policy("gossip")

    def test_policy_with_etcd(self):
        self.check_policy("etcd")

    def test_policy_with_redis(self):
        self.check_policy("redis")

    def test_its_writes_preserve_localities(self):
        new, old = self.nodes("gossip")
        catalog = {"Node": "x", "Address": "10.3.0.1"}
        service = {"Service": "db", "Locality": {"Region": "us", "Zone": "c"}}
        new.call("PUT", "/v1/catalog/register", {**catalog, "Service": service})
        new.call("POST", "/eureka/apps/SHOP", eureka_instance("SHOP"))
        output(new, "set", "SHOP/SHOP:e1", "--locality", "us/c")
        ids = ["x:db", "SHOP:e1", add(new, 3)]
        wait_for(lambda: all(map(old.instance, ids)), "the old node has them")
        check = {"Name": "c", "ServiceID": "db", "Status": "critical"}
        old.call("PUT", "/v1/catalog/register", {**catalog, "Address": "10.3.0.2", "Check": check})
        old.call("PUT", "/eureka/apps/SHOP/e1/status?value=OUT_OF_SERVICE")
        old.table("drain", "web/web-3-1")
        wait_for(lambda: all(new.instance(id_)["status"] != "UP" for id_ in ids), "its writes arrive")
        self.assertEqual([new.instance(id_).get("locality") for id_ in ids], ["us/c"] * 3)

    def test_a_registration_through_it_needs_the_metadata(self):
        new, old = self.nodes("gossip")
        self.assertIn("ignored the locality", run(old, "add", "web", "10.1.0.1:80", "--locality", "eu/a").stderr)
        add(old, 2, metadata={"zone": "b"})
        new.table("policy", "web", "--prefer-local")
        wait_for(lambda: zones_for(new, 2) == zones_for(new, 1) == {2}, "the zone is in the new node's region")
