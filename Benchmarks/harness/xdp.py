"""Section `xdp`: the CPU time of a query through AF_XDP (`--dns-xdp`), next to Knot's XDP mode and ordinary sockets.

Clients are in another network namespace, and each server has its own veth pair to them. Needs root.
"""
import contextlib
import os
import re
import resource
import subprocess
import sys
from pathlib import Path

from . import data
from .context import Context
from .load import Tools
from .peers import knot
from .process import BenchError, Server, free_port
from .report import Spread, Target
from .rounds import EDNS, FEW_SOCKETS, OWN_SOCKETS

sys.path.append(str(Path(__file__).parents[2] / "Tests" / "Conformance" / "lab"))
from netns_lab import enter, new_namespace  # noqa: E402

REGDNS, REGDNS_XDP, KNOT, KNOT_XDP = KINDS = ("regdns", "regdns with --dns-xdp", "Knot", "Knot in XDP mode")
LOADS = {"12 sockets": FEW_SOCKETS, "one socket per query": OWN_SOCKETS,
         "5,000 queries per second": (*OWN_SOCKETS, "-r", 5000)}
MAX_RATIO_TO_KNOT_XDP = Target(limit=0.9, goal=0.9)


class ToolsElsewhere(Tools):
    """The load tools in another namespace."""
    namespace = -1

    def start(self, name, arguments, **more):
        home = os.open("/proc/self/ns/net", os.O_RDONLY)
        enter(self.namespace)
        try:
            return super().start(name, arguments, **more)
        finally:
            enter(home)
            os.close(home)


def ip(namespace: int, *words: str) -> None:
    done = subprocess.run(
        ["ip", *words], capture_output=True, text=True, timeout=10, preexec_fn=lambda: enter(namespace))
    if done.returncode:
        raise BenchError(f"ip {' '.join(words)}: {done.stderr.strip()}")


def xdp(context: Context) -> None:
    """Section `xdp`: what the server takes, and what both sides take together, with the kernel's work for them."""
    if os.geteuid():
        raise BenchError("it needs root")
    instances = data.spread(100 if context.quick else 1000)
    count = 5000 if context.quick else 50_000
    questions = data.mix(instances, count, context.file("xdp-mix"))
    zone = data.zone_of(instances, context.file("xdp.zone"))
    with contextlib.ExitStack() as stack:
        home = os.open("/proc/self/ns/net", os.O_RDONLY)
        ours, theirs = new_namespace(), new_namespace()
        for namespace in (home, ours, theirs):
            stack.callback(os.close, namespace)
        enter(ours)
        stack.callback(enter, home)
        tools = ToolsElsewhere(context.tools.binaries, context.tools.cpu)
        tools.namespace = theirs
        ip(ours, "link", "set", "lo", "up")
        servers = {}
        for number, kind in enumerate(KINDS):
            name, far, port = f"s{number}", f"c{number}", free_port()
            ip(ours, "link", "add", name, "type", "veth", "peer", "name", far,
               "netns", f"/proc/{os.getpid()}/fd/{theirs}")
            for namespace, end, host in ((ours, name, 1), (theirs, far, 2)):
                ip(namespace, "addr", "add", f"10.78.{number}.{host}/24", "dev", end)
                ip(namespace, "link", "set", end, "up")
            address = f"10.78.{number}.1"
            if kind == KNOT_XDP:
                # Knot's sockets are on loopback only, so every response on the interface comes from its XDP worker.
                server = knot(context.starter, data.DOMAIN, zone, xdp=name)
            elif kind == KNOT:
                server = knot(context.starter, data.DOMAIN, zone, "0.0.0.0")
            else:
                options = ("--dns-xdp", name) if kind == REGDNS_XDP else ()
                server = context.starter.regdns("--dns", f"{address}:{port}", *options)
            stack.enter_context(server)
            destination = ("-s", address, "-p", port if server.kind == "regdns" else server.dns)
            try:
                server.wait_until_it_answers(data.DOMAIN, 30)
                if server.kind == "regdns":
                    registrations = (instance.registration(3600) for instance in instances)
                    context.tools.http(server, data.write(context.file("xdp-register"), registrations))
                tools.dns(server, questions, *destination, "-r", 100, "-W", 0, "-D", seconds=0.3)
            except BenchError as error:
                if kind != KNOT_XDP:
                    raise
                reason = verifier_error(server.log.read_text(errors="replace")) or error
                context.report.failed("xdp", f"no ratio to Knot's XDP mode, which does not run here: {reason}")
                continue
            tools.dns_each_once(server, questions, count, *destination)
            servers[kind] = server, destination
        if (received := xdp_queries(servers[REGDNS_XDP][0])) < count:
            raise BenchError(f"regdns received only {received:.0f} of {count} queries through AF_XDP")
        measure(context, tools, servers, questions)


def verifier_error(log: str) -> str | None:
    """Returns why the kernel rejected an XDP program, which is the last line before the verifier's statistics."""
    found = re.search(r"^(.+)\nprocessed \d+ insns", log, re.MULTILINE)
    return f"the kernel rejects its XDP program ({found.group(1)})" if found else None


def xdp_queries(server: Server) -> float:
    return server.metric("regdns_dns_xdp_queries_total")


def measure(context: Context, tools: Tools, servers: dict, questions: Path) -> None:
    """The load tool never sleeps, so its time tells something only where it always has something to do."""
    kinds, over_sockets, over_knot = list(servers), [], []
    for load, options in LOADS.items():
        alone, together = ({kind: [] for kind in kinds} for _ in range(2))
        for index in range(context.rounds):
            context.say(f"AF_XDP, {load}: round {index + 1} of {context.rounds}")
            for kind in kinds[index % len(kinds):] + kinds[:index % len(kinds)]:
                server, destination = servers[kind]
                before, client = server.cpu_ns(), resource.getrusage(resource.RUSAGE_CHILDREN)
                burst = tools.dns(server, questions, *destination, *options, *EDNS, "-f", index * 7919, "-W", 0,
                                  seconds=context.seconds)
                now = resource.getrusage(resource.RUSAGE_CHILDREN)
                spent = 1e9 * (now.ru_utime + now.ru_stime - client.ru_utime - client.ru_stime)
                alone[kind].append(burst["cpu_ns"] / burst["answered"])
                together[kind].append((server.cpu_ns() - before + spent) / burst["answered"])
                context.report.line(
                    "burst", title="xdp", variant=load, server=kind, round=index, client_ns=spent, **burst)
        is_paced = "-r" in options
        for kind in kinds[1:]:
            both = "–" if is_paced else Spread.ratio(together[kind], together[REGDNS])
            over_sockets.append([load, kind, Spread.ratio(alone[kind], alone[REGDNS]), both])
        if KNOT_XDP in servers:
            ratio = Spread.ratio(alone[REGDNS_XDP], alone[KNOT_XDP])
            both = "–" if is_paced else Spread.ratio(together[REGDNS_XDP], together[KNOT_XDP])
            over_knot.append([load, ratio, both])
            # At a low rate, the cost is that of waking a thread for each query.
            if not is_paced:
                context.report.check(f"xdp, {load}: CPU per query over {KNOT_XDP}", ratio, MAX_RATIO_TO_KNOT_XDP)
    context.report.table("AF_XDP over veth: CPU time per query over regdns on ordinary sockets",
                         ["load", "server", "server only", "server and client"], over_sockets)
    if over_knot:
        context.report.table(f"AF_XDP over veth: CPU time per query of {REGDNS_XDP} over {KNOT_XDP}",
                             ["load", "server only", "server and client"], over_knot)
