"""`regdns restore --service`."""

from support import ChangeTest, output, run, token


class OneService(ChangeTest):
    def setUp(self):
        self.node, self.backup = self.server(), self.directory() / "backup"

    def add(self, service, number, name):
        self.node.register(service, f"10.0.0.{number}:80", instance_id=name, lease="never")

    def put(self, path, number):
        self.node.call("PUT", f'/v2/keys/{path}?value={{"host":"10.0.0.{number}"}}')

    def restore(self, *options):
        return output(self.node, "restore", self.backup, "--service", "billing", *options)

    def export(self):
        return sorted(run(self.node, "export").stdout.splitlines())

    def test_only_the_service_goes_back(self):
        node = self.node
        self.add("billing", 1, "b1")
        self.add("billing", 2, "b2")
        self.put("skydns/local/skydns/east/billing/x", 3)
        output(node, "policy", "billing", "--failover")
        output(node, "define", "billing", "{}")
        for version in (10, 20):
            output(node, "backup", self.backup)
            self.add("db", version, "db1")
            self.add("db", version + 1, f"db{version}")
            output(node, "policy", "db", "--max-answers", version)
            for path in ("app/billing/config", f"app/billing/{version}", "skydns/local/skydns/db/billing"):
                self.put(path, version)
        expected = self.export()

        for arguments in (("delete",), ("undefine",), ("policy", "--delete")):
            output(node, *arguments, "billing")
        self.add("billing", 9, "wrong")
        self.assertEqual(self.restore("--dry-run")["created"], 5)
        self.assertEqual(node.addresses("billing"), ["10.0.0.9"])
        self.restore()
        self.assertTrue(node.instance("wrong"))
        self.assertEqual(self.restore("--prune", "--yes")["deleted"], 1)
        self.assertEqual(self.export(), expected)

    def test_an_id_that_another_service_has_taken_is_skipped(self):
        self.add("billing", 1, "shared")
        output(self.node, "drain", "billing/shared")
        output(self.node, "backup", self.backup)
        output(self.node, "undrain", "billing/shared")
        self.add("db", 2, "shared")
        self.assertEqual(self.restore()["skipped"], 2)
        self.assertEqual(self.node.addresses("db"), ["10.0.0.2"])

    def test_only_a_missing_consul_node_is_restored(self):
        def register(name, number, **fields):
            self.node.call("PUT", "/v1/catalog/register", {"Node": name, "Address": f"10.0.0.{number}", **fields})

        for number, name in enumerate(("gone", "moved"), 1):
            register(name, number, Service={"Service": "billing", "Port": 80, "Tags": ["v1"], "Meta": {"a": "b"}})
        output(self.node, "backup", self.backup)
        output(self.node, "delete", "billing")
        self.node.call("PUT", "/v1/catalog/deregister", {"Node": "gone"})
        register("moved", 9)
        self.restore()
        addresses = {row["Node"]: row["Address"] for row in self.node.call("GET", "/v1/catalog/service/billing")}
        self.assertEqual(addresses, {"gone": "10.0.0.1", "moved": "10.0.0.9"})
        self.assertEqual(sorted(self.node.addresses("billing")), ["10.0.0.1", "10.0.0.9"])
        moved = self.node.instance("moved:billing")
        fields = (moved["endpoint"]["value"], moved.get("tags"), moved.get("metadata"))
        self.assertEqual(fields, ("10.0.0.9:80", ["v1"], {"a": "b"}))

    def test_a_service_that_is_not_in_the_backup(self):
        self.add("billing", 1, "b1")
        output(self.node, "policy", "billing", "--failover")
        output(self.node, "backup", self.backup)
        for name in ("biling", "BILLING"):
            result = run(self.node, "restore", self.backup, "--service", name)
            self.assertNotEqual(result.returncode, 0)
            self.assertRegex(result.stderr, "did you mean .billing")

    def test_tenants_and_scopes(self):
        secret, operator = self.directory() / "secret", self.directory() / "operator"
        secret.write_text("s" * 32)
        operator.write_text("o" * 32)
        self.node = node = self.server("--auth", "jwt", "--jwt-secret-file", secret, "--operator-token-file", operator)
        for namespace, service in (("a", "billing"), ("a", "db"), ("b", "billing")):
            options = ("--token-file", operator, "--namespace", namespace)
            output(node, "add", service, "10.0.0.1:80", "--lease", "never", *options)
            output(node, "drain", service, *options)
        output(node, "backup", self.backup, "--token-file", operator)
        result = run(node, "restore", self.backup, "--service", "billing", "--token-file", operator)
        self.assertIn("add --namespace", result.stderr)
        scoped = ("--token", token(secret, "a", "--service", "billing"))
        output(node, "undrain", "billing", *scoped)
        output(node, "delete", "billing", *scoped)
        self.assertEqual(self.restore("--namespace", "a", *scoped)["created"], 2)
