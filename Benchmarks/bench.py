#!/usr/bin/env python3
"""Measures regdns beside the programs of its fields. README.md in this folder says what and how to read it."""
import argparse
import os
import platform
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import traceback
from pathlib import Path

sys.dont_write_bytecode = True
from harness import load  # noqa: E402
from harness.alternatives import alternatives  # noqa: E402
from harness.apply import apply  # noqa: E402
from harness.cachemiss import cachemiss  # noqa: E402
from harness.checks import checks  # noqa: E402
from harness.churn import churn  # noqa: E402
from harness.context import Context  # noqa: E402
from harness.deployment import WORKLOADS as DEPLOYMENT_WORKLOADS, deployment  # noqa: E402
from harness.discovery import WORKLOADS as DISCOVERY_WORKLOADS, discovery  # noqa: E402
from harness.dnssec import dnssec  # noqa: E402
from harness.encrypted import encrypted  # noqa: E402
from harness.etcd import etcd  # noqa: E402
from harness.eureka import eureka  # noqa: E402
from harness.fleet import WORKLOADS as FLEET_WORKLOADS, fleet  # noqa: E402
from harness.forward import forward  # noqa: E402
from harness.fresh import fresh  # noqa: E402
from harness.gossip import gossip  # noqa: E402
from harness.growth import growth  # noqa: E402
from harness.heartbeats import heartbeats  # noqa: E402
from harness.hosts import hosts  # noqa: E402
from harness.kubernetes import kubernetes  # noqa: E402
from harness.load import Tools  # noqa: E402
from harness.locality import locality  # noqa: E402
from harness.million import memory, restart  # noqa: E402
from harness.missing import missing  # noqa: E402
from harness.outage import outage  # noqa: E402
from harness.names import SIZES, names  # noqa: E402
from harness.policy import policy  # noqa: E402
from harness.process import BenchError, cpu_plan  # noqa: E402
from harness.report import Report  # noqa: E402
from harness.service import service  # noqa: E402
from harness.sites import sites  # noqa: E402
from harness.starter import Starter  # noqa: E402
from harness.tcp import tcp  # noqa: E402
from harness.transfer import transfer  # noqa: E402
from harness.history import history  # noqa: E402
from harness.writes import writes  # noqa: E402
from harness.xdp import xdp  # noqa: E402
from harness.zones import zones  # noqa: E402

ROOT = Path(__file__).resolve().parent.parent
SECTIONS = {section.__name__: section for section in (
    alternatives, names, service, policy, locality, sites, missing, tcp, forward, cachemiss, outage, encrypted, hosts,
    dnssec, transfer, churn, heartbeats, etcd, writes, history, apply,
    eureka, discovery, deployment, fleet, memory, restart, fresh, zones, checks, growth, gossip,
    xdp, kubernetes)}
WORKLOADS = {"discovery": DISCOVERY_WORKLOADS, "deployment": DEPLOYMENT_WORKLOADS, "fleet": FLEET_WORKLOADS}
# Without them a run takes about half an hour, and needs no root.
ON_DEMAND = {"growth", "gossip", "xdp", "kubernetes"}


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="bench", description=__doc__)
    parser.add_argument("section", nargs="*", metavar="SECTION",
                        help=f"any of {', '.join(SECTIONS)}; by default all but {', '.join(sorted(ON_DEMAND))}")
    parser.add_argument("--quick", action="store_true", help="one small round, to see that the harness works")
    parser.add_argument("--rounds", type=int, default=5, help="interleaved rounds (default 5)")
    parser.add_argument("--size", type=int, choices=SIZES, help="section names: only with so many (default all)")
    parser.add_argument("--workload", action="append", default=[],
                        choices=DISCOVERY_WORKLOADS | DEPLOYMENT_WORKLOADS | FLEET_WORKLOADS,
                        help="sections discovery, deployment and fleet: only this workload; repeat for more "
                             "(default all)")
    parser.add_argument("--no-peers", action="store_true", help="sections discovery and fleet: skip Consul and nginx")
    parser.add_argument("--baseline", metavar="BINARY",
                        help="sections discovery and deployment: an older regdns to compare with")
    parser.add_argument("--seconds", type=float, default=0.8, help="measured part of a burst (default 0.8)")
    parser.add_argument("--limit", type=int, default=60, help="the run ends after so many minutes (default 60)")
    parser.add_argument("--regdns", default=os.environ.get("REGDNS"), help="the binary (default $REGDNS)")
    parser.add_argument("--regdns-option", action="append", default=[], metavar="OPTION",
                        help="passed on to regdns serve; repeat for more, as in --regdns-option=--round-robin=false")
    parser.add_argument("--results", type=Path, default=ROOT / "bench-results", help="folder for what was measured")
    parser.add_argument("--keep", action="store_true", help="keep configurations, zones and logs of the servers")
    options = parser.parse_args()
    unknown = set(options.section) - SECTIONS.keys()
    if unknown:
        parser.error(f"no section {', '.join(sorted(unknown))}; there are {', '.join(SECTIONS)}")
    for section, workloads in WORKLOADS.items():
        if section in options.section and options.workload and workloads.keys().isdisjoint(options.workload):
            parser.error(f"--workload: the workloads of section {section} are {', '.join(workloads)}")
    if options.rounds < 1 or options.seconds < 0.2:
        parser.error("at least one round of 0.2 seconds")
    if not options.regdns or not os.access(options.regdns, os.X_OK):
        parser.error("no regdns binary: set REGDNS or --regdns, or run scripts/bench.sh, which builds one")
    if options.baseline and not os.access(options.baseline, os.X_OK):
        parser.error(f"--baseline: {options.baseline} is not an executable")
    return options


def first_line(*command: str) -> str:
    try:
        done = subprocess.run(command, capture_output=True, text=True, timeout=10)
        return (done.stdout + done.stderr).strip().split("\n")[0]
    except (OSError, subprocess.TimeoutExpired) as error:
        return f"unknown: {error}"


def machine(options: argparse.Namespace, cpus) -> dict:
    """What the figures depend on besides the programs."""
    models = [line.split(":")[1].strip() for line in Path("/proc/cpuinfo").read_text().splitlines()
              if line.startswith(("model name", "Model"))]
    memory_kib = int(Path("/proc/meminfo").read_text().split()[1])
    return {
        "command": " ".join([f"REGDNS={options.regdns}", *sys.argv]),
        "cpu": f"{os.cpu_count()} x {models[0] if models else platform.machine()}",
        "servers and load tools": "not pinned" if cpus[0] is None else f"pinned to CPU {cpus[0]} and CPU {cpus[1]}",
        "memory": f"{memory_kib / 2**20:.1f} GiB",
        "kernel": platform.release(),
        "load average at the start": " ".join(f"{load:.1f}" for load in os.getloadavg()),
        "regdns": first_line(options.regdns, "--version"),
        "source tree": first_line("git", "-C", str(ROOT), "describe", "--always", "--dirty"),
        "knot": first_line("knotd", "-V"),
        "nsd": first_line("nsd", "-v"),
        "consul": first_line("consul", "version") if shutil.which("consul") else "not on PATH",
        "coredns": first_line("coredns", "-version") if shutil.which("coredns") else "not on PATH",
        "etcd": first_line("etcd", "--version"),
        "nginx": first_line("nginx", "-v"),
        "unbound": first_line("unbound", "-V"),
        "dnsmasq": first_line("dnsmasq", "-v"),
        "redis": first_line("redis-server", "-v"),
        "compiler of the load tools": first_line(os.environ.get("CC", "gcc"), "--version"),
    }


def cpu_ticks() -> list[int]:
    """The machine's time so far: user, nice, system, idle, iowait, irq, softirq, steal."""
    return [int(field) for field in Path("/proc/stat").read_text().split("\n")[0].split()[1:9]]


def overrun(*_) -> None:
    raise BenchError("the time limit of the run was reached")


def interrupted(*_) -> None:
    raise KeyboardInterrupt


def run(options: argparse.Namespace, report: Report, directory: Path, cpus) -> None:
    binaries = ROOT / ".build" / "bench"
    load.build(binaries)
    context = Context(
        starter=Starter(directory, options.regdns, options.regdns_option, cpus[0]), tools=Tools(binaries, cpus[1]),
        report=report, directory=directory, rounds=1 if options.quick else options.rounds,
        seconds=min(options.seconds, 0.3) if options.quick else options.seconds, quick=options.quick, size=options.size,
        workloads=options.workload, with_peers=not options.no_peers, baseline=options.baseline)
    chosen = options.section or [name for name in SECTIONS if name not in ON_DEMAND]
    # The section kubernetes moves this process into a private network namespace, so it runs last.
    for name in sorted(chosen, key=lambda name: name == "kubernetes"):
        began = time.monotonic()
        try:
            SECTIONS[name](context)
        except BenchError as error:
            report.failed(name, str(error))
            if "time limit" in str(error):
                return
        except Exception:
            report.failed(name, traceback.format_exc())
        context.say(f"{name}: {time.monotonic() - began:.0f} s")


def main() -> int:
    options = arguments()
    cpus = cpu_plan()
    report = Report(options.results, options.quick)
    facts, before = machine(options, cpus), cpu_ticks()
    report.line("run", **facts)
    report.paragraph("\n".join(["# Measurements of regdns", "", *(f"- {key}: {facts[key]}" for key in facts)]))
    signal.signal(signal.SIGALRM, overrun)
    signal.signal(signal.SIGTERM, interrupted)
    signal.alarm(options.limit * 60)
    # Short, since Knot makes a socket below it and the length of such a path is bounded.
    directory = Path(tempfile.mkdtemp(prefix="regdns-bench-"))
    try:
        run(options, report, directory, cpus)
    except KeyboardInterrupt:
        report.failed("run", "interrupted")
    except BenchError as error:
        report.failed("run", str(error))
    finally:
        signal.alarm(0)
        if options.keep:
            report.paragraph(f"Kept: {directory}")
        else:
            shutil.rmtree(directory, ignore_errors=True)
    spent = [after - start for start, after in zip(before, cpu_ticks())]
    report.paragraph(f"Over the whole run the machine was {100 * (1 - spent[3] / max(1, sum(spent))):.0f} % busy, and "
                     f"{100 * spent[7] / max(1, sum(spent)):.1f} % of its time went to other guests (steal).")
    return report.finish()


if __name__ == "__main__":
    sys.exit(main())
