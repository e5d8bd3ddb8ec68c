"""A node of 0.3.0 beside a current one."""

from changes.support import output
from linked import SiteTest, peer, policy
from memory.ballast import start_store
from servers import wait_for


class MixedCluster(SiteTest):
    def test_it_keeps_the_other_options_and_serves_no_copy(self):
        for store in ("gossip", "etcd", "redis"):
            flags = ("--gossip", "127.0.0.1:0") if store == "gossip" else start_store(self, store)
            east, _ = self.east_and_west(*flags)
            with self.released():
                old = self.server(*flags, *(("--join", east.gossip) if store == "gossip" else ()), node="old")
            policy(east, "west", weighted=True)
            wait_for(lambda old=old: output(old, "policy") == [{"service": "web", "weighted": True}], "it has the rest")
            self.expect(old, "web", "NXDOMAIN")
            output(old, "policy", "web", "--failover")
            wait_for(lambda east=east: "failover" in output(east, "policy", "web"), "its change arrives")
            self.expect(east, "web", "10.2.0.1")

    def test_it_rejects_the_token_and_is_not_followed(self):
        with self.released():
            old, headers = self.tenants()
        self.assertEqual(old.request("GET", "/api/v1/instances", None, headers("default"))[0], 200)
        self.assertEqual(old.request("GET", "/api/v1/instances", None, headers("default", "--site-peer"))[0], 401)
        east = self.site("east", west=[old])
        wait_for(lambda: "supports sites" in peer(east).get("problem", ""), "the status explains it")
