"""`regdns export --catalog` writes a file that `regdns apply` accepts, and that changes nothing."""

import json

import yaml
from changes.support import eureka_instance
from servers import wait_for
from support import TTL_CHECK, ApplyTest, Backend, catalog_text, content, entry, instances, policies, trace

# YAML reads each of these as something else, or not at all, unless it is quoted or escaped.
AWKWARD = [
    *("true", "no", "on", "null", "~", "007", "1.10", "1e3", "0x1f", "1_000", ".inf", "12:30", "2026-01-01", "<<", "="),
    *("a: b", "a #b", "#a", "a:", "- a", "-", "? a", "*a", "&a", "!a", "%a", "@a", "`a", "|", ">", "---", "..."),
    *("[a]", "{a}", "a,b", "it's", '"a"', "a\\n", " a", "a ", "a\tb", "a\nb", "a\n", "a\r\nb", "\x00", "\x1b", "\x7f"),
    *("é", "e\u0301", "日本", "😀", "\x85", "\xa0", "\u2028", "\ufeff", "word " * 40),
]


class Export(ApplyTest):
    def check_round_trip(self, node, count):
        """Applies the export in each format to its own server and to a new one."""
        for name in ("catalog.yaml", "catalog.json"):
            with self.subTest(name):
                path, before, other = self.directory() / name, trace(node), self.server()
                self.succeed(node, "export", "--catalog", path)
                self.apply(node, path, unchanged=count)
                self.assertEqual(trace(node), before)
                self.apply(other, path, created=count)
                self.assertEqual(self.settings(other), self.settings(node))

    def settings(self, node):
        """Returns the instances without their owners and the effects of checks and drains, and the policies."""
        found = instances(node)
        for instance in found.values():
            instance.pop("health", None)
            instance.pop("managed_by", None)
            instance["status"] = instance.pop("owner_status", instance["status"])
        return found, policies(node)

    def test_every_field(self):
        node = self.server()
        check = {"type": "http", "interval": "1h", "path": "/a?b=c", "headers": {"X-Key": "k"}, "rise": 1}
        check["expected_status"] = ["200-299", 404]
        checked = node.register("web", Backend(self).http, check, TTL_CHECK, tags=["t"])
        # Storing the first result is a write, which must not be mistaken for one of the apply.
        wait_for(lambda: node.health(checked)["checks"][0]["state"] == "passing", "the first probe has passed")
        zeros = {"weight": 1, "zero_weight": True, "priority": 1, "zero_priority": True}
        node.register("db", "10.0.0.1:5432", instance_id="a/b c", lease="never", locality="eu/a", **zeros)
        node.register("DB", "[2001:db8::1]:5432", lease="never", weight=1, status="STARTING", text="t", ttl_answer=5)
        endpoints = {"http": "10.0.0.2:80", "https": "https://a.example", "udp": "10.0.0.2:53", "user": "ask me"}
        for kind, value in (*endpoints.items(), ("tcp", "http://a.example"), ("tcp", "a.example")):
            body = {"service_name": "other", "endpoint": {"type": kind, "value": value}, "lease": "never"}
            node.call("POST", "/api/v1/instances", body)
        self.succeed(node, "policy", "db", "--failover", "--max-answers", 2)
        self.succeed(node, "drain", "db/a/b c")
        self.check_round_trip(node, 10)

    def test_awkward_strings(self):
        node = self.server()
        for number, text in enumerate(AWKWARD):
            fields = {"tags": [text], "text": text, "metadata": {text: [text]}, "lease": "never"}
            node.register("web", f"10.0.0.{number + 1}:80", **fields)
        for word in ("true", "null", "007", "1.10"):
            node.register(word, "10.0.0.1:80", instance_id=word, lease="never")
            node.call("PUT", f"/api/v1/policies/{word}", {"weighted": True})
        values = [{}, [], "text", "", 5, False, {"a": None, "": [[], {}]}, {"big": 2**64 + 1, "small": -1.5e-7}]
        for number, value in enumerate(values):
            node.register("meta", f"10.0.1.{number + 1}:80", metadata=value, lease="never")
        self.check_round_trip(node, len(AWKWARD) + 8 + len(values))

    def test_another_yaml_parser_reads_the_same_strings(self):
        node = self.server()
        node.register("web", "10.0.0.1:80", tags=AWKWARD, lease="never")
        (exported,) = yaml.safe_load(self.succeed(node, "export", "--catalog").stdout)["instances"]
        self.assertEqual(exported["tags"], AWKWARD)

    def test_an_endpoint_that_does_not_resolve(self):
        node = self.server()
        node.register("web", "10.0.0.1:80", lease="never")
        node.register("queue", "ask the admin", lease="never")
        self.apply(node, "-", "--check", stdin=self.succeed(node, "export", "--catalog").stdout)

    def test_other_instances_are_omitted(self):
        source = self.tree({"default.yaml": catalog_text([entry("file-1")])})
        node = self.server("--catalog-files", source)
        node.register("web", "10.0.0.1:80", lease="never")
        node.register("leased", "10.0.0.2:80", lease=600)
        node.call("POST", "/eureka/apps/ORDERS", eureka_instance("ORDERS", lease=600))
        node.call("PUT", "/v1/agent/service/register", {"Name": "consul", "Address": "10.0.0.3"})
        result = self.succeed(node, "export", "--catalog")
        self.assertEqual([each["service_name"] for each in yaml.safe_load(result.stdout)["instances"]], ["web"])
        self.assertRegex(result.stderr, r"omitted.*\b[34]\b")

    def test_one_name(self):
        node = self.server()
        for name in ("a", "b"):
            self.sync(node, name, [entry(f"{name}-1")], [{"service": name, "failover": True}])
        node.register("client", "10.0.0.1:80", lease="never")
        entries, rules = self.exported(node, "--managed-by", "a")
        self.assertEqual([each["instance_id"] for each in entries], ["a-1"])
        self.assertEqual(rules, [{"service": "a", "failover": True}])
        self.sync(node, "a", entries, rules, unchanged=2)
        before = content(node)
        self.apply(node, "-", stdin=self.succeed(node, "export", "--catalog").stdout, unchanged=5)
        self.assertEqual(content(node), before)

    def test_an_empty_namespace(self):
        node = self.server()
        result = self.apply(node, "-", stdin=self.succeed(node, "export", "--catalog").stdout)
        self.assertEqual(json.loads(result.stdout)["changes"], [])

    def test_output_json_wins_over_the_name_of_the_file(self):
        node, path = self.server(), self.directory() / "catalog.yaml"
        self.apply(node, self.catalog([entry("web-1")]))
        self.succeed(node, "export", "--catalog", path, "--output", "json")
        self.assertEqual(json.loads(path.read_text()), {"instances": [entry("web-1")]})
