"""Counts the messages of a gossip cluster while services and nodes fail."""

from receiver import SHORT_LEASES, WebhookTest, crash, revive, status, together, wait_until_recorded
from servers import wait_for


def restart(node, peers):
    node.stop()
    node.start("--node", node.name, *[word for peer in peers if peer is not node for word in ("--join", peer.gossip)])


class Drill(WebhookTest):
    def test_services_and_nodes_fail(self):
        receiver = self.receiver()
        nodes = self.cluster(3, "--webhook", receiver.url, *SHORT_LEASES, persistent=True)
        crash(nodes[0], "web")
        self.assertEqual(receiver.next(), ["service_down web"])

        names = [f"app-{number}" for number in range(200)]
        together(crash, nodes, names)
        self.assertEqual(receiver.next(), sorted(f"service_down {name}" for name in names))

        # The sender fails while it holds the claim for a message that the receiver has refused.
        receiver.status = 503
        crash(nodes[0], "db")
        sender = wait_for(lambda: next((n for n in nodes if "status 503" in status(n)), None), "a node has tried", 100)
        sender.kill()
        receiver.status = 200
        self.assertEqual(receiver.collect(2), [f"node_lost {sender.name}", "service_down db"])
        restart(sender, nodes)
        self.assertEqual(receiver.next(), [f"node_recovered {sender.name}"])

        for node in nodes:
            restart(node, nodes)
        receiver.expect_silence()

        together(revive, nodes, [*names, "web", "db"])
        self.assertEqual(len(receiver.next()), 202)
        wait_until_recorded(nodes)

        # A node that starts alone has unconfirmed data.
        for node in nodes:
            node.stop()
        nodes[0].start("--node", "n1")
        crash(nodes[0], "late")
        receiver.expect_silence()
        self.assertIn("paused: this node has not synced", status(nodes[0]))
        nodes[0].table("members", "--declare-complete")
        self.assertEqual(receiver.next(), ["service_down late"])
        print(f"measured: {len(receiver.messages)} messages")
