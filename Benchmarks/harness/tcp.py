"""CPU time of an answer over TCP, beside the same over UDP."""
import contextlib

from . import authorities, data, rounds
from .context import Context
from .filling import register
from .report import Spread, Target
from .rounds import EDNS, FEW_SOCKETS, Variant

OVER_UDP = Target(limit=0.5, goal=0.5)


def tcp(context: Context) -> None:
    """Section `tcp`: one record an answer, sixteen questions outstanding on each of twelve connections."""
    instances = data.spread(1000)
    questions = data.write(context.file("tcp"), (f"{i.name} A 0 1\n" for i in instances))
    udp = Variant("UDP", questions, (*FEW_SOCKETS, *EDNS))
    pipelined = Variant("TCP, pipelined", questions, ("-t", *FEW_SOCKETS, *EDNS))
    with contextlib.ExitStack() as stack:
        servers = authorities.start(context, stack, data.zone_of(instances, context.file("tcp.zone")))
        register(context, servers["regdns"], instances)
        bursts = rounds.measure(context, "tcp", servers, [udp, pipelined])
    rounds.write_table(context, "tcp", [udp, pipelined], bursts)
    rows = []
    for name in servers:
        ratio = Spread.ratio(*([rounds.cost(burst) for burst in bursts[way.title][name]] for way in (pipelined, udp)))
        rows.append([name, ratio])
        if name == "regdns":
            context.report.check("CPU per answer over pipelined TCP, one record, over own UDP", ratio, OVER_UDP)
    context.report.table("TCP over UDP", ["", "ratio"], rows)
