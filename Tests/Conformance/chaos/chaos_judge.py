"""Checks the history of a chaos run. README.md states the invariants, and the documentation that each relies on.

Every entry is a register in which the later write wins. The *floor* of an entry is the start of the latest write that a
node, or the cluster, must have. A read is correct if a write of its value started before the read ended, and can have
taken effect at or after the floor.
"""

import math
from collections import Counter, defaultdict

from api_judge import Verdict, describe
from chaos_deadlines import deadline
from chaos_health_judge import SITUATIONS, HealthJudge
from chaos_history import ACKNOWLEDGED, FAILED, MORTAL, PROBED, STORE, Write, locate

TITLES = {
    "lost": "no acknowledged write is lost",
    "deleted": "nothing deleted returns",
    "dead": "no dead instance is served beyond the documented time",
    "withheld": "no instance that a live node can reach is withheld beyond the documented time",
    "drained": "no drained instance is served beyond the documented time",
    "agree": "all nodes and APIs agree",
    "running": "no process exits and no valid write is rejected",
    "coverage": "the run exercised every API and fault",
}
# Versions have millisecond resolution.
CLOCK_RESOLUTION_SECONDS = 0.002
# For each resource.
MIN_ACKNOWLEDGED_PUTS, MIN_ACKNOWLEDGED_DELETES, MIN_DECIDED_ENTRIES = 10, 2, 5
MIN_READS_PER_NODE = 50
MIN_WRITES_DURING_FAULTS = 30


class Judge:
    def __init__(self, history):
        self.history = history
        self.verdicts = {name: Verdict() for name in TITLES}
        self.faults = sorted(history.faults, key=lambda fault: fault.start)
        self.rollbacks = [fault for fault in history.faults if fault.kind == "old-disk"]
        # By resource and name: the writes that may have had an effect, starting with the initial absence.
        self.writes = defaultdict(dict)
        for write in history.writes:
            if write.outcome != FAILED:
                self.writes_of(write.resource, write.name).append(write)
        # By (resource, name): the floor of the whole cluster.
        self.floors = defaultdict(lambda: -math.inf)
        self.reported = set()
        self.health = HealthJudge(self)

    def writes_of(self, resource, name):
        entries = self.writes[resource]
        if name not in entries:
            entries[name] = [Write(0, resource, name, None, -math.inf, -math.inf, ACKNOWLEDGED)]
        return entries[name]

    def is_rolled_back(self, write, machine):
        """Whether the machine's disk was replaced by a copy that may predate the write."""
        faults = (fault for fault in self.rollbacks if machine in fault.targets)
        return any(write.latest_effect > fault.start and write.start < fault.restart for fault in faults)

    def must_show(self, write, read):
        """Whether the read is at the node that took the write, and that node has promised to show it."""
        if write.node != read.node or write.end >= read.start or not write.is_readable:
            return False
        # Until it has loaded a restored etcd, a node shows the state from before the restore.
        return self.history.store != "etcd" or not any(
            fault.restart < write.end and read.start < deadline("etcd", self.faults, fault.end, 0, read, [read.node])
            for fault in self.rollbacks
        )

    def is_durable(self, write):
        machine = write.node if self.history.store == "gossip" else STORE
        return write.outcome == ACKNOWLEDGED and not self.is_rolled_back(write, machine)

    # Registers

    def candidates(self, read, name, floor, resource=None):
        writes = self.writes_of(resource or read.resource, name)
        return [w for w in writes if w.start <= read.end and w.latest_effect + CLOCK_RESOLUTION_SECONDS >= floor]

    def check_entry(self, read, name, values, floor):
        """Returns the writes that explain what the read shows of one entry."""
        candidates = self.candidates(read, name, floor)
        explanations = [write for write in candidates if write.value == values[0]]
        required = max(
            (write for write in self.writes_of(read.resource, name) if write.start <= floor), key=lambda w: w.start
        )
        verdict = self.verdicts["deleted" if required.value is None else "lost"]
        verdict.checked += 1
        if (len(values) > 1 or not explanations) and (read.resource, name) not in self.reported:
            self.reported.add((read.resource, name))
            shown = " and ".join(describe(value) for value in values)
            verdict.violations.append(f"{locate(read)} shows {name} {shown} after {required}")
        return explanations

    def entries(self, read):
        """Yields each name that was written or read, with the values that the read shows."""
        shown = defaultdict(list)
        for name, value in read.entries:
            shown[name].append(value)
        for name in sorted({*shown, *self.writes[read.resource]}):
            yield name, shown.get(name, [None])

    def check_reads(self):
        """A node shows its own acknowledged writes, and no view of a running node goes back to an earlier write."""
        seen = defaultdict(lambda: -math.inf)
        for read in sorted(self.history.reads, key=lambda read: read.start):
            if read.entries is None or read.resource == MORTAL:
                continue
            if read.resource == PROBED:
                self.health.check(read)
                continue
            for name, values in self.entries(read):
                key = (read.node, read.incarnation, read.view, read.resource, name)
                writes = self.writes_of(read.resource, name)
                own = [w for w in writes if self.must_show(w, read)]
                floor = max([seen[key], *(write.start for write in own if self.is_durable(write))])
                explanations = self.check_entry(read, name, values, floor)
                if explanations and not any(self.is_rolled_back(write, STORE) for write in explanations):
                    earliest = min(write.start for write in explanations)
                    seen[key] = max(seen[key], earliest)
                    # A write that has reached a second node survives the loss of the first node's disk.
                    if all(write.outcome == ACKNOWLEDGED and write.node != read.node for write in explanations):
                        self.floors[read.resource, name] = max(self.floors[read.resource, name], earliest)

    def final_floor(self, resource, name):
        durable = (write.start for write in self.writes_of(resource, name) if self.is_durable(write))
        return max([self.floors[resource, name], *durable])

    def check_final_reads(self):
        by_resource = defaultdict(list)
        for read in self.history.final_reads:
            self.verdicts["agree"].check(read.entries is not None, f"{locate(read)} failed")
            if read.entries is not None:
                by_resource[read.resource].append(read)
        for resource, reads in by_resource.items():
            common = Counter(read.entries for read in reads).most_common(1)[0][0]
            for read in reads:
                extra, missing = sorted(read.entries - common, key=str), sorted(common - read.entries, key=str)
                self.verdicts["agree"].check(not extra and not missing, f"{locate(read)} has {extra}, lacks {missing}")
                if resource == MORTAL:
                    self.check_final_mortals(read)
                elif resource == PROBED:
                    self.health.check(read, is_final=True)
                else:
                    for name, values in self.entries(read):
                        self.check_entry(read, name, values, self.final_floor(resource, name))

    # Dead instances

    def check_final_mortals(self, read):
        served = {name for name, _ in read.entries}
        for mortal in self.history.mortals:
            write = mortal.registration
            if mortal.died is not None:
                self.check_once("dead", write.name not in served, write.name, f"{locate(read)} still serves {mortal}")
            elif self.is_durable(write):
                self.check_once("lost", write.name in served, write.name, f"{locate(read)} omits the live {mortal}")

    def check_once(self, invariant, holds, name, evidence):
        if holds or name not in self.reported:
            self.verdicts[invariant].check(holds, evidence)
        if not holds:
            self.reported.add(name)

    def deadline(self, mortal, read):
        """The time after which the node must not serve the dead instance, given the faults until the read."""
        lease_nodes = None if mortal.is_checked else {read.node, *mortal.pending_nodes}
        return deadline(self.history.store, self.faults, mortal.died, mortal.detection_seconds, read, lease_nodes)

    def check_dead_instances(self):
        """Returns the instances that were read after their deadline."""
        overdue = set()
        dead = [mortal for mortal in self.history.mortals if mortal.died is not None]
        for read in self.history.reads:
            if read.resource != MORTAL or read.entries is None:
                continue
            served = {name for name, _ in read.entries}
            for mortal in dead:
                write = mortal.registration
                if read.start > mortal.died and (excess := read.start - self.deadline(mortal, read)) > 0:
                    overdue.add(write.name)
                    evidence = write.name in served and f"{locate(read)} serves, {excess:.1f} s too late, {mortal}"
                    self.check_once("dead", not evidence, write.name, evidence)
        return overdue

    # The run

    def check_running(self):
        verdict = self.verdicts["running"]
        verdict.violations += self.history.crashes
        for write in [*self.history.writes, *(mortal.registration for mortal in self.history.mortals)]:
            # A pause can outlast an etcd lease between its grant and the put.
            may_be_missing = write.value is None or write.resource == "etcd3-lease"
            is_expected = write.status is None or (may_be_missing and write.status in (404, 410))
            verdict.check(write.outcome != FAILED or is_expected, f"rejected: {write}")

    def check_coverage(self, overdue):
        history, check = self.history, self.verdicts["coverage"].check
        for resource in history.resources:
            writes = [write for write in history.writes if write.resource == resource and write.outcome == ACKNOWLEDGED]
            deletes = sum(write.value is None for write in writes)
            check(len(writes) - deletes >= MIN_ACKNOWLEDGED_PUTS, f"{resource}: {len(writes) - deletes} puts")
            check(deletes >= MIN_ACKNOWLEDGED_DELETES, f"{resource}: {deletes} deletes")
            decided = self.decided_entries(resource)
            check(decided >= MIN_DECIDED_ENTRIES, f"{resource}: {decided} entries have only one correct final value")
        reads = [read for read in history.reads if read.entries is not None]
        for node in {write.node for write in history.writes}:
            count = sum(read.node == node for read in reads)
            check(count >= MIN_READS_PER_NODE, f"n{node}: {count} successful reads")
        served = served_instances(history)
        died = [mortal.registration for mortal in history.mortals if mortal.died is not None]
        for kind in history.mortal_kinds:
            check(any(write.resource == kind and write.name in served for write in died), f"{kind}: none served")
        check(overdue & served, "no instance was served, died, and was read after its deadline")
        for situation in SITUATIONS:
            check(situation in self.health.exercised, f"no read of the probed service was decided by: {situation}")
        faults = [fault for fault in history.faults if fault.kind != "mixed-versions"]
        acknowledged = [write for write in history.writes if write.outcome == ACKNOWLEDGED]
        count = sum(any(fault.start < write.end < fault.end for fault in faults) for write in acknowledged)
        check(count >= MIN_WRITES_DURING_FAULTS, f"{count} writes were acknowledged during faults")
        for fault in history.faults:
            check(fault.effect, f"no effect: {fault}")

    def decided_entries(self, resource):
        read = next((read for read in self.history.final_reads if read.resource == resource), None)
        names = list(self.writes[resource]) if read else []
        allowed = ({w.value for w in self.candidates(read, name, self.final_floor(resource, name))} for name in names)
        return sum(len(values) == 1 for values in allowed)


def is_warmed_up(history):
    """Whether a history without faults has enough writes of each resource, and a dead instance past its deadline."""
    counts = Counter(write.resource for write in history.writes if write.outcome == ACKNOWLEDGED)
    has_writes = all(counts[resource] >= 2 * MIN_ACKNOWLEDGED_PUTS for resource in history.resources)
    return has_writes and bool(Judge(history).check_dead_instances() & served_instances(history))


def served_instances(history):
    return {name for read in history.reads if read.resource == MORTAL for name, _ in read.entries or ()}


def is_settled(history):
    """Whether the final reads agree, and show what the acknowledged writes and the instances' health require."""
    state = Judge(history)
    state.check_final_reads()
    return not any(verdict.violations for verdict in state.verdicts.values())


def judge(history):
    """The verdicts by invariant. An invariant that the history never exercised counts as violated."""
    state = Judge(history)
    state.check_reads()
    overdue = state.check_dead_instances()
    state.check_final_reads()
    state.check_running()
    state.check_coverage(overdue)
    for verdict in state.verdicts.values():
        if not verdict.checked:
            verdict.violations.append("the history has nothing to check")
    return state.verdicts
