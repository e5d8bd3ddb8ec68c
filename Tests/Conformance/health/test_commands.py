"""How commands select servers and instances, the commands `kv`, `namespaces` and `members`, and setting values."""

import json
import os
import subprocess

from servers import DOMAIN, ServerTest, enter_private_network, wait_for


def setUpModule():
    # The default DNS port must be free.
    enter_private_network()


def run(*words, stdin=b"", **variables):
    """Returns the exit status, the output as bytes, and the error output as text."""
    command = [os.environ["REGDNS"], *map(str, words)]
    environment = {**os.environ, **variables}
    result = subprocess.run(command, input=stdin, capture_output=True, timeout=60, env=environment, check=False)
    return result.returncode, result.stdout, result.stderr.decode()


class CommandTest(ServerTest):
    def output(self, server, *words, **options):
        status, output, errors = run(*words, "--server", server.http, **options)
        self.assertEqual((status, errors), (0, ""), words)
        return output

    def document(self, server, *words):
        return json.loads(self.output(server, *words, "--output", "json"))

    def assert_reports(self, server, words, status, text):
        result = run(*words, "--server", server.http)
        self.assertEqual(result[0], status, result)
        self.assertIn(text, result[2])

    def test_lookup_queries_the_selected_server(self):
        local, remote = self.server("--dns", "127.0.0.1:5354", "--http-dns-query", "false"), self.server()
        local.register("web", "10.0.0.1:80")
        remote.register("web", "10.0.0.2:80")
        lookup = ("lookup", f"web.{DOMAIN}")
        self.assertEqual(run(*lookup), (0, b"10.0.0.1\n", ""))
        self.assertEqual(self.output(remote, *lookup), b"10.0.0.2\n")
        self.assertEqual(run(*lookup, REGDNS_SERVER=remote.http), (0, b"10.0.0.2\n", ""))
        self.assertEqual(run(*lookup, "--dns", local.dns, REGDNS_SERVER=remote.http), (0, b"10.0.0.1\n", ""))
        self.assert_reports(remote, (*lookup, "--dns", local.dns), 0, "--server: has no effect with --dns")
        self.assert_reports(remote, ("lookup", f"none.{DOMAIN}"), 1, "NXDOMAIN")
        self.assert_reports(local, lookup, 1, "does not serve /dns-query")
        status, output, errors = run(*lookup, REGDNS_SERVER=local.http)
        self.assertEqual((status, output), (0, b"10.0.0.1\n"))
        self.assertIn("querying 127.0.0.1:5354 instead of REGDNS_SERVER", errors)

    def test_commands_select_one_instance(self):
        server = self.server()
        watch = self.enterContext(
            subprocess.Popen(
                [os.environ["REGDNS"], "watch", "web/web-2", "--server", server.http], stdout=subprocess.PIPE
            )
        )
        self.addCleanup(watch.kill)
        self.assertEqual(json.loads(watch.stdout.readline())["event"], "ready")
        for service, instance_id in (("web", "web-1"), ("web", "web-2"), ("team/db", "pod/1")):
            server.register(service, "10.0.0.1:80", instance_id=instance_id, lease="never")
        for name, expected in (("web/web-1", "web-1"), ("team/db", "pod/1"), ("team/db/pod/1", "pod/1")):
            self.assertEqual([instance["id"] for instance in self.document(server, "get", name)], [expected])
        self.assertEqual(json.loads(watch.stdout.readline())["instance"]["id"], "web-2")
        self.assert_reports(server, ("get", "web/web-1", "--tag", "v2"), 1, "has no matching instances")
        self.assert_reports(server, ("get", "web/web-11"), 1, "is not registered; did you mean 'web/web-1'?")
        self.assert_reports(server, ("get", "web-2"), 1, "did you mean 'web/web-2'?")
        status, output, errors = run("delete", "team/db/pod/1", "--output", "json", "--server", server.http)
        self.assertEqual((status, json.loads(output)), (0, {"deleted": ["pod/1"]}))
        self.assertRegex(errors, rf"\ATo undo: regdns undo [0-9a-f]+ --server {server.http}\n\Z")

    def test_registration_warns_about_a_listen_address(self):
        server = self.server()
        for endpoint in ("0.0.0.0:8000", "[::]:8000", "http://0.0.0.0/", "[::ffff:0.0.0.0]:80"):
            body = {"service_name": "web", "instance_id": "a", "endpoint": {"type": "tcp", "value": endpoint}}
            for method, path in (("POST", "/api/v1/instances"), ("PUT", "/api/v1/instances/a")):
                self.assertIn("is a listen address", str(server.call(method, path, body).get("warnings")), endpoint)
            self.assert_reports(server, ("add", "web", endpoint), 0, "is a listen address")

    def test_a_listen_address_from_any_api_is_logged_once(self):
        server = self.server()
        eureka = {"app": "WEB", "hostName": "0.0.0.0", "ipAddr": "0.0.0.0", "dataCenterInfo": {"name": "MyOwn"}}
        requests = (
            ("PUT", "/v2/keys/skydns/local/skydns/db/1?value=%7B%22host%22:%22::%22%7D", None),
            ("POST", "/eureka/apps/WEB", {"instance": eureka}),
            ("PUT", "/v1/catalog/register", {"Node": "n", "Address": "0.0.0.0", "Service": {"Service": "api"}}),
        )
        for count in range(1, len(requests) + 1):
            for request in requests[:count]:
                server.call(*request)
            wait_for(lambda count=count: server.log().count("is a listen address") == count, "it is logged")
        self.assertNotRegex(server.log(), "is a listen address.*count=")
        self.assertRegex(server.log(), "is a listen address.*service=api")

    def test_registration_warns_about_unknown_fields(self):
        server = self.server()
        body = {"service_name": "web", "instance_id": "a", "endpoint": {"type": "tcp", "value": "10.0.0.1"}}
        mistaken = {**body, "check": {}, "id": "b", "endpoint": {**body["endpoint"], "port": 80}}
        for method, path in (("POST", "/api/v1/instances"), ("PUT", "/api/v1/instances/a")):
            warnings = server.call(method, path, mistaken)["warnings"]
            self.assertEqual([warning.split(":")[0] for warning in warnings], ["check", "endpoint.port", "id"])
            self.assertEqual(warnings[0], "check: unknown field, ignored; did you mean 'checks'?")
        known = {
            "ID": "a", "last_heartbeat": "0001-01-01T00:00:00Z", "absent": None, "TTL": 30, "lease": 30, "status": "UP",
            "tags": [], "metadata": {"any": 1}, "priority": 1, "weight": 1, "text": "t", "ttl_answer": 5, "checks": [],
            "holder": "h", "replace": True,
        }  # fmt: skip
        self.assertNotIn("warnings", server.call("POST", "/api/v1/instances", {**body, **known}))
        many = {f"{number}{'x' * 500}": 1 for number in range(25)}
        warnings = server.call("POST", "/api/v1/instances", {**body, **many})["warnings"]
        self.assertEqual(warnings[10:], ["body: 15 more unknown fields, ignored"])
        self.assertLess(max(map(len, warnings)), 300)

    def test_kv(self):
        server = self.server()
        self.assertEqual(self.document(server, "kv", "list"), [])
        binary, odd = bytes(range(256)), "app/a b?#%é"
        self.output(server, "kv", "put", "app/binary", "-", stdin=binary)
        for key, value in ((odd, "one"), ("/app/empty", ""), ("other", "two")):
            self.output(server, "kv", "put", key, value)
        self.assertEqual(server.call("GET", "/v1/kv/app/a%20b%3F%23%25%C3%A9?raw"), "one")
        self.assertEqual(self.output(server, "kv", "get", "app/binary"), binary)
        self.assertEqual(self.output(server, "kv", "get", "app/empty"), b"")
        self.assertEqual(self.document(server, "kv", "get", odd), {"key": odd, "value": "one"})
        self.assertIn("value_base64", self.document(server, "kv", "get", "app/binary"))
        self.assertEqual(self.document(server, "kv", "list", "app/"), [odd, "app/binary", "app/empty"])
        self.assert_reports(server, ("kv", "get", "app"), 1, "app: does not exist")
        self.assert_reports(server, ("kv", "delete", "app/"), 1, "app/: does not exist")
        self.assert_reports(server, ("kv", "delete", "/", "--recurse"), 2, "KEY: is empty")
        self.assert_reports(server, ("kv", "put", "app/../other", "x"), 2, "'..' segment")
        self.assertIn("is too large", run("kv", "put", "a", "-", "--server", server.http, stdin=bytes(524289))[2])
        self.assertEqual(self.document(server, "kv", "delete", "app/empty"), {"deleted": ["app/empty"]})
        self.assertEqual(self.document(server, "kv", "delete", "app/", "--recurse"), {"deleted": [odd, "app/binary"]})
        self.assertEqual(self.document(server, "kv", "list"), ["other"])

    def test_kv_uses_only_the_selected_namespace(self):
        plain, trusted = self.server(), self.server("--auth", "trusted")
        self.output(plain, "kv", "put", "a", "one", "--namespace", "default")
        for words in (("delete", "a"), ("put", "a", "two"), ("get", "a"), ("list",)):
            self.assert_reports(plain, ("kv", *words, "--namespace", "team"), 1, 'not "team"')
        self.assertEqual(self.output(plain, "kv", "get", "a"), b"one")
        self.output(trusted, "kv", "put", "a", "two", "--namespace", "team")
        self.assertEqual(self.document(trusted, "kv", "list", "--namespace", "team"), ["a"])
        self.assertEqual(self.document(trusted, "kv", "list", "--namespace", "other"), [])

    def test_namespaces(self):
        token = self.directory() / "operator.token"
        token.write_text("o" * 32)
        server = self.server("--auth", "trusted", "--operator-token-file", token)
        operator = ("--token-file", token)
        for endpoint in ("10.0.0.1:80", "10.0.0.2:80"):
            self.assertEqual(run("add", "web", endpoint, "--token", "team", "--server", server.http)[0], 0)
        self.output(server, "kv", "put", "a", "1", *operator, "--namespace", "keys")
        self.assert_reports(server, ("kv", "get", "a", "--token", "team"), 1, "does not exist")
        self.assert_reports(server, ("kv", "get", "a", *operator, "--namespace", "team"), 1, "does not exist")
        self.assertEqual(self.output(server, "kv", "get", "a", "--token", "keys"), b"1")
        rows = [tuple(row.values()) for row in self.document(server, "namespaces", *operator)]
        self.assertEqual(rows, [("default", 0, 0), ("keys", 0, 0), ("team", 1, 2)])
        self.assert_reports(server, ("namespaces", "--token", "team"), 1, "permission")

    def test_remove_failed_member(self):
        nodes = self.cluster(3, "--gossip-profile", "fast")
        first, second, third = nodes
        third.call("PUT", "/v1/agent/service/register", {"Name": "web", "Address": "10.0.0.1"})
        wait_for(lambda: "web" in first.call("GET", "/v1/catalog/services"), "the service has replicated")
        self.assert_reports(first, ("members", "--remove", "n3"), 1, "only a failed node can be forced to leave;")
        self.assert_reports(first, ("members", "--remove", "n9"), 1, "'n9': is not a member")
        third.kill()

        def states():
            lists = [node.call("GET", "/api/v1/cluster/members")["members"] for node in (first, second)]
            return {member["state"] for members in lists for member in members if member["name"] == "n3"}

        wait_for(lambda: states() <= {"dead"}, "n3 is dead")
        status, output, errors = run("members", "--remove", "n3", "--server", ",".join(node.http for node in nodes))
        self.assertEqual((status, output), (0, b'{"removed":"n3"}\n'), errors)
        self.assertIn("skipping it", errors)
        self.assertLessEqual(states(), {"left"})
        wait_for(lambda: "web" not in second.call("GET", "/v1/catalog/services"), "its service is removed")

    def test_setting_values(self):
        def values(*flags, **variables):
            status, output, errors = run("check-config", *flags, **variables)
            self.assertEqual(status, 0, errors)
            return {row["name"]: row["value"] for row in json.loads(output)}

        flags = ("--stubzones", "--insecure", "false", "--round-robin=no", "--lease-min", "5", "--dns-https-plain")
        found = values(*flags, REGDNS_INSECURE="true")
        names = ("stubzones", "insecure", "round-robin", "dns-https-plain")
        self.assertEqual([found[name] for name in names], ["true", "false", "no", "true"])
        for flag, value in (("--insecure", "maybe"), ("--lease-min", "5x"), ("--lease-min", "1m30")):
            status, _, errors = run("check-config", flag, value)
            self.assertEqual(status, 2)
            self.assertIn(f"{flag}: '{value}' is not a", errors)
        for command in ("check-config", "serve"):
            status, _, errors = run(command, "--insecure=", "--forward", "off", "--ttl", "never")
            self.assertEqual(status, 2)
            self.assertIn("--insecure: has an empty value", errors)
        server = self.server("--lease-default", "45", "--round-robin")
        self.assertEqual(server.instance(server.register("web", "10.0.0.1:80"))["ttl"], 45)
        run("add", "web", "10.0.0.2:80", "--id", "b", "--lease", "90", "--server", server.http)
        self.assertEqual(server.instance("b")["ttl"], 90)
