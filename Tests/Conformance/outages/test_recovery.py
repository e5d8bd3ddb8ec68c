"""Outages of a store that are hard to recognize or to recover from."""

import http.client
import json
import signal
import socket
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

import stores
from servers import enter_private_network, wait_for
from stores import HOSTS, dropping

RECORDS = "/skydns/_regdns/tenants/default/settings/health"


def setUpModule():
    enter_private_network()


class EtcdTest(stores.Etcd):
    store_flags = ()

    def setUp(self):
        super().setUp()
        self.register("leased", "10.0.0.1")
        self.expect("leased", "10.0.0.1")

    def leases(self):
        return [lease["id"] for lease in json.loads(self.etcdctl("lease", "list", "--write-out=json"))["leases"]]

    def mark(self):
        ids = (f"{lease:x}" for lease in self.leases())
        return next(lease for lease in ids if "TTL(86400s)" in self.etcdctl("lease", "timetolive", lease))

    def heartbeat(self, node):
        return node.request("PUT", "/api/v1/instances/leased/heartbeat")

    def test_an_outage_directly_after_the_first_lease(self):
        for node in self.nodes:
            node.kill()
        self.etcdctl("lease", "revoke", self.mark())
        self.nodes = [self.nodes[0].start()]
        self.register("first", "10.0.0.2")
        with self.always_resolving("first"), dropping(*HOSTS):
            self.wait_until_expired("first")
            self.wait_for_leases()

    def grant_many(self, count, seconds):
        def grant(share):
            with closing(http.client.HTTPConnection("127.0.0.1:2379", timeout=20)) as connection:
                for _ in range(share):
                    connection.request("POST", "/v3/lease/grant", json.dumps({"TTL": seconds}))
                    connection.getresponse().read()

        with ThreadPoolExecutor(16) as pool:
            list(pool.map(grant, [count // 16] * 16))

    def test_nothing_waits_for_etcd_to_revoke_other_leases(self):
        """etcd needs 12 s for them, and the leases of this test are the last in its queue."""
        node, seconds = self.nodes[0], 20
        self.grant_many(12_000, seconds)
        node.register("last", "10.0.0.2:80", instance_id="last", ttl=seconds)
        session = node.call("PUT", "/v1/session/create", {"TTL": "10s", "Checks": [], "NodeChecks": []})["ID"]
        self.expect("last", "10.0.0.2")
        with self.always_resolving("last"), self.hung_store():
            self.wait_until_stale(node, seconds - 1)
        node.call("PUT", "/api/v1/instances/last/heartbeat")
        self.assertEqual(node.request("PUT", f"/v1/session/renew/{session}")[0], 404)
        self.assertGreater(len(self.leases()), 1_000)
        stored = json.loads(self.etcdctl("get", "--write-out=json", "/skydns/local/skydns/last/last"))["kvs"][0]
        self.assertEqual(stored["version"], 2, "other clients of etcd saw no delete")

    def test_an_election_does_not_hide_an_outage(self):
        with self.always_resolving("leased"), dropping(*HOSTS):
            self.wait_until_expired("leased")
            self.wait_for_leases()
            self.restart_store()

    def test_leases_are_replaced_after_a_pause_and_an_election(self):
        """A leader that was paused may revoke them later, as this test does."""
        old = json.loads(self.etcdctl("get", "--write-out=json", "/skydns/local/skydns/leased/leased"))["kvs"][0]
        with self.hung_store():
            wait_for(lambda: all("handshake timed out" in node.log() for node in self.nodes), "the nodes see a pause")
            self.restart_store(signal.SIGKILL)
        for node in self.nodes:
            self.wait_until_writable(node)
        self.etcdctl("lease", "revoke", f"{old['lease']:x}")
        self.assertEqual(self.heartbeat(self.nodes[0])[0], 200)

    def test_a_member_that_is_slow_to_start_has_not_paused(self):
        directory = Path(f"/proc/{self.store.pid}/cwd").resolve()
        self.store.kill()
        wait_for(lambda: all("connection refused" in node.log() for node in self.nodes), "the nodes see it stop")
        with socket.create_server(("0.0.0.0", 2379)):
            wait_for(lambda: all("handshake timed out" in node.log() for node in self.nodes), "it seems to start")
            # After a pause, a recovery replaces only the leases that are at most twice as long.
            self.wait_until_stale(self.nodes[0], stores.LEASE // 2 + 1)
        self.spawn(*self.store.args, "--data-dir", directory / "default.etcd")
        for node in self.nodes:
            self.wait_until_writable(node)
        self.assertEqual(sum(node.metric("regdns_store_restored_leases_total") for node in self.nodes), 0)
        self.assertEqual(self.heartbeat(self.nodes[0])[0], 200)

    def test_an_election_brings_nothing_back_while_another_node_serves(self):
        first, second = self.nodes
        with dropping(HOSTS[0]):
            self.expect("leased", nodes=[second])
            self.restart_store()
            self.wait_until_writable(second)
        self.wait_until_writable(first)
        self.expect("leased")
        self.assertEqual(first.metric("regdns_store_restored_leases_total"), 0)

    def test_a_node_that_lost_etcd_earlier_leaves_the_recovery_to_another(self):
        first, second = self.nodes
        self.nodes = [first]
        with self.always_resolving("leased"):
            with dropping(HOSTS[0]):
                wait_for(
                    lambda: self.heartbeat(second) and first.metric("regdns_store_stale_seconds") >= 5,
                    "only the second node has had contact for a while",
                )
                second.freeze()
                self.wait_until_expired("leased")
            wait_for(lambda: "need a recovery" in str(self.heartbeat(first)), "the first node is back")
            second.process.send_signal(signal.SIGCONT)

    def test_the_last_writes_through_another_node_are_not_undone(self):
        first, second = self.nodes
        with dropping(HOSTS[0]):
            self.register("new", "10.0.0.2", node=1)
            second.call("DELETE", "/api/v1/instances/leased")
            second.kill()
            self.wait_until_expired("new")
        self.wait_until_writable(first)
        self.assertEqual([first.addresses(name) for name in ("leased", "new")], [[], ["10.0.0.2"]])

    def test_a_second_outage_before_the_nodes_have_seen_a_recovery(self):
        mark = self.mark()
        with self.always_resolving("leased"), dropping(*HOSTS):
            self.etcdctl("put", "--lease", mark, f"{RECORDS}/recovery", "")
            self.wait_until_expired("leased")
            self.wait_for_leases()

    def test_one_node_continues_an_abandoned_recovery_and_errors_name_it(self):
        with self.always_resolving("leased"):
            with dropping(*HOSTS):
                self.wait_until_expired("leased")
                self.wait_for_leases()
                self.etcdctl("put", f"{RECORDS}/recovering", "a node that has crashed")
            for node in self.nodes:
                wait_for(lambda node=node: "restore the leases" in str(self.heartbeat(node)), "the error names it")
                self.assertRegex(str(node.call("GET", "/api/v1/status")), "restor(e|ing) the leases")
        self.assertEqual(sum("restarted the leases" in node.log() for node in self.nodes), 1)
        self.assertEqual(self.etcdctl("get", f"{RECORDS}/recovering"), "")

    def test_a_proxied_write_waits_for_a_node_that_is_out_of_sync(self):
        node = self.nodes[0]
        with dropping(*HOSTS):
            self.wait_for_leases()
            self.etcdctl("put", f"{RECORDS}/recovering", "a node that has crashed")
        wait_for(lambda: "restore the leases" in str(self.heartbeat(node)), "the node waits for a recovery")
        put = ("put", "/skydns/local/skydns/raw/a", '{"host":"10.0.0.3"}')
        self.assertEqual(stores.output("etcdctl", "--endpoints", node.etcd, *put), "OK")
        self.assertTrue(node.addresses("raw") or node.metric("regdns_store_late_writes_total"))


class RedisTest(stores.Redis):
    def test_errors_name_the_recovery(self):
        node, count = self.nodes[0], 10_000
        self.nodes[1].kill()
        node.register("web", "10.0.0.1:80", instance_id="first", ttl=600)
        copy = "for n = 1, ARGV[1] do redis.call('SET', KEYS[1] .. n, redis.call('GET', KEYS[1]), 'EX', 600) end"
        self.redis("eval", copy, "1", "reg:ns:default:inst:first", str(count))
        wait_for(lambda: node.request("GET", "/api/v1/services/web")[1]["instances"][count:], "all are loaded", 60)
        with dropping(*HOSTS):
            self.wait_until_stale(node, 2)
        wait_for(lambda: "restoring the leases" in str(node.call("GET", "/api/v1/status")), "the status names it")
        with self.hung_store():
            response = node.request("PUT", "/api/v1/instances/first/heartbeat")
        self.assertRegex(str(response), r"503.*restoring the leases.* of \d+ done")

    def test_a_change_that_fails_does_not_stop_the_restoration(self):
        self.nodes.pop().kill()
        node, names = self.nodes[0], ("posted", "put")
        for name in names:
            self.register(name, "10.0.0.1")
        self.expect("put", "10.0.0.1")

        def change(name):
            body = {"service_name": name, "endpoint": {"type": "tcp", "value": "10.0.0.1:81"}, "ttl": stores.LEASE}
            if name == "put":
                return node.request("PUT", "/api/v1/instances/put", body)[0]
            return node.request("POST", "/api/v1/instances", {**body, "instance_id": name})[0]

        with self.always_resolving(*names), self.hung_store(), ThreadPoolExecutor() as pool:
            self.assertEqual(list(pool.map(change, names)), [503, 503])
            self.wait_for_leases()
        for name in names:
            node.call("PUT", f"/api/v1/instances/{name}/heartbeat")

    def test_a_node_that_returns_later_does_not_undo_the_last_delete(self):
        first, second = self.nodes
        self.register("deleted", "10.0.0.1")
        self.expect("deleted", "10.0.0.1")
        with dropping(HOSTS[0]):
            second.call("DELETE", "/api/v1/instances/deleted")
            with self.hung_store():
                self.wait_until_stale(second, stores.LEASE)
            self.wait_until_writable(second)
        self.wait_until_writable(first)
        self.assertEqual(self.redis("exists", "reg:ns:default:inst:deleted"), "0")
        self.assertEqual(first.call("GET", "/api/v1/down-services")["services"], [])
