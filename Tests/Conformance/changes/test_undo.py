"""`regdns undo`."""

import json
import os
import re
import shlex
import subprocess

from memory.ballast import start_store
from servers import wait_for
from support import ChangeTest, etcdctl, eureka_instance, history, output, page, run, srv


def latest(node):
    return next(entry["id"] for entry in history(node) if entry["cause"] == "request")


def content(node):
    return sorted(node.call("GET", "/api/v1/export").splitlines())


class Undo(ChangeTest):
    def test_the_service_page_names_the_instance_of_each_change(self):
        node = self.server()
        node.register("web", "10.0.0.1:80", instance_id="w1")
        output(node, "add", "web", "10.0.0.2:80", "--id", "w2")
        output(node, "delete", "web/w2")
        feed = page(node, "/ui/service?name=web").partition("Recent changes")[2]
        self.assertRegex(feed, r"w2 10.0.0.2:80 \w+ by .* Undo .* w1 registered by .* Undo")

    def check_every_kind(self, store):
        first, second = self.pair(store, "--etcd", "127.0.0.1:0")
        fields = {"tags": ["v1"], "metadata": {"a": [1]}, "ttl": 500}
        first.register("web", "10.0.0.1:80", {"type": "ttl", "ttl": "200s"}, instance_id="w1", **fields)
        first.register("web", "10.0.0.2:80", instance_id="w2", lease="never", status="OUT_OF_SERVICE")
        output(first, "set", "web/w1", "--weight", 0)
        output(first, "policy", "web", "--failover")
        first.call("PUT", "/api/v1/hosts/10.0.0.2/drain", {"reason": "disk"})
        first.call("POST", "/eureka/apps/ORDERS", eureka_instance("ORDERS"))
        actions = [
            ("delete", "web"),
            ("delete", "ORDERS"),
            ("set", "web/w1", "--weight", 7, "--tag", "v2"),
            ("add", "new", "10.0.0.9:80"),
            ("add", "moved", "10.0.0.9:80", "--id", "w1"),
            ("drain", "web/w1"),
            ("undrain", "--host", "10.0.0.2"),
            ("policy", "web", "--max-answers", 2),
        ]
        if store != "redis":
            check = {"TTL": "1h", "DeregisterCriticalServiceAfter": "2h"}
            service = {"Name": "db", "Port": 5, "Meta": {"a": "b"}, "Weights": {"Passing": 9, "Warning": 2}}
            first.call("PUT", "/v1/agent/service/register", {**service, "Address": "10.0.0.3", "Check": check})
            lease = etcdctl(first, "lease", "grant", "500").split()[1]
            for name in ("mail", "news"):
                etcdctl(first, "put", f"/skydns/local/skydns/{name}/a", '{"host": "10.0.0.4"}', "--lease", lease)
            actions += [("delete", "db"), ("delete", "mail")]
        self.maxDiff, before = None, content(first)
        for action in actions:
            with self.subTest(action):
                output(first, *action)
                entry, changed = latest(first), content(first)
                self.assertNotEqual(changed, before)
                output(second, "undo", entry, "--server", f"http://{first.http}", "--dry-run")
                self.assertEqual(content(first), changed)
                output(first, "undo", entry)
                self.assertEqual(content(first), before)
                repeated = output(first, "undo", entry)["changes"]
                self.assertEqual({change["status"] for change in repeated}, {"unchanged"})

    def test_gossip(self):
        self.check_every_kind("gossip")

    def test_etcd(self):
        self.check_every_kind("etcd")

    def test_redis(self):
        self.check_every_kind("redis")

    def test_delete_prints_a_command_that_can_itself_be_undone(self):
        node = self.server()
        for target in ("web", "web/w1"):
            node.register("web", "10.0.0.1:80", instance_id="w1")
            words = shlex.split(re.search("regdns (undo .*)", run(node, "delete", target).stderr)[1])
            result = json.loads(subprocess.check_output([os.environ["REGDNS"], *words], timeout=60))
            self.assertEqual((node.addresses("web"), history(node)[0]["note"]), (["10.0.0.1"], f"undo of {words[1]}"))
            output(node, "undo", result["history_id"])
            self.assertEqual(node.addresses("web"), [])

    def test_later_changes_are_not_overwritten(self):
        node = self.server()
        for number in (1, 2):
            node.register("web", f"10.0.0.{number}:80", instance_id=f"w{number}")
        output(node, "delete", "web")
        entry = latest(node)
        node.register("web", "10.0.0.9:80", instance_id="w2")
        for flags in ((), ("--dry-run",)):
            result = run(node, "undo", entry, *flags)
            self.assertEqual((result.returncode, node.addresses("web")), (1, ["10.0.0.9"]))
            self.assertIn("--skip-changed", result.stderr)
        output(node, "undo", entry, "--skip-changed")
        self.assertCountEqual(node.addresses("web"), ["10.0.0.1", "10.0.0.9"])

    def test_check_results_and_holders_are_not_conflicts(self):
        node = self.server()
        node.register("web", "10.0.0.1:80", {"type": "ttl", "ttl": "1m"}, instance_id="w1", holder="a")
        output(node, "set", "web/w1", "--priority", 5)
        entry = latest(node)
        node.register("web", "10.0.0.1:80", {"type": "ttl", "ttl": "1m"}, instance_id="w1", holder="b", priority=5)
        node.call("PUT", "/api/v1/instances/w1/checks/ttl", {"state": "passing"})
        output(node, "undo", entry)
        self.assertEqual(srv(node, "web"), {80: (10, 100)})
        self.assertEqual(node.call("DELETE", "/api/v1/instances/w1?holder=a")["holders"], ["b"])

    def test_it_needs_the_rights_of_its_writes(self):
        node, bearer = self.tenants()
        owner = bearer("a", "--service", "web")
        body = {"service_name": "web", "endpoint": {"type": "tcp", "value": node.http}, "checks": [{"type": "tcp"}]}
        node.call("POST", "/api/v1/instances", body, owner)
        node.call("DELETE", "/api/v1/services/web", None, owner)
        path = f"/api/v1/history/{history(node, headers=owner)[0]['id']}/undo"
        remote = {**owner, "X-Forwarded-For": "10.0.0.1"}
        clients = (bearer("a", "--read-only"), bearer("a", "--service", "db"), remote, owner)
        for query in ("?dry_run=true", ""):
            self.assertEqual([node.request("POST", path + query, None, each)[0] for each in clients], [403] * 3 + [200])
        wait_for(lambda: node.call("GET", "/api/v1/instances", None, owner)["instances"], "its check passes again")

    def test_a_full_namespace_takes_what_fits_only_on_request(self):
        node = self.server("--namespace-capacity", 10)
        for number in range(10):
            node.register("web", f"10.0.0.{number}:80", lease="never")
        output(node, "delete", "web")
        entry = latest(node)
        node.register("db", "10.0.1.1:80")
        self.assertEqual((run(node, "undo", entry).returncode, len(node.addresses("web"))), (1, 0))
        self.assertEqual((run(node, "undo", entry, "--skip-changed").returncode, len(node.addresses("web"))), (1, 9))
        output(node, "delete", "db")
        output(node, "undo", entry)
        self.assertEqual(len(node.addresses("web")), 10)

    def test_a_large_delete_on_the_smallest_server(self):
        node = self.server("--memory-limit", "64MiB", persistent=True)
        for number in range(2500):
            node.register("web", f"10.0.0.1:{number + 1}", lease="never")
        output(node, "delete", "web")
        self.assertEqual(len(output(node, "undo", latest(node))["changes"]), 2500)

    def test_an_invalid_value_over_a_skydns_key(self):
        for flags in ((), start_store(self, "etcd")):
            node, key = self.server(*flags, "--etcd", "127.0.0.1:0"), "/skydns/local/skydns/web/a"
            etcdctl(node, "put", key, '{"host":"10.0.0.1"}')
            etcdctl(node, "put", key, "typo")
            output(node, "undo", latest(node))
            self.assertEqual(node.addresses("web"), ["10.0.0.1"])
            etcdctl(node, "put", key, "typo")
            etcdctl(node, "put", key, "later")
            self.assertEqual(run(node, "undo", latest(node)).returncode, 1)

    def test_a_moved_consul_node_and_a_taken_check_id_are_conflicts(self):
        node = self.server()
        node.call("PUT", "/v1/catalog/register", {"Node": "x", "Address": "10.0.0.1", "Service": {"Service": "db"}})
        node.call("PUT", "/v1/catalog/register", {"Node": "x", "Address": "10.0.0.2"})
        self.assertIn("has moved", run(node, "undo", latest(node)).stderr)
        node.call("PUT", "/v1/agent/service/register", {"Name": "a", "Check": {"CheckID": "t", "TTL": "1h"}})
        node.call("PUT", "/v1/agent/service/deregister/a")
        entry = latest(node)
        node.call("PUT", "/v1/agent/service/register", {"Name": "b", "Check": {"CheckID": "t", "TTL": "1h"}})
        self.assertIn("is in use", run(node, "undo", entry).stderr)

    def test_a_deregistered_consul_node_returns_with_its_checks(self):
        definition = {"HTTP": "http://10.0.0.1/", "Header": {"Key": ["secret"]}, "Interval": "1h"}
        body = {"Node": "x", "Address": "10.0.0.1", "NodeMeta": {"rack": "7"}, "Service": {"Service": "db"}}
        body["Check"] = {"Name": "disk", "Status": "critical", "Definition": definition}
        for flags in ((), start_store(self, "etcd")):
            node = self.server(*flags)
            node.call("PUT", "/v1/catalog/register", body)
            before = content(node)
            node.call("PUT", "/v1/catalog/deregister", {"Node": "x"})
            entry = latest(node)
            self.assertNotIn("secret", str(history(node)))
            output(node, "undo", entry)
            self.assertEqual((node.addresses("db"), content(node)), ([], before))
            self.assertEqual({change["status"] for change in output(node, "undo", entry)["changes"]}, {"unchanged"})
            node.call("PUT", "/v1/catalog/register", {"Node": "x", "Address": "10.0.0.1", "NodeMeta": {"rack": "8"}})
            self.assertIn("has changed since", run(node, "undo", entry).stderr)

    def test_a_scoped_token_cannot_restore_a_consul_node(self):
        node, bearer = self.tenants()
        owner, scoped = bearer("a"), bearer("a", "--service", "db")
        node.call("PUT", "/v1/catalog/register", {"Node": "x", "Address": "10.0.0.1"}, owner)
        node.call("PUT", "/v1/catalog/deregister", {"Node": "x"}, owner)
        path = f"/api/v1/history/{history(node, headers=owner)[0]['id']}/undo"
        self.assertEqual([node.request("POST", path, None, each)[0] for each in (scoped, owner)], [403, 200])

    def test_dynamic_records(self):
        key = self.directory() / "key"
        key.write_text('key "dhcp" { algorithm hmac-sha256; secret "' + "QUJD" * 11 + '"; };\n')
        node = self.server("--tsig-key-file", key, "--update-policy", "dhcp=skydns.local")

        def update(*lines):
            script = "\n".join(["server " + node.dns.replace(":", " "), "zone skydns.local", *lines, "send", ""])
            subprocess.run(["nsupdate", "-k", key], input=script, text=True, timeout=60, check=True)
            return history(node, "service_name=pc.skydns.local")[0]

        update("add pc.skydns.local 60 A 10.0.0.1")
        entry = update("del pc.skydns.local A", "add pc.skydns.local 60 A 10.0.0.2")
        self.assertEqual((entry["api"], entry["subject"], entry["client"]), ("dns-update", "dhcp", "127.0.0.1"))
        output(node, "undo", entry["id"])
        self.assertEqual(node.addresses("pc"), ["10.0.0.1"])
        entry = update("del pc.skydns.local A")
        update("add pc.skydns.local 60 CNAME other.skydns.local")
        self.assertIn("newer records", run(node, "undo", entry["id"]).stderr)
