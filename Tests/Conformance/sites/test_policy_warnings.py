"""A policy that cannot work says so before the outage, and the commands show a failover."""

from changes.support import output, page, run
from linked import SiteTest, add, policy, report, until
from servers import wait_for

GAP = 'regdns_site_failover_unavailable{service="pay"}'
NETWORK = ("--locality-network", "10.1.0.0/16=eu/a")


class Warnings(SiteTest):
    def reports(self, node, service):
        """Returns what each place that warns has to say about a service."""
        commands = (("policy", service), ("policy",), ("get", service))
        return [run(node, *each).stderr for each in commands] + [page(node, f"/ui/service?name={service}")]

    def expect_warning(self, node, text, service="web"):
        for each in self.reports(node, service):
            self.assertIn(text, each)

    def expect_no_warning(self, node, service="web"):
        *errors, html = self.reports(node, service)
        self.assertEqual((errors, "Warning:" in html), (["", "", ""], False))

    def test_no_listed_site_has_a_healthy_instance(self):
        east, west = self.east_and_west()
        add(east, "10.1.0.1", "pay")
        self.assertIn("west exports no healthy instance", run(east, "policy", "pay", "--site-failover", "west").stderr)
        self.expect_warning(east, "site failover has no target", "pay")
        self.assertIn("pay: site failover has no target", str(output(east, "status")["warnings"]))
        self.assertEqual(east.metric(GAP), 1)
        remote = add(west, "10.2.0.2", "pay")
        until(east, "west._site.pay", "10.2.0.2")
        self.expect_no_warning(east, "pay")
        self.assertNotIn(GAP, east.call("GET", "/metrics"))
        report(west, remote, "critical")
        wait_for(lambda: GAP in east.call("GET", "/metrics"), "the metric returns")

    def test_a_node_without_sites(self):
        node = self.server()
        add(node, "10.1.0.1", "pay")
        policy(node, "west", service="pay")
        self.expect_warning(node, "west is not a --peer-site", "pay")
        self.assertEqual(node.metric(GAP), 1)

    def test_a_policy_that_lists_only_its_own_site_raises_no_alert(self):
        east, _ = self.east_and_west()
        add(east, "10.1.0.1", "pay")
        policy(east, "east", service="pay")
        self.expect_warning(east, "lists only this site", "pay")
        self.assertNotIn(GAP, east.call("GET", "/metrics"))

    def test_instances_without_a_zone(self):
        node = self.server(*NETWORK)
        policy(node, prefer_local=True)
        add(node, "10.9.0.1", instance_id="a")
        self.expect_warning(node, "no instance has a zone")
        add(node, "10.1.0.1")
        self.expect_warning(node, "1 of 2 instances has no zone")
        node.call("DELETE", "/api/v1/instances/a")
        self.expect_no_warning(node)

    def test_zones_that_match_no_network(self):
        node = self.server(*NETWORK)
        policy(node, prefer_local=True)
        add(node, "10.1.0.1")
        add(node, "10.9.0.1", locality="eu/aa")
        self.expect_warning(node, "no client is in the zone eu/aa")

    def test_without_networks_other_zones_may_have_their_own_nodes(self):
        node = self.server("--locality", "eu/a")
        policy(node, prefer_local=True)
        add(node, "10.9.0.1", locality="eu/b")
        self.expect_warning(node, "no client is in the zone eu/b")
        add(node, "10.9.0.2", locality="eu/a")
        self.expect_no_warning(node)

    def test_a_star_is_not_a_pattern(self):
        result = run(self.server(), "policy", "*", "--weighted")
        self.assertEqual(result.returncode, 0)
        self.assertIn("is not a pattern", result.stderr)

    def test_preservation(self):
        node = self.server("--gossip", "127.0.0.1:0", "--preservation", "on")
        self.assertEqual(run(node, "policy", "web", "--weighted").stderr, "")
        self.assertIn("only the node that owns a preserved lease", run(node, "policy", "web", "--failover").stderr)

    def test_only_an_explained_policy_has_warnings_and_it_can_be_sent_back(self):
        node, path = self.server(), "/api/v1/policies/web"
        policy(node, "west")
        plain = {"service": "web", "site_failover": ["west"]}
        for query in ("", "?explain=%zz"):
            self.assertEqual(node.call("GET", path + query), plain)
        explained = node.call("GET", f"{path}?explain=true")
        self.assertEqual(len(explained["warnings"]), 1)
        self.assertEqual(node.call("PUT", path, explained), plain)

    def test_get_and_list_show_a_failover(self):
        east, _ = self.east_and_west()
        policy(east, "west")
        result = run(east, "get", "web")
        self.assertEqual(result.returncode, 1)
        self.assertIn("web: has failed over to the site west", result.stderr)
        self.assertRegex(east.table("list"), r"FAILED OVER TO\nweb +0 +0 .*west")
        self.assertEqual(output(east, "list"), [])
        local = add(east, "10.1.0.1")
        self.assertNotIn("FAILED OVER", east.table("list"))
        self.expect_no_warning(east)
        report(east, local, "critical")
        self.assertIn("web: has failed over to the site west", run(east, "get", "web").stderr)
        self.assertEqual(output(east, "list")[0]["failover_site"], "west")
