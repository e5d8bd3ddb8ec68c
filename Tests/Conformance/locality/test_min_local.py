"""Which instances min-local counts, and the zones of pods."""

from changes.support import ChangeTest, output, page
from kubernetes.api_server import ApiServer
from servers import wait_for
from zones import NETWORKS, add, ask, fill, zones_for


class Crashes(ChangeTest):
    def check_crash(self, store):
        first, second = self.pair(store, *NETWORKS)
        fill(first, prefer_local=True, min_local=60)

        def exit_with(status, zone, **fields):
            id_ = add(first, zone, 2, lease=None, ttl=10, **fields)
            wait_for(lambda: second.instance(id_), "the instance arrives")
            holder = "&holder=h" if fields else ""
            first.call("DELETE", f"/api/v1/instances/{id_}?exit_status={status}{holder}")

        output(first, "policy", "db", "--min-local", 60)
        for id_ in [add(first, zone, service="db", lease=None, ttl=10) for zone in (1, 2)]:
            first.call("DELETE", f"/api/v1/instances/{id_}?exit_status=9")
        exit_with(0, 1, holder="h")
        wait_for(lambda: not second.instance("web-1-2"), "a clean exit deregisters")
        self.assertEqual(zones_for(second, 1), {1})
        exit_with(3, 1, holder="h")
        exit_with(3, 2)
        self.assertNotIn("10.1.0.2", first.addresses("web"))
        self.assertEqual(zones_for(first, 1), {1, 2, 3})
        self.assertEqual(len(first.call("GET", "/api/v1/instances")["instances"]), 3)
        add(first, 2, 2, holder="restarted")
        self.assertIn("10.2.0.2", first.addresses("web"))
        for node in (first, second):
            wait_for(lambda n=node: not n.instance("web-1-2"), "the crashed instance expires")
            self.assertEqual((zones_for(node, 1), zones_for(node, 2)), ({1, 2}, {2}))
        wait_for(lambda: "crashed (exit status 9)" in second.table("list", "--down"), "the cause is recorded")
        self.assertIn("1 of 2 in service, counting recent expiries", page(first, "/ui/service?name=web"))
        output(first, "policy", "web", "--min-local", "off")
        exit_with(3, 3)
        self.assertFalse(first.instance("web-3-2"))

    def test_a_restarted_program_with_a_check_recovers(self):
        node, checks = self.server(), [{"type": "ttl", "ttl": "1h", "id": "c"}]
        fill(node, min_local=60)
        for _ in range(2):
            id_ = add(node, 1, 2, lease=None, checks=checks)
            self.assertNotIn("10.1.0.2", node.addresses("web"))
            node.call("PUT", f"/api/v1/instances/{id_}/checks/c", {"state": "passing"})
            wait_for(lambda: "10.1.0.2" in node.addresses("web"), "the instance resolves")
            node.call("DELETE", f"/api/v1/instances/{id_}?exit_status=1")

    def test_gossip(self):
        self.check_crash("gossip")

    def test_etcd(self):
        self.check_crash("etcd")

    def test_redis(self):
        self.check_crash("redis")


class Families(ChangeTest):
    def test_each_is_counted_separately(self):
        node = self.server(*NETWORKS)
        fill(node, 2, prefer_local=True, min_local=60)
        for address, locality in [("fd00::1", "eu/a"), ("fd00::2", "eu/a"), ("fd00::3", "eu/b")]:
            node.register("web", f"[{address}]:80", locality=locality)
        node.table("drain", "web/web-1-2")
        self.assertEqual((zones_for(node, 1), len(ask(node, "web", 1, "AAAA").answer[0])), ({1, 2}, 2))
        text = node.table("lookup", "web.skydns.local", "--explain", "--client", "127.1.2.3")
        self.assertIn("Healthy IPv4 instances in the zone eu/a: 1 of 2", text)
        self.assertIn("the region eu over IPv4 and the zone eu/a over IPv6", page(node, "/ui/service?name=web"))


def endpoint_slice(name="shop", **conditions):
    """Two pods in zone a, of which the second has the conditions, and one in zone b."""
    return {
        "metadata": {"name": f"{name}-1", "namespace": "test", "labels": {"kubernetes.io/service-name": name}},
        "addressType": "IPv4",
        "endpoints": [
            {"addresses": ["10.1.0.1"], "zone": "a"},
            {"addresses": ["10.1.0.2"], "zone": "a", "conditions": conditions},
            {"addresses": ["10.2.0.1"], "zone": "b"},
        ],
        "ports": [{"name": "http", "port": 80, "protocol": "TCP"}],
    }


class Pods(ChangeTest):
    def follow(self, *settings):
        api, token = ApiServer(["v1"]).start(), self.directory() / "token"
        self.addCleanup(api.stop)
        token.write_text("admin")
        api.put("endpointslices", endpoint_slice(ready=False))
        flags = ["--catalog-kubernetes", api.url, "--catalog-kubernetes-token-file", token]
        return api, self.server(*NETWORKS, *settings, *flags)

    def test_the_networks_override_the_region_of_the_writer(self):
        _, node = self.follow("--locality", "us/a", "--locality-network", "10.1.0.0/16=eu/a,10.2.0.0/16=eu/b")
        output(node, "policy", "shop", "--prefer-local")
        wait_for(lambda: len(node.addresses("shop")) == 2, "the pods are registered, and not in the node's region")
        self.assertEqual((zones_for(node, 1, "shop"), zones_for(node, 2, "shop")), ({1}, {2}))

    def test_a_pod_of_two_services_has_the_same_id_whether_or_not_it_is_ready(self):
        api, node = self.follow()
        output(node, "policy", "shop", "--min-local", 60)
        for is_ready in (False, True, False):
            for name in ("shop", "admin"):
                api.put("endpointslices", endpoint_slice(name, ready=is_ready))
            status = "UP" if is_ready else "OUT_OF_SERVICE"
            wait_for(lambda s=status: (node.instance("10.1.0.2-80-shop.test") or {}).get("status") == s, status)

    def test_a_pod_that_is_not_ready_counts_unless_it_is_terminating(self):
        api, node = self.follow("--locality", "eu/a")

        def expect(zones, count):
            path = "/api/v1/instances?service_name=shop&status=ALL"
            wait_for(lambda: len(node.call("GET", path)["instances"]) == count, f"there are {count} instances")
            for name in ("shop", "shop.test", "a._zone.shop.test"):
                wait_for(lambda n=name: zones_for(node, 1, n) == zones, f"{name} has the zones {zones}")

        output(node, "policy", "shop", "--prefer-local")
        expect({1}, 2)
        output(node, "policy", "shop", "--min-local", 60)
        expect({1, 2}, 3)
        self.assertNotIn("10.1.0.2", node.addresses("shop"))
        self.assertNotIn("10.1.0.2", str(node.call("GET", "/api/v1/instances")))
        api.put("endpointslices", endpoint_slice(ready=True))
        expect({1}, 3)
        api.put("endpointslices", endpoint_slice(ready=False, terminating=True))
        expect({1}, 2)
        api.put("endpointslices", endpoint_slice(ready=False))
        expect({1, 2}, 3)
        output(node, "policy", "shop", "--min-local", "off")
        expect({1}, 2)
