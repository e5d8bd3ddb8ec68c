"""`regdns policy --site-failover`."""

import json
import urllib.request

from changes.support import output, page, run
from linked import SiteTest, add, ask, peer, policy, report, until

NAMES = "web web.v1 _web._tcp a._zone.web www web.service.consul. v1.web.service.consul."


def put_key(node, path, **value):
    url = f"http://{node.etcd}/v2/keys/skydns/local/skydns/{path}"
    body = f"value={json.dumps(value)}".encode()
    urllib.request.urlopen(urllib.request.Request(url, body, method="PUT"), timeout=30).close()


class Failover(SiteTest):
    def check_every_name(self, records="", **options):
        east, west = self.east_and_west("--consul-domain", "consul", *self.zone(f"www CNAME web\n{records}"))
        local = add(east, "10.1.0.1", tags=["v1"], locality="eu/a")
        policy(east, "west", **options)
        for state, expected in [("passing", "10.1.0.1"), ("critical", "10.2.0.1")] * 2:
            report(east, local, state)
            for kind in ("A", "SRV"):
                self.expect(east, NAMES, expected, kind)
        self.assertEqual(ask(east, "web").answer[0].ttl, 5)
        add(west, "10.2.0.2", instance_id="w", tags=["v1"])
        until(east, "web", "10.2.0.2")
        self.expect(east, NAMES, "10.2.0.2")
        return east, west

    def test_every_name_fails_over_and_back(self):
        east, _ = self.check_every_name()
        self.expect(east, "web.service.east.consul. east._site.web", "NXDOMAIN")
        east.table("policy", "web", "--site-failover", "off")
        self.expect(east, NAMES, "NXDOMAIN")

    def test_a_name_with_other_records(self):
        east, _ = self.check_every_name("web TXT owner")
        policy(east)
        self.expect(east, "web", "NOERROR")
        policy(east, "west")
        self.expect(east, "web", "10.2.0.2")

    def test_a_healthy_remote_instance_beats_fail_open(self):
        east, west = self.check_every_name(fail_open=100)
        for sites, expected in (((), "10.1.0.1"), (("west",), "10.2.0.2")):
            policy(east, *sites, fail_open=100)
            self.expect(east, NAMES, expected)
        for state, expected in (("critical", "10.1.0.1"), ("passing", "10.2.0.2")):
            report(west, "w", state)
            until(east, "web", expected)
            self.expect(east, NAMES, expected)
        other = add(east, "10.1.0.2")
        for percent, expected in ((100, "10.2.0.2"), (50, "10.1.0.2")):
            policy(east, "west", fail_open=percent)
            self.expect(east, "web _web._tcp web.service.consul.", expected)
            self.expect(east, "web.v1", "10.2.0.2")
        report(east, other, "critical")
        self.expect(east, "web", "10.2.0.2")

    def test_below_the_threshold_a_name_without_a_healthy_site_fails_open(self):
        east, west = self.east_and_west()
        add(east, "10.1.0.1")
        report(east, add(east, "10.1.0.2"), "critical")
        policy(east, "west", fail_open=60)
        self.expect(east, "web", "10.2.0.1")
        self.assertIn("below the fail-open threshold", east.table("lookup", "web.skydns.local", "--explain"))
        self.assertEqual([each.get("standby") for each in output(east, "get", "web")], [True, True])
        report(west, "w", "critical")
        until(east, "web", "10.1.0.1 10.1.0.2")

    def test_each_protocol_chooses_its_own_site(self):
        south = self.site("south")
        east, _ = self.east_and_west("--peer-site", f"south=http://{south.http}")
        for node, address in ((east, "10.1.0.1"), (south, "10.3.0.1")):
            endpoint = {"type": "udp", "value": f"{address}:53"}
            node.call("POST", "/api/v1/instances", {"service_name": "web", "endpoint": endpoint, "lease": "never"})
        until(east, "south._site.web", "10.3.0.1")
        report(east, add(east, "10.1.0.2"), "critical")
        for options in ({}, {"fail_open": 100}):
            policy(east, "south", "west", **options)
            self.expect(east, "_web._tcp", "10.2.0.1", "SRV")
            self.expect(east, "_web._udp", "10.1.0.1", "SRV")

    def test_sites_are_tried_in_order(self):
        south = self.site("south")
        add(south, "10.3.0.1", tags=["v3"])
        east, west = self.east_and_west("--peer-site", f"south=http://{south.http}")
        east.table("policy", "web", "--site-failover", "east,north,west,south")
        until(east, "web.v3", "10.3.0.1")
        self.expect(east, "web", "10.2.0.1")
        report(west, "w", "critical")
        until(east, "web", "10.3.0.1")
        explanation = east.table("lookup", "web.skydns.local", "--explain")
        for text in ("north is not a --peer-site", "west exports no healthy instance", "copy of the site south"):
            self.assertIn(text, explanation)
        self.assertEqual([peer(east, site)["failed_over"] for site in ("west", "south")], [[], ["web"]])
        self.assertEqual(east.metric('regdns_site_failed_over{service="web",peer="south"}'), 1)
        self.assertIn("the site north, which is not a --peer-site", str(output(east, "status")["warnings"]))
        self.assertRegex(page(east, "/ui/cluster"), r"south connected \d+ s 1 web")
        self.assertIn("DNS returns the instances of the site south", page(east, "/ui/service?name=web"))

    def test_the_other_options_select_among_remote_instances(self):
        east, west = self.east_and_west()
        add(west, "10.2.0.2", priority=20, locality="us/b")
        policy(east, "west")
        until(east, "web", "10.2.0.1 10.2.0.2")
        self.expect(east, "b._zone.web", "10.2.0.2")
        policy(east, "west", failover=True)
        self.expect(east, "web west._site.web", "10.2.0.1")

    def test_a_remote_standby_stays_a_standby(self):
        east, west = self.east_and_west()
        add(west, "10.2.0.2", priority=20)
        policy(east, "west")
        for failover, expected in [(False, "10.2.0.1 10.2.0.2"), (True, "10.2.0.1")] * 2:
            policy(west, failover=failover)
            until(east, "web", expected)
            self.expect(east, "west._site.web _web._tcp", expected, "SRV")
        report(west, "w", "critical")
        until(east, "web", "10.2.0.2")

    def test_text_and_mail_records_fail_over(self):
        west = self.site("west", "--etcd", "127.0.0.1:0")
        east = self.site("east", west=[west])
        put_key(west, "smtp/1", host="10.2.0.2", text="v=1", mail=True)
        policy(east, "west", service="smtp")
        until(east, "smtp", "10.2.0.2")
        self.assertEqual([str(rrset[0]) for rrset in ask(east, "smtp", "TXT").answer], ['"v=1"'])
        self.expect(east, str(ask(east, "smtp", "MX").answer[0][0].exchange), "10.2.0.2")

    def test_an_oversized_instance_does_not_stop_the_link(self):
        west = self.site("west", "--etcd", "127.0.0.1:0")
        put_key(west, "big/1", host="10.2.0.2", text="x" * 1_400_000)
        east = self.site("east", west=[west])
        until(east, "west._site.big", "10.2.0.2")
        put_key(west, "big/1", host="x" * 1_400_000)
        add(west, "10.2.0.1")
        until(east, "west._site.web", "10.2.0.1")
        self.expect(east, "west._site.big", "NXDOMAIN")
        self.assertGreaterEqual(west.metric("regdns_site_oversized_instances_total"), 2)
        self.assertRegex(west.log(), r"cannot export all of the instance \W+big/")

    def test_a_tag_does_not_take_the_name_of_a_remote_service(self):
        link = self.link()
        east = self.site("east", west=[link])
        add(east, "10.1.0.9", "exporter", tags=["web"])
        self.expect(east, "web", "10.1.0.9")
        policy(east, "west")
        self.expect(east, "web", "SERVFAIL")
        self.expect(east, "_web._tcp", "SERVFAIL", "SRV")
        link.node = self.site("west")
        remote = add(link.node, "10.2.0.1")
        until(east, "web", "10.2.0.1")
        report(link.node, remote, "critical")
        until(east, "web", "NOERROR")
        self.assertEqual(ask(east, "web").authority[0].ttl, 5)
        self.expect(east, "exporter.web", "10.1.0.9")
        report(link.node, remote, "passing")
        until(east, "web", "10.2.0.1")
        add(east, "10.1.0.1", "WEB")
        self.expect(east, "web", "10.1.0.1")

    def test_a_tag_gets_its_name_back_when_the_policy_is_removed(self):
        east, _ = self.east_and_west()
        add(east, "10.1.0.9", "exporter", tags=["web"])
        for remove in (["--delete"], ["--site-failover", "off"]):
            policy(east, "west")
            until(east, "web", "10.2.0.1")
            east.table("policy", "web", *remove)
            self.expect(east, "web", "10.1.0.9")

    def test_the_explanation_names_the_policy_that_overrides_a_tag(self):
        east = self.site("east")
        add(east, "10.1.0.9", "exporter", tags=["web"])
        policy(east, "west")
        explanation = run(east, "lookup", "web.skydns.local", "--explain").stdout
        self.assertIn("has a site-failover policy, which overrides a tag", explanation)
        self.assertNotRegex(explanation, "Kubernetes|for an hour")

    def test_a_misspelled_site_causes_a_warning(self):
        east, _ = self.east_and_west()
        self.assertEqual(run(east, "policy", "web", "--site-failover", "east,west").stderr, "")
        self.assertRegex(run(east, "policy", "web", "--site-failover", "wset").stderr, "ignores .wset.*follows west")

    def test_a_key_with_only_text_is_not_a_healthy_instance(self):
        east, _ = self.east_and_west("--etcd", "127.0.0.1:0")
        put_key(east, "web/owner", text="me")
        local = add(east, "10.1.0.1")
        for options in ({}, {"fail_open": 100}):
            policy(east, "west", **options)
            for state, expected in (("critical", "10.2.0.1"), ("passing", "10.1.0.1")):
                report(east, local, state)
                self.expect(east, "web", expected)
                self.assertEqual(str(ask(east, "web", "TXT").answer[0][0]), '"me"')

    def test_names_that_collide(self):
        east, west = self.east_and_west(*self.zone("*.apps A 10.9.9.9\ndb A 10.9.9.8"))
        add(east, "10.1.0.1", "proxy", tags=["web"])
        self.expect(east, "web", "10.1.0.1")
        for service in ("web", "db", "My_App"):
            add(west, "10.2.0.1", service)
            policy(east, "west", service=service)
        until(east, "my-app", "10.2.0.1")
        self.expect(east, "web my_app", "10.2.0.1")
        self.expect(east, "web.apps", "10.9.9.9")
        self.expect(east, "db", "10.9.9.8")
        report(east, add(east, "10.1.0.2", "my-app"), "critical")
        self.expect(east, "my-app", "NXDOMAIN")

    def test_the_option_survives_a_restart_and_a_restore(self):
        east, _ = self.east_and_west("--data-dir", self.directory())
        east.table("policy", "web", "--site-failover", "west", "--weighted")
        backup = self.directory() / "backup"
        self.assertEqual(run(east, "backup", backup).returncode, 0)
        east.kill()
        until(east.start(), "web", "10.2.0.1")
        other = self.server()
        self.assertEqual(run(other, "restore", backup).returncode, 0)
        self.assertEqual(output(other, "policy"), [{"service": "web", "site_failover": ["west"], "weighted": True}])
