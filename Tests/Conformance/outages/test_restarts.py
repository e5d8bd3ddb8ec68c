"""Nodes that start during an outage of etcd or Redis, and how soon the others are back."""

import signal
import time

import stores
from servers import DOMAIN, enter_private_network, wait_for
from stores import HOSTS, dropping, relaunch


def setUpModule():
    enter_private_network()


class RestartCases:
    def setUp(self):
        super().setUp()
        self.register("leased", "10.0.0.1")
        self.expect("leased", "10.0.0.1")

    def test_a_node_without_a_copy_leaves_the_recovery_to_another(self):
        first, second = self.nodes
        with dropping(*HOSTS):
            second.kill()
            relaunch(second)
            self.wait_for_leases()
            first.freeze()
        wait_for(lambda: second.metric("regdns_store_connects_total"), "the restarted node is back")
        deadline = time.monotonic() + 1.5
        while time.monotonic() < deadline:
            self.assertEqual(second.query(f"leased.{DOMAIN}")["rcode"], 2)
            self.assertEqual(second.request("PUT", "/api/v1/instances/leased/heartbeat")[0], 503)
        self.assertIn("waiting for another node", str(second.request("GET", "/readyz")))
        first.process.send_signal(signal.SIGCONT)
        second.wait_until_ready()
        self.expect("leased", "10.0.0.1")
        second.call("PUT", "/api/v1/instances/leased/heartbeat")

    def test_the_wait_ends_if_no_node_has_a_copy(self):
        with dropping(*HOSTS):
            for node in self.nodes:
                node.kill()
                relaunch(node)
            self.wait_until_stale(self.nodes[0], 5)
        for node in self.nodes:
            wait_for(lambda node=node: node.request("GET", "/readyz")[0] == 200, "the node is ready")
            self.wait_until_writable(node)

    def test_a_cold_start_does_not_wait(self):
        for node in self.nodes:
            node.kill()
        self.wait_until_expired("leased")
        relaunch(node)

        def is_ready():
            status, body = node.request("GET", "/readyz")
            self.assertNotIn("waiting for another node", str(body))
            return status == 200

        wait_for(is_ready, "the node is ready")


class EtcdTest(RestartCases, stores.Etcd):
    pass


class RedisTest(RestartCases, stores.Redis):
    def test_a_node_that_starts_while_writes_are_refused_denies_nothing(self):
        node = self.nodes[1]
        node.register("permanent", "10.0.0.2:80", lease="never")
        node.call("PUT", "/api/v1/instances/leased/heartbeat")
        self.redis("config", "set", "min-replicas-to-write", "1")
        node.kill()
        self.wait_until_expired("leased")
        relaunch(node)
        wait_for(lambda: node.addresses("permanent") == ["10.0.0.2"], "the node serves what Redis has")
        self.assertEqual(node.query(f"leased.{DOMAIN}")["rcode"], 2)
        for path in ("/readyz", "/api/v1/instances", "/api/v1/instances/leased"):
            status, body = node.request("GET", path)
            self.assertEqual(status, 503, path)
            self.assertRegex(str(body), "refused heartbeats|NOREPLICAS")
        self.redis("config", "set", "min-replicas-to-write", "0")
        wait_for(lambda: node.query(f"unknown.{DOMAIN}")["rcode"] == 3, "the node denies names again")
        self.assertEqual(node.addresses("leased"), ["10.0.0.1"])
        self.assertEqual(node.request("GET", "/readyz")[0], 200)

    def test_a_node_that_boots_with_redis_leaves_the_recovery_to_another(self):
        first, second = self.nodes
        self.redis("save")
        directory = self.redis("config", "get", "dir").split()[1]
        self.store.kill()
        second.kill()
        self.wait_for_leases()
        first.freeze()
        self.spawn(*self.store.args, "--dir", directory)
        wait_for(lambda: self.redis("ping") == "PONG", "Redis responds")
        relaunch(second)
        wait_for(lambda: "waiting for another node" in str(second.request("GET", "/readyz")), "the node waits")
        first.process.send_signal(signal.SIGCONT)
        second.wait_until_ready()
        self.expect("leased", "10.0.0.1")

    def check_reconnect_delay(self):
        """By the eighth attempt, the backoff alone would make most delays longer than 2 s."""
        for node in self.nodes:
            wait_for(lambda node=node: node.metric("regdns_store_losses_total") >= 8, "it has backed off")
        for node in self.nodes * 6:
            count = node.metric("regdns_store_losses_total")
            wait_for(lambda node=node, count=count: node.metric("regdns_store_losses_total") > count, "it retries", 2)

    def test_nodes_retry_a_stopped_server_quickly(self):
        self.store.kill()
        self.check_reconnect_delay()

    def test_nodes_retry_a_loading_server_quickly(self):
        self.redis("eval", "for i = 1, 20000 do redis.call('set', i, i .. string.rep('x', 200)) end", "0")
        self.redis("config", "set", "rdbcompression", "no")
        self.redis("save")
        directory = self.redis("config", "get", "dir").split()[1]
        self.store.kill()
        self.store.wait()
        slowly = "--key-load-delay", "5000", "--loading-process-events-interval-bytes", "1024"
        self.spawn(*self.store.args, "--dir", directory, *slowly)
        self.check_reconnect_delay()
        self.assertIn("LOADING", self.redis("get", "1"))
