"""Checks, in both directions, which instances of the probed service each read shows. README.md states the rules.

An instance has three inputs: its registration, its drain and the routes to its backend. It must be withheld if one of
them has required that for longer than documented. It must be served unless one of them allows otherwise.
"""

import math
from collections import defaultdict
from dataclasses import replace
from itertools import pairwise

from chaos_deadlines import CONFIRMATION_SECONDS, deadline
from chaos_history import DRAIN, NODES, PROBED, RESTORE, locate

# Interval × fall + timeout.
FAILURE_SECONDS = 1.5
# A node that cannot connect reports that first. Another node then needs `fall` passes to take the check over.
RECOVERY_SECONDS = 2 * FAILURE_SECONDS
# How long an instance's drain may differ from the drain records.
DRAIN_SECONDS = 3
AFTER_ALL_DEADLINES = 1e12
# Each must have decided a read.
SITUATIONS = ("down", "unreachable", "partly reachable", "drained", "undrained", "restored")


class HealthJudge:
    def __init__(self, judge):
        """`judge` provides the registers and receives the verdicts."""
        self.judge, self.store, self.faults = judge, judge.history.store, judge.faults
        self.exercised = set()
        changes = defaultdict(list)
        for change in judge.history.backend_changes:
            changes[change.name].append(change)
        # By name: each state of the backend, with the change that ended it or None.
        self.states = {name: list(pairwise([*own, None])) for name, own in changes.items()}

    def check(self, read, is_final=False):
        place = locate(read)
        if is_final:
            read = replace(read, start=AFTER_ALL_DEADLINES, end=AFTER_ALL_DEADLINES)
        served = {name for name, _ in read.entries}
        for name in sorted({*served, *self.states}):
            registered, drained = self.registered(read, name), self.drained(read, name)
            failure = self.failure(read, name)
            if registered == {False}:
                invariant, situations = "deleted", ["deleted"]
            elif failure:
                invariant, situations = "dead", [failure]
            elif drained == {True}:
                invariant, situations = "drained", ["drained"]
            elif registered == {True} and drained == {False} and not self.may_fail(read, name):
                invariant, situations = "withheld", self.circumstances(read, name)
            else:
                continue
            if not is_final:
                self.exercised.update(situations)
            evidence = f"{place} {'serves' if name in served else 'omits'} {name} {situations}"
            self.judge.check_once(invariant, (name in served) == (invariant == "withheld"), name, evidence)

    def deadline(self, since, seconds, read, faults=None):
        return deadline(self.store, self.faults if faults is None else faults, since, seconds, read)

    def old_nodes(self, time):
        mixed = (fault for fault in self.faults if fault.kind == "mixed-versions" and time <= fault.end)
        return {node for fault in mixed for node in fault.targets}

    def spares(self, fault, *nodes):
        """Whether the fault is a blackout of another node, which must change nothing on these nodes."""
        # An old node accepts the outdated health of a returning node, and passes it on.
        is_corrected = self.old_nodes(fault.start) <= set(fault.targets)
        return fault.kind == "blackout" and is_corrected and set(nodes).isdisjoint(fault.targets)

    # Registrations and drains

    def possible(self, read, resource, name, deadline_of):
        """Whether the entry exists, according to each write that the read may show."""
        writes = self.judge.writes_of(resource, name)
        due = (w for w in writes[1:] if w.end < read.start and self.judge.is_durable(w) and deadline_of(w) < read.start)
        floor = max((write.start for write in due), default=-math.inf)
        return {write.value is not None for write in self.judge.candidates(read, name, floor, resource)}

    def registered(self, read, name):
        return self.possible(read, PROBED, name, lambda write: self.deadline(write.end, 0, read))

    def drained(self, read, name):
        def deadline_of(write):
            faults = [fault for fault in self.faults if not self.spares(fault, read.node, write.node)]
            return self.deadline(write.end, DRAIN_SECONDS, read, faults)

        return self.possible(read, DRAIN, name, deadline_of)

    # Backends

    def failure(self, read, name):
        """The reason why the check must be critical, or None."""
        since = None
        for state, following in self.states.get(name, ()):
            if state.start > read.end:
                break
            if not state.is_dead:
                since = None
                continue
            since = state.end if since is None else since
            is_current = following is None or following.start > read.end
            due = self.deadline(since, FAILURE_SECONDS + CONFIRMATION_SECONDS[self.store], read)
            if is_current and due < read.start:
                return "unreachable" if state.is_up else "down"
        return None

    def may_fail(self, read, name):
        return any(
            start <= read.end and (end == math.inf or read.start <= self.deadline(end, RECOVERY_SECONDS, read))
            for start, end in self.failure_causes(read, name)
        )

    def failure_causes(self, read, name):
        """Yields the start and the end of everything that may make the check critical on the node that is read."""
        # A registered or restored check is critical until it passes.
        yield from ((write.start, write.end) for write in self.judge.writes_of(PROBED, name)[1:])
        for fault in self.faults:
            if fault.kind == "blackout" and not self.spares(fault, read.node):
                yield fault.start, fault.end
        for state, following in self.states[name]:
            end = following.end if following else math.inf
            if state.is_dead:
                yield state.start, end
            elif state.blind:
                yield from self.unconfirmed_failures(read, state, end)

    def unconfirmed_failures(self, read, state, end):
        """Like `failure_causes`, for a backend that only some nodes reach. Without a fault, there is none."""
        for fault in self.faults:
            start = max(state.start, fault.start)
            if start > end or self.has_recovered(fault, start, read):
                continue
            # An old node gives no verdict. Under a fault, its targets may be unable to.
            witnesses = set(NODES) - state.blind - self.old_nodes(start) - set(fault.targets)
            if not witnesses:
                yield start, max(start, min(end, fault.end))
            elif fault.kind != "mixed-versions" or state.blind & set(fault.targets):
                # The failure may count until a witness has taken the check over.
                yield start, start

    def has_recovered(self, fault, time, read):
        if fault.kind == "mixed-versions":
            return time > fault.end
        return time > self.deadline(fault.end, RECOVERY_SECONDS, read, [fault])

    def circumstances(self, read, name):
        """What a read that must show the instance puts to the test."""
        state = [state for state, _ in self.states[name] if state.start <= read.end][-1]
        tests = {
            "partly reachable": state.blind,
            "undrained": any(w.value is not None and w.end < read.start for w in self.judge.writes_of(DRAIN, name)),
            "restored": any(w.value == RESTORE and w.end < read.start for w in self.judge.writes_of(PROBED, name)),
        }
        return [situation for situation, applies in tests.items() if applies]
