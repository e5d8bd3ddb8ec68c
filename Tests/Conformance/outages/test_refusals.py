"""Heartbeats and status while etcd or Redis responds, but refuses writes."""

import os
import socket
import time

import stores
from servers import enter_private_network, wait_for
from stores import LEASE, put_v2, relaunch


def setUpModule():
    enter_private_network()


class FullStoreCases:
    def repeat_registrations(self):
        self.register("repeated", "10.0.0.1", node=1)
        self.register("drained", "10.0.0.1")
        self.nodes[0].register("tagged", "10.0.0.1:80", ttl=LEASE, tags=["a", "b"])

    def test_live_clients_stay_and_silent_ones_expire(self):
        first, second = self.nodes
        self.repeat_registrations()
        first.table("drain", "drained")
        self.register_reported("reported")
        for name in ("renewed", "silent"):
            self.register(name, "10.0.0.1")
        self.register_reported("unreported")

        def have_expired():
            self.repeat_registrations()
            second.call("PUT", "/api/v1/instances/renewed/heartbeat")
            self.report("reported", node=1, output=str(time.time()))
            return not any(node.addresses(name) for node in self.nodes for name in ("silent", "unreported"))

        with self.always_resolving("renewed", "repeated", "tagged", "reported"):
            self.fill()
            wait_for(have_expired, "the silent instances have left DNS", 40)
            for endpoint, lease in (("10.0.0.2:80", LEASE), ("10.0.0.1:80", 2 * LEASE)):
                with self.assertRaisesRegex(AssertionError, "503"):
                    first.register("repeated", endpoint, instance_id="repeated", ttl=lease)
            self.assertEqual(first.request("PUT", "/api/v1/instances/silent/heartbeat")[0], 410)
            self.make_room()
        self.assertEqual(first.health("drained")["state"], "maintenance")


class EtcdTest(FullStoreCases, stores.Etcd):
    def repeat_registrations(self):
        super().repeat_registrations()
        put_v2(self.nodes[0], "/skydns/local/skydns/raw/a", value='{"host":"10.0.0.1"}', ttl=LEASE)
        service = {"Name": "agent", "Address": "10.0.0.1", "Check": {"TTL": f"{LEASE}s", "Status": "passing"}}
        self.nodes[0].call("PUT", "/v1/agent/service/register", service)

    def test_a_restarted_node_sees_the_expiries_that_were_not_stored(self):
        for node in self.nodes:
            service = {"Name": node.name, "Address": "10.0.0.1", "Check": {"TTL": f"{LEASE}s", "Status": "passing"}}
            node.call("PUT", "/v1/agent/service/register", service)
            self.expect(node.name, "10.0.0.1")
        self.fill()
        self.expect("n1")
        self.expect("n2")
        node.kill()
        relaunch(node)
        node.wait_until_ready()
        self.expect("n1")
        self.expect("n2")

    def test_the_ttl_check_of_a_node_expires_for_its_services_only(self):
        for node in reversed(self.nodes):
            node.call("PUT", "/v1/agent/service/register", {"Name": f"on-{node.name}", "Address": "10.0.0.1"})
            node.call("PUT", "/v1/agent/check/register", {"Name": "host", "TTL": f"{LEASE}s", "Status": "passing"})
            self.expect(f"on-{node.name}", "10.0.0.1")
        self.fill()

        def has_expired():
            self.nodes[1].call("PUT", "/v1/agent/check/pass/host")
            return not any(node.addresses("on-n1") for node in self.nodes)

        with self.always_resolving("on-n2", ends_writable=False):
            wait_for(has_expired, "the silent node's service has left DNS", 40)
        for node in self.nodes:
            self.assertEqual(node.call("GET", "/v1/health/service/on-n1?passing"), [])


class RedisTest(FullStoreCases, stores.Redis):
    def check_counts_as_outage(self, refuse, repair):
        self.register_reported("reported")
        self.register("leased", "10.0.0.1")
        self.expect("leased", "10.0.0.1")
        with self.always_resolving("leased", "reported"):
            refuse()
            self.assertEqual(self.nodes[0].request("DELETE", "/api/v1/instances/leased")[0], 503)
            self.wait_until_expired("leased")
            self.assertEqual(self.nodes[0].request("PUT", "/api/v1/instances/leased/heartbeat")[0], 503)
            repair()
        self.nodes[1].call("PUT", "/api/v1/instances/leased/heartbeat")

    def test_a_user_that_may_not_extend_leases_still_deletes(self):
        self.redis("acl", "setuser", "regdns", "-pexpire")
        self.register("leased", "10.0.0.1")
        self.test_a_full_server_accepts_deletes()
        self.assertEqual(self.nodes[0].request("PUT", "/api/v1/instances/leased/heartbeat")[0], 503)
        wait_for(lambda: "+pexpire" in str(self.nodes[0].call("GET", "/api/v1/status")), "the status has the remedy")

    def test_leases_outlast_a_failed_save(self):
        def fail_to_save():
            os.rmdir(self.redis("config", "get", "dir").split()[1])
            self.redis("config", "set", "save", "3600 1")
            self.redis("bgsave")
            wait_for(lambda: "MISCONF" in self.redis("ping"), "the save has failed")

        self.check_counts_as_outage(fail_to_save, lambda: self.redis("config", "set", "save", ""))

    def test_leases_outlast_a_read_only_server(self):
        with socket.create_server(("127.0.0.1", 0)) as master:
            self.check_counts_as_outage(
                lambda: self.redis("replicaof", *map(str, master.getsockname())),
                lambda: self.redis("replicaof", "no", "one"),
            )

    def test_a_full_server_accepts_deletes(self):
        self.register("deleted", "10.0.0.1")
        self.fill()
        self.nodes[0].call("DELETE", "/api/v1/instances/deleted")
        self.assertEqual(self.redis("exists", "reg:ns:default:inst:deleted"), "0")

    def test_the_status_recovers_with_the_store(self):
        def complains():
            return "cannot store results" in str(self.nodes[0].call("GET", "/api/v1/status"))

        self.nodes[0].register("web", "10.0.0.1:80", {"type": "ttl", "ttl": "1h"}, lease="never")
        self.redis("config", "set", "min-replicas-to-write", "1")
        wait_for(complains, "a write of the health checks has failed")
        self.redis("config", "set", "min-replicas-to-write", "0")
        wait_for(lambda: not complains(), "the status is current", 8)
