"""Routing policies, as DNS clients see them."""

import collections
import socket
import unittest

import dnsraw
from servers import DOMAIN, wait_for
from support import HealthTest

TTL_CHECK = {"type": "ttl", "ttl": "1h"}


def query(server, name, record_type="A", transport=dnsraw.udp):
    return dnsraw.parse(transport(dnsraw.hostport(server.dns), dnsraw.query(name, record_type), timeout=10))


def report(server, instance, state, output=""):
    """Reports a TTL check, and waits until the instance has that state."""
    server.call("PUT", f"/api/v1/instances/{instance}/checks/ttl", {"state": state, "output": output})
    wait_for(lambda: server.health(instance).get("state") == state, f"the instance is {state}")


def explanation(server, service):
    return [reason["text"] for reason in server.call("GET", f"/api/v1/lookup?name={service}.{DOMAIN}")["why"]]


class Policies(HealthTest):
    def test_weights_of_9_and_1_put_the_heavier_address_first_in_90_percent(self):
        server = self.server()
        server.register("web", "10.0.0.1:80", weight=1)
        server.register("web", "10.0.0.9:80", weight=9)
        server.call("PUT", "/api/v1/policies/web", {"weighted": True})
        # Each query has its own socket, so they are spread over the server's threads.
        orders = collections.Counter(tuple(server.addresses("web")) for _ in range(10_000))
        self.assertEqual(set(orders), {("10.0.0.9", "10.0.0.1"), ("10.0.0.1", "10.0.0.9")})
        self.assertAlmostEqual(orders["10.0.0.9", "10.0.0.1"], 9_000, delta=200)

    def test_max_answers_rotates_over_all_instances_under_every_name(self):
        server = self.server("--consul-domain", "consul")
        addresses = {f"10.0.0.{number}" for number in range(1, 6)}
        for address in addresses:
            server.register("web", f"{address}:80", tags=["v1"])
        server.call("PUT", "/api/v1/policies/web", {"max_answers": 2})
        for name in (f"web.{DOMAIN}", f"web.v1.{DOMAIN}", f"_web._tcp.{DOMAIN}", "web.service.consul"):
            for transport in (dnsraw.udp, dnsraw.tcp):
                with self.subTest(name=name, transport=transport.__name__):
                    responses = [query(server, name, "A", transport) for _ in range(60)]
                    self.assertEqual({(len(response["an"]), response["tc"]) for response in responses}, {(2, 0)})
                    seen = {socket.inet_ntoa(record[4]) for response in responses for record in response["an"]}
                    self.assertEqual(seen, addresses)
                    response = query(server, name, "SRV", transport)
                    targets = sorted(record[4][3] for record in response["an"])
                    self.assertEqual((len(targets), sorted(record[0] for record in response["ar"])), (2, targets))
        server.call("DELETE", "/api/v1/policies/web")
        self.assertEqual(set(server.addresses("web")), addresses)

    def test_failover_follows_health_and_drains(self):
        server = self.server()
        server.call("PUT", "/api/v1/policies/db", {"failover": True})
        primary = server.register("db", "10.0.0.1:5432", TTL_CHECK, priority=1)
        standby = server.register("db", "10.0.0.2:5432")
        server.register("db", "10.0.0.3:5432", priority=20)
        report(server, primary, "passing")
        self.assertEqual(server.addresses("db"), ["10.0.0.1"])
        self.assertTrue(any("is a fallback for priority 1" in text for text in explanation(server, "db")))
        report(server, primary, "critical")
        self.assertEqual(server.addresses("db"), ["10.0.0.2"])
        server.call("PUT", f"/api/v1/instances/{standby}/drain", {"reason": "new disk"})
        wait_for(lambda: server.addresses("db") == ["10.0.0.3"], "the last priority resolves")
        self.assertTrue(any(text.endswith(": new disk") for text in explanation(server, "db")))

    def test_metrics_count_the_instances_that_are_healthy_and_those_that_dns_returns(self):
        server = self.server()
        names = "registry_service_instances", "registry_service_healthy_instances", "dns_service_instances"

        def expect(*counts):
            samples = [server.metric(f'regdns_{name}{{namespace="default",service="db"}}') for name in names]
            self.assertEqual((*samples, len(server.addresses("db"))), (*counts, counts[-1]))

        instances = [server.register("db", f"10.0.0.{number}:80", TTL_CHECK, priority=number) for number in (1, 2)]
        expect(2, 0, 0)
        for instance in instances:
            report(server, instance, "passing")
        expect(2, 2, 2)
        server.call("PUT", "/api/v1/policies/db", {"failover": True})
        expect(2, 2, 1)
        server.call("PUT", "/api/v1/policies/db", {"fail_open": 50})
        for instance in instances:
            report(server, instance, "critical")
        expect(2, 0, 2)

    def test_metrics_cover_1000_services_and_1000_more_that_are_down(self):
        server = self.server()
        for number in range(1001):
            server.register(f"s{number:04}", "10.0.0.1:80", lease="never")
        for number in range(1001, 2002):
            server.register(f"s{number:04}", "10.0.0.1:80", lease="never", status="STARTING")
        lines = [line for line in server.call("GET", "/metrics").splitlines() if 'service="s' in line]
        self.assertEqual(list(collections.Counter(line.split("{")[0] for line in lines).values()), [1000, 2000, 1000])
        self.assertEqual([line[-2:] for line in lines if "s1000" in line or "s1001" in line], [" 0"])

    def test_the_standbys_of_a_failover_policy_are_marked(self):
        server = self.server()
        server.register("cache", "10.0.0.3:80", priority=30)
        for number in (1, 2):
            server.register("db", f"10.0.0.{number}:5432", instance_id=f"db-{number}", priority=10 * number)

        def standbys():
            instances = server.call("GET", "/api/v1/instances?fields=dns")["instances"]
            return [instance["id"] for instance in instances if instance.get("standby")]

        self.assertEqual(standbys(), [])
        server.call("PUT", "/api/v1/policies/db", {"failover": True})
        self.assertEqual(standbys(), ["db-2"])
        self.assertIs(server.call("GET", "/api/v1/instances/db-2?fields=dns")["standby"], True)
        self.assertEqual(["standby" in line for line in server.table("get", "db").splitlines()], [False, False, True])
        self.assertIn("DNS returns 1 of 2 instances", server.call("GET", "/ui/service?name=db"))
        server.call("PUT", "/api/v1/instances/db-1/drain")
        self.assertEqual(standbys(), [])

    def test_fail_open_ignores_only_failed_checks_and_survives_a_restart(self):
        server = self.server(persistent=True)
        healthy, failed, drained, _pending = (
            server.register("web", f"10.0.0.{number}:80", TTL_CHECK) for number in range(1, 5)
        )
        for instance in (healthy, failed, drained):
            report(server, instance, "passing")
        report(server, failed, "critical", "database unreachable")
        server.call("PUT", f"/api/v1/instances/{drained}/drain")
        server.call("PUT", "/api/v1/policies/web", {"fail_open": 50})
        wait_for(lambda: server.addresses("web") == ["10.0.0.1"], "only the healthy instance resolves")
        report(server, healthy, "critical")
        self.assertEqual(sorted(server.addresses("web")), ["10.0.0.1", "10.0.0.2"])
        texts = explanation(server, "web")
        self.assertTrue(any(text.startswith("web is failing open: 0 of 2") for text in texts), texts)
        self.assertTrue(any(text.endswith(": database unreachable") for text in texts), texts)
        self.assertEqual(server.metric("regdns_dns_services_failing_open"), 1)
        server.stop()
        server.start()
        self.assertEqual(sorted(server.addresses("web")), ["10.0.0.1", "10.0.0.2"])

    def test_a_policy_applies_on_every_node(self):
        first, second = self.cluster(2)
        for number in range(1, 4):
            first.register("web", f"10.0.0.{number}:80")
        wait_for(lambda: len(second.addresses("web")) == 3, "the instances are replicated")
        first.call("PUT", "/api/v1/policies/WEB", {"max_answers": 1})
        wait_for(lambda: len(second.addresses("web")) == 1, "the policy is replicated")
        second.call("DELETE", "/api/v1/policies/web")
        wait_for(lambda: len(first.addresses("web")) == 3, "the removal is replicated")


if __name__ == "__main__":
    unittest.main()
