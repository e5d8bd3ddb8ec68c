"""Section `checks`: the CPU time and punctuality of TCP health checks, next to Consul."""
import contextlib
import http.client
import itertools
import json
import os
import shutil
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from .alternatives import start_consul
from .context import Context
from .process import BenchError, Server
from .report import Spread, Target

INTERVAL_SECONDS = 10
# A probe is on schedule if it follows the check's previous one by the interval, give or take this share of it.
TOLERANCE = 0.05
MAX_ROUNDS = 4
MAX_MISSED_PERCENT = Target(limit=1, goal=1)
MAX_RATIO_TO_CONSUL = Target(limit=0.5, goal=0.5)
MAX_GROWTH = Target(limit=1.2, goal=1.2)


class Backend:
    """Accepts connections on all of 127.0.0.0/8 and records when each address was probed."""

    def __init__(self, cpu: int | None) -> None:
        self.arrivals: dict[str, list[float]] = {}
        self.listener = socket.socket()
        # The wildcard address covers every check's address, and the device keeps the socket off other interfaces.
        self.listener.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"lo")
        self.listener.bind(("0.0.0.0", 0))
        self.listener.listen(4096)
        self.listener.setblocking(False)
        self.port: int = self.listener.getsockname()[1]
        threading.Thread(target=self._accept, args=(cpu,), daemon=True).start()

    def _accept(self, cpu: int | None) -> None:
        if cpu is not None:
            os.sched_setaffinity(0, {cpu})
        # Poll instead of blocking. On loopback, the server would pay for waking this thread, which a remote backend
        # does not cost it.
        with contextlib.suppress(OSError):
            while True:
                try:
                    with self.listener.accept()[0] as connection:
                        self.arrivals.setdefault(connection.getsockname()[0], []).append(time.monotonic())
                except BlockingIOError:
                    time.sleep(0.02)

    def close(self) -> None:
        self.listener.close()


@dataclass
class Workload:
    """One server, the addresses that it checks, and its results for each round."""

    name: str
    server: Server
    addresses: list[str]
    microseconds_per_probe: list[float] = field(default_factory=list)
    cpu_percent: list[float] = field(default_factory=list)
    missed_percent: list[float] = field(default_factory=list)


def checks(context: Context) -> None:
    """Section `checks`."""
    small, large, interval = (20, 200, 2) if context.quick else (1_000, 10_000, INTERVAL_SECONDS)
    consul = find_consul(context)
    with contextlib.ExitStack() as stack:
        backend = stack.enter_context(contextlib.closing(Backend(context.tools.cpu)))
        context.say(f"checks: starting {small:,} and {large:,} TCP checks with an interval of {interval} s")
        workloads = []
        if consul:
            targets = addresses(1, large)
            config = consul_settings(targets, backend.port, interval)
            server = stack.enter_context(start_consul(context.starter, consul, config, seconds=90))
            workloads.append(Workload("Consul", server, targets))
        for network, count in ((2, small), (3, large)):
            server = stack.enter_context(context.starter.regdns())
            workloads.append(Workload("regdns", server, addresses(network, count)))
            register(workloads[-1], backend.port, interval)
        for workload in workloads:
            wait_until_passing(workload, backend)
        measure(context, workloads, backend, interval)
        for workload in workloads:
            if passing_count(workload) != len(workload.addresses):
                raise BenchError(f"some checks of {workload.name} failed during the measurement")
    write_results(context, workloads, interval)


def find_consul(context: Context) -> str | None:
    """Returns the Consul on PATH, or else installs the one from conda-forge. Reports it if there is none."""
    if found := shutil.which("consul"):
        return found
    prefix = context.tools.binaries / "consul"
    binary = prefix / "bin" / "consul"
    if not binary.exists() and shutil.which("micromamba"):
        context.say(f"installing Consul from conda-forge into {prefix}")
        with contextlib.suppress(subprocess.TimeoutExpired):
            subprocess.run(["micromamba", "create", "--yes", "--prefix", prefix, "--override-channels",
                            "--channel", "conda-forge", "consul"], capture_output=True, timeout=120)
    if binary.exists():
        return str(binary)
    context.report.paragraph(
        "A comparison with Consul was skipped because `consul` is not on PATH and could not be installed from "
        "conda-forge with `micromamba`.")
    return None


def addresses(network: int, count: int) -> list[str]:
    """Each check has its own address, by which the backend recognizes it."""
    return [f"127.{network}.{number // 250}.{number % 250 + 1}" for number in range(count)]


def consul_settings(targets: list[str], port: int, interval: int) -> dict[str, object]:
    """Returns Consul's services and checks. The checks start as passing, so that Consul has no transitions to sync.

    A hundred checks share a service, because Consul takes minutes to load 10,000 services.
    """
    return {
        "services": [{"name": f"s{number // 100}"} for number in range(0, len(targets), 100)],
        "checks": [{"id": address, "name": "tcp", "service_id": f"s{number // 100}", "tcp": f"{address}:{port}",
                    "interval": f"{interval}s", "status": "passing"} for number, address in enumerate(targets)]}


def register(workload: Workload, port: int, interval: int) -> None:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", workload.server.http, timeout=30)) as connection:
        for number, address in enumerate(workload.addresses):
            body = {"service_name": f"s{number // 10}", "endpoint": {"type": "tcp", "value": f"{address}:{port}"},
                    "checks": [{"type": "tcp", "interval": f"{interval}s"}]}
            connection.request(
                "POST", "/api/v1/instances", json.dumps(body).encode(), {"Content-Type": "application/json"})
            response = connection.getresponse()
            text = response.read()
            if response.status != 201:
                raise BenchError(f"regdns responded to a registration with {response.status}: {text!r}")


def passing_count(workload: Workload) -> int:
    """Returns the number of instances that the server's catalog lists as passing."""
    is_consul = workload.name == "Consul"
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", workload.server.http, timeout=60)) as connection:
        connection.request("GET", "/v1/health/state/passing" if is_consul else "/api/v1/instances")
        document = json.load(connection.getresponse())
    if is_consul:
        return sum(bool(check["ServiceID"]) for check in document)
    return sum(instance.get("health", {}).get("state") == "passing" for instance in document["instances"])


def wait_until_passing(workload: Workload, backend: Backend) -> None:
    """Waits until the start-up work is done: every check has been probed, and its result is in the catalog."""
    deadline = time.monotonic() + 90

    def wait(condition: Callable[[], bool], what: str) -> None:
        while not condition():
            workload.server.check()
            if time.monotonic() > deadline:
                raise BenchError(f"{workload.name} has not {what} within 90 s")
            time.sleep(2)

    wait(lambda: all(address in backend.arrivals for address in workload.addresses), "probed every check")
    wait(lambda: passing_count(workload) == len(workload.addresses), "listed every check as passing")


def measure(context: Context, workloads: list[Workload], backend: Backend, interval: int) -> None:
    """Measures all servers at the same time. A round lasts one interval, so each check is due once in it."""
    def sample() -> tuple[float, list[int]]:
        return time.monotonic(), [workload.server.cpu_ns() for workload in workloads]

    # Let the servers finish with the listings of their catalogs.
    time.sleep(interval / 5)
    rounds, samples = min(context.rounds, MAX_ROUNDS), [sample()]
    for index in range(rounds):
        context.say(f"checks: round {index + 1} of {rounds}")
        time.sleep(interval)
        samples.append(sample())
    time.sleep(interval * TOLERANCE)
    for index, ((start, before), (end, after)) in enumerate(itertools.pairwise(samples)):
        for workload, cpu_before, cpu_after in zip(workloads, before, after, strict=True):
            arrivals = [backend.arrivals[address] for address in workload.addresses]
            probes = sum(start <= arrival < end for times in arrivals for arrival in times)
            missed = sum(not is_on_schedule(times, start, end, interval) for times in arrivals)
            cpu_ns = cpu_after - cpu_before
            workload.microseconds_per_probe.append(cpu_ns / 1000 / max(1, probes))
            workload.cpu_percent.append(cpu_ns / 1e7 / (end - start))
            workload.missed_percent.append(100 * missed / len(arrivals))
            context.report.line("checks", server=workload.name, checks=len(arrivals), round=index, probes=probes,
                                missed=missed, cpu_ns=cpu_ns, seconds=end - start)


def is_on_schedule(arrivals: Sequence[float], start: float, end: float, interval: float) -> bool:
    """Returns whether a check was probed during a round, one interval after its previous probe."""
    slack = interval * TOLERANCE
    return any(start <= arrival < end + slack and abs(arrival - previous - interval) <= slack
               for previous, arrival in itertools.pairwise(arrivals))


def write_results(context: Context, workloads: list[Workload], interval: int) -> None:
    *peers, small, large = workloads
    context.report.table(
        f"TCP health checks every {interval} s",
        ["server", "checks", "CPU time of a probe, us", "% of a CPU", "% not on schedule"],
        [[workload.name, f"{len(workload.addresses):,}", Spread.of(workload.microseconds_per_probe),
          Spread.of(workload.cpu_percent), Spread.of(workload.missed_percent)] for workload in [small, large, *peers]])
    title = f"{len(large.addresses):,} TCP checks"
    context.report.check(f"{title}: probes not on schedule", Spread.of(large.missed_percent), MAX_MISSED_PERCENT, " %")
    context.report.check(f"{title}: CPU per probe over that with {len(small.addresses):,} checks",
                         Spread.ratio(large.microseconds_per_probe, small.microseconds_per_probe), MAX_GROWTH)
    for peer in peers:
        context.report.check(f"{title}: CPU per probe over {peer.name}",
                             Spread.ratio(large.microseconds_per_probe, peer.microseconds_per_probe),
                             MAX_RATIO_TO_CONSUL)
