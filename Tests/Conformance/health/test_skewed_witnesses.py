"""A node does not wait for the replies of nodes that refuse writes because their clocks are wrong."""

import os
import struct
import subprocess
from pathlib import Path
from unittest import mock

from servers import enter_private_network, wait_for
from support import HealthTest
from test_confirmation import CHECK

CLOCK_SOURCE = Path(__file__).resolve().parent.parent / "lab/wall_clock.c"


def setUpModule():
    enter_private_network()


def refuses_writes(node):
    return "writes are refused" in str(node.request("GET", "/readyz"))


class SkewedWitnessTest(HealthTest):
    def member(self, name, seconds, *flags):
        directory = Path(self.directory())
        library, clock = directory / "wall_clock.so", directory / "clock"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, CLOCK_SOURCE, "-ldl"], check=True, timeout=60)
        clock.write_bytes(struct.pack("q", seconds * 10**9))
        with mock.patch.dict(os.environ, LD_PRELOAD=str(library), LAB_WALL_CLOCK=str(clock)):
            return self.server("--gossip", "127.0.0.1:0", "--gossip-profile", "local", *flags, node=name)

    def test_a_dead_backend_leaves_dns_on_other_nodes(self):
        home = self.member("n1", 0)
        peer = self.member("n2", 0, "--join", home.gossip)
        skewed = [self.member(name, seconds, "--join", home.gossip) for name, seconds in (("n3", 60), ("n4", -60))]
        wait_for(lambda: all(map(refuses_writes, skewed)) and not refuses_writes(home), "the skew is detected", 60)
        backend = self.backend("10.77.0.2")
        home.register("web", backend.endpoint, CHECK)
        wait_for(lambda: peer.addresses("web"), "the backend resolves")
        backend.stop()
        wait_for(lambda: not peer.addresses("web"), "the backend has left DNS", 30)
