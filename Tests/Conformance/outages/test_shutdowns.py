"""Leases while all nodes on etcd or Redis are stopped."""

import json
import signal
import time

import stores
from servers import enter_private_network, wait_for
from stores import LEASE, put_v2


def setUpModule():
    enter_private_network()


class ShutdownCases:
    def setUp(self):
        super().setUp()
        for name in ("leased", "deleted"):
            self.register(name, "10.0.0.1")
        self.expect("leased", "10.0.0.1")
        self.expect("deleted", "10.0.0.1")

    def stop_all(self):
        for node in self.nodes:
            node.process.send_signal(signal.SIGTERM)
        for node in self.nodes:
            self.assertEqual(node.process.wait(60), 0)
            node.stop()

    def start_all(self):
        for node in self.nodes:
            node.launch("--node", node.name)
        for node in self.nodes:
            node.wait_until_ready()

    def resolved(self, *names):
        return [[name for name in names if node.addresses(name)] for node in self.nodes]

    def test_leases_outlast_a_shutdown(self):
        self.register_reported("reported")
        self.register("final", "10.0.0.1")
        self.expect("final", "10.0.0.1")
        self.nodes[1].call("DELETE", "/api/v1/instances/deleted")
        self.stop_all()
        self.wait_until_expired("final")
        self.start_all()
        self.assertEqual(self.resolved("leased", "reported", "deleted"), [["leased", "reported"]] * 2)
        self.nodes[0].call("PUT", "/api/v1/instances/leased/heartbeat")
        # Clients that stay silent get one lease, and no more.
        self.expect("leased")
        self.expect("reported")

    def test_holders_outlast_a_shutdown(self):
        node = self.nodes[0]
        for holder in "xyz":
            node.register("shared", "10.0.0.1:80", instance_id="shared", ttl=LEASE, holder=holder)
        self.expect("shared", "10.0.0.1")
        self.nodes[1].stop()
        node.stop()
        self.wait_until_expired("shared")
        self.start_all()
        node.call("DELETE", "/api/v1/instances/shared?holder=x")
        for holder in "yz":
            node.call("PUT", f"/api/v1/instances/shared/heartbeat?holder={holder}")

    def test_a_node_that_keeps_running_discards_the_copy(self):
        first, second = self.nodes
        first.stop()
        second.call("DELETE", "/api/v1/instances/deleted")
        self.expect("leased", nodes=[second])
        self.register("final", "10.0.0.1", node=1)
        second.kill()
        self.wait_until_expired("final")
        self.start_all()
        self.assertEqual(self.resolved("leased", "deleted"), [[]] * 2)

    def test_the_remaining_leases_restart_after_a_crash(self):
        self.nodes[0].register("long", "10.0.0.1:80", instance_id="long", ttl=60)
        for node in self.nodes:
            node.kill()
        wait_for(lambda: self.seconds_left("long") <= 52, "the lease runs down")
        started = time.monotonic()
        self.start_all()
        self.assertGreater(self.seconds_left("long"), 58 - (time.monotonic() - started))

    def test_a_hung_store_does_not_prevent_a_shutdown(self):
        with self.hung_store():
            self.stop_all()


class EtcdTest(ShutdownCases, stores.Etcd):
    def lease(self, name):
        found = json.loads(self.etcdctl("get", "--write-out=json", f"/skydns/local/skydns/{name}/{name}"))
        return f"{found['kvs'][0]['lease']:x}"

    def seconds_left(self, name):
        return json.loads(self.etcdctl("lease", "timetolive", "--write-out=json", self.lease(name)))["ttl"]

    def test_consul_checks_and_v2_keys_outlast_a_shutdown_but_sessions_and_v3_leases_do_not(self):
        node, value = self.nodes[0], json.dumps({"host": "10.0.0.1"})
        check = {"TTL": f"{LEASE}s", "Status": "passing"}
        node.call("PUT", "/v1/agent/service/register", {"Name": "agent", "Address": "10.0.0.1", "Check": check})
        put_v2(node, "/skydns/local/skydns/v2/a", value=value, ttl=LEASE)
        lease = self.etcdctl("lease", "grant", str(LEASE)).split()[1]
        self.etcdctl("put", "--lease", lease, "/skydns/local/skydns/raw/a", value)
        session = node.call("PUT", "/v1/session/create", {"TTL": f"{LEASE}s", "Checks": [], "NodeChecks": []})["ID"]
        self.stop_all()
        self.wait_until_expired(session)
        self.start_all()
        self.assertEqual(self.resolved("agent", "v2", "raw"), [["agent", "v2"]] * 2)
        self.assertEqual(node.call("GET", f"/v1/session/info/{session}"), [])
        self.expect("agent")

    def test_a_directory_outlasts_a_shutdown(self):
        put_v2(self.nodes[0], "/skydns/local/skydns/dir", dir="true", ttl=LEASE)
        self.register("final", "10.0.0.1")
        self.stop_all()
        self.wait_until_expired("final")
        node = self.nodes[0].start()
        path = "/v2/keys/skydns/local/skydns/dir"
        wait_for(lambda: node.call("GET", path)["node"].get("ttl", 0) > 1, "the directory has its TTL again")

    def test_leases_are_restored_after_etcd_has_restarted_too(self):
        self.stop_all()
        self.wait_until_expired("leased")
        self.restart_store()
        self.start_all()
        self.assertEqual(self.resolved("leased"), [["leased"]] * 2)

    def test_a_compacted_copy_does_not_prevent_a_start(self):
        self.stop_all()
        self.wait_until_expired("leased")
        self.make_room()
        self.start_all()
        self.assertEqual(self.resolved("leased"), [[]] * 2)

    def test_nothing_is_restored_if_an_earlier_release_has_served(self):
        self.nodes[0].register("long", "10.0.0.1:80", instance_id="long", ttl=60)
        self.stop_all()
        self.etcdctl("lease", "revoke", self.lease("deleted"))
        self.wait_until_expired("leased")
        self.etcdctl("lease", "keep-alive", "--once", self.lease("long"))
        self.start_all()
        self.assertEqual(self.resolved("long", "leased", "deleted"), [["long"]] * 2)


class RedisTest(ShutdownCases, stores.Redis):
    def seconds_left(self, name):
        return int(self.redis("ttl", f"reg:ns:default:inst:{name}"))

    def test_a_damaged_copy_does_not_prevent_a_start(self):
        self.stop_all()
        self.redis("append", "regdns:contact", "junk")
        self.wait_until_expired("leased")
        self.start_all()
        self.assertEqual(self.resolved("leased"), [[]] * 2)
