"""Section `fleet`: the memory and the renewals of instances as Nomad, Spring Cloud and Registrator register them."""

import contextlib
import importlib
import json
import sys
import urllib.request
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from . import data
from .alternatives import start_consul
from .checks import find_consul
from .context import Context
from .million import at_rest
from .process import BenchError, Server
from .report import Spread, Target

sys.path.append(str(Path(__file__).resolve().parents[2] / "Tests" / "Conformance"))
clients = importlib.import_module("fleet")

MEMORY_INSTANCES = 20_000
REDEPLOYMENTS = 4
RESTART_INSTANCES = 5_000
REDEPLOYMENTS_BEFORE_RESTART = 48
OVER_RUNNING_SERVER = Target(limit=1, goal=1)
# Consul's cost per report grows with the checks on its agent, so this is the size of one machine and not of the fleet.
RENEWED_INSTANCES = 20
RENEWALS_PER_INSTANCE = 500
CONNECTIONS = 8


@dataclass(frozen=True)
class Call:
    """A request for each instance, by its number, and the status that it must get."""

    request: Callable[[int], tuple[str, str, str]]
    status: int = 200

    def send(self, context: Context, server: Server, instances: int, repeats: int = 1) -> None:
        requests = [self.request(n) for n in range(instances)]
        lines = [f"{method} {path} {self.status} {body}\n" for method, path, body in requests]
        is_etcd = requests[0][1].startswith("/v2/")
        context.tools.http(
            server, data.write(context.file("fleet"), repeats * lines), CONNECTIONS, depth=1,
            port=server.etcd if is_etcd else server.http,
            header="Content-Type: application/x-www-form-urlencoded" if is_etcd else "")


# The title, the registration and the target in bytes.
MEMORY_ROWS = [
    ("Consul instance from Nomad", Call(clients.nomad_catalog_registration), Target(limit=3900, goal=2500)),
    ("Consul instance without tags", Call(lambda n: clients.nomad_catalog_registration(n, tagged=False)),
     Target(limit=2600, goal=1600)),
    ("native instance with those tags", Call(clients.native_registration, 201), Target(limit=2200, goal=1400)),
    ("native instance with those tags and Nomad's ID",
     Call(lambda n: clients.native_registration(n, clients.nomad_id(n)), 201), None),
]


@dataclass(frozen=True)
class Renewal:
    title: str
    register: Call
    renew: Call
    reference: "Renewal | None" = None
    target: Target | None = None  # For the ratio to the reference.


# These IDs have the form of generated ones.
HEARTBEAT = Renewal("native heartbeat", Call(lambda n: clients.native_registration(n, f"{n:016x}"), 201),
                    Call(lambda n: clients.native_heartbeat(f"{n:016x}")))
CONSUL = Renewal("TTL report to Consul", Call(clients.spring_consul_registration), Call(clients.spring_consul_report))
NEW_KEY = Call(clients.registrator_registration, 201)
RENEWALS = [
    HEARTBEAT,
    Renewal("unchanged Consul TTL report", CONSUL.register, CONSUL.renew, CONSUL, Target(limit=0.9, goal=0.9)),
    Renewal("Eureka renewal", Call(clients.spring_eureka_registration, 204), Call(clients.spring_eureka_renewal),
            HEARTBEAT, Target(limit=1.65, goal=1.5)),
    Renewal("etcd v2 refresh", NEW_KEY, Call(clients.etcd_refresh), HEARTBEAT, Target(limit=4, goal=2)),
    Renewal("Registrator's repeated etcd v2 put", NEW_KEY, Call(clients.registrator_registration), HEARTBEAT),
]


def fleet(context: Context) -> None:
    """Section `fleet`."""
    for name in context.selected(WORKLOADS):
        WORKLOADS[name](context)


def memory(context: Context) -> None:
    count = 1_000 if context.quick else MEMORY_INSTANCES
    rows = []
    for title, register, target in MEMORY_ROWS:
        with context.starter.regdns() as server:
            at_rest(server)
            empty_kib = server.rss_kib("RssAnon")
            register.send(context, server, count)
            at_rest(server)
            size = (server.rss_kib("RssAnon") - empty_kib) * 1024 / count
            check_resolves(server, count - 1)
        context.say(f"fleet: {size:,.0f} bytes per {title}")
        context.report.line("fleet", workload=title, count=count, bytes=size)
        rows.append([title, f"{size:,.0f}"])
        if target:
            context.report.check(f"fleet: memory per {title}", Spread.of([size]), target, " bytes")
    context.report.table(f"Resident memory per instance ({count:,} instances)", ["", "bytes"], rows)


def redeployment_call(deployment: int) -> Call:
    """Has two requests for each instance: one removes it, and the other registers it with a new ID."""
    return Call(lambda n: clients.nomad_catalog_registration(n // 2, deployment=deployment) if n % 2
                else clients.nomad_catalog_deregistration(n // 2, deployment - 1))


def redeployments(context: Context) -> None:
    count = 1_000 if context.quick else MEMORY_INSTANCES
    rows = []
    with context.starter.regdns() as server:
        at_rest(server)
        empty_kib = server.rss_kib("RssAnon")
        Call(clients.nomad_catalog_registration).send(context, server, count)
        for deployment in range(1, REDEPLOYMENTS + 1):
            redeployment_call(deployment).send(context, server, 2 * count)
            at_rest(server)
            size = (server.rss_kib("RssAnon") - empty_kib) * 1024 / count
            parts = [server.metric(f"regdns_registry_{part}_bytes") / count for part in ("feed", "tombstone")]
            context.report.line("fleet", workload=f"redeployment {deployment}", count=count, bytes=size)
            rows.append([str(deployment), *(f"{value:,.0f}" for value in (size, *parts))])
        check_resolves(server, count - 1)
    context.report.table(f"Resident memory per Nomad instance after redeployments ({count:,} instances)",
                         ["redeployment", "bytes", "of which change history", "and tombstones"], rows)


def restart(context: Context) -> None:
    count, deployments = (200, 2) if context.quick else (RESTART_INSTANCES, REDEPLOYMENTS_BEFORE_RESTART)
    options = ("--data-dir", str(context.starter.room("fleet-data")))
    rows = []

    def measure(server: Server, stage: str, deployment: int) -> float:
        """Returns `VmRSS` in MiB."""
        at_rest(server)
        mib = {field: server.rss_kib(field) / 1024 for field in ("VmRSS", "RssAnon", "VmHWM")}
        check_deployed(server, count - 1, deployment)
        context.say(f"fleet: {mib['VmRSS']:.1f} MiB {stage}")
        context.report.line("fleet", workload="restart", stage=stage, count=count, mib=mib)
        rows.append([stage, *(f"{value:.1f}" for value in mib.values())])
        return mib["VmRSS"]

    with context.starter.regdns(*options) as server:
        Call(clients.nomad_catalog_registration).send(context, server, count)
        measure(server, "at first", 0)
        for deployment in range(1, deployments + 1):
            redeployment_call(deployment).send(context, server, 2 * count)
        running = measure(server, f"after {deployments} redeployments", deployments)
    with context.starter.regdns(*options) as server:
        restarted = measure(server, "after a restart", deployments)
    context.report.table(f"Resident memory with {count:,} Nomad instances and a data directory, MiB",
                         ["", "resident", "of which anonymous", "peak"], rows)
    context.report.check(f"fleet: resident memory after a restart, over that after {deployments} redeployments",
                         Spread.ratio([restarted], [running]), OVER_RUNNING_SERVER)


def renewals(context: Context) -> None:
    count, repeats = RENEWED_INSTANCES, 50 if context.quick else RENEWALS_PER_INSTANCE
    with contextlib.ExitStack() as stack:
        servers = {renewal: stack.enter_context(context.starter.regdns()) for renewal in RENEWALS}
        if context.with_peers and (binary := find_consul(context)):
            servers[CONSUL] = stack.enter_context(start_consul(context.starter, binary))
        for renewal, server in servers.items():
            renewal.register.send(context, server, count)
            # Not measured, because the first TTL report changes the state of its check.
            renewal.renew.send(context, server, count, repeats=50)
            if renewal is not CONSUL:
                check_resolves(server, count - 1)
        costs: dict[Renewal, list[float]] = {renewal: [] for renewal in servers}
        for index in range(context.rounds):
            context.say(f"fleet: renewals, round {index + 1} of {context.rounds}")
            for renewal in reversed(servers) if index % 2 else servers:
                server = servers[renewal]
                before = server.quiet_cpu_ns(60)
                renewal.renew.send(context, server, count, repeats)
                costs[renewal].append((server.quiet_cpu_ns(60) - before) / 1000 / count / repeats)
    rows = []
    for renewal, samples in costs.items():
        context.report.line("fleet", workload=renewal.title, unit="us", samples=samples)
        comparison: list[object] = ["", ""]
        if (reference := renewal.reference) and reference in costs:
            ratio = Spread.ratio(samples, costs[reference])
            comparison = [reference.title, ratio]
            if renewal.target:
                context.report.check(f"fleet: CPU per {renewal.title}, over a {reference.title}", ratio,
                                     renewal.target)
        rows.append([renewal.title, Spread.of(samples), *comparison])
    context.report.table(f"CPU time of a renewal ({count:,} instances)", ["", "us", "over", "ratio"], rows)


def check_resolves(server: Server, n: int) -> None:
    name = f"{clients.service(n)}.{data.DOMAIN}"
    if (found := len(server.ask(name, "A").answers)) != clients.INSTANCES_PER_SERVICE:
        raise BenchError(f"{name} has {found} addresses, expected {clients.INSTANCES_PER_SERVICE}")


def check_deployed(server: Server, n: int, deployment: int) -> None:
    """Checks that the service of instance `n` has exactly the instances of that deployment."""
    check_resolves(server, n)
    service, first = clients.service(n), n - n % clients.INSTANCES_PER_SERVICE
    with urllib.request.urlopen(f"http://127.0.0.1:{server.http}/v1/catalog/service/{service}", timeout=10) as response:
        found = {instance["ServiceID"] for instance in json.load(response)}
    if found != {clients.nomad_id(first + k, deployment) for k in range(clients.INSTANCES_PER_SERVICE)}:
        raise BenchError(f"{service} does not have the instances of deployment {deployment}")


WORKLOADS = {"memory": memory, "redeployments": redeployments, "restart": restart, "renewals": renewals}
