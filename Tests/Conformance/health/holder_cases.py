"""Holders of an instance through the HTTP API. The cases run on the two `nodes` of a gossip cluster or of a store."""

import concurrent.futures

from servers import wait_for

PATH = "/api/v1/instances/one"


def body(holder, service="web", endpoint="10.77.0.2:80", **fields):
    endpoint = {"type": "tcp", "value": endpoint}
    return {"service_name": service, "endpoint": endpoint, "instance_id": "one", "holder": holder, **fields}


def hold(node, holder, *arguments, **fields):
    return node.call("POST", "/api/v1/instances", body(holder, *arguments, **fields))


def heartbeat(node, holder):
    return node.request("PUT", f"{PATH}/heartbeat?holder={holder}")[0]


def release(node, holder):
    return node.request("DELETE", f"{PATH}?holder={holder}")


class HolderCases:
    def test_holders_share_an_instance_until_the_last_leaves(self):
        first, second = self.nodes
        check = {"checks": [{"type": "ttl", "ttl": "1h"}], "ttl": 60}
        self.assertEqual(hold(first, "a", **check)["holders"], ["a"])
        wait_for(lambda: second.instance("one"), "both nodes have the instance")
        # The instance is still critical, so etcd has it at its hidden key.
        self.assertEqual(hold(second, "b", **check)["holders"], ["a", "b"])
        second.call("PUT", f"{PATH}/checks/ttl")
        for node in self.nodes:
            wait_for(lambda node=node: node.addresses("web"), f"{node.name} resolves the instance")
        self.assertEqual(heartbeat(second, "a"), 200)
        self.assertEqual(release(second, "b"), (200, {"holders": ["a"]}))
        self.assertEqual(release(second, "b")[0], 410)
        self.assertEqual(second.addresses("web"), ["10.77.0.2"])
        self.assertEqual(release(second, "a"), (200, {"holders": []}))
        for node in self.nodes:
            wait_for(lambda node=node: not node.instance("one"), f"{node.name} has removed the instance")

    def test_a_replaced_holder_has_no_effect_on_its_successor(self):
        first, second = self.nodes
        self.assertNotIn("replaced", hold(first, "a"))
        wait_for(lambda: second.instance("one"), "both nodes have the instance")
        replaced = hold(second, None, "api", "10.77.0.3:81")["replaced"]
        self.assertEqual(replaced, {"service_name": "web", "endpoint": "10.77.0.2:80"})
        wait_for(lambda: "replaced_service=web" in second.log(), "the replacement is logged")
        wait_for(lambda: first.addresses("api"), "both nodes have the new instance")
        self.assertEqual((heartbeat(first, "a"), release(first, "a")[0]), (410, 410))
        batch = first.call("POST", "/api/v1/heartbeats", {"ids": ["one", "one"], "holders": ["a", ""]})
        self.assertEqual(batch, {"renewed": 1, "gone": ["one"]})
        status, error = first.request("POST", "/api/v1/instances", body("a", replace=False))
        self.assertEqual((status, error["detail"]), (409, "instance_id: registered for api at 10.77.0.3:81"))
        first.call("DELETE", PATH)
        self.assertEqual(hold(first, "a", replace=False)["holders"], ["a"])

    def test_holders_that_leave_together_remove_the_instance(self):
        node, names = self.nodes[0], [f"h{number}" for number in range(8)]
        for name in names:
            hold(node, name)
        with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
            self.assertEqual(set(pool.map(lambda name: release(node, name)[0], names)), {200})
        self.assertEqual(node.instance("one"), {})
