"""The traffic that accompanies a fill: a client that must never notice it, bulk queries, and an upstream resolver."""

import socket
import struct
import threading

import dnsraw


class Bystander:
    """Resolves and renews its own instance 20 times a second, and records every failure."""

    def __init__(self, server):
        self.server, self.failures, self.rounds = server, [], 0
        self.instance_id = server.register("bystander", "10.255.0.1:80", lease=30)
        self.stopped = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        while not self.stopped.wait(0.05):
            try:
                if (addresses := self.server.addresses("bystander")) != ["10.255.0.1"]:
                    self.failures.append(f"the instance resolves to {addresses}")
                self.server.call("PUT", f"/api/v1/instances/{self.instance_id}/heartbeat")
                self.rounds += 1
            except (AssertionError, OSError) as error:
                self.failures.append(repr(error))

    def stop(self):
        self.stopped.set()
        self.thread.join()


class Upstream:
    """A resolver on loopback that answers every query with a TXT record of 1,000 bytes."""

    def __init__(self):
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind(("127.0.0.1", 0))
        self.address = "{}:{}".format(*self.socket.getsockname())
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        record = b"\xc0\x0c" + struct.pack("!HHIH", 16, 1, 3600, 1000) + (b"\xf9" + b"x" * 249) * 4
        while True:
            query, client = self.socket.recvfrom(4096)
            if not query:
                return
            question = query[12 : query.index(0, 12) + 5]
            self.socket.sendto(query[:2] + struct.pack("!5H", 0x8180, 1, 1, 0, 0) + question + record, client)

    def stop(self):
        self.socket.sendto(b"", self.socket.getsockname())
        self.thread.join()
        self.socket.close()


def query_all(server, names, record_type, flags=0):
    """Queries the names over UDP, 32 at a time, with these EDNS flags. Returns the RCODEs that the responses had."""
    rcodes = set()
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        client.settimeout(30)
        client.connect(dnsraw.hostport(server.dns))
        tail = dnsraw.opt(flags=flags)
        for start in range(0, len(names), 32):
            window = names[start : start + 32]
            for name in window:
                client.send(dnsraw.header(ar=1) + dnsraw.question(name, record_type) + tail)
            rcodes.update(client.recv(4096)[3] & 15 for _ in window)
    return rcodes
