"""What a new user types: bare service names, tags that select instances, mistyped arguments, and crashes."""

import json
import os
import subprocess
import tempfile

from servers import wait_for
from support import ChangeTest, command, down, eureka_instance, expire, output, run, srv, token


def regdns(*arguments):
    return subprocess.run([os.environ["REGDNS"], *arguments], capture_output=True, text=True, timeout=60, check=False)


class BareNames(ChangeTest):
    def test_a_service_is_looked_up_in_the_domain_of_the_server(self):
        node = self.server("--domain", "corp.test")
        node.register("Web", "10.0.0.1:80")
        node.register("my_db", "10.0.0.2:5432")
        result = run(node, "lookup", "web")
        self.assertEqual((result.returncode, result.stdout), (0, "10.0.0.1\n"))
        self.assertEqual(result.stderr, "regdns: web: looked up as web.corp.test\n")
        self.assertIn("5432", run(node, "lookup", "my_db", "SRV").stdout)
        node.register("My Shop", "10.0.0.3:80")
        self.assertEqual(run(node, "lookup", "My Shop").stdout, "10.0.0.3\n")
        self.assertEqual(output(node, "lookup", "web", "--explain")["name"], "web.corp.test.")
        self.assertEqual(output(node, "lookup", "web", "--dns", node.dns)["name"], "web.corp.test.")

    def test_only_the_dns_port_is_known(self):
        node = self.server()
        node.register("web", "10.0.0.1:80")
        result = regdns("lookup", "web", "--dns", node.dns)
        self.assertEqual((result.returncode, result.stdout), (0, "10.0.0.1\n"))

    def test_errors_name_the_service_and_not_the_forwarder(self):
        node = self.server("--lease-min", "1s")
        expire(node, "ledger")
        for name, text in (("ledger", "ledger.skydns.local. A: "), ("nothing", "if you mean a service")):
            result = run(node, "lookup", name)
            self.assertEqual(result.returncode, 1)
            self.assertIn(text, result.stderr)
            self.assertNotIn("--forward", result.stderr)
        self.assertIn("--forward", run(node, "lookup", "example.org").stderr)

    def test_a_name_that_resolves_or_ends_in_a_dot_is_left_alone(self):
        (hosts := self.directory() / "hosts").write_text("10.9.9.9 printer\n")
        node = self.server("--hosts", hosts)
        node.register("printer", "10.0.0.1:80")
        node.register("web", "10.0.0.2:80")
        self.assertEqual(run(node, "lookup", "printer").stdout, "10.9.9.9\n")
        self.assertEqual(run(node, "lookup", "web.").returncode, 1)

    def test_a_tenant_gets_its_own_service(self):
        (secret := self.directory() / "secret").write_text("s" * 32)
        node = self.server("--auth", "jwt", "--jwt-secret-file", secret, "--namespace-domain", "team=team.test")
        for namespace, service, address in (("default", "web", 1), ("default", "db", 2), ("team", "web", 3)):
            output(node, "add", service, f"10.0.0.{address}:80", "--token", token(secret, namespace))
        team = token(secret, "team")
        result = run(node, "lookup", "web", "--token", team)
        self.assertEqual(result.stdout, "10.0.0.3\n")
        self.assertNotIn("no effect", result.stderr)
        self.assertEqual(run(node, "lookup", "db", "--token", team).returncode, 1)
        self.assertEqual(run(node, "lookup", "db").stdout, "10.0.0.2\n")
        for credentials in (("--token", "expired"), ("--namespace", "team")):
            result = run(node, "lookup", "web", *credentials)
            self.assertEqual((result.returncode, result.stdout), (1, ""))
            self.assertIn("token", result.stderr)

    def test_tags_and_instances_get_the_domain_too(self):
        node = self.server()
        node.register("web", "10.0.0.1:80", instance_id="w1", tags=["canary"])
        for name in ("web.canary", "w1.web"):
            self.assertEqual(run(node, "lookup", name).stdout, "10.0.0.1\n")
        self.assertIn(" 80 ", run(node, "lookup", "_web._tcp", "SRV").stdout)
        self.assertIn("regdns: web.example.org. A: ", run(node, "lookup", "web.example.org").stderr)

    def test_the_dns_server_has_another_domain_than_the_api_server(self):
        api, dns = self.server("--domain", "corp.test"), self.server()
        api.register("web", "10.0.0.1:80")
        dns.register("web", "10.0.0.2:80")
        self.assertEqual(run(api, "lookup", "web", "--dns", dns.dns).stdout, "10.0.0.2\n")

    def test_describe_points_to_get(self):
        node = self.server()
        node.register("web", "10.0.0.1:80")
        self.assertIn("'regdns get web", run(node, "describe", "web").stderr)
        self.assertIn("'regdns definitions'", run(node, "describe", "other").stderr)


class Tags(ChangeTest):
    def setUp(self):
        self.node = self.server()
        for number, tags in enumerate((["v1"], ["v2", "canary"], ["v2", "canary", "eu"]), 1):
            self.node.register("web", f"10.0.0.{number}:8{number}", instance_id=f"w{number}", tags=tags, weight=50)
        self.node.register("db", "10.0.1.1:80", tags=["canary"])

    def test_drain_and_undrain(self):
        node = self.node
        self.assertEqual(output(node, "drain", "web", "--with-tag", "canary"), {"drained": ["w2", "w3"]})
        self.assertEqual((node.addresses("web"), node.addresses("db")), (["10.0.0.1"], ["10.0.1.1"]))
        self.assertEqual(output(node, "undrain", "web", "--with-tag", "v2", "--with-tag", "eu"), {"undrained": ["w3"]})
        self.assertEqual(sorted(node.addresses("web")), ["10.0.0.1", "10.0.0.3"])

    def test_set(self):
        changed = output(self.node, "set", "web", "--with-tag", "canary", "--weight", 0)
        self.assertEqual([instance["id"] for instance in changed], ["w2", "w3"])
        self.assertEqual({port: weight for port, (_, weight) in srv(self.node, "web").items()}, {81: 50, 82: 0, 83: 0})

    def test_set_continues_after_an_instance_that_it_cannot_change(self):
        files = self.directory()
        (files / "default.yaml").write_text("instances: [{service_name: web, tags: [a], endpoint: {value: 10.0.0.1}}]")
        node = self.server("--catalog-files", files)
        node.register("web", "10.0.0.2:80", instance_id="zz", tags=["a"])
        wait_for(lambda: len(node.addresses("web")) == 2, "the file is loaded")
        result = run(node, "set", "web", "--with-tag", "a", "--weight", 7)
        self.assertEqual((result.returncode, [instance["id"] for instance in json.loads(result.stdout)]), (1, ["zz"]))
        self.assertRegex(result.stderr, r"^regdns: web/\S+: .*\nTo undo: .*\n$")

    def test_a_service_whose_name_has_a_slash(self):
        node = self.node
        node.register("web/v2", "10.0.2.1:80", instance_id="a", tags=["canary"])
        node.register("web/w1", "10.0.2.2:80", instance_id="b")
        self.assertEqual(output(node, "drain", "web/v2", "--with-tag", "canary"), {"drained": ["a"]})
        self.assertEqual(output(node, "undrain", "web/v2"), {"undrained": ["a"]})
        self.assertEqual(output(node, "set", "web/v2", "--with-tag", "canary", "--weight", 1)[0]["id"], "a")
        self.assertEqual(output(node, "drain", "web/w1"), {"drained": ["w1"]})
        output(node, "delete", "web/w1")
        self.assertEqual(output(node, "undrain", "web/w1"), {"undrained": ["w1"]})

    def test_a_tag_that_selects_nothing_changes_nothing(self):
        for arguments, status, text in (
            (("drain", "web", "--with-tag", "canry"), 1, "did you mean 'canary'?"),
            (("set", "web/w1", "--with-tag", "canary", "--weight", 0), 1, "does not have the tag 'canary'"),
            (("drain", "web", "--with-tag", ""), 2, "--with-tag: is empty"),
            (("drain", "--with-tag", "canary"), 2, "add SERVICE"),
            (("drain", "--host", "10.0.0.2", "--with-tag", "canary"), 2, "instead of --host"),
        ):
            result = run(self.node, *arguments)
            self.assertEqual(result.returncode, status, arguments)
            self.assertIn(text, result.stderr)
        self.assertEqual([weight for _, weight in srv(self.node, "web").values()], [50, 50, 50])

    def test_repeated_parameters(self):
        for path in ("/api/v1/instances?", "/api/v1/services/web?"):
            response = self.node.call("GET", path + "tags=v2&tags=eu&tags=")
            self.assertEqual([instance["id"] for instance in response["instances"]], ["w3"])
            self.assertNotIn("warnings", response)
            self.assertEqual(self.node.call("GET", path + "tags=&tags=eu")["instances"], response["instances"])
            [warning] = self.node.call("GET", path + "status=UP&status=STARTING")["warnings"]
            self.assertIn("'STARTING' was ignored", warning)


class Arguments(ChangeTest):
    def test_a_mistyped_address_is_rejected(self):
        node = self.server()
        ports = ("db:99999", ":80", "8080", "10.0.0.1:", "[::1]:99999")
        for endpoint in ("10.0.0.300:80", "10.0.1", "[::1:80", "http//db:80", "http://1.2.3.400/", *ports):
            result = run(node, "add", "shop", endpoint)
            self.assertEqual(result.returncode, 2, endpoint)
            self.assertIn(f"ENDPOINT: '{endpoint}' is not a valid address", result.stderr)
        self.assertEqual(output(node, "list"), [])

    def test_other_endpoints_without_an_address_are_still_registered(self):
        node = self.server()
        self.assertIn("id", output(node, "add", "shop", "10.0.0.300", "--type", "user"))
        for endpoint in (
            *("/run/shop.sock", "queue:orders", "user:1234abc", "[fe80::1%eth0]:80", "10.0.0.0/24", "1.2.3+build"),
            *("jdbc:postgresql://10.0.0.1:5432/db", "mongodb://10.0.0.1:1,10.0.0.2:1/db", "10.0.0.1:1,10.0.0.2:1"),
            *("10.0.0.1:1 10.0.0.2:1", "10.0.0.1:1521:orcl", "10.0.0.1:8080/api", "guest@db:5672", "org/image:7"),
            *("10.0.0.1:8000-8010", "10.0.0.1:http", "bücher.example:80"),
        ):
            with self.subTest(endpoint):
                self.assertIn("id", output(node, "add", "shop", endpoint))

    def test_swapped_arguments_get_a_hint(self):
        node = self.server()
        for service in ("10.0.0.1:80", "10.0.0.1", "db.internal:5432", "http://db/"):
            self.assertIn("may be swapped", run(node, "add", service, "web").stderr)
        for arguments in (("web", "db"), ("api.example.org", "backend"), ("web:80", "10.0.0.1:80")):
            self.assertNotIn("swapped", run(node, "add", *arguments).stderr)

    def test_the_name_any_gets_a_warning(self):
        self.assertIn("is a wildcard", run(self.server(), "add", "any", "10.0.0.1:80").stderr)

    def test_a_misspelled_key_among_the_peer_sites_is_reported(self):
        path = self.directory() / "regdns.yaml"
        path.write_text('forward: "off"\nsite: east\npeer-site: {west: "127.0.0.1:9", maxstale: 5m}\n')
        result = regdns("check-config", "--config", path)
        self.assertIn("'maxstale' is taken for a site", result.stderr)
        self.assertNotIn("'west'", result.stderr)


class Crashes(ChangeTest):
    def test_list_names_the_services_that_it_omits(self):
        node = self.server("--lease-min", "1s")
        node.register("job", "10.0.0.2:80", {"type": "ttl", "ttl": "1m"})
        self.assertEqual(run(node, "list", "--output", "table").stderr, "")
        node.call("POST", "/eureka/apps/ORDERS", eureka_instance("ORDERS", lease=1))
        run(node, "run", "ledger", "10.0.0.1:80", "--", "false")
        wait_for(lambda: len(down(node)) == 3, "both services are down")
        self.assertIn("regdns: ORDERS, ledger: are down", run(node, "list", "--output", "table").stderr)
        self.assertEqual(run(node, "list", "--output", "json").stderr, "")

    def check_watch(self, store):
        node, _ = self.pair(store)
        node.register("job", "10.0.0.9:80")
        log = self.enterContext(tempfile.NamedTemporaryFile("w+"))

        def removals():
            log.seek(0)
            events = [json.loads(line) for line in log if line.endswith("\n")]
            return [(event["event"], event.get("exit_status")) for event in events if event["event"] != "registered"]

        watch = self.enterContext(subprocess.Popen(command(node, "watch", "--output", "json"), stdout=log))
        self.addCleanup(watch.kill)
        wait_for(removals, "the watch is open")
        for script in ("exit 3", "true"):
            run(node, "run", "job", "10.0.0.1:80", "--", "sh", "-c", script)
        wait_for(lambda: len(removals()) == 3, "both programs have exited")
        self.assertEqual(removals(), [("ready", None), ("deregistered", 3), ("deregistered", None)])

    def test_watch_with_gossip(self):
        self.check_watch("gossip")

    def test_watch_with_etcd(self):
        self.check_watch("etcd")

    def test_watch_with_redis(self):
        self.check_watch("redis")


class OneInstance(ChangeTest):
    def test_a_command_for_one_instance_does_not_list_its_service(self):
        node = self.server()
        for number in (1, 2):
            node.register("web", f"10.0.0.{number}:80", instance_id=f"w{number}")
        output(node, "policy", "web", "--weighted")
        listed = next(instance for instance in output(node, "get", "web") if instance["id"] == "w1")
        lists = 'regdns_http_requests_total{operation="ListInstances",code="200"}'
        self.assertEqual(node.metric(lists), 1)
        self.assertEqual(output(node, "get", "web/w1"), [listed])
        # The argument could also be the name of a service, which has no instances here.
        self.assertEqual(node.metric(lists), 2)
        for name, *options in (("set", "--weight", 3), ("drain",), ("undrain",), ("delete",)):
            output(node, name, "web/w1", *options)
            self.assertEqual(node.metric(lists), 2, name)
        self.assertIn("web/w2", run(node, "delete", "web/w3").stderr)
        self.assertEqual(run(node, "delete", "other/w2").returncode, 1)
        self.assertEqual(node.addresses("web"), ["10.0.0.2"])
