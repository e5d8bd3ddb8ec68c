"""Addresses that lead nowhere, or to another cluster."""

from nodes import NodesTest
from servers import DOMAIN, enter_private_network, wait_for

SERVFAIL = 2


def setUpModule():
    enter_private_network()


class AddressTest(NodesTest):
    def test_an_unreachable_node_serves_only_while_it_hears_no_peer(self):
        first = self.node(1).start()
        first.register("db", "10.0.0.1:80", lease="never")
        hidden = self.node(2, "--join", first.gossip, "--advertise", "127.0.1.99:7946").start()
        wait_for(lambda: hidden.query(f"db.{DOMAIN}")["rcode"] == SERVFAIL, "n2 has stopped serving", 40)
        self.assertIn("cannot reach this node", hidden.readiness()[1])
        self.assertEqual(hidden.request("GET", "/api/v1/instances")[0], 503)
        self.assertEqual(first.readiness()[0], 200)
        first.kill()
        wait_for(lambda: hidden.addresses("db"), "n2 serves again", 60)
        self.assertEqual(hidden.request("GET", "/api/v1/instances")[0], 200)

    def test_another_cluster_takes_the_address_and_the_name_of_a_member(self):
        production = self.node(1, "--cluster-name", "production").start()
        self.node(2, "--cluster-name", "production", "--join", production.gossip).start().kill()
        staging = self.node(2, "--cluster-name", "staging").start()
        production.register("db", "10.0.0.1:80", lease="never")
        staging.register("db", "10.0.0.2:80", lease="never")
        wait_for(lambda: production.alive() == ["n1"], "the member is declared dead", 30)
        for node, other in ((production, staging), (staging, production)):
            self.assertEqual(node.request("POST", "/api/v1/cluster/join", {"addresses": [other.gossip]})[0], 502)
            wait_for(lambda node=node: "different --cluster-name" in node.log(), "the refusal is logged")
        self.assertEqual((production.addresses("db"), staging.addresses("db")), (["10.0.0.1"], ["10.0.0.2"]))
        self.assertEqual(staging.alive(), ["n2"])
