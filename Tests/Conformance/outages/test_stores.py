"""Leases, checks and late writes while etcd or Redis hangs, is cut off or refuses writes."""

import json
import urllib.request

import stores
from servers import enter_private_network, wait_for
from stores import HOSTS, LEASE, dropping

CHECK = {"type": "http", "path": "/", "interval": "200ms", "timeout": "2s", "fall": 2}


def setUpModule():
    enter_private_network()


class OutageCases:
    def check_leases_outlast(self, outage):
        first, second = self.nodes
        self.register("leased", "10.0.0.1")
        second.register(
            "reported", "10.0.0.2:80", {"type": "ttl", "ttl": f"{LEASE}s"}, instance_id="reported", lease="never"
        )
        second.call("PUT", "/api/v1/instances/reported/checks/ttl", {"state": "passing"})
        self.expect("leased", "10.0.0.1")
        self.expect("reported", "10.0.0.2")
        with self.always_resolving("leased", "reported"), outage:
            self.wait_for_leases()
        first.call("PUT", "/api/v1/instances/leased/heartbeat")
        self.assertGreaterEqual(sum(node.metric("regdns_store_restored_leases_total") for node in self.nodes), 2)
        # Clients that stay silent get one lease, and no more.
        self.expect("leased")
        self.expect("reported")

    def test_leases_outlast_a_hung_store(self):
        self.check_leases_outlast(self.hung_store())

    def test_leases_outlast_a_cut_link(self):
        self.check_leases_outlast(dropping(*HOSTS))

    def test_a_node_that_was_cut_off_alone_brings_nothing_back(self):
        first, second = self.nodes
        self.register("deleted", "10.0.0.1")
        self.register("dead", "10.0.0.2")
        self.expect("dead", "10.0.0.2")
        with dropping(HOSTS[0]):
            second.call("DELETE", "/api/v1/instances/deleted")
            self.expect("dead", nodes=[second])
            self.wait_for_leases()
        self.wait_until_writable(first)
        self.expect("probe", "10.0.9.1")
        self.assertEqual([node.addresses(name) for node in self.nodes for name in ("deleted", "dead")], [[]] * 4)

    def test_a_node_that_is_cut_off_does_not_deny_a_new_instance(self):
        first, second = self.nodes
        with dropping(HOSTS[0]):
            self.wait_until_stale(first, 1)
            second.register("new", "10.0.0.1:80", instance_id="new", lease="never")
            for method, path in (("PUT", "/heartbeat"), ("DELETE", ""), ("GET", "")):
                self.assertEqual(first.request(method, f"/api/v1/instances/new{path}")[0], 503, method)

    def test_a_write_that_timed_out_never_arrives(self):
        first, second = self.nodes
        first.register("db", "10.0.0.1:80", instance_id="db", lease="never")
        self.expect("db", "10.0.0.1")
        with dropping(HOSTS[0]):
            with self.assertRaisesRegex(AssertionError, "503"):
                first.register("db", "10.0.0.2:80", instance_id="db", lease="never")
            unsent = stores.output("ss", "--no-header", "--tcp", "--numeric", "state", "connected", "dst", HOSTS[0])
            second.register("db", "10.0.0.3:80", instance_id="db", lease="never")
        # A close or a connection attempt counts as one byte, and a ping as a few dozen.
        self.assertEqual([line for line in unsent.splitlines() if int(line.split()[2]) > 100], [])
        self.wait_until_writable(first)
        self.expect("db", "10.0.0.3")

    def test_every_node_and_api_follows_the_backends_during_an_outage(self):
        good, dying, recovering = (self.backend(f"10.77.0.{number}") for number in (2, 3, 4))
        recovering.status = 500
        for backend in (good, dying, recovering):
            self.nodes[0].register("web", backend.endpoint, CHECK, instance_id=backend.host, lease="never")
        self.expect("web", good.host, dying.host)
        for node in self.nodes:
            self.assertEqual(self.listed(node), [[good.host, dying.host]] * 3)
        with urllib.request.urlopen(
            f"http://{self.nodes[1].http}/v1/health/service/web?passing", timeout=20
        ) as response:
            index = response.headers["X-Consul-Index"]
        with self.hung_store():
            dying.stop()
            recovering.status = 200
            woken = self.nodes[1].call("GET", f"/v1/health/service/web?passing&index={index}&wait=50s")
            self.assertNotEqual([item["Service"]["Address"] for item in woken], [good.host, dying.host])
            self.expect("web", good.host, recovering.host)
            for node in self.nodes:
                wait_for(lambda node=node: self.listed(node) == [[good.host, recovering.host]] * 3, "the APIs agree", 2)
        self.wait_until_writable(self.nodes[0])
        recovering.status = 500
        self.expect("web", good.host)

    def test_other_nodes_follow_agent_services_whose_checks_they_can_run(self):
        good, dying, guarded = (self.backend(f"10.77.0.{number}") for number in (2, 3, 4))
        for name, backend in ("web", good), ("web", dying), ("guarded", guarded):
            check = {"HTTP": f"http://{backend.endpoint}/", "Interval": "1s"}
            service = {"Name": name, "ID": backend.host, "Address": backend.host, "Check": check}
            self.nodes[0].call("PUT", "/v1/agent/service/register", service)
        self.expect("web", good.host, dying.host)
        self.expect("guarded", guarded.host)
        with self.hung_store():
            # To the second node, this looks like a health route that admits only the service's agent.
            guarded.status = 403
            dying.stop()
            self.expect("web", good.host)
            self.expect("guarded", nodes=self.nodes[:1])
            good.status = 500
            wait_for(lambda: good.host not in self.nodes[1].addresses("web"), "a check that had passed fails")
            self.assertEqual(self.nodes[1].addresses("guarded"), [guarded.host])

    def listed(self, node):
        """Returns the healthy instances of `web` according to three APIs."""
        eureka = node.call("GET", "/eureka/apps", headers={"Accept": "application/json"})["applications"]["application"]
        lists = (
            [item["id"] for item in node.call("GET", "/api/v1/services/web?healthy=true")["instances"]],
            [item["Service"]["Address"] for item in node.call("GET", "/v1/health/service/web?passing")],
            [item["ipAddr"] for item in eureka[0]["instance"] if item["status"] == "UP"],
        )
        return [sorted(items) for items in lists]


class EtcdTest(OutageCases, stores.Etcd):
    def test_a_consul_ttl_check_outlasts_an_outage_but_sessions_and_v3_leases_do_not(self):
        node = self.nodes[0]
        check = {"TTL": f"{LEASE}s", "Status": "passing"}
        node.call("PUT", "/v1/agent/service/register", {"Name": "agent", "Address": "10.0.0.1", "Check": check})
        session = node.call("PUT", "/v1/session/create", {"TTL": f"{LEASE}s", "Checks": [], "NodeChecks": []})["ID"]
        self.assertTrue(node.call("PUT", f"/v1/kv/lock?acquire={session}", "x"))
        lease = self.etcdctl("lease", "grant", str(LEASE)).split()[1]
        self.etcdctl("put", "--lease", lease, "/skydns/local/skydns/raw/a", json.dumps({"host": "10.0.0.2"}))
        self.expect("agent", "10.0.0.1")
        self.expect("raw", "10.0.0.2")
        with self.always_resolving("agent"), dropping(*HOSTS):
            wait_for(lambda: session not in self.etcdctl("get", "--prefix", "--keys-only", "/"), "the session ends", 60)
            self.wait_for_leases()
        self.assertEqual(node.addresses("raw"), [])
        self.assertEqual(node.call("GET", f"/v1/session/info/{session}"), [])

    def test_a_node_that_mirrors_all_keys_and_was_cut_off_alone_brings_nothing_back(self):
        first, second = self.nodes
        stores.put_v2(first, "/outside", value="1", ttl=3)
        self.register("deleted", "10.0.0.1")
        self.expect("deleted", "10.0.0.1")
        wait_for(lambda: first.request("GET", "/v2/keys/outside")[0] == 404, "that mirror has polled etcd for a while")
        with dropping(HOSTS[0]):
            second.call("DELETE", "/api/v1/instances/deleted")
            self.wait_for_leases()
        self.wait_until_writable(first)
        wait_for(lambda: first.request("PUT", "/v2/keys/outside?value=2")[0] == 200, "that mirror has synced", 60)
        self.assertNotIn("deleted", self.etcdctl("get", "--prefix", "--keys-only", "/skydns/local/"))

    def test_a_deleted_instance_whose_lease_had_time_left_is_not_restored(self):
        first, second = self.nodes
        first.register("deleted", "10.0.0.1:80", instance_id="deleted", ttl=300)
        self.register("kept", "10.0.0.2")
        self.expect("kept", "10.0.0.2")

        def has_its_lease():
            leases = json.loads(self.etcdctl("lease", "list", "--write-out=json"))["leases"]
            return any(lease["id"] % 2**32 == 300 for lease in leases)

        self.assertTrue(has_its_lease())
        with dropping(HOSTS[0]):
            second.call("DELETE", "/api/v1/instances/deleted")
            wait_for(lambda: not has_its_lease(), "the second node has revoked the lease", 10)
            second.kill()
            self.wait_until_expired("kept")
        self.wait_until_writable(first)
        self.assertEqual([first.addresses(name) for name in ("deleted", "kept")], [[], ["10.0.0.2"]])

    def test_ttl_checks_expire_on_every_node_while_the_cluster_is_full(self):
        node = self.nodes[0]
        check = {"TTL": f"{LEASE}s", "Status": "passing"}
        node.call("PUT", "/v1/agent/service/register", {"Name": "agent", "Address": "10.0.0.1", "Check": check})
        for name in ("silent", "live"):
            node.register(name, "10.0.0.1:80", {"type": "ttl", "ttl": f"{LEASE}s"}, instance_id=name, lease="never")
            node.call("PUT", f"/api/v1/instances/{name}/checks/ttl", {"state": "passing"})
        for name in ("agent", "silent", "live"):
            self.expect(name, "10.0.0.1")
        self.fill()

        def have_expired():
            node.call("PUT", "/api/v1/instances/live/checks/ttl", {"state": "passing"})
            return not any(each.addresses(name) for each in self.nodes for name in ("agent", "silent"))

        with self.always_resolving("live", ends_writable=False):
            wait_for(have_expired, "the silent instances have left DNS", 40)

    def test_a_full_cluster_degrades_every_node_until_it_is_repaired(self):
        self.fill()
        for node in self.nodes:
            self.wait_for_problem(node, "etcdctl compact")
        self.make_room()
        for node in self.nodes:
            self.wait_for_problem(node, None)


class RedisTest(OutageCases, stores.Redis):
    def test_changes_that_the_restoring_node_has_not_seen_are_not_undone(self):
        first, second = self.nodes
        for name in ("deleted", "moved", "kept"):
            self.register(name, "10.0.0.1")
        self.expect("kept", "10.0.0.1")
        self.expect("moved", "10.0.0.1")
        self.expect("deleted", "10.0.0.1")
        with dropping(HOSTS[0]):
            second.call("DELETE", "/api/v1/instances/deleted")
            self.register("moved", "10.0.0.2", node=1)
            second.kill()
            self.wait_for_leases()
        self.wait_until_writable(first)
        self.assertEqual([first.addresses(name) for name in ("deleted", "moved", "kept")], [[], [], ["10.0.0.1"]])

    def test_leases_outlast_a_master_without_replicas(self):
        self.register("leased", "10.0.0.1")
        self.expect("leased", "10.0.0.1")
        with self.always_resolving("leased"):
            self.redis("config", "set", "min-replicas-to-write", "1")
            wait_for(lambda: self.redis("exists", "reg:ns:default:inst:leased") == "0", "the key expires")
            self.assertEqual(self.nodes[0].request("PUT", "/api/v1/instances/leased/heartbeat")[0], 503)
            self.wait_for_problem(self.nodes[1], "replicas")
            self.redis("config", "set", "min-replicas-to-write", "0")
        self.nodes[1].call("PUT", "/api/v1/instances/leased/heartbeat")

    def test_a_full_server_degrades_every_node_until_it_has_room(self):
        for limit, words in (("1", "maxmemory"), ("0", None)):
            self.redis("config", "set", "maxmemory", limit)
            for node in self.nodes:
                self.wait_for_problem(node, words)

    def test_denied_registrations_degrade_the_node_until_one_succeeds(self):
        self.redis("acl", "setuser", "regdns", "-set")
        with self.assertRaisesRegex(AssertionError, "denied the write"):
            self.register("web", "10.0.0.1")
        self.wait_for_problem(self.nodes[0], "permissions")
        self.redis("acl", "setuser", "regdns", "+set")
        self.register("web", "10.0.0.1")
        self.wait_for_problem(self.nodes[0], None)
