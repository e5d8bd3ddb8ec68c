"""Clients in several networks, resolvers with a client subnet, validators and secondaries."""

import dns.dnssec
import dns.edns
import dns.flags
import dns.name
import dns.query
import dns.rcode
import dns.zone
import dnsraw
from authoritative.validators import Case, Key, ValidationTest
from changes.support import ChangeTest, run
from servers import wait_for
from zones import NETWORKS, ZONES, add, ask, fill, zones_for, zones_in


def subnet(text):
    return {"options": [dns.edns.ECSOption.from_text(text)]}


def scopes(response):
    return [option.scopelen for option in response.options if option.otype == dns.edns.ECS]


class Clients(ChangeTest):
    def test_every_name_of_a_service_follows_the_client(self):
        node = self.server(*NETWORKS, "--locality", "eu/b", "--consul-domain", "consul")
        fill(node, 2, prefer_local=True)
        node.register("alias", "web.skydns.local:80")
        names = ["web", "web.v1", "*.web", "web.any", "_web._tcp", "alias", "web.service.consul."]
        for name in names * 2:
            for record_type in ("A", "SRV"):
                found = {zone: zones_for(node, zone, name, record_type) for zone in (1, 2, 3, 9)}
                self.assertEqual(found, {1: {1}, 2: {2}, 3: {3}, 9: {2}}, (name, record_type))
        self.assertEqual(zones_in(ask(node, "web", 3, tcp=True)), {3})
        self.assertEqual(zones_for(node, 1, "web-3-1.web"), {3})

    def test_host_names_are_flattened_and_passed_over_if_they_do_not_resolve(self):
        upstream = self.server("--domain", "hosts.example")
        node = self.server(*NETWORKS, "--forward", upstream.dns)
        for zone, locality in ZONES.items():
            node.register("web", f"h{zone}.hosts.example:80", locality=locality)
        for zone in (2, 3):
            add(upstream, zone, service=f"h{zone}")
        node.table("policy", "web", "--prefer-local")
        for name, zone, zones in (("web", 1, {2}), ("web", 3, {3}), ("a._zone.web", 3, {2})) * 2:
            response = ask(node, name, zone)
            self.assertEqual((zones_in(response), len(response.answer)), (zones, 1), response)
            self.assertEqual(ask(node, name, zone, "CNAME").answer, [])

    def test_a_dot_in_a_zone_is_a_hyphen_in_its_name(self):
        node = self.server()
        fill(node)
        add(node, 4, locality="eu/dc1.r1")
        self.assertEqual(zones_for(node, 1, "dc1-r1._zone.web"), {4})

    def test_a_reload_moves_clients_and_instances(self):
        file = self.directory() / "regdns.yaml"
        file.write_text("locality-network: [127.1.0.0/16=eu/a, 10.1.0.0/16=eu/a, 10.2.0.0/16=eu/b]\n")
        node = self.server("--config", file)
        for zone in (1, 2):
            add(node, zone, locality=None)
        node.table("policy", "web", "--prefer-local")
        self.assertEqual((zones_for(node, 1), zones_for(node, 2)), ({1}, {1, 2}))
        self.assertRegex(node.table("get", "web"), r"web-2-1 .* eu/b")
        file.write_text("locality-network: [127.0.0.0/8=us/c, 10.0.0.0/8=us/c, 10.1.0.0/16=eu/a]\n")
        node.reload()
        wait_for(lambda: zones_for(node, 1) == zones_for(node, 2) == {2}, "the new networks apply")
        file.write_text("locality-network: []\ntrusted-resolvers: []\n")
        node.reload()
        wait_for(lambda: zones_for(node, 1) == {1, 2}, "there are no networks")

    def test_expired_instances_still_count_after_a_restart(self):
        node = self.server(*NETWORKS, "--lease-min", "1s", persistent=True)
        fill(node, prefer_local=True, min_local=60)
        add(node, 1, 2, lease=1)
        wait_for(lambda: zones_for(node, 1) == {1, 2}, "the zone is widened")
        node.stop()
        node.start()
        self.assertEqual((zones_for(node, 1), node.metric("regdns_dns_expired_instances")), ({1, 2}, 1))
        listed = node.call("GET", "/api/v1/services/web?locality=a")["instances"]
        self.assertEqual([instance["locality"] for instance in listed], ["eu/a", "eu/b"])
        node.call("DELETE", f"/api/v1/instances/{add(node, 1, 2)}")
        node.stop()
        self.assertEqual(zones_for(node.start(), 1), {1})

    def test_explain_gives_the_locality_and_a_reason_for_each_instance(self):
        node = self.server(*NETWORKS)
        fill(node, 2, prefer_local=True, min_local=60)
        node.table("drain", "web/web-1-2")
        text = " ".join(node.table("lookup", "web.skydns.local", "--explain", "--client", "127.1.2.3").split())
        self.assertIn("The client 127.1.2.3 is in eu/a (--locality-network 127.1.0.0/16)", text)
        self.assertIn("the zone eu/a: 1 of 2, which is less than 60 %", text)
        self.assertIn("web/web-2-1 matches as an instance of the service; it is in eu/b", text)
        self.assertIn("web/web-3-1 is omitted: it is in us/c, and the region eu has enough", text)
        self.assertIn("expected an IP address", run(node, "lookup", "web", "--explain", "--client", "a").stderr)
        self.assertIn("requires --explain", run(node, "lookup", "web", "--client", "127.1.2.3").stderr)

    def test_a_transfer_has_all_zones(self):
        node = self.server(*NETWORKS, "--locality", "eu/a", "--transfer", "127.0.0.0/8")
        fill(node, prefer_local=True)
        host, port = dnsraw.hostport(node.dns)

        def addresses():
            zone = dns.zone.from_xfr(dns.query.xfr(host, "skydns.local", port=port, lifetime=20))
            return zone.get_rdataset("web", "A") or []

        wait_for(lambda: len(addresses()) == 3, "the transfer has every instance")


class ClientSubnets(ChangeTest):
    def setUp(self):
        more = "192.0.0.0/16=eu/b,192.0.2.128/25=us/c,2001:db8::/32=us/c"
        self.node = self.server(*NETWORKS, "--locality-network", more, "--trusted-resolvers", "127.1.0.0/16")
        fill(self.node, prefer_local=True)

    def test_the_scope_covers_only_clients_with_the_same_locality(self):
        for text, zones, scope in [
            ("127.3.7.0/24", {3}, 16),
            ("192.0.200.0/24", {2}, 17),
            ("192.0.2.0/24", {2}, 25),
            ("192.0.2.200/32", {3}, 25),
            ("2001:db8:1::/56", {3}, 32),
            ("10.0.0.0/24", {1, 2, 3}, 2),
            ("0.0.0.0/0", {1}, 0),
        ] * 2:
            response = ask(self.node, "web", 1, **subnet(text))
            self.assertEqual((zones_in(response), scopes(response)), (zones, [scope]), text)

    def test_it_is_not_forwarded(self):
        upstream = self.server(*NETWORKS, "--domain", "up.example", "--trusted-resolvers", "127.0.0.0/8")
        fill(upstream, prefer_local=True)
        node = self.server("--forward", upstream.dns, "--trusted-resolvers", "127.0.0.0/8", *NETWORKS)
        found = [zones_in(ask(one, "web.up.example.", 1, **subnet("127.3.0.0/24"))) for one in (upstream, node)]
        self.assertEqual(found, [{3}, {1, 2, 3}])

    def test_responses_for_everyone_have_scope_0(self):
        for name in ("web-1-1.web", "b._zone.web", "missing") * 2:
            self.assertEqual(scopes(ask(self.node, name, 1, **subnet("127.3.0.0/24"))), [0], name)

    def test_other_clients_cannot_choose_their_locality(self):
        response = ask(self.node, "web", 2, **subnet("127.3.0.0/24"))
        self.assertEqual((zones_in(response), scopes(response)), ({2}, []))

    def test_a_malformed_option_is_an_error_only_from_a_trusted_resolver(self):
        for data in ("", "0001", "00011800c000", "00011700c00003", "00012100c000020000", "00030000"):
            options = [dns.edns.GenericOption(dns.edns.ECS, bytes.fromhex(data))]
            codes = [ask(self.node, "web", zone, options=options).rcode() for zone in (1, 2)]
            self.assertEqual(codes, [dns.rcode.FORMERR, dns.rcode.NOERROR], data)

    def test_a_large_deferred_response_has_room_for_the_scope_and_a_cookie(self):
        for number in range(2, 100):
            add(self.node, 3, number)
        options = [dns.edns.GenericOption(dns.edns.COOKIE, b"12345678"), *subnet("127.3.0.0/24")["options"]]
        for size in range(512, 530):
            response = ask(self.node, "web", 1, options=options, payload=size)
            self.assertEqual((zones_in(response), scopes(response), len(response.options)), ({3}, [16], 2))
            self.assertTrue(response.flags & dns.flags.TC)
            self.assertLessEqual(len(response.wire), size)


class Signatures(ValidationTest):
    def check(self, denial):
        key = Key(self.directory(), "s.example")
        flags = ("--domain", "s.example", "--dnssec-key", key.path, "--dnssec-denial", denial)
        node = self.server(*NETWORKS, *flags, "--trusted-resolvers", "127.9.0.0/16")
        keys = {dns.name.from_text("s.example"): ask(node, "s.example.", 1, "DNSKEY", tcp=True).answer[0]}
        for more in ({}, {"weighted": True, "max_answers": 2}):
            fill(node, 3, prefer_local=True, **more)
            for zone in [*ZONES] * 2:
                for source, options in ((9, subnet(f"127.{zone}.0.0/24")), (zone, {})):
                    response = ask(node, "web.s.example.", source, want_dnssec=True, **options)
                    self.assertEqual((zones_in(response), scopes(response)), ({zone}, [16] if options else []))
                    dns.dnssec.validate(*response.answer, keys)
        # With aggressive NSEC caching, a wrong denial would hide the names after it.
        cases = [Case("_zone.web.s.example", "A"), Case("a._zone.web.s.example", "AAAA")]
        cases += [Case(f"{zone}._zone.web.s.example", kind, types=kind) for zone in "acx" for kind in ("A", "SRV")]
        self.assert_unbound_validates(self.unbound([key], stubs={"s.example": node.dns}), cases)
        self.assert_delv_validates(node.dns, key, cases)

    def test_compact_denial(self):
        self.check("compact")

    def test_nsec3(self):
        self.check("nsec3")
