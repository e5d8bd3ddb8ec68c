"""A million registrations: octets for each, and seconds until they are back after a restart."""
import shutil
import time
from pathlib import Path

from . import data
from .context import Context
from .filling import register
from .process import BenchError, Server
from .report import Spread, Target

OCTETS = Target(limit=800, goal=700)
SECONDS = Target(limit=10, goal=10)
RESTARTS = 3


def size(context: Context) -> int:
    return 2000 if context.quick else 1_000_000


def kept(context: Context) -> Path:
    """A data directory with all of them: `memory` leaves its own to `restart`."""
    return context.file("million")


def memory(context: Context) -> None:
    """Section `memory`: growth of the resident set of a server that keeps them on disk as well."""
    count = size(context)
    instances = data.spread(count)
    shutil.rmtree(kept(context), ignore_errors=True)
    context.say(f"memory: {count:,} registrations over HTTP")
    with context.starter.regdns("--data-dir", str(kept(context))) as server:
        server.wait_until_it_answers(data.DOMAIN)
        server.quiet_cpu_ns()
        empty, sizes = server.rss_kib(), {}
        began = time.monotonic()
        register(context, server, instances, over_http=count)
        context.say(f"memory: {count / (time.monotonic() - began):,.0f} registrations a second")
        sizes["registered"] = at_rest(server)
        context.tools.dns_each_once(server, data.each_once(instances, context.file("each")), 2 * count, "-e", 1232)
        sizes["and each name asked for A and SRV"] = at_rest(server)
        services = sorted({f"{i.service}{tag}.{data.DOMAIN}" for i in instances for tag in ("", f".{i.tag}")})
        questions = data.write(context.file("services"), (
            f"{name} {rrtype} 0 1\n" for name in services for rrtype in ("A", "SRV")))
        context.tools.dns_each_once(server, questions, 2 * len(services), "-e", 1232, "-T")
        sizes[f"and each of the {len(services):,} service and service.tag names"] = at_rest(server)
    each = {stage: (size - empty) * 1024 / count for stage, size in sizes.items()}
    context.report.line("memory", count=count, empty_kib=empty, octets=each)
    context.report.table(
        f"Resident set for each of {count:,} registrations, octets (over HTTP, one tag, names of "
        f"{len(instances[0].name) + 1} octets)", ["after", "octets"],
        [[stage, f"{of:,.0f}"] for stage, of in each.items()])
    context.report.check(
        "memory per registration, everything included", Spread.of([max(each.values())]), OCTETS, " octets")


def at_rest(server: Server) -> int:
    server.quiet_cpu_ns(60)
    time.sleep(0.5)
    return server.rss_kib()


def restart(context: Context) -> None:
    """Section `restart`: from the start of the process until it says that it is ready and answers for the last one. The
    server has all CPUs, as after a real start."""
    count, folder, starter = size(context), str(kept(context)), context.starter.unpinned()
    last = data.spread(1, first=count - 1)[0]
    if not kept(context).exists():
        context.say(f"restart: {count:,} registrations, most of them in transactions")
        with context.starter.regdns("--data-dir", folder) as server:
            register(context, server, data.spread(count))
            server.quiet_cpu_ns(60)
    seconds, cpu = [], []
    for index in range(1 if context.quick else RESTARTS):
        context.say(f"restart: {index + 1} of {RESTARTS}")
        began = time.monotonic()
        with starter.regdns("--data-dir", folder, seconds=300) as server:
            if not server.ask(last.name, "A").answers:
                raise BenchError(f"{last.name} is not there after the restart")
            seconds.append(time.monotonic() - began)
            cpu.append(server.cpu_ns() / 1e9)
        context.report.line("restart", count=count, seconds=seconds[-1], cpu_seconds=cpu[-1])
    context.report.table(f"Restart with {count:,} registrations on disk", ["", "s"], [
        ["until it is ready", Spread.of(seconds)], ["CPU time until then", Spread.of(cpu)]])
    context.report.check(f"ready from disk with {count:,} registrations", Spread.of(seconds), SECONDS, " s")
