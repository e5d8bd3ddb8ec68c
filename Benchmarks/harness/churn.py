"""Questions while registrations change: what the DNS threads spend, and how long answers take."""
import contextlib
import random
import struct
from pathlib import Path

from . import data, h2, rounds
from .context import Context
from .filling import BATCH, TXN, changes, register
from .process import BenchError, Server, end
from .report import Spread, Target
from .rounds import EDNS, FEW_SOCKETS, Variant
from .service import WHOLE_OVER_UDP

RATES = (0, 100, 10_000)    # changes a second
OVER_QUIET = Target(limit=1.4, goal=1.2)
LATENCY_OVER_QUIET = Target(limit=2, goal=1.2)
SERVICES = (50, 1000)       # instances of the services whose whole answers are asked for
AT_RATE = 20_000            # questions a second, where the time until the answer is measured


class Changes:
    """Changes so many instances a second in etcd transactions, from its start to its end."""

    BESIDE = 7      # seconds that changes are prepared for, besides those that are measured

    def __init__(self, context: Context, server: Server, instances: list[data.Instance], rate: int):
        chance = random.Random()
        self.tools, self.server, self.rate, self.reached = context.tools, server, rate / BATCH, 0.0
        first = h2.opening() + h2.frame(h2.SETTINGS, h2.ACK, 0)
        # Prepared, since whoever makes them would take the CPU of the program that measures times of answers.
        with open(context.file("changes"), "wb") as file:
            for number in range(int((context.seconds + self.BESIDE) * self.rate) + 1):
                start = chance.randrange(len(instances) - BATCH)
                puts = changes(instances[start:start + BATCH], chance.randrange(1, 60_000))
                piece = (first if number == 0 else b"") + h2.request(2 * number + 1, TXN, puts)
                file.write(struct.pack("!I", len(piece)) + piece)
        self.pieces = Path(file.name)

    def __enter__(self):
        self.process = self.tools.start(
            "pacedsend", ["-p", self.server.etcd, "-q", self.pieces, "-r", self.rate], text=False)
        return self

    def __exit__(self, *_):
        self.process.terminate()
        try:
            received, errors = self.process.communicate(timeout=30)
        finally:
            end(self.process, [])
        if self.process.returncode:
            raise BenchError(f"changes: {errors.decode().strip() or self.process.returncode}")
        sent, seconds = errors.split()
        frames, _ = h2.split(received)
        done = {stream for kind, _, stream, payload in frames if kind == h2.DATA and len(payload) >= 5}
        if len(done) != int(sent):
            raise BenchError(f"{len(done)} of {int(sent)} transactions were carried out")
        self.reached = len(done) * BATCH / float(seconds)


def in_services(size: int, count: int, first: int) -> list[data.Instance]:
    """Instances in services of one size, in an order in which changes hit many services at once."""
    members = [member for start in range(first, first + count, size)
               for member in data.single_service(size, start, f"c{size}x{start}")]
    random.Random(9).shuffle(members)
    return members


def churn(context: Context) -> None:
    """Section `churn`."""
    count, members = (2000, 2000) if context.quick else (100_000, 20_000)
    instances = data.spread(count)
    questions = data.write(context.file("churn"), (
        f"{i.name} {rrtype} 0 1\n" for i in random.Random(5).choices(instances, k=200_000) for rrtype in ("A", "SRV")))

    def variant(what: str, asked, changing: list[data.Instance], rate: int, *options) -> Variant:
        beside = (lambda server: Changes(context, server, changing, rate)) if rate else None
        return Variant(f"{rate:,} changes a second, {what}", asked, (*FEW_SOCKETS, *EDNS, *options), beside=beside)
    forms = {"as fast as they are answered": (), f"{AT_RATE:,} questions a second": ("-r", AT_RATE)}
    variants = {(form, rate): variant(form, questions, instances, rate, *options)
                for form, options in forms.items() for rate in RATES}
    everything = list(instances)
    for size in SERVICES:
        changing = in_services(size, members, len(everything))
        everything += changing
        asked = data.write(context.file(f"churn-{size}"), (
            f"{service}.{data.DOMAIN} A 0 {min(size, WHOLE_OVER_UDP)}\n" for service in {i.service for i in changing}))
        form = f"services of {size:,} instances"
        variants |= {(form, rate): variant(form, asked, changing, rate) for rate in (min(RATES), max(RATES))}
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(context.starter.regdns())
        register(context, server, everything, over_http=0)
        context.tools.dns_each_once(server, questions, 400_000, *EDNS)
        bursts = rounds.measure(context, "churn", {"regdns": server}, list(variants.values()))
    rows = []
    for (form, rate), variant_ in variants.items():
        of, quiet = (bursts[variants[form, each].title]["regdns"] for each in (rate, 0))
        row = [variant_.title]
        # The time until the answer says something only where questions do not wait for each other.
        is_paced = bool(forms.get(form))
        for what, value, is_barred in (("CPU per answer, DNS threads", rounds.dns_cost, not is_paced),
                                       ("99th percentile", lambda burst: burst["p99_us"], is_paced)):
            ratio = Spread.ratio(*([value(burst) for burst in each] for each in (of, quiet)))
            row += [Spread.of([value(burst) for burst in of]), ratio if rate else ""]
            if rate and is_barred:
                about = "" if form in forms else f", {form}"
                context.report.check(f"{what} under {rate:,} changes a second over none{about}", ratio,
                                     LATENCY_OVER_QUIET if is_paced else OVER_QUIET)
        rows.append([*row, Spread.of([rounds.price_beside(burst) for burst in of]) if rate else ""])
    context.report.table(
        f"{len(instances):,} names that change, and services whose instances do, us",
        ["questions", "DNS threads, for each answer", "over none", "99th percentile", "over none",
         "other threads, for each change"], rows)
