"""Three zones in two regions. The clients of zone N are in 127.N.0.0/16, and its instances in 10.N.0.0/16."""

import dns.message
import dns.query
import dns.rdatatype
import dnsraw

ZONES = {1: "eu/a", 2: "eu/b", 3: "us/c"}
NETWORKS = [word for number, zone in ZONES.items() for word in ("--locality-network", f"127.{number}.0.0/16={zone}")]


def ask(node, name, zone, record_type="A", tcp=False, **options):
    """Queries from an address in a zone. A name without a final dot is in the default domain."""
    name = name if name.endswith(".") else f"{name}.skydns.local."
    host, port = dnsraw.hostport(node.dns)
    send = dns.query.tcp if tcp else dns.query.udp
    return send(dns.message.make_query(name, record_type, **options), host, 20, port, source=f"127.{zone}.0.9")


def zones_in(response):
    """Returns the numbers of the zones that a response has addresses of."""
    sets = [rrset for rrset in response.answer + response.additional if rrset.rdtype == dns.rdatatype.A]
    return {int(record.address.split(".")[1]) for rrset in sets for record in rrset}


def zones_for(node, zone, name="web", record_type="A"):
    return zones_in(ask(node, name, zone, record_type, use_edns=0))


def add(node, zone, number=1, service="web", **fields):
    fields = {"instance_id": f"{service}-{zone}-{number}", "locality": ZONES.get(zone), "lease": "never", **fields}
    return node.register(service, f"10.{zone}.0.{number}:80", **fields)


def fill(node, count=1, **policy):
    """Registers instances of web in each zone, and sets the policy if there is one."""
    for zone in ZONES:
        for number in range(1, count + 1):
            add(node, zone, number, tags=["v1"])
    if policy:
        node.call("PUT", "/api/v1/policies/web", policy)
