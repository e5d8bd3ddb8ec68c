"""The documented times within which every node must show a change, and how faults extend them."""

from chaos_history import STORE

# One second for an expiry or a change of health, and one for its propagation. Redis is scanned every two seconds.
PROPAGATION_SECONDS = {"gossip": 2, "etcd": 2, "redis": 3}
# A request to confirm a failure and its reply each wait for a scan.
CONFIRMATION_SECONDS = {"gossip": 0, "etcd": 0, "redis": 4}
# For processes that wait for a CPU.
SCHEDULING_SECONDS = 2
# Until a node counts as failed: the `fast` gossip profile, or the expiry of its record in an external store.
DETECTION_SECONDS = {"gossip": 3, "etcd": 10, "redis": 10}
# What a successor adds to a lease in a gossip cluster.
GRACE_SECONDS = 10
# After it reaches an external store again, a node waits this long before it acts for other nodes.
SETTLING_SECONDS = 8


def can_delay(store, fault, lease_nodes):
    if fault.kind == "mixed-versions":
        return False
    if store == "gossip":
        return fault.kind != "full-disk"
    return lease_nodes is None or not {STORE, *lease_nodes}.isdisjoint(fault.targets)


def deadline(store, faults, since, seconds, read, lease_nodes=None):
    """The time after which a read must show a change that began at `since` and takes `seconds` on one node.

    `faults` are in the order of their starts. For the expiry of a lease, `lease_nodes` are the nodes that it depends
    on. A check or a drain can depend on any node.
    """
    calm = seconds + PROPAGATION_SECONDS[store] + SCHEDULING_SECONDS
    takeover = DETECTION_SECONDS[store] + calm + (GRACE_SECONDS if store == "gossip" else 0)
    recovery = takeover + (SETTLING_SECONDS if store != "gossip" and lease_nodes is None else 0)
    result = since + calm
    for fault in faults:
        if fault.start < min(result, read.end) and can_delay(store, fault, lease_nodes):
            if fault.kind == "outage" and read.end < fault.restart:
                result = max(result, fault.start + takeover)
            else:
                # A restarted or resumed node starts its leases again, and a cut-off node serves its last state.
                result = max(result, fault.end + recovery)
    return result
