"""A name takes the same route whether a client queries it or a CNAME leads to it."""

import socket
import struct
import urllib.parse
import urllib.request

import dnsraw
from servers import wait_for
from support import ResolverTest, addresses, record, response

SOA = record("", "SOA", 2 * dnsraw.wire_name("ns.test") + struct.pack("!5I", 1, 60, 60, 60, 60))
LOOP_OPTION = {"options": [(65011, b"\x01")]}
# Tests that allow recursion only for this address are outside clients themselves.
INSIDER = "127.0.0.77"


def serving(names):
    """Returns a script that follows the CNAMEs in `names`, which maps a name to an IPv4 address or another name."""

    def respond(query):
        name, record_type, _ = query["qs"][0]
        name, records = name.lower().rstrip("."), []
        while name in names and not names[name][0].isdigit() and len(records) < 8:
            records.append(record(name, "CNAME", names[name]))
            name = names[name]
        if name in names and names[name][0].isdigit() and record_type == 1:
            return response(query, *records, record(name, "A", names[name]))
        return response(query, *records, rcode=0 if name in names else 3, authority=[SOA])

    return respond


def owners(message, section="an"):
    return [entry[0].rstrip(".") for entry in message[section]]


def query_from(source, server, name, record_type="A"):
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        client.bind((source, 0))
        client.settimeout(10)
        client.sendto(dnsraw.query(name, record_type), dnsraw.hostport(server.dns))
        return dnsraw.parse(client.recv(4096))


def add_stub_zone(server, zone, address, domain="skydns.local"):
    host, port = dnsraw.hostport(address)
    path = "/".join(reversed(f"ns1.{zone}.stub.dns.{domain}".split(".")))
    body = urllib.parse.urlencode({"value": f'{{"host":"{host}","port":{port}}}'}).encode()
    request = urllib.request.Request(f"http://{server.etcd}/v2/keys/skydns/{path}", body, method="PUT")
    urllib.request.urlopen(request, timeout=20).close()


def explain(server, name, record_type="A"):
    document = server.call("GET", f"/api/v1/lookup?name={name}&type={record_type}")
    return document, " ".join(reason["text"] for reason in document["why"])


class RouteTest(ResolverTest):
    def zone(self, records, apex="corp.test"):
        path = self.directory() / "corp.zone"
        path.write_text(f"$TTL 60\n@ SOA ns1 h 1 1h 30m 2w 30\n@ NS ns1\nns1 A 127.0.0.1\n{records}\n")
        return "--zone", f"{apex}={path}"

    def test_every_route_leads_to_every_other(self):
        targets = {
            "upstream": ("host.public.test", "192.0.2.1"),
            "forward": ("host.lab.test", "192.0.2.2"),
            "inner": ("host.lab.skydns.local", "192.0.2.3"),
            "stub": ("host.office.test", "192.0.2.4"),
            "zone": ("host.corp.test", "192.0.2.5"),
            "registry": ("web.skydns.local", "192.0.2.6"),
            "hosts": ("nas.public.test", "192.0.2.7"),
            "delegation": ("pc.ad.corp.test", "192.0.2.8"),
            "pattern": ("any.web.skydns.local", "192.0.2.6"),
        }

        def upstream(domain, *own):
            """A server with an alias for each target, and a wrong address for the targets that are not its own."""
            names = {f"to-{kind}.{domain}": name for kind, (name, _) in targets.items()}
            names |= {name: address if kind in own else "203.0.113.9" for kind, (name, address) in targets.items()}
            return self.upstream(serving(names))

        public, lab = upstream("public.test", "upstream", "delegation"), upstream("lab.test", "forward")
        inner, office = upstream("lab.skydns.local", "inner"), upstream("office.test", "stub")
        hosts = self.directory() / "hosts"
        hosts.write_text("192.0.2.7 nas.public.test\n")
        aliases = "".join(f"to-{kind} CNAME {name}.\n" for kind, (name, _) in targets.items())
        server = self.server(
            *("--forward", public.address, "--hosts", hosts, "--stubzones", "true", "--etcd", "127.0.0.1:0"),
            *("--forward-zone", f"lab.test={lab.address}", "--forward-zone", f"lab.skydns.local={inner.address}"),
            *self.zone(f"host A 192.0.2.5\nad NS dc.ad\ndc.ad A 127.0.0.9\n{aliases}"),
        )
        add_stub_zone(server, "office.test", office.address)
        server.register("web", "192.0.2.6:80")
        for kind, (name, _) in targets.items():
            server.register(f"to-{kind}", f"{name}:80")
        domains = ("public.test", "lab.test", "lab.skydns.local", "office.test", "corp.test", "skydns.local")
        for kind, (name, address) in targets.items():
            for alias in (name, *(f"to-{kind}.{domain}" for domain in domains)):
                with self.subTest(alias):
                    # The second query finds the caches filled.
                    for tcp in (False, False, True):
                        message = server.query(alias, tcp=tcp)
                        self.assertEqual((message["rcode"], addresses(message)), (0, [address]))
                    self.assertEqual(explain(server, alias)[0]["answers"][-1]["data"], address)
            if kind != "pattern":
                with self.subTest(f"SRV target {name}"):
                    additional = server.query(f"to-{kind}.skydns.local", "SRV")["ar"]
                    self.assertEqual([socket.inet_ntoa(entry[4]) for entry in additional], [address])
        self.assertEqual([name for name in public.names if "public" not in name and ".ad." not in name], [])
        for name, expected in {
            "host.lab.test": f"forward zone lab.test, which is forwarded to {lab.address}",
            "to-stub.corp.test": "the stub zone office.test",
            "to-hosts.public.test": f"{hosts}:1",
            "pc.ad.corp.test": "others get a referral",
        }.items():
            self.assertIn(expected, explain(server, name)[1])
        self.assertEqual(explain(server, "nas.public.test")[0]["source"], "hosts")

    def test_a_chain_that_returns_to_our_names(self):
        names = {"wiki.public.test": "web.skydns.local", "loop.public.test": "loop.corp.test"}
        names |= {"a.old.public.test": "a.corp.test"}
        zone = self.zone("via CNAME wiki.public.test.\nloop CNAME loop.public.test.\nold DNAME old.public.test.")
        server = self.server("--forward", self.upstream(serving(names)).address, *zone)
        missing = server.query("wiki.public.test")
        self.assertEqual((missing["rcode"], missing["aa"], owners(missing, "ns")), (3, 0, ["skydns.local"]))
        server.register("web", "192.0.2.6:80")
        self.assertEqual(addresses(server.query("wiki.public.test")), ["192.0.2.6"])
        chain = ["via.corp.test", "wiki.public.test", "web.skydns.local"]
        self.assertEqual(owners(server.query("via.corp.test")), chain)
        self.assertEqual(owners(server.query("loop.public.test")), ["loop.public.test", "loop.corp.test"])
        self.assertEqual(owners(server.query("loop.corp.test")), ["loop.corp.test", "loop.public.test"])
        redirected = server.query("a.old.corp.test")
        self.assertEqual((redirected["rcode"], owners(redirected, "ns")), (3, ["corp.test"]))

    def test_a_cached_chain_follows_a_new_route(self):
        public = self.upstream(serving({"www.public.test": "cdn.other.test", "cdn.other.test": "203.0.113.9"}))
        hosts = self.directory() / "hosts"
        hosts.write_text("")
        flags = ("--hosts", hosts, "--stubzones", "true", "--etcd", "127.0.0.1:0")
        server = self.server("--forward", public.address, *flags)
        for _ in range(3):
            self.assertEqual(addresses(server.query("www.public.test")), ["203.0.113.9"])
        add_stub_zone(server, "other.test", self.upstream("192.0.2.4").address)
        self.assertEqual(addresses(server.query("www.public.test")), ["192.0.2.4"])
        hosts.write_text("0.0.0.0 cdn.other.test\n")
        server.reload()
        wait_for(lambda: addresses(server.query("www.public.test")) == ["0.0.0.0"], "the target is blocked")
        self.assertEqual(public.names, ["www.public.test."])

    def test_outside_clients_get_no_recursion(self):
        public, lab, office = self.upstream("192.0.2.1"), self.upstream("192.0.2.2"), self.upstream("192.0.2.4")
        server = self.server(
            *("--forward", public.address, "--forward-zone", f"lab.test={lab.address}"),
            *("--allow-recursion", f"{INSIDER}/32", "--stubzones", "true", "--etcd", "127.0.0.1:0"),
            *self.zone("ad NS dc.ad\ndc.ad A 127.0.0.9\npc CNAME pc.ad"),
        )
        add_stub_zone(server, "office.test", office.address)
        for service in ("public", "lab", "office"):
            server.register(service, f"host.{service}.test:80")
        names = ("public.skydns.local", "lab.skydns.local", "host.lab.test", "pc.ad.corp.test", "pc.corp.test")
        for name in names:
            self.assertEqual(addresses(server.query(name)), [], name)
        self.assertEqual(server.query("public.skydns.local", "SRV")["ar"], [])
        self.assertIn("--allow-recursion", explain(server, "public.skydns.local")[1])
        self.assertEqual(public.names + lab.names, [])
        # Neither client gets a response that was cached for the other.
        for name in names:
            self.assertEqual(len(addresses(query_from(INSIDER, server, name))), 1, name)
            self.assertEqual(addresses(server.query(name)), [], name)
        self.assertEqual(server.query("host.lab.test")["rcode_name"], "REFUSED")
        self.assertEqual(owners(server.query("pc.ad.corp.test"), "ns"), ["ad.corp.test"])
        self.assertEqual(addresses(server.query("office.skydns.local")), ["192.0.2.4"])

    def test_forward_zones_without_upstreams(self):
        lab, office = self.upstream("192.0.2.2"), self.upstream("192.0.2.4")
        pointer = self.upstream(lambda query: response(query, record(query["qs"][0][0], "PTR", "router.lan")))
        zones = {"a.b.skydns.local": lab, "test": lab, "x.office.test": lab, "168.192.in-addr.arpa": pointer}
        server = self.server(
            *(word for zone, upstream in zones.items() for word in ("--forward-zone", f"{zone}={upstream.address}")),
            *("--stubzones", "true", "--etcd", "127.0.0.1:0", *self.zone("ad NS dc.ad")),
        )
        add_stub_zone(server, "office.test", office.address)
        server.register("nas", "192.168.0.7:80")
        for name in ("a.b.skydns.local", "x.a.b.skydns.local", "other.test", "pc.ad.corp.test", "a.x.office.test"):
            self.assertEqual(addresses(server.query(name)), ["192.0.2.2"], name)
        self.assertEqual(addresses(server.query("a.office.test")), ["192.0.2.4"])
        codes = {"b.skydns.local": 0, "c.b.skydns.local": 3, "none.corp.test": 3, "www.example.org": 5}
        self.assertEqual({name: server.query(name)["rcode"] for name in codes}, codes)
        self.assertEqual(owners(server.query("pc.ad.corp.test", flags=0), "ns"), ["ad.corp.test"])
        self.assertEqual(server.query("1.0.168.192.in-addr.arpa", "PTR")["an"][0][4], "router.lan.")
        self.assertEqual(server.query("7.0.168.192.in-addr.arpa", "PTR")["an"][0][4], "router.lan.")
        self.assertIn("--forward off", explain(server, "www.example.org")[1])

    def test_aliases_between_two_sites(self):
        flags = ("--stubzones", "true", "--etcd", "127.0.0.1:0")
        east, west = (self.server("--domain", f"{site}.test", *flags) for site in ("east", "west"))
        add_stub_zone(east, "west.test", west.dns, "east.test")
        add_stub_zone(west, "east.test", east.dns, "west.test")
        east.register("db", "192.0.2.1:80")
        west.register("db", "db.east.test:80")
        east.register("app", "db.west.test:80")
        east.register("loop", "loop.west.test:80")
        west.register("loop", "loop.east.test:80")
        self.assertEqual(owners(east.query("app.east.test")), ["app.east.test", "db.west.test", "db.east.test"])
        self.assertEqual(addresses(west.query("app.east.test")), ["192.0.2.1"])
        self.assertEqual(addresses(west.query("db.west.test", edns=LOOP_OPTION)), [])
        self.assertEqual(owners(east.query("loop.east.test")), ["loop.east.test", "loop.west.test"])

    def test_a_chain_into_a_restricted_domain(self):
        public = self.upstream(serving({"wiki.public.test": "web.skydns.local", "web.skydns.local": "203.0.113.9"}))
        server = self.server("--forward", public.address, "--namespace-clients", f"default={INSIDER}/32")
        server.register("web", "192.0.2.6:80")
        for _ in range(2):
            self.assertEqual(addresses(query_from(INSIDER, server, "wiki.public.test")), ["192.0.2.6"])
            self.assertEqual(owners(server.query("wiki.public.test")), ["wiki.public.test"])

    def test_explains_failures_and_counts_composed_responses(self):
        def respond(query):
            name = query["qs"][0][0].lower()
            return response(query, rcode=5) if "refused" in name else response(query, record(name, "A", "192.0.2.1"))

        server = self.server("--forward", self.upstream(respond).address)
        server.register("web", "host.public.test:80")
        self.assertEqual(server.addresses("web"), ["192.0.2.1"])
        self.assertEqual(server.metric('regdns_dns_responses_total{outcome="answered"}'), 1)
        first, second = (explain(server, "refused.public.test")[1] for _ in range(2))
        self.assertIn("The query was forwarded to 127.0.0.1", first)
        self.assertNotIn("did not forward", first + second)
        self.assertIn("cached", second)

    def test_a_forward_zone_at_a_delegation_keeps_the_referral(self):
        directory = self.upstream("192.0.2.8")
        server = self.server(
            *("--forward-zone", f"ad.corp.test={directory.address}", "--allow-recursion", f"{INSIDER}/32"),
            *self.zone("ad NS dc.ad\ndc.ad A 127.0.0.9\npc CNAME pc.ad"),
        )
        for name in ("ad.corp.test", "pc.ad.corp.test", "pc.corp.test"):
            self.assertEqual(addresses(query_from(INSIDER, server, name)), ["192.0.2.8"], name)
            self.assertEqual(owners(server.query(name), "ns"), ["ad.corp.test"], name)
        # The parent zone is authoritative for the DS record.
        self.assertEqual(owners(query_from(INSIDER, server, "ad.corp.test", "DS"), "ns"), ["corp.test"])

    def test_aliases_to_the_reverse_names_of_a_restricted_namespace(self):
        aliases = "inside CNAME 7.0.0.10.in-addr.arpa.\noutside CNAME 7.2.0.192.in-addr.arpa."
        zones = (*self.zone(aliases), *self.zone("", "10.in-addr.arpa"))
        server = self.server("--namespace-clients", f"default={INSIDER}/32", *zones)
        for address in ("10.0.0.7", "192.0.2.7"):
            server.register("nas", f"{address}:80")
        for name in ("inside.corp.test", "outside.corp.test"):
            with self.subTest(name):
                # Neither client gets a response that was cached for the other.
                for _ in range(2):
                    self.assertEqual(len(server.query(name, "PTR")["an"]), 1)
                    self.assertEqual(len(query_from(INSIDER, server, name, "PTR")["an"]), 2)
            with self.subTest(f"explain {name}"):
                self.assertEqual(len(explain(server, name, "PTR")[0]["answers"]), 2)
        self.assertEqual(server.query("inside.corp.test", "TXT")["rcode_name"], "NXDOMAIN")
        self.assertEqual(query_from(INSIDER, server, "inside.corp.test", "TXT")["rcode_name"], "NOERROR")

    def test_a_forwarded_alias_to_a_registered_address(self):
        target = "7.2.0.192.in-addr.arpa"

        def respond(query):
            return response(query, record(query["qs"][0][0], "CNAME", target), record(target, "PTR", "isp.test"))

        server = self.server("--forward", self.upstream(respond).address)
        self.assertEqual(server.query("gate.public.test", "PTR")["an"][-1][4], "isp.test.")
        server.register("nas", "192.0.2.7:80")
        self.assertIn(".nas.skydns.local", server.query("gate.public.test", "PTR")["an"][-1][4])

    def test_a_hidden_hosts_entry_is_like_none(self):
        hosts = self.directory() / "hosts"
        hosts.write_text("192.0.2.7 files.office.test\n10.0.0.7 nas.skydns.local\n")
        server = self.server(
            *("--hosts", hosts, "--stubzones", "true", "--etcd", "127.0.0.1:0", "--allow-recursion", f"{INSIDER}/32"),
            *self.zone("files CNAME files.office.test."),
        )
        add_stub_zone(server, "office.test", self.upstream("192.0.2.4").address)
        for name in ("files.office.test", "files.corp.test"):
            with self.subTest(name):
                self.assertEqual(addresses(server.query(name)), ["192.0.2.4"])
                self.assertEqual(addresses(query_from(INSIDER, server, name)), ["192.0.2.7"])
        server = self.server(
            "--hosts", hosts, "--namespace-clients", f"default={INSIDER}/32", *self.zone("", "10.in-addr.arpa")
        )
        for record_type in ("PTR", "TXT"):
            self.assertEqual(server.query("7.0.0.10.in-addr.arpa", record_type)["rcode_name"], "NXDOMAIN")
            self.assertEqual(query_from(INSIDER, server, "7.0.0.10.in-addr.arpa", record_type)["rcode"], 0)

    def test_no_chain_leads_from_one_namespace_into_another(self):
        names = {"wiki.public.test": "web.team.test", "via.public.test": "zone.skydns.local"}
        public, lab = self.upstream(serving(names)), self.upstream("192.0.2.6")
        hosts = self.directory() / "hosts"
        hosts.write_text("192.0.2.6 nas.team.test\n")
        server = self.server(
            *("--forward", public.address, "--forward-zone", f"lab.team.test={lab.address}", "--hosts", hosts),
            *("--auth", "trusted", "--namespace-domain", "team=team.test"),
            *("--namespace-clients", f"team={INSIDER}/32"),
            *self.zone("web CNAME web.team.test.\n@ MX 10 web.team.test.\n@ MX 20 nas.team.test."),
        )

        def register(namespace, service, host):
            body = {"service_name": service, "endpoint": {"type": "tcp", "value": f"{host}:80"}}
            server.call("POST", "/api/v1/instances", body, {"Authorization": f"Bearer {namespace}"})

        register("team", "web", "192.0.2.6")
        targets = {"direct": "web.team.test", "pattern": "any.web.team.test", "hosts": "nas.team.test"}
        targets |= {"lab": "x.lab.team.test", "public": "wiki.public.test", "zone": "web.corp.test"}
        for service, target in targets.items():
            register("default", service, target)
            register("team", service, target)
        for service in targets:
            with self.subTest(service):
                self.assertEqual(addresses(query_from(INSIDER, server, f"{service}.team.test")), ["192.0.2.6"])
                self.assertEqual({entry[1] for entry in server.query(f"{service}.skydns.local")["an"]}, {5})
                self.assertNotIn(1, [entry[1] for entry in server.query(f"{service}.skydns.local", "SRV")["ar"]])
        self.assertEqual(addresses(server.query("via.public.test")), [])
        self.assertEqual(server.query("corp.test", "MX")["ar"], [])
