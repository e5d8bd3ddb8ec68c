"""Knot, NSD and BIND as secondaries on loopback that contact only their primaries, and a transfer client."""

import base64
import os
import shutil
import socket
import subprocess

import dns.exception
import dns.message
import dns.query
import dns.rdatatype
import dns.rrset
import dns.tsig
import dnsraw
from resolver.support import ResolverTest, unused_port
from servers import DOMAIN, wait_for

SECRET = base64.b64encode(b"a secret for the zone transfer tests").decode()
KEY = dns.tsig.Key("mirror", SECRET)
KEY_FILE = f'key "mirror" {{ algorithm hmac-sha256; secret "{SECRET}"; }};\n'


def request(zone=DOMAIN, serial=None, key=None):
    """Returns an AXFR request, or an IXFR request if there is a serial."""
    message = dns.message.make_query(zone, "AXFR" if serial is None else "IXFR", use_edns=0, payload=1232)
    if serial is not None:
        message.authority.append(dns.rrset.from_text(f"{zone}.", 0, "IN", "SOA", f". . {serial} 0 0 0 0"))
    if key:
        message.use_tsig(key)
    return message


def records_of(message):
    return [
        (str(rrset.name), dns.rdatatype.to_text(rrset.rdtype), rrset.ttl, str(rdata))
        for rrset in message.answer
        for rdata in rrset
    ]


def serial_of(record):
    return int(record[3].split()[2])


def is_after(serial, other):
    """Compares serials as RFC 1982 does."""
    return 0 < (serial - other) % 2**32 < 2**31


def read_transfer(connection, message):
    """Reads the response to a request that has been sent, verifies its signatures, and returns its records."""
    records, context, stream, repeats = [], None, connection.makefile("rb"), 0
    while True:
        wire = stream.read(int.from_bytes(stream.read(2), "big"))
        options = {"keyring": message.keyring, "request_mac": message.mac, "tsig_ctx": context, "multi": True}
        response = dns.message.from_wire(wire, xfr=True, one_rr_per_rrset=True, **options)
        if response.rcode() or response.had_tsig != message.had_tsig:
            raise AssertionError(f"the transfer failed: {response}")
        context, new = response.tsig_ctx, records_of(response)
        records += new
        repeats += new.count(records[0])
        if len(records) == 1 or repeats == (3 if is_incremental(records) else 2):
            return records


def transfer(address, zone=DOMAIN, serial=None, key=None, wrap=lambda connection: connection):
    """Returns all records of a response as (name, type, TTL, data), in order."""
    message = request(zone, serial, key)
    with socket.create_connection(dnsraw.hostport(address), 30) as plain, wrap(plain) as connection:
        connection.sendall(message.to_wire(prepend_length=True))
        return read_transfer(connection, message)


def is_incremental(records):
    return len(records) > 2 and records[1][1] == "SOA"


def apply_transfer(zone, records):
    """Returns the set of records that results from a response."""
    if not is_incremental(records):
        return set(records) if len(records) > 1 else zone
    zone, is_removing = set(zone), False
    for record in records[1:-1]:
        is_removing ^= record[1] == "SOA"
        if (record in zone) != is_removing:
            raise AssertionError(f"the difference does not match the zone at {record}")
        zone ^= {record}
    return zone


def exchange(address, message, tcp=False):
    host, port = dnsraw.hostport(address)
    return (dns.query.tcp if tcp else dns.query.udp)(message, host, 20, port, one_rr_per_rrset=True)


def soa(address, zone=DOMAIN, key=None, tcp=False):
    message = dns.message.make_query(zone, "SOA")
    if key:
        message.use_tsig(key)
    return exchange(address, message, tcp).answer[0][0]


class Secondary:
    """A secondary for `DOMAIN` that requires `KEY` for NOTIFY, and lets loopback clients transfer its copy."""

    def __init__(self, directory):
        self.directory, self.port, self.process = directory, unused_port(), None
        self.address = f"127.0.0.1:{self.port}"

    def start(self, *primaries):
        path = self.directory / "server.conf"
        path.write_text(self.configuration([dnsraw.hostport(primary) for primary in primaries]))
        program, *options = self.command.split()
        program = shutil.which(program, path=f"{os.environ['PATH']}:/usr/sbin")
        with open(self.directory / "log", "ab") as log:
            self.process = subprocess.Popen([program, *options, path], stdout=log, stderr=log, cwd=self.directory)

    def stop(self):
        if self.process:
            self.process.terminate()
            self.process.wait(30)

    def records(self):
        try:
            return set(transfer(self.address))
        except (OSError, AssertionError, dns.exception.DNSException):
            return None

    def wait_until_equal(self, primary, seconds=40):
        """Waits until the secondary has the primary's SOA, and checks that it has the same records."""

        def has_caught_up():
            try:
                # A secondary that is still starting refuses TCP immediately, but a UDP query would time out.
                return soa(self.address, tcp=True) == soa(primary.dns)
            except (OSError, EOFError, IndexError, dns.exception.DNSException):
                return False

        def differences():
            # Some secondaries lowercase the names in records.
            copy, original = self.records() or (), transfer(primary.dns, key=KEY)
            return {str(record).lower() for record in copy} ^ {str(record).lower() for record in original}

        try:
            wait_for(lambda: has_caught_up() and not differences(), "", seconds)
        except AssertionError:
            difference = differences()
            log = (self.directory / "log").read_text()[-3000:]
            raise AssertionError(f"{type(self).__name__} differs in {list(difference)[:8]}\n{log}") from None


class Knot(Secondary):
    command = "knotd -c"

    def configuration(self, primaries):
        remotes = "".join(f"  - id: p{port}\n    address: {host}@{port}\n    key: mirror\n" for host, port in primaries)
        return f"""
server:
    listen: 127.0.0.1@{self.port}
    rundir: {self.directory}
    udp-workers: 1
    tcp-workers: 1
    background-workers: 1
log:
  - target: stderr
    any: info
database:
    storage: {self.directory}
key:
  - id: mirror
    algorithm: hmac-sha256
    secret: {SECRET}
remote:
{remotes}
acl:
  - id: notify
    key: mirror
    action: notify
  - id: test
    address: 127.0.0.1
    action: transfer
zone:
  - domain: {DOMAIN}
    storage: {self.directory}
    master: [{", ".join(f"p{port}" for _, port in primaries)}]
    acl: [notify, test]
"""


class NSD(Secondary):
    command = "nsd -d -c"

    def configuration(self, primaries):
        remotes = "".join(f"    request-xfr: {host}@{port} mirror\n" for host, port in primaries)
        return f"""
server:
    ip-address: 127.0.0.1@{self.port}
    username: ""
    zonesdir: "{self.directory}"
    database: ""
    pidfile: ""
    zonelistfile: "zone.list"
    xfrdfile: "xfrd.state"
    xfrdir: "{self.directory}"
    xfrd-reload-timeout: 0
    verbosity: 2
remote-control:
    control-enable: no
key:
    name: mirror
    algorithm: hmac-sha256
    secret: "{SECRET}"
zone:
    name: {DOMAIN}
    allow-notify: 127.0.0.1 mirror
    provide-xfr: 127.0.0.1 NOKEY
{remotes}
"""


class BIND(Secondary):
    command = "named -g -4 -n 1 -c"

    def configuration(self, primaries):
        remotes = " ".join(f"{host} port {port} key mirror;" for host, port in primaries)
        return f"""
{KEY_FILE}
options {{
    directory "{self.directory}";
    listen-on port {self.port} {{ 127.0.0.1; }};
    listen-on-v6 {{ none; }};
    pid-file none;
    session-keyfile none;
    recursion no;
    dnssec-validation no;
    trust-anchor-telemetry no;
    notify no;
    allow-transfer {{ 127.0.0.1; }};
}};
controls {{ }};
zone "{DOMAIN}" {{
    type secondary;
    primaries {{ {remotes} }};
    min-refresh-time 1;
    min-retry-time 1;
}};
"""


class TransferTest(ResolverTest):
    def key_flags(self):
        path = self.directory() / "mirror.key"
        path.write_text(KEY_FILE)
        return ["--tsig-key-file", path]

    def secondaries(self):
        secondaries = [kind(self.directory()) for kind in (Knot, NSD, BIND)]
        for secondary in secondaries:
            self.addCleanup(secondary.stop)
        return secondaries
