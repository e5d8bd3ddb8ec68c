"""The upstream of the forwarding sections: a Knot on loopback, whose names each have their own address."""
import contextlib
import itertools
from pathlib import Path

from . import data, peers
from .context import Context
from .process import Server

ZONE = data.ZONE_LOADED
# Queries that fill a cache go to the upstream, so few are in flight.
FILLING = ("-c", 1, "-w", 8, "-y")


def name(number: int) -> str:
    return f"h{number:06d}.{ZONE}"


def address(number: int) -> str:
    return f"10.{number >> 16 & 255}.{number >> 8 & 255}.{number & 255}"


def start(context: Context, stack: contextlib.ExitStack, count: int) -> Server:
    """Starts a Knot with `count` names. It runs on the load generator's CPU, so it never preempts a measured server."""
    apex = f"$ORIGIN {ZONE}.\n$TTL 3600\n@ SOA ns hostmaster 1 28800 7200 604800 60\n@ NS ns\nns A 127.0.0.1\n"
    records = (f"{name(number)}. A {address(number)}\n" for number in range(count))
    zone = data.write(context.file("upstream.zone"), itertools.chain([apex], records))
    server = stack.enter_context(peers.knot(context.starter.on_cpu(context.tools.cpu), ZONE, zone))
    server.wait_until_it_answers(ZONE)
    return server


def queries(path: Path, numbers: range) -> Path:
    """Writes a query for each name, with the address that the response must contain."""
    return data.write(path, (f"{name(number)} A 0 1 {address(number)}\n" for number in numbers))
