"""CPU time of a response from the copy of another site, relative to a local one, and the traffic between the sites."""

import json
import time

from . import data, rounds
from .context import Context
from .filling import register
from .process import Server
from .report import Spread, Target
from .rounds import EDNS, FEW_SOCKETS, Variant

TARGET = Target(limit=1.65, goal=1.2)
INSTANCES: int = 20_000
INSTANCES_PER_SERVICE: int = 10
SENT: str = "regdns_site_sent_bytes_total"


def services(instances: list[data.Instance]) -> list[str]:
    return sorted({instance.service for instance in instances})


def traffic(context: Context, west: Server, instances: list[data.Instance]) -> None:
    """Reports the bytes that were sent for the instances, and those for renewing all their leases."""
    initial = west.metric(SENT)
    start = time.monotonic()
    lines = (instance.heartbeat for instance in instances)
    context.tools.http(west, data.write(context.file("heartbeats"), lines))
    register(context, west, instances, over_http=INSTANCES)
    west.quiet_cpu_ns()
    row = [f"{initial / INSTANCES:.0f}", f"{west.metric(SENT) - initial:.0f}", f"{time.monotonic() - start:.1f}"]
    titles = ["per new instance", "while all send a heartbeat and register again", "seconds that took"]
    context.report.table("sites: bytes sent to one follower", titles, [row])


def sites(context: Context) -> None:
    """Section `sites`."""
    local = data.spread(INSTANCES)
    remote = data.spread(INSTANCES, first=INSTANCES)
    names = {
        "local": services(local),
        "named site": [f"west._site.{service}" for service in services(remote)],
        "failed over": services(remote),
    }
    variants: list[Variant] = []
    for index, (title, listed) in enumerate(names.items()):
        lines = (f"{name}.{data.DOMAIN} A 0 {INSTANCES_PER_SERVICE}\n" for name in listed)
        variants.append(Variant(title, data.write(context.file(f"sites-{index}"), lines), (*FEW_SOCKETS, *EDNS)))
    policy = json.dumps({"site_failover": ["west"]})
    policies = (f"PUT /api/v1/policies/{name} 200 {policy}\n" for name in services(remote))
    with (
        context.starter.regdns("--site", "west", "--export", "*") as west,
        context.starter.regdns("--site", "east", "--peer-site", f"west=http://127.0.0.1:{west.http}") as east,
    ):
        register(context, west, remote, over_http=INSTANCES)
        register(context, east, local, over_http=INSTANCES)
        context.tools.http(east, data.write(context.file("policies"), policies))
        east.wait_until_it_answers(f"{remote[-1].service}.{data.DOMAIN}")
        west.quiet_cpu_ns()
        traffic(context, west, remote)
        bursts = rounds.measure(context, "sites", {"regdns": east}, variants)
    costs = {title: [rounds.cost(burst) for burst in bursts[title]["regdns"]] for title in names}
    plain = costs.pop("local")
    rows = []
    for title, cost in costs.items():
        ratio = Spread.ratio(cost, plain)
        context.report.check(f"sites, {title}: CPU per response over a local name", ratio, TARGET)
        rows.append([title, Spread.of(plain), Spread.of(cost), ratio])
    context.report.table("sites: CPU time of a response, us", ["lookup", "local", "remote", "ratio"], rows)
