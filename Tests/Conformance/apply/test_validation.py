"""`regdns apply` validates every file first. It names each problem with its location, and then writes nothing."""

import re

from support import ApplyTest, catalog_text, entry, instances

VALID = '- {service_name: web, endpoint: "10.0.0.1:80"}'
DB = 'service_name: db, endpoint: "10.0.0.2:5432"'
# The fields of an invalid entry, and the words that its error must contain.
INVALID_INSTANCES = [
    (f"{DB}, check: [{{type: ttl, ttl: 1h}}]", "check", "'checks'"),
    (f"{DB}, wieght: 5", "wieght", "'weight'"),
    ('servce_name: db, endpoint: "10.0.0.2:5432"', "servce_name", "'service_name'"),
    ('service_name: db, endpoint: {tpye: udp, value: "10.0.0.2:53"}', "tpye", "type"),
    (f"{DB}, checks: [{{type: ttl, ttl: 1h, intervall: 5s}}]", "intervall"),
    (f"{DB}, checks: [{{type: ttl}}]", "ttl"),
    (f"{DB}, checks: [{{type: ping}}]", "ping"),
    (f"{DB}, checks: {{type: ttl, ttl: 1h}}", "checks"),
    (f"{DB}, weight: 1, zero_weight: true", "zero_weight"),
    (f"{DB}, holder: me", "holder"),
    (f"{DB}, ttl: 30", "ttl"),
    (f"{DB}, lease: 30s", "lease"),
    (f"{DB}, lease: 30", "lease"),
    (f"{DB}, status: READY", "status"),
    (f"{DB}, weight: 65536", "weight"),
    (f"{DB}, weight: 1.5", "weight"),
    (f"{DB}, priority: -1", "priority"),
    (f"{DB}, priority: high", "priority"),
    (f"{DB}, ttl_answer: 2147483648", "ttl_answer"),
    (f"{DB}, locality: a/b/c/d", "locality"),
    (f"{DB}, tags: blue", "tags"),
    (f"{DB}, tags: [[blue]]", "tags"),
    (f"{DB}, text: {'x' * 1025}", "text"),
    (f"{DB}, instance_id: {'x' * 256}", "instance_id"),
    ('service_name: "", endpoint: "10.0.0.2:80"', "service_name"),
    ('endpoint: "10.0.0.2:80"', "service_name"),
    ("service_name: db", "endpoint"),
    ("service_name: db, endpoint: {type: tcp}", "endpoint"),
    ("service_name: db, endpoint: [10.0.0.2]", "endpoint"),
    ('service_name: db, endpoint: "10.0.0.2:99999"', "endpoint"),
    ('service_name: db, endpoint: "10.0.0.2:http"', "endpoint"),
    ('service_name: db, endpoint: "not a host:80"', "endpoint"),
]
OVERSIZED_INSTANCES = [
    (f'service_name: {"x" * 65}, endpoint: "10.0.0.2:80"', "service_name"),
    (f"service_name: db, endpoint: {{type: user, value: {'x' * 129}}}", "endpoint"),
    (f"{DB}, metadata: {{a: {'x' * 1025}}}", "metadata"),
]
INVALID_POLICIES = [
    ("service: db, fail_over: true", "fail_over", "'failover'"),
    ("service: db, failover: true, failover_site: west", "failover_site"),
    ("service: db, failover: true, warnings: []", "warnings"),
    ("service: db, max_answers: 1001", "max_answers"),
    ("service: db, weighted: maybe", "weighted"),
    ("failover: true", "service"),
]


class Validation(ApplyTest):
    @classmethod
    def setUpClass(cls):
        owner = ApplyTest()
        cls.addClassCleanup(owner.doCleanups)
        cls.node = owner.server()

    def setUp(self):
        self.sync(self.node, "team", [entry("old-1")], [{"service": "old", "failover": True}])

    def assert_invalid(self, *arguments, naming=()):
        """Returns the errors of a run that would otherwise prune."""
        return self.assert_fails(self.node, 2, *arguments, "--managed-by", "team", "--prune", naming=naming).stderr

    def assert_reported(self, errors, path, line, *words):
        found = "\n".join(re.findall(f"^regdns: {re.escape(str(path))}:{line}:\\d+: (.*)", errors, re.MULTILINE))
        self.assertTrue(found, f"no error for {path}:{line} in:\n{errors}")
        for word in words:
            self.assertIn(word, found)

    def check_table(self, key, cases):
        """Puts each case into its own file, with its own service, so that no entry is a duplicate."""
        texts = [f"# A comment\n\n{key}:\n- {{{case[0].replace('db', f'db{n}')}}}\n" for n, case in enumerate(cases)]
        root = self.tree({"0.yaml": f"instances:\n{VALID}\n"} | {f"case{n}.yaml": text for n, text in enumerate(texts)})
        errors = self.assert_invalid(root)
        for number, (fields, *words) in enumerate(cases):
            with self.subTest(fields[:100]):
                self.assert_reported(errors, root / f"case{number}.yaml", 4, *words)

    def test_invalid_instances(self):
        self.check_table("instances", INVALID_INSTANCES)

    def test_the_limits_of_a_registration(self):
        self.check_table("instances", OVERSIZED_INSTANCES)

    def test_invalid_policies(self):
        self.check_table("policies", INVALID_POLICIES)

    def test_every_problem_of_a_file_is_reported(self):
        entries = [entry("a-1", wieght=1), entry("b-1"), entry("c-1", ttl=5, tgas=[]), entry("d-1", status="READY")]
        path = self.catalog(entries, [{"service": "a", "wieghted": True}])
        errors = self.assert_invalid(path)
        for line, *words in ((2, "wieght"), (4, "ttl", "tgas"), (5, "status"), (7, "wieghted")):
            self.assert_reported(errors, path, line, *words)
        self.assertNotIn(f"{path}:3:", errors)

    def test_an_error_has_the_line_of_its_field(self):
        lines = ["instances:", "- service_name: db", "  endpoint: 10.0.0.2:5432", "  wieght: 5", ""]
        document = '{"instances": [\n {"service_name": "db",\n  "endpoint": "10.0.0.2:5432",\n  "wieght": 5}]}'
        files = {"lf.yaml": "\n".join(lines), "crlf.yaml": "\ufeff" + "\r\n".join(lines), "a.json": document}
        for name, text in files.items():
            with self.subTest(name):
                path = self.file(text, name)
                self.assert_reported(self.assert_invalid(path), path, 4, "wieght", "'weight'")

    def test_duplicate_fields(self):
        document = '{"instances": [\n{"service_name": "db", "endpoint": "10.0.0.2:80", "weight": 1, "weight": 2}]}'
        files = {
            "field.yaml": (f"instances:\n- {{{DB}, weight: 1, weight: 2}}\n", 2, "weight"),
            "field.json": (document, 2, "weight"),
            # As in the configuration file, a repeated YAML key is reported where it first appears.
            "list.yaml": (f"instances:\n{VALID}\ninstances: []\n", 1, "instances"),
            "list.json": ('{"instances": [],\n"instances": []}', 2, "instances"),
            "policy.yaml": ("policies:\n- {service: db, failover: true, failover: false}\n", 2, "failover"),
        }
        root = self.tree({name: case[0] for name, case in files.items()})
        errors = self.assert_invalid(root)
        for name, (_, line, word) in files.items():
            with self.subTest(name):
                self.assert_reported(errors, root / name, line, word)

    def test_duplicate_entries(self):
        short = {"service_name": "db", "endpoint": "10.0.0.2:5432"}
        long = {"service_name": "db", "endpoint": {"type": "tcp", "value": "10.0.0.2:5432"}, "weight": 5}
        pairs = {
            "one ID in two services": ("instances", entry("db-1"), entry("db-1", service_name="web")),
            "one derived ID": ("instances", short, long),
            "one policy": ("policies", {"service": "db", "failover": True}, {"service": "DB", "weighted": True}),
        }
        for name, (key, first, second) in pairs.items():
            with self.subTest(name):
                path = self.catalog(**{key: [first, second]})
                self.assert_invalid(path, naming=[f"{path}:3:"])
                paths = self.catalog(**{key: [first]}), self.catalog(**{key: [second]})
                self.assert_invalid(*paths, naming=[f"{path}:2" for path in paths])

    def test_invalid_files(self):
        files = {
            "key.yaml": (f"instances:\n{VALID}\npolices: []\n", 3, "polices", "'policies'"),
            "namespace.yaml": ("instances: []\nnamespace: shop\n", 2, "namespace"),
            "mapping.yaml": (f"instances: {{{DB}}}\n", 1, "instances"),
            "scalar.yaml": ("instances:\n- db\n", 2),
            "list.yaml": (f"{VALID}\n", 1),
            "alias.yaml": ("instances:\n- *missing\n", 2, "alias"),
            "documents.yaml": (f"instances:\n{VALID}\n---\ninstances:\n- {{{DB}}}\n", "[34]", "document"),
            "truncated.yaml": ('instances:\n- {service_name: db, endpoint: "10.0', 2),
            "truncated.json": ('{"instances": [\n{"service_name": "db"', 2),
            "trailing.json": ('{"instances": []}\n{"instances": []}', 2),
            "number.json": ('{"instances": [\n{"service_name": 5, "endpoint": "10.0.0.2:80"}]}', 2, "service_name"),
            "latin1.yaml": (f"instances:\n- {{{DB}, text: café}}\n".encode("latin-1"), 2, "UTF-8"),
        }
        root = self.tree({name: case[0] for name, case in files.items()})
        errors = self.assert_invalid(root)
        for name, (_, line, *words) in files.items():
            with self.subTest(name):
                self.assert_reported(errors, root / name, line, *words)

    def test_paths_without_entries(self):
        valid = self.catalog([entry("web-1")])
        paths = {
            "missing": self.directory() / "servces",
            "an empty directory": self.directory(),
            "only other files": self.tree({"README.md": "text", ".hidden.yaml": catalog_text([entry("a-1")])}),
            "an empty file": self.file(""),
            "only a comment": self.file("# instances:\n"),
            "an empty object": self.file("{}", "services.json"),
            "a directory with an empty file": self.tree({"a.yaml": catalog_text([entry("a-1")]), "b.yaml": ""}),
        }
        for name, path in paths.items():
            with self.subTest(name):
                self.assert_invalid(valid, path, "--allow-empty", naming=[path])

    def test_a_dangling_link_in_a_directory(self):
        root = self.tree({"a.yaml": catalog_text([entry("a-1")])})
        (root / "old.yaml").symlink_to(root / "missing")
        self.assert_invalid(root, naming=["old.yaml"])

    def test_no_path_and_empty_input(self):
        for paths in ([], [""], ["-"]):
            with self.subTest(paths):
                self.assert_invalid(*paths, "--allow-empty")

    def test_pruning_everything_needs_a_flag(self):
        for text in ("instances: []\n", "instances:\n", "instances: []\npolicies: []\n"):
            with self.subTest(text):
                self.assert_invalid(self.file(text), naming=["--allow-empty"])

    def test_pruning_needs_a_name(self):
        self.assert_fails(self.node, 2, self.catalog([entry("web-1")]), "--prune", naming=["--managed-by"])

    def test_names(self):
        path = self.catalog([entry("web-1")])
        for name in ("", "a b", "é", "x" * 65):
            with self.subTest(name):
                self.assert_fails(self.node, 2, path, "--managed-by", name, naming=["--managed-by"])
        self.apply(self.node, path, "--dry-run", "--managed-by", "Git/a.b_c-9".ljust(64, "x"), created=1)

    def test_dry_runs_validate_too(self):
        path = self.catalog([entry("web-1", wieght=1)])
        for flag in ("--dry-run", "--check"):
            self.assert_invalid(path, flag, naming=[f"{path}:2:"])
        self.assertEqual(list(instances(self.node)), ["old-1"])
