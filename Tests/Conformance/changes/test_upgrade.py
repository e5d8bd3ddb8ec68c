"""A cluster, a data directory and the CLI together with a node of 0.3.0."""

from servers import wait_for
from support import ChangeTest, down, events, expire, history, output, run, srv

FLAGS = ("--gossip", "127.0.0.1:0", "--gossip-profile", "local", "--lease-min", "1s")


class Mixed(ChangeTest):
    def test_a_cluster(self):
        new = self.server(*FLAGS, node="new")
        with self.released():
            old = self.server(*FLAGS, "--join", new.gossip, node="old")
        output(new, "add", "shop", "10.0.0.1:81", "--id", "a", "--weight", 0, "--priority", 0, "--lease", "never")
        output(old, "add", "shop", "10.0.0.2:82", "--id", "b", "--weight", 0, "--lease", "never")
        wait_for(lambda: srv(old, "shop") == {81: (1, 1), 82: (10, 1)}, "the old node reads 1")
        output(old, "drain", "shop/a")
        wait_for(lambda: 81 not in srv(new, "shop"), "the drain has replicated")
        output(old, "undrain", "shop/a")
        wait_for(lambda: srv(new, "shop").get(81) == (0, 0), "the old node has preserved the marker")
        for arguments in (("set", "shop/a", "--weight", 1), ("list", "--down"), ("history",), ("undo", "1a")):
            self.assertIn("earlier release", run(old, *arguments).stderr)

        self.assertEqual(output(old, "delete", "shop"), {"deleted": ["a", "b"]})
        wait_for(lambda: "shop/b deregistered" in events(history(new)), "the new node records the old one's delete")
        self.assertIn("old is not included: it runs an earlier release", run(new, "history").stderr)
        old.register("ledger", "10.0.0.3:80", ttl=2)
        self.assertEqual(wait_for(lambda: down(new), "the new node records the expiry"), {"ledger": "expired"})

    def test_a_rollback(self):
        node = self.server("--lease-min", "1s", persistent=True)
        output(node, "add", "shop", "10.0.0.1:81", "--weight", 0, "--lease", "never")
        expire(node, "ledger")
        node.stop()
        with self.released():
            self.assertEqual(srv(node.start(), "shop"), {81: (10, 1)})
            output(node, "backup", self.directory() / "backup")
        node.stop()
        self.assertEqual((srv(node.start(), "shop"), down(node)), ({81: (10, 0)}, {"ledger": "expired"}))
        self.assertEqual([entry["cause"] for entry in history(node)], ["expiry", "request", "request"])
