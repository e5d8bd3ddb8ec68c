"""A gossip cluster with a node of 0.4.0."""

from changes.support import run
from lookups import ClientTest, report, resolve
from servers import wait_for


class Upgrade(ClientTest):
    def test_beside_an_older_node(self):
        with self.released("REGDNS_PREVIOUS"):
            (old,) = self.cluster(1)
        new = self.server("--gossip", "127.0.0.1:0", "--gossip-profile", "local", "--join", old.gossip, node="n2")
        self.add(old, "web", "10.0.0.1:80")
        wait_for(lambda: resolve(new, "web", "127.1.0.1")["an"], "the service has been replicated")
        document = report(new, "web")
        self.assertEqual(
            ([row["address"] for row in document["clients"]], document["unavailable"][0]["node"]), (["127.1.0.1"], "n1")
        )
        self.assertIn("upgrade it", run(old, "clients", "web").stderr)
        self.assertEqual(run(old, "delete", "web").returncode, 0)
