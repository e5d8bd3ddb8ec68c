"""Section `transfer`: how the time of a zone transfer grows with the zone, and query latency during it."""
import random
import signal
import socket
import struct
import time
from collections import defaultdict
from collections.abc import Callable
from pathlib import Path

from . import data, wire
from .context import Context
from .filling import register
from .process import BenchError, Server, end
from .report import ZERO, Spread, Target
from .rounds import EDNS

MAX_ROUNDS = 3
# CPU time per record for a zone ten times as large. Quadratic time gives 10, and CPU cache misses somewhat over 1.
MAX_GROWTH = Target(limit=2, goal=2)
MAX_LATENCY_MS = Target(limit=10, goal=10)
QUERIES_PER_SECOND = 5000
WARM_UP_SECONDS = 0.2
TIMEOUT_SECONDS = 120
# A and SRV at the instance's own name, and again at the name of its service.
RECORDS_PER_INSTANCE = 4
AXFR = 252
PHASES = ("building", "transfer")

Samples = dict[str, list[float]]


def transfer(context: Context) -> None:
    """Section `transfer`."""
    large = 4000 if context.quick else 1_000_000
    sizes = (large // 10, large)
    samples: dict[tuple[int, str], Samples] = defaultdict(lambda: defaultdict(list))
    rounds = min(context.rounds, MAX_ROUNDS)
    for index in range(rounds):
        context.say(f"transfer: round {index + 1} of {rounds}")
        for size in sizes:
            for phase, sample in measure(context, size).items():
                context.report.line("transfer", records=size, phase=phase, round=index, **sample)
                for key, value in sample.items():
                    samples[size, phase][key].append(value)
    columns = {"seconds": "seconds", "cpu_us": "CPU time per record, us", "bytes": "added resident bytes per record",
               "p99_ms": "99th percentile latency, ms", "max_ms": "slowest response, ms", "lost": "lost queries"}
    context.report.table(
        f"Zone transfers at {QUERIES_PER_SECOND:,} queries per second", ["records", "phase", *columns.values()],
        [[f"{size:,}", phase, *(Spread.of(of[key]) for key in columns)] for (size, phase), of in samples.items()])
    for phase in PHASES:
        title, own = f"transfer of {large:,} records, {phase}", samples[large, phase]
        growth = Spread.ratio(own["cpu_us"], samples[sizes[0], phase]["cpu_us"])
        context.report.check(f"{title}: CPU per record over that with {sizes[0]:,}", growth, MAX_GROWTH)
        context.report.check(f"{title}: 99th percentile query latency", Spread.of(own["p99_ms"]), MAX_LATENCY_MS, " ms")
        context.report.check(f"{title}: lost queries in all rounds", Spread.of([sum(own["lost"])]), ZERO)


def measure(context: Context, size: int) -> dict[str, dict[str, float]]:
    """Returns a sample of each phase, for a zone of at least `size` records."""
    instances = [data.Instance(k, f"s{k // 10:05d}", None) for k in range(size // RECORDS_PER_INSTANCE)]
    queries = data.write(context.file("transfer-queries"), (
        f"{i.name} A 0 1 {i.address}\n" for i in random.Random(3).choices(instances, k=2000)))
    settings = data.write(context.file("transfer.yaml"), ["# Transfers are off.\n"])
    with context.starter.regdns("--config", str(settings)) as server:
        register(context, server, instances, over_http=0)

        def build() -> None:
            data.write(settings, ["transfer: [127.0.0.1/32]\n"])
            server.process.send_signal(signal.SIGHUP)
            deadline = time.monotonic() + TIMEOUT_SECONDS
            while not axfr(server, is_complete=False):
                if time.monotonic() > deadline:
                    raise BenchError(f"regdns has not begun a transfer within {TIMEOUT_SECONDS} s")
                time.sleep(0.01)

        def receive() -> None:
            if (count := axfr(server)) < size:
                raise BenchError(f"the transfer has {count} records instead of at least {size}")

        return {phase: under_load(context, server, queries, size, action)
                for phase, action in zip(PHASES, (build, receive), strict=True)}


def under_load(context: Context, server: Server, queries: Path, size: int,
               action: Callable[[], None]) -> dict[str, float]:
    """Runs `action` while queries arrive at a fixed rate. The CPU time excludes that of the UDP threads."""
    cpu_before, memory_before = server.quiet_cpu_ns() - udp_cpu_ns(server), server.rss_kib()
    process = context.tools.start_dns(
        server, queries, "-d", TIMEOUT_SECONDS + 30, "-r", QUERIES_PER_SECOND, "-W", WARM_UP_SECONDS, "-D", *EDNS)
    try:
        time.sleep(WARM_UP_SECONDS + 0.01)
        started = time.monotonic()
        action()
        seconds = time.monotonic() - started
        during = context.tools.stop_dns(server, process)
    finally:
        end(process, [])
    cpu = server.cpu_ns() - udp_cpu_ns(server) - cpu_before
    return {"seconds": seconds, "cpu_us": cpu / 1000 / size, "bytes": (server.rss_kib() - memory_before) * 1024 / size,
            "p99_ms": during["p99_us"] / 1000, "max_ms": during["max_us"] / 1000, "lost": during["lost"]}


def udp_cpu_ns(server: Server) -> int:
    tasks = Path(f"/proc/{server.process.pid}/task").iterdir()
    return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks
               if (task / "comm").read_text().startswith("dns-udp"))


def axfr(server: Server, is_complete: bool = True) -> int:
    """Returns the number of records received, or 0 if the server does not transfer the zone yet. Unless
    `is_complete`, it reads only the first message. Parsing the records would take longer than the transfer."""
    query = struct.pack(">6H", 1, 0, 1, 0, 0, 0) + wire.encoded(data.DOMAIN) + struct.pack(">HH", AXFR, 1)
    count, serial_and_timers = 0, b""
    with socket.create_connection(("127.0.0.1", server.dns), TIMEOUT_SECONDS) as connection:
        connection.sendall(struct.pack(">H", len(query)) + query)
        with connection.makefile("rb") as stream:
            while len(prefix := stream.read(2)) == 2:
                message = stream.read(int.from_bytes(prefix, "big"))
                if message[3] & 15:
                    return 0
                count += int.from_bytes(message[6:8], "big")
                serial_and_timers = serial_and_timers or first_soa_tail(message)
                # The transfer ends with the same SOA record that it begins with.
                if not is_complete or (count > 1 and message.endswith(serial_and_timers)):
                    return count
    return 0


def first_soa_tail(message: bytes) -> bytes:
    """Returns the serial and the timers of the SOA record that follows the question section."""
    record = wire.read_name(message, 12)[1] + 4
    length_offset = wire.read_name(message, record)[1] + 8
    record_end = length_offset + 2 + int.from_bytes(message[length_offset:length_offset + 2], "big")
    return message[record_end - 20:record_end]
