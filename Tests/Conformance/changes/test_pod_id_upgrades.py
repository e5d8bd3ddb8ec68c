"""The IDs and drains of pods across an upgrade from $REGDNS_PREVIOUS, and beside a node of that release."""

from memory.ballast import start_store
from servers import wait_for
from support import output
from test_pod_ids import PodTest, ids


class Upgrades(PodTest):
    def test_ids_and_drains_survive(self):
        self.select("web", 1, 2, 3)
        with self.released("REGDNS_PREVIOUS"):
            node = self.server(*self.flags, persistent=True)
        self.expect(node, "web", 1, 2, 3)
        output(node, "drain", "web/u1-80")
        node.stop()
        node.start()
        self.select("api", 1, 2, 3)
        self.expect(node, "api", 1, 2, 3)
        self.expect(node, "web", 2, 3)
        self.assertEqual(ids(node, "web"), ["u1-80", "u2-80", "u3-80"])

        self.select("web", 3)
        self.expect(node, "web", 3)
        self.select("web", 1, 2, 3)
        self.expect(node, "web", 2, 3)
        self.assertEqual(ids(node, "web"), ["u1-80", "u2-80", "u3-80"])
        output(node, "undrain", "web/u1-80")
        self.expect(node, "web", 1, 2, 3)

    def test_a_drain_that_has_moved_returns(self):
        self.select("web", 1, 2)
        with self.released("REGDNS_PREVIOUS"):
            node = self.server(*self.flags, persistent=True)
        self.expect(node, "web", 1, 2)
        output(node, "drain", "web/u1-80")
        self.select("api", 1, 2)
        self.expect(node, "api", 2)
        node.stop()
        node.start()
        self.expect(node, "api", 1, 2)
        self.expect(node, "web", 2)

    def check_older_writer(self, old_name, new_name):
        flags = [*self.flags, "--gossip", "127.0.0.1:0", "--gossip-profile", "local"]
        self.select("web", 1)
        with self.released("REGDNS_PREVIOUS"):
            old = self.server(*flags, node=old_name)
        new = self.server(*flags, "--join", old.gossip, node=new_name)
        self.select("api", 2)
        self.expect(new, "api", 2)
        self.select("web", 1, 2)
        self.expect(new, "web", 1, 2)
        output(new, "drain", "api/u2-80")
        self.expect(old, "api")
        new.stop()
        self.select("web", 1, 2, 3)
        self.expect(old, "web", 1, 2, 3)
        self.expect(old, "api")
        self.assertEqual(ids(old, "web"), ["u1-80", "u2-80-web.shop", "u3-80"])

    # The names decide which node is the first writer.
    def test_an_older_node_n1_renames_nothing(self):
        self.check_older_writer("n1", "n2")

    def test_an_older_node_n2_renames_nothing(self):
        self.check_older_writer("n2", "n1")

    def test_nodes_that_share_a_store_agree_on_the_older_id(self):
        flags = [*self.flags, *start_store(self, "redis")]
        self.select("web", 1)
        new = self.server(*flags, node="n1")
        self.expect(new, "web", 1)
        with self.released("REGDNS_PREVIOUS"):
            old = self.server(*flags, node="n2")
        self.select("web", 1, 2)
        for node in (old, new):
            wait_for(lambda node=node: ids(node, "web") == ["u1-80", "u2-80"], "each pod has one instance")
        self.select("api", 1, 2)
        wanted = (["u1-80", "u2-80"], ["u1-80-web.shop", "u2-80-web.shop"])
        for node in (old, new):
            wait_for(lambda n=node: (ids(n, "api"), ids(n, "web")) == wanted, "the IDs are those of the older node")
