"""Drives every API of a three-node cluster through conflicting writes, failures, a join, and a restart on old disks.

The workload only records what happens; api_judge.py decides whether it was correct.
"""

import itertools
import random
import time

from api_judge import ABSENT, Downtime, JoinProbe, Snapshot, Write
from api_resources import RESOURCES
from health_workload import HealthWorkload

# Tombstones of permanent entries last 30 days.
DISK_AGE_DAYS = 31
CONVERGENCE_TIMEOUT_SECONDS = 30
# Long enough that the second write of a conflict is accepted before the first one arrives.
LINK_DELAY_MILLISECONDS = 100
# Versions have millisecond resolution: two writes within one millisecond have no defined order.
WRITE_GAP_SECONDS = 0.002
RANDOM_WRITES = 5
# By entry name: the initial value, the write at one node, and the later write at another.
CONFLICTS = {
    "delete-then-equal": (0, ABSENT, 0),
    "change-then-equal": (0, 1, 0),
    "delete-then-change": (0, ABSENT, 1),
    "change-then-delete": (0, 1, ABSENT),
    "create-then-delete": (ABSENT, 0, ABSENT),
}


class Workload:
    def __init__(self, lab, nodes, seed):
        self.lab, self.nodes = lab, nodes
        self.random = random.Random(f"api workload {seed}")
        self.history = []

    def run(self):
        # The cluster runs in the past until the last phase, which makes its disks old without editing them.
        self.start(self.nodes, days_ago=DISK_AGE_DAYS)
        self.populate()
        self.conflict_on_slow_links()
        self.conflict_across_partition()
        HealthWorkload(self).run(days_ago=DISK_AGE_DAYS)
        self.join_without_data()
        self.restart_on_old_disks()

    # Phases

    def populate(self):
        initial = {"untouched": 0, "random": 0, "retired": 0}
        for prefix in ("slow", "partition"):
            initial |= {f"{prefix}-{name}": values[0] for name, values in CONFLICTS.items() if values[0] is not ABSENT}
        for resource in RESOURCES:
            for name, value in initial.items():
                self.create(self.random.choice(self.nodes), resource, name, value)
        self.snapshot("initial writes", self.nodes)

    def conflict_on_slow_links(self):
        self.lab.put(list(itertools.permutations(self.lab.nodes, 2)), delay=LINK_DELAY_MILLISECONDS)
        for resource in RESOURCES:
            self.conflict(resource, "slow", *self.random.sample(self.nodes, 2))
        self.lab.heal()
        self.snapshot("slow links", self.nodes)

    def conflict_across_partition(self):
        isolated, *majority = self.random.sample(self.nodes, len(self.nodes))
        self.isolate(isolated)
        for resource in RESOURCES:
            self.conflict(resource, "partition", *self.random.sample([isolated, self.random.choice(majority)], 2))
            for _ in range(RANDOM_WRITES):
                value = self.random.choice([0, 1, ABSENT] if resource.can_delete else [0, 1])
                self.write(self.random.choice(self.nodes), resource, "random", value)
        self.lab.heal()
        self.snapshot("network partition", self.nodes)

    def join_without_data(self):
        node = self.random.choice(self.nodes)
        node.stop()
        node.erase_data()
        self.isolate(node)
        node.start("--min-peers=1", days_ago=DISK_AGE_DAYS)
        node.wait_until(node.is_listening)
        for resource in RESOURCES:
            # The writes would not change any listed entry if the node accepted them.
            for request in (resource.get("untouched"), resource.put("untouched", 0), resource.delete("unknown")):
                self.probe(node, resource, request)

        def lists_when_ready():
            is_ready = node.is_ready()
            for resource in RESOURCES:
                self.probe(node, resource, resource.list())
            return is_ready

        lists_when_ready()
        self.lab.heal()
        node.wait_until(lists_when_ready)
        self.snapshot("join without data", self.nodes)

    def restart_on_old_disks(self):
        survivor, replaced, outdated = self.random.sample(self.nodes, len(self.nodes))
        outdated.stop()
        deletable = [resource for resource in RESOURCES if resource.can_delete]
        for resource in deletable:
            self.write(survivor, resource, "retired", ABSENT)
        replaced.stop()
        survivor.stop()
        self.history.append(Downtime({(resource.label, "retired") for resource in deletable}))

        self.start([survivor])
        for resource in RESOURCES:
            self.create(survivor, resource, "today", 1)
        replaced.erase_data()
        self.start([replaced])
        self.snapshot("an empty node joins an old disk", [survivor, replaced])
        self.start([outdated])
        self.snapshot("a second old disk joins", self.nodes)

    # Steps

    def start(self, nodes, days_ago=0):
        for node in nodes:
            node.start(days_ago=days_ago)
        for node in nodes:
            node.wait_until(node.is_ready)

    def isolate(self, node):
        self.lab.put([pair for pair in itertools.permutations(self.lab.nodes, 2) if node.number in pair], block=1)

    def conflict(self, resource, prefix, first, second):
        for name, values in CONFLICTS.items():
            if resource.can_delete or ABSENT not in values:
                self.write(first, resource, f"{prefix}-{name}", values[1])
                self.write(second, resource, f"{prefix}-{name}", values[2])

    def create(self, node, resource, name, value):
        # If a setup request fails, so does the write, which the judge reports.
        for request in resource.setup(name):
            node.send(request)
        self.write(node, resource, name, value)

    def write(self, node, resource, name, value):
        status, _ = node.send(resource.delete(name) if value is ABSENT else resource.put(name, value))
        self.history.append(Write(node.number, resource.label, name, value, status, resource.is_leased))
        time.sleep(WRITE_GAP_SECONDS)

    def probe(self, node, resource, request):
        status, body = node.send(request)
        entries = resource.entries(status, body) if request == resource.list() else None
        summary = f"{request.method} {request.path}"
        self.history.append(JoinProbe(node.number, resource.label, summary, status, node.is_ready(), entries))

    def snapshot(self, phase, nodes):
        """Records the nodes' lists once they are equal in two consecutive polls, or when the timeout expires."""
        deadline = time.monotonic() + CONVERGENCE_TIMEOUT_SECONDS
        previous = None
        while True:
            lists = {node.number: self.read_all(node) for node in nodes}
            first = lists[nodes[0].number]
            is_equal = None not in first.values() and all(other == first for other in lists.values())
            if (is_equal and lists == previous) or time.monotonic() > deadline:
                self.history.append(Snapshot(phase, lists))
                return
            previous = lists
            time.sleep(0.25)

    @staticmethod
    def read_all(node):
        return {resource.label: resource.entries(*node.send(resource.list())) for resource in RESOURCES}
