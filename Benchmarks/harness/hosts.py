"""Section `hosts`: the load time and memory of a large hosts file, and latency during a reload, next to dnsmasq."""
import contextlib
import ipaddress
import os
import random
import signal
import time
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

from . import data, peers, upstream, wire
from .context import Context
from .process import BenchError, Server, end
from .report import ZERO, Spread, Target
from .rounds import EDNS

SERVERS = ("regdns", "dnsmasq")
MAX_ROUNDS = 3
MAX_BYTES_PER_NAME = Target(limit=100, goal=100)
# CPU time per name for a file ten times as large. Quadratic loading gives 10, and CPU cache misses somewhat over 1.
MAX_GROWTH = Target(limit=2, goal=2)
MAX_ADDED_LATENCY_MS = Target(limit=2, goal=2)
QUERIES_PER_SECOND = 5000
WARM_UP_SECONDS = 0.2
# The last name of every file. Its address changes with each version, which shows when the whole file is loaded.
MARKER = "version.bench.example"
SAMPLE_SIZE = 2000

Samples = dict[str, list[float]]


@dataclass(frozen=True)
class HostsFile:
    """A file of `names` names. A blocklist maps 99 % of them to 0.0.0.0; otherwise each has its own address."""

    names: int
    is_blocklist: bool = True

    def __str__(self) -> str:
        return f"{'blocklist of ' if self.is_blocklist else 'distinct addresses for '}{self.names:,} names"

    def entry(self, number: int) -> tuple[str, str]:
        """Returns an address and a name of 27 characters."""
        address = "0.0.0.0" if self.is_blocklist and number % 100 else upstream.address(number)
        return address, f"ads{number:07d}.d{number * 7919 % 10_000_000:07d}.example"

    def text(self) -> str:
        return "".join("{} {}\n".format(*self.entry(number)) for number in range(self.names))

    def queries(self, path: Path) -> Path:
        """Writes queries for a sample of the names, with the addresses that the responses must contain."""
        entries = map(self.entry, random.Random(3).choices(range(self.names), k=SAMPLE_SIZE))
        return data.write(path, (f"{name} A 0 1 {address}\n" for address, name in entries))


def hosts(context: Context) -> None:
    """Section `hosts`."""
    count = 100_000 if context.quick else 1_000_000
    baseline, small, large = HostsFile(1), HostsFile(count // 10), HostsFile(count)
    distinct = HostsFile(count, is_blocklist=False)
    texts = {file: file.text() for file in (baseline, small, large, distinct)}
    path = context.file("hosts")
    loads: dict[tuple[str, HostsFile], Samples] = defaultdict(lambda: defaultdict(list))
    reloads: dict[str, Samples] = {name: defaultdict(list) for name in SERVERS}
    rounds = min(context.rounds, MAX_ROUNDS)
    for index in range(rounds):
        context.say(f"hosts: round {index + 1} of {rounds}")
        # dnsmasq needs many seconds for each load and reload, so it takes part in the first round only.
        for name in SERVERS[:1] if index else SERVERS:
            base: dict[str, float] = {}
            # dnsmasq's load time grows with the square of the number of distinct addresses.
            for file in (baseline, small, large, distinct) if name == "regdns" else (baseline, small, large):
                write(path, texts[file], version=1)
                with start(context, name, path) as server:
                    usage = load(context, server, file)
                    if file == baseline:
                        base = usage
                        continue
                    sample = {key: (value - base[key]) / file.names for key, value in usage.items()}
                    record(context, "hosts load", name, file, sample, loads[name, file])
                    if file == large:
                        sample = reload(context, server, file, texts[file], path)
                        for key in ("bytes", "peak_bytes"):
                            sample[key] = (sample[key] - base[key]) / file.names
                        record(context, "hosts reload", name, file, sample, reloads[name])
    write_loads(context, loads, small, large)
    write_reloads(context, reloads, large)


def record(context: Context, kind: str, name: str, file: HostsFile, sample: dict[str, float], to: Samples) -> None:
    context.report.line(kind, server=name, file=str(file), **sample)
    for key, value in sample.items():
        to[key].append(value)


def write(path: Path, text: str, version: int) -> None:
    data.write(path, [text, f"192.0.2.{version} {MARKER}\n"])


def start(context: Context, name: str, path: Path) -> Server:
    if name == "regdns":
        return context.starter.regdns("--hosts", str(path))
    return peers.dnsmasq(context.starter, hosts=path)


def wait_for_version(server: Server, version: int) -> None:
    expected = {ipaddress.IPv4Address(f"192.0.2.{version}").packed}
    deadline = time.monotonic() + 120
    while time.monotonic() < deadline:
        server.check()
        with contextlib.suppress(OSError):
            if {answer.data for answer in wire.ask(server.dns, MARKER, "A", timeout=0.2).answers} == expected:
                return
        time.sleep(0.02)
    raise BenchError(f"{server.kind} has not loaded version {version} of the hosts file within 120 s")


def memory(server: Server) -> dict[str, float]:
    return {"bytes": server.rss_kib() * 1024, "peak_bytes": server.rss_kib("VmHWM") * 1024}


def load(context: Context, server: Server, file: HostsFile) -> dict[str, float]:
    """Returns the CPU time until the server has loaded the file and is idle, and its memory after some queries."""
    wait_for_version(server, 1)
    microseconds = server.quiet_cpu_ns() / 1000
    context.tools.dns_each_once(server, file.queries(context.file("hosts-queries")), SAMPLE_SIZE, "-c", 1, "-w", 8)
    return {"cpu_us": microseconds, **memory(server)}


def reload(context: Context, server: Server, file: HostsFile, text: str, path: Path) -> dict[str, float]:
    """Queries at a fixed rate, first undisturbed and then from SIGHUP until the new file is served."""
    queries = file.queries(context.file("hosts-queries"))
    options = ("-r", QUERIES_PER_SECOND, "-W", WARM_UP_SECONDS, "-D", *EDNS)
    replacement = context.file("hosts-replacement")
    write(replacement, text, version=2)
    before = context.tools.dns(server, queries, *options, seconds=context.seconds)
    process = context.tools.start_dns(server, queries, "-d", 150, *options)
    try:
        time.sleep(WARM_UP_SECONDS + 0.05)
        started = time.monotonic()
        os.replace(replacement, path)
        server.process.send_signal(signal.SIGHUP)
        wait_for_version(server, 2)
        seconds = time.monotonic() - started
        # Include the release of the old table.
        time.sleep(0.05)
        during = context.tools.stop_dns(server, process)
    finally:
        end(process, [])
    server.quiet_cpu_ns()
    return {"seconds": seconds, "p99_before_ms": before["p99_us"] / 1000, "p99_ms": during["p99_us"] / 1000,
            "max_ms": during["max_us"] / 1000, "lost": during["lost"], **memory(server)}


def write_loads(context: Context, loads: dict[tuple[str, HostsFile], Samples], small: HostsFile,
                large: HostsFile) -> None:
    rows = []
    for (name, file), samples in loads.items():
        peer = loads.get(("dnsmasq", file)) if name == "regdns" else None
        rows.append([file, name, Spread.of(samples["cpu_us"]),
                     Spread.ratio(samples["cpu_us"][:1], peer["cpu_us"]) if peer else "",
                     Spread.of(samples["bytes"]), Spread.of(samples["peak_bytes"])])
        if name == "regdns" and file != small:
            context.report.check(f"hosts, {file}: memory per name", Spread.of(samples["bytes"]), MAX_BYTES_PER_NAME,
                                 " bytes")
    context.report.table("Loading a hosts file, per name",
                         ["file", "server", "CPU time, us", "over dnsmasq", "resident bytes", "peak bytes"], rows)
    growth = Spread.ratio(loads["regdns", large]["cpu_us"], loads["regdns", small]["cpu_us"])
    if growth.median <= 0 and not context.quick:
        raise BenchError(f"loading the {small} took less CPU time than the variation of regdns's start")
    context.report.check(f"hosts, {large}: CPU per name over that with {small.names:,}", growth, MAX_GROWTH)


def write_reloads(context: Context, reloads: dict[str, Samples], file: HostsFile) -> None:
    columns = {"seconds": "seconds", "p99_before_ms": "99th percentile before, ms",
               "p99_ms": "99th percentile during, ms", "max_ms": "slowest response, ms", "lost": "lost queries",
               "bytes": "resident bytes per name", "peak_bytes": "peak bytes per name"}
    context.report.table(
        f"Reloading a {file} at {QUERIES_PER_SECOND:,} queries per second", ["server", *columns.values()],
        [[name, *(Spread.of(samples[key]) for key in columns)] for name, samples in reloads.items()])
    own = reloads["regdns"]
    added = [max(0, during - before) for during, before in zip(own["p99_ms"], own["p99_before_ms"], strict=True)]
    context.report.check("hosts reload: increase of the 99th percentile latency", Spread.of(added),
                         MAX_ADDED_LATENCY_MS, " ms")
    context.report.check("hosts reload: lost queries in all rounds", Spread.of([sum(own["lost"])]), ZERO)
    context.report.check("hosts reload: memory per name afterwards", Spread.of(own["bytes"]), MAX_BYTES_PER_NAME,
                         " bytes")
