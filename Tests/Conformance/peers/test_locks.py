"""Locks across restarts, node failures and partitions, and the `lock` and `kv` commands of the real Consul CLI."""

import itertools
import json
import time
from concurrent.futures import ThreadPoolExecutor

import programs
from lock_support import LockTest
from servers import enter_private_network, wait_for


def setUpModule():
    enter_private_network()


def operation(verb, key, **fields):
    return {"KV": {"Verb": verb, "Key": key, **fields}}


class RestartTest(LockTest):
    def test_sessions_locks_and_delays_survive_a_crash(self):
        node = self.standalone()
        node.call("PUT", "/v1/agent/check/register", {"Name": "c", "TTL": "1h", "Status": "passing"})
        ended, tied, other = self.session(node, LockDelay="60s"), self.session(node, Checks=["c"]), self.session(node)
        self.assertTrue(self.acquire(node, "delayed", ended) and self.acquire(node, "held", tied))
        node.call("PUT", f"/v1/session/destroy/{ended}")
        before = [node.call("GET", path) for path in ("/v1/kv/?recurse", "/v1/session/list")]
        node.kill()
        node.start()
        self.assertEqual([node.call("GET", path) for path in ("/v1/kv/?recurse", "/v1/session/list")], before)
        self.assertFalse(self.acquire(node, "delayed", other) or self.acquire(node, "held", other))
        node.call("PUT", "/v1/agent/check/fail/c")
        self.assertIsNone(self.holder(node, "held"))


class EtcdTest(LockTest):
    def test_a_contended_lock_has_one_holder(self):
        nodes = self.etcd_nodes(2)
        nodes[0].call("PUT", "/v1/kv/count", "0")

        def work(node):
            session = self.session(node)
            for _ in range(10):
                wait_for(lambda: self.acquire(node, "lock", session), "the lock is free", 60)
                count = int(node.call("GET", "/v1/kv/count?raw"))
                node.call("PUT", "/v1/kv/count", str(count + 1))
                self.assertTrue(node.call("PUT", f"/v1/kv/lock?release={session}"))

        with ThreadPoolExecutor(4) as pool:
            list(pool.map(work, nodes * 2))
        self.assertEqual(nodes[0].call("GET", "/v1/kv/count?raw&consistent"), "40")
        self.assertEqual(nodes[0].call("GET", "/v1/kv/lock?consistent")[0]["LockIndex"], 40)

    def test_transactions(self):
        first, second = self.etcd_nodes(2)
        first.call("PUT", "/v1/txn", [operation("set", f"t/{number}") for number in range(128)])
        replace = [operation("delete-tree", "t/1"), operation("set", "t/1", Flags=2), operation("get-tree", "t/1")]
        self.assertEqual(len(second.call("PUT", "/v1/txn", replace)["Results"]), 2)
        self.assertEqual(len(first.call("PUT", "/v1/txn", [operation("get-tree", "t/")])["Results"]), 90)
        flagged = [operation("set", f"u/{number}", Flags=1) for number in range(65)]
        self.assertEqual(first.request("PUT", "/v1/txn", flagged)[0], 413)

        def take_ticket(number):
            operations = [operation("set", f"q/{number}"), operation("get-tree", "q/")]
            return len((first, second)[number % 2].call("PUT", "/v1/txn", operations)["Results"]) - 1

        with ThreadPoolExecutor(4) as pool:
            self.assertEqual(sorted(pool.map(take_ticket, range(12))), list(range(1, 13)))

    def test_the_largest_fenced_transactions(self):
        (node,) = self.etcd_nodes(1)
        session = self.session(node)
        self.assertTrue(self.acquire(node, "lock", session))

        def fenced(count, value):
            writes = [operation("set", f"{count}/{number}", Value=value) for number in range(count)]
            return node.request("PUT", "/v1/txn", [operation("check-session", "lock", Session=session), *writes])

        self.assertEqual([fenced(1, "eHh4" * 131_000)[0], fenced(125, "eHh4" * 960)[0]], [200, 200])
        self.assertEqual([fenced(1, "eHh4" * 131_072)[0], fenced(126, "")[0]], [413, 413])

    def test_sessions_end_with_their_node(self):
        first, second = self.etcd_nodes(2)
        tied, free, other = self.session(first, LockDelay="5s"), self.session(first, Checks=[]), self.session(second)
        self.assertTrue(self.acquire(second, "tied", tied) and self.acquire(second, "free", free))
        # Longer than it takes to notice a node that never announces itself.
        time.sleep(14)
        self.assertEqual(self.holder(second, "tied"), tied)
        first.kill()
        wait_for(lambda: not self.holder(second, "tied"), "the lock is released", 30)
        released = time.monotonic()
        wait_for(lambda: self.acquire(second, "tied", other), "the lock delay ends")
        self.assertGreater(time.monotonic() - released, 4)
        self.assertEqual(self.holder(second, "free"), free)

    def test_a_session_that_expires_while_all_nodes_are_down(self):
        (node,) = self.etcd_nodes(1)
        self.assertTrue(self.acquire(node, "lock", self.session(node, TTL="10s", Behavior="delete")))
        node.kill()
        time.sleep(22)
        node.start()
        self.assertFalse(self.acquire(node, "lock", self.session(node)))
        self.assertEqual(node.request("GET", "/v1/kv/lock")[0], 404)

    def test_a_holder_on_an_isolated_node_stops_before_the_next_one_starts(self):
        nodes, log = self.etcd_nodes(2), self.directory() / "log"
        nodes[0].call("PUT", "/v1/kv/plain", "1")
        for node in nodes:
            script = f"while :; do echo {node.name} >> {log}; sleep 0.2; done"
            self.program("consul", "lock", "-http-addr", node.http, "job", script)
            wait_for(log.exists, "the first client holds the lock", 60)
        nodes[0].link.cut()
        wait_for(lambda: log.read_text().count("n2") > 10, "the second client holds the lock", 90)
        self.assertEqual([name for name, _ in itertools.groupby(log.read_text().split())], ["n1", "n2"])
        statuses = [nodes[0].request("GET", f"/v1/kv/{key}")[0] for key in ("job/.lock", "job/.lock?stale", "plain")]
        self.assertEqual(statuses, [503, 200, 200])


class CommandTest(LockTest):
    def setUp(self):
        self.regdns = self.standalone()

    def consul(self, *arguments, **options):
        return programs.run("consul", *arguments, env={"CONSUL_HTTP_ADDR": self.regdns.http}, **options)

    def most_holders(self, clients, *flags):
        log = self.directory() / "log"
        script = f"echo 1 >> {log}; sleep 2; echo -1 >> {log}"
        with ThreadPoolExecutor(clients) as pool:
            list(pool.map(lambda _: self.consul("lock", *flags, "job", script), range(clients)))
        steps = [int(line) for line in log.read_text().split()]
        self.assertEqual(len(steps), 2 * clients)
        return max(itertools.accumulate(steps))

    def test_mutex(self):
        self.assertEqual(self.most_holders(3), 1)

    def test_semaphore(self):
        self.assertEqual(self.most_holders(4, "-n", "2"), 2)

    def test_kv(self):
        self.consul("kv", "put", "-flags", "7", "app/a", "1")
        self.consul("kv", "put", "-cas", "-modify-index", "0", "app/b", "2", check=False)
        index = self.regdns.call("GET", "/v1/kv/app/a")[0]["ModifyIndex"]
        swap = ("kv", "put", "-cas", "-modify-index", index, "app/a", "3")
        self.assertEqual([self.consul(*swap, check=False).returncode for _ in range(2)], [0, 1])
        self.consul("kv", "put", "-acquire", "-session", self.session(self.regdns), "app/b", "2")
        self.assertEqual(self.consul("kv", "get", "-recurse", "app").stdout, "app/a:3\napp/b:2\n")
        self.assertRegex(self.consul("kv", "get", "-detailed", "app/b").stdout, r"LockIndex +1")
        exported = self.consul("kv", "export", "app").stdout
        self.consul("kv", "delete", "-recurse", "app")
        self.assertEqual(self.consul("kv", "get", "app/a", check=False).returncode, 1)
        self.consul("kv", "import", "-", input=exported)
        self.assertEqual(json.loads(self.consul("kv", "export", "app").stdout), json.loads(exported))
