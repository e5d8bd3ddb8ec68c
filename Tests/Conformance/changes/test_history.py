"""What one node records in its history, and who may read it."""

import json

from servers import wait_for
from support import ChangeTest, etcdctl, eureka_instance, events, history, output, page, run

FORM = {"Content-Type": "application/x-www-form-urlencoded"}
WEB = {"service_name": "web", "instance_id": "w1", "endpoint": {"type": "tcp", "value": "10.0.0.1:80"}}


class Recording(ChangeTest):
    def test_changes_have_their_old_and_new_values(self):
        node = self.server()
        node.register("web", "10.0.0.1:80", instance_id="w1", ttl=60)
        node.register("web", "10.0.0.2:80", instance_id="w1", ttl=120)
        output(node, "set", "web/w1", "--weight", 0)
        output(node, "drain", "web/w1", "--reason", "deploy")
        output(node, "undrain", "web/w1")
        node.call("PUT", "/api/v1/hosts/10.0.0.2/drain", {"reason": "disk"})
        output(node, "policy", "web", "--failover")
        output(node, "delete", "web")
        expected = [
            "web/w1 registered",
            "web/w1 updated: endpoint 10.0.0.1:80 → 10.0.0.2:80; lease 60s → 120s",
            "web/w1 updated: weight default → 0",
            "web/w1 drained: deploy",
            "web/w1 undrained",
            "web/w1 drained: disk",
            "web policy added: failover",
            "web/w1 deregistered",
        ]
        entries = output(node, "history", "web")["entries"]
        self.assertEqual(events(entries), expected)
        self.assertEqual(entries[0]["changes"][0]["before"]["weight"], 0)
        self.assertEqual(events(history(node, "service_name=10.0.0.2")), ["10.0.0.2 host drained: disk"])
        self.assertEqual(len(output(node, "history", "web/w1")["entries"]), 7)
        node.call("PUT", "/v1/agent/service/register", {"Name": "db"})
        node.call("PUT", "/v1/agent/service/maintenance/db?enable=true")
        for message in ("maintenance", "instance drained", "host drained", "policy added", "instance deregistered"):
            wait_for(lambda message=message: message in node.log(), f"the log has {message}")

    def test_every_api_names_its_author(self):
        node, bearer = self.tenants("--etcd", "127.0.0.1:0")
        ada, value = bearer("default", "--subject", "ada"), '{"host":"10.0.0.3"}'
        node.call("POST", "/api/v1/instances", WEB, ada)
        node.call("PUT", "/v1/agent/service/register", {"Name": "db", "Address": "10.0.0.2"}, ada)
        node.call("POST", "/eureka/apps/ORDERS", eureka_instance("ORDERS"), ada)
        node.call("PUT", "/v2/keys/skydns/local/skydns/mail/a", f"value={value}", ada | FORM)
        http, node.http = node.http, node.etcd
        node.call("PUT", "/v2/keys/skydns/local/skydns/mail/b", f"value={value}", ada | FORM)
        node.call("POST", "/v3/kv/deleterange", {"key": "L3NreWRucy8=", "range_end": "L3NreWRuczA="}, ada)
        node.http = http
        authors = [(entry["api"], entry["subject"], entry["client"]) for entry in history(node, headers=ada)]
        apis = ("etcd", "etcd", "etcd", "eureka", "consul", "http")
        self.assertEqual(authors, [(api, "ada", "127.0.0.1") for api in apis])

    def test_heartbeats_repeats_and_keys_are_not_history(self):
        node = self.server("--etcd", "127.0.0.1:0")
        for number in range(3):
            for holder in ("a", "b"):
                node.call("POST", "/api/v1/instances", {**WEB, "holder": holder})
                node.call("PUT", f"/api/v1/instances/w1/heartbeat?holder={holder}")
            service = {"Name": "db", "Address": "10.0.0.2", "Check": {"TTL": "1h", "Status": "passing"}}
            node.call("PUT", "/v1/agent/service/register", service)
            node.call("PUT", f"/v1/agent/check/pass/service:db?note={number}")
            body = eureka_instance("ORDERS")
            body["instance"]["lastDirtyTimestamp"] = str(1000 + number)
            node.call("POST", "/eureka/apps/ORDERS", body)
            node.call("PUT", "/v1/kv/setting", str(number))
            etcdctl(node, "put", "/plain", str(number))
            node.call("PUT", "/v2/keys/skydns/local/skydns/mail/a", f'ttl={60 + number}&value={{"host":"a.b"}}', FORM)
        self.assertEqual([line.split()[-1] for line in events(history(node))], ["registered"] * 4)

    def test_causes_other_than_requests(self):
        catalog = self.directory()
        (catalog / "default.json").write_text(json.dumps({"instances": [{**WEB, "service_name": "static"}]}))
        node = self.server("--lease-min", "1s", "--catalog-files", catalog)
        node.register("short", "10.0.0.1:80", ttl=1)
        node.register("checked", "127.0.0.1:1", {"type": "tcp", "interval": "100ms"}, lease="never")
        run(node, "run", "crash", "10.0.0.1:80", "--", "sh", "-c", "sleep 1; exit 3")

        def latest(service):
            return next(iter(history(node, f"service_name={service}")), {})

        for service, cause in (("static", "source"), ("short", "expiry"), ("checked", "check")):
            wait_for(lambda s=service, c=cause: latest(s).get("cause") == c, f"{service} has the cause {cause}")
        self.assertEqual(latest("crash")["note"], "exit status 3")
        for service in ("static", "checked"):
            self.assertEqual(run(node, "undo", latest(service)["id"]).returncode, 1)

    def test_tenants_see_only_their_own_and_no_credentials(self):
        node, bearer = self.tenants()
        mine, theirs = bearer("a"), bearer("b")
        check = {"type": "http", "path": "/?token=hunter2", "headers": {"Authorization": "hunter2"}, "interval": "1s"}
        local = {**WEB, "endpoint": {"type": "tcp", "value": "127.0.0.1:1"}, "checks": [check]}
        node.call("POST", "/api/v1/instances", local, mine)
        check = {"HTTP": "http://me:hunter2@127.0.0.1:1/?t=hunter2", "Header": {"X": ["hunter2"]}, "Interval": "1s"}
        node.call("PUT", "/v1/agent/service/register", {"Name": "db", "Check": check}, mine)
        wait_for(lambda: str(events(history(node, headers=mine))).count("check failed") == 2, "both checks fail")
        entries = history(node, headers=mine)
        self.assertNotIn("hunter2", json.dumps(entries))
        self.assertEqual(history(node, headers=theirs) + history(node, "service_name=web", theirs), [])
        self.assertEqual(node.request("POST", f"/api/v1/history/{entries[-1]['id']}/undo", None, theirs)[0], 404)

    def test_invalid_parameters_are_named(self):
        node = self.server()
        for query in ("since=yesterday", "limit=0", "limit=1001", "before=x", "service=web"):
            self.assertEqual(node.request("GET", f"/api/v1/history?{query}")[0], 400, query)
        self.assertIn("--since: 'yesterday'", run(node, "history", "--since", "yesterday").stderr)

    def test_without_a_history_deletes_are_still_logged(self):
        node = self.server("--history-size", "off", persistent=True)
        node.register("web", "10.0.0.1:80")
        self.assertRegex(run(node, "delete", "web").stderr, r"^regdns: delete: cannot be undone.*size off.*\n$")
        self.assertIn("--history-size off", run(node, "history").stderr)
        self.assertIn("The history is off", page(node, "/ui/changes"))
        wait_for(lambda: "instance deregistered" in node.log(), "the delete is logged")
        self.assertEqual(list((node.directory / "data").glob("history*")), [])


class Storage(ChangeTest):
    def test_restart_keeps_the_history_and_shows_a_crash(self):
        node = self.server(persistent=True)
        node.register("web", "10.0.0.1:80", instance_id="w1")
        node.stop()
        first = output(node.start(), "history")
        self.assertEqual((events(first["entries"]), first["gaps"]), (["web/w1 registered"], []))
        node.kill()
        self.assertEqual(history(node.start()), first["entries"])
        self.assertIn("did not shut down cleanly", run(node, "history").stderr)

    def test_a_run_without_the_history_is_a_gap(self):
        node = self.server(persistent=True)
        node.stop()
        node.start("--history-size", "off").register("web", "10.0.0.1:80")
        node.stop()
        self.assertIn("ran without this history", run(node.start(), "history").stderr)

    def test_a_damaged_or_unusable_file_does_not_stop_the_registry(self):
        node = self.server(persistent=True)
        path = node.directory / "data/history.db"
        node.stop()
        path.write_bytes(b"not a database" * 1000)
        node.start().register("web", "10.0.0.1:80", instance_id="w1")
        self.assertEqual(events(history(node)), ["web/w1 registered"])
        self.assertIn("was damaged", run(node, "history").stderr)
        node.stop()
        path.unlink()
        path.mkdir()
        node.start().register("db", "10.0.0.2:80")
        output(node, "delete", "web")
        self.assertIn("cannot be written", run(node, "history").stderr)
        self.assertIn("loses changes", str(node.call("GET", "/api/v1/status")))
        path.rmdir()
        wait_for(lambda: "loses changes" not in str(node.call("GET", "/api/v1/status")), "the history works again")
        self.assertIn("cannot be written", output(node, "history")["gaps"][0]["reason"])
        output(node, "undo", history(node, "service_name=web")[0]["id"])
        self.assertEqual(node.addresses("web"), ["10.0.0.1"])
