"""CPU time of an answer at three sizes, beside Knot, NSD and an echo, with and without heartbeats."""
import contextlib
import random

from . import authorities, data, peers, picture, rounds
from .context import Context
from .filling import OVER_HTTP, register
from .load import Heartbeats
from .report import Spread, Target
from .rounds import EDNS, FEW_SOCKETS, OWN_SOCKETS, Variant, price_beside

# Of names, with the target for the ratio to Knot's time.
SIZES = {1000: Target(limit=0.68, goal=0.68), 100_000: Target(limit=0.68, goal=0.68),
         1_000_000: Target(limit=0.7, goal=0.7)}
OVER_NSD = Target(limit=0.75, goal=0.75)
OVER_ECHO = Target(limit=1.25, goal=1.15)  # at the smallest size
WITH_HEARTBEATS = Target(limit=0.75, goal=0.75)  # over Knot, at 1,000 a second
FEW, OWN = "12 sockets", "a socket for each question"


def names(context: Context) -> None:
    """Section `names`."""
    times = {}
    for count in [1000, 2000] if context.quick else [context.size] if context.size else SIZES:
        times[f"{count:,} names"] = at(context, count)
    picture.write(context.report.picture, "CPU time of an answer, microseconds: less is better", times)
    context.report.paragraph(f"The first lines of these tables as a picture: {context.report.picture}")


def at(context: Context, count: int) -> dict[str, float]:
    """Measures one size; returns the median time of each server for the picture."""
    title = f"{count:,} names"
    context.say(f"{title}: starting the servers")
    instances = data.spread(count)
    questions = data.mix(instances, min(1_000_000, max(50_000, 4 * count)), context.file(f"mix-{count}"))
    with contextlib.ExitStack() as stack:
        servers = authorities.start(context, stack, data.zone_of(instances, context.file(f"names-{count}.zone")))
        register(context, servers["regdns"], instances)
        chance = random.Random(3)
        authorities.compare(context, servers, [
            *((i.name, rrtype) for i in chance.sample(instances, 100) for rrtype in ("A", "SRV")),
            *((data.missing(instances, chance), "A") for _ in range(50))])
        context.say(f"{title}: every server answers every question once, unmeasured")
        total = sum(1 for _ in open(questions))
        for server in servers.values():
            answered = context.tools.dns_each_once(server, questions, total, *EDNS)
            if server.kind == "regdns":
                octets = round(answered["octets"] / answered["ok"])
        servers["C echo"] = stack.enter_context(peers.echo(context.starter, context.tools.binaries / "dnsecho", octets))
        variants = ways(context, count, instances, questions)
        bursts = rounds.measure(context, title, servers, variants)
        rounds.write_table(context, title, variants, bursts)
        write_prices(context, title, variants, bursts)
        return {name: Spread.of([rounds.cost(burst) for burst in of]).median for name, of in bursts[FEW].items()}


def ways(context: Context, count: int, instances, questions) -> list[Variant]:
    """How the servers are asked. Only the smallest size has the dearest form, questions without EDNS, as well."""
    heartbeats = data.write(context.file(f"heartbeats-{count}"), (i.heartbeat for i in instances[:OVER_HTTP]))

    def beating(rate: int):
        return lambda server: Heartbeats(context.tools, server, heartbeats, rate)
    over_echo = {"C echo": OVER_ECHO} if count == min(SIZES) else {}
    targets = {"Knot": SIZES.get(count, SIZES[min(SIZES)]), "NSD": OVER_NSD, **over_echo}
    # With a socket for each question the echo alone needs more than regdns may need over the others.
    variants = [Variant(FEW, questions, (*FEW_SOCKETS, *EDNS), targets=targets),
                Variant(OWN, questions, (*OWN_SOCKETS, *EDNS), targets=over_echo)]
    if count == min(SIZES):
        variants.append(
            Variant(f"{FEW}, without EDNS", questions, FEW_SOCKETS, ("regdns", "Knot", "NSD"), targets=targets))
    for rate, limits in ((1000, {"Knot": WITH_HEARTBEATS}), (10_000, {})):
        variants.append(Variant(f"{FEW}, {rate:,} heartbeats a second", questions, (*FEW_SOCKETS, *EDNS), ("regdns",),
                                beating(rate), limits, over=FEW))
    return variants


def write_prices(context: Context, title: str, variants: list[Variant], bursts: rounds.Bursts) -> None:
    """What an answer costs the DNS threads, and a heartbeat the others."""
    rows = []
    for variant in variants:
        own = bursts[variant.title]["regdns"]
        if variant.title == FEW or variant.beside:
            rows.append([variant.title, Spread.of([rounds.dns_cost(burst) for burst in own]),
                         Spread.of([price_beside(burst) for burst in own]) if variant.beside else ""])
    context.report.table(f"{title}: what regdns's threads spend, us", [
        "questions", "DNS threads, for each answer", "other threads, for each heartbeat"], rows)
