"""Section `forward`: the CPU time of a cached forwarded query, next to Unbound and dnsmasq."""
import contextlib

from . import peers, rounds, upstream
from .context import Context
from .report import Target
from .rounds import EDNS, FEW_SOCKETS, OWN_SOCKETS, Variant

OVER_UNBOUND = Target(limit=0.7, goal=0.7)
OVER_UNBOUND_WITH_OWN_SOCKETS = Target(limit=1.1, goal=0.9)
NAMES = 1000


def forward(context: Context) -> None:
    """Section `forward`: all servers forward to the same Knot, and have every name in the cache."""
    queries = upstream.queries(context.file("forward"), range(NAMES))
    variants = [
        # dnsmasq drops the queries that do not fit in its small receive buffer.
        Variant("cached, 12 sockets", queries, (*FEW_SOCKETS[:2], "-w", 96, *EDNS), targets={"Unbound": OVER_UNBOUND}),
        Variant("cached, one socket per query", queries, (*OWN_SOCKETS, *EDNS), servers=("regdns", "Unbound"),
                targets={"Unbound": OVER_UNBOUND_WITH_OWN_SOCKETS})]
    with contextlib.ExitStack() as stack:
        knot = upstream.start(context, stack, NAMES)
        servers = {
            "regdns": stack.enter_context(context.starter.regdns(forward=f"127.0.0.1:{knot.dns}")),
            "Unbound": stack.enter_context(peers.unbound(context.starter, knot.dns)),
            "dnsmasq": stack.enter_context(peers.dnsmasq(context.starter, knot.dns))}
        for server in servers.values():
            server.wait_until_it_answers(upstream.ZONE)
            context.tools.dns_each_once(server, queries, NAMES, *upstream.FILLING, *EDNS)
        before = knot.cpu_ns()
        bursts = rounds.measure(context, "forward", servers, variants)
        context.report.line("forward", upstream_cpu_ns=knot.cpu_ns() - before)
    rounds.write_table(context, "forward", variants, bursts)
