"""Two nodes on a store that can hang or be cut off. Needs `enter_private_network`."""

import http.server
import json
import os
import signal
import subprocess
import threading
import time
import urllib.parse
import urllib.request
from contextlib import contextmanager, suppress
from pathlib import Path

from servers import ServerTest, freeze, wait_for

GUIDE = Path(__file__).resolve().parents[3] / "docs/guides/external-stores.md"
# Each node reaches the store at its own address, so that one can be cut off alone.
HOSTS = "10.77.0.11", "10.77.0.12"
LEASE = 10


def output(*command, **options):
    environment = {**os.environ, "ETCDCTL_API": "3"}
    result = subprocess.run(command, capture_output=True, text=True, timeout=30, env=environment, **options)
    return result.stdout.strip()


def in_etcd(path, **body):
    with urllib.request.urlopen(f"http://127.0.0.1:2379/v3/{path}", json.dumps(body).encode(), timeout=20) as response:
        return json.load(response)


@contextmanager
def dropping(*hosts):
    """Drops the packets to and from these addresses of the store."""
    rule = "; ".join(f"ip {side} {{ {', '.join(hosts)} }} drop" for side in ("daddr", "saddr"))
    output(
        "nft",
        "-f",
        "-",
        input=f"table ip cut {{ chain in {{ type filter hook input priority 0; {rule}; }}; }}\n",
        check=True,
    )
    try:
        yield
    finally:
        output("nft", "delete table ip cut", check=True)


def relaunch(node, *flags):
    """Starts a stopped node at its previous addresses, and waits until it responds, whether or not it is ready."""

    def responds():
        with suppress(OSError):
            return node.request("GET", "/readyz")

    node.launch("--node", node.name, "--dns", node.dns, "--http", node.http, *flags)
    wait_for(responds, f"{node.name} has started")


def put_v2(node, path, **fields):
    form = {"Content-Type": "application/x-www-form-urlencoded"}
    return node.call("PUT", f"/v2/keys{path}", urllib.parse.urlencode(fields), form)


class Backend(http.server.ThreadingHTTPServer):
    status = 200

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(self.server.status)
            self.send_header("Content-Length", "0")
            self.end_headers()

        def log_message(self, *_):
            pass

    def __init__(self, host):
        super().__init__((host, 0), self.Handler)
        self.host, self.endpoint = host, f"{host}:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def server_bind(self):
        # The base class would look up the host's name.
        http.server.socketserver.TCPServer.server_bind(self)

    def stop(self):
        self.shutdown()
        self.server_close()


class StoreTest(ServerTest):
    """A subclass starts the store in `start_store`, and returns each node's flags."""

    node_flags = ()

    def setUp(self):
        stores = enumerate(self.start_store(), 1)
        self.nodes = [self.server(*flags, *self.node_flags, node=f"n{number}") for number, flags in stores]

    def spawn(self, *command):
        self.store = subprocess.Popen(
            command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, cwd=self.directory()
        )
        self.addCleanup(self.store.wait)
        self.addCleanup(self.store.kill)

    def backend(self, host):
        backend = Backend(host)
        self.addCleanup(backend.stop)
        return backend

    @contextmanager
    def hung_store(self):
        freeze(self.store)
        try:
            yield
        finally:
            self.store.send_signal(signal.SIGCONT)

    def register(self, name, address, node=0):
        self.nodes[node].register(name, f"{address}:80", instance_id=name, ttl=LEASE)

    def wait_for_leases(self):
        """Waits until the store's deadlines have passed."""
        self.wait_until_stale(self.nodes[0], LEASE)

    @contextmanager
    def always_resolving(self, *services, ends_writable=True):
        """Fails if any node's answer lacks a service, from now until after both have synced again."""
        gaps, done = [], threading.Event()

        def watch():
            while not done.wait(0.01):
                gaps.extend((node.name, name) for node in self.nodes for name in services if not node.addresses(name))

        thread = threading.Thread(target=watch)
        thread.start()
        try:
            yield
            for node in self.nodes if ends_writable else ():
                self.wait_until_writable(node)
        finally:
            done.set()
            thread.join()
        self.assertEqual(set(gaps), set())

    def expect(self, service, *addresses, nodes=None):
        for node in nodes or self.nodes:
            wait_for(
                lambda node=node: sorted(node.addresses(service)) == list(addresses),
                f"{node.name} resolves {service} to {addresses}",
                40,
            )

    def report(self, name, node=0, output=""):
        self.nodes[node].call("PUT", f"/api/v1/instances/{name}/checks/ttl", {"state": "passing", "output": output})

    def register_reported(self, name):
        check = {"type": "ttl", "ttl": f"{LEASE}s"}
        self.nodes[0].register(name, "10.0.0.1:80", check, instance_id=name, lease="never")
        self.report(name)
        self.expect(name, "10.0.0.1")

    def wait_until_stale(self, node, seconds):
        wait_for(lambda: node.metric("regdns_store_stale_seconds") >= seconds, f"{node.name} has lost its store", 60)

    def wait_until_writable(self, node):
        def writes():
            with suppress(AssertionError):
                return node.register("probe", "10.0.9.1:80", instance_id="probe", lease="never")

        wait_for(lambda: "out of sync" not in str(node.call("GET", "/api/v1/status")) and writes(), "writes work", 60)

    def wait_for_problem(self, node, words):
        """Waits until the node reports that writes fail, or with None that they work."""
        wait_for(lambda: node.metric("regdns_store_failing") == bool(words), f"{node.name} reports {words}")
        status = str(node.call("GET", "/api/v1/status"))
        self.assertIn(words, status) if words else self.assertNotIn("writes fail", status)


class Etcd(StoreTest):
    store_flags = ("--quota-backend-bytes=2000000",)

    def start_store(self):
        url = "http://0.0.0.0:2379"
        self.spawn("etcd", "--listen-client-urls", url, "--advertise-client-urls", url, *self.store_flags)
        wait_for(lambda: self.etcdctl("get", "--write-out=json", "/"), "etcd responds")
        return [
            ("--store", "etcd", "--store-address", f"http://{host}:2379", "--etcd", "127.0.0.1:0") for host in HOSTS
        ]

    def restart_store(self, stop=signal.SIGTERM):
        directory = Path(f"/proc/{self.store.pid}/cwd").resolve()
        self.store.send_signal(stop)
        self.store.wait(60)
        self.spawn(*self.store.args, "--data-dir", directory / "default.etcd")
        wait_for(lambda: self.etcdctl("get", "--write-out=json", "/"), "etcd responds")

    def fill(self):
        deadline = time.monotonic() + 60
        while self.nodes[0].request("PUT", "/v1/kv/one", f"{time.time()}" + "x" * 60_000)[0] == 200:
            self.assertLess(time.monotonic(), deadline)

    def make_room(self):
        revision = json.loads(self.etcdctl("get", "--write-out=json", "/"))["header"]["revision"]
        for command in (f"compact --physical {revision}", "defrag", "alarm disarm"):
            self.etcdctl(*command.split())

    def wait_until_expired(self, name):
        wait_for(lambda: name not in self.etcdctl("get", "--prefix", "--keys-only", "/"), "the key expires", 60)

    def etcdctl(self, *arguments):
        return output("etcdctl", "--endpoints", "http://127.0.0.1:2379", *arguments)


class Redis(StoreTest):
    def start_store(self, *flags):
        """The nodes have only the permissions that the guide lists, and get no keyspace events."""
        directory = self.directory()
        user = next(line for line in GUIDE.read_text().splitlines() if line.startswith("user regdns "))
        (directory / "conf").write_text("\n".join(["bind 0.0.0.0", "protected-mode no", 'save ""', user]))
        self.spawn("redis-server", directory / "conf", *flags)
        wait_for(lambda: self.redis("ping") == "PONG", "Redis responds")
        return [("--store", "redis", "--store-address", f"redis://regdns:s3cret@{host}") for host in HOSTS]

    def fill(self):
        self.redis("config", "set", "maxmemory", "1")

    def make_room(self):
        self.redis("config", "set", "maxmemory", "0")

    def wait_until_expired(self, name):
        wait_for(lambda: self.redis("exists", f"reg:ns:default:inst:{name}") == "0", "the key expires")

    def redis(self, *arguments):
        return output("redis-cli", "-h", "127.0.0.1", "--raw", *arguments)
