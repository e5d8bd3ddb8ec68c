"""Section `encrypted`: the CPU time of a cached query over TLS and HTTPS on open connections, next to Unbound."""
import contextlib
import copy

from . import peers, rounds, upstream
from .context import Context
from .process import Server, free_port
from .report import Target
from .rounds import EDNS, Variant

# By transport and queries in flight per connection.
OVER_UNBOUND = {("DoT", 1): Target(limit=0.9, goal=0.8), ("DoT", 16): Target(limit=0.8, goal=0.8),
                ("DoH", 1): Target(limit=1.5, goal=0.8), ("DoH", 16): Target(limit=0.8, goal=0.8)}
NAMES = 1000
CONNECTIONS = 12
# The options of dnsload that select a transport.
TRANSPORTS = {"DoT": "-L", "DoH": "-H"}
# Stub resolvers mostly have one query in flight on a connection. Forwarders and browsers have several.
QUERIES_PER_CONNECTION = (1, 16)


def encrypted(context: Context) -> None:
    """Section `encrypted`. The handshakes are complete before a sample's warm-up starts."""
    queries = upstream.queries(context.file("encrypted"), range(NAMES))
    with contextlib.ExitStack() as stack:
        knot = upstream.start(context, stack, NAMES)
        servers, ports = {}, {}
        for name in ("regdns", "Unbound"):
            tls, https = two_free_ports()
            ports[name] = {"DoT": tls, "DoH": https}
            if name == "regdns":
                server = context.starter.regdns("--dns-tls", f"127.0.0.1:{tls}", "--dns-https", f"127.0.0.1:{https}",
                                                tls=True, forward=f"127.0.0.1:{knot.dns}")
            else:
                server = peers.unbound(context.starter, knot.dns, tls, https)
            servers[name] = stack.enter_context(server)
            server.wait_until_it_answers(upstream.ZONE)
            context.tools.dns_each_once(server, queries, NAMES, *upstream.FILLING, *EDNS)
        for transport, flag in TRANSPORTS.items():
            variants = [
                Variant(f"{depth} in flight per connection", queries,
                        (flag, "-c", CONNECTIONS, "-w", depth * CONNECTIONS, *EDNS),
                        targets={"Unbound": OVER_UNBOUND[transport, depth]})
                for depth in QUERIES_PER_CONNECTION]
            listeners = {name: on_port(server, ports[name][transport]) for name, server in servers.items()}
            rounds.write_table(context, transport, variants, rounds.measure(context, transport, listeners, variants))


def two_free_ports() -> tuple[int, int]:
    first = second = free_port()
    while second == first:
        second = free_port()
    return first, second


def on_port(server: Server, port: int) -> Server:
    """Returns the same server with another port for the load generator to query."""
    listener = copy.copy(server)
    listener.dns = port
    return listener
