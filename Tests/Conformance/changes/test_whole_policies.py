"""A routing policy is stored in several parts, but every writer replaces or deletes it as a whole."""

import base64
import json
from concurrent.futures import ThreadPoolExecutor

from servers import wait_for
from support import ChangeTest, history, output

EVERY_PART = {"failover": True, "prefer_local": True, "site_failover": ["west"]}
ONE_PART = [{"weighted": True}, {"prefer_local": True, "min_local": 50}, {"site_failover": ["south"]}]


def put(node, service, policy):
    node.call("PUT", f"/api/v1/policies/{service}", policy)


def policies(node):
    return {policy.pop("service"): policy for policy in node.call("GET", "/api/v1/policies")["policies"]}


def latest(node, service):
    return history(node, f"service_name={service}")[0]["id"]


def undo(node, entry, query=""):
    return node.request("POST", f"/api/v1/history/{entry}/undo?{query}")


class Merging(ChangeTest):
    def test_the_later_write_wins_after_a_partition(self):
        first, second = self.cluster(2, persistent=True)
        for service in ("deleted", "pruned", "repeated", "undone"):
            put(second, service, {"weighted": True})
        put(second, "undone", {"max_answers": 1})
        wait_for(lambda: policies(first) == policies(second), "the policies arrive")
        # The nodes run in turn, which stands in for a partition.
        second.stop()
        expected = {f"put{number}": policy for number, policy in enumerate([*ONE_PART, {}])}
        expected |= {"imported": ONE_PART[1], "restored": ONE_PART[2], "repeated": ONE_PART[0], "undone": ONE_PART[0]}
        for service in (*expected, "deleted", "pruned"):
            put(first, service, EVERY_PART)
        first.stop()

        second.start("--node", "n2")
        for service in ("put0", "put1", "put2", "put3", "repeated"):
            put(second, service, expected[service])
        second.call("DELETE", "/api/v1/policies/deleted")
        second.call("POST", "/api/v1/import", {"policy": "imported", "value": expected["imported"]})
        restored = json.dumps({"policy": "restored", "value": expected["restored"]})
        operations = [{"put": restored}, {"delete": {"kind": "policy", "name": base64.b64encode(b"pruned").decode()}}]
        second.call("POST", "/api/v1/restore", {"operations": operations})
        self.assertEqual(undo(second, latest(second, "undone"))[0], 200)
        self.assertEqual(policies(second), expected)

        first.start("--node", "n1", "--join", second.gossip)
        first.register("marker", "10.0.0.1:80", instance_id="marker")
        wait_for(lambda: second.addresses("marker") and policies(first) == policies(second), "the nodes agree")
        self.assertEqual(policies(first), expected)

    def test_concurrent_writes_to_an_external_store(self):
        for store in ("etcd", "redis"):
            nodes = self.pair(store)
            with ThreadPoolExecutor(2) as pool:
                for number in range(40):
                    list(pool.map(put, nodes, [f"s{number}"] * 2, ONE_PART))
            nodes[1].register("marker", "10.0.0.1:80", instance_id="marker")
            wait_for(lambda n=nodes: n[0].instance("marker") and policies(n[0]) == policies(n[1]), "the nodes agree")
            self.assertEqual([policy for policy in policies(nodes[0]).values() if policy not in ONE_PART], [], store)


class Undoing(ChangeTest):
    def test_a_later_change_of_another_option_is_a_conflict(self):
        node = self.server()
        for service, (original, changed, later) in {
            "added": ({"failover": True}, {"weighted": True}, {"weighted": True, "prefer_local": True}),
            "removed": ({"failover": True, "min_local": 1}, {"weighted": True, "min_local": 1}, {"weighted": True}),
            "deleted": ({"failover": True}, None, {"prefer_local": True}),
            "half": (EVERY_PART, ONE_PART[0], {"max_answers": 1}),
        }.items():
            put(node, service, original)
            node.call("PUT" if changed else "DELETE", f"/api/v1/policies/{service}", changed)
            entry = latest(node, service)
            put(node, service, later)
            self.assertEqual(undo(node, entry)[0], 409, service)
            changes = undo(node, entry, "skip_changed=true")[1]["changes"]
            self.assertEqual(({change["status"] for change in changes}, policies(node)[service]), ({"conflict"}, later))
            # The entry can be undone once the later one is.
            output(node, "undo", latest(node, service))
            output(node, "undo", entry)
            self.assertEqual(policies(node)[service], original)

    def test_another_node_reverts_all_options_too(self):
        for store in ("gossip", "etcd", "redis"):
            writer, node = self.pair(store)
            changes = {"deleted": None, "replaced": ONE_PART[0]}
            for service in changes:
                put(writer, service, EVERY_PART)
            wait_for(lambda n=node, c=changes: policies(n) == dict.fromkeys(c, EVERY_PART), "the policies arrive")
            for service, policy in changes.items():
                writer.call("PUT" if policy else "DELETE", f"/api/v1/policies/{service}", policy)
            wait_for(lambda n=node: policies(n) == {"replaced": ONE_PART[0]}, "the changes arrive")
            # Only the node's own records are left.
            writer.stop()
            for service in changes:
                with self.subTest(store=store, service=service):
                    self.assertEqual(len(history(node, f"service_name={service}")), 2)
                    self.assertEqual(undo(node, latest(node, service))[0], 200)
                    wait_for(lambda n=node, s=service: policies(n).get(s) == EVERY_PART, "the policy is whole")

    def test_every_store_reverts_all_options_in_one_entry(self):
        for store in ("gossip", "etcd", "redis"):
            node, _ = self.pair(store)
            put(node, "web", EVERY_PART)
            put(node, "web", ONE_PART[1])
            for expected in (EVERY_PART, ONE_PART[1]):
                status, reply = undo(node, latest(node, "web"))
                self.assertEqual((status, [change["status"] for change in reply["changes"]]), (200, ["ok"] * 3), store)
                wait_for(lambda n=node, p=expected: policies(n) == {"web": p}, f"{store} has {expected}")
