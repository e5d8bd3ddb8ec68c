"""Nodes that share etcd or Redis, and a gossip cluster with a node of 0.4.0."""

from concurrent.futures import ThreadPoolExecutor

from changes.support import down
from memory.ballast import start_store
from receiver import SHORT_LEASES, WebhookTest, crash, revive, together, wait_until_recorded
from servers import wait_for


class Stores(WebhookTest):
    def check(self, store):
        receiver, config = self.receiver(), self.directory() / "regdns.yaml"
        config.write_text(f"webhook: {receiver.url}\n")
        flags = (*store, *SHORT_LEASES)
        nodes = [self.server(*flags, "--webhook", receiver.url, node=f"n{number}") for number in range(1, 5)]
        reloaded = self.server(*flags, "--config", config, node="n5")
        names = [f"app-{number}" for number in range(100)]
        together(crash, nodes, names)
        wait_for(lambda: len(down(nodes[0])) == len(names), "every service is recorded as down")
        self.assertEqual(receiver.next(), sorted(f"service_down {name}" for name in names))
        wait_until_recorded([*nodes, reloaded])

        config.write_text("ttl: 60\n")
        reloaded.reload()
        nodes[2].stop()
        nodes[3].kill()
        self.assertEqual(receiver.next(), ["node_lost n4"])
        nodes[3].start("--node", "n4")
        together(revive, nodes[:2], names)
        self.assertEqual(receiver.collect(101), ["node_recovered n4", *sorted(f"service_recovered {n}" for n in names)])
        receiver.expect_silence(20)

    def test_etcd_and_redis(self):
        with ThreadPoolExecutor() as pool:
            list(pool.map(self.check, [start_store(self, kind) for kind in ("etcd", "redis")]))

    def test_beside_an_older_node(self):
        receiver = self.receiver()
        with self.released("REGDNS_PREVIOUS"):
            (old,) = self.cluster(1, *SHORT_LEASES)
        flags = ["--gossip", "127.0.0.1:0", "--gossip-profile", "local", "--join", old.gossip, *SHORT_LEASES]
        first = self.server(*flags, "--webhook", receiver.url, node="n2")
        crash(old, "web")
        self.assertEqual(receiver.next(), ["service_down web"])
        receiver.expect_silence(5)
        # The older node passes the notice on.
        first.stop()
        self.server(*flags, "--webhook", receiver.url, node="n3")
        revive(old, "web")
        self.assertEqual(receiver.next(), ["service_recovered web"])
