"""What the history adds to a write, and how the cost of reading it depends on its size."""

import contextlib
import http.client
import random
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from . import data
from .context import Context
from .doors import DOORS, EtcdV3Door, HTTPDoor
from .filling import LEASE, register
from .process import BenchError, Server
from .report import Spread, Target

SERVICES = 2_000
TARGETS = {"registration": Target(limit=1.3, goal=1.15), "heartbeat": Target(limit=1.5, goal=1.05)}
READ_GROWTH = Target(limit=1.45, goal=1.2)


def history(context: Context) -> None:
    """Section `history`."""
    with contextlib.ExitStack() as stack:
        write_costs(context, [start(context, stack, size, size) for size in ("256MiB", "off")])
    with contextlib.ExitStack() as stack:
        read_costs(context, [start(context, stack, name, "1GiB") for name in ("large", "small")])


def start(context: Context, stack: contextlib.ExitStack, name: str, size: str) -> Server:
    directory = str(context.file(f"history-{name}"))
    return stack.enter_context(context.starter.regdns("--data-dir", directory, "--history-size", size))


def instances(numbers: range) -> list[data.Instance]:
    """Neighbors belong to different services, which is the worst case for the index."""
    choices = random.Random(numbers.start)
    return [data.Instance(number, f"s{choices.randrange(SERVICES):05d}", None) for number in numbers]


def settled_cpu_ns(server: Server) -> int:
    """Returns the CPU time after a read of the history, which writes its queue first."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", server.http, timeout=60)) as connection:
        connection.request("GET", "/api/v1/history?service_name=none")
        connection.getresponse().read()
    return server.quiet_cpu_ns()


def write(context: Context, api: HTTPDoor | EtcdV3Door, batch: list[data.Instance], server: Server) -> list[int]:
    begin = settled_cpu_ns(server)
    api.register(context, server, batch, LEASE)
    registered = settled_cpu_ns(server)
    api.renew(context, server, batch * 2, LEASE)
    return [registered - begin, settled_cpu_ns(server) - registered]


def write_costs(context: Context, servers: list[Server]) -> None:
    each, first = 200 if context.quick else 4_000, 0
    with ThreadPoolExecutor(len(servers)) as pool:
        for api in DOORS:
            assert isinstance(api, HTTPDoor | EtcdV3Door)
            context.say(f"history: {api.title}")
            rounds = []
            for _ in range(context.rounds + 1):
                batch, first = instances(range(first, first + each)), first + each
                rounds.append(list(pool.map(partial(write, context, api, batch), servers)))
            for index, (what, target) in enumerate(TARGETS.items()):
                ratio = Spread.of([on[index] / off[index] for on, off in rounds[1:]])
                context.report.check(f"{api.title}: a {what} with the history over one without", ratio, target)
    require_entries(servers[0], first)


def require_entries(server: Server, count: int) -> None:
    settled_cpu_ns(server)
    if (found := server.metric("regdns_history_changes_total")) != count:
        raise BenchError(f"the history has {found:.0f} changes instead of {count}")


def read_costs(context: Context, servers: list[Server]) -> None:
    """The service has 50 entries, which are spread over the whole history."""
    sizes = (20_000, 2_000) if context.quick else (1_000_000, 100_000)
    for server, size in zip(servers, sizes, strict=True):
        context.say(f"history: {size} entries")
        batch = instances(range(size))
        batch[:: size // 50] = [data.Instance(number, "rare", None) for number in range(0, size, size // 50)]
        register(context, server, batch, over_http=size)
        require_entries(server, size)
    requests = data.write(context.file("history-reads"), ["GET /api/v1/history?service_name=rare 200\n"] * 200)
    costs: list[list[float]] = [[], []]
    for _ in range(context.rounds):
        for server, spent in zip(servers, costs, strict=True):
            begin = server.quiet_cpu_ns()
            context.tools.http(server, requests, connections=1, seconds=120)
            spent.append((server.quiet_cpu_ns() - begin) / 200e6)
    context.report.paragraph(f"One service's history takes {Spread.of(costs[0])} ms of CPU time.")
    context.report.check(f"One service's history among {sizes[0]} entries over {sizes[1]}", Spread.ratio(*costs),
                         READ_GROWTH)
