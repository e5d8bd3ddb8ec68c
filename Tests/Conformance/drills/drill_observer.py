"""Reads every service at every running node, and tests whether any node accepts a write."""

import itertools

from api_resources import Instance
from chaos_resources import HEALTHY_VIEWS, address
from drill_history import Read, WriteProbe
from drill_instances import is_success
from drill_machines import NETWORK_ERRORS

INTERVAL_SECONDS = 0.5


def watch_dns(drill, node):
    watch(drill, node, [[("dns", kind.service) for kind in drill.kinds]])


def watch_apis(drill, node):
    """Lists cost more than DNS queries, so each round reads one service."""
    views = [view for view in HEALTHY_VIEWS if view != "dns"]
    watch(drill, node, [[(view, kind.service) for view in views] for kind in drill.kinds])


def watch(drill, node, rounds):
    for targets in itertools.cycle(rounds):
        drill.sleep(INTERVAL_SECONDS - drill.now() % INTERVAL_SECONDS)
        if not node.is_running:
            continue
        identity = node.incarnation, node.address
        is_ready = node.is_ready()
        for view, service in targets:
            start = drill.now()
            addresses = read(node, view, service)
            end = drill.now()
            if addresses is None:
                is_ready = is_ready and node.is_ready() and identity == (node.incarnation, node.address)
            drill.history.reads.append(Read(node.number, view, service, start, end, addresses, is_ready))


def read(node, view, service):
    try:
        values = HEALTHY_VIEWS[view](node, service)
    except NETWORK_ERRORS:
        return None
    return None if values is None else set(map(address, values))


def probe_writes(drill):
    resource = Instance("write-probe")
    for value in itertools.cycle((0, 1)):
        drill.sleep(INTERVAL_SECONDS)
        start = drill.now()
        statuses = (node.send(resource.put("probe", value))[0] for node in drill.nodes if node.is_running)
        is_accepted = any(map(is_success, statuses))
        drill.history.write_probes.append(WriteProbe(start, drill.now(), is_accepted))
