"""Section `discovery`: the CPU time of service discovery over HTTP, next to Consul, nginx and an older regdns."""

import contextlib
import functools
import os
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from . import data, eureka, peers
from .alternatives import start_consul
from .checks import find_consul
from .context import Context
from .discovery_load import (
    APIS,
    CONSUL,
    EUREKA,
    INSTANCES_PER_SERVICE,
    NATIVE,
    WAITERS,
    Client,
    get,
    instance_of,
)
from .million import at_rest
from .process import BenchError, Server
from .report import Spread, Target
from .starter import Starter

SIZE = 2_000
Measurement = Callable[[], float]

OVER_CONSUL = Target(limit=0.15, goal=0.05)
OVER_NGINX = Target(limit=4, goal=1.5)
FIRST_READ = Target(limit=0.52, goal=0.2)
REGISTRATION = Target(limit=1.1, goal=0.5)
GROWTH = Target(limit=1.5, goal=1.1)
# The limit holds for any baseline. The goal refers to one without the response cache.
EUREKA_LIST = Target(limit=1.25, goal=0.1)
MEMORY = Target(limit=1.1, goal=1.1)


@dataclass
class Row:
    """One measurement of `client`, and those that it is divided by."""

    title: str
    client: Client
    measure: Callable[[Client], float]
    references: dict[str, tuple[Measurement, Target | None]] = field(
        default_factory=dict
    )
    unit: str = "us"
    max_rounds: int = 1000

    def over(
        self,
        name: str,
        client: Client | None,
        target: Target | None,
        measure: Callable[[Client], float] | None = None,
    ) -> "Row":
        """Adds a comparison, unless its server does not take part."""
        if client:
            self.references[name] = (
                functools.partial(measure or self.measure, client),
                target,
            )
        return self

    def over_consul(self, servers: "Servers", target: Target | None) -> "Row":
        return self.over("Consul -dev", servers.consul, target).over(
            "Consul", servers.production_consul, None
        )


class Servers:
    """Starts each server when a workload first needs it."""

    def __init__(self, context: Context, stack: contextlib.ExitStack) -> None:
        self.context, self.stack = context, stack
        self.files = context.starter.room("responses")

    def start(self, binary: str | None = None, options: Sequence[str] = ()) -> Server:
        starter = self.context.starter
        if binary:
            starter = Starter(
                starter.directory, binary, starter.regdns_options, starter.cpu
            )
        return self.stack.enter_context(starter.regdns(*options))

    @functools.cached_property
    def regdns(self) -> Client:
        return checked(Client(self.context, self.start(), SIZE))

    @functools.cached_property
    def consul_binary(self) -> str | None:
        return find_consul(self.context) if self.context.with_peers else None

    def start_consul(self, dev: bool) -> Client | None:
        if not self.consul_binary:
            return None
        settings = {
            "limits": {"http_max_conns_per_client": 10 * WAITERS},
            "performance": {"raft_multiplier": 1},
        }
        server = self.stack.enter_context(
            start_consul(self.context.starter, self.consul_binary, settings, dev=dev)
        )
        return checked(Client(self.context, server, SIZE, [CONSUL]))

    @functools.cached_property
    def consul(self) -> Client | None:
        """The Consul of the targets. Like regdns here, it writes nothing to disk."""
        return self.start_consul(dev=True)

    @functools.cached_property
    def production_consul(self) -> Client | None:
        """Its reads are cheaper, because it does not indent its JSON."""
        return self.start_consul(dev=False)

    @functools.cached_property
    def nginx(self) -> Client | None:
        if not self.context.with_peers:
            return None
        return Client(
            self.context,
            self.stack.enter_context(
                peers.nginx(self.context.starter, files=self.files)
            ),
        )


def checked(client: Client) -> Client:
    """Checks that each API returns all instances of a service."""
    for service in range(len(client.apis)):
        text = client.fetch(client.read(service)).decode()
        if not all(
            instance_of(service, offset).id in text
            for offset in range(INSTANCES_PER_SERVICE)
        ):
            raise BenchError(
                f"{client.server.kind}: instances are missing in {client.read(service)}"
            )
    return client


def repeated_read(service: int, write: str, client: Client) -> float:
    """`write` names the request between reads. Changes alternate between the service and another of the same API."""
    heartbeat = client.api_of(service).heartbeat
    writes: dict[str, Callable[[int], str]] = {
        "changes": lambda n: client.change(service + n % 2 * len(APIS))
    }
    if heartbeat:
        writes["heartbeats"] = lambda n: heartbeat(
            instance_of(service, n % INSTANCES_PER_SERVICE)
        )
    return client.repeated(client.read(service), writes.get(write))


def repeated(servers: Servers) -> Iterator[Row]:
    for service, api in enumerate(APIS):
        (servers.files / f"{service}.json").write_bytes(
            servers.regdns.fetch(servers.regdns.read(service))
        )
        row = Row(
            f"Repeated read, {api.title}",
            servers.regdns,
            functools.partial(repeated_read, service, ""),
        )
        row.over_consul(servers, OVER_CONSUL)
        yield row.over(
            "nginx",
            servers.nginx,
            OVER_NGINX,
            functools.partial(Client.repeated, read=get(f"/{service}.json")),
        )


def changing(servers: Servers) -> Iterator[Row]:
    for service, api in enumerate(APIS):
        for write in ("changes", "heartbeats") if api.heartbeat else ("changes",):
            measure = functools.partial(repeated_read, service, write)
            row = Row(
                f"Repeated read with {write}, {api.title}", servers.regdns, measure
            )
            yield row.over_consul(servers, OVER_CONSUL)


def first(servers: Servers) -> Iterator[Row]:
    def measure(start: int, client: Client) -> float:
        return client.after_changes(
            {s: client.read(s) for s in range(start, client.services, len(APIS))}
        )

    for start, api in enumerate(APIS):
        row = Row(
            f"First read after a change, {api.title}",
            servers.regdns,
            functools.partial(measure, start),
        )
        yield row.over_consul(servers, FIRST_READ)


def services(servers: Servers) -> Iterator[Row]:
    read = get("/v1/catalog/services")
    measurements: list[tuple[str, Callable[[Client], float], Target | None]] = [
        ("", lambda client: client.repeated(read), OVER_CONSUL),
        (
            " with changes",
            lambda client: client.repeated(
                read, lambda n: client.change(n % client.services)
            ),
            OVER_CONSUL,
        ),
        (
            ", first read after a change",
            lambda client: client.after_changes({0: read}),
            None,
        ),
    ]
    for variant, measure, target in measurements:
        yield Row(f"List of services{variant}", servers.regdns, measure).over_consul(
            servers, target
        )


def blocking(servers: Servers) -> Iterator[Row]:
    row = Row(
        f"One change, per each of {WAITERS} blocking queries",
        servers.regdns,
        lambda c: c.blocking(False),
    )
    yield row.over_consul(servers, OVER_CONSUL)
    row = Row(
        "One change, per blocking query, including its request",
        servers.regdns,
        lambda c: c.blocking(True),
    )
    yield row.over_consul(servers, None)


def registration(servers: Servers) -> Iterator[Row]:
    row = Row("Registration on a new connection", servers.regdns, Client.registrations)
    yield row.over_consul(servers, REGISTRATION)


def scale(servers: Servers) -> Iterator[Row]:
    """The target applies to the responses that do not grow with the registry."""
    size = SIZE * (2 if servers.context.quick else 10)
    large = checked(Client(servers.context, servers.start(), size))
    consul, native, netflix = (APIS.index(api) for api in (CONSUL, NATIVE, EUREKA))
    for service, path, target in (
        (consul, CONSUL.service_path, GROWTH),
        (native, NATIVE.service_path, GROWTH),
        (netflix, EUREKA.service_path, GROWTH),
        (netflix, "/eureka/vips/{}", GROWTH),
        (consul, "/v1/health/state/critical", GROWTH),
        (consul, "/v1/catalog/nodes", GROWTH),
        (consul, "/v1/catalog/services", None),
    ):
        reads = {service: get(path.format(instance_of(service).service))}
        small_bytes, large_bytes = (
            len(client.fetch(reads[service])) for client in (servers.regdns, large)
        )
        if target and large_bytes > 1.05 * small_bytes:
            raise BenchError(
                f"{path} grows with the registry, from {small_bytes} to {large_bytes} bytes"
            )
        measure = functools.partial(Client.after_changes, reads=reads)
        row = Row(
            f"`{path.format('NAME')}` after a change, {size:,} instances",
            large,
            measure,
        )
        yield row.over(f"{SIZE:,} instances", servers.regdns, target)


def eureka_list(servers: Servers) -> Iterator[Row]:
    count = 2_000 if servers.context.quick else 50_000
    headers = eureka.VARIANTS["JSON, gzip"]

    def start(binary: str | None) -> Client:
        client = Client(servers.context, servers.start(binary), apis=[EUREKA])
        client.load(map(EUREKA.registration, data.spread(count)), depth=16)
        return client

    def measure(client: Client) -> float:
        # The first request renews what has expired since the previous round.
        eureka.fetch(client.server, headers, 1)
        client.fetch(client.change(0))
        milliseconds, client.response_bytes = eureka.fetch(client.server, headers, 1)
        return milliseconds

    row = Row(
        f"Eureka's compressed list of {count:,} instances after a change",
        start(None),
        measure,
        unit="ms",
    )
    baseline = servers.context.baseline
    yield row.over("baseline", start(baseline) if baseline else None, EUREKA_LIST)


def memory(servers: Servers) -> Iterator[Row]:
    context, baseline = servers.context, servers.context.baseline
    # The first registrations also grow buffers, so they do not count.
    warm_up, count = (500, 2_000) if context.quick else (2_000, 10_000)

    def measure(client: Client) -> float:
        sizes = []
        for instances in (data.spread(warm_up), data.spread(count, warm_up)):
            client.load(map(client.apis[0].registration, instances), depth=16)
            sizes.append(at_rest(client.server))
        return (sizes[1] - sizes[0]) * 1024 / count

    for api in APIS:
        client = Client(context, servers.start(), apis=[api])
        older = (
            Client(context, servers.start(baseline), apis=[api]) if baseline else None
        )
        row = Row(
            f"Memory per registration before any read, {api.title}",
            client,
            measure,
            unit="bytes",
            max_rounds=1,
        )
        yield row.over("baseline", older, MEMORY)


WORKLOADS: dict[str, Callable[[Servers], Iterator[Row]]] = {
    workload.__name__.replace("_", "-"): workload
    for workload in (
        repeated,
        changing,
        first,
        services,
        blocking,
        registration,
        scale,
        eureka_list,
        memory,
    )
}


def discovery(context: Context) -> None:
    """Section `discovery`."""
    run_workloads(context, "discovery", WORKLOADS, f"CPU time per operation, with {SIZE:,} instances unless noted")


def run_workloads(
    context: Context, section: str, workloads: Mapping[str, Callable[[Servers], Iterable[Row]]], title: str
) -> None:
    """Measures the rows of the selected workloads, and writes their table."""
    table: list[list[object]] = []
    with contextlib.ExitStack() as stack:
        if context.tools.cpu is not None:
            # This process is the client of several workloads.
            stack.callback(os.sched_setaffinity, 0, os.sched_getaffinity(0))
            os.sched_setaffinity(0, {context.tools.cpu})
        servers = Servers(context, stack)
        for name in context.selected(workloads):
            began = time.monotonic()
            for row in workloads[name](servers):
                table += run(context, section, row)
            context.say(f"{section}, {name}: {time.monotonic() - began:.0f} s")
    head = [
        "workload",
        "response bytes",
        "regdns",
        "compared with",
        "its result",
        "ratio",
    ]
    if table:
        context.report.table(f"{section}: {title}", head, table)


def run(context: Context, section: str, row: Row) -> list[list[object]]:
    """Measures a row in rounds, records its targets, and returns its lines of the table."""
    measurements: dict[str, Measurement] = {
        "regdns": functools.partial(row.measure, row.client)
    }
    measurements |= {name: measure for name, (measure, _) in row.references.items()}
    names = list(measurements)
    samples: dict[str, list[float]] = {name: [] for name in names}
    for index in range(min(context.rounds, row.max_rounds)):
        for name in names[index % len(names) :] + names[: index % len(names)]:
            samples[name].append(measurements[name]())
    context.report.line(section, workload=row.title, unit=row.unit, samples=samples)
    medians = {
        name: f"{Spread.of(values).median:,.1f} {row.unit}"
        for name, values in samples.items()
    }
    context.say(
        f"{row.title}: "
        + ", ".join(f"{name} {median}" for name, median in medians.items())
    )
    start: list[object] = [
        row.title,
        f"{size:,}" if (size := row.client.response_bytes) else "",
        medians["regdns"],
    ]
    lines = []
    for name, (_, target) in row.references.items():
        ratio = Spread.ratio(samples["regdns"], samples[name])
        if target:
            context.report.check(f"{section}: {row.title}, over {name}", ratio, target)
        lines.append([*start, name, medians[name], ratio])
    return lines or [start + [""] * 3]
