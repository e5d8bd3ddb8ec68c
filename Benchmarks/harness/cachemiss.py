"""Section `cachemiss`: the CPU time of a forwarded query that is not in the cache, next to Unbound."""
import contextlib

from . import peers, rounds, upstream
from .context import Context
from .report import Target
from .rounds import EDNS, Variant

MAX_RATIO_TO_UNBOUND = Target(limit=0.9, goal=0.6)
NAMES_PER_ROUND = 20_000
IN_FLIGHT = 32


def cachemiss(context: Context) -> None:
    """Section `cachemiss`. Each round has new names. An unmeasured round fills the caches, so every miss evicts."""
    count = 1000 if context.quick else NAMES_PER_ROUND
    variant = Variant(f"{count:,} new names, {IN_FLIGHT} in flight", context.file("cachemiss"),
                      ("-c", IN_FLIGHT, "-w", IN_FLIGHT, "-y", *EDNS), targets={"Unbound": MAX_RATIO_TO_UNBOUND})
    with contextlib.ExitStack() as stack:
        knot = upstream.start(context, stack, (context.rounds + 1) * count)
        servers = {"regdns": stack.enter_context(context.starter.regdns(forward=f"127.0.0.1:{knot.dns}")),
                   "Unbound": stack.enter_context(peers.unbound(context.starter, knot.dns))}
        bursts: rounds.Bursts = {variant.title: {name: [] for name in servers}}
        upstream.queries(variant.questions, range(count))
        for server in servers.values():
            server.wait_until_it_answers(upstream.ZONE)
            context.tools.dns_each_once(server, variant.questions, count, *variant.options)
        for index in range(context.rounds):
            context.say(f"cachemiss: round {index + 1} of {context.rounds}")
            upstream.queries(variant.questions, range((index + 1) * count, (index + 2) * count))
            for name in reversed(servers) if index % 2 else servers:
                server = servers[name]
                before = server.quiet_cpu_ns()
                burst = context.tools.dns_each_once(server, variant.questions, count, *variant.options)
                # Include the work that follows the last response, such as closing sockets and cancelling timers.
                burst["cpu_ns"] = server.quiet_cpu_ns() - before
                bursts[variant.title][name].append(context.tools.checked(server, burst, at_rate=False))
                context.report.line("burst", title="cachemiss", variant=variant.title, server=name, round=index,
                                    **burst)
    rounds.write_table(context, "cachemiss", [variant], bursts)
