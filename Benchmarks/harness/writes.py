"""CPU time of registrations, heartbeats and expiries through every door: plain and TLS, in memory and on disk."""
import contextlib
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from . import data
from .context import Context
from .doors import DOORS
from .filling import LEASE
from .process import BenchError, Server
from .report import Spread, Target

HEARTBEATS = 4          # of each instance, so that the handshakes of TLS weigh little
SHORT_LEASE = 5
EXPIRING_ROUNDS = 3     # they have to wait
OVER_MEMORY = Target(limit=2.6, goal=2)
KINDS = {"memory": {}, "disk": {}, "memory, TLS": {"tls": True}, "disk, TLS": {"tls": True}}


def writes(context: Context) -> None:
    """Section `writes`. The four servers work at the same time, so that what the machine does hits all of them."""
    each = 200 if context.quick else 1000
    costs: dict[tuple[str, str, str], list[float]] = {}
    with contextlib.ExitStack() as stack:
        servers = {}
        for kind, options in KINDS.items():
            folder = ["--data-dir", str(context.file(f"writes-{len(servers)}"))] if "disk" in kind else []
            servers[kind] = stack.enter_context(context.starter.regdns("--lease-min", "2s", *folder, **options))
        pool = stack.enter_context(ThreadPoolExecutor(len(servers)))
        idle = {server: rate for server, rate in zip(servers.values(), pool.map(at_rest, servers.values()))}
        number = 0
        for index in range(-1, context.rounds):
            context.say(f"writes: round {index + 1} of {context.rounds}")
            for door in DOORS:
                for step in (renewed, partial(expired, idle)) if 0 <= index < EXPIRING_ROUNDS else (renewed,):
                    instances = [data.Instance(k, f"s{k // 10:05d}", None) for k in range(number, number + each)]
                    number += each
                    jobs = {kind: pool.submit(step, context, server, door, instances)
                            for kind, server in servers.items()}
                    for kind, job in jobs.items():
                        for what, cost in job.result().items():
                            context.report.line("write", door=door.title, server=kind, round=index, what=what, us=cost)
                            if index >= 0:  # the first is not counted: buffers grow, connections open
                                costs.setdefault((door.title, what, kind), []).append(cost)
    rows = []
    for door in DOORS:
        for what in ("registration", "heartbeat", "expiry"):
            of = {kind: costs[door.title, what, kind] for kind in KINDS}
            ratio = Spread.ratio(of["disk"], of["memory"])
            rows.append([door.title, what, *map(Spread.of, of.values()), ratio])
            if what != "expiry":
                context.report.check(f"{door.title}: a {what} kept on disk over one in memory", ratio, OVER_MEMORY)
    context.report.table("CPU time of a write, us", ["API", "", *KINDS, "disk over memory"], rows)


def renewed(context: Context, server: Server, door, instances) -> dict[str, float]:
    """Microseconds of CPU time for each registration, and for each heartbeat."""
    start = server.quiet_cpu_ns()
    door.register(context, server, instances, LEASE)
    there = server.quiet_cpu_ns()
    door.renew(context, server, instances * HEARTBEATS, LEASE)
    return {"registration": (there - start) / 1000 / len(instances),
            "heartbeat": (server.quiet_cpu_ns() - there) / 1000 / len(instances) / HEARTBEATS}


def at_rest(server: Server, seconds: float = 2) -> float:
    """Nanoseconds of CPU time that the server takes in a second without any work."""
    before, began = server.quiet_cpu_ns(), time.monotonic()
    time.sleep(seconds)
    return (server.cpu_ns() - before) / (time.monotonic() - began)


def expired(idle: dict[Server, float], context: Context, server: Server, door, instances) -> dict[str, float]:
    """Microseconds of CPU time for each lease that ends. Consul's service is critical then, and leaves the DNS as
    others do."""
    door.register(context, server, instances, SHORT_LEASE)
    start, began, last = server.quiet_cpu_ns(), time.monotonic(), f"{instances[-1].service}.{data.DOMAIN}"
    if not server.ask(last, "A").answers:
        raise BenchError(f"{door.title}: {last} is not there, or registering took longer than {SHORT_LEASE} s")
    while server.ask(last, "A").answers:
        if time.monotonic() > began + SHORT_LEASE + 20:
            raise BenchError(f"{door.title}: {last} is still there after {SHORT_LEASE + 20} s")
        time.sleep(0.1)
    spent = server.quiet_cpu_ns() - start - idle[server] * (time.monotonic() - began)
    return {"expiry": spent / 1000 / len(instances)}
