"""What the clients and the operator did in a drill, and what the observer saw. Times are seconds since its start."""

import math
from dataclasses import dataclass, field

# How regdns learns that an instance has died: from missing heartbeats, a probe's error response, or a refused probe.
HEARTBEAT, HTTP_PROBE, TCP_PROBE = "heartbeat", "http-probe", "tcp-probe"
MOVED, DELETED, DEAD = "moved", "deleted", "dead"
START, STOP, CRASH, STALL, STORE_OUTAGE = "start", "stop", "crash", "stall", "store-outage"

# The shortest lease that the default settings allow.
LEASE_SECONDS = 10
PROBE_INTERVAL_SECONDS, PROBE_TIMEOUT_SECONDS, PROBE_FALL = 2, 1, 2


@dataclass
class Registration:
    """An instance at one address. No address is used twice, so an answer identifies the registrations in it."""

    service: str
    instance: str
    address: str
    # None for a permanent instance without checks.
    liveness: str | None
    sent: float
    acknowledged: float = math.inf
    # MOVED, DELETED or DEAD, when the client began that change, and when it was complete.
    fate: str | None = None
    ending: float = math.inf
    ended: float = math.inf
    # The nodes that the client sent requests to, one of which owns the lease or runs the check.
    nodes: set = field(default_factory=set)
    # For a Consul agent service, its node.
    agent: int | None = None


@dataclass
class Disruption:
    """An action of the operator after which regdns may take longer to notice a dead instance."""

    kind: str
    # None for the external store.
    node: int | None
    start: float
    end: float = math.inf


@dataclass
class Absence:
    """The time from a node's stop or crash until it is ready and has its peers again."""

    node: int
    start: float
    # Whether its Consul agent services must stay in DNS. That takes a clean stop, and only upgraded nodes.
    is_restart: bool
    end: float = math.inf


@dataclass
class Read:
    node: int
    view: str
    service: str
    start: float
    end: float
    # None for an error or a timeout.
    addresses: set | None
    # For an error, whether the node was ready both before and after it.
    is_ready: bool = True


@dataclass
class WriteProbe:
    """One write that was sent to each node in turn until one accepted it."""

    start: float
    end: float
    is_accepted: bool


@dataclass
class History:
    store: str = "gossip"
    registrations: list = field(default_factory=list)
    disruptions: list = field(default_factory=list)
    reads: list = field(default_factory=list)
    write_probes: list = field(default_factory=list)
    # The (start, end) of each period in which no write can succeed, because the store or every node is down.
    outages: list = field(default_factory=list)
    absences: list = field(default_factory=list)
    # The (node, start, end) of each period in which a node that has just started can reach none of its peers.
    lone_starts: list = field(default_factory=list)
