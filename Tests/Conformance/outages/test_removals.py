"""Why an instance was removed, as each node on a store reports it, and the TTLs of leases that a node did not grant."""

import base64
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import stores
from servers import enter_private_network, wait_for
from stores import HOSTS, dropping, in_etcd


def setUpModule():
    enter_private_network()


def down(node):
    services = node.call("GET", "/api/v1/down-services")["services"]
    return {service["service_name"]: service["cause"] for service in services}


def removals(node):
    """Returns the type of each removal in the node's history, by service."""
    entries = node.call("GET", "/api/v1/history?limit=1000")["entries"]
    events = ((change["name"], event["type"]) for e in entries for change in e["changes"] for event in change["events"])
    return {name.split("/")[0]: kind for name, kind in events if kind in ("expired", "deregistered")}


def encoded(text):
    return base64.b64encode(text.encode()).decode()


class Removals:
    node_flags = ("--lease-min", "1s")

    def add(self, name, **fields):
        self.nodes[0].register(name, "10.0.0.1:80", instance_id=name, **fields)

    def delete(self, name):
        self.nodes[0].call("DELETE", f"/api/v1/instances/{name}")

    def outlive(self, seconds, renew):
        """Renews leases until the deadlines that the other node first read have passed."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            renew()
            time.sleep(0.3)

    def expect_removals(self, expected, down_services):
        """An expiry after the others shows that the nodes have had the time to record them."""
        self.add("last", ttl=2)
        for node in self.nodes:
            wait_for(lambda node=node: "last" in down(node) and "last" in removals(node), "the last service is down")
            self.assertEqual(removals(node), {**expected, "last": "expired"}, node.name)
            self.assertEqual(down(node), {**down_services, "last": "expired"}, node.name)

    def test_a_deregistration_just_before_the_deadline_is_one_on_every_node(self):
        self.add("web", ttl=3)
        start = time.monotonic()
        self.expect("web", "10.0.0.1")
        time.sleep(max(0, start + 2.6 - time.monotonic()))
        if self.nodes[0].request("DELETE", "/api/v1/instances/web")[0] != 200:
            self.skipTest("the lease expired first")
        self.expect_removals({"web": "deregistered"}, {})

    def test_a_node_that_was_cut_off_raises_no_alert_of_its_own(self):
        self.add("first", ttl=300)
        for name in ("retired", "crashed"):
            self.add(name, ttl=5)
        self.expect("crashed", "10.0.0.1")
        self.expect("retired", "10.0.0.1")
        with dropping(HOSTS[1]):
            self.delete("retired")
            self.wait_until_stale(self.nodes[1], 5)
        self.wait_until_writable(self.nodes[1])
        self.add("last", ttl=2)
        for node in self.nodes:
            wait_for(lambda node=node: "last" in down(node), "the last service is down")
            self.assertEqual(down(node), {"crashed": "expired", "last": "expired"})
            self.assertEqual(removals(node)["retired"], "deregistered")

    def test_the_services_of_a_store_that_comes_back_empty_are_down(self):
        self.add("db", lease="never")
        self.add("web", ttl=300)
        # Each node must find the revision lower than its own.
        for number in range(20):
            self.add("db", lease="never", weight=number + 1)
        self.expect("web", "10.0.0.1")
        self.store.kill()
        self.store.wait()
        self.start_store()
        self.expect_down({"db": "lost", "web": "lost"})
        self.add("db", lease="never")
        self.expect_down({"web": "lost"})

    def expect_down(self, services):
        for node in self.nodes:
            with suppress(AssertionError):
                wait_for(lambda node=node: down(node) == services, "the services are down", 30)
            self.assertEqual(down(node), services, node.log())


class EtcdTest(Removals, stores.Etcd):
    store_flags = ()

    def put(self, name, seconds, lease=0):
        lease = in_etcd("lease/grant", TTL=seconds, ID=lease)["ID"]
        in_etcd("kv/put", key=self.key(name), value=encoded('{"host":"10.0.0.1"}'), lease=lease)
        return lease

    def key(self, name):
        return encoded(f"/skydns/local/skydns/{name}/x")

    def test_keys_that_clients_write_directly(self):
        leases = {name: self.put(name, 3) for name in ("crashed", "deleted")}
        revoked = self.put("revoked", 600)
        self.outlive(4, lambda: [in_etcd("lease/keepalive", ID=lease) for lease in leases.values()])
        # This is about when the other lease ends.
        time.sleep(2)
        if not in_etcd("kv/deleterange", key=self.key("deleted")).get("deleted"):
            self.skipTest("the lease expired first")
        in_etcd("lease/revoke", ID=revoked)
        expected = {"crashed": "expired", "deleted": "deregistered", "revoked": "deregistered"}
        self.expect_removals(expected, {"crashed": "expired"})

    def test_every_expiry_among_many_leases_is_reported(self):
        names = [f"s{number}" for number in range(400)]
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda name: self.put(name, 3), names))
        self.expect_down(dict.fromkeys(names, "expired"))

    def test_a_new_node_serves_no_ttl_above_a_lease(self):
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda number: self.add(f"own{number}", ttl=60), range(300)))
            # The low bits of these IDs are not their length.
            list(pool.map(lambda number: self.put(f"raw{number}", 60, (number + 1) << 32 | 3000), range(300)))
        node = self.nodes[1]
        node.kill()
        node.start()
        for name in (f"{kind}{number}" for number in range(0, 300, 20) for kind in ("own", "raw")):
            self.assertLessEqual(node.records(name)[0][3], 60, name)
        self.assertEqual({node.instance(f"own{number}")["ttl"] for number in range(0, 300, 20)}, {60})

    def test_a_full_cluster_still_deregisters(self):
        self.add("web", ttl=60)
        self.expect("web", "10.0.0.1")
        member = in_etcd("maintenance/status")["header"]["member_id"]
        in_etcd("maintenance/alarm", action="ACTIVATE", alarm="NOSPACE", memberID=member)
        self.delete("web")
        self.expect("web")
        self.etcdctl("alarm", "disarm")
        self.expect_removals({"web": "deregistered"}, {})


class RedisTest(Removals, stores.Redis):
    def problems(self, node):
        status = node.call("GET", "/api/v1/status")
        return ["evict" in str(status[field]) for field in ("warnings", "degraded")]

    def expect_problems(self, warns, is_degraded):
        for node in self.nodes:
            wait_for(lambda node=node: self.problems(node) == [warns, is_degraded], f"{node.name} reports evictions")

    def test_a_flush_is_a_loss_on_every_node(self):
        self.add("db", lease="never")
        self.expect("db", "10.0.0.1")
        self.redis("flushall")
        self.expect_removals({"db": "expired"}, {"db": "lost"})
        self.add("next", lease="never")
        self.expect("next", "10.0.0.1")
        self.delete("next")
        self.expect("next")
        for node in self.nodes:
            self.assertEqual(node.metric("regdns_store_history_changes_total"), 1)
            wait_for(lambda node=node: removals(node).get("next") == "deregistered", "a later delete is one")

    def test_what_a_snapshot_lacks_is_down(self):
        self.add("old", lease="never")
        self.redis("save")
        directory = self.redis("config", "get", "dir").split()[1]
        self.add("new", lease="never")
        self.expect("new", "10.0.0.1")
        time.sleep(5)
        self.store.kill()
        self.store.wait()
        self.start_store("--dir", directory)
        self.expect_down({"new": "lost"})

    def test_an_outage_removes_no_instance_that_only_the_second_node_to_return_has(self):
        first, second = self.nodes
        first.freeze()
        for name in ("live", "deleted"):
            second.register(name, "10.0.0.1:80", instance_id=name, ttl=6)
        second.call("DELETE", "/api/v1/instances/deleted")
        with dropping(HOSTS[1]):
            self.wait_until_expired("live")
            first.process.send_signal(signal.SIGCONT)
            self.wait_until_writable(first)
        self.expect("live", "10.0.0.1")
        self.assertEqual(removals(second), {"deleted": "deregistered"})
        self.assertEqual(first.addresses("deleted"), [])

    def test_evictions(self):
        self.add("web", ttl=600)
        self.expect("web", "10.0.0.1")
        self.expect_problems(False, False)
        self.redis("config", "set", "maxmemory-policy", "volatile-ttl")
        self.expect_problems(True, False)
        self.fill()
        self.wait_until_expired("web")
        self.make_room()
        self.expect_problems(True, True)
        self.expect_down({"web": "lost"})
        self.redis("config", "set", "maxmemory-policy", "noeviction")
        self.expect_problems(False, False)
