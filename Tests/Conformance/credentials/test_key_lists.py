"""A list of Consul keys has only those that the token's prefixes cover, as in Consul."""

import json
from concurrent.futures import ThreadPoolExecutor

from memory.ballast import start_store
from servers import wait_for
from test_ownership import OwnershipTest

OWN = ["config/shop/a", "config/shop/db/url"]
OTHERS = ["config/shop-admin/a", "config/web/a", "secret"]


class KeyLists(OwnershipTest):
    def setUp(self):
        super().setUp()
        self.shop = self.token("--key-prefix", "/consul/kv/config/shop/")
        for key in OWN + OTHERS:
            self.ok(self.full, "PUT", f"/v1/kv/{key}", "v")

    def keys(self, token, query):
        status, text = self.send(token, "GET", f"/v1/kv/{query}")
        if status != 200:
            return status
        return [item if isinstance(item, str) else item["Key"] for item in json.loads(text)]

    def test_lists_and_folders_are_filtered(self):
        for query, expected in (
            ("?recurse", OWN),
            ("config/shop?keys", OWN),
            ("?keys&separator=/", ["config/"]),
            ("config/?keys&separator=/", ["config/shop/"]),
            ("config/?keys&separator=-", OWN),
            ("config/web/?recurse", 404),
            ("config/application/?keys", 404),
            ("config/web/a", 403),
        ):
            self.assertEqual(self.keys(self.shop, query), expected, query)
        self.assertEqual(self.keys(self.pay, "?keys"), 404)
        self.assertEqual(json.loads(self.regdns("kv", "list", token=self.shop).stdout), OWN)

    def test_a_long_key_is_matched_by_its_whole_name(self):
        folder = "f" * 600
        for name in ("own", "other"):
            self.ok(self.full, "PUT", f"/v1/kv/{folder}/{name}/a", "v")
        token = self.token("--key-prefix", f"/consul/kv/{folder}/own/")
        self.assertEqual(self.keys(token, "?recurse"), [f"{folder}/own/a"])

    def test_tokens_do_not_share_cached_responses(self):
        for _ in range(2):
            for token, expected in ((self.full, sorted(OWN + OTHERS)), (self.shop, OWN), (self.pay, 404)):
                self.assertEqual(self.keys(token, "?recurse&index=1&wait=1ms"), expected)

    def test_a_blocking_query_returns_a_filtered_list(self):
        with self.connect(self.shop, "GET", "/v1/kv/config/?keys") as response:
            self.assertEqual(response.status, 200)
            index = response.headers["X-Consul-Index"]
        with ThreadPoolExecutor() as pool:
            result = pool.submit(self.keys, self.shop, f"config/?keys&index={index}&wait=15s")
            wait_for(lambda: self.node.metric("regdns_consul_waiting") == 1, "the query blocks")
            for key in ("config/web/b", "config/shop/z"):
                self.ok(self.full, "PUT", f"/v1/kv/{key}", "v")
            self.assertEqual(result.result(), [*OWN, "config/shop/z"])

    def test_get_tree_is_filtered(self):
        tree = {"KV": {"Verb": "get-tree", "Key": "config"}}
        results = self.ok(self.shop, "PUT", "/v1/txn", [tree])["Results"]
        self.assertEqual([result["KV"]["Key"] for result in results], OWN)
        results = self.ok(self.shop, "PUT", "/v1/txn", [{"KV": {"Verb": "delete", "Key": OWN[0]}}, tree])["Results"]
        self.assertEqual([result["KV"]["Key"] for result in results], OWN[1:])


class KeyListsInEtcd(KeyLists):
    def setUp(self):
        self.flags = start_store(self, "etcd")
        super().setUp()
