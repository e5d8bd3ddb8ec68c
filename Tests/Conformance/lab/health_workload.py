"""Takes checked and drained instances through a network partition and a node failure.

Every node's namespace has the backend address, so that the nodes can probe it on either side of a partition. Like the
API workload, this only records what happens, together with what is true.
"""

import itertools
import json
import re
import socket
import time

from api_judge import Health, HealthSnapshot, Truth
from api_resources import Request, json_request

BACKEND_ADDRESS = "10.78.1.1"
CONVERGENCE_TIMEOUT_SECONDS = 40
# Longer than the delay between two corrections of one instance, so that a write loop shows in the revisions.
QUIET_SECONDS = 4.5


class Backend:
    """A TCP port that is open in the namespaces of some nodes. Probes only connect, so nothing has to accept."""

    def __init__(self, nodes, address):
        self.nodes, self.address, self.port, self.listeners = nodes, address, 0, []
        self.start()

    def start(self):
        for node in self.nodes:
            listener = node.new_socket()
            listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            listener.bind((self.address, self.port))
            listener.listen(4096)
            self.port = listener.getsockname()[1]
            self.listeners.append(listener)

    def stop(self):
        while self.listeners:
            self.listeners.pop().close()


class HealthWorkload:
    def __init__(self, workload):
        self.workload, self.lab, self.nodes = workload, workload.lab, workload.nodes
        self.backends, self.drained, self.pinned = {}, set(), {}

    def run(self, days_ago):
        for node in self.nodes:
            self.lab.popen(node.number, ["ip", "address", "add", BACKEND_ADDRESS, "dev", "lo"]).wait()
        for node, kind in itertools.product(self.nodes, ("steady", "changing", "drained", "loopback")):
            self.register(node, f"{kind}-{node.number}", is_loopback=kind == "loopback")
        self.snapshot("checks start", self.nodes)
        self.partition()
        self.node_failure(days_ago)
        for name, backend in self.backends.items():
            self.require(self.nodes[0], Request("DELETE", f"/api/v1/instances/{name}"))
            backend.stop()

    def partition(self):
        isolated, *majority = self.workload.random.sample(self.nodes, len(self.nodes))
        self.workload.isolate(isolated)
        self.snapshot("the majority of a partition", majority)
        self.snapshot("the minority of a partition", [isolated])
        # Both sides write health now, and each also has client writes that the other lacks.
        for node in self.nodes:
            self.backends[f"changing-{node.number}"].stop()
        self.drain(isolated, f"drained-{majority[0].number}")
        self.drain(majority[0], f"drained-{isolated.number}")
        time.sleep(1)
        self.backends[f"changing-{isolated.number}"].start()
        self.lab.heal()
        self.snapshot("a healed partition", self.nodes, checks_quiet=True)

    def node_failure(self, days_ago):
        failed, *others = self.workload.random.sample(self.nodes, len(self.nodes))
        failed.kill()
        for name, backend in self.backends.items():
            if name.startswith("changing"):
                backend.stop() if backend.listeners else backend.start()
        self.require(others[0], Request("DELETE", f"/api/v1/instances/{self.drained.pop()}/drain"))
        self.snapshot("a node has failed", others)
        self.workload.start([failed], days_ago)
        self.snapshot("the failed node is back", self.nodes, checks_quiet=True)

    def register(self, node, name, is_loopback):
        backend = Backend([node], "127.0.0.1") if is_loopback else Backend(self.nodes, BACKEND_ADDRESS)
        self.backends[name] = backend
        if is_loopback:
            self.pinned[name] = node
        document = {
            "service_name": "checked",
            "instance_id": name,
            "endpoint": {"type": "tcp", "value": f"{backend.address}:{backend.port}"},
            "checks": [{"type": "tcp", "interval": "300ms"}],
        }
        self.require(node, json_request("POST", "/api/v1/instances", document), is_local=is_loopback)

    def drain(self, node, name):
        self.require(node, json_request("PUT", f"/api/v1/instances/{name}/drain", {"reason": "lab"}))
        self.drained.add(name)

    @staticmethod
    def require(node, request, is_local=False):
        status, body = node.send(request, source="127.0.0.1" if is_local else None)
        if not 200 <= status < 300:
            raise SystemExit(f"n{node.number}: {request.method} {request.path} returned {status}: {body}")

    def truth(self, name, nodes):
        """What the nodes should report while they cannot reach the other nodes."""
        owner = self.pinned.get(name)
        is_passing = self.backends[name].listeners and (owner is None or owner in nodes)
        state = "maintenance" if name in self.drained else "passing" if is_passing else "critical"
        return Truth(state, {node.number for node in ([owner] if owner else nodes)})

    def snapshot(self, phase, nodes, checks_quiet=False):
        """Records the nodes' health once it is correct, or when the timeout expires."""
        truths = {name: self.truth(name, nodes) for name in self.backends}
        deadline = time.monotonic() + CONVERGENCE_TIMEOUT_SECONDS
        while True:
            snapshot = HealthSnapshot(phase, truths, {node.number: self.read(node) for node in nodes})
            snapshot.scheduled = {node.number: self.scheduled(node) for node in nodes}
            if checks_quiet and snapshot.is_correct():
                before = sum(self.metric(node, "regdns_registry_revision") for node in nodes)
                time.sleep(QUIET_SECONDS)
                snapshot.later_writes = sum(self.metric(node, "regdns_registry_revision") for node in nodes) - before
            if snapshot.is_correct() or time.monotonic() > deadline:
                self.workload.history.append(snapshot)
                return
            time.sleep(0.25)

    @staticmethod
    def read(node):
        status, body = node.send(Request("GET", "/api/v1/services/checked"))
        return {
            item["id"]: Health(item["health"]["state"], int(item["health"]["node"][1:]), item["status"] == "UP")
            for item in (json.loads(body)["instances"] if status == 200 else [])
        }

    def scheduled(self, node):
        """The number of this workload's checks that a node runs, without its attempts to reach failing instances."""
        others = 0
        for service in ("checked", "http-checked"):
            status, body = node.send(Request("GET", f"/api/v1/services/{service}"))
            for item in json.loads(body)["instances"] if status == 200 else []:
                if item["health"]["node"] == f"n{node.number}":
                    others += service != "checked"
                elif item["id"] not in self.pinned:
                    others += any(check["state"] == "critical" for check in item["health"]["checks"])
        return self.metric(node, "regdns_check_scheduled") - others

    @staticmethod
    def metric(node, name):
        return int(float(re.search(rf"^{name} (\S+)$", node.send(Request("GET", "/metrics"))[1].decode(), re.M)[1]))
