#!/usr/bin/env python3
"""Tests api_judge.py with synthetic histories: each must violate exactly the expected invariants."""

import sys

from api_judge import ABSENT, NO_RESPONSE, Downtime, Health, HealthSnapshot, JoinProbe, Snapshot, Truth, Write, judge


def write(node, value, status=200, is_leased=False):
    return Write(node, "keys", "a", value, status, is_leased)


def snapshot(*values):
    """The nodes have these values for the entry "a", and all have the entry "b"."""
    lists = [{"b": 0} if value is ABSENT else {"b": 0, "a": value} for value in values]
    return Snapshot("test", {node: {"keys": entries} for node, entries in enumerate(lists, 1)})


def probe(status, was_ready, entries=None):
    return JoinProbe(3, "keys", "GET /keys", status, was_ready, entries)


def health(*seen, **more):
    """The nodes list these for an instance that is passing, and that n1 or n2 should check."""
    lists = {node: {"a": entry} for node, entry in enumerate(seen, 1)}
    return HealthSnapshot("test", {"a": Truth("passing", {1, 2})}, lists, **more)


PASSING = Health("passing", 1, True)


def history(before=(), after=(), downtime=None):
    """A correct history that exercises every invariant, with more events before and after its downtime."""
    start = [Write(1, "keys", "b", 0, 200), snapshot(ABSENT, ABSENT), probe(503, False), health(PASSING, PASSING)]
    # Lists another resource, so that the cases need no snapshot after the downtime.
    end = [Write(1, "other", "c", 0, 200), Snapshot("end", {1: {"other": {"c": 0}}})]
    return [*start, *before, downtime or Downtime(), *after, *end]


DELETE_THEN_EQUAL = [write(1, 0), write(1, ABSENT), write(2, 0)]
LOST = snapshot(ABSENT, ABSENT)
CASES = [
    ("a correct history", "", history()),
    ("an empty history", "A1 A2 A3 A4 A5 A6", []),
    ("nodes differ", "A1 A2", history([write(1, 0), snapshot(0, ABSENT)])),
    ("an equal write wins over a delete", "", history([*DELETE_THEN_EQUAL, snapshot(0, 0)])),
    ("an equal write loses to a delete", "A2", history([*DELETE_THEN_EQUAL, LOST])),
    ("an equal write loses to a change", "A2", history([write(1, 0), write(1, 1), write(2, 0), snapshot(1, 1)])),
    ("an acknowledged delete has no effect", "A2", history([write(1, 0), write(2, ABSENT), snapshot(0, 0)])),
    ("a rejected delete has no effect", "", history([write(1, 0), write(2, ABSENT, 410), snapshot(0, 0)])),
    ("a rejected delete has an effect", "A2", history([write(1, 0), write(2, ABSENT, 410), LOST])),
    ("an entry appears without a write", "A2", history([snapshot(1, 1)])),
    ("an entry has an unknown value", "A2", history([write(1, 0), snapshot("x", "x")])),
    ("a write times out and is applied", "A5", history([write(1, 0), write(2, 1, NO_RESPONSE), snapshot(1, 1)])),
    ("a write fails and is not applied", "A5", history([write(1, 0), write(2, 1, 500), snapshot(0, 0)])),
    ("an API rejects a write", "A5", history([write(1, 0, 404), LOST])),
    ("a node cannot list", "A5", history([Snapshot("test", {1: {"keys": {"b": 0}}, 2: {"keys": None}})])),
    ("old disks retain an entry", "", history([write(1, 0)], [snapshot(0, 0)])),
    ("old disks lose a permanent entry", "A3", history([write(1, 0)], [LOST])),
    ("old disks lose an expired lease", "", history([write(1, 0, is_leased=True)], [LOST])),
    ("old disks lose a new lease", "A3", history([], [write(1, 0, is_leased=True), LOST])),
    ("an earlier loss is not blamed on old disks", "A2", history([*DELETE_THEN_EQUAL, LOST], [LOST])),
    ("old disks revive a delete that all saw", "A3", history([write(1, 0), write(1, ABSENT)], [snapshot(0, 0)])),
    (
        "an old disk revives a delete that it missed",
        "",
        history([write(1, 0), write(1, ABSENT)], [snapshot(0, 0)], Downtime({("keys", "a")})),
    ),
    (
        "old disks disagree about a missed delete",
        "A1",
        history([write(1, 0), write(1, ABSENT)], [snapshot(0, ABSENT)], Downtime({("keys", "a")})),
    ),
    ("a joining node returns an empty list", "A4", history([probe(200, False, {})])),
    ("a healthy instance stays critical", "A6", history([health(Health("critical", 1, False))])),
    ("a passing instance is not UP", "A6", history([health(Health("passing", 1, False))])),
    ("a check stays on a failed node", "A6", history([health(Health("passing", 3, True))])),
    ("nodes disagree on the runner", "A6", history([health(PASSING, Health("passing", 2, True))])),
    ("two nodes run one check", "A6", history([health(PASSING, PASSING, scheduled={1: 1, 2: 1})])),
    ("health writes never stop", "A6", history([health(PASSING, later_writes=2)])),
    ("a joining node returns 404", "A4", history([probe(404, False)])),
    ("a node is ready before it has the data", "A4", history([probe(200, True, {})])),
    ("a node becomes ready between two requests", "", history([probe(503, True), probe(200, True, {"b": 0})])),
]


def main():
    failed = 0
    for title, expected, events in CASES:
        violated = " ".join(name for name, verdict in judge(events).items() if verdict.violations)
        failed += violated != expected
        print(f"ok   {title}" if violated == expected else f"FAIL {title}: violates '{violated}', not '{expected}'")
    print(f"{len(CASES) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
