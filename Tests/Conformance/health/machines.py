"""Nodes in network namespaces of their own, so that each can lose its route to the backends or to its peers.

Call `enter_network` from `setUpModule`. Backends listen in 10.77.0.0/24, and an external store on `HUB`.
"""

import os
import subprocess
from unittest import mock

from servers import Server, enter_private_network, wait_for
from support import HealthTest

HUB, BACKENDS = "10.78.0.254", "10.77.0.0/24"
# A router whose hardware address nobody has. Packets sent through it are lost without an error.
NOWHERE = "10.78.0.253"


def ip(*commands, namespace=None):
    arguments = ["ip", *(["-n", namespace] if namespace else []), "-batch", "-"]
    subprocess.run(arguments, input="\n".join(commands), text=True, check=True, timeout=60)


def enter_network():
    enter_private_network()
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/run"], check=True, timeout=60)
    ip("link add hub type bridge", f"address add {HUB}/24 dev hub", "link set hub up")
    for number in (1, 2, 3):
        name = f"n{number}"
        ip(f"netns add {name}", f"link add {name} master hub up type veth peer name eth0 netns {name}")
        ip(
            *("link set lo up", "link set eth0 up", f"address add 10.78.0.{number}/24 dev eth0"),
            f"route add default via {HUB}",
            f"neighbor add {NOWHERE} lladdr 02:00:00:00:00:fe dev eth0 nud permanent",
            namespace=name,
        )


class Machine(Server):
    def __init__(self, directory, number, *flags, name=None):
        self.namespace, self.address = f"n{number}", f"10.78.0.{number}"
        self.name = name or self.namespace
        listeners = "--dns", f"{self.address}:53", "--http", f"{self.address}:8080"
        super().__init__(directory, "--node", self.name, "--insecure", *listeners, *map(str, flags))
        self.launcher = ["ip", "netns", "exec", self.namespace]

    def lose(self, *networks):
        ip(*(f"route add {network} via {NOWHERE}" for network in networks), namespace=self.namespace)

    def repair(self):
        ip(f"route flush via {NOWHERE}", namespace=self.namespace)

    def is_degraded(self):
        return "cannot connect to instances" in str(self.call("GET", "/readyz"))


class MachinesTest(HealthTest):
    store_host = HUB
    gossip_profile = "local"

    def machine(self, number, *flags, binary=None, name=None):
        """Starts a node and adds it to `nodes`."""
        node = Machine(self.directory(), number, *flags, name=name)
        self.addCleanup(node.repair)
        self.addCleanup(node.kill)
        with mock.patch.dict(os.environ, REGDNS=binary or os.environ["REGDNS"]):
            self.nodes = [*getattr(self, "nodes", []), node.start()]
        return node

    def member(self, number, *flags, binary=None, name=None, data=None):
        """Starts a gossip node with a data directory, and waits until all nodes list each other."""
        gossip = "--gossip", f"10.78.0.{number}:7946", "--gossip-profile", self.gossip_profile
        seeds = [word for node in getattr(self, "nodes", []) for word in ("--join", node.gossip)]
        storage = "--data-dir", data or self.directory()
        node = self.machine(number, *gossip, *seeds, *storage, *flags, binary=binary, name=name)
        self.wait_for_members(self.nodes)
        return node

    def wait_for_members(self, nodes):
        expected = f"{len(nodes)} alive"
        for node in nodes:
            wait_for(lambda node=node: expected in str(node.call("GET", "/healthz")), f"{node.name}: {expected}", 60)

    def expect(self, service, *addresses, nodes=None):
        for node in nodes or self.nodes:
            wait_for(
                lambda node=node: sorted(node.addresses(service)) == sorted(addresses),
                f"{node.name} resolves {service} to {addresses}",
                30,
            )

    def expect_runner(self, instance_id, *names, nodes=None):
        for node in nodes or self.nodes:
            wait_for(
                lambda node=node: node.health(instance_id).get("node") in names,
                f"{node.name} sees the checks of {instance_id} on one of {names}",
                30,
            )
