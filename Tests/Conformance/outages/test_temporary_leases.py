"""Leases that instances and TTL checks share after a large recovery on etcd."""

import base64
import http.client
import json
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager

import stores
from servers import enter_private_network, wait_for
from stores import HOSTS, LEASE, dropping, in_etcd


def setUpModule():
    enter_private_network()


class Shared(stores.Etcd):
    def leased(self):
        """Returns the keys of instances, aliases and TTL checks that have a lease."""
        pairs = json.loads(self.etcdctl("get", "--prefix", "--write-out=json", "/skydns/")).get("kvs", [])
        return {
            base64.b64decode(pair["key"]).decode(): pair
            for pair in pairs
            if pair.get("lease", 0) & 0xFFFFFFFF in range(1, 100)
        }

    def leases_of(self, word):
        return {pair["lease"] for key, pair in self.leased().items() if word in key}

    def wait_until_unshared(self):
        for node in self.nodes:
            wait_for(lambda node=node: node.metric("regdns_store_temporary_leases") == 0, "no lease is shared", 40)

    @contextmanager
    def events(self, node):
        """Collects the types of the events that precede a last registration."""
        types = []
        with closing(http.client.HTTPConnection(node.http, timeout=60)) as connection:
            connection.request("GET", "/api/v1/events")
            stream = connection.getresponse()
            yield types
            node.register("fence", "10.0.9.2:80", instance_id="fence", lease="never")
            while (line := stream.readline().decode()) and '"fence"' not in line:
                if line.startswith("event:"):
                    types.append(line.split()[1])
            types.pop()


class SharedLeaseTest(Shared):
    """Puts the keys on one lease directly, as a recovery does."""

    lease = 7 << 32 | LEASE

    def share(self):
        in_etcd("lease/grant", ID=str(self.lease), TTL=LEASE)
        puts = [
            {"request_put": {"key": pair["key"], "value": pair.get("value", ""), "lease": str(self.lease)}}
            for pair in self.leased().values()
        ]
        in_etcd("kv/txn", success=puts)
        for node in self.nodes:
            wait_for(lambda node=node: node.metric("regdns_store_temporary_leases") == 1, "the node sees the lease")

    def add(self, name, node=0):
        self.nodes[node].register(name, "10.0.0.1:80", instance_id=name, ttl=LEASE, tags=["blue"])

    def test_every_kind_of_heartbeat_keeps_only_its_sender_alive(self):
        node = self.nodes[1]
        check = {"TTL": f"{LEASE}s", "Status": "passing"}
        for name in ("beating", "repeated", "silent"):
            self.add(name)
        self.register_reported("reported")
        node.call("PUT", "/v1/agent/service/register", {"Name": "agent", "Address": "10.0.0.1", "Check": check})
        self.share()

        def renew():
            node.call("PUT", "/api/v1/instances/beating/heartbeat")
            self.add("repeated", node=1)
            self.report("reported", node=1)
            node.call("PUT", "/v1/agent/check/pass/service:agent")
            return not node.addresses("silent")

        renew()
        left = {key.rsplit("/")[-1] for key, pair in self.leased().items() if pair["lease"] == self.lease}
        self.assertEqual(left - {"n1", "n2"}, {"silent"})
        self.assertEqual(len(self.leases_of("beating")), 1, "an alias has the lease of its instance")
        wait_for(renew, "the silent instance expires", LEASE + 4)
        for name in ("beating", "beating.blue", "repeated", "reported", "agent"):
            self.expect(name, "10.0.0.1")
        self.wait_until_unshared()

    def test_a_new_lease_is_not_an_event(self):
        self.add("one")
        self.add("two")
        self.nodes[0].call("PUT", "/api/v1/instances/one/drain")
        self.expect("one")
        self.expect("two", "10.0.0.1")
        with self.events(self.nodes[1]) as types:
            self.share()
            self.nodes[0].call("PUT", "/api/v1/instances/one/heartbeat")
            self.nodes[0].call("DELETE", "/api/v1/instances/two")
        self.assertEqual([kind for kind in types if kind in ("updated", "deregistered", "expired")], ["deregistered"])

    def test_a_delete_leaves_the_others(self):
        for name in ("one", "two"):
            self.add(name)
        self.share()
        self.nodes[0].call("DELETE", "/api/v1/instances/one")
        self.expect("one")
        self.nodes[1].call("PUT", "/api/v1/instances/two/heartbeat")
        self.assertEqual(len(self.leases_of("two")), 1)

    def test_a_lease_that_an_earlier_release_renews_is_emptied(self):
        for name in ("one", "two"):
            self.add(name)
        self.share()

        def renew():
            in_etcd("lease/keepalive", ID=str(self.lease))
            return self.leases_of("one") != self.leases_of("two")

        wait_for(renew, "each has its own lease", LEASE + 15)
        self.assertEqual([len(self.leases_of(name)) for name in ("one", "two")], [1, 1])

    def test_heartbeats_work_while_etcd_is_out_of_space(self):
        for name in ("one", "two"):
            self.add(name)
        self.share()
        self.fill()
        deadline = time.monotonic() + LEASE + 2
        while time.monotonic() < deadline:
            self.nodes[1].call("PUT", "/api/v1/instances/one/heartbeat")
            time.sleep(0.5)
        self.assertEqual(self.nodes[1].addresses("one"), ["10.0.0.1"])

    def test_another_outage_restores_only_those_that_were_left(self):
        for name in ("one", "two", "deleted"):
            self.add(name)
        self.share()
        self.nodes[0].call("DELETE", "/api/v1/instances/deleted")
        self.expect("deleted")
        with self.always_resolving("one", "two.blue"), dropping(*HOSTS):
            wait_for(lambda: not self.leased(), "the lease has ended")
            self.wait_for_leases()
        self.assertEqual({key.rsplit("/")[-1] for key in self.leased()}, {"one", "two"})
        self.assertEqual(len(self.leases_of("/")), 2)


class LargeRecoveryTest(Shared):
    store_flags = ()

    def test_a_large_recovery_grants_few_leases_and_heartbeats_grant_the_rest(self):
        first, second = self.nodes
        ids = [f"i{number}" for number in range(1_100)]
        beating = ids[:1_000]

        def add(number):
            first.register(f"s{number // 20}", f"10.0.0.1:{number + 1}", instance_id=ids[number], ttl=25, tags=["a"])

        def renew(senders=beating):
            for start in range(0, len(senders), 100):
                body = {"ids": senders[start : start + 100]}
                self.assertFalse(self.nodes[start // 100 % 2].call("POST", "/api/v1/heartbeats", body)["gone"])

        def listed():
            return {instance["id"] for instance in second.call("GET", "/api/v1/instances")["instances"]}

        with ThreadPoolExecutor(8) as pool:
            # A slow machine needs longer than a lease for all of them.
            for end in range(275, len(ids) + 1, 275):
                list(pool.map(add, range(end - 275, end)))
                wait_for(lambda end=end: len(listed()) == end, "both nodes have the instances")
                renew(ids[:end])
        with dropping(*HOSTS):
            wait_for(lambda: not self.leased(), "the leases have ended", 60)
        for node in self.nodes:
            self.wait_until_writable(node)
        self.assertEqual(len(self.leased()), 2 * len(ids))
        self.assertLess(len(self.leases_of("/")), 100)
        wait_for(lambda: renew() or listed() == {*beating, "probe"}, "only the silent instances expire", 35)
        wait_for(lambda: renew() or len(self.leases_of("/")) == len(beating), "each instance has its own lease", 60)
        self.wait_until_unshared()
