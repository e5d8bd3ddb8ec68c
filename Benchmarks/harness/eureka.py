"""CPU time of a request for Eureka's list of all applications, with 50,000 instances."""
import urllib.request

from . import data
from .context import Context
from .doors import DOORS, HTTPDoor
from .process import BenchError, Server
from .report import Spread, Target

LEASE_SECONDS = 3600
VARIANTS = {
    "JSON, gzip": {"Accept": "application/json", "Accept-Encoding": "gzip"},
    "XML, gzip": {"Accept": "application/xml", "Accept-Encoding": "gzip"},
    "JSON": {"Accept": "application/json"},
}
CACHED_REQUESTS = 10
# The CPU time of a cached request, relative to the first one, which encodes the whole list.
TARGET = Target(limit=0.1, goal=0.1)


def fetch(server: Server, headers: dict[str, str], count: int) -> tuple[float, int]:
    """Returns the server's CPU milliseconds per request, and the size of the body."""
    request = urllib.request.Request(f"http://127.0.0.1:{server.http}/eureka/apps", headers=headers)
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    before, size = server.quiet_cpu_ns(), 0
    for _ in range(count):
        try:
            with opener.open(request, timeout=120) as response:
                size = len(response.read())
        except OSError as error:
            raise BenchError(f"cannot read the Eureka application list: {error}") from error
    return (server.cpu_ns() - before) / count / 1e6, size


def eureka(context: Context) -> None:
    """Section `eureka`. Instances renew their leases between the first request and the cached ones."""
    api = next(door for door in DOORS if isinstance(door, HTTPDoor) and door.title == "Eureka")
    count = 5_000 if context.quick else 50_000
    instances, rows = data.spread(count), []
    with context.starter.regdns() as server:
        api.register(context, server, instances, LEASE_SECONDS)
        for title, headers in VARIANTS.items():
            first = fetch(server, headers, 1)[0]
            built, cached, size = [], [], 0
            for _ in range(context.rounds):
                instances += data.spread(1, len(instances))
                api.register(context, server, instances[-1:], LEASE_SECONDS)
                built.append(fetch(server, headers, 1)[0])
                api.renew(context, server, instances[:1000], LEASE_SECONDS)
                milliseconds, size = fetch(server, headers, CACHED_REQUESTS)
                cached.append(milliseconds)
            context.report.line("eureka", variant=title, instances=count, first_ms=first, built_ms=built,
                                cached_ms=cached, bytes=size)
            context.report.check(f"eureka: {title}, cached / first", Spread.of([ms / first for ms in cached]), TARGET)
            rows.append([title, f"{size / 1e6:.1f}", f"{first:.0f}", Spread.of(built), Spread.of(cached)])
    context.report.table(f"eureka: CPU milliseconds per request for the list of {count:,} instances",
                         ["format", "MB", "first", "after a change", "cached"], rows)
