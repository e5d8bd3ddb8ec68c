"""Gossip nodes at fixed addresses, which can be asked before they are ready. Needs `enter_private_network`."""

import struct
import subprocess
from pathlib import Path

from servers import Server, ServerTest, wait_for

CLOCK_SOURCE = Path(__file__).resolve().parent.parent / "lab/wall_clock.c"


class Node(Server):
    def __init__(self, directory, number, name, *flags):
        self.http, self.dns, self.gossip = (f"127.0.1.{number}:{port}" for port in (8080, 53, 7946))
        listeners = "--http", self.http, "--dns", self.dns, "--gossip", self.gossip
        super().__init__(directory, "--node", name, "--data-dir", str(directory / "data"), *listeners, *map(str, flags))

    def readiness(self):
        """Returns the status and the text of `/readyz`, or 0 while the node does not listen."""
        try:
            status, body = self.request("GET", "/readyz")
        except ConnectionError:
            return 0, ""
        return status, str(body)

    def alive(self):
        members = self.call("GET", "/api/v1/cluster/members")["members"]
        return sorted(member["name"] for member in members if member["state"] in ("alive", "suspect"))

    def epoch(self):
        return self.call("GET", "/api/v1/cluster/keys")["epoch"]

    def shift_clock(self, seconds):
        """Sets the offset of the wall clock. The first call must precede the start."""
        library, clock = self.directory / "wall_clock.so", self.directory / "clock"
        if not self.launcher:
            subprocess.run(["cc", "-shared", "-fPIC", "-o", library, CLOCK_SOURCE, "-ldl"], check=True, timeout=60)
            clock.touch()
            self.launcher = ["env", f"LD_PRELOAD={library}", f"LAB_WALL_CLOCK={clock}"]
        with open(clock, "r+b") as file:
            file.write(struct.pack("q", seconds * 10**9))
        return self


class NodesTest(ServerTest):
    def node(self, number, *flags, name=None):
        """Returns a node that has not been started."""
        node = Node(self.directory(), number, name or f"n{number}", *flags)
        self.addCleanup(node.kill)
        return node

    def expect_replication(self, writer, *readers):
        wait_for(lambda: "writes are refused" not in writer.readiness()[1], "the node accepts writes", 90)
        writer.register("fresh", "10.0.0.9:80", lease="never")
        wait_for(lambda: all(reader.addresses("fresh") for reader in readers), "the write has spread", 60)
