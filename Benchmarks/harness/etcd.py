"""regdns beside a real etcd: CPU time of puts over v3 and v2, of events to many watchers, of listing under writes."""
import contextlib
import threading
import time
import urllib.parse

from . import data, h2, peers
from .context import Context
from .filling import LEASE, TXN
from .h2 import Connection, field, fields
from .process import BenchError, Server
from .report import Spread, Target
from .watchers import Watchers

PREFIX = "/skydns/local/skydns/"
PUT, RANGE = "/etcdserverpb.KV/Put", "/etcdserverpb.KV/Range"
HEARTBEAT, V3, V2 = "HTTP heartbeat", "v3 put", "v2 put"
# Greatest ratio to etcd's time: of the first two to that of its v3 put.
TARGETS = {HEARTBEAT: Target(limit=0.5, goal=0.5), V3: Target(limit=1.3, goal=0.6), V2: Target(limit=1.2, goal=1)}
OVER_ETCD_WATCHED = Target(limit=1, goal=1)


def key(number: int, folder: str) -> str:
    return f"{PREFIX}{folder}/s{number // 10:05d}/i{number:06d}"


def value(number: int, mark: int = 0) -> str:
    return data.Instance(number, "", None).value(mark)


def put(number: int, folder: str, mark: int = 0) -> bytes:
    return field(1, key(number, folder)) + field(2, value(number, mark))


def count(server: Server, folder: str) -> int:
    link = Connection(server.etcd)
    try:
        answer = link.unary(RANGE, field(1, f"{PREFIX}{folder}/") + field(2, f"{PREFIX}{folder}0") + field(9, 1))
        return dict(fields(answer)).get(4, 0)
    finally:
        link.close()


def etcd(context: Context) -> None:
    """Section `etcd`."""
    each = 300 if context.quick else 5000
    watchers = 100 if context.quick else 1000
    listed = 2000 if context.quick else 100_000
    with contextlib.ExitStack() as stack:
        servers = {"regdns": stack.enter_context(context.starter.regdns()),
                   "etcd": stack.enter_context(peers.etcd(context.starter))}
        puts(context, servers, each)
        watching(context, servers, watchers)
        listing(context, servers, listed)


def turns(servers: dict, index: int):
    """The servers, in another order each round."""
    return list(servers.items())[::1 if index % 2 else -1]


def puts(context: Context, servers: dict, each: int) -> None:
    """Puts over both dialects, and heartbeats over HTTP, with which other clients keep a registration alive."""
    instances = data.spread(each, first=500_000)     # ids that no key has
    beats = data.write(context.file("etcd-heartbeats"), (i.heartbeat for i in instances))
    context.tools.http(servers["regdns"], data.write(
        context.file("etcd-register"), (i.registration(LEASE) for i in instances)))
    costs: dict[tuple[str, str], list[float]] = {}
    for index in range(-1, context.rounds):
        context.say(f"etcd, puts: round {index + 1} of {context.rounds}")
        for kind, server in turns(servers, index):
            measured = put_burst(context, server, each, index)
            if kind == "regdns":
                before = server.quiet_cpu_ns()
                context.tools.http(server, beats)
                measured[HEARTBEAT] = (server.quiet_cpu_ns() - before) / 1000 / each
            if index >= 0:  # the first is not counted: buffers grow, connections open
                for what, cost in measured.items():
                    costs.setdefault((kind, what), []).append(cost)
                context.report.line("etcd-puts", server=kind, round=index, us=measured)
    expected = each // 2 * (context.rounds + 2)
    for kind, server in servers.items():
        found = count(server, "v3")
        if found != expected:
            raise BenchError(f"{kind} holds {found} of {expected} keys put over v3")
    rows = []
    for what, target in TARGETS.items():
        own, other = costs["regdns", what], costs["etcd", V3 if what == HEARTBEAT else what]
        ratio = Spread.ratio(own, other)
        rows.append([what, Spread.of(own), "" if what == HEARTBEAT else Spread.of(other), ratio])
        context.report.check(f"CPU per {what} over etcd's {V3 if what == HEARTBEAT else 'own'}", ratio, target)
    context.report.table(
        f"CPU time of a write, us ({each:,} a round, 4 connections, 16 outstanding on each)",
        ["", "regdns", "etcd", "over etcd"], rows)


def put_burst(context: Context, server: Server, each: int, index: int) -> dict[str, float]:
    """Microseconds of CPU time for each put of a registration: half of the keys are new."""
    numbers = [number for first in (0, (index + 2) * each) for number in range(first, first + each // 2)]
    messages = [put(number, "v3", index + 1) for number in numbers]
    before = server.quiet_cpu_ns()
    h2.pump(server.etcd, PUT, messages)
    v3 = server.quiet_cpu_ns() - before
    file = data.write(context.file("etcd-v2"), (
        f"PUT /v2/keys{key(number, 'v2')}?value={urllib.parse.quote(value(number, index + 1))}"
        f" {200 if number < each // 2 and index >= 0 else 201}\n" for number in numbers))
    before = server.quiet_cpu_ns()
    context.tools.http(server, file, seconds=60, port=server.etcd)
    v2 = server.quiet_cpu_ns() - before
    return {V3: v3 / 1000 / len(messages), V2: v2 / 1000 / len(messages)}


def watching(context: Context, servers: dict, number: int) -> None:
    """Every event must reach every watcher."""
    changes, rate = (10, 20) if context.quick else (60, 20)
    costs = {kind: [] for kind in servers}
    for index in range(context.rounds):
        context.say(f"etcd, {number:,} watchers: round {index + 1} of {context.rounds}")
        for kind, server in turns(servers, index):
            watchers, writer = Watchers(server, f"{PREFIX}watched{index}", number), Connection(server.etcd)
            try:
                before = server.quiet_cpu_ns()
                ticker = threading.Thread(target=write_at, args=(writer, changes, rate, f"watched{index}"))
                ticker.start()
                everything = watchers.read(lambda: watchers.delivered >= number * changes, changes / rate + 30)
                ticker.join()
                spent = server.quiet_cpu_ns() - before
            finally:
                watchers.close()
                writer.close()
            if not everything or set(watchers.counts.values()) != {changes} or watchers.canceled:
                raise BenchError(f"{kind}: {watchers.delivered} of {number * changes} events came, {watchers.canceled} "
                                 "watches were cancelled")
            costs[kind].append(spent / 1000 / number / changes)
            context.report.line("etcd-watch", server=kind, round=index, us=costs[kind][-1])
    ratio = Spread.ratio(costs["regdns"], costs["etcd"])
    context.report.table(
        f"CPU time of a delivered event, us ({number:,} watchers, {rate} changes a second, puts included)",
        ["regdns", "etcd", "regdns/etcd"], [[Spread.of(costs["regdns"]), Spread.of(costs["etcd"]), ratio]])
    context.report.check(f"CPU per event to {number:,} watchers over etcd's", ratio, OVER_ETCD_WATCHED)


def write_at(writer: Connection, changes: int, rate: float, folder: str) -> None:
    start = time.monotonic()
    for number in range(changes):
        time.sleep(max(0, start + number / rate - time.monotonic()))
        writer.unary(PUT, put(number % 10, folder, number))


def listing(context: Context, servers: dict, number: int) -> None:
    """All keys in pages of one revision, while others are written."""
    rounds = min(context.rounds, 3)
    costs = {kind: [] for kind in servers}
    for kind, server in servers.items():
        context.say(f"etcd: putting {number:,} keys into {kind}")
        h2.pump(server.etcd, TXN, [
            b"".join(field(2, field(2, put(n, "list"))) for n in range(first, first + 100))
            for first in range(0, number, 100)], depth=4, seconds=120)
    for index in range(rounds):
        context.say(f"etcd, listing: round {index + 1} of {rounds}")
        for kind, server in turns(servers, index):
            writer, reader = Connection(server.etcd), Connection(server.etcd)
            done = threading.Event()
            ticker = threading.Thread(target=write_until, args=(writer, done))
            try:
                before = server.quiet_cpu_ns()
                ticker.start()
                found = list_in_pages(reader, "list")
                done.set()
                ticker.join()
                costs[kind].append((server.quiet_cpu_ns() - before) / 1000 / number)
            finally:
                done.set()
                writer.close()
                reader.close()
            if found != number:
                raise BenchError(f"{kind}: {found} of {number} keys were listed")
            context.report.line("etcd-list", server=kind, round=index, us=costs[kind][-1])
    ratio = Spread.ratio(costs["regdns"], costs["etcd"])
    context.report.table(
        f"CPU time of a listed key, us ({number:,} keys in pages of 1,000 at one revision, 100 puts a second beside)",
        ["regdns", "etcd", "regdns/etcd"], [[Spread.of(costs["regdns"]), Spread.of(costs["etcd"]), ratio]])


def write_until(writer: Connection, done: threading.Event) -> None:
    number = 0
    while not done.wait(0.01):
        writer.unary(PUT, put(number % 1000, "list", number))
        number += 1


def list_in_pages(reader: Connection, folder: str) -> int:
    start, end, revision, found = f"{PREFIX}{folder}/".encode(), f"{PREFIX}{folder}0", 0, 0
    while True:
        answer = reader.unary(RANGE, field(1, start) + field(2, end) + field(3, 1000) + field(4, revision))
        more, last = 0, b""
        for number, content in fields(answer):
            if number == 1 and not revision:
                revision = dict(fields(content))[3]
            elif number == 2:
                found += 1
                last = content
            elif number == 3:
                more = content
        if not more:
            return found
        start = dict(fields(last))[1] + b"\0"
