"""Files give the same result in every form in which people save them, and each field reaches the registry."""

import json

from changes.support import srv
from support import TTL_CHECK, ApplyTest, catalog_text, content, entry, instances, policies

BLOCK = """\
# The databases
instances:
- service_name: db
  endpoint: 10.0.0.1:5432
  tags: [sql]
  priority: 10
  text: |
    two
    lines
- service_name: db
  endpoint: {value: "10.0.0.2:5432"}
  tags:
    - sql
  priority: 20  # The replica
policies:
- service: db
  failover: true
"""
ANCHORS = """\
defaults: &db {service_name: db, priority: 10}
instances:
- {<<: *db, endpoint: "10.0.0.1:5432", tags: &tags [sql], text: "two\\nlines\\n"}
- <<: *db
  endpoint: "10.0.0.2:5432"
  tags: *tags
  priority: 20
policies: [{service: db, failover: true}]
"""
PRIMARY = {"service_name": "db", "endpoint": "10.0.0.1:5432", "tags": ["sql"], "priority": 10, "text": "two\nlines\n"}
REPLICA = {"service_name": "db", "endpoint": {"type": "tcp", "value": "10.0.0.2:5432"}, "tags": ["sql"], "priority": 20}
POLICY = {"service": "db", "failover": True}
JSON = json.dumps({"instances": [PRIMARY, REPLICA], "policies": [POLICY]}, indent="\t")


class Forms(ApplyTest):
    def setUp(self):
        self.node = self.server()
        self.apply(self.node, self.file(BLOCK), "--managed-by", "team", created=3)

    def assert_same(self, *paths, stdin=""):
        self.apply(self.node, *paths, "--managed-by", "team", "--prune", stdin=stdin, unchanged=3)

    def test_files(self):
        forms = {
            "crlf.yaml": BLOCK.replace("\n", "\r\n"),
            "bom.yml": "\ufeff" + BLOCK,
            "markers.yaml": f"---\n{BLOCK}...\n",
            "no-final-newline.yaml": BLOCK.rstrip(),
            "anchors.yaml": ANCHORS,
            "plain.json": JSON,
            "bom-and-crlf.json": "\ufeff" + JSON.replace("\n", "\r\n"),
            "amalgam8.conf": JSON,
            "ünï code.yaml": BLOCK,
        }
        for name, text in forms.items():
            with self.subTest(name):
                self.assert_same(self.file(text, name))

    def test_standard_input(self):
        for text in (BLOCK, JSON):
            self.assert_same("-", stdin=text)
        self.assert_same(self.catalog([PRIMARY]), "-", stdin=catalog_text([REPLICA], [POLICY]))

    def test_a_directory(self):
        files = {"a.yaml": catalog_text([PRIMARY]), "eu/west/b.json": json.dumps({"instances": [REPLICA]})}
        files |= {"eu/policies.yml": catalog_text([], [POLICY])}
        files |= dict.fromkeys(("README.md", "a.yaml~", "a.yaml.bak", ".a.yaml", ".github/ci.yaml"), "{invalid")
        root = self.tree(files)
        self.assert_same(root)
        self.assert_same(f"{root}/eu/", root / "a.yaml")

    def test_a_mounted_config_map(self):
        root = self.tree({"..2026_01_01/db.yaml": BLOCK})
        (root / "..data").symlink_to("..2026_01_01")
        (root / "db.yaml").symlink_to("..data/db.yaml")
        self.assert_same(root)


class Fields(ApplyTest):
    def setUp(self):
        self.node = self.server()

    def test_every_field(self):
        fields = {"tags": ["b", "a"], "metadata": {"n": [1, None, {"a": True}]}, "priority": 3, "weight": 7}
        fields |= {"text": "hello", "ttl_answer": 5, "locality": "eu/a", "status": "STARTING"}
        options = {"failover": True, "weighted": True, "max_answers": 2, "fail_open": 50, "prefer_local": True}
        options |= {"min_local": 30}
        entries = [entry("web-1", lease="never", **fields), entry("web-2", checks=[TTL_CHECK])]
        path = self.catalog(entries, [{"service": "Web", **options}])
        self.apply(self.node, path, created=3)
        found = instances(self.node)
        self.assertEqual({name: found["web-1"].get(name) for name in fields}, fields)
        self.assertEqual(found["web-2"]["checks"], [{"id": "ttl", **TTL_CHECK}])
        self.assertEqual([instance.get("ttl") for instance in found.values()], [None, None])
        self.assertEqual(policies(self.node), {"web": options})
        self.apply(self.node, path, unchanged=3)

    def test_statuses(self):
        statuses = ("UP", "STARTING", "OUT_OF_SERVICE", "DOWN")
        entries = [entry(f"web-{n}", f"10.0.0.{n + 1}:80", status=status) for n, status in enumerate(statuses)]
        self.apply(self.node, self.catalog(entries), created=4)
        self.assertEqual(tuple(self.node.instance(f"web-{n}")["status"] for n in range(4)), statuses)
        self.assertEqual(self.node.addresses("web"), ["10.0.0.1"])

    def test_endpoints_and_their_ids(self):
        cases = [(value, "tcp", value) for value in ("10.0.0.1:80", "[2001:db8::1]:80", "db.example:5432")]
        cases += [(url, url.split(":")[0], url) for url in ("http://10.0.0.1:8000/v1", "https://shop.example")]
        objects = [("udp", "10.0.0.1:80"), ("user", "ask the admin")]
        cases += [({"type": kind, "value": value}, kind, value) for kind, value in objects]
        reference, expected = self.server(), {}
        for _, kind, value in cases:
            body = {"service_name": "Web", "endpoint": {"type": kind, "value": value}}
            expected[reference.call("POST", "/api/v1/instances", body)["id"]] = body["endpoint"]
        self.apply(self.node, self.catalog([{"service_name": "Web", "endpoint": case[0]} for case in cases]))
        self.assertEqual({key: found["endpoint"] for key, found in instances(self.node).items()}, expected)

    def test_any_word_is_an_endpoint_type(self):
        endpoint = {"type": "postgres", "value": "10.0.0.1:5432"}
        self.apply(self.node, self.catalog([entry("db-1", endpoint)]), created=1)
        self.assertEqual((self.node.instance("db-1")["endpoint"], self.node.addresses("db")), (endpoint, ["10.0.0.1"]))

    def test_zero_means_zero(self):
        for value, expected in ((0, (0, 0)), (1, (1, 1)), (0, (0, 0)), (None, (10, 100))):
            fields = {} if value is None else {"priority": value, "weight": value}
            self.apply(self.node, self.catalog([entry("web-1", **fields)]))
            self.assertEqual(srv(self.node, "web"), {80: expected})

    def test_unquoted_scalars_are_strings(self):
        fields = "service_name: 404, instance_id: 007, endpoint: '10.0.0.1:80', tags: [1.10, true, no], text: 1e3"
        self.apply(self.node, self.file(f"instances:\n- {{{fields}}}\n"), created=1)
        found = self.node.instance("007")
        self.assertEqual([found["service_name"], found["tags"], found["text"]], ["404", ["1.10", "true", "no"], "1e3"])

    def test_a_file_with_only_policies(self):
        self.apply(self.node, self.catalog([], [POLICY]), "--managed-by", "team", "--prune", created=1)
        self.assertEqual(policies(self.node), {"db": {"failover": True}})

    def test_a_policy_without_options_settles(self):
        before = content(self.node)
        self.sync(self.node, "team", [], [POLICY], created=1)
        self.sync(self.node, "team", [], [POLICY | {"failover": False}])
        self.assertFalse(policies(self.node).get("db"))
        self.sync(self.node, "team", [], [POLICY | {"failover": False}], "--check")
        self.sync(self.node, "team")
        self.assertEqual(content(self.node), before)
