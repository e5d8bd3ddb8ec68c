"""The machines of a drill: regdns nodes, Redis Sentinel, and the clients' machine with its backends and DNS server."""

import contextlib
import http.client
import os
import socket
import struct
import subprocess
import threading

import dns.message
import dns.rcode
import dns.rdatatype
import dns.rrset
from api_judge import NO_RESPONSE
from api_node import GOSSIP_PORT, Node
from api_resources import ETCD_PORT, HTTP_PORT
from chaos_cluster import REDIS_PORT, Machine, RegdnsNode
from netns_lab import enter

# The machines' numbers in the lab.
MEMBERS, SPARES, STORE, REPLICA, SENTINEL, CLIENTS = (1, 2, 3), (4, 5), 6, 7, 8, 9
SEED_NAME = "regdns-gossip.regdns.svc.cluster.local"
NETWORK_ERRORS = (OSError, EOFError, http.client.HTTPException)


class DrillNode(Machine):
    """A regdns node. It has the default timeouts, leases and sync mode."""

    request_timeout_seconds = 2
    disk_megabytes = 64
    status = RegdnsNode.status
    is_ready = RegdnsNode.is_ready
    query = RegdnsNode.query

    def __init__(self, lab, number, options, folder):
        super().__init__(lab, number, options, folder)
        self.binary = options.regdns
        self.key_file = self.folder / "gossip.key"
        self.clock_file = self.folder / "clock"
        self.hung_disk_file = self.folder / "hung-disk"
        self.set_clock(0)

    @property
    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def start(self, settings):
        environment = {
            "LD_PRELOAD": self.options.libraries,
            "LAB_WALL_CLOCK": str(self.clock_file),
            "LAB_HUNG_DISK": str(self.hung_disk_file),
            "XDG_STATE_HOME": str(self.folder),
        }
        self.serve(self.binary, self.listener_settings() | settings, environment=environment)

    def set_clock(self, offset_seconds):
        # The node has mapped the file, so it must not be truncated.
        with open(os.open(self.clock_file, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as file:
            file.write(struct.pack("q", offset_seconds * 10**9))

    def erase_data(self):
        (self.folder / "copy").mkdir()
        self.restore_disk()

    def send(self, request):
        """Returns the status and the body. The node may be down."""
        try:
            return self.exchange(request)
        except NETWORK_ERRORS:
            return NO_RESPONSE, b""


def gossip_settings(node):
    return {"data-dir": node.data, "gossip": f"{node.address}:{GOSSIP_PORT}", "gossip-key-file": node.key_file}


def server_settings(node):
    """The cluster settings of docs/reference/manual-cluster.md."""
    return gossip_settings(node) | {"join": ",".join(map(node.lab.address, MEMBERS)), "cluster-size": len(MEMBERS)}


def pod_settings(node):
    """The cluster settings of deploy/kubernetes/regdns.yaml."""
    return gossip_settings(node) | {"join-dns": SEED_NAME, "lame-duck": "5s"}


def wildcard_settings(node):
    ports = {"dns": 53, "http": HTTP_PORT, "etcd": ETCD_PORT, "gossip": GOSSIP_PORT}
    return server_settings(node) | {name: f"0.0.0.0:{port}" for name, port in ports.items()}


def etcd_settings(node):
    return {"store": "etcd", "store-address": f"http://{node.lab.address(STORE)}:{ETCD_PORT}"}


def sentinel_settings(node):
    return {"store": "redis", "store-address": f"redis+sentinel://{node.lab.address(SENTINEL)}:{Sentinel.port}/main"}


class Sentinel(Machine):
    port = 26379

    def start(self):
        lines = [f"bind {self.address}", f"port {self.port}", "protected-mode no", f"dir {self.data}"]
        lines += [f"sentinel monitor main {self.lab.address(STORE)} {REDIS_PORT} 1"]
        # As with the defaults of 30 s for both, a failover outlasts a lease.
        lines += ["sentinel down-after-milliseconds main 15000"]
        configuration = self.data / "sentinel.conf"
        configuration.write_text("\n".join(lines) + "\n")
        self.spawn(["redis-server", configuration, "--sentinel"])


def redis_cli(machine, *words):
    command = ["redis-cli", "-h", machine.address, "-p", str(machine.port), *words]
    return subprocess.run(command, capture_output=True, text=True, check=True, timeout=30).stdout


class ClientMachine(Node):
    """Has every instance's address, and is the nodes' resolver. `start` moves this process onto it."""

    def __init__(self, lab, options, folder):
        super().__init__(lab, CLIENTS, options, folder)
        self.failing_addresses = set()
        self.seeds = set()
        self.is_dns_down = False
        self.failed_lookups = 0

    def start(self):
        """Needs a private mount namespace, because it replaces /etc/resolv.conf."""
        enter(self.lab.namespaces[CLIENTS])
        self.lab.run_ip(CLIENTS, ["address add 10.78.0.1/16 dev lo"])
        self.add_routes(MEMBERS + SPARES)
        resolver = self.folder / "resolv.conf"
        resolver.write_text(f"nameserver {self.address}\n")
        subprocess.run(["mount", "--bind", resolver, "/etc/resolv.conf"], check=True, timeout=60)
        names = socket.socket(type=socket.SOCK_DGRAM)
        names.bind((self.address, 53))
        threading.Thread(target=self.serve_dns, args=[names], daemon=True).start()
        threading.Thread(target=self.serve_http, args=[socket.create_server(("", 80))], daemon=True).start()

    def add_routes(self, numbers):
        for number in numbers:
            self.lab.run_ip(number, [f"route replace 10.78.0.0/16 via {self.address}"])

    def serve_dns(self, listener):
        while True:
            message, peer = listener.recvfrom(4096)
            response = dns.message.make_response(dns.message.from_wire(message), recursion_available=True)
            question = response.question[0]
            if question.name.to_text().lower() != f"{SEED_NAME}.":
                response.set_rcode(dns.rcode.NXDOMAIN)
            elif self.is_dns_down:
                self.failed_lookups += 1
                response.set_rcode(dns.rcode.SERVFAIL)
            elif question.rdtype == dns.rdatatype.A:
                addresses = map(self.lab.address, sorted(self.seeds))
                response.answer.append(dns.rrset.from_text(question.name, 5, "IN", "A", *addresses))
            listener.sendto(response.to_wire(), peer)

    def serve_http(self, listener):
        while True:
            threading.Thread(target=self.respond, args=[listener.accept()[0]], daemon=True).start()

    def respond(self, connection):
        # The probing node can be killed at any time.
        with connection, contextlib.suppress(OSError):
            connection.recv(4096)
            status = "503 Unavailable" if connection.getsockname()[0] in self.failing_addresses else "200 OK"
            connection.sendall(f"HTTP/1.1 {status}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n".encode())
