"""`regdns apply` with scoped and read-only tokens, in several namespaces, and with checks that are not allowed."""

from servers import enter_private_network
from support import ApplyTest, Backend, catalog_text, content, entry, instances, offers, policies

POLICY = {"service": "web", "weighted": True}


def setUpModule():
    enter_private_network()


class Tokens(ApplyTest):
    def setUp(self):
        self.node, self.issue = self.tenants()
        self.tenant = self.issue("shop")

    def token(self, namespace, *scope):
        return "--token", self.issue(namespace, *scope)["Authorization"].removeprefix("Bearer ")

    def assert_denied(self, *arguments, naming=()):
        self.assert_fails(self.node, 1, *arguments, naming=naming, headers=self.tenant)

    def test_a_scoped_token(self):
        token = self.token("shop", "--service", "web*")
        self.sync(self.node, "other", [entry("db-1")], (), *self.token("shop"))
        self.sync(self.node, "team", [entry("web-1"), entry("webshop-1")], [POLICY], *token, created=3)
        self.sync(self.node, "team", [entry("web-1"), entry("webshop-1")], [POLICY], *token, unchanged=3)
        before = content(self.node, self.tenant)
        result = self.sync(self.node, "team", [entry("web-1", weight=5)], (), *token, changed=1, deleted=2)
        self.assertEqual(set(instances(self.node, self.tenant)), {"db-1", "web-1"})
        self.assertEqual((policies(self.node, self.tenant), len(offers(result))), ({}, 1))
        self.succeed(self.node, "undo", offers(result)[0][1], *token)
        self.assertEqual(content(self.node, self.tenant), before)

    def test_another_token_of_the_same_scope_continues(self):
        first, second = (self.token("shop", "--service", "web", "--subject", name) for name in ("job-1", "job-2"))
        self.sync(self.node, "team", [entry("web-1"), entry("web-2")], [POLICY], *first, created=3)
        self.sync(self.node, "team", [entry("web-1"), entry("web-2")], [POLICY], *second, unchanged=3)
        self.sync(self.node, "team", [entry("web-1", weight=5)], [POLICY], *second, changed=1, deleted=1, unchanged=1)

    def test_a_write_outside_the_scope_prevents_the_whole_run(self):
        token = self.token("shop", "--service", "web")
        self.sync(self.node, "team", [entry("billing-1")], (), *self.token("shop"))
        cases = {
            "an instance": (self.catalog([entry("web-1"), entry("billing-2")]),),
            "a policy": (self.catalog([entry("web-1")], [{"service": "billing", "failover": True}]),),
            "a deletion": (self.catalog([entry("web-1")]), "--prune"),
            "the ID of another service": (self.catalog([entry("billing-1", service_name="web")]), "--take-over"),
        }
        for name, arguments in cases.items():
            with self.subTest(name):
                self.assert_denied(*arguments, "--managed-by", "team", *token, naming=["billing"])

    def test_a_read_only_token(self):
        token, flags = self.token("shop", "--read-only"), ("--managed-by", "team", "--prune")
        first, second = self.catalog([entry("web-1")], [POLICY]), self.catalog([entry("web-2")])
        self.apply(self.node, first, *flags, *self.token("shop"), created=2)
        self.apply(self.node, first, *flags, *token, "--check", unchanged=2)
        self.apply(self.node, second, *flags, *token, "--dry-run", created=1, deleted=2)
        self.assert_denied(second, *flags, *token, "--check")
        self.assert_denied(second, *flags, *token)

    def test_an_export_with_a_read_only_token(self):
        self.sync(self.node, "team", [entry("web-1")], [POLICY], *self.token("shop"), created=2)
        # As in every export, a scoped token gets only the services that it names.
        result = self.succeed(self.node, "export", "--catalog", *self.token("shop", "--read-only"))
        self.assertIn("only the services that the token names", result.stderr)
        self.assertNotIn("token", self.succeed(self.node, "export", "--catalog", *self.token("shop")).stderr)

    def test_no_token(self):
        self.assert_denied(self.catalog([entry("web-1")]), naming=["token"])

    def test_tenants_share_neither_entries_nor_names(self):
        self.sync(self.node, "team", [entry("web-1")], [POLICY], *self.token("shop"), created=2)
        before, token = content(self.node, self.tenant), self.token("bank")
        path = self.file(catalog_text([entry("web-1", weight=5)], [POLICY]), "shop.yaml")
        self.apply(self.node, path, "--managed-by", "team", *token, created=2)
        self.sync(self.node, "team", (), (), *token, deleted=2)
        self.assert_denied(path, *token, "--namespace", "shop", "--take-over")
        self.assertEqual(content(self.node, self.tenant), before)


class Operator(ApplyTest):
    def test_the_operator_chooses_a_namespace(self):
        token = self.file("an-operator-token-of-more-than-thirty-two-bytes", "token")
        node, flags = self.server("--auth", "trusted", "--operator-token-file", token), ("--token-file", token)
        self.sync(node, "team", [entry("db-1")], (), *flags, created=1)
        result = self.sync(node, "team", [entry("web-1")], (), *flags, "--namespace", "shop", created=1)
        self.assertEqual(self.owned(node, "team", "--namespace", "shop"), {"web-1"})
        self.undo(result)
        self.assertEqual(self.owned(node, "team", "--namespace", "shop"), set())
        self.assertEqual(self.owned(node, "team", *flags), {"db-1"})


class CheckTargets(ApplyTest):
    def test_a_loopback_check_from_another_address(self):
        node, backend = self.server("--http", "10.77.0.1:0", "--auth", "trusted"), Backend(self)
        path = self.catalog([entry("web-1"), entry("web-2", backend.http, checks=[{"type": "http"}])])
        naming, tenant = [f"{path}:3", "loopback"], {"Authorization": "Bearer shop"}
        self.assert_fails(node, 1, path, "--namespace", "shop", naming=naming, headers=tenant)
        self.assertEqual(backend.paths, [])
