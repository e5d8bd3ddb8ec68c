"""Unbound and delv validate what regdns signs online."""

import dns.dnssec
import dns.flags
import dns.rcode
import dns.rdatatype
from servers import wait_for
from validators import SOA, Case, Key, ValidationTest, is_authenticated, put, query, sign_zone, types

ALGORITHMS = {"ecdsa.example": "ECDSAP256SHA256", "ed.example": "ED25519", "rsa.example": "RSASHA256"}
DOMAIN = "ecdsa.example"
FILE_ZONE = """
www A 192.0.2.1
www AAAA 2001:db8::1
www CAA 0 issue "ca.example"
Mixed MX 10 WWW
a.b.deep TXT "below two empty non-terminals"
*.wild A 192.0.2.2
*.hop CNAME www
alias CNAME www
dangling CNAME nothing
registry CNAME web.ecdsa.example.
moved DNAME wild
secure NS ns
insecure NS ns
referred NS ns.referred
ns.referred A 192.0.2.54
"""


class OnlineSigning:
    """The tests for each denial mode."""

    @classmethod
    def setUpClass(cls):
        directory = cls.directory()
        # SkyDNS users have a lone RSA zone-signing key.
        cls.keys = {zone: Key(directory, zone, name, ksk=name != "RSASHA256") for zone, name in ALGORITHMS.items()}
        cls.keys["file.example"] = Key(directory, "file.example")
        child_key = Key(directory, "secure.file.example")
        (directory / "parent").write_text(SOA + FILE_ZONE + child_key.ds)
        (directory / "insecure").write_text(SOA + "www A 192.0.2.4\n")
        children = cls.server(
            *("--zone", f"secure.file.example={sign_zone(child_key, 'www A 192.0.2.3')}"),
            *("--zone", f"insecure.file.example={directory / 'insecure'}"),
        )
        cls.node = cls.server(
            *("--etcd", "127.0.0.1:0", "--dnssec-denial", cls.denial, "--zone", f"file.example={directory / 'parent'}"),
            *(word for zone in ALGORITHMS for word in ("--domain", zone)),
            *(word for key in cls.keys.values() for word in ("--dnssec-key", key.path)),
            *("--forward-zone", f"secure.file.example={children.dns}"),
            *("--forward-zone", f"insecure.file.example={children.dns}"),
        )
        for zone in ALGORITHMS:
            for number in (1, 2, 3):
                put(cls.node, f"i{number}.web.{zone}", host=f"10.0.0.{number}", port=80)
            put(cls.node, f"alias.{zone}", host=f"web.{zone}")
            put(cls.node, f"note.{zone}", text="hello")
        put(cls.node, f"ns1.ns.dns.{DOMAIN}", host="192.0.2.53")
        stubs = dict.fromkeys(cls.keys, cls.node.dns)
        stubs |= dict.fromkeys(("secure.file.example", "insecure.file.example"), children.dns)
        cls.validator = cls.unbound(cls.keys.values(), stubs=stubs)

    def registry_cases(self, zone):
        return [
            Case(f"web.{zone}", "A", types="A"),
            Case(f"web.{zone}", "TXT"),
            Case(f"nothing.{zone}", "A", self.missing),
            Case(f"any.web.{zone}", "A", types="A"),
            Case(f"alias.{zone}", "A", types="CNAME A"),
            Case(f"web.{zone}", "SRV", types="SRV"),
            Case(f"*.web.{zone}", "SRV", types="SRV"),
            Case(f"p.q.r.{zone}", "A", self.missing),
            Case(f"NoTe.{zone}", "TXT", types="TXT"),
            Case(zone, "CAA"),
            *(Case(zone, name, types=name) for name in ("SOA", "NS", "DNSKEY")),
        ]

    def file_cases(self):
        cases = [
            Case("www", "A", types="A"),
            Case("mixed", "MX", types="MX"),
            Case("www", "TXT"),
            Case("b.deep", "A"),
            Case("nothing", "A", self.missing),
            Case("x.y.wild", "A", types="A"),
            Case("x.wild", "TXT"),
            Case("x.hop", "AAAA", types="CNAME AAAA"),
            Case("alias", "A", types="CNAME A"),
            Case("alias", "TXT", types="CNAME"),
            Case("dangling", "A", self.missing, "CNAME"),
            Case("x.moved", "A", types="DNAME CNAME A"),
            Case("secure", "DS", types="DS"),
            Case("insecure", "DS"),
            Case("www.secure", "A", types="A"),
        ]
        return [case._replace(name=f"{case.name}.file.example") for case in cases]

    def validate(self, response):
        """Checks the signature of every RRset in the answer section, and returns the first RRset."""
        keys = query(self.node.dns, DOMAIN, "DNSKEY").answer
        keys = {rrset.name: rrset for rrset in keys if rrset.rdtype == dns.rdatatype.DNSKEY}
        signatures = {(rrset.name, rrset.covers): rrset for rrset in response.answer if rrset.covers}
        rrsets = [rrset for rrset in response.answer if not rrset.covers]
        for rrset in rrsets:
            dns.dnssec.validate(rrset, signatures[rrset.name, rrset.rdtype], keys)
        return rrsets[0]

    def test_unbound_validates_the_registry_with_each_algorithm(self):
        self.assert_unbound_validates(self.validator, [c for zone in ALGORITHMS for c in self.registry_cases(zone)])

    def test_delv_validates_the_registry_with_each_algorithm(self):
        for zone in ALGORITHMS:
            self.assert_delv_validates(self.node.dns, self.keys[zone], self.registry_cases(zone)[:5])

    def test_unbound_validates_a_zone_file(self):
        across_zones = Case("registry.file.example", "A", types="CNAME A")
        self.assert_unbound_validates(self.validator, [*self.file_cases(), across_zones])

    def test_delv_validates_a_zone_file(self):
        self.assert_delv_validates(self.node.dns, self.keys["file.example"], self.file_cases())

    def test_a_delegation_without_ds_is_provably_insecure(self):
        response = query(self.validator.address, "www.insecure.file.example")
        self.assertEqual((types(response.answer), is_authenticated(response)), ("A", False), self.validator.log())
        output = self.delv(self.node.dns, self.keys["file.example"], "www.insecure.file.example")
        self.assertIn("; unsigned answer", output)

    def test_referrals_have_the_ds_records_or_their_denial(self):
        for child, proof in (("secure", "DS"), ("referred", self.denial_type)):
            response = query(self.node.dns, f"www.{child}.file.example", flags="")
            self.assertEqual(types(response.authority), " ".join(sorted((proof, "NS", "RRSIG"))))
            self.assertEqual([dns.rdatatype.to_text(s.covers) for s in response.authority if s.covers], [proof])
            self.assertFalse(response.flags & dns.flags.AA)
        self.assertEqual(types(response.additional), "A", "glue is not signed")

    def test_queries_without_do_get_no_dnssec_records(self):
        for _ in range(2):
            self.assertEqual(types(query(self.node.dns, f"web.{DOMAIN}").answer), "A RRSIG")
            self.assertEqual(types(query(self.node.dns, f"web.{DOMAIN}", dnssec=False).answer), "A")
        response = query(self.node.dns, f"nothing.{DOMAIN}", dnssec=False)
        self.assertEqual((response.rcode(), types(response.authority)), (dns.rcode.NXDOMAIN, "SOA"))

    def test_cached_denials_do_not_hide_records_that_exist(self):
        put(self.node, f"a.every.{DOMAIN}", host="10.0.1.1", text="text")
        put(self.node, f"b.every.{DOMAIN}", host="2001:db8::2")
        put(self.node, f"c.every.{DOMAIN}", host="10.0.1.2", mail=True)
        put(self.node, f"x.y.sibling.{DOMAIN}", host="10.0.1.3")
        denials = [
            *(Case(f"{name}.{DOMAIN}", "LOC") for name in ("every", "any.every", "y.sibling")),
            *(Case(f"{name}.{DOMAIN}", "A", self.missing) for name in ("z.every", "siblinf", "w.y.sibling")),
            *(Case(name, "LOC") for name in ("www.file.example", "z.wild.file.example", "file.example", DOMAIN)),
        ]
        records = [
            *(Case(f"every.{DOMAIN}", name, types=name) for name in ("A", "AAAA", "SRV", "TXT", "MX")),
            *(Case(f"{name}.{DOMAIN}", "A", types="A") for name in ("any.every", "*.every", "x.y.sibling")),
            *(Case("www.file.example", name, types=name) for name in ("AAAA", "CAA")),
            Case("z.wild.file.example", "A", types="A"),
            Case("file.example", "NS", types="NS"),
            Case(DOMAIN, "CDS", types="CDS"),
        ]
        self.assert_unbound_validates(self.validator, denials + records)

    def test_a_denied_ancestor_does_not_hide_a_synthesized_name(self):
        # QNAME minimization queries each ancestor, and a signed NXDOMAIN denies everything below it (RFC 8020).
        self.node.register("mail", "10.0.2.1:25")
        cases = [Case(f"_mail._tcp.{DOMAIN}", "SRV", types="SRV"), Case(f"i1.any.{DOMAIN}", "A", types="A")]
        self.assert_unbound_validates(self.validator, cases)

    def test_policy_limited_sets_validate(self):
        for service, policy in (("limited", {"max_answers": 2}), ("weighted", {"weighted": True, "max_answers": 2})):
            for number in range(1, 7):
                self.node.register(service, f"10.0.3.{number}:80")
            self.node.call("PUT", f"/api/v1/policies/{service}", policy)
            name, subsets = f"{service}.{DOMAIN}", set()

            def has_varied(name=name, subsets=subsets):
                subsets.add(frozenset(self.validate(query(self.node.dns, name))))
                return len(subsets) > 2

            wait_for(has_varied, "three different subsets have been served")
            self.assertEqual({len(subset) for subset in subsets}, {2})
            self.assert_unbound_validates(self.validator, [Case(name, kind, types=kind) for kind in ("A", "SRV")])

    def test_large_and_sampled_sets_validate(self):
        # The long targets make the SRV records too large for any message.
        for number in range(300):
            put(self.node, f"i{number}{3 * ('.' + 63 * 'x')}.big.ed.example", host=f"10.1.{number >> 8}.{number & 255}")
        cases = [Case("big.ed.example", name, types=name) for name in ("A", "SRV")]
        self.assert_unbound_validates(self.validator, cases)

    def test_lease_capped_ttls_validate(self):
        put(self.node, f"a.leased.{DOMAIN}", lease=500, host="10.0.4.1")
        put(self.node, f"b.leased.{DOMAIN}", lease=40, host="10.0.4.2")
        for name in (f"leased.{DOMAIN}", f"b.leased.{DOMAIN}"):
            response = query(self.node.dns, name)
            self.validate(response)
            self.assertLessEqual(max(rrset.ttl for rrset in response.answer), 40, response)
            self.assertLessEqual(self.assert_secure(self.validator, Case(name, "A", types="A")).answer[0].ttl, 40)

    def test_a_changed_set_gets_a_new_signature(self):
        for count in (1, 2, 3):
            put(self.node, f"i{count}.growing.{DOMAIN}", host=f"10.0.5.{count}")
            self.assertEqual(len(self.validate(query(self.node.dns, f"growing.{DOMAIN}"))), count)

    def test_a_corrupted_signature_is_rejected(self):
        key = self.keys[DOMAIN]
        intact = Case(f"note.{DOMAIN}", "TXT", types="TXT")
        for covered, name in (("A", f"web.{DOMAIN}"), (self.denial_type, f"nothing.{DOMAIN}")):
            proxy = self.corrupting_proxy(self.node.dns, covered)
            unbound = self.unbound([key], forwarder=proxy)
            self.assert_secure(unbound, intact)
            self.assertEqual(query(unbound.address, name).rcode(), dns.rcode.SERVFAIL)
            self.assertIn("validation failure", unbound.log())
            output = self.delv(proxy, key, name)
            self.assertRegex(output, "RRSIG failed to verify|no valid signature")
            self.assertNotIn("fully validated", output)


class CompactDenialTest(OnlineSigning, ValidationTest):
    denial, denial_type, missing = "compact", "NSEC", "NOERROR"


class WhiteLiesTest(OnlineSigning, ValidationTest):
    denial, denial_type, missing = "nsec3", "NSEC3", "NXDOMAIN"


class RolloverTest(ValidationTest):
    def test_each_step_of_a_rollover_validates(self):
        directory = self.directory()
        old, new = Key(directory, DOMAIN), Key(directory, DOMAIN)
        settings = directory / "regdns.yaml"
        settings.write_text(f"dnssec-key: {old.path}\n")
        server = self.server("--config", settings, "--domain", DOMAIN)
        server.register("web", "10.0.0.1:80")
        cases = [Case(f"web.{DOMAIN}", "A", types="A"), Case(f"nothing.{DOMAIN}", "A")]

        def published():
            rrsets = query(server.dns, DOMAIN, "DNSKEY").answer
            return {dns.dnssec.key_id(key) for rrset in rrsets if not rrset.covers for key in rrset}

        for keys in ([old], [old, new], [new]):
            settings.write_text(f"dnssec-key: [{', '.join(str(key.path) for key in keys)}]\n")
            server.reload()
            wait_for(lambda keys=keys: published() == {key.tag for key in keys}, "the keys are published")
            for key in keys:
                self.assert_delv_validates(server.dns, key, cases)
        self.assert_unbound_validates(self.unbound([new], stubs={DOMAIN: server.dns}), cases)
        self.assertNotIn("fully validated", self.delv(server.dns, old, cases[0].name))
