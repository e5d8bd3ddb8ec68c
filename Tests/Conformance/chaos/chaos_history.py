"""The events that a chaos run records. Times are seconds on the monotonic clock, which all processes share."""

import math
from dataclasses import dataclass, field

ACKNOWLEDGED, FAILED, INDETERMINATE = "acknowledged", "failed", "indeterminate"
NODES = (1, 2, 3)
# The lab's number for the machine that runs etcd or Redis.
STORE = 4
# The service of all instances that can die.
MORTAL = "mortal"
# The service whose routes are cut, the values of the writes that create its instances, and the resource of its drains.
PROBED = "probed"
REGISTRATION, RESTORE = 1, 2
DRAIN = "probed-drain"


@dataclass(frozen=True)
class Write:
    node: int
    resource: str
    name: str
    # None for a delete.
    value: int | None
    start: float
    end: float
    outcome: str
    # The HTTP status, the DNS RCODE or a command's exit status. None without a response.
    status: int | str | None = None
    # Whether the write can still take effect after `end`, because the request may be waiting in a socket.
    is_pending: bool = False
    # False if the node's documented wait for its own copy of the write may have timed out.
    is_readable: bool = True

    @property
    def latest_effect(self):
        return math.inf if self.is_pending else self.end


@dataclass(frozen=True)
class Read:
    node: int
    # How often the node has been started.
    incarnation: int
    resource: str
    # The API that was read.
    view: str
    start: float
    end: float
    # (name, value) pairs. None if the read failed.
    entries: frozenset | None


@dataclass
class Mortal:
    """An instance that depends on heartbeats or on a health check."""

    registration: Write
    is_checked: bool
    # The lease, or the time that its check needs to detect a failure.
    detection_seconds: float
    # When its backend stopped, or its last heartbeat ended. None if it is alive at the end.
    died: float | None = None
    # The nodes that may still deliver a heartbeat after that.
    pending_nodes: set = field(default_factory=set)


@dataclass(frozen=True)
class BackendChange:
    """The state that the backend of a probed instance took between `start` and `end`."""

    name: str
    is_up: bool
    # The nodes that have no route to it.
    blind: frozenset
    start: float
    end: float

    @property
    def is_dead(self):
        return not self.is_up or len(self.blind) == len(NODES)


@dataclass
class Fault:
    kind: str
    # The machines that it affects.
    targets: tuple
    start: float
    # When the links were healed, or the processes were running again.
    end: float = math.inf
    # When a killed process was started again.
    restart: float = math.inf
    # What showed that the fault took effect. Empty if nothing did.
    effect: str = ""


@dataclass
class History:
    store: str
    # The labels of the resources that the workload writes, and of the kinds of mortal instances.
    resources: list
    mortal_kinds: list
    writes: list = field(default_factory=list)
    reads: list = field(default_factory=list)
    mortals: list = field(default_factory=list)
    backend_changes: list = field(default_factory=list)
    faults: list = field(default_factory=list)
    # One read of every view on every node, after the faults and the writes have ended.
    final_reads: list = field(default_factory=list)
    # The processes that exited or did not start, other than by a fault.
    crashes: list = field(default_factory=list)


def locate(read):
    return f"at {read.start:.3f}, n{read.node} {read.resource} through {read.view}"
