"""Zone files that dnssec-signzone has signed: validation, and a comparison with NSD serving the same files."""

import os
import subprocess

import dns.flags
import dns.rcode
import dns.rdatatype
import dns.zone
from resolver.support import unused_port
from servers import wait_for
from validators import SOA, Case, Key, ValidationTest, is_authenticated, put, query, run, sign_zone, types

# The options of dnssec-signzone for each zone.
ZONES = {"nsec.example": (), "nsec3.example": ("-3", "ab12", "-H", "100"), "optout.example": ("-3", "-", "-A")}
RECORDS = r"""
www 120 A 192.0.2.1
www 120 A 192.0.2.2
www 900 TXT "text"
Mixed MX 10 WWW
\000.www TXT "the first name after www"
a.b.deep TXT "below two empty non-terminals"
*.wild A 192.0.2.3
own.wild TXT "not from the wildcard"
a.*.empty TXT "the wildcard is an empty non-terminal"
*.hop CNAME x.wild
alias CNAME www
dangling CNAME nothing
moved DNAME wild
secure NS ns
insecure NS ns
far.away NS ns.far.away
ns.far.away A 192.0.2.54
"""
CASES = [
    Case("www", "A", types="A"),
    Case("WwW", "TXT", types="TXT"),
    Case("mixed", "MX", types="MX"),
    Case("www", "AAAA"),
    Case("b.deep", "A"),
    Case("own.wild", "A"),
    Case("*.wild", "A", types="A"),
    Case("alias", "A", types="CNAME A"),
    Case("alias", "CNAME", types="CNAME"),
    Case("alias", "MX", types="CNAME"),
    Case("secure", "DS", types="DS"),
    Case("www.secure", "A", types="A"),
]
# Under opt-out, these responses do not prove that there is no unsigned delegation, so they are insecure.
CASES_WITH_COVERING_RECORDS = [
    *(Case(name, "A", "NXDOMAIN") for name in ("nothing", "0", "zzz", "p.q.deep", "x.own.wild", "any", "_a._tcp")),
    Case("x.y.wild", "A", types="A"),
    Case("x.wild", "TXT"),
    Case("x.empty", "A"),
    Case("x.hop", "A", types="CNAME A"),
    Case("x.hop", "TXT", types="CNAME"),
    Case("dangling", "A", "NXDOMAIN", "CNAME"),
    Case("x.moved", "A", types="DNAME CNAME A"),
    Case("insecure", "DS"),
    Case("far.away", "DS"),
    Case("away", "A"),
]


def cases(zone, selected):
    return [case._replace(name=f"{case.name}.{zone}") for case in selected]


def lines(section):
    return sorted(line.lower() for rrset in section for line in rrset.to_text().splitlines())


class PresignedTest(ValidationTest):
    @classmethod
    def setUpClass(cls):
        directory = cls.directory()
        (directory / "insecure").write_text(SOA + "www A 192.0.2.4\n")
        cls.keys, cls.files, children = {}, {}, {}
        for zone, options in ZONES.items():
            cls.keys[zone], child_key = Key(directory, zone), Key(directory, f"secure.{zone}")
            cls.files[zone] = sign_zone(cls.keys[zone], RECORDS + child_key.ds, *options)
            children[f"secure.{zone}"] = sign_zone(child_key, "www A 192.0.2.3")
            children[f"insecure.{zone}"] = directory / "insecure"
        child = cls.server(*(word for zone, path in children.items() for word in ("--zone", f"{zone}={path}")))
        cls.node = cls.server(
            *(word for zone, path in cls.files.items() for word in ("--zone", f"{zone}={path}")),
            *(word for zone in children for word in ("--forward-zone", f"{zone}={child.dns}")),
        )
        stubs = dict.fromkeys(ZONES, cls.node.dns) | dict.fromkeys(children, child.dns)
        cls.validator = cls.unbound(cls.keys.values(), stubs=stubs)

    def nsd(self):
        directory, port = self.directory(), unused_port()
        empty = "".join(f'{name}: ""\n' for name in ("username", "chroot", "pidfile", "database", "xfrdfile"))
        (directory / "nsd.conf").write_text(
            f'server:\nip-address: 127.0.0.1@{port}\n{empty}zonelistfile: "{directory}/list"\nxfrdir: "{directory}"\n'
            "minimal-responses: yes\nrrl-ratelimit: 0\nremote-control:\ncontrol-enable: no\n"
            + "".join(f'zone:\nname: {zone}\nzonefile: "{path}"\n' for zone, path in self.files.items())
        )
        with open(directory / "nsd.log", "wb") as log:
            process = subprocess.Popen(["/usr/sbin/nsd", "-d", "-c", directory / "nsd.conf"], stdout=log, stderr=log)
        self.addCleanup(process.wait, 20)
        self.addCleanup(process.terminate)
        wait_for(lambda: "nsd started" in (directory / "nsd.log").read_text(), "NSD has started")
        return f"127.0.0.1:{port}"

    def test_unbound_validates(self):
        for zone in ZONES:
            secure = CASES + ([] if zone == "optout.example" else CASES_WITH_COVERING_RECORDS)
            self.assert_unbound_validates(self.validator, cases(zone, secure))
            response = query(self.validator.address, f"www.insecure.{zone}")
            self.assertEqual((types(response.answer), is_authenticated(response)), ("A", False))
        for case in cases("optout.example", CASES_WITH_COVERING_RECORDS):
            self.assertEqual(dns.rcode.to_text(query(self.validator.address, case.name, case.type).rcode()), case.rcode)

    def test_delv_validates(self):
        names = ("www", "b.deep", "nothing", "x.y.wild", "x.hop", "x.moved", "insecure", "www.secure")
        for zone, key in self.keys.items():
            secure = CASES + ([] if zone == "optout.example" else CASES_WITH_COVERING_RECORDS)
            self.assert_delv_validates(self.node.dns, key, cases(zone, [c for c in secure if c.name in names]))
            self.assertIn("; unsigned answer", self.delv(self.node.dns, key, f"www.insecure.{zone}"))

    def test_responses_equal_those_of_nsd(self):
        nsd = self.nsd()
        for zone, path in self.files.items():
            owners = dns.zone.from_file(str(path), zone).nodes
            hashed = [str(name) for name, node in owners.items() if node.get_rdataset(1, dns.rdatatype.NSEC3)]
            others = [Case(name, "A") for name in ("x.insecure", "x.far.away", "ns.far.away", *hashed[:1])]
            apex = [Case(zone, name) for name in ("SOA", "NS", "DNSKEY", "NSEC3PARAM", "NSEC", "DS", "A")]
            for case in cases(zone, [*CASES, *CASES_WITH_COVERING_RECORDS, *others, Case("www", "RRSIG")]) + apex:
                # The second query with DO is answered from the cache.
                for dnssec in (True, False, True):
                    with self.subTest(name=case.name, type=case.type, dnssec=dnssec):
                        ours, theirs = (query(to, case.name, case.type, "", dnssec) for to in (self.node.dns, nsd))
                        self.assertEqual(ours.flags & ~dns.flags.RA, theirs.flags)
                        self.assertEqual(lines(ours.answer), lines(theirs.answer))
                        self.assertEqual(lines(ours.authority), lines(theirs.authority))

    def test_loading_reports_no_problems(self):
        self.assertNotRegex(self.node.log(), "(warning|error) +zones")
        self.assertGreater(self.node.metric('regdns_zone_signature_end_timestamp_seconds{zone="nsec.example"}'), 1e9)


class ConflictTest(ValidationTest):
    """The file wins over registrations and keys, except in a registry domain."""

    @classmethod
    def setUpClass(cls):
        directory = cls.directory()
        cls.keys = {zone: Key(directory, zone) for zone in ("file.example", "old.example", "registry.example")}
        child_key = Key(directory, "registry.file.example")
        text = f"www A 192.0.2.1\nregistry NS ns\n{child_key.ds}"
        cls.expired = sign_zone(cls.keys["old.example"], "", "-P", "-s", "20200101000000", "-e", "20200201000000")
        cls.node = cls.server(
            *("--etcd", "127.0.0.1:0", "--domain", "registry.example", "--domain", "registry.file.example"),
            *("--zone", f"file.example={sign_zone(cls.keys['file.example'], text)}"),
            *("--zone", f"old.example={cls.expired}"),
            *("--zone", f"registry.example={sign_zone(cls.keys['registry.example'], 'www A 192.0.2.1')}"),
            *("--dnssec-key", Key(directory, "file.example").path),
            *("--dnssec-key", cls.keys["registry.example"].path, "--dnssec-key", child_key.path),
        )
        cls.validator = cls.unbound(cls.keys.values(), stubs=dict.fromkeys(cls.keys, cls.node.dns))

    def assert_reported(self, text):
        wait_for(lambda: text in self.node.log(), f"the log says '{text}'")
        self.assertIn(text, str(self.node.request("GET", "/readyz")[1]))
        self.assertEqual(self.node.log().count(text), 1)

    def test_registrations_and_keys_do_not_change_the_zone(self):
        put(self.node, "web.registry.file.example", host="10.0.0.3")
        put(self.node, "www.file.example", host="10.0.0.1")
        put(self.node, "new.file.example", host="10.0.0.2")
        expected = [Case("www", "A", types="A"), Case("new", "A", "NXDOMAIN"), Case("web.registry", "A", types="A")]
        self.assert_unbound_validates(self.validator, cases("file.example", expected))
        self.assertEqual(len(query(self.node.dns, "www.file.example", dnssec=False).answer[0]), 1)
        self.assertEqual(query(self.node.dns, "new.file.example", dnssec=False).rcode(), dns.rcode.NXDOMAIN)
        self.assert_reported("file.example. is pre-signed, so its --dnssec-key is not used")
        self.assert_reported("file.example. is pre-signed, so the registrations at or below")

    def test_a_registry_domain_is_signed_online(self):
        put(self.node, "web.registry.example", host="10.0.0.1")
        expected = [Case("www", "A", types="A"), Case("web", "A", types="A"), Case("nothing", "A")]
        self.assert_unbound_validates(self.validator, cases("registry.example", expected))
        self.assert_reported("registry.example. is a registry domain, so the signatures in the file are not served")

    def test_expired_signatures_are_served_and_reported(self):
        self.assertEqual(types(query(self.node.dns, "old.example", "SOA").answer), "RRSIG SOA")
        self.assertEqual(query(self.validator.address, "old.example", "SOA").rcode(), dns.rcode.SERVFAIL)
        self.assert_reported("signatures of old.example. expired at 2020-02-01")
        command = f"{os.environ['REGDNS']} check-config --forward off --zone old.example={self.expired} 2>&1"
        self.assertIn("expired at 2020-02-01", run(self.expired.parent, "sh", "-c", command))
