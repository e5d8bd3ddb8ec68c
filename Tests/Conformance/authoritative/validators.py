"""DNSSEC keys, signed zone files, and the validators Unbound and delv. Everything stays on loopback."""

import json
import shutil
import subprocess
import tempfile
import unittest
import urllib.parse
from collections import namedtuple
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import dns.flags
import dns.message
import dns.query
import dns.rcode
import dns.rdatatype
import dnsraw
from resolver.support import Unbound, Upstream
from servers import Server

# A query, the response code after validation, and the types in the answer section other than RRSIG.
Case = namedtuple("Case", "name type rcode types", defaults=("NOERROR", ""))

SOA = "$TTL 300\n@ SOA ns hostmaster 2024010107 7200 900 1209600 60\n@ NS ns\nns A 192.0.2.53\n"


def run(directory, *command):
    result = subprocess.run(list(map(str, command)), cwd=directory, capture_output=True, text=True, timeout=60)
    if result.returncode != 0:
        raise AssertionError(f"{command} failed:\n{result.stdout}{result.stderr}")
    return result.stdout


class Key:
    """A key from dnssec-keygen. `path` is the base name of its two files."""

    def __init__(self, directory, zone, algorithm="ECDSAP256SHA256", ksk=True):
        options = [*(["-f", "KSK"] if ksk else []), *(["-b", "1024"] if algorithm == "RSASHA256" else [])]
        self.zone = zone
        self.path = directory / run(directory, "dnssec-keygen", "-q", "-a", algorithm, *options, zone).strip()
        self.tag = int(self.path.name.rsplit("+", 1)[1])
        self.record = Path(f"{self.path}.key").read_text().splitlines()[-1]
        self.rdata = self.record.split(" DNSKEY ")[1]

    @property
    def ds(self):
        return run(self.path.parent, "dnssec-dsfromkey", "-A", "-2", f"{self.path}.key")


def sign_zone(key, text, *options):
    """Signs `SOA` and `text` with dnssec-signzone, and returns the path of the signed file."""
    directory, signed = key.path.parent, key.path.parent / f"{key.zone}.signed"
    (directory / "unsigned").write_text(f"{SOA}{key.record}\n{text}")
    run(directory, "dnssec-signzone", "-q", "-z", "-n1", *options, "-o", key.zone, "-f", signed, "unsigned", key.path)
    return signed


def query(address, name, record_type="A", flags="RD", dnssec=True, tcp=False):
    """Sends one query with dnspython, and repeats it over TCP if the response is truncated."""
    message = dns.message.make_query(name, record_type, use_edns=0, want_dnssec=dnssec, payload=1232)
    message.flags = dns.flags.from_text(flags)
    host, port = dnsraw.hostport(address)
    if tcp:
        return dns.query.tcp(message, host, 20, port)
    return dns.query.udp_with_fallback(message, host, 20, port)[0]


def types(section):
    """Returns the sorted, distinct types of a section, separated by spaces."""
    return " ".join(sorted({dns.rdatatype.to_text(rrset.rdtype) for rrset in section}))


def is_authenticated(response):
    return bool(response.flags & dns.flags.AD)


def put(server, name, lease=None, **value):
    """Stores a SkyDNS record through the etcd v2 API."""
    key = "/".join(reversed(name.split(".")))
    body = urllib.parse.urlencode({"value": json.dumps(value), **({"ttl": lease} if lease else {})})
    client = Server(server.directory)
    client.http = server.etcd
    client.call("PUT", f"/v2/keys/skydns/{key}", body, {"Content-Type": "application/x-www-form-urlencoded"})


class ValidationTest(unittest.TestCase):
    """A test case whose servers are shared by all tests of the class."""

    @classmethod
    def directory(cls):
        path = Path(tempfile.mkdtemp(prefix="regdns-test-"))
        cls.addClassCleanup(shutil.rmtree, path, ignore_errors=True)
        return path

    @classmethod
    def server(cls, *flags):
        server = Server(cls.directory(), *map(str, flags))
        cls.addClassCleanup(server.kill)
        return server.start()

    @classmethod
    def unbound(cls, keys, forwarder=None, stubs=None):
        """Starts a validating Unbound that trusts `keys`, and returns it.

        It queries `forwarder` recursively, or iterates through `stubs`, which maps zones to their servers' addresses.
        """
        lines = [
            *('module-config: "validator iterator"', "aggressive-nsec: yes", "val-log-level: 2"),
            *("trust-anchor-signaling: no", "root-key-sentinel: no", "harden-below-nxdomain: yes"),
            # On a busy machine, a response can take longer than Unbound expects from loopback.
            *("infra-cache-min-rtt: 2000", "discard-timeout: 0"),
            # The addresses of name servers in the test zones.
            *("do-not-query-address: 192.0.2.0/24", 'target-fetch-policy: "0 0 0 0 0"'),
            *(f'trust-anchor: "{key.record}"' for key in keys),
        ]
        if forwarder:
            lines += ["forward-zone:", 'name: "."', f"forward-addr: {forwarder.replace(':', '@')}"]
        else:
            # A stub zone for the root replaces the built-in root servers.
            lines += [f'local-zone: "{zone}" transparent' for zone in stubs]
            for zone, address in {".": next(iter(stubs.values())), **stubs}.items():
                lines += ["stub-zone:", f'name: "{zone}"', f"stub-addr: {address.replace(':', '@')}"]
        try:
            unbound = Unbound(cls.directory(), "\n".join(lines), None).start()
        except AssertionError as error:
            if "address already in use" not in str(error):
                raise
            unbound = Unbound(cls.directory(), "\n".join(lines), None).start()
        cls.addClassCleanup(unbound.stop)
        return unbound

    @classmethod
    def corrupting_proxy(cls, address, covered):
        """Returns the address of a UDP proxy that flips one bit in the signatures of the type `covered`."""

        def respond(parsed):
            name, record_type, _ = parsed["qs"][0]
            request = dnsraw.query(name, record_type, parsed["id"], edns={"size": 4096, "flags": 0x8000})
            packet = dnsraw.udp(dnsraw.hostport(address), request, timeout=20)
            response = dns.message.from_wire(packet)
            for rrset in response.answer + response.authority:
                for record in rrset if rrset.covers == dns.rdatatype.from_text(covered) else ():
                    packet = packet.replace(record.signature, record.signature[:-1] + bytes([record.signature[-1] ^ 1]))
            return packet

        proxy = Upstream(respond)
        cls.addClassCleanup(proxy.stop)
        return proxy.address

    def delv(self, address, key, name, record_type="A"):
        """Returns the output of delv, whose only trust anchor is `key`."""
        flags, protocol, algorithm, data = key.rdata.split(" ", 3)
        anchors = self.directory() / "anchors"
        anchors.write_text(f'trust-anchors {{ "{key.zone}" static-key {flags} {protocol} {algorithm} "{data}"; }};\n')
        host, port = dnsraw.hostport(address)
        command = ["delv", "-4", f"@{host}", "-p", str(port), "-a", anchors, f"+root={key.zone}"]
        command += ["-q", name, "-t", record_type]
        return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60).stdout

    def assert_secure(self, unbound, case):
        """Asserts that Unbound validates the response, and returns it."""
        response = query(unbound.address, case.name, case.type)
        actual = (dns.rcode.to_text(response.rcode()), types(response.answer).replace("RRSIG", "").split())
        details = f"\n{response}\n{unbound.log()[-1500:]}"
        self.assertEqual(actual, (case.rcode, sorted(case.types.split())), details)
        self.assertTrue(is_authenticated(response), details)
        return response

    def assert_unbound_validates(self, unbound, cases):
        for case in cases:
            with self.subTest(name=case.name, type=case.type):
                self.assert_secure(unbound, case)

    def assert_delv_validates(self, address, key, cases):
        with ThreadPoolExecutor(3) as pool:
            outputs = list(pool.map(lambda case: self.delv(address, key, case.name, case.type), cases))
        for case, output in zip(cases, outputs, strict=True):
            with self.subTest(name=case.name, type=case.type):
                self.assertIn("fully validated", output)
                self.assertNotIn("unsigned answer", output)
                is_negative = case.type not in case.types.split()
                self.assertEqual("ncache nx" in output, is_negative, output)
                self.assertEqual("resolution failed" in output, is_negative, output)
