"""Section `deployment`: what queries, lists and registrations cost while services are being deployed."""

import functools
import itertools
import json
from collections.abc import Callable, Iterable, Iterator

from . import data, rounds
from .context import Context
from .deployment_load import ZONES, DeployedService, check_service, queries_at_rate, registration_of
from .discovery import SIZE, Row, Servers, checked, run_workloads
from .discovery_load import APIS, NATIVE, Client, get, instance_of
from .fleet import check_resolves, clients
from .load import Heartbeats
from .process import BenchError
from .report import ZERO, Spread, Target

OVER_PLAIN_NAME = Target(limit=1.5, goal=1.1)
OVER_FEWER_SERVICES = Target(limit=1.3, goal=1.1)
PREFER_LOCAL_GROWTH = Target(limit=3, goal=1.5)
PLAIN_GROWTH = Target(limit=5, goal=2)
LIST_GROWTH = Target(limit=2, goal=1.2)
OVER_BASELINE = Target(limit=1.15, goal=0.65)

PLAIN_NAME = f"{{}}.{data.DOMAIN}"
CONSUL_NAME = "{}.service.consul"
# The title, the pattern of the name, and the record type.
NAME_FORMS = (
    ("Consul name, A", CONSUL_NAME, "A"),
    ("Consul name, SRV", CONSUL_NAME, "SRV"),
    ("RFC 2782 name, SRV", f"_{{}}._tcp.{data.DOMAIN}", "SRV"),
)
# All clients are in the first zone.
OPTIONS = ("--consul-domain", "consul", "--locality-network", f"127.0.0.0/8=eu/{ZONES[0]}")
CHANGES_PER_SECOND = 20
REPLACEMENTS_PER_SECOND = 10
MAX_FAILURE_ROUNDS = 3
DOWN_SERVICES = 5


def deployment(context: Context) -> None:
    """Section `deployment`."""
    run_workloads(context, "deployment", WORKLOADS, "CPU time per operation")


def start(servers: Servers) -> Client:
    return Client(servers.context, servers.start(options=OPTIONS))


def fill(client: Client, count: int, size: int) -> list[str]:
    """Registers `count` services of `size` instances, checks each form of name, and returns the services."""
    services = [data.single_service(size, n * size, f"s{n:05d}") for n in range(count)]
    client.load(map(registration_of, itertools.chain(*services)), depth=16)
    for _, pattern, rrtype in NAME_FORMS:
        for instances in (services[0], services[-1]):
            check_service(client.server, pattern.format(instances[0].service), rrtype, instances)
    return [instances[0].service for instances in services]


def unrelated(servers: Servers) -> Iterator[Row]:
    """The cost of the changes is included on both sides."""
    context, client = servers.context, start(servers)
    count, size, rate = (2, 100, 100) if context.quick else (20, 500, 1000)
    services = fill(client, count, size)
    changes = data.write(
        context.file("unrelated"), (NATIVE.registration(instance_of(count * size, change=n)) for n in range(100))
    )

    def measure(pattern: str, rrtype: str, client: Client) -> float:
        with Heartbeats(context.tools, client.server, changes, CHANGES_PER_SECOND):
            return queries_at_rate(client, map(pattern.format, services), rrtype, rate)

    for title, pattern, rrtype in NAME_FORMS:
        row = Row(
            f"{title}, {size} instances, while another service changes",
            client,
            functools.partial(measure, pattern, rrtype),
        )
        yield row.over("the plain name", client, OVER_PLAIN_NAME, functools.partial(measure, PLAIN_NAME, rrtype))


def many_names(servers: Servers) -> Iterator[Row]:
    few, many, rate = (20, 200, 200) if servers.context.quick else (500, 5000, 5000)
    small, large = start(servers), start(servers)
    services = {small: fill(small, few, size=3), large: fill(large, many, size=3)}

    def measure(pattern: str, rrtype: str, client: Client) -> float:
        return queries_at_rate(client, map(pattern.format, services[client]), rrtype, rate)

    for title, pattern, rrtype in NAME_FORMS:
        row = Row(f"{title}, among {many:,} services", large, functools.partial(measure, pattern, rrtype))
        yield row.over(f"{few:,} services", small, OVER_FEWER_SERVICES)


def query_after_change(servers: Servers, title: str, size: int, prefer_local: bool, target: Target) -> Row:
    """Compares a service of `size` instances with one of a tenth of that, on another server."""
    small, large = (DeployedService(start(servers), count, prefer_local) for count in (size // 10, size))
    row = Row(f"{title} after a change, {size:,} instances", large.client, lambda _: large.query_after_change())
    return row.over(f"{size // 10:,} instances", small.client, target, lambda _: small.query_after_change())


def prefer_local(servers: Servers) -> Iterator[Row]:
    size = 600 if servers.context.quick else 20_000
    yield query_after_change(servers, "Prefer-local query", size, True, PREFER_LOCAL_GROWTH)


def plain(servers: Servers) -> Iterator[Row]:
    yield query_after_change(servers, "Plain query", 2000, False, PLAIN_GROWTH)


def failures(servers: Servers) -> Iterable[Row]:
    """Counts queries instead of measuring CPU time, so it writes its own table."""
    context, client = servers.context, start(servers)
    size, rate, seconds = (300, 50, 1) if context.quick else (20_000, 300, 8)
    (other,) = fill(client, count=1, size=100)
    service = DeployedService(client, size, prefer_local=False)
    lines = [f"{CONSUL_NAME.format(other)} A 0 1\n"]
    for zone in ZONES:
        lines += [f"{zone}._zone.{service.name} A 0 1\n", f"{zone}._zone.{service.name} AAAA 0 0\n"]
    queries = data.write(context.file("failures"), lines)
    rows: list[list[object]] = []
    total = 0
    for index in range(min(context.rounds, MAX_FAILURE_ROUNDS)):
        # This also waits for the queries that the previous round left in the server's queue.
        client.server.quiet_cpu_ns(60)
        service.check_zones()
        process = context.tools.start_dns(client.server, queries, "-r", rate, "-d", seconds, "-W", 0, "-D", "-T",
                                          *rounds.EDNS)
        with process:
            replaced = service.replace_at_rate(REPLACEMENTS_PER_SECOND, seconds)
            succeeded, failed = context.tools.count_failures(client.server, process)
        context.report.line("deployment", workload="failures", round=index, succeeded=succeeded, failed=failed,
                            replaced=replaced)
        rows.append([index + 1, replaced, succeeded, failed])
        total += failed
    client.server.quiet_cpu_ns(60)
    service.check_zones()
    title = f"while a service of {size:,} instances is redeployed"
    context.report.table(f"deployment: queries {title}", ["round", "instances replaced", "succeeded", "failed"], rows)
    context.report.check(f"deployment: failed queries in all rounds {title}", Spread.of([total]), ZERO)
    return ()


def lists(servers: Servers) -> Iterator[Row]:
    context = servers.context
    sizes = (200, 400) if context.quick else (SIZE, 10 * SIZE)
    small, large = (checked(Client(context, servers.start(), size)) for size in sizes)
    down = [data.Instance(sizes[1] + n, f"down{n}", None) for n in range(DOWN_SERVICES)]
    names = [instance.service for instance in down]
    for client in (small, large):
        client.load(registration_of(instance, status="OUT_OF_SERVICE") for instance in down)
        listed = json.loads(client.fetch(get("/api/v1/down-services")))["services"]
        page = client.fetch(get("/ui/")).decode()
        if [service["service_name"] for service in listed] != names or not all(name in page for name in names):
            raise BenchError(f"/api/v1/down-services and /ui/ must list the services {', '.join(names)}")
    for path in ("/ui/", "/api/v1/down-services"):
        measure = functools.partial(Client.after_changes, reads={APIS.index(NATIVE): get(path)})
        row = Row(f"`{path}` after a change, {sizes[1]:,} instances", large, measure)
        yield row.over(f"{sizes[0]:,} instances", small, LIST_GROWTH)


def nomad_registration(number: int) -> str:
    method, path, body = clients.nomad_registration(number)
    return f"{method} {path} 200 {body}\n"


def native_registration(number: int) -> str:
    return NATIVE.registration(data.Instance(number, clients.service(number), None))


def registration(servers: Servers) -> Iterator[Row]:
    context = servers.context
    count = 100 if context.quick else 2000
    registered: dict[Client, int] = {}

    def measure(request: Callable[[int], str], client: Client) -> float:
        first = registered.get(client, 0)
        registered[client] = first + count
        spent = client.load(map(request, range(first, first + count)))
        check_resolves(client.server, first + count - 1)
        return spent / count

    for api, request in (("HTTP API", native_registration), ("Consul API", nomad_registration)):
        own = Client(context, servers.start())
        older = Client(context, servers.start(context.baseline)) if context.baseline else None
        row = Row(f"Registration on an open connection, {api}", own, functools.partial(measure, request))
        for client in filter(None, (own, older)):
            # Not counted, because the first registrations also grow buffers.
            row.measure(client)
        yield row.over("baseline", older, OVER_BASELINE)


WORKLOADS: dict[str, Callable[[Servers], Iterable[Row]]] = {
    "unrelated": unrelated,
    "many-names": many_names,
    "prefer-local": prefer_local,
    "plain": plain,
    "failures": failures,
    "lists": lists,
    "registration": registration,
}
