"""Health in a cluster with a node of a release, whose binary is $REGDNS_OLD."""

import os
import unittest
from unittest import mock

from servers import enter_private_network, wait_for
from support import HealthTest

CHECK = {"type": "http", "path": "/healthz", "interval": "500ms"}
GOSSIP = ("--gossip", "127.0.0.1:0", "--gossip-profile", "local")


def setUpModule():
    enter_private_network()


def released_binary():
    return mock.patch.dict(os.environ, REGDNS=os.environ["REGDNS_OLD"])


@unittest.skipUnless(os.environ.get("REGDNS_OLD"), "needs the binary of a release in $REGDNS_OLD")
class UpgradeTest(HealthTest):
    def expect(self, nodes, *addresses):
        for node in nodes:
            wait_for(lambda node=node: node.addresses("web") == list(addresses), f"{node.name} returns {addresses}")

    def test_a_released_node_omits_critical_and_drained_instances(self):
        new, backend = self.server(*GOSSIP, node="new"), self.backend("10.77.0.1")
        with released_binary():
            old = self.server(*GOSSIP, "--join", new.gossip, node="old")
        nodes = [new, old]
        instance = new.register("web", backend.endpoint, CHECK)
        self.expect(nodes, backend.host)
        backend.status = 500
        self.expect(nodes)
        self.assertEqual(old.call("GET", f"/api/v1/instances/{instance}")["status"], "DOWN")
        backend.status = 200
        self.expect(nodes, backend.host)

        new.call("PUT", "/api/v1/hosts/10.77.0.2/drain")
        drained = old.register("web", "10.77.0.2:80", ttl=600)
        wait_for(lambda: new.health(drained).get("state") == "maintenance", "the drain covers the new instance")
        self.expect(nodes, backend.host)
        new.call("DELETE", "/api/v1/hosts/10.77.0.2/drain")
        wait_for(lambda: len(old.addresses("web")) == 2, "the old node serves the undrained instance")

    def test_checks_and_drains_survive_a_downgrade_and_an_upgrade(self):
        node, backend = self.server(persistent=True, node="one"), self.backend("10.77.0.1")
        node.register("web", backend.endpoint, CHECK)
        drained = node.register("web", "10.77.0.2:80", lease="never")
        node.call("PUT", f"/api/v1/instances/{drained}/drain", {"reason": "new disk"})
        self.expect([node], backend.host)
        node.stop()
        with released_binary():
            node.start("--node", "one")
        self.expect([node], backend.host)
        node.stop()
        node.start("--node", "one")
        self.assertEqual(node.health(drained)["reason"], "new disk")
        backend.stop()
        self.expect([node])

    def test_a_consul_check_of_a_release_keeps_running(self):
        backend = self.backend()
        with released_binary():
            node = self.server(persistent=True, node="one")
        check = {"HTTP": f"http://{backend.endpoint}/", "Interval": "1s"}
        service = {"Name": "web", "Address": backend.host, "Port": backend.port, "Check": check}
        node.call("PUT", "/v1/agent/service/register", service)
        self.expect([node], backend.host)
        node.stop()
        node.start("--node", "one")
        self.expect([node], backend.host)
        backend.status = 500
        self.expect([node])
