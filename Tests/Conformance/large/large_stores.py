"""The stores of a large fleet. Needs `enter_private_network`."""

import signal
import subprocess
import urllib.request
from contextlib import contextmanager, suppress

from outages.stores import dropping, output
from servers import freeze, wait_for


class Gossip:
    processes = ()

    def __init__(self, directory):
        self.directory = directory

    def flags(self, nodes, name):
        seeds = ["--join", nodes[0].gossip] if nodes else []
        return ["--gossip", f"10.77.0.{100 + int(name[1:])}:7946", "--data-dir", self.directory / name, *seeds]

    def outages(self):
        return {}

    def request_count(self):
        return 0

    def close(self):
        pass


class External(Gossip):
    """A subclass has the `hosts` at which clients reach it, a command line for each, and `accepts_writes`."""

    def __init__(self, directory):
        super().__init__(directory)
        self.start()
        self.wait_until_writable()

    def start(self):
        with open(self.directory / "store.log", "ab") as log:
            self.processes = [
                subprocess.Popen(self.command(host), stdout=log, stderr=log, cwd=self.directory) for host in self.hosts
            ]

    def wait_until_writable(self):
        wait_for(self.accepts_writes, "the store accepts writes", 300)

    def outages(self):
        return {"stopped": self.stopped, "cut off": lambda: dropping(*self.hosts), "frozen": self.frozen}

    @contextmanager
    def stopped(self):
        for process in self.processes:
            process.terminate()
        for process in self.processes:
            process.wait(120)
        yield
        self.start()

    @contextmanager
    def frozen(self):
        for process in self.processes:
            freeze(process)
        yield
        for process in self.processes:
            process.send_signal(signal.SIGCONT)

    def close(self):
        for process in self.processes:
            process.kill()
            process.wait()


class Redis(External):
    hosts = ("10.77.0.11",)

    def command(self, host):
        durable = ["--appendonly", "yes", "--save", ""]
        return ["redis-server", "--bind", host, "--protected-mode", "no", *durable, "--notify-keyspace-events", "Exg$"]

    def flags(self, nodes, name):
        return ["--store", "redis", "--store-address", f"redis://{self.hosts[0]}"]

    def accepts_writes(self):
        return output("redis-cli", "-h", self.hosts[0], "--raw", "set", "probe", "1") == "OK"


class Etcd(External):
    hosts = ("10.77.0.11",)

    def command(self, host):
        def peer(member):
            return f"http://127.0.0.{member.rsplit('.', 1)[1]}:2380"

        options = {
            "name": host,
            "listen-client-urls": f"http://{host}:2379",
            "advertise-client-urls": f"http://{host}:2379",
            "listen-peer-urls": peer(host),
            "initial-advertise-peer-urls": peer(host),
            "initial-cluster": ",".join(f"{member}={peer(member)}" for member in self.hosts),
        }
        return ["etcd", *(f"--{name}={value}" for name, value in options.items())]

    def flags(self, nodes, name):
        return ["--store", "etcd", "--store-address", ",".join(f"http://{host}:2379" for host in self.hosts)]

    def get(self, host, path, body=None):
        with urllib.request.urlopen(f"http://{host}:2379{path}", body, timeout=2) as response:
            return response.read().decode()

    def accepts_writes(self):
        with suppress(OSError):
            return self.get(self.hosts[0], "/v3/kv/put", b'{"key": "cHJvYmU="}')

    def request_count(self):
        """The gRPC messages that all members have received."""
        lines = (line for host in self.hosts for line in self.get(host, "/metrics").splitlines())
        return sum(float(line.split()[-1]) for line in lines if line.startswith("grpc_server_msg_received_total"))


class EtcdCluster(Etcd):
    hosts = "10.77.0.11", "10.77.0.12", "10.77.0.13"


STORES = {"gossip": Gossip, "redis": Redis, "etcd": Etcd, "etcd-3": EtcdCluster}
