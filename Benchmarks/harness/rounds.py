"""Bursts of questions to several servers in turns, and what they come to."""
import contextlib
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from .context import Context
from .process import Server
from .report import Spread, Target

# The load tool never waits; with less of its CPU than this, others had it, and the server waited for questions instead
# of being saturated. Such a burst is repeated, twice at most, and not for ever on a machine that is always busy.
SHARE_OF_CPU = 0.9
REPEATS = 2
REPEATS_IN_ALL = 10
# Both kinds of clients, with 192 questions outstanding: dnsdist, forwarders and load tools have few sockets and many
# questions on each; a resolver opens a socket for each question.
FEW_SOCKETS = ("-c", 12, "-w", 192)
OWN_SOCKETS = ("-c", 192, "-w", 192)
EDNS = ("-e", 1232)


@dataclass(frozen=True)
class Variant:
    """One way to ask, measured in every round."""
    title: str
    questions: Path
    options: tuple = ()
    # Which servers are asked so; all when it names none.
    servers: tuple[str, ...] = ()
    # What goes on beside the questions: made for each burst, entered before it and left after it.
    beside: Callable[[Server], contextlib.AbstractContextManager] | None = None
    # The target for the ratio to each server's time, by its name.
    targets: dict[str, Target] = field(default_factory=dict)
    # The title of the variant whose times of the others count here; its own when it is empty.
    over: str = ""


Bursts = dict[str, dict[str, list[dict]]]


def measure(context: Context, title: str, servers: dict[str, Server], variants: list[Variant],
            rounds: int = 0) -> Bursts:
    """bursts[variant][server] = one result for each round."""
    asked = {variant.title: [name for name in servers if name in (variant.servers or servers)] for variant in variants}
    bursts = {variant.title: {name: [] for name in asked[variant.title]} for variant in variants}
    context.repeats_left = REPEATS_IN_ALL
    rounds = rounds or context.rounds
    for index in range(rounds):
        context.say(f"{title}: round {index + 1} of {rounds}")
        for variant in variants:
            names = asked[variant.title]
            # Another order in each round, so that no server always follows the same one.
            for name in names[index % len(names):] + names[:index % len(names)]:
                burst = undisturbed(context, servers[name], variant, index)
                bursts[variant.title][name].append(burst)
                context.report.line("burst", title=title, variant=variant.title, server=name, round=index, **burst)
    return bursts


def undisturbed(context: Context, server: Server, variant: Variant, index: int) -> dict:
    """One burst, repeated while other programs disturb it."""
    # Another part of the questions in each round.
    options = (*variant.options, "-f", index * 333_667, *(["-a"] if server.kind == "echo" else []))
    for attempt in range(1 + min(REPEATS, context.repeats_left)):
        with variant.beside(server) if variant.beside else contextlib.nullcontext() as beside:
            burst = context.tools.dns(server, variant.questions, "-W", 0.2, *options, seconds=context.seconds)
        burst["load_tool_share"] = round(burst["generator_cpu_ns"] / burst["seconds"] / 1e9, 3)
        burst["repeated"] = attempt
        if beside:
            burst["beside_a_second"] = beside.reached
        if beside or burst["load_tool_share"] >= SHARE_OF_CPU:
            break
    context.repeats_left -= attempt
    return burst


def cost(burst: dict) -> float:
    """Microseconds of CPU time for each answered question, of all threads."""
    return burst["cpu_ns"] / 1000 / burst["answered"]


def dns_cost(burst: dict) -> float:
    """The same of regdns's DNS threads alone."""
    return sum(time for name, time in burst["threads"] if name.startswith("dns")) / 1000 / burst["answered"]


def price_beside(burst: dict) -> float:
    """Microseconds of CPU time of all other threads for each thing that was done beside the questions."""
    spent = sum(time for name, time in burst["threads"] if not name.startswith("dns"))
    return spent / 1000 / burst["seconds"] / burst["beside_a_second"]


def octets(bursts: list[dict]) -> float:
    """Of an answer, on average."""
    return sum(burst["octets"] for burst in bursts) / sum(burst["ok"] for burst in bursts)


def ratios(bursts: Bursts, variant: Variant) -> dict[str, Spread]:
    """regdns's time over that of each other server, round by round."""
    own = [cost(burst) for burst in bursts[variant.title]["regdns"]]
    others = bursts[variant.over or variant.title]
    return {name: Spread.ratio(own, [cost(burst) for burst in others[name]]) for name in others if name != "regdns"}


def write_table(context: Context, title: str, variants: list[Variant], bursts: Bursts) -> None:
    """CPU time of all variants, and their targets."""
    names = list(dict.fromkeys(name for of in bursts.values() for name in of))
    rows = []
    for variant in variants:
        of, over = bursts[variant.title], ratios(bursts, variant)
        rows.append([variant.title, *(Spread.of([cost(b) for b in of[name]]) if name in of else "" for name in names),
                     *(over.get(name, "") for name in names if name != "regdns"), f"{octets(of['regdns']):.0f}"])
        for name, ratio in over.items():
            context.report.line("ratio", title=title, variant=variant.title, over=name, median=ratio.median,
                                low=ratio.low, high=ratio.high)
            if name in variant.targets:
                context.report.check(f"{title}, {variant.title}: CPU per answer over {name}", ratio,
                                     variant.targets[name])
    context.report.table(
        f"{title}: CPU time of an answer, us",
        ["questions", *names, *(f"over {name}" for name in names if name != "regdns"), "octets"], rows)
    every = [burst for of in bursts.values() for each in of.values() for burst in each]
    disturbed = sum(burst.get("load_tool_share", 1) < SHARE_OF_CPU for burst in every)
    if disturbed:
        context.report.paragraph(
            f"In {disturbed} of {len(every)} bursts other programs had a part of the load tool's CPU.")
