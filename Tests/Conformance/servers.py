"""Servers and clusters for the suites that use unittest. $REGDNS is the binary under test."""

import ctypes
import http.client
import json
import os
import select
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

import dnsraw

DOMAIN = "skydns.local"


def wait_for(condition, what, seconds=20):
    """Polls until `condition` returns a true value, and returns that value."""
    deadline = time.monotonic() + seconds
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out after {seconds} s waiting until {what}")
        time.sleep(0.02)
    return value


def freeze(process):
    """Sends SIGSTOP and waits for every thread. On a busy machine, some still serve requests after the signal."""
    process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, process.pid, os.WSTOPPED)


def enter_private_network():
    """Moves this process into its own network and mount namespaces, where all of 10.77.0.0/24 is local.

    Call it from `setUpModule` if the tests need backends on addresses other than loopback, or a small file system.
    """
    new_mounts, new_user, new_network = 0x20000, 0x10000000, 0x40000000
    unshare, user, group = ctypes.CDLL(None, use_errno=True).unshare, os.geteuid(), os.getegid()
    if unshare(new_mounts | new_network) != 0:
        if unshare(new_mounts | new_network | new_user) != 0:
            raise unittest.SkipTest(f"cannot create a network namespace: {os.strerror(ctypes.get_errno())}")
        for name, text in (("setgroups", "deny"), ("uid_map", f"0 {user} 1"), ("gid_map", f"0 {group} 1")):
            Path("/proc/self", name).write_text(text)
    for command in ("mount --make-rprivate /", "ip link set lo up", "ip address add 10.77.0.1/24 dev lo"):
        subprocess.run(command.split(), check=True, timeout=60)


class Server:
    """One `regdns serve` on ports that the kernel assigns. `http`, `dns`, `etcd` and `gossip` are its addresses."""

    def __init__(self, directory, *flags):
        self.directory, self.flags, self.process = Path(directory), list(flags), None
        self.defaults = {"--dns": "127.0.0.1:0", "--http": "127.0.0.1:0", "--etcd": "off", "--forward": "off"}
        self.launcher = []  # A command that executes the server's command line, such as `env A=1`.

    def start(self, *flags):
        """Starts or restarts the server, and waits until it is ready. The flags apply to this start only."""
        return self.launch(*flags).wait_until_ready()

    def launch(self, *flags):
        flags = [*self.flags, *map(str, flags)]
        flags += [word for name, value in self.defaults.items() if name not in flags for word in (name, value)]
        with open(self.directory / "server.log", "ab") as log:
            self.process = subprocess.Popen(
                [*self.launcher, os.environ["REGDNS"], "serve", *flags],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=log,
                env={**os.environ, "XDG_STATE_HOME": str(self.directory)},
                text=True,
            )
        return self

    def wait_until_ready(self):
        line = self.process.stdout.readline() if select.select([self.process.stdout], [], [], 60)[0] else ""
        if not line.startswith("regdns ready "):
            raise AssertionError(f"the server did not become ready:\n{self.log()}")
        fields = dict(word.split("=", 1) for word in line.split() if "=" in word)
        self.http, self.dns, self.etcd, self.gossip = (fields.get(name) for name in ("http", "dns", "etcd", "gossip"))
        self.fields = fields
        self.name = fields.get("node")
        return self

    def stop(self, how=signal.SIGTERM):
        if self.process:
            self.process.send_signal(how)
            self.process.wait(60)
            self.process.stdout.close()
            self.process = None

    def kill(self):
        self.stop(signal.SIGKILL)

    def freeze(self):
        freeze(self.process)

    def reload(self):
        self.process.send_signal(signal.SIGHUP)

    def log(self):
        return (self.directory / "server.log").read_text()

    def connect(self):
        return http.client.HTTPConnection(self.http, timeout=60)

    def request(self, method, path, body=None, headers=None):
        """Returns the status and the body, which is decoded if it is JSON."""
        connection = self.connect()
        try:
            if body is not None:
                headers = {"Content-Type": "application/json", **(headers or {})}
                body = body if isinstance(body, str | bytes) else json.dumps(body)
            connection.request(method, path, body, headers or {})
            response = connection.getresponse()
            text = response.read().decode()
            is_json = text and "application/json" in response.getheader("Content-Type", "")
            return response.status, json.loads(text) if is_json else text
        finally:
            connection.close()

    def call(self, method, path, body=None, headers=None):
        """Returns the body of a request that must succeed."""
        status, document = self.request(method, path, body, headers)
        if not 200 <= status < 300:
            raise AssertionError(f"{method} {path} returned {status}: {document}")
        return document

    def register(self, service, endpoint, *checks, **fields):
        """Registers an instance through the HTTP API, and returns its ID."""
        body = {"service_name": service, "endpoint": {"type": "tcp", "value": endpoint}, **fields}
        return self.call("POST", "/api/v1/instances", {**body, "checks": list(checks)} if checks else body)["id"]

    def instance(self, instance_id):
        """Returns an instance as the HTTP API lists it, or an empty dictionary."""
        instances = self.call("GET", "/api/v1/instances?status=ALL")["instances"] or []
        return next((instance for instance in instances if instance["id"] == instance_id), {})

    def health(self, instance_id):
        return self.instance(instance_id).get("health", {})

    def query(self, name, record_type="A", tcp=False, timeout=30, **options):
        """Returns the response as `dnsraw.parse` does. The options are those of `dnsraw.query`."""
        send = dnsraw.tcp if tcp else dnsraw.udp
        response = send(dnsraw.hostport(self.dns), dnsraw.query(name, record_type, **options), timeout=timeout)
        if response is None:
            raise AssertionError(f"no response for {name} {record_type} within {timeout} s")
        return dnsraw.parse(response)

    def records(self, service, record_type="A"):
        """Returns the answer section as (name, type, class, TTL, data) tuples."""
        return self.query(f"{service}.{DOMAIN}", record_type)["an"]

    def addresses(self, service):
        """Returns the IPv4 addresses that a service resolves to, in the order of the response."""
        return [socket.inet_ntoa(record[4]) for record in self.records(service) if record[1] == 1]

    def table(self, *arguments):
        """Returns what a client command that must succeed prints as a table."""
        command = [os.environ["REGDNS"], *arguments, "--server", f"http://{self.http}", "--output", "table"]
        return subprocess.run(command, capture_output=True, text=True, timeout=60, check=True).stdout

    def metric(self, sample):
        """Returns the value of a sample such as `regdns_health_instances{state="passing"}`."""
        samples = dict(line.rsplit(" ", 1) for line in self.call("GET", "/metrics").splitlines() if " " in line)
        return float(samples[sample])


class ServerTest(unittest.TestCase):
    """A test case whose servers and directories are removed when the test ends."""

    def directory(self):
        path = Path(tempfile.mkdtemp(prefix="regdns-test-"))
        self.addCleanup(shutil.rmtree, path, ignore_errors=True)
        return path

    def server(self, *flags, persistent=False, node=None):
        """Starts a server. `node` names it for this start only, so that a restart can rename it."""
        directory = self.directory()
        server = Server(directory, *map(str, flags), *(["--data-dir", str(directory / "data")] if persistent else []))
        self.addCleanup(server.kill)
        return server.start(*(["--node", node] if node else []))

    def cluster(self, count, *flags, persistent=False):
        """Starts the nodes n1, n2 and so on, and waits until each lists all. Restart one with `start("--node", …)`."""
        flags, nodes = ("--gossip", "127.0.0.1:0", "--gossip-profile", "local", *flags), []
        for number in range(1, count + 1):
            seeds = [word for node in nodes for word in ("--join", node.gossip)]
            nodes.append(self.server(*flags, *seeds, persistent=persistent, node=f"n{number}"))
        for node in nodes:
            wait_for(lambda node=node: f"{count} alive" in str(node.call("GET", "/healthz")), "all have joined", 60)
        return nodes
