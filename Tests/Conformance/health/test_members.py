"""The Consul API's member list on nodes that gossip or share a store. Set $REGDNS_OLD to add a node of a release."""

import os
import socket
import sys
import unittest

import test_stores
from servers import enter_private_network, wait_for
from support import HealthTest
from test_upgrade import GOSSIP, released_binary

ALIVE, LEFT, FAILED = 1, 3, 4
is_long = unittest.skipUnless(os.environ.get("REGDNS_LONG_MEMBERS"), "set $REGDNS_LONG_MEMBERS to wait for failures")


def setUpModule():
    enter_private_network()


def members(server):
    return {member["Name"]: member["Status"] for member in server.call("GET", "/v1/agent/members")}


def zones(server):
    return {node["Node"]: node["Meta"].get("zone") for node in server.call("GET", "/v1/catalog/nodes")}


def addresses(server, name):
    return [socket.inet_ntoa(record[4]) for record in server.query(name)["an"]]


class GossipTest(HealthTest):
    def test_nodes_know_each_other(self):
        first = self.server(*GOSSIP, "--consul-domain", "consul", node="n1")
        settings = self.directory() / "regdns.yaml"
        settings.write_text("consul-node-meta: [zone:a]\n")
        second = self.server(*GOSSIP, "--join", first.gossip, "--config", settings, "--http", "127.0.0.2:0", node="n2")
        for node in (first, second):
            wait_for(lambda node=node: zones(node) == {"n1": None, "n2": "a"}, "both nodes are listed")
            self.assertEqual(node.call("GET", "/v1/status/leader"), first.gossip)
            self.assertEqual(node.call("GET", "/v1/health/node/n2")[0]["Output"], "Agent alive and reachable")
        self.assertEqual(addresses(first, "n2.node.consul"), ["127.0.0.2"])
        settings.write_text("consul-node-meta: [zone:b]\n")
        second.reload()
        wait_for(lambda: zones(first)["n2"] == "b", "the new metadata has arrived")
        second.call("PUT", "/v1/agent/leave")
        wait_for(lambda: members(first) == {"n1": ALIVE, "n2": LEFT}, "n2 has left")
        self.assertEqual((zones(first), addresses(first, "n2.node.consul")), ({"n1": None}, []))

    @unittest.skipUnless(os.environ.get("REGDNS_OLD"), "needs the binary of a release in $REGDNS_OLD")
    def test_released_node_is_a_member(self):
        new = self.server(*GOSSIP, "--consul-node-meta", "zone:a", node="new")
        with released_binary():
            old = self.server(*GOSSIP, "--join", new.gossip, node="old")
        wait_for(lambda: zones(new) == {"new": "a", "old": None}, "both nodes are listed")
        new.register("web", "10.77.0.2:80")
        wait_for(lambda: old.addresses("web"), "replication works")


class StoreCases:
    spawn = test_stores.StoreCases.spawn

    def setUp(self):
        ports = test_stores.output(sys.executable, test_stores.REPOSITORY / "scripts/free-ports.py", "2").split()
        self.flags = self.start_store(*ports)
        self.nodes = [self.server(*self.flags, node=name) for name in ("n1", "n2")]

    def test_nodes_know_each_other(self):
        wait_for(lambda: members(self.nodes[1]) == {"n1": ALIVE, "n2": ALIVE}, "both nodes are listed")
        self.server(*self.flags, "--consul-node-meta", "zone:a", node="n3")
        wait_for(lambda: zones(self.nodes[0]) == {"n1": None, "n2": None, "n3": "a"}, "the new node is listed")

    @is_long
    def test_failure_force_leave_and_return(self):
        third = self.server(*self.flags, node="n3")
        third.call("PUT", "/v1/agent/service/register", {"Name": "web"})

        def expect(status):
            for node in self.nodes:
                wait_for(lambda node=node: members(node).get("n3") == status, f"n3 has status {status}", 40)

        expect(ALIVE)
        third.kill()
        expect(FAILED)
        self.assertEqual(self.nodes[1].call("GET", "/v1/health/service/web?passing"), [])
        self.nodes[0].call("PUT", "/v1/agent/force-leave/n3")
        expect(LEFT)
        wait_for(lambda: "n3" not in zones(self.nodes[1]), "the node and its service are gone")
        third.start("--node", "n3")
        expect(ALIVE)


class EtcdTest(StoreCases, HealthTest):
    start_store, etcdctl = (test_stores.EtcdTest.start_store, test_stores.EtcdTest.etcdctl)


class RedisTest(StoreCases, HealthTest):
    start_store, redis = test_stores.RedisTest.start_store, test_stores.RedisTest.redis
