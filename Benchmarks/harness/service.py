"""CPU time of a whole answer about a service: one of 50 instances, and of 1 and 1,000 beside it."""
import contextlib

from . import authorities, data, rounds
from .context import Context
from .filling import register
from .report import Target
from .rounds import EDNS, FEW_SOCKETS, Variant

SIZES = (1, 50, 1000)
TARGETS = {50: {"NSD": Target(limit=0.7, goal=0.6), "Knot": Target(limit=0.45, goal=0.4)}}
# What one answer over UDP with EDNS 1232 holds of addresses.
WHOLE_OVER_UDP = 70


def service(context: Context) -> None:
    """Section `service`. Answers that do not fit in a datagram are asked for over TCP, few at a time."""
    services = {count: data.single_service(count, first, f"s{count:05d}")
                for first, count in zip((0, 100, 1000), SIZES)}
    names = {count: f"{of[0].service}.{data.DOMAIN}" for count, of in services.items()}
    instances = [instance for of in services.values() for instance in of]
    records = [line for count, of in services.items() for line in data.records_of_service(names[count], of)]
    variants = []
    for count in SIZES:
        for rrtype in ("A", "SRV"):
            over_udp = count == 1 or rrtype == "A" and count <= WHOLE_OVER_UDP
            questions = data.write(context.file(f"service-{count}-{rrtype}"), [f"{names[count]} {rrtype} 0 {count}\n"])
            title = f"{count:,} instance{'s' if count > 1 else ''}, {rrtype} over {'UDP' if over_udp else 'TCP'}"
            options = (*FEW_SOCKETS, *EDNS) if over_udp else ("-t", "-c", 4, "-w", 16)
            variants.append(Variant(title, questions, options, targets=TARGETS.get(count, {})))
    with contextlib.ExitStack() as stack:
        servers = authorities.start(context, stack, data.zone_of(instances, context.file("service.zone"), records))
        register(context, servers["regdns"], instances)
        authorities.compare(context, servers, [(name, rrtype) for name in names.values() for rrtype in ("A", "SRV")],
                            whole=False)
        bursts = rounds.measure(context, "service", servers, variants)
    rounds.write_table(context, "service", variants, bursts)
