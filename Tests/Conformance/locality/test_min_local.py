"""Min-local counts the failures that would otherwise delete an instance."""

from changes.support import ChangeTest, output
from kubernetes.api_server import ApiServer
from servers import wait_for
from zones import NETWORKS, add, fill, zones_for


class Crashes(ChangeTest):
    def check_crash(self, store):
        first, second = self.pair(store, *NETWORKS)
        fill(first, prefer_local=True, min_local=60)

        def exit_with(status, zone, **fields):
            id_ = add(first, zone, 2, lease=None, ttl=10, **fields)
            wait_for(lambda: second.instance(id_), "the instance arrives")
            holder = "&holder=h" if fields else ""
            first.call("DELETE", f"/api/v1/instances/{id_}?exit_status={status}{holder}")

        exit_with(0, 1, holder="h")
        wait_for(lambda: not second.instance("web-1-2"), "a clean exit deregisters")
        self.assertEqual(zones_for(second, 1), {1})
        exit_with(3, 1, holder="h")
        exit_with(3, 2)
        self.assertNotIn("10.1.0.2", first.addresses("web"))
        self.assertEqual(zones_for(first, 1), {1, 2, 3})
        add(first, 2, 2, holder="restarted")
        for node in (first, second):
            wait_for(lambda n=node: not n.instance("web-1-2"), "the crashed instance expires")
            self.assertEqual((zones_for(node, 1), zones_for(node, 2)), ({1, 2}, {2}))
        output(first, "policy", "web", "--min-local", "off")
        exit_with(3, 3)
        self.assertFalse(first.instance("web-3-2"))

    def test_gossip(self):
        self.check_crash("gossip")

    def test_etcd(self):
        self.check_crash("etcd")

    def test_redis(self):
        self.check_crash("redis")


def endpoint_slice(**conditions):
    """Two pods in zone a, of which the second has the conditions, and one in zone b."""
    return {
        "metadata": {"name": "shop-1", "namespace": "test", "labels": {"kubernetes.io/service-name": "shop"}},
        "addressType": "IPv4",
        "endpoints": [
            {"addresses": ["10.1.0.1"], "zone": "a"},
            {"addresses": ["10.1.0.2"], "zone": "a", "conditions": conditions},
            {"addresses": ["10.2.0.1"], "zone": "b"},
        ],
        "ports": [{"name": "http", "port": 80, "protocol": "TCP"}],
    }


class Pods(ChangeTest):
    def test_a_pod_that_is_not_ready_counts_unless_it_is_terminating(self):
        api, token = ApiServer(["v1"]).start(), self.directory() / "token"
        self.addCleanup(api.stop)
        token.write_text("admin")
        api.put("endpointslices", endpoint_slice(ready=False))
        flags = ["--catalog-kubernetes", api.url, "--catalog-kubernetes-token-file", token]
        node = self.server(*NETWORKS, "--locality", "eu/a", *flags)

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
        api.put("endpointslices", endpoint_slice(ready=True))
        expect({1}, 3)
        api.put("endpointslices", endpoint_slice(ready=False, terminating=True))
        expect({1}, 2)
        api.put("endpointslices", endpoint_slice(ready=False))
        expect({1, 2}, 3)
        output(node, "policy", "shop", "--min-local", "off")
        expect({1}, 2)
