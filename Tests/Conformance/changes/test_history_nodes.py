"""The history of several nodes, with gossip, etcd and Redis."""

import signal

from memory.ballast import start_store
from outages.stores import dropping
from servers import enter_private_network, wait_for
from support import ChangeTest, etcdctl, events, history, output, run


def setUpModule():
    enter_private_network()


class Gossip(ChangeTest):
    def test_pages_have_each_change_once_with_its_author(self):
        nodes = self.cluster(3)
        for number in range(30):
            nodes[number % 3].register("web", f"10.0.0.{number}:80", instance_id=f"w{number}", lease="never")
        for node in nodes:
            entries, cursor = [], ""
            while cursor is not None:
                part = node.call("GET", f"/api/v1/history?limit=4&before={cursor}")
                entries, cursor = entries + part["entries"], part.get("next")
            found = [(entry["changes"][0]["instance_id"], entry["node"], entry["client"]) for entry in entries]
            self.assertCountEqual(found, [(f"w{number}", f"n{number % 3 + 1}", "127.0.0.1") for number in range(30)])

    def test_a_lost_node_is_named_and_its_delete_can_be_undone(self):
        first, second = self.cluster(2)
        first.register("web", "10.0.0.1:80", instance_id="w1", lease="never")
        wait_for(lambda: second.instance("w1"), "the instance has arrived")
        output(first, "delete", "web")
        wait_for(lambda: not second.instance("w1"), "the delete has arrived")
        first.freeze()
        result = output(second, "history")
        self.assertEqual([peer["node"] for peer in result["unavailable"]], ["n1"])
        self.assertEqual(events(result["entries"]), ["web/w1 registered", "web/w1 deregistered"])
        first.kill()
        output(second, "undo", result["entries"][0]["id"])
        self.assertEqual(second.addresses("web"), ["10.0.0.1"])

    def test_the_return_of_an_instance_that_only_others_expired_is_listed(self):
        flags = ("--lease-min", "1s", "--gossip-profile", "local", "--insecure", "--gossip")
        first = self.server(*flags, "10.77.0.1:0", node="n1")
        second = self.server(*flags, "10.77.0.2:0", "--join", first.gossip, node="n2")
        second.register("web", "10.0.0.1:80", instance_id="w1", ttl=10)
        wait_for(lambda: first.instance("w1"), "the instance has arrived")

        def has_expired():
            second.call("PUT", "/api/v1/instances/w1/heartbeat")
            return not first.instance("w1")

        with dropping("10.77.0.1", "10.77.0.2"):
            wait_for(has_expired, "its peer has expired it", 90)

        def has_returned():
            second.call("PUT", "/api/v1/instances/w1/heartbeat")
            page = first.call("GET", "/api/v1/history")
            return not page["unavailable"] and page["entries"][0].get("note") == "it had not expired on another node"

        wait_for(has_returned, "the return is listed", 90)

    def test_the_recovery_of_a_paused_agent_is_listed(self):
        first, second, _ = self.cluster(3)
        second.call("PUT", "/v1/agent/service/register", {"Name": "db", "Address": "10.0.0.2"})
        wait_for(lambda: first.addresses("db"), "the service has arrived")
        second.freeze()
        wait_for(lambda: not first.addresses("db"), "its agent has failed", 60)
        second.process.send_signal(signal.SIGCONT)
        wait_for(lambda: not output(first, "history")["unavailable"], "it is back")
        wait_for(lambda: events(history(first))[-1] == "db/n2:db check passed", "the recovery is listed", 40)

    def test_a_joining_node_records_nothing(self):
        (first,) = self.cluster(1, "--history-size", "off")
        first.register("web", "10.0.0.1:80", lease="never")
        second = self.server("--gossip", "127.0.0.1:0", "--join", first.gossip, node="n2")
        result = output(second, "history")
        self.assertEqual(result["entries"], [])
        self.assertEqual(result["unavailable"], [{"node": "n1", "reason": "its history is off"}])


class Copies(ChangeTest):
    def test_a_large_delete_is_one_entry_without_its_node(self):
        for store in ("gossip", "etcd", "redis"):
            with self.subTest(store):
                self.check_large_delete(*self.pair(store))

    def check_large_delete(self, first, second):
        def count():
            return len(second.call("GET", "/api/v1/instances")["instances"] or [])

        for number in range(300):
            first.register("web", f"10.0.0.1:{number + 1}", instance_id=f"w{number}", lease="never")
        wait_for(lambda: count() == 300, "all have arrived")
        output(first, "delete", "web/w0")
        wait_for(lambda: count() == 299, "the first delete has arrived")
        output(first, "delete", "web")
        wait_for(lambda: count() == 0, "the second delete has arrived")
        first.stop()
        output(second, "undo", history(second)[0]["id"])
        self.assertEqual(count(), 299)


class ExternalStores(ChangeTest):
    def check_merged(self, store):
        first, second = self.pair(store)
        for number in range(150):
            first.register("web", f"10.0.0.{number}:80", instance_id=f"w{number}", ttl=600)
        wait_for(lambda: len(second.call("GET", "/api/v1/instances")["instances"] or []) == 150, "all have arrived")
        output(second, "delete", "web")
        wait_for(lambda: not first.addresses("web"), "the delete has arrived")
        self.assertEqual(history(first)[0]["cause"], "remote")
        both = ("--server", f"http://{second.http}")
        entries = output(first, "history", *both, "--limit", 1000)["entries"]
        found = [(entry["node"], entry["cause"], entry["change_count"]) for entry in entries]
        self.assertEqual(found, [("n2", "request", 150)] + [("n1", "request", 1)] * 150)
        self.assertEqual(len(output(first, "undo", entries[0]["id"], *both)["changes"]), 150)
        self.assertEqual(len(second.call("GET", "/api/v1/instances")["instances"]), 150)
        self.assertEqual([entry["node"] for entry in output(first, "history", *both, "--limit", 1)["entries"]], ["n2"])
        second.stop()
        self.assertIn(second.http, run(first, "history", *both).stderr)

    def test_etcd(self):
        self.check_merged("etcd")

    def test_redis(self):
        self.check_merged("redis")

    def test_proxied_etcd_calls_have_an_author(self):
        node = self.server(*start_store(self, "etcd"), "--etcd", "127.0.0.1:0")
        etcdctl(node, "put", "/skydns/local/skydns/web/a", '{"host":"10.0.0.1"}')
        etcdctl(node, "del", "--prefix", "/skydns/local/")
        self.assertEqual([(entry["api"], entry["client"]) for entry in history(node)], [("etcd", "127.0.0.1")] * 2)

    def test_restart_with_a_data_directory(self):
        for store in ("etcd", "redis"):
            flags = (*start_store(self, store), "--data-dir", self.directory() / "data")
            node = self.server(*flags, node="n1")
            node.register("web", "10.0.0.1:80", instance_id="w1", lease="never")
            node.stop()
            self.assertEqual(events(history(node.start())), ["web/w1 registered"])
            self.assertIn("was not running", run(node, "history").stderr)
            self.assertIn("kept in memory", self.server(*flags, node="n2").log())
