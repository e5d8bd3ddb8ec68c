"""The names that select a site."""

import json

import dns.query
import dnsraw
from authoritative.validators import Case, Key, ValidationTest
from changes.support import etcdctl, eureka_instance
from linked import SiteTest, add, ask, following, policy, report, until


class Names(SiteTest):
    def test_a_name_follows_the_healthy_instances(self):
        east, west = self.east_and_west()
        self.expect(east, "web west._site.web.v2 west._site.db north._site.web east._site.web", "NXDOMAIN")
        self.expect(east, "_site.web site.dns west.site.dns web.west.site.dns", "NOERROR")
        add(east, "10.1.0.1")
        add(west, "10.2.0.2", tags=["v2"])
        until(east, "west._site.web", "10.2.0.1 10.2.0.2")
        self.expect(east, "web east._site.web", "10.1.0.1")
        self.expect(east, "West._Site.web.v1 w.web.west.site.dns", "10.2.0.1")
        report(west, "w", "critical")
        until(east, "west._site.web", "10.2.0.2")
        self.expect(east, "west._site.web.v1 w.web.west.site.dns", "NXDOMAIN")
        west.table("drain", "--host", "10.2.0.2")
        until(east, "west._site.web", "NXDOMAIN")

    def test_ttls_are_short(self):
        east, _ = self.east_and_west()
        for name, kind in [("west._site.web", "A"), ("west._site.web", "AAAA"), ("west._site.db", "A")] * 2:
            response = ask(east, name, kind)
            self.assertEqual([rrset.ttl for rrset in response.answer + response.authority], [5], name)

    def test_targets_are_host_names_that_resolve(self):
        west = self.site("west", "--domain", "west.test", "--etcd", "127.0.0.1:0")
        east = self.site("east", west=[west])
        add(west, "10.2.0.1", "my_app", instance_id="a_b")
        west.table("set", "my_app/a_b", "--weight", "0", "--priority", "0")
        add(west, "10.2.0.2", "my_app", instance_id="a-b", weight=7)
        add(west, "10.2.0.3", "my-app", instance_id="any")
        west.call("POST", "/eureka/apps/SHOP", eureka_instance("SHOP"))
        west.call("PUT", "/v1/agent/service/register", {"Name": "Db", "Address": "10.2.0.4", "Port": 5})
        etcdctl(west, "put", "/skydns/test/west/prod/eu/old/1", json.dumps({"host": "10.2.0.6", "port": 1}))
        until(east, "west._site.old.eu.prod", "10.2.0.6")
        self.expect(east, "west._site.old", "NXDOMAIN")
        for name, count in {"my_app": 2, "my-app": 1, "shop": 1, "db": 1, "old.eu.prod": 1}.items():
            response = ask(east, f"west._site.{name}", "SRV")
            self.assertEqual(len(response.additional), count, name)
            for rrset in response.additional:
                self.assertRegex(str(rrset.name), r"^[a-z0-9.-]+$")
                self.expect(east, str(rrset.name), rrset[0].address)
        records = ask(east, "west._site.my_app", "SRV").answer[0]
        self.assertEqual({(record.priority, record.weight) for record in records}, {(0, 0), (10, 7)})

    def test_local_data_wins_and_wildcards_do_not(self):
        east, _ = self.east_and_west(*self.zone("* A 10.9.9.9\nfar CNAME west._site.web"), "--etcd", "127.0.0.1:0")
        self.expect(east, "far", "10.2.0.1")
        self.expect(east, "west._site.db", "NXDOMAIN")
        etcdctl(east, "put", "/skydns/local/skydns/web/_site/west", '{"host":"10.1.0.9"}')
        self.expect(east, "west._site.web far", "10.1.0.9")

    def test_consul_names(self):
        east, _ = self.east_and_west("--consul-domain", "consul")
        add(east, "10.1.0.1", "db")
        self.assertEqual(east.call("GET", "/v1/agent/self")["Config"]["Datacenter"], "east")
        self.expect(east, "web.service.west.consul. v1.web.service.west.consul. 0a020001.addr.west.consul.", "10.2.0.1")
        self.expect(east, "_web._tcp.west.consul.", "10.2.0.1", "SRV")
        self.expect(east, "west.consul. service.west.consul.", "NOERROR")
        self.expect(east, "web.service.consul. db.service.west.consul. consul.service.west.consul.", "NXDOMAIN")

    def test_tagged_addresses_of_instances_with_one_host(self):
        east, west = self.east_and_west("--consul-domain", "consul")
        for address in ("10.2.7.1", "10.2.7.2"):
            service = {"Name": "db", "ID": address, "TaggedAddresses": {"lan_ipv4": {"Address": address}}}
            west.call("PUT", "/v1/agent/service/register", {**service, "Address": "10.2.0.1"})
        until(east, "db.service.west.consul.", "10.2.7.1 10.2.7.2")

    def test_weights_are_scaled_as_in_their_own_site(self):
        east, west = self.east_and_west()
        for weight in (1, 3):
            service = {"Name": "db", "ID": f"d{weight}", "Weights": {"Passing": weight, "Warning": 1}}
            west.call("PUT", "/v1/agent/service/register", {**service, "Address": f"10.2.0.{weight}"})
            add(west, f"10.2.0.{weight}", "api", weight=weight)
        until(east, "west._site.api", "10.2.0.1 10.2.0.3")
        for service, weights in (("db", {25, 75}), ("api", {1, 3})):
            self.assertEqual({record.weight for record in ask(east, f"west._site.{service}", "SRV").answer[0]}, weights)

    def test_responses_stay_cached_while_other_services_change(self):
        east, west = self.east_and_west()
        policy(east, "west")
        self.expect(east, "web west._site.web", "10.2.0.1")
        add(east, "10.1.0.2", "db")
        add(west, "10.2.0.2", "db")
        until(east, "west._site.db", "10.2.0.2")
        before = east.metric("regdns_dns_composed_total")
        self.expect(east, "web west._site.web", "10.2.0.1")
        self.expect(east, "missing", "NXDOMAIN")
        self.assertEqual(east.metric("regdns_dns_composed_total"), before)

    def test_copies_stay_out_of_the_store_and_of_other_namespaces(self):
        east, _ = self.east_and_west("--namespace-domain", "team=team.test", "--transfer", "127.0.0.0/8")
        policy(east, "west")
        self.expect(east, "web.team.test. west._site.web.team.test.", "NXDOMAIN")
        self.assertEqual(east.instance("w"), {})
        host, port = dnsraw.hostport(east.dns)
        self.assertNotIn("10.2.0.1", "".join(map(str, dns.query.xfr(host, "skydns.local", port=port, lifetime=30))))


class Signatures(ValidationTest):
    def check(self, denial):
        west = self.server("--site", "west", "--export", "*")
        add(west, "10.2.0.1", instance_id="w", tags=["v1"])
        add(west, "10.2.0.2", "db", tags=["v2"])
        key = Key(self.directory(), "s.example")
        flags = ("--domain", "s.example", "--dnssec-key", key.path, "--dnssec-denial", denial)
        east = self.server("--site", "east", *following(west=[west]), *flags)
        policy(east, "west", service="db")
        until(east, "db.s.example.", "10.2.0.2")
        # A validator takes NXDOMAIN for these parents to deny the names below them.
        cases = [Case(f"{name}.s.example", "AAAA") for name in ("web", "v1", "web.v1", "_site.web", "v2", "db", "dns")]
        for name in ("west._site.web", "west._site.web.v1", "w.web.west.site.dns", "db", "db.v2"):
            cases += [Case(f"{name}.s.example", kind, types=kind) for kind in ("A", "SRV")]
        self.assert_unbound_validates(self.unbound([key], stubs={"s.example": east.dns}), cases)
        self.assert_delv_validates(east.dns, key, cases)

    def test_compact_denial(self):
        self.check("compact")

    def test_nsec3(self):
        self.check("nsec3")
