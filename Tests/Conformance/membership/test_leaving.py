"""Nodes that leave the cluster for good immediately after a write."""

import os

from nodes import NodesTest
from servers import enter_private_network, wait_for

WARNING = "no peer has confirmed"
TAGS = [f"t{number}-{os.urandom(24).hex()}" for number in range(20)]


def setUpModule():
    enter_private_network()


class LeavingTest(NodesTest):
    def pair(self):
        staying = self.node(1).start()
        leaving = self.node(2, "--join", staying.gossip).start()
        self.expect_replication(leaving, staying)
        return staying, leaving

    def expect_last_writes(self, leave):
        staying, leaving = self.pair()
        # Small writes travel in packets. The last one is too large for a packet, so the peer must pull it.
        leaving.register("small", "10.0.0.1:80", lease="never")
        leaving.register("large", "10.0.0.2:80", lease="never", metadata={"text": os.urandom(450).hex()}, tags=TAGS)
        leave(leaving)
        self.assertEqual([staying.addresses(name) for name in ("small", "large")], [["10.0.0.1"], ["10.0.0.2"]])
        self.assertNotIn(WARNING, leaving.log())

    def test_a_shutdown_passes_on_the_last_writes(self):
        self.expect_last_writes(lambda node: node.stop())

    def test_a_leave_passes_on_the_last_writes(self):
        self.expect_last_writes(lambda node: node.call("POST", "/api/v1/cluster/leave"))

    def test_a_node_warns_if_no_peer_takes_its_last_writes(self):
        staying, leaving = self.pair()
        staying.freeze()
        leaving.register("small", "10.0.0.1:80", lease="never")
        leaving.stop()
        wait_for(lambda: WARNING in leaving.log(), "n2 warns")
