"""A fresh node that takes over 100,000 entries, beside the sync of a replica of redis with as many keys."""
import contextlib
import os
import random
import time
import urllib.request
from pathlib import Path

from . import data
from .agents import KEY
from .context import Context
from .filling import register
from .process import BenchError, Server, free_port
from .redis import Redis
from .report import Spread, Target
from .starter import Starter

TICKS = os.sysconf("SC_CLK_TCK")
OVER_REDIS = Target(limit=3.4, goal=2)


def fresh(context: Context) -> None:
    """Section `fresh`."""
    count = 2000 if context.quick else 100_000
    # Not pinned: both sides of a sync have work at the same time.
    starter = context.starter.unpinned()
    instances, port = data.spread(count), free_port()
    lines: dict[str, list[dict]] = {"regdns": [], "redis": []}
    with contextlib.ExitStack() as stack:
        context.say(f"fresh: {count:,} entries for regdns and for redis")
        giver = stack.enter_context(starter.regdns(
            "--node", "giver", "--gossip", f"127.0.0.1:{port}", "--gossip-key", KEY))
        register(context, giver, instances)
        source = stack.enter_context(Redis(starter.directory))
        source.fill(instances)
        for index in range(context.rounds):
            context.say(f"fresh: round {index + 1} of {context.rounds}")
            for side in ("regdns", "redis") if index % 2 else ("redis", "regdns"):
                line = (take_over(starter, giver, port, f"taker{index}", instances) if side == "regdns"
                        else replicate(starter, source, count))
                lines[side].append(line)
                context.report.line("fresh", side=side, round=index, count=count, **line)
    rows = []
    for field, what in (("wall", "s from the start of the process until it is ready"),
                        ("giver", "CPU s of the node that has them"), ("taker", "CPU s of the fresh node")):
        values = {side: [line[field] for line in of] for side, of in lines.items()}
        ratio = Spread.ratio(values["regdns"], [max(value, 1 / TICKS) for value in values["redis"]])
        rows.append([what, Spread.of(values["regdns"]), Spread.of(values["redis"]), ratio])
        if field == "wall":
            context.report.check(f"a fresh node with {count:,} entries over a replica of redis", ratio, OVER_REDIS)
    context.report.table(
        f"A fresh node takes over {count:,} entries", ["", "regdns", "redis replica", "over redis"], rows)


def stat_seconds(pid: int) -> float:
    """CPU seconds of a process and of its ended children."""
    fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return sum(map(int, fields[11:15])) / TICKS


def settled(*pids: int) -> list[float]:
    """The CPU seconds of processes that have come to rest: less than a hundredth of a CPU over half a second."""
    limit, before = time.monotonic() + 60, [stat_seconds(pid) for pid in pids]
    while time.monotonic() < limit:
        time.sleep(0.5)
        now = [stat_seconds(pid) for pid in pids]
        if all(new - old <= 1 / TICKS for new, old in zip(now, before)):
            return now
        before = now
    raise BenchError("no rest within a minute")


def take_over(starter: Starter, giver: Server, port: int, name: str, instances: list[data.Instance]) -> dict:
    """One fresh node of regdns: ready when /readyz says so, which takes two looks at the cluster."""
    before = settled(giver.process.pid)[0]
    began = time.monotonic()
    with starter.regdns("--node", name, "--gossip", "127.0.0.1:0", "--gossip-key", KEY,
                        "--join", f"127.0.0.1:{port}") as taker:
        until_ready(taker)
        wall = time.monotonic() - began
        # All of it is there, in the form that counts.
        for instance in [instances[0], instances[-1], *random.sample(instances, 1000)]:
            if not taker.ask(instance.name, "A").answers:
                raise BenchError(f"the fresh node does not know {instance.name}")
        giver_after, taker_after = settled(giver.process.pid, taker.process.pid)
        return {"wall": wall, "giver": giver_after - before, "taker": taker_after}


def until_ready(server: Server, seconds: float = 120) -> None:
    limit = time.monotonic() + seconds
    while time.monotonic() < limit:
        server.check()
        with contextlib.suppress(OSError):
            with urllib.request.urlopen(f"http://127.0.0.1:{server.http}/readyz", timeout=5) as answer:
                if answer.status == 200:
                    return
        time.sleep(0.005)
    raise BenchError(f"the fresh node is not ready within {seconds} s")


def replicate(starter: Starter, source: Redis, count: int) -> dict:
    """One replica of redis: ready when its link is up and it has as many keys."""
    before = settled(source.process.pid)[0]
    began = time.monotonic()
    with Redis(starter.directory, "--replicaof", "127.0.0.1", str(source.port)) as taker:
        while "master_link_status:up" not in taker.ask("INFO", "replication") or int(taker.ask("DBSIZE")) != count:
            if time.monotonic() - began > 120:
                raise BenchError("the replica of redis is not in sync within two minutes")
            time.sleep(0.005)
        wall = time.monotonic() - began
        giver_after, taker_after = settled(source.process.pid, taker.process.pid)
        return {"wall": wall, "giver": giver_after - before, "taker": taker_after}
