"""Addresses that lead nowhere, or to another cluster."""

import subprocess
from contextlib import contextmanager

from nodes import NodesTest
from servers import DOMAIN, enter_private_network, wait_for

SERVFAIL = 2


def setUpModule():
    enter_private_network()
    # Lets a rule precede the routes to this machine's own addresses.
    rule("add priority 2 table local")
    rule("delete priority 0")


def rule(text):
    subprocess.run(["ip", "rule", *text.split()], check=True, timeout=60)


@contextmanager
def no_route_for_gossip_packets():
    rule("add priority 1 ipproto udp dport 7946 unreachable")
    try:
        yield
    finally:
        rule("delete priority 1")


class AddressTest(NodesTest):
    def test_packets_flow_again_after_a_time_without_a_route(self):
        first = self.node(1).start()
        self.node(2, "--join", first.gossip).start()
        errors = 'regdns_gossip_dropped_total{reason="socket_error"}'
        received = 'regdns_gossip_packets_total{way="in"}'
        with no_route_for_gossip_packets():
            wait_for(lambda: first.metric(errors) > 0, "a send has failed")
            before = first.metric(received)
        wait_for(lambda: first.metric(received) > before + 5, "packets arrive again")

    def test_writes_spread_without_udp(self):
        with no_route_for_gossip_packets():
            first = self.node(1).start()
            second = self.node(2, "--join", first.gossip).start()
            self.expect_replication(first, second)
            wait_for(lambda: "not over UDP" in second.log(), "the fault is logged")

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
