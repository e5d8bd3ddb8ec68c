"""CPU time of a response under prefer-local with 1,000 networks, relative to as many addresses without a policy."""

import functools
import json

from . import data, rounds
from .churn import Changes
from .context import Context
from .filling import register
from .report import Spread, Target
from .rounds import EDNS, FEW_SOCKETS, Variant

TARGET = Target(limit=1.5, goal=1.2)
NETWORKS: int = 1000
ZONES: int = 3
INSTANCES_PER_ZONE: int = 4
CHANGES_PER_SECOND: tuple[int, ...] = (0, 1000)
NAMES: dict[str, str] = {"no policy": "plain", "prefer-local": "local", "named zone": "z1._zone.local"}


def requests() -> list[str]:
    """Returns the requests that register both services and set the policy."""
    lines = [f"PUT /api/v1/policies/local 200 {json.dumps({'prefer_local': True, 'min_local': 50})}\n"]
    for service, zones in (("plain", 1), ("local", ZONES)):
        for number in range(zones * INSTANCES_PER_ZONE):
            endpoint = {"type": "tcp", "value": f"192.0.2.{number + 1}:80"}
            body = {"service_name": service, "endpoint": endpoint, "locality": f"eu/z{number % zones}", "ttl": 3600}
            lines.append(f"POST /api/v1/instances 201 {json.dumps(body)}\n")
    return lines


def locality(context: Context) -> None:
    """Section `locality`."""
    networks = ",".join(f"127.{1 + n // 256}.{n % 256}.0/24=eu/z{n % ZONES}" for n in range(NETWORKS))
    others = data.spread(2000)
    variants: dict[tuple[str, int], Variant] = {}
    for title, name in NAMES.items():
        queries = data.write(context.file(name), [f"{name}.{data.DOMAIN} A 0 {INSTANCES_PER_ZONE}\n"])
        for rate in CHANGES_PER_SECOND:
            beside = functools.partial(Changes, context, instances=others, rate=rate) if rate else None
            options = (*FEW_SOCKETS, *EDNS, "-n", NETWORKS)
            variants[title, rate] = Variant(f"{title}, {rate:,} changes a second", queries, options, beside=beside)
    with context.starter.regdns("--locality-network", networks) as server:
        register(context, server, others, over_http=0)
        context.tools.http(server, data.write(context.file("localities"), requests()))
        bursts = rounds.measure(context, "locality", {"regdns": server}, list(variants.values()))
    costs = {key: [rounds.cost(burst) for burst in bursts[each.title]["regdns"]] for key, each in variants.items()}
    rows = []
    for (title, rate), variant in variants.items():
        if title != "no policy":
            plain, routed = costs["no policy", rate], costs[title, rate]
            ratio = Spread.ratio(routed, plain)
            context.report.check(f"locality, {variant.title}: CPU per response over no policy", ratio, TARGET)
            rows.append([variant.title, Spread.of(plain), Spread.of(routed), ratio])
    context.report.table("locality: CPU time of a response, us", ["lookup", "no policy", "local", "ratio"], rows)
