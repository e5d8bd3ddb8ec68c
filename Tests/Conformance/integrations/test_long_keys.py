"""Consul keys whose names do not fit into a store key."""

import base64
import json
import urllib.parse
from concurrent.futures import ThreadPoolExecutor

from servers import wait_for
from support import IntegrationTest

DEEP = "vault/" + "".join(f"{letter * 68}/" for letter in "abcdefghij")
# Names on both sides of the longest plain one (501 bytes), and of the part that a long one retains (436 bytes).
NAMES = sorted(
    [DEEP[:size] for size in (435, 436, 437, 501, 502)]
    + [DEEP + leaf for leaf in ("a", "b", "c", "d/1", "d/2", "e", "é", "z" * (4096 - len(DEEP)))]
    + [DEEP[:435] + "é" * 100, DEEP[:480] + "/" + "x" * 100, "vault/short"],
    key=str.encode,
)


def path(name, query=""):
    return f"/v1/kv/{urllib.parse.quote(name)}?{query}"


def operation(verb, name, value=b""):
    return {"KV": {"Verb": verb, "Key": name, "Value": base64.b64encode(value).decode()}}


def fill(node, headers=None, names=NAMES):
    for name in names:
        node.call("PUT", path(name, f"flags={len(name)}"), name[-3:].encode(), headers)


def expected(names):
    return [(name, name[-3:], len(name)) for name in names]


def listed(node, prefix="", headers=None):
    status, keys = node.request("GET", path(prefix, "recurse"), headers=headers)
    keys = [] if status == 404 else keys
    return [(key["Key"], base64.b64decode(key["Value"]).decode(), key["Flags"]) for key in keys]


class LongKeys(IntegrationTest):
    def setUp(self):
        self.node = self.server(*self.store())

    def store(self):
        return ()

    def test_reads_and_deletes_select_by_the_whole_name(self):
        node = self.node
        fill(node)
        self.assertEqual(node.call("GET", path(NAMES[-2], "raw")), NAMES[-2][-3:])
        self.assertEqual(node.request("GET", path(DEEP + "missing"))[0], 404)
        folder = node.call("GET", path(DEEP, "keys&separator=/&consistent"))
        self.assertEqual([name.removeprefix(DEEP)[:2] for name in folder], ["a", "b", "c", "d/", "e", "zz", "é"])
        remaining = NAMES
        for prefix in (DEEP + "d/", DEEP[:480] + "/", DEEP[:502], DEEP[:437], DEEP[:436], "vault/a"):
            selected = [name for name in remaining if name.startswith(prefix)]
            self.assertEqual(listed(node, prefix), expected(selected), len(prefix))
            results = node.call("PUT", "/v1/txn", [operation("get-tree", prefix)])["Results"]
            self.assertEqual([result["KV"]["Key"] for result in results], selected)
            node.call("DELETE", path(prefix, "recurse"))
            remaining = [name for name in remaining if name not in selected]
            self.assertEqual(listed(node), expected(remaining), len(prefix))

        fill(node, names=[DEEP + "a", DEEP + "b"])
        node.call("PUT", "/v1/txn", [operation("delete-tree", DEEP), operation("set", DEEP + "b", b"new")])
        self.assertEqual(listed(node, DEEP), [(DEEP + "b", "new", 0)])
        node.call("DELETE", path(DEEP + "b"))
        self.assertEqual(listed(node, DEEP), [])
        status, text = node.request("PUT", "/v1/txn", [operation("set", "k" * 4097)])
        self.assertEqual((status, text), (400, "The key name is too long: 4097 bytes, expected at most 4096"))

    def test_locks_and_blocking_queries(self):
        node, name = self.node, DEEP + "lock"
        first, second = (node.call("PUT", "/v1/session/create", {})["ID"] for _ in range(2))
        self.assertTrue(node.call("PUT", path(name, f"acquire={first}"), "held"))
        self.assertFalse(node.call("PUT", path(name, "cas=0"), "other"))
        index = node.call("GET", path(name))[0]["ModifyIndex"]
        with ThreadPoolExecutor() as pool:
            paths = (path(name, f"index={index}"), path(DEEP, f"recurse&index={index}"))
            queries = [pool.submit(node.call, "GET", query) for query in paths]
            wait_for(lambda: node.metric("regdns_consul_waiting") == 2, "both queries block")
            node.call("PUT", f"/v1/session/destroy/{first}")
            for query in queries:
                key = query.result()[0]
                self.assertEqual((key["Key"], key["Value"], key.get("Session")), (name, "aGVsZA==", None))
        self.assertFalse(node.call("PUT", path(name, f"acquire={second}"), "too early"))


class LongKeysInEtcd(LongKeys):
    def store(self):
        return self.etcd_store()


class Copies(IntegrationTest):
    def test_restart_backup_and_export(self):
        node, files = self.server(persistent=True), self.directory()
        fill(node)
        node.stop()
        node.start()
        self.regdns(node, "backup", files / "backup")
        (files / "export").write_text(self.regdns(node, "export"))
        exported = [json.loads(line).get("key") for line in (files / "export").read_text().splitlines()]
        self.assertLessEqual({f"/consul/kv/{name}" for name in NAMES}, set(exported))

        fill(node, names=[DEEP + "later"])
        node.call("PUT", path(DEEP + "a"), "changed")
        node.call("DELETE", path(DEEP + "b"))
        self.regdns(node, "restore", files / "backup", "--prune", "--yes")
        self.assertEqual(listed(node), expected(NAMES))
        node.call("DELETE", path("", "recurse"))
        self.regdns(node, "import", files / "export")
        self.assertEqual(listed(node), expected(NAMES))

    def test_a_token_with_a_long_key_prefix(self):
        files = self.directory()
        (files / "secret").write_text("0123456789abcdef" * 4)
        node = self.server("--auth", "jwt", "--jwt-secret-file", files / "secret")
        issue = ("token", "--namespace", "default", "--jwt-secret-file", files / "secret")
        full = {"X-Consul-Token": self.regdns(node, *issue).strip()}
        fill(node, full)
        for prefix in (DEEP + "d/", DEEP[:490], "vault/a"):
            token = self.regdns(node, *issue, "--key-prefix", f"/consul/kv/{prefix}").strip()
            scoped, own = {"X-Consul-Token": token}, [name for name in NAMES if name.startswith(prefix)]
            node.call("DELETE", path(own[-1]), headers=scoped)
            fill(node, scoped, own[-1:])
            self.assertEqual(listed(node, prefix, scoped), expected(own))
            other = prefix[:-1] + "~" * 600
            for method in ("GET", "PUT", "DELETE"):
                self.assertEqual(node.request(method, path(other), "v", scoped)[0], 403)
            (files / "export").write_text(self.regdns(node, "export", token=token))
            self.assertEqual((files / "export").read_text().count('"/consul/kv/'), len(own))
            backup = files / f"backup-{len(prefix)}"
            self.regdns(node, "backup", backup, token=token)

            for command in (("import", files / "export"), ("restore", backup)):
                node.call("DELETE", path(prefix, "recurse"), headers=scoped)
                self.assertEqual(len(listed(node, "", full)), len(NAMES) - len(own))
                self.regdns(node, *command, token=token)
                self.assertEqual(listed(node, "", full), expected(NAMES))
