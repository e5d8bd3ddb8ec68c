"""How the CPU time of `regdns apply` depends on the number of instances."""

import json
import os
import resource
import subprocess
from pathlib import Path

from .context import Context
from .process import BenchError, Server
from .report import Spread, Target

TARGET = Target(limit=16, goal=12)
INSTANCES_PER_SERVICE = 20
INSTANCES_PER_FILE = 100
# The title of each run, and the count of its result that must cover all entries.
RUNS = {"first run": "created", "unchanged run": "unchanged"}


def apply(context: Context) -> None:
    """Section `apply`."""
    small, large = sizes = (100, 1_000) if context.quick else (500, 5_000)
    folders = {size: write_catalog(context.file(f"apply-{size}"), size) for size in sizes}
    costs: dict[tuple[str, int], list[dict[str, float]]] = {(run, size): [] for run in RUNS for size in sizes}
    for index in range(context.rounds):
        context.say(f"apply: round {index + 1} of {context.rounds}")
        for size in sizes if index % 2 else reversed(sizes):
            with context.starter.regdns("--data-dir", str(context.starter.room("apply-data"))) as server:
                for run, outcome in RUNS.items():
                    cpu_ms = measure(context, server, folders[size], outcome, size)
                    costs[run, size].append(cpu_ms)
                    context.report.line("apply", run=run, size=size, round=index, cpu_ms=cpu_ms)
    rows = []
    for run in RUNS:
        for part in ("client", "server", "both"):
            few, many = ([cost[part] for cost in costs[run, size]] for size in sizes)
            ratio = Spread.ratio(many, few)
            rows.append([run, part, Spread.of(few), Spread.of(many), ratio])
            if part == "both":
                context.report.check(f"apply, {run}: CPU time of {large:,} instances over {small:,}", ratio, TARGET)
    head = ["", "process", f"{small:,} instances", f"{large:,} instances", "ratio"]
    context.report.table("CPU time of regdns apply, ms", head, rows)


def service_name(number: int) -> str:
    return f"service-{number // INSTANCES_PER_SERVICE:04d}"


def instance(number: int) -> str:
    """Returns an entry as people write it. Its only check is a TTL check, so the server never probes its address."""
    lines = [
        f"- service_name: {service_name(number)}",
        f"  endpoint: 10.1.{number // 250}.{number % 250 + 1}:8080",
        f"  tags: [production, v{number % 3 + 1}]",
        f"  weight: {10 * (number % 4 + 1)}",
        f"  locality: eu-west/zone-{number % 3}",
        f"  metadata: {{team: team-{number // INSTANCES_PER_FILE}, rack: r{number % 40}}}",
    ]
    if number % 10 == 0:
        lines += ["  checks:", "  - {type: ttl, ttl: 1h}"]
    return "\n".join(lines) + "\n"


def write_catalog(folder: Path, size: int) -> Path:
    folder.mkdir()
    for first in range(0, size, INSTANCES_PER_FILE):
        numbers = range(first, first + INSTANCES_PER_FILE)
        policies = [f"- {{service: {service_name(n)}, weighted: true}}\n" for n in numbers[::INSTANCES_PER_SERVICE]]
        text = "".join(["instances:\n", *map(instance, numbers), "policies:\n", *policies])
        (folder / f"team-{first // INSTANCES_PER_FILE}.yaml").write_text(text)
    return folder


def children_cpu_ms() -> float:
    """The CPU time of the child processes that have exited, which excludes the running server."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return 1_000 * (usage.ru_utime + usage.ru_stime)


def measure(context: Context, server: Server, folder: Path, outcome: str, size: int) -> dict[str, float]:
    """Returns the CPU time of the client, and that of the server until it is idle again, in milliseconds."""
    command = [str(context.starter.regdns_binary), "apply", str(folder), "--managed-by", "bench", "--prune"]
    command += ["--server", f"http://127.0.0.1:{server.http}", "--output", "json"]
    # A token or a namespace in the environment is meant for another server.
    environment = {name: value for name, value in os.environ.items() if not name.startswith("REGDNS_")}
    server_before, client_before = server.quiet_cpu_ns(), children_cpu_ms()
    done = subprocess.run(command, capture_output=True, text=True, timeout=600, env=environment)
    client_ms = children_cpu_ms() - client_before
    server_ms = (server.quiet_cpu_ns(60) - server_before) / 1e6
    if done.returncode != 0:
        raise BenchError(f"regdns apply exited with status {done.returncode}: {done.stderr[-500:]}")
    found, expected = json.loads(done.stdout)[outcome], size + size // INSTANCES_PER_SERVICE
    if found != expected:
        raise BenchError(f"regdns apply reports {found} entries as {outcome} instead of {expected}")
    return {"client": client_ms, "server": server_ms, "both": client_ms + server_ms}
