"""The DO, CD and AD bits through the forwarder (RFC 6840 §5.6 to §5.9), and validation by its clients."""

import dns.flags
import dns.rcode
from validators import SOA, Case, Key, ValidationTest, is_authenticated, put, query, sign_zone, types

PUBLIC = """
www A 192.0.2.1
www A 192.0.2.2
*.wild A 192.0.2.3
*.back CNAME web.registry.example.
moved DNAME registry.example.
alias CNAME www
office NS ns
own NS ns
"""


class ForwardingTest(ValidationTest):
    """Clients query regdns, which forwards to a validating Unbound."""

    @classmethod
    def setUpClass(cls):
        directory = cls.directory()
        names = ("public.example", "stub.example", "expired.example", "registry.example")
        cls.keys = keys = {zone: Key(directory, zone) for zone in names}
        office_key, own_key = Key(directory, "office.public.example"), Key(directory, "own.public.example")
        past = ("-P", "-s", "20200101000000", "-e", "20200201000000")
        (directory / "plain").write_text(SOA + "www A 192.0.2.4\n")
        office = cls.server("--zone", f"office.public.example={sign_zone(office_key, 'pc A 192.0.2.5')}")
        files = {
            "public.example": sign_zone(keys["public.example"], PUBLIC + office_key.ds + own_key.ds),
            "stub.example": sign_zone(keys["stub.example"], "*.wild A 192.0.2.6", "-3", "-"),
            "expired.example": sign_zone(keys["expired.example"], "www A 192.0.2.7", *past),
            "plain.example": directory / "plain",
        }
        origin = cls.server(*(word for zone, path in files.items() for word in ("--zone", f"{zone}={path}")))
        # The upstream resolves the targets in regdns's domain to NXDOMAIN, as a public resolver would.
        (directory / "empty").write_text(SOA)
        outside = cls.server("--zone", f"registry.example={directory / 'empty'}")
        stubs = dict.fromkeys(files, origin.dns) | {"registry.example": outside.dns}
        upstream = cls.unbound([keys["public.example"], keys["expired.example"]], stubs=stubs)
        cls.node = cls.server(
            *("--domain", "registry.example", "--dnssec-key", keys["registry.example"].path),
            *("--etcd", "127.0.0.1:0", "--stubzones", "true", "--forward", upstream.address),
            *("--forward-zone", f"office.public.example={office.dns}"),
            *("--zone", f"own.public.example={directory / 'plain'}", "--dnssec-key", own_key.path),
        )
        port = int(origin.dns.split(":")[1])
        put(cls.node, "ns.stub.example.stub.dns.registry.example", host="127.0.0.1", port=port)
        put(cls.node, "web.registry.example", host="10.0.0.1")
        for name, target in (("out", "www"), ("star", "y.wild"), ("gone", "missing")):
            put(cls.node, f"{name}.registry.example", host=f"{target}.public.example")
        put(cls.node, "bogus.registry.example", host="www.expired.example")
        put(cls.node, "unsigned.registry.example", host="www.plain.example")
        cls.validator = cls.unbound(keys.values(), forwarder=cls.node.dns)

    def test_validators_accept_forwarded_responses(self):
        cases = [
            Case("www.public.example", "A", types="A"),
            Case("www.public.example", "TXT"),
            Case("nothing.public.example", "A", "NXDOMAIN"),
            Case("x.wild.public.example", "A", types="A"),
            Case("alias.public.example", "A", types="CNAME A"),
            # The DS records of a forward zone and of a local zone come from the parent's servers.
            Case("www.own.public.example", "A", types="A"),
            Case("pc.office.public.example", "A", types="A"),
        ]
        self.assert_unbound_validates(self.validator, cases)
        # These queries are answered from the cache.
        self.assert_delv_validates(self.node.dns, self.keys["public.example"], cases)

    def test_validators_accept_responses_from_a_stub_zone(self):
        cases = [Case("x.wild.stub.example", "A", types="A"), Case("nothing.stub.example", "A", "NXDOMAIN")]
        self.assert_unbound_validates(self.validator, cases)
        self.assert_delv_validates(self.node.dns, self.keys["stub.example"], cases)

    def test_composed_chains_have_all_signatures_and_proofs(self):
        for case, covered in (
            (Case("out.registry.example", "A", types="CNAME A"), "A CNAME"),
            (Case("star.registry.example", "A", types="CNAME A"), "A CNAME NSEC"),
            (Case("gone.registry.example", "A", "NXDOMAIN", "CNAME"), "CNAME NSEC SOA"),
            (Case("x.back.public.example", "A", types="CNAME A"), "A CNAME NSEC"),
            (Case("web.moved.public.example", "A", types="DNAME CNAME A"), "A DNAME"),
        ):
            with self.subTest(name=case.name):
                response = query(self.node.dns, case.name)
                found = {rrset.covers.name for rrset in response.answer + response.authority if rrset.covers}
                self.assertEqual(" ".join(sorted(found)), covered, response)
                self.assert_secure(self.validator, case)
                plain = query(self.node.dns, case.name, dnssec=False)
                self.assertNotRegex(types(plain.answer + plain.authority), "RRSIG|NSEC")

    def test_ad_is_passed_only_to_clients_that_set_ad_or_do(self):
        for name, is_signed in (("ad.wild.public.example", True), ("www.plain.example", False)):
            for flags, dnssec, is_wanted in 2 * [("RD", False, False), ("RD AD", False, True), ("RD", True, True)]:
                for tcp in (False, True):
                    response = query(self.node.dns, name, flags=flags, dnssec=dnssec, tcp=tcp)
                    self.assertEqual(is_authenticated(response), is_signed and is_wanted, (name, flags, dnssec))
                    self.assertEqual(bool(response.ednsflags & dns.flags.DO), dnssec)
                    self.assertEqual(types(response.answer), "A RRSIG" if is_signed and dnssec else "A")

    def test_a_composed_chain_is_not_authenticated(self):
        for name in ("unsigned.registry.example", "y.back.public.example"):
            self.assertFalse(is_authenticated(query(self.node.dns, name, flags="RD AD")), name)

    def test_only_clients_that_set_cd_get_bogus_records(self):
        for flags in 2 * ["RD", "RD CD"]:
            is_disabled = "CD" in flags
            response = query(self.node.dns, "www.expired.example", flags=flags)
            self.assertEqual(response.rcode(), dns.rcode.NOERROR if is_disabled else dns.rcode.SERVFAIL)
            self.assertEqual((bool(response.flags & dns.flags.CD), is_authenticated(response)), (is_disabled, False))
            chain = query(self.node.dns, "bogus.registry.example", flags=flags, dnssec=False)
            self.assertEqual((chain.rcode(), types(chain.answer)), (response.rcode(), "A CNAME" if is_disabled else ""))

    def test_errors_have_the_cd_and_do_bits_of_the_query(self):
        response = query(self.node.dns, "uncached.public.example", flags="CD")
        self.assertEqual(response.rcode(), dns.rcode.REFUSED)
        self.assertTrue(response.flags & dns.flags.CD and response.ednsflags & dns.flags.DO)
