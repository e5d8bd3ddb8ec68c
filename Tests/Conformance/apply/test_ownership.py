"""`--managed-by` remembers whose entries are whose. A run changes and prunes only its own, unless it takes over."""

import json

from changes.support import eureka_instance
from servers import wait_for
from support import ApplyTest, catalog_text, content, entry, fleet, instances, policies

POLICY = {"service": "web", "weighted": True}
BOTH = {"web-1", "policy web"}


class Pruning(ApplyTest):
    def test_only_the_entries_of_the_name_are_deleted(self):
        node = self.server("--catalog-files", self.tree({"default.yaml": catalog_text([entry("web-file")])}))
        node.register("web", "10.1.0.1:80", lease="never")
        node.register("web", "10.1.0.2:80", lease=600)
        node.call("POST", "/eureka/apps/WEB", eureka_instance("WEB", lease=600))
        node.call("PUT", "/v1/agent/service/register", {"Name": "web", "Address": "10.1.0.3"})
        node.call("PUT", "/api/v1/policies/client", {"failover": True})
        for number, flags in enumerate(([], *(["--managed-by", name] for name in ("team/a", "tea", "Team")))):
            rule = {"service": f"s{number}", "failover": True}
            self.apply(node, self.catalog([entry(f"web-other{number}")], [rule]), *flags, created=2)
        others, before = instances(node), content(node)
        self.sync(node, "team", fleet(3), [POLICY], created=4)
        self.sync(node, "team", fleet(1), deleted=3, unchanged=1)
        self.assertEqual(set(instances(node)), {*others, "web-0"})
        self.sync(node, "team", deleted=1)
        self.assertEqual((instances(node), content(node)), (others, before))

    def test_without_prune_the_rest_is_counted(self):
        node = self.server()
        self.sync(node, "team", fleet(8))
        result = self.apply(node, self.catalog(fleet(1)), "--managed-by", "team", unchanged=1)
        self.assertRegex(result.stderr, r"\b7\b")
        self.assertEqual(len(self.owned(node, "team")), 8)

    def test_a_new_endpoint(self):
        node = self.server()
        for address, expected in (("10.0.0.1", {"created": 2}), ("10.0.0.2", dict(created=1, changed=1, deleted=1))):
            entries = [{"service_name": "db", "endpoint": f"{address}:80"}, entry("web-1", f"{address}:80")]
            self.sync(node, "team", entries, **expected)
            self.assertEqual((node.addresses("db"), node.addresses("web")), ([address], [address]))

    def test_an_instance_that_moves_to_another_service(self):
        node = self.server()
        self.sync(node, "team", [entry("web-1")])
        before = content(node)
        result = self.sync(node, "team", [entry("web-1", service_name="shop")], changed=1)
        self.assertEqual((node.addresses("web"), node.addresses("shop")), ([], ["10.0.0.1"]))
        self.undo(result)
        self.assertEqual(content(node), before)


class TakeOver(ApplyTest):
    def setUp(self):
        self.node = self.server()

    def write_as_client(self):
        self.node.register("web", "10.0.0.1:80", instance_id="web-1", lease="never")
        self.node.call("PUT", "/api/v1/policies/web", {"weighted": True})

    def check_take_over(self):
        """The instance and the policy exist, and belong to someone else."""
        same = self.catalog([entry("new-1"), entry("web-1")], [POLICY])
        different = self.catalog([entry("new-1"), entry("web-1", weight=5)], [POLICY | {"max_answers": 2}])
        for path, flags in ((same, ()), (different, ()), (different, ("--dry-run",))):
            naming = [f"{path}:3", f"{path}:5", "--take-over"]
            self.assert_fails(self.node, 1, path, "--managed-by", "team", *flags, naming=naming)
        before = content(self.node)
        self.apply(self.node, self.catalog([entry("web-1")], [POLICY]), unchanged=2)
        self.assertEqual(content(self.node), before)
        result = self.apply(self.node, same, "--managed-by", "team", "--take-over", created=1, changed=2)
        self.assertEqual(self.owned(self.node, "team"), {"new-1", *BOTH})
        self.undo(result)
        self.assertEqual((content(self.node), self.owned(self.node, "team")), (before, set()))

    def test_from_a_client(self):
        self.write_as_client()
        self.check_take_over()
        self.assert_fails(self.node, 1, self.catalog([entry("web-1", weight=5)]), naming=["--take-over"])

    def test_from_another_name(self):
        self.sync(self.node, "other", [entry("web-1")], [POLICY])
        self.check_take_over()
        self.assert_fails(self.node, 1, self.catalog([entry("web-1", weight=5)]), naming=["other"])
        self.sync(self.node, "team", [entry("web-1")], [POLICY], "--take-over", changed=2)
        self.sync(self.node, "other", deleted=0)

    def test_from_the_empty_name(self):
        self.apply(self.node, self.catalog([entry("web-1")], [POLICY]))
        self.check_take_over()
        self.apply(self.node, self.catalog([entry("web-1", weight=5)], [POLICY | {"max_answers": 2}]), changed=2)

    def test_a_leased_instance_becomes_permanent(self):
        self.node.register("web", "10.0.0.1:80", instance_id="web-1", lease=600, holder="h")
        path, before = self.catalog([entry("web-1")]), content(self.node)
        self.assert_fails(self.node, 1, path, naming=["--take-over"])
        result = self.apply(self.node, path, "--take-over", changed=1)
        self.assertNotIn("ttl", self.node.instance("web-1"))
        self.undo(result)
        self.assertEqual(content(self.node), before)

    def test_from_a_source(self):
        node = self.server("--catalog-files", self.tree({"default.yaml": catalog_text([entry("web-1")])}))
        path = self.catalog([entry("web-1", "10.0.0.2:80")])
        self.assert_fails(node, 1, path, "--managed-by", "team", naming=[f"{path}:2", "--take-over"])
        self.apply(node, path, "--managed-by", "team", "--take-over")
        self.assertEqual((node.addresses("web"), self.owned(node, "team")), (["10.0.0.2"], {"web-1"}))
        self.sync(node, "team", deleted=1)
        node.reload()
        wait_for(lambda: node.addresses("web") == ["10.0.0.1"], "the source's instance has returned")

    def test_from_another_api(self):
        self.node.call("POST", "/eureka/apps/WEB", eureka_instance("WEB", lease=600))
        self.node.call("PUT", "/v1/agent/service/register", {"Name": "web", "Address": "10.1.0.3"})
        ids = set(instances(self.node))
        path = self.catalog([entry(each, f"10.0.0.{n + 1}:80", service_name="web") for n, each in enumerate(ids)])
        self.assert_fails(self.node, 1, path, "--managed-by", "team", naming=[f"{path}:2", f"{path}:3"])
        self.apply(self.node, path, "--managed-by", "team", "--take-over", changed=2)
        self.assertEqual(self.owned(self.node, "team"), ids)
        self.assertCountEqual(self.node.addresses("web"), ["10.0.0.1", "10.0.0.2"])

    def test_a_refusal_also_prevents_pruning(self):
        self.write_as_client()
        self.sync(self.node, "team", [entry("old-1")])
        self.assert_fails(self.node, 1, self.catalog([entry("web-1", weight=5)]), "--managed-by", "team", "--prune")


class Lifetime(ApplyTest):
    def setUp(self):
        self.node = self.server(persistent=True)
        self.sync(self.node, "team", [entry("web-1", weight=0)], [POLICY], created=2)

    def assert_owned(self, node):
        self.assertEqual(self.owned(node, "team"), BOTH)
        self.sync(node, "team", [entry("web-1", weight=0)], [POLICY], unchanged=2)

    def test_the_next_run_reverts_set_and_policy(self):
        self.succeed(self.node, "set", "web/web-1", "--weight", 9, "--tag", "hotfix")
        self.succeed(self.node, "policy", "web", "--max-answers", 1)
        self.node.call("PUT", "/api/v1/policies/web", {"failover": True})
        self.succeed(self.node, "drain", "web")
        self.sync(self.node, "team", [entry("web-1", weight=0)], [POLICY], changed=2)
        found = self.node.instance("web-1")
        self.assertEqual((found["zero_weight"], found.get("tags"), found["status"]), (True, None, "OUT_OF_SERVICE"))
        self.assertEqual(policies(self.node), {"web": {"weighted": True}})
        self.assert_owned(self.node)

    def test_a_new_registration_ends_the_ownership(self):
        self.node.register("web", "10.0.0.1:80", instance_id="web-1", lease="never", weight=1, zero_weight=True)
        self.succeed(self.node, "policy", "web", "--delete")
        self.succeed(self.node, "policy", "web", "--weighted")
        self.assertEqual(self.owned(self.node, "team"), set())

    def test_the_next_run_recreates_what_was_deleted(self):
        self.succeed(self.node, "delete", "web")
        self.node.request("DELETE", "/api/v1/policies/web")
        self.sync(self.node, "team", [entry("web-1", weight=0)], [POLICY], created=2)

    def test_a_restart(self):
        self.node.stop()
        self.assert_owned(self.node.start())

    def test_backup_and_restore(self):
        path, other = self.directory() / "backup", self.server()
        self.succeed(self.node, "backup", path)
        self.succeed(other, "restore", path)
        self.assert_owned(other)
        # Here only the owners differ from the backup.
        self.sync(self.node, "other", [entry("web-1", weight=0)], [POLICY], "--take-over")
        self.succeed(self.node, "restore", path, "--yes")
        self.assert_owned(self.node)

    def test_export_and_import(self):
        path, other = self.directory() / "export", self.server()
        self.succeed(self.node, "export", path)
        self.assertNotIn("unknown", self.succeed(other, "import", path).stderr)
        self.assert_owned(other)

    def test_an_undo_of_a_delete(self):
        self.undo(self.succeed(self.node, "delete", "web"))
        self.undo(self.sync(self.node, "team", deleted=2))
        self.assert_owned(self.node)

    def test_the_owner_is_shown_only_by_the_http_api(self):
        self.assertEqual(self.node.instance("web-1")["managed_by"], "team")
        self.assertEqual(self.node.call("GET", "/api/v1/policies/web")["managed_by"], "team")
        for path in ("/v1/catalog/service/web", "/eureka/apps", "/api/v1/prometheus/targets"):
            self.assertNotIn("team", json.dumps(self.node.call("GET", path)), path)
