"""A node that restarts, or returns from a partition, changes nothing that was right."""

import urllib.request

from machines import BACKENDS, MachinesTest, enter_network
from servers import wait_for

CHECK = {"type": "http", "interval": "500ms", "timeout": "500ms", "fall": 2}
FAILURES = 'regdns_health_transitions_total{state="critical"}'


def setUpModule():
    enter_network()


class ReturningNodeTest(MachinesTest):
    def setUp(self):
        for number in (1, 2, 3):
            self.member(number)

    def test_a_backend_that_only_its_home_reaches_stays_in_dns_during_a_restart(self):
        home, *others = self.nodes
        for node in others:
            node.lose(BACKENDS)
        backend = self.backend("10.77.0.2")
        home.register("web", backend.endpoint, CHECK, instance_id="a")
        self.expect("web", backend.host)
        failures = others[0].metric(FAILURES)

        home.stop()
        self.expect_runner("a", "n2", "n3", nodes=others)
        probes = 'regdns_check_probes_total{result="timeout"}'
        wait_for(lambda: sum(node.metric(probes) for node in others) >= 8, "the successor has failed repeatedly")
        home.start("--join", others[0].gossip)
        self.expect_runner("a", "n1")
        self.expect("web", backend.host)
        self.assertEqual(others[0].metric(FAILURES), failures)

    def test_a_check_that_has_moved_stays_passing_during_a_restart(self):
        home, other, runner = self.nodes
        for node in (home, other):
            node.lose(BACKENDS)
        backend = self.backend("10.77.0.2")
        home.register("web", backend.endpoint, CHECK, instance_id="a")
        self.expect("web", backend.host)
        probes = 'regdns_check_probes_total{result="timeout"}'
        failures, timeouts = home.metric(FAILURES), home.metric(probes) + other.metric(probes)

        runner.stop()
        wait_for(lambda: home.metric(probes) + other.metric(probes) >= timeouts + 20, "the successor keeps failing")
        self.assertEqual((home.addresses("web"), home.metric(FAILURES)), ([backend.host], failures))

    def test_a_backend_that_only_its_home_reaches_returns_after_a_crash(self):
        home, *others = self.nodes
        for node in others:
            node.lose(BACKENDS)
        backend = self.backend("10.77.0.2")
        home.register("web", backend.endpoint, CHECK, instance_id="a")
        self.expect("web", backend.host)
        home.kill()
        self.expect("web", nodes=others)
        home.start("--join", others[0].gossip)
        self.expect_runner("a", "n1")
        self.expect("web", backend.host)

    def test_an_isolated_nodes_failures_and_drains_do_not_spread(self):
        home, other, isolated = self.nodes
        kept, undrained, drained = (self.backend(f"10.77.0.{number}") for number in (2, 3, 4))
        for name, backend in (("kept", kept), ("undrained", undrained), ("drained", drained)):
            home.register("web", backend.endpoint, CHECK, instance_id=name)
        self.expect("web", kept.host, undrained.host, drained.host)
        other.call("PUT", "/api/v1/instances/undrained/drain")
        self.expect("web", kept.host, drained.host)

        isolated.lose(BACKENDS, home.address, other.address)
        for node in (home, other):
            node.lose(isolated.address)
        other.call("DELETE", "/api/v1/instances/undrained/drain")
        other.call("PUT", "/api/v1/instances/drained/drain")
        self.expect("web", kept.host, undrained.host, nodes=[home, other])
        self.expect("web", nodes=[isolated])

        with urllib.request.urlopen(f"http://{other.http}/api/v1/events", timeout=20) as feed:
            for node in self.nodes:
                node.repair()
            self.wait_for_members(self.nodes)
            self.expect("web", kept.host, undrained.host)
            isolated.register("last", "10.77.0.9:80")
            lines = iter(feed.readline, b"")
            while b"10.77.0.9" not in (line := next(lines)):
                self.assertNotIn(b'"to":', line, "an instance changed its state")
