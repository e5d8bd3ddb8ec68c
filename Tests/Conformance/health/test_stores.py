"""Checks, drains and policies on two nodes that share etcd or Redis. Set $REGDNS_OLD to add a node of a release."""

import json
import os
import subprocess
import sys
import unittest
import urllib.request
from pathlib import Path
from unittest import mock

import dashboard_changes
from holder_cases import HolderCases
from servers import enter_private_network, wait_for
from support import HealthTest

REPOSITORY = Path(__file__).resolve().parents[3]
CHECK = {"type": "tcp", "interval": "200ms", "timeout": "2s", "fall": 1}


def setUpModule():
    enter_private_network()


def output(*command):
    environment = {**os.environ, "ETCDCTL_API": "3"}
    return subprocess.run(command, capture_output=True, text=True, timeout=30, env=environment).stdout.strip()


class StoreCases(HolderCases):
    """The cases for every store. A subclass starts the store and reads it as another program would."""

    def setUp(self):
        self.flags = self.start_store(*output(sys.executable, REPOSITORY / "scripts/free-ports.py", "2").split())
        self.nodes = [self.server(*self.flags, node=name) for name in ("n1", "n2")]

    def spawn(self, *command):
        process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, cwd=self.directory())
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        self.store = process

    def expect(self, *addresses, seconds=20):
        for node in self.nodes:
            wait_for(
                lambda node=node: sorted(node.addresses("web")) == list(addresses),
                f"{node.name} resolves {addresses}",
                seconds,
            )

    def test_a_dead_backend_leaves_dns_and_returns(self):
        first, second = self.backend("10.77.0.2"), self.backend("10.77.0.3")
        self.nodes[0].register("web", first.endpoint, CHECK, instance_id="a", tags=["blue"])
        self.nodes[1].register("web", second.endpoint, CHECK, instance_id="b")
        self.expect(first.host, second.host)
        first.stop()
        self.expect(second.host)
        transitions = 'regdns_health_transitions_total{state="critical"}'
        wait_for(lambda: self.nodes[1].metric(transitions) == 1, "the transition is counted")
        self.assertEqual(self.stored_status("a"), "DOWN")
        self.assert_served_by_others("a", False)
        self.nodes[1].register("web", first.endpoint, CHECK, instance_id="a", tags=["blue"])
        result = self.nodes[1].call("GET", "/api/v1/instances?id=a")["instances"][0]["health"]
        self.assertEqual((result["state"], result["node"]), ("critical", "n2"))
        self.assertNotIn("has not passed yet", result["reason"])
        first.start()
        self.expect(first.host, second.host)
        self.assert_served_by_others("a", True)

    def test_the_dashboard_lists_health_as_such_and_no_change_for_loaded_instances(self):
        node = self.nodes[0]
        dashboard_changes.make_history(node)
        self.assertEqual([events for events, _ in dashboard_changes.rows(node)], dashboard_changes.EVENTS)
        node.stop()
        node.start()
        wait_for(lambda: node.request("GET", "/readyz")[0] == 200, "the node is ready")
        self.assertEqual(dashboard_changes.rows(node), [])

    def test_a_transition_is_one_update_in_the_event_feed(self):
        self.nodes[0].register("web", "10.77.0.2:80", instance_id="a", tags=["blue"], ttl=60)
        self.expect("10.77.0.2")
        with urllib.request.urlopen(f"http://{self.nodes[1].http}/api/v1/events", timeout=20) as feed:
            self.nodes[0].call("PUT", "/api/v1/instances/a/drain")
            events = (line.split()[1] for line in feed if line.startswith(b"event:"))
            self.assertEqual(next(name for name in events if name.endswith((b"updated", b"registered"))), b"updated")

    def test_a_drain_survives_registration_and_keeps_the_lease_running(self):
        def register():
            self.nodes[0].register("web", "10.77.0.2:80", instance_id="a", ttl=60)

        register()
        self.nodes[0].register("web", "10.77.0.3:80", instance_id="b", ttl=60)
        self.expect("10.77.0.2", "10.77.0.3")
        self.nodes[1].call("PUT", "/api/v1/instances/a/drain", {"reason": "upgrade"})
        self.expect("10.77.0.3")
        register()
        self.nodes[0].call("PUT", "/api/v1/instances/a/heartbeat")
        self.assertEqual(self.stored_status("a"), "OUT_OF_SERVICE")
        self.assertTrue(self.expires("a"))
        self.assert_served_by_others("a", False)
        self.nodes[0].call("PUT", "/api/v1/hosts/10.77.0.3/drain")
        self.expect()
        self.nodes[0].call("DELETE", "/api/v1/instances/a/drain")
        self.expect("10.77.0.2")
        self.assertTrue(self.expires("a"))
        self.nodes[1].call("DELETE", "/api/v1/instances/b")
        self.assertIsNone(self.stored_status("b"))

    def test_a_policy_applies_on_both_nodes(self):
        backend = self.backend("10.77.0.2")
        self.nodes[0].register("web", backend.endpoint, CHECK, instance_id="a")
        self.expect(backend.host)
        backend.stop()
        self.expect()
        self.nodes[0].call("PUT", "/api/v1/policies/web", {"fail_open": 50})
        self.expect(backend.host)
        self.nodes[1].call("DELETE", "/api/v1/policies/web")
        self.expect()

    def test_a_ttl_check_accepts_reports_on_the_other_node(self):
        self.nodes[0].register("web", "10.77.0.2:80", {"type": "ttl", "ttl": "4s"}, instance_id="a", lease="never")
        self.nodes[1].call("PUT", "/api/v1/instances/a/checks/ttl")
        self.expect("10.77.0.2")
        self.expect()

    def test_checks_move_when_their_node_is_killed(self):
        backend = self.backend("10.77.0.2")
        self.nodes[0].register("web", backend.endpoint, CHECK, instance_id="a")
        self.expect(backend.host)
        self.nodes.pop(0).kill()
        wait_for(lambda: self.nodes[0].health("a").get("node") == "n2", "the other node runs the check", 40)
        self.expect(backend.host)
        backend.stop()
        self.expect()

    def test_a_restore_changes_nothing_while_an_instance_is_critical(self):
        backend, node, file = self.backend("10.77.0.2"), self.nodes[0], self.directory() / "backup"
        node.register("web", backend.endpoint, CHECK, instance_id="a")
        node.call("PUT", "/api/v1/hosts/10.77.0.9/drain")
        node.call("PUT", "/api/v1/policies/db", {"weighted": True})
        self.expect(backend.host)
        output(os.environ["REGDNS"], "backup", file, "--server", node.http)
        backend.stop()
        self.expect()
        before = node.call("GET", "/api/v1/instances?id=a")["instances"][0]["health"]
        report = output(os.environ["REGDNS"], "restore", file, "--server", node.http, "--output", "table")
        self.assertEqual(report, "namespace default: 3 unchanged")
        self.assertEqual(node.call("GET", "/api/v1/instances?id=a")["instances"][0]["health"], before)

    @unittest.skipUnless(os.environ.get("REGDNS_OLD"), "needs the binary of a release in $REGDNS_OLD")
    def test_a_released_node_ignores_the_records_and_omits_unhealthy_instances(self):
        node, backend = self.nodes[0], self.backend("10.77.0.2")
        with mock.patch.dict(os.environ, REGDNS=os.environ["REGDNS_OLD"]):
            old = self.server(*self.flags, node="old")
        self.nodes.append(old)
        node.call("PUT", "/api/v1/policies/db", {"weighted": True})
        node.call("PUT", "/api/v1/hosts/10.77.0.3/drain")
        node.register("web", "10.77.0.3:80", instance_id="b", ttl=60)
        node.register("web", backend.endpoint, CHECK, instance_id="a", ttl=60)
        self.expect(backend.host)
        backend.stop()
        self.expect()
        for instance_id in "ab":
            old.call("PUT", f"/api/v1/instances/{instance_id}/heartbeat")
            self.assertTrue(self.expires(instance_id))
        self.assertEqual(self.stored_status("a"), "DOWN")
        self.assertFalse(any(old.call("GET", "/api/v1/skipped").values()))
        self.assertEqual(old.call("GET", "/api/v1/services")["services"], ["web"])
        backend.start()
        self.expect(backend.host)


class EtcdTest(StoreCases, HealthTest):
    def start_store(self, port, peer_port):
        self.url, peer = f"http://{self.store_host}:{port}", f"http://127.0.0.1:{peer_port}"
        self.spawn(
            *("etcd", "--listen-client-urls", self.url, "--advertise-client-urls", self.url),
            *("--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, f"--initial-cluster=default={peer}"),
        )
        wait_for(lambda: self.etcdctl("get", "--write-out=json", "/"), "etcd responds")
        return "--store", "etcd", "--store-address", self.url

    def etcdctl(self, *arguments):
        return output("etcdctl", "--endpoints", self.url, *arguments)

    def keys(self, instance_id, prefix="/skydns/"):
        keys = self.etcdctl("get", "--prefix", "--keys-only", prefix).split()
        return [key for key in keys if key.endswith(f"/web/{instance_id}")]

    def stored_status(self, instance_id):
        values = [json.loads(self.etcdctl("get", "--print-value-only", key)) for key in self.keys(instance_id)]
        return next((value["status"] for value in values if "status" in value), None)

    def expires(self, instance_id):
        return "lease" in json.loads(self.etcdctl("get", "--write-out=json", self.keys(instance_id)[0]))["kvs"][0]

    def assert_served_by_others(self, instance_id, is_served):
        """CoreDNS and SkyDNS serve every key below the domain, whatever its status."""
        self.assertEqual(bool(self.keys(instance_id, "/skydns/local/")), is_served)


class RedisTest(StoreCases, HealthTest):
    def start_store(self, port, _):
        """The nodes have only the permissions that the guide lists."""
        self.port, directory = port, self.directory()
        guide = (REPOSITORY / "docs/guides/external-stores.md").read_text().splitlines()
        user = next(line for line in guide if line.startswith("user regdns "))
        settings = f"port {port}", f"bind {self.store_host}", "protected-mode no", 'save ""'
        (directory / "conf").write_text("\n".join([*settings, "notify-keyspace-events Exg$", user]))
        (directory / "password").write_text("s3cret")
        self.spawn("redis-server", directory / "conf")
        wait_for(lambda: self.redis("ping") == "PONG", "Redis responds")
        credentials = "--store-user", "regdns", "--store-password-file", directory / "password"
        return "--store", "redis", "--store-address", f"redis://{self.store_host}:{port}", *credentials

    def redis(self, *arguments):
        return output("redis-cli", "-h", self.store_host, "-p", self.port, "--raw", *arguments)

    def stored_status(self, instance_id):
        return json.loads(self.redis("get", f"reg:ns:default:inst:{instance_id}") or "{}").get("Status")

    def expires(self, instance_id):
        return int(self.redis("pttl", f"reg:ns:default:inst:{instance_id}")) > 0

    def assert_served_by_others(self, instance_id, is_served):
        self.assertEqual(self.stored_status(instance_id) == "UP", is_served)
