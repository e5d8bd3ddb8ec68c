"""Online signatures cover all records: nested zones, hosts files, dynamic updates and synthesized names."""

import socket

import dns.flags
import dns.message
import dns.rcode
import dns.rdatatype
import dns.update
import dnsraw
from updates import TSIGKey, exchange, resolve
from validators import (
    SOA,
    Case,
    Key,
    ValidationTest,
    is_authenticated,
    put,
    query,
    types,
)

DOMAIN = "corp.example"
COMPACT_ANSWERS_OK = 0x4000


class Sources:
    """The tests for each denial mode. Only the key of `DOMAIN` is a trust anchor."""

    @classmethod
    def setUpClass(cls):
        directory = cls.directory()
        cls.key, child_key = Key(directory, DOMAIN), Key(directory, f"signed.{DOMAIN}")
        nested_key = Key(directory, f"nested.{DOMAIN}")
        tsig = TSIGKey(directory, "dhcp")
        zone = directory / "zone"
        zone.write_text(SOA + f"www A 192.0.2.1\nout CNAME www.forwarded.{DOMAIN}.\n")
        (directory / "hosts").write_text(f"10.9.0.1 nas.home.{DOMAIN}\n")
        upstream = cls.server("--zone", f"forwarded.{DOMAIN}={zone}", "--zone", f"stubbed.far.{DOMAIN}={zone}")
        cls.node = cls.server(
            *("--domain", DOMAIN, "--etcd", "127.0.0.1:0", "--dnssec-denial", cls.denial),
            *("--dnssec-key", cls.key.path, "--dnssec-key", child_key.path, "--hosts", directory / "hosts"),
            *("--zone", f"signed.{DOMAIN}={zone}", "--zone", f"unsigned.deep.{DOMAIN}={zone}"),
            *("--domain", nested_key.zone, "--dnssec-key", nested_key.path),
            *("--forward-zone", f"forwarded.{DOMAIN}={upstream.dns}", "--stubzones", "true"),
            *("--tsig-key-file", tsig.path, "--update-policy", f"dhcp={DOMAIN}"),
        )
        cls.node.register("web", "10.0.0.1:80")
        put(cls.node, f"a.flat.{DOMAIN}", host=f"www.forwarded.{DOMAIN}")
        put(cls.node, f"b.flat.{DOMAIN}", host="10.0.0.2")
        host, port = dnsraw.hostport(upstream.dns)
        put(cls.node, f"ns1.stubbed.far.{DOMAIN}.stub.dns.{DOMAIN}", host=host, port=port)
        update = dns.update.UpdateMessage(DOMAIN, keyring=tsig.key)
        update.add("laptop.dyn", 60, "A", "10.8.0.1")
        update.add("laptop.dyn", 60, "DHCID", "AAIBY2/AuCccgoJbsaxcQc9TUapptP69lOjxfNuVAA2kjEA=")
        update.add("alias.dyn", 60, "CNAME", f"laptop.dyn.{DOMAIN}.")
        update.add("*.apps", 60, "A", "10.8.0.2")
        update.add("*.apps", 60, "CAA", '0 issue "ca.example"')
        if (response := exchange(cls.node, update)).rcode() != dns.rcode.NOERROR:
            raise AssertionError(f"the update failed:\n{response}")
        cls.validator = cls.unbound([cls.key], forwarder=cls.node.dns)

    def test_validators_accept_each_source(self):
        # Each denial comes before the records that a wrong type bitmap would hide.
        cases = [
            *(Case("nas.home", "TXT"), Case("home", "A"), Case("nas.home", "A", types="A")),
            *(Case("laptop.dyn", "MX"), Case("dyn", "A"), Case("laptop.dyn", "DHCID", types="DHCID")),
            *(Case("alias.dyn", "A", types="CNAME A"), Case("web", "A", types="A"), Case("flat", "A", types="A")),
            *(Case("_web._tcp", "MX"), Case("_web._tcp", "PTR", types="PTR")),
            *(Case("ns.dns.nested", "MX"), Case("ns.dns.nested", "A", types="A")),
            *(Case("signed", "DS", types="DS"), Case("www.signed", "A", types="A")),
            *(Case("x.signed", "A", self.missing), Case("unsigned.deep", "DS"), Case("forwarded", "DS")),
            *(Case("a.apps", "MX"), Case("a.apps", "CAA", types="CAA"), Case("*.apps", "A", types="A")),
            *(Case("far", "DS"), Case("stubbed.far", "DS")),
        ]
        cases = [case._replace(name=f"{case.name}.{DOMAIN}") for case in cases]
        self.assert_unbound_validates(self.validator, cases)
        self.assert_delv_validates(self.node.dns, self.key, cases)

    def test_nested_zones_without_keys_are_provably_insecure(self):
        for prefix in ("www.unsigned.deep", "www.forwarded", "out.signed", "www.stubbed.far"):
            name = f"{prefix}.{DOMAIN}"
            with self.subTest(name=name):
                response = query(self.validator.address, name)
                self.assertIn("A", types(response.answer).split(), self.validator.log()[-1500:])
                self.assertFalse(is_authenticated(response))
                self.assertIn("; unsigned answer", self.delv(self.node.dns, self.key, name))

    def test_any_nsec_and_rrsig_queries(self):
        cases = [("web", "ANY"), ("dyn", "ANY"), ("web", "NSEC"), ("alias.dyn", "NSEC"), ("x", "NSEC")]
        for name, record_type in cases:
            with self.subTest(name=name, type=record_type):
                response = query(self.validator.address, f"{name}.{DOMAIN}", record_type)
                self.assertTrue(is_authenticated(response), f"{response}\n{self.validator.log()[-1500:]}")
        self.assertEqual(types(query(self.node.dns, f"web.{DOMAIN}", "RRSIG").answer), "RRSIG")

    def test_clients_that_set_co_get_nxdomain(self):
        message = dns.message.make_query(f"nothing.{DOMAIN}", "A", ednsflags=dns.flags.DO | COMPACT_ANSWERS_OK)
        response = exchange(self.node, message)
        self.assertEqual((response.rcode(), response.ednsflags), (dns.rcode.NXDOMAIN, message.ednsflags))


class CompactSourcesTest(Sources, ValidationTest):
    denial, missing = "compact", "NOERROR"


class WhiteLiesSourcesTest(Sources, ValidationTest):
    denial, missing = "nsec3", "NXDOMAIN"

    def test_resolvers_get_an_encloser_record_that_they_cache(self):
        """Knot Resolver drops one that spans one hash, and then answers missing names from a cached `*` RRset."""
        for flags, expected in (("RD", 1), ("RD CD", 2), ("", 2)):
            authority = query(self.node.dns, f"nothing.{DOMAIN}", flags=flags).authority
            (encloser,) = (rrset for rrset in authority if rrset.rdtype == dns.rdatatype.NSEC3 and rrset[0].windows)
            span = int.from_bytes(encloser[0].next, "big") - int(encloser.name[0], 32)
            self.assertEqual((span, "DNSKEY" in str(encloser[0])), (expected, expected == 2), flags)


class DeleteRequestTest(ValidationTest):
    def test_a_delete_record_replaces_the_generated_ones(self):
        directory = self.directory()
        key = Key(directory, DOMAIN)
        for line in ("@ CDS 0 0 0 00", "@ CDNSKEY 0 3 0 AA=="):
            (directory / "zone").write_text(f"{SOA}{line}\n")
            node = self.server("--zone", f"{DOMAIN}={directory / 'zone'}", "--dnssec-key", key.path)
            served = [resolve(node, f"{DOMAIN}.", kind) for kind in ("CDS", "CDNSKEY")]
            self.assertEqual(served, [["0 0 0 00"], ["0 3 0 AA=="]], line)


class SigningQueueTest(ValidationTest):
    @classmethod
    def setUpClass(cls):
        key = Key(cls.directory(), DOMAIN)
        cls.node = cls.server("--domain", DOMAIN, "--etcd", "127.0.0.1:0", "--dnssec-key", key.path)

    def test_a_burst_of_random_names_does_not_displace_stored_names(self):
        put(self.node, f"fresh.{DOMAIN}", host="10.0.0.3")
        burst = [dns.message.make_query(f"r{n}.{DOMAIN}", "A", want_dnssec=True).to_wire() for n in range(1000)]
        before = self.node.metric("regdns_dns_signing_queries_total")
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            for packet in burst:
                client.sendto(packet, dnsraw.hostport(self.node.dns))
        self.assertEqual(types(query(self.node.dns, f"fresh.{DOMAIN}", tcp=True).answer), "A RRSIG")
        self.assertEqual(query(self.node.dns, f"x.{DOMAIN}", dnssec=False, tcp=True).rcode(), dns.rcode.NXDOMAIN)
        self.assertGreater(self.node.metric("regdns_dns_signing_queries_total"), before)
