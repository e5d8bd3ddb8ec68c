"""Section `dnssec`: CPU time of a cached signed response, next to an unsigned one and to Knot's online signing."""
import contextlib
import subprocess
from pathlib import Path

from . import data, peers, rounds
from .context import Context
from .filling import register
from .process import BenchError
from .report import Spread, Target
from .rounds import EDNS, FEW_SOCKETS, Variant

OVER_UNSIGNED = Target(limit=1.3, goal=1.3)
OVER_KNOT = Target(limit=0.2, goal=0.2)
DNSSEC_OK = "-S"


def dnssec(context: Context) -> None:
    """Section `dnssec`."""
    instances = data.spread(100 if context.quick else 1000)
    lookups = [f"{instance.name} {rrtype}" for instance in instances for rrtype in ("A", "SRV")]

    def queries(name: str, answers: int) -> Path:
        return data.write(context.file(name), (f"{lookup} 0 {answers}\n" for lookup in lookups))

    unsigned = Variant("unsigned", queries("dnssec-unsigned", 1), (*FEW_SOCKETS, *EDNS))
    # The second answer record is the RRSIG.
    signed = Variant("signed", queries("dnssec-signed", 2), (*FEW_SOCKETS, *EDNS, DNSSEC_OK),
                     targets={"Knot": OVER_KNOT})
    zone = data.zone_of(instances, context.file("dnssec.zone"))
    with contextlib.ExitStack() as stack:
        servers = {"regdns": stack.enter_context(context.starter.regdns("--dnssec-key", str(generate_key(context)))),
                   "Knot": stack.enter_context(peers.knot(context.starter, data.DOMAIN, zone, signs_online=True))}
        register(context, servers["regdns"], instances)
        for server in servers.values():
            server.wait_until_it_answers(data.DOMAIN)
            context.tools.dns_each_once(server, signed.questions, len(lookups), "-c", 1, "-w", 8, *EDNS, DNSSEC_OK)
        bursts = rounds.measure(context, "dnssec", servers, [unsigned, signed])
    rounds.write_table(context, "dnssec", [unsigned, signed], bursts)
    costs = ([rounds.cost(burst) for burst in bursts[variant.title]["regdns"]] for variant in (signed, unsigned))
    context.report.check("dnssec: CPU per cached signed response over an unsigned one", Spread.ratio(*costs),
                         OVER_UNSIGNED)


def generate_key(context: Context) -> Path:
    """Returns the base name of a new ECDSA P-256 key."""
    room = context.starter.room("key")
    done = subprocess.run([str(context.starter.regdns_binary), "keygen", "dnssec", data.DOMAIN], cwd=room,
                          capture_output=True, text=True, timeout=30)
    key = next(room.glob("*.private"), None)
    if done.returncode or key is None:
        raise BenchError(f"regdns keygen dnssec failed: {done.stderr.strip()}")
    return key.with_suffix("")
