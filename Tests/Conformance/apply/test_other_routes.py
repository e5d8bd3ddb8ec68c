"""Catalog files, `check-config` and `import` share the decoder of `apply`, and warn where `apply` fails."""

import json
import os
import subprocess

from changes.support import srv
from servers import wait_for
from support import ApplyTest, catalog_text, entry, instances, policies, run

DB = {"service_name": "db", "endpoint": {"value": "10.0.0.1:5432"}}
WEB = {"service_name": "web", "endpoint": {"value": "10.0.1.1:80"}}
MISSPELLED = {"servce_name": "db", "endpoint": DB["endpoint"]}
HEADER = {"format": "regdns registrations", "version": 1}


class CatalogFiles(ApplyTest):
    def start(self, *entries, rules=()):
        self.root = self.tree({"default.yaml": catalog_text(entries, rules)})
        self.node = self.server("--catalog-files", self.root)

    def edit(self, *entries, name="default.yaml"):
        (self.root / ".new").write_text(catalog_text(entries))
        (self.root / ".new").rename(self.root / name)
        self.node.reload()

    def services(self):
        return {instance["service_name"] for instance in instances(self.node).values()}

    def expect(self, *services):
        wait_for(lambda: self.services() == set(services), f"the services are {services}")

    def test_zero_means_zero(self):
        self.start(entry("shop-1", "10.0.0.1:81", weight=90), entry("shop-2", "10.0.0.2:82", weight=0, priority=0))
        self.assertEqual(srv(self.node, "shop")[82], (0, 0))
        self.assertNotRegex(self.node.log(), " warning .*default.yaml")

    def test_ids_text_and_string_endpoints(self):
        self.start(entry("web-1", text="hello"), entry("shop-1", "https://shop.example"))
        found = instances(self.node)
        self.assertEqual((found["web-1"]["text"], self.node.addresses("web")), ("hello", ["10.0.0.1"]))
        self.assertEqual(found["shop-1"]["endpoint"], {"type": "https", "value": "https://shop.example"})

    def test_policies_are_ignored_with_a_warning(self):
        self.start(DB, rules=[{"service": "db", "failover": True}])
        self.assertEqual((self.services(), policies(self.node)), ({"db"}, {}))
        self.assertRegex(self.node.log(), " warning .*default.yaml.*policies")

    def test_what_apply_rejects_still_loads(self):
        self.start(DB | {"wieght": 5, "ttl": 30, "locality": "a/b/c/d"}, WEB | {"status": "READY"}, entry("q-1", "a b"))
        self.assertEqual((self.services(), self.node.addresses("db")), ({"db", "web", "q"}, ["10.0.0.1"]))
        self.assertRegex(self.node.log(), " warning .*default.yaml:2:.*wieght.*'weight'")

    def test_an_invalid_entry_prevents_removals_until_it_is_fixed(self):
        for invalid in (MISSPELLED, {"service_name": "db"}, DB | {"weight": "heavy"}):
            with self.subTest(invalid):
                self.start(DB, WEB, entry("old-1"))
                self.edit(invalid, WEB | {"weight": 5}, entry("new-1"))
                self.expect("db", "web", "old", "new")
                wait_for(lambda: srv(self.node, "web") == {80: (10, 5)}, "the valid entry has changed")
                self.assertIn("default.yaml:2:", str(self.node.call("GET", "/api/v1/status")["degraded"]))
                self.edit(invalid, entry("newer-1"))
                self.expect("db", "web", "old", "new", "newer")
                self.edit(DB)
                self.expect("db")

    def test_a_mistyped_address_retains_the_previous_instance(self):
        for name in ({"service_name": "db"}, {"service_name": "db", "instance_id": "db-1"}):
            with self.subTest(name):
                self.start(name | {"endpoint": "10.0.0.2:1"})
                self.edit(name | {"endpoint": "10.0.0.300:1"}, entry("new-1"))
                self.expect("db", "new")
                self.assertEqual(self.node.addresses("db"), ["10.0.0.2"])
                self.assertIn("10.0.0.300", str(self.node.call("GET", "/api/v1/status")["degraded"]))
                self.edit(name | {"endpoint": "10.0.0.3:1"})
                self.expect("db")
                wait_for(lambda: self.node.addresses("db") == ["10.0.0.3"], "the address has changed")

    def test_endpoints_without_an_address_do_not_prevent_removals(self):
        mistyped = entry("db-1", "10.0.0.300:1")
        self.start(mistyped, entry("old-1"))
        self.edit(mistyped, entry("socket-1", "/run/app.sock"))
        self.expect("db", "socket")

    def test_an_invalid_entry_does_not_affect_other_files(self):
        self.start(DB)
        self.edit(WEB, name="default.yml")
        self.expect("db", "web")
        self.edit(MISSPELLED, entry("new-1"))
        self.edit(name="default.yml")
        self.expect("db", "new")

    def test_an_entry_that_was_invalid_from_the_start(self):
        self.start(MISSPELLED, WEB, entry("old-1"))
        self.edit(entry("new-1"), MISSPELLED, WEB)
        self.expect("new", "web")
        self.edit(entry("newer-1"), MISSPELLED, {"service_name": "web"})
        self.expect("newer", "new", "web")


class CheckConfig(ApplyTest):
    def check(self, text, *flags):
        root = self.tree({"default.yaml": text})
        words = [os.environ["REGDNS"], "check-config", "--forward", "off", "--catalog-files", root, *flags]
        # Variables such as REGDNS_SEED cause warnings.
        environment = {name: value for name, value in os.environ.items() if not name.startswith("REGDNS_")}
        return subprocess.run(words, env=environment, capture_output=True, text=True, timeout=60, check=False)

    def test_a_valid_file(self):
        result = self.check(catalog_text([DB | {"weight": 0}, entry("web-1", text="t", lease="never")]), "--strict")
        self.assertEqual((result.returncode, result.stderr), (0, ""))

    def test_strict_turns_warnings_into_errors(self):
        cases = {
            "'service_name'": catalog_text([MISSPELLED, WEB]),
            "'checks'": catalog_text([DB | {"check": []}]),
            "locality": catalog_text([DB | {"locality": "a/b/c/d"}]),
            "policies": catalog_text([DB], [{"service": "db", "failover": True}]),
        }
        for word, text in cases.items():
            for flags, status in (((), 0), (("--strict",), 2)):
                with self.subTest(word, flags=flags):
                    result = self.check(text, *flags)
                    self.assertEqual(result.returncode, status, result.stderr)
                    self.assertRegex(result.stderr, f"default.yaml:\\d+:\\d+: .*{word}")

    def test_an_invalid_value_is_an_error_without_strict(self):
        self.assertEqual(self.check(catalog_text([DB | {"weight": "heavy"}])).returncode, 2)


class Import(ApplyTest):
    def lines(self, **fields):
        instance = entry("db-1", {"type": "tcp", "value": "10.0.0.1:5432"}, lease="never", **fields)
        return f"{json.dumps(HEADER)}\n{json.dumps({'instance': instance})}\n"

    def test_a_discovered_instance_cannot_be_undone(self):
        node = self.server("--catalog-files", self.tree({"default.yaml": catalog_text([entry("db-1", "10.9.0.1:1")])}))
        wait_for(lambda: instances(node), "the file is loaded")
        for flags in (["--dry-run"], []):
            result = self.succeed(node, "import", *flags, stdin=self.lines())
            self.assertIn("1 discovered instance, which an undo will not revert", result.stderr)
        self.assertNotIn("discovered", self.succeed(node, "import", stdin=self.lines(weight=5)).stderr)

    def test_an_unknown_field_gets_a_warning(self):
        node = self.server()
        for flags in (["--dry-run"], []):
            result = self.succeed(node, "import", *flags, stdin=self.lines(check=[{"type": "ttl", "ttl": "1h"}]))
            self.assertRegex(result.stderr, r"\bcheck\b.*did you mean 'checks'")
        self.assertEqual(node.addresses("db"), ["10.0.0.1"])

    def test_typos_outside_an_instance(self):
        lines = [HEADER, {"drain": {"host": "10.0.0.1", "raeson": "x"}, "tll": 5}]
        lines.append({"policy": "db", "value": {"wieghted": True}})
        errors = run(self.server(), "import", stdin="".join(f"{json.dumps(line)}\n" for line in lines)).stderr
        for pattern in ("raeson: unknown field.*'reason'", "tll: unknown field", "(?m)\"wieghted\"; .*'weighted'\\?$"):
            self.assertRegex(errors, pattern)

    def test_known_fields_get_none(self):
        fields = {"weight": 1, "zero_weight": True, "locality": "eu/a", "text": "t", "ttl_answer": 5, "tags": ["a"]}
        result = self.succeed(self.server(), "import", stdin=self.lines(**fields))
        self.assertNotRegex(result.stderr, "unknown|warning")

    def test_all_routes_make_the_same_suggestion(self):
        node, problem = self.server(), "wieght.*did you mean 'weight'"
        body = entry("db-1", {"type": "tcp", "value": "10.0.0.1:5432"}, wieght=5)
        self.assertRegex(self.assert_fails(node, 2, self.catalog([body])).stderr, problem)
        self.assertRegex(node.call("POST", "/api/v1/instances", body)["warnings"][0], problem)
        self.assertRegex(self.succeed(node, "import", stdin=self.lines(wieght=5)).stderr, problem)
