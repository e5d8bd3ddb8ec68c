"""Leases that `--preservation` retains on the node that owns them."""

import threading

from servers import ServerTest, wait_for

LEASE_SECONDS = 3
# Preservation starts only when more than five leases expire together, and a few of them may be removed before that.
BALLAST = 16


class Leases:
    """Instances of web whose heartbeats a thread sends, until `lapse` stops it."""

    def __init__(self, node, addresses, fields):
        self.node, self.ids, self.ballast, self.renewed = node, [], [], []
        self.is_closed = threading.Event()
        self.thread = threading.Thread(target=self.send_heartbeats, daemon=True)
        self.thread.start()
        for number in range(1, BALLAST + 1):
            self.ballast.append(node.register("ballast", f"10.99.0.{number}:80", lease=1))
            self.renewed.append(self.ballast[-1])
        for address in addresses:
            self.ids.append(node.register("web", f"{address}:80", lease=LEASE_SECONDS, **fields))
            self.renewed.append(self.ids[-1])

    def send_heartbeats(self):
        while not self.is_closed.wait(0.1):
            if renewed := list(self.renewed):
                self.node.call("POST", "/api/v1/heartbeats", {"ids": renewed})

    def lapse(self):
        """Lets the ballast start the preservation, and then waits until the instances of web are preserved too."""
        self.renewed = self.ids
        wait_for(lambda: self.node.metric("regdns_replication_preserving"), "preservation starts")
        self.renewed = []
        wait_for(self.are_all_preserved, "every lease is preserved")

    def are_all_preserved(self):
        listed = {each["id"] for each in self.node.call("GET", "/api/v1/instances?status=ALL")["instances"]}
        assert listed >= {*self.ids}, "an instance expired instead of being preserved"
        return self.node.metric("regdns_replication_leases_overdue") == len(listed & {*self.ids, *self.ballast})

    def resume(self):
        self.renewed = self.ids

    def close(self):
        self.is_closed.set()
        self.thread.join()


class PreservationTest(ServerTest):
    FLAGS = ("--gossip", "127.0.0.1:0", "--preservation", "on", "--lease-min", "1s")

    def leases(self, node, *addresses, **fields):
        leases = Leases(node, addresses, fields)
        self.addCleanup(leases.close)
        return leases
