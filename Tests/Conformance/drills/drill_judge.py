"""Judges a drill's history. It does no I/O, and uses nothing that a node reports about itself except readiness."""

import math
from collections import defaultdict
from dataclasses import dataclass

from drill_history import (
    CRASH,
    DEAD,
    HEARTBEAT,
    HTTP_PROBE,
    LEASE_SECONDS,
    PROBE_FALL,
    PROBE_INTERVAL_SECONDS,
    PROBE_TIMEOUT_SECONDS,
    STOP,
    STORE_OUTAGE,
    TCP_PROBE,
    Read,
)

MISSING, UNKNOWN, ERROR = "missing", "unknown", "error"

PROPAGATION_SECONDS = 2
# Until the peers of a failed node take over, with the `lan` profile or an external store.
TAKEOVER_SECONDS = 11
# These times are from "Leases" and "Health checks" in docs/reference/clustering.md.
LEASE_GRACE_SECONDS = 10
SHUTDOWN_GRACE_SECONDS = 60
# From "Failed agents" in docs/reference/consul-api.md.
AGENT_RESTART_SECONDS = 120
# Until the client of a returned agent has repeated its registration or heartbeat, and a probe has passed.
AGENT_RETURN_SECONDS = LEASE_SECONDS / 3 + PROBE_INTERVAL_SECONDS + PROPAGATION_SECONDS
CONFIRMATION_SECONDS = {"gossip": 2, "etcd": 2, "redis": 6}


@dataclass(frozen=True)
class WrongAnswer:
    read: Read
    # MISSING, UNKNOWN, ERROR, or the fate of a registration that should be gone.
    reason: str
    subject: str = ""


def wrong_answers(history):
    expected = defaultdict(list)
    for registration in history.registrations:
        times = present_by(history, registration), absent_by(history, registration)
        expected[registration.service].append((registration, *times))
    return [wrong for read in history.reads for wrong in judge_read(history, read, expected[read.service])]


def judge_read(history, read, expected):
    if read.addresses is None:
        periods = [(start, end) for node, start, end in history.lone_starts if node == read.node]
        is_alone = any(start <= read.end and read.start <= end for start, end in periods)
        if read.is_ready and not is_alone:
            yield WrongAnswer(read, ERROR)
        return
    for registration, present, absent in expected:
        subject = f"{registration.instance} at {registration.address}"
        if registration.address in read.addresses:
            if read.start > absent:
                yield WrongAnswer(read, registration.fate, subject)
        elif present < read.start and read.end < registration.ending and not lacks_agent(history, registration, read):
            yield WrongAnswer(read, MISSING, subject)
    known = {registration.address for registration, _, _ in expected if registration.sent <= read.end}
    for address in sorted(read.addresses - known):
        yield WrongAnswer(read, UNKNOWN, address)


def lacks_agent(history, registration, read):
    """Whether a Consul agent service may be missing, because its agent has crashed or has been stopped for too long."""
    return any(
        absence.start + AGENT_RESTART_SECONDS * absence.is_restart <= min(read.end, absence.end)
        and read.start <= absence.end + AGENT_RETURN_SECONDS
        for absence in history.absences
        if absence.node == registration.agent
    )


def present_by(history, registration):
    """When every answer must include a registration. Only a first probe can be delayed."""
    if registration.liveness not in (HTTP_PROBE, TCP_PROBE):
        return registration.acknowledged + PROPAGATION_SECONDS
    return deadline(history, registration, registration.acknowledged, PROBE_INTERVAL_SECONDS, probes_resume)


def absent_by(history, registration):
    """When every answer must omit a registration. Nothing delays a move or a delete."""
    if registration.fate != DEAD:
        return registration.ended + PROPAGATION_SECONDS
    if registration.liveness == HEARTBEAT:
        return deadline(history, registration, registration.ended, LEASE_SECONDS, leases_resume)
    seconds = PROBE_INTERVAL_SECONDS * PROBE_FALL
    if registration.liveness == HTTP_PROBE:
        return deadline(history, registration, registration.ended, seconds, probes_resume)
    seconds += PROBE_TIMEOUT_SECONDS + CONFIRMATION_SECONDS[history.store]
    return deadline(history, registration, registration.ended, seconds, refused_probes_resume)


def deadline(history, registration, since, seconds, resume):
    """When a timer of `seconds` that started at `since` must show. A disruption restarts it at `resume(disruption)`."""
    seconds += PROPAGATION_SECONDS
    result = since + seconds
    for absence in history.absences:
        # No other node runs an agent's checks.
        if absence.node == registration.agent and absence.start < result and absence.end > since:
            result = max(result, min(absence.end, absence.start + AGENT_RESTART_SECONDS) + seconds)
    has_moved = False
    for disruption in sorted(history.disruptions, key=lambda it: it.start):
        is_concurrent = disruption.start < result and taken_over(disruption) >= registration.sent
        if is_concurrent and (has_moved or disruption.node in (None, *registration.nodes)):
            # Any node can be the successor, so all later disruptions count.
            has_moved = True
            result = max(result, resume(disruption) + seconds)
    return result


def taken_over(disruption):
    return disruption.end + (TAKEOVER_SECONDS if disruption.kind == CRASH else 0)


def leases_resume(disruption):
    return taken_over(disruption) + LEASE_GRACE_SECONDS


def probes_resume(disruption):
    # A node that cannot reach its store must probe for itself.
    return disruption.start + TAKEOVER_SECONDS if disruption.kind == STORE_OUTAGE else taken_over(disruption)


def refused_probes_resume(disruption):
    return probes_resume(disruption) + (SHUTDOWN_GRACE_SECONDS if disruption.kind == STOP else 0)


def wrong_seconds(answers):
    return {math.floor(answer.read.start) for answer in answers}


def unwritable_seconds(probes, outages=()):
    """The seconds in which no node accepted a write, other than during `outages`."""
    return {
        second
        for probe in probes
        if not probe.is_accepted and not any(start <= probe.end and probe.start <= end for start, end in outages)
        for second in range(math.floor(probe.start), math.floor(probe.end) + 1)
    }
