"""Checks the history of the API workload against these invariants:

A1  After each phase, all nodes list the same entries.
A2  An entry has the value of its last acknowledged write or delete, whichever node accepted it.
A3  The same holds after a restart on data directories that are more than 30 days old.
A4  A joining node responds with 503 until it is ready, and never returns an incomplete list.
A5  Every resource type accepts writes, and no ready node fails a request.
A6  Nodes that reach each other report the true health of every instance. Exactly one of them runs each check, except
    that loopback checks never move, and that the others try to reach a failing instance. Once the health is true,
    nothing more is written.

One client sends all requests in sequence, so the order of the history is the order of the writes. A write that
returned 4xx has no effect. One that returned 5xx or timed out may or may not have been applied.
"""

from collections import defaultdict
from dataclasses import dataclass, field

ABSENT = None
NO_RESPONSE = 0
UNAVAILABLE = 503
EVIDENCE_LINES = 8
TITLES = {
    "A1": "all nodes converge",
    "A2": "the last acknowledged write wins",
    "A3": "old data directories lose nothing",
    "A4": "a joining node responds with 503",
    "A5": "every API accepts writes",
    "A6": "health converges on the true state",
}


@dataclass
class Write:
    node: int
    resource: str
    name: str
    # ABSENT for a delete.
    value: int | None
    status: int
    is_leased: bool = False


@dataclass
class Snapshot:
    """What the running nodes list at the end of a phase: lists[node][resource] is {name: value}, or None on error."""

    phase: str
    lists: dict


@dataclass
class Downtime:
    """All nodes were stopped for longer than leases and tombstones last."""

    # (resource, name) of the entries that were deleted after a node had stopped. That node may bring them back.
    missed_deletes: set = field(default_factory=set)


@dataclass
class JoinProbe:
    """A request to a node that started without data. No writes were acknowledged since the last snapshot."""

    node: int
    resource: str
    request: str
    status: int
    # Whether /readyz returned 200 after the response.
    was_ready: bool
    # The entries of a successful list request.
    entries: dict | None = None


@dataclass(frozen=True)
class Health:
    """An instance as one node lists it."""

    state: str
    # The number of the node that runs its checks.
    runner: int
    is_up: bool


@dataclass
class Truth:
    state: str
    # The nodes that may run the instance's checks.
    runners: set


@dataclass
class HealthSnapshot:
    """What a group of connected nodes lists at the end of a phase: lists[node] is {name: Health}."""

    phase: str
    truths: dict
    lists: dict
    # By node: how many checks it runs.
    scheduled: dict = field(default_factory=dict)
    # The revisions that the nodes added in the seconds after the snapshot.
    later_writes: int = 0

    def checks(self):
        """Yields whether each part of A6 holds, with the evidence if it does not."""
        for name, truth in self.truths.items():
            seen = {entries.get(name) for entries in self.lists.values()}
            allowed = {Health(truth.state, runner, truth.state == "passing") for runner in truth.runners}
            yield len(seen) == 1 and seen <= allowed, f"{self.phase}: {name} is {seen}; expected {truth}"
        for node, count in self.scheduled.items():
            assigned = sum(health.runner == node for health in self.lists[node].values())
            yield count == assigned, f"{self.phase}: n{node} runs {count} checks; expected {assigned}"
        yield self.later_writes == 0, f"{self.phase}: {self.later_writes} revisions followed without a cause"

    def is_correct(self):
        return all(holds for holds, _ in self.checks())


@dataclass
class Verdict:
    checked: int = 0
    violations: list = field(default_factory=list)

    def check(self, holds, evidence):
        self.checked += 1
        if not holds:
            self.violations.append(evidence)


def describe(value):
    return "absent" if value is ABSENT else f"value {value!r}"


class Judge:
    def __init__(self):
        self.verdicts = {name: Verdict() for name in TITLES}
        # By (resource, name): the values that the entry may have, and the write that makes them so.
        self.allowed = defaultdict(lambda: {ABSENT})
        self.last_write = {}
        self.last_snapshot = None
        self.is_after_downtime = False

    def write(self, write):
        key = (write.resource, write.name)
        is_indeterminate = write.status == NO_RESPONSE or write.status >= 500
        is_acknowledged = 200 <= write.status < 300
        # Only a delete may be rejected, and only because the node does not have the entry.
        is_not_found = write.value is ABSENT and write.status in (404, 410)
        self.verdicts["A5"].check(is_acknowledged or is_not_found, f"{write} was not acknowledged")
        if is_acknowledged:
            self.allowed[key] = {write.value}
            self.last_write[key] = write
        elif is_indeterminate:
            self.allowed[key].add(write.value)

    def downtime(self, downtime):
        self.is_after_downtime = True
        for key, write in self.last_write.items():
            if write.is_leased:
                self.allowed[key].add(ABSENT)
        for key in downtime.missed_deletes:
            self.allowed[key] |= {0, 1}

    def snapshot(self, snapshot):
        self.last_snapshot = snapshot
        for resource in next(iter(snapshot.lists.values())):
            lists = {node: by_resource[resource] for node, by_resource in snapshot.lists.items()}
            for node, entries in lists.items():
                self.verdicts["A5"].check(entries is not None, f"{snapshot.phase}: n{node} cannot list {resource}")
            lists = {node: entries for node, entries in lists.items() if entries is not None}
            names = {name for owner, name in self.allowed if owner == resource}.union(*lists.values())
            for name in sorted(names):
                self.entry(snapshot.phase, (resource, name), {node: lists[node].get(name) for node in lists})

    def entry(self, phase, key, values):
        seen = set(values.values())
        state = ", ".join(f"n{node} {describe(value)}" for node, value in values.items())
        evidence = f"{phase}: {key[0]} {key[1]}: {state}"
        self.verdicts["A1"].check(len(seen) <= 1, evidence)
        last = self.last_write.get(key)
        cause = f"n{last.node} last acknowledged {describe(last.value)}" if last else "no write was acknowledged"
        self.verdicts["A3" if self.is_after_downtime else "A2"].check(seen <= self.allowed[key], f"{evidence}; {cause}")
        # Report each wrong value once, in the phase that caused it.
        self.allowed[key] |= seen

    def health(self, snapshot):
        for holds, evidence in snapshot.checks():
            self.verdicts["A6"].check(holds, evidence)

    def join_probe(self, probe):
        verdict = self.verdicts["A4"]
        evidence = f"n{probe.node}: {probe.request} returned {probe.status}"
        if not probe.was_ready:
            verdict.check(probe.status == UNAVAILABLE, f"{evidence} before the node was ready")
        elif probe.entries is not None:
            settled = [by_resource[probe.resource] for by_resource in self.last_snapshot.lists.values()]
            verdict.check(probe.entries in settled, f"{evidence} with {probe.entries}; expected {settled[0]}")


def judge(history):
    """The verdicts by invariant name. An invariant that the history never exercised counts as violated."""
    state = Judge()
    handlers = {
        Write: state.write,
        Snapshot: state.snapshot,
        Downtime: state.downtime,
        JoinProbe: state.join_probe,
        HealthSnapshot: state.health,
    }
    for event in history:
        handlers[type(event)](event)
    for verdict in state.verdicts.values():
        if not verdict.checked:
            verdict.violations.append("the history has nothing to check")
    return state.verdicts


def report(verdicts):
    """Prints the verdicts and the totals. Returns the number of violated invariants."""
    for name, verdict in verdicts.items():
        count = len(verdict.violations)
        print(f"{'FAIL' if count else 'ok  '} {name} {TITLES[name]}: {count} violations in {verdict.checked} checks")
        for evidence in verdict.violations[:EVIDENCE_LINES]:
            print(f"     {evidence}")
    failed = sum(bool(verdict.violations) for verdict in verdicts.values())
    print(f"{len(verdicts) - failed} passed, {failed} failed")
    return failed
