"""Section `outage`: what clients notice of an upstream that is down or slow."""
import collections
import contextlib
import itertools
import math
import select
import socket
import statistics
import time

from . import wire
from .context import Context
from .report import ZERO, Spread, Target

MAX_ROUNDS = 3
MAX_DELAYED_PERCENT = Target(limit=1, goal=1)
DELAY_SECONDS = 0.1
CLIENT_TIMEOUT_SECONDS = 5
# An A record for the query name, with a TTL of 60 s.
ANSWER = bytes.fromhex("c00c 0001 0001 0000003c 0004 c0000201")
NUMBERS = itertools.count()


def udp_socket(stack: contextlib.ExitStack) -> socket.socket:
    result = stack.enter_context(socket.socket(type=socket.SOCK_DGRAM))
    result.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
    result.bind(("127.0.0.1", 0))
    return result


class Upstream:
    """Answers every query after `delay` seconds, or never if that is infinite."""

    def __init__(self, stack: contextlib.ExitStack, delay: float):
        self.socket, self.delay, self.count = udp_socket(stack), delay, 0
        self.address = f"127.0.0.1:{self.socket.getsockname()[1]}"
        self.pending: collections.deque[tuple[float, bytes, tuple[str, int]]] = collections.deque()

    def serve(self, is_readable: bool) -> None:
        if is_readable:
            query, peer = self.socket.recvfrom(4096)
            self.count += 1
            question = query[12:query.index(0, 12) + 5]
            response = query[:2] + bytes.fromhex("8180 0001 0001 0000 0000") + question + ANSWER
            if self.delay < math.inf:
                self.pending.append((time.monotonic() + self.delay, response, peer))
        while self.pending and self.pending[0][0] <= time.monotonic():
            self.socket.sendto(*self.pending.popleft()[1:])


def lookups(port: int, upstreams: list[Upstream], rates: dict[str, int], seconds: float) -> list[float]:
    """Queries new names in each domain at its rate per second, and returns the first domain's latencies in seconds.

    A lookup that fails has an infinite latency."""
    plan = sorted((index / rate, domain) for domain, rate in rates.items() for index in range(int(rate * seconds)))
    measured = [ident for ident, (_, domain) in enumerate(plan) if domain == next(iter(rates))]
    waiting, latencies = set(measured), dict.fromkeys(measured, math.inf)
    sent: list[float] = []
    with contextlib.ExitStack() as stack:
        client, start = udp_socket(stack), time.monotonic()
        while waiting and time.monotonic() < start + seconds + CLIENT_TIMEOUT_SECONDS:
            if len(sent) < len(plan) and time.monotonic() >= start + plan[len(sent)][0]:
                query = wire.query(f"n{next(NUMBERS)}.{plan[len(sent)][1]}", "A", 0)
                client.sendto(len(sent).to_bytes(2, "big") + query[2:], ("127.0.0.1", port))
                sent.append(time.monotonic())
            timeout = max(0, start + plan[len(sent)][0] - time.monotonic()) if len(sent) < len(plan) else 1
            readable = select.select([client, *(one.socket for one in upstreams)], [], [], min(timeout, 0.001))[0]
            for upstream in upstreams:
                upstream.serve(upstream.socket in readable)
            if client in readable:
                response = client.recv(4096)
                ident = int.from_bytes(response[:2], "big")
                if ident in waiting and response[3] & 15 == 0:
                    latencies[ident] = time.monotonic() - sent[ident]
                waiting.discard(ident)
    return list(latencies.values())


def dead_upstream(context: Context, stack: contextlib.ExitStack, seconds: float) -> float:
    """The percentage of delayed lookups from the moment when the preferred upstream stops responding."""
    upstreams = [Upstream(stack, 0.005), Upstream(stack, 0.02)]
    server = stack.enter_context(context.starter.regdns(forward=",".join(one.address for one in upstreams)))
    usual = statistics.median(lookups(server.dns, upstreams, {"example.test": 100}, 1))
    max(upstreams, key=lambda one: one.count).delay = math.inf
    latencies = lookups(server.dns, upstreams, {"example.test": 100}, seconds)
    return 100 * sum(latency > usual + DELAY_SECONDS or latency == math.inf for latency in latencies) / len(latencies)


def dead_zone(context: Context, stack: contextlib.ExitStack, seconds: float) -> float:
    public, dead = upstreams = [Upstream(stack, 0.02), Upstream(stack, math.inf)]
    zone = f"corp.test={dead.address}"
    server = stack.enter_context(context.starter.regdns("--forward-zone", zone, forward=public.address))
    return lookups(server.dns, upstreams, {"example.test": 100, "corp.test": 1000}, seconds).count(math.inf)


def burst(context: Context, stack: contextlib.ExitStack, _seconds: float) -> float:
    slow = Upstream(stack, 0.3)
    server = stack.enter_context(context.starter.regdns(forward=slow.address))
    return lookups(server.dns, [slow], {"example.test": 20_000}, 0.1).count(math.inf)


def outage(context: Context) -> None:
    """Section `outage`. Each round starts new servers, which know nothing about their upstreams."""
    for what, measure, target, unit in (
        ("lookups over 100 ms slower with one of two upstreams down", dead_upstream, MAX_DELAYED_PERCENT, " %"),
        ("other names that fail while a dead zone gets 1,000 new names per second", dead_zone, ZERO, ""),
        ("names that fail in a burst of 2,000 to an upstream that takes 0.3 s", burst, ZERO, ""),
    ):
        context.say(f"outage: {what}")
        values = []
        for _ in range(min(context.rounds, MAX_ROUNDS)):
            with contextlib.ExitStack() as stack:
                values.append(measure(context, stack, 1 if context.quick else 10))
        context.report.check(f"outage: {what}", Spread.of(values), target, unit)
