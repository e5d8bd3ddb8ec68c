"""The differences that `regdns apply` prints, `--dry-run` and `--check`."""

import json

from servers import wait_for
from support import ApplyTest, Backend, counts, entry, offers, run, trace

FLAGS = ("--managed-by", "team", "--prune")


class Differences(ApplyTest):
    def setUp(self):
        self.node, self.backend = self.server(), Backend(self).http
        same, checked = entry("web-1"), entry("db-2", self.backend, weight=10, checks=[{"type": "tcp"}])
        self.first = self.catalog([same, checked], [{"service": "web", "weighted": True}])
        self.apply(self.node, self.first, *FLAGS, created=3)
        wait_for(lambda: self.node.health("db-2").get("state") == "passing", "the first result is stored")
        checked |= {"weight": 20, "checks": [{"type": "tcp", "interval": "20s"}]}
        self.second = self.catalog([same, entry("db-1", "10.0.0.1:5432"), checked])

    def test_table(self):
        lines = ["create instance db 10.0.0.1:5432", f"change instance db {self.backend}", "    weight: 10 -> 20"]
        lines += ['    checks.tcp.interval: "10s" -> "20s"', "delete policy web"]
        runs = [
            (["--dry-run"], [*lines, "dry run: 1 to create, 1 to change, 1 to delete, 1 unchanged"]),
            ([], [*lines, "1 created, 1 changed, 1 deleted, 1 unchanged"]),
            ([], ["0 created, 0 changed, 0 deleted, 3 unchanged"]),
        ]
        for flags, expected in runs:
            self.assertEqual(self.node.table("apply", self.second, *FLAGS, *flags).splitlines(), expected)

    def test_json(self):
        instance = {"kind": "instance", "service_name": "db"}
        fields = [{"name": "weight", "before": 10, "after": 20}]
        fields += [{"name": "checks.tcp.interval", "before": "10s", "after": "20s"}]
        changes = [
            {"action": "create", **instance, "instance_id": "db-1", "endpoint": "10.0.0.1:5432", "fields": []},
            {"action": "change", **instance, "instance_id": "db-2", "endpoint": self.backend, "fields": fields},
            {"action": "delete", "kind": "policy", "service_name": "web", "fields": []},
        ]
        expected = {"created": 1, "changed": 1, "deleted": 1, "unchanged": 1, "refused": 0, "changes": changes}
        for flags in (["--dry-run"], []):
            report = json.loads(self.apply(self.node, self.second, *FLAGS, *flags).stdout)
            self.assertEqual(report, {"dry_run": bool(flags), **expected})

    def test_dry_run_and_check_write_nothing(self):
        before = trace(self.node)
        for flag, status in (("--dry-run", 0), ("--check", 1)):
            result = run(self.node, "apply", self.second, *FLAGS, flag, "--output", "json")
            self.assertEqual((result.returncode, offers(result)), (status, []), result.stderr)
            self.assertEqual(counts(result), {"created": 1, "changed": 1, "deleted": 1, "unchanged": 1})
            self.assertTrue(json.loads(result.stdout)["dry_run"])
        self.apply(self.node, self.first, *FLAGS, "--check", unchanged=3)
        self.assertEqual(trace(self.node), before)

    def test_check_counts_a_deletion_only_with_prune(self):
        path = self.catalog([entry("web-1")])
        self.assert_fails(self.node, 1, path, *FLAGS, "--check")
        result = self.apply(self.node, path, "--managed-by", "team", "--check", unchanged=1)
        self.assertIn("--prune", result.stderr)


class Fields(ApplyTest):
    def differences(self, result):
        (change,) = json.loads(result.stdout)["changes"]
        return {field["name"]: (field["before"], field["after"]) for field in change["fields"]}

    def test_fields_that_are_set_and_unset(self):
        node = self.server()
        fields = {"weight": 0, "priority": 0, "tags": ["a"], "text": "t", "ttl_answer": 5, "locality": "eu/a"}
        self.apply(node, self.catalog([entry("web-1")]))
        added = self.apply(node, self.catalog([entry("web-1", **fields)]), changed=1)
        self.assertEqual(self.differences(added), {name: (None, value) for name, value in fields.items()})
        removed = self.apply(node, self.catalog([entry("web-1")]), changed=1)
        self.assertEqual(self.differences(removed), {name: (value, None) for name, value in fields.items()})

    def test_options_of_a_policy(self):
        node = self.server()
        self.apply(node, self.catalog([], [{"service": "web", "max_answers": 2, "failover": True}]))
        result = self.apply(node, self.catalog([], [{"service": "web", "max_answers": 3, "failover": True}]), changed=1)
        self.assertEqual(self.differences(result), {"max_answers": (2, 3)})

    def test_secrets_of_checks_are_not_printed(self):
        node, backend = self.server(), Backend(self).http

        def checked(secret):
            check = {"type": "http", "method": "POST", "headers": {"Authorization": secret}, "body": secret}
            return entry("web-1", backend, checks=[check])

        plain = entry("web-1", backend)
        steps = [([checked("hunter2")], "create"), ([checked("hunter3")], "change"), ([plain], "change")]
        steps += [([checked("hunter4")], "change"), ([], "delete")]
        for entries, action in steps:
            words = ("apply", self.catalog(entries), *FLAGS, "--allow-empty")
            for flags in (("--dry-run", "--output", "table"), ("--output", "json")):
                result = self.succeed(node, *words, *flags)
                self.assertNotIn("hunter", result.stdout + result.stderr)
            self.assertEqual([change["action"] for change in json.loads(result.stdout)["changes"]], [action])

    def test_control_characters_do_not_reach_the_terminal(self):
        node = self.server()
        self.apply(node, self.catalog([entry("web-1")]))
        entries = [entry("web-1", text="\x1b[2J"), entry("web-2", {"type": "user", "value": "\x1b[2J"})]
        self.assertNotIn("\x1b", node.table("apply", self.catalog(entries)))
        self.assertNotIn("\x1b", self.assert_fails(node, 2, self.catalog([entry("web-1", **{"\x1b[2J": 1})])).stderr)
