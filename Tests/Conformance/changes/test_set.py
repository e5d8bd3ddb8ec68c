"""`regdns set`, weights and priorities of 0, and the leases of instances that report a TTL check."""

import itertools
import time
from concurrent.futures import ThreadPoolExecutor

from servers import wait_for
from support import ChangeTest, eureka_instance, output, page, run, srv

CANARY = "/api/v1/instances/canary"


class Zero(ChangeTest):
    def setUp(self):
        self.node = self.server(persistent=True)
        self.add("stable", "10.0.0.1:81", "--weight", 90, "--priority", 1)
        self.add("canary", "10.0.0.2:82", "--weight", 0, "--priority", 0)

    def add(self, name, endpoint, *options):
        output(self.node, "add", "shop", endpoint, "--id", name, "--lease", "never", *options)

    def assert_zero(self, node):
        self.assertEqual(srv(node, "shop"), {81: (1, 90), 82: (0, 0)})
        self.assertEqual(srv(node, "canary.shop"), {82: (0, 0)})

    def test_a_weight_of_0_gets_traffic_only_as_a_last_resort(self):
        output(self.node, "policy", "shop", "--weighted", "--max-answers", 1)
        self.assertEqual({self.node.addresses("shop")[0] for _ in range(1000)}, {"10.0.0.1"})
        output(self.node, "drain", "shop/stable")
        self.assertEqual(self.node.addresses("shop"), ["10.0.0.2"])

    def test_a_priority_of_0_is_preferred_to_1(self):
        output(self.node, "policy", "shop", "--failover")
        self.assertEqual(self.node.addresses("shop"), ["10.0.0.2"])

    def test_a_change_between_0_and_1_replaces_cached_responses(self):
        for priority, weight in ((0, 0), (1, 0), (1, 1), (0, 1), (0, 0)):
            output(self.node, "set", "shop/canary", "--priority", priority, "--weight", weight)
            self.assertEqual(srv(self.node, "shop")[82], (priority, weight))
            self.assertEqual(srv(self.node, "canary.shop")[82], (priority, weight))

    def test_it_survives_a_restart_a_restore_and_an_import(self):
        self.node.kill()
        self.assert_zero(self.node.start())
        backup, export = self.directory() / "backup", self.directory() / "export"
        output(self.node, "backup", backup)
        export.write_text(run(self.node, "export").stdout)
        for name, path in (("restore", backup), ("import", export)):
            output(copy := self.server(), name, path)
            self.assert_zero(copy)

    def test_an_instance_can_be_written_back(self):
        instance = self.node.call("GET", CANARY)
        self.node.call("PUT", CANARY, instance)
        self.assert_zero(self.node)
        self.assertIn("zero_weight: ignored", str(self.node.call("PUT", CANARY, {**instance, "weight": 5})["warnings"]))
        self.assertEqual(srv(self.node, "shop")[82], (0, 5))

    def test_0_in_a_registration_selects_the_default_with_a_warning(self):
        body = {"service_name": "web", "endpoint": {"type": "tcp", "value": "10.0.0.3:80"}, "weight": 0, "priority": 0}
        warnings = self.node.call("POST", "/api/v1/instances", body)["warnings"]
        expected = ["priority: 0 selects the default", "weight: 0 selects the default"]
        self.assertEqual([warning.split(";")[0] for warning in warnings], expected)
        self.assertEqual(srv(self.node, "web"), {80: (10, 100)})

    def test_0_in_a_catalog_file_means_0(self):
        files = self.directory()
        entry = "{service_name: a, endpoint: '10.0.0.1:80', priority: 0, weight: 0}"
        (files / "default.yaml").write_text(f"instances: [{entry}]")
        node = self.server("--catalog-files", files)
        wait_for(lambda: srv(node, "a") == {80: (0, 0)}, "the record has both")

    def test_a_mirrored_warning_weight_of_0_is_not_the_default(self):
        for port, status in ((81, "passing"), (82, "warning")):
            service = {"Name": "api", "ID": status, "Address": "10.0.0.1", "Port": port}
            service |= {"Weights": {"Passing": 9, "Warning": 0}, "Check": {"TTL": "1h", "Status": status}}
            self.node.call("PUT", "/v1/agent/service/register", service)
        mirror = self.server("--catalog-consul", f"http://{self.node.http}")
        wait_for(lambda: len(srv(mirror, "api")) == 2, "the service is mirrored")
        self.assertEqual(srv(mirror, "api"), {81: (10, 90), 82: (10, 10)})

    def test_shares(self):
        def shares():
            return {instance["id"]: instance.get("share") for instance in output(self.node, "get", "shop")}

        self.assertEqual(shares(), {"stable": None, "canary": None})
        output(self.node, "policy", "shop", "--weighted")
        self.assertEqual(shares(), {"stable": 1, "canary": 0})
        output(self.node, "set", "shop/canary", "--weight", 10)
        self.add("six", "[fd00::1]:83")
        self.assertEqual(shares(), {"stable": 0.9, "canary": 0.1, "six": 1})
        self.assertRegex(self.node.table("get", "shop/canary"), r"PRIORITY +WEIGHT +SHARE\n.* 0 +10 +10%\n")
        self.assertIn("90 90% share", page(self.node, "/ui/service?name=shop"))
        output(self.node, "policy", "shop", "--failover")
        self.assertEqual(shares(), {"stable": 0, "canary": 1, "six": 0})


class Set(ChangeTest):
    def test_nothing_else_changes(self):
        for store in ("gossip", "etcd", "redis"):
            with self.subTest(store):
                self.check_nothing_else_changes(*self.pair(store))

    def check_nothing_else_changes(self, first, second):
        fields = {"instance_id": "canary", "ttl": 300, "metadata": {"a": 1}, "text": "hi", "tags": ["v2"]}
        first.register("shop", "10.0.0.2:82", {"type": "ttl", "ttl": "100s"}, holder="me", **fields)
        first.call("PUT", f"{CANARY}/checks/ttl", {"state": "warning", "output": "slow"})
        wait_for(lambda: second.health("canary").get("state") == "warning", "the report has replicated")
        output(second, "drain", "shop/canary")
        wait_for(lambda: first.health("canary")["state"] == "maintenance", "the drain has replicated")
        expected = first.instance("canary")
        for options, changes in (
            (("--weight", 0), {"weight": 1, "zero_weight": True}),
            (("--priority", 7, "--ttl", 9), {"priority": 7, "ttl_answer": 9}),
            (("--tag", "a", "--tag", "b", "--ttl", 0), {"tags": ["a", "b"], "ttl_answer": 100}),
        ):
            output(second, "set", "shop/canary", *options)
            expected.update(changes, last_heartbeat=None)
            wait_for(lambda: first.instance("canary") | {"last_heartbeat": None} == expected, f"it has {options}")
        first.call("PUT", f"{CANARY}/heartbeat?holder=me")
        output(first, "undrain", "shop/canary")
        self.assertEqual((srv(first, "shop.b"), srv(first, "shop.v2")), ({82: (7, 0)}, {}))
        self.assertNotIn("tags", output(first, "set", "shop/canary", "--no-tags"))
        first.call("PATCH", CANARY, {"weight": None, "priority": None})
        self.assertEqual(srv(first, "shop"), {82: (10, 100)})

    def test_it_is_not_a_heartbeat(self):
        for store in ("gossip", "redis"):
            with self.subTest(store):
                self.check_it_is_not_a_heartbeat(*self.pair(store, "--lease-min", "1s"))

    def check_it_is_not_a_heartbeat(self, first, second):
        first.register("shop", "10.0.0.2:82", instance_id="canary", ttl=4)
        wait_for(lambda: second.instance("canary"), "both nodes have the instance")
        weights = itertools.count()

        def is_gone():
            time.sleep(0.7)
            return second.request("PATCH", CANARY, {"weight": next(weights)})[0] == 410

        wait_for(is_gone, "the instance has expired")

    def test_concurrent_changes_in_redis(self):
        nodes = self.pair("redis")
        nodes[0].register("shop", "10.0.0.2:82", instance_id="canary", lease="never")
        with ThreadPoolExecutor() as pool:
            for number in range(2, 12):
                bodies = {"weight": number}, {"priority": number}
                list(pool.map(lambda node, body: node.call("PATCH", CANARY, body), nodes, bodies))
                stored = nodes[0].call("PATCH", CANARY, {"ttl_answer": number})
                self.assertEqual((stored.get("weight"), stored.get("priority")), (number, number))

    def test_a_full_server(self):
        node = self.server("--memory-limit", "64MiB")
        node.register("shop", "10.0.0.2:82", instance_id="canary", lease="never")
        numbers = itertools.count()
        for size in (100_000, 3_000, 1):
            while node.request("PUT", f"/v1/kv/{next(numbers)}", "x" * size)[0] == 200:
                pass
        body = {"service_name": "shop", "endpoint": {"type": "tcp", "value": "10.0.0.2:82"}, "lease": "never"}
        while node.request("POST", "/api/v1/instances", {**body, "instance_id": f"{next(numbers)}"})[0] == 201:
            pass
        for instance in output(node, "get", "shop"):
            output(node, "set", f"shop/{instance['id']}", "--weight", 0)
        self.assertEqual(node.request("PATCH", CANARY, {"weight": 5, "tags": ["x" * 2000]})[0], 503)

    def test_a_consul_service(self):
        node = self.server(node="n1")
        service = {"Name": "api", "Address": "10.0.0.1", "Port": 80, "Weights": {"Passing": 9, "Warning": 3}}
        node.call("PUT", "/v1/agent/service/register", {**service, "Check": {"TTL": "1h", "Status": "passing"}})
        target = "api/" + output(node, "get", "api")[0]["id"]
        output(node, "set", target, "--weight", 20, "--tag", "v2")
        changed = node.call("GET", "/v1/health/service/api?passing&tag=v2")[0]["Service"]
        self.assertEqual(changed["Weights"], {"Passing": 20, "Warning": 3})
        output(node, "set", target, "--weight", 0, "--priority", 0)
        for state in ("warn", "pass", "warn"):
            node.call("PUT", f"/v1/agent/check/{state}/service:api")
            self.assertEqual(srv(node, "api.v2"), {80: (0, 0)})
        output(node, "backup", backup := self.directory() / "backup")
        output(copy := self.server(node="n1"), "restore", backup)
        self.assertEqual(srv(copy, "api.v2"), {80: (0, 0)})
        self.assertIn("follows from its checks", run(node, "set", target, "--ttl", 5).stderr)

    def test_a_consul_node_that_moves(self):
        node, service = self.server(), {"Service": "api", "Port": 80}
        node.call("PUT", "/v1/catalog/register", {"Node": "x", "Address": "10.0.0.1", "Service": service})
        output(node, "set", "api/x:api", "--weight", 0, "--priority", 7)
        node.call("PUT", "/v1/catalog/register", {"Node": "x", "Address": "10.0.0.2"})
        self.assertEqual((node.addresses("api"), srv(node, "api")), (["10.0.0.2"], {80: (7, 0)}))

    def test_a_consul_agent_that_restarts_under_a_new_name(self):
        flags = ("--data-dir", self.directory())
        node = self.server(*flags, node="n1")
        node.call("PUT", "/v1/agent/service/register", {"Name": "api", "Address": "10.0.0.1", "Port": 80})
        output(node, "set", "api/n1:api", "--weight", 0, "--priority", 7)
        node.stop()
        node = self.server(*flags, node="n2")
        wait_for(lambda: node.instance("n2:api"), "the agent has adopted its service")
        self.assertEqual(srv(node, "api"), {80: (7, 0)})

    def test_a_eureka_instance(self):
        node = self.server()
        node.call("POST", "/eureka/apps/ORDERS", eureka_instance("ORDERS"))
        output(node, "set", "ORDERS/ORDERS:e1", "--weight", 0, "--tag", "v2")
        for path in ("", "/metadata?a=b", "/status?value=UP"):
            node.call("PUT", f"/eureka/apps/ORDERS/e1{path}")
            self.assertEqual(srv(node, "orders.v2"), {80: (10, 0)})
        self.assertNotIn("zero", str(node.call("GET", "/eureka/vips/orders")))

    def test_errors(self):
        node = self.server()
        node.register("shop", "10.0.0.2:82", instance_id="canary", lease="never")
        before = node.instance("canary")
        for body, detail in (
            ({}, "no fields"),
            ({"weight": 5, "ttl": 5}, "cannot be changed"),
            ({"weight": 65536}, "weight: expected a whole number from 0 to 65535, got 65536"),
            ({"tags": "a"}, "tags: expected an array"),
        ):
            status, error = node.request("PATCH", CANARY, body)
            self.assertEqual(status, 400)
            self.assertIn(detail, error["detail"])
        self.assertEqual(node.request("PATCH", CANARY + "x", {"weight": 1})[0], 410)
        node.call("PUT", '/v2/keys/skydns/local/skydns/db/x?value={"host":"10.0.0.1"}')
        for arguments, message in (
            (("shop/canary",), "no change was given"),
            (("shop", "--weight", 1), "is not an instance"),
            (("db/canary", "--weight", 1), "is not registered"),
            (("db/" + output(node, "get", "db")[0]["id"], "--weight", 1), "update its key there"),
        ):
            result = run(node, "set", *arguments)
            self.assertNotEqual(result.returncode, 0)
            self.assertIn(message, result.stderr)
        self.assertEqual(node.instance("canary"), before)


class Reports(ChangeTest):
    def test_the_lease_covers_two_reports(self):
        node = self.server()
        for ttl, requested, granted in (("5s", 0, 30), ("1h", 0, 7200), ("1h", 60, 60), ("1h", 9000, 7200)):
            checks = {"type": "ttl", "ttl": "1s", "id": "short"}, {"type": "ttl", "ttl": ttl}
            self.assertEqual(node.instance(node.register("job", "10.0.0.1:80", *checks, ttl=requested))["ttl"], granted)

    def test_reports_renew_the_lease(self):
        flags = ("--lease-min", "1s")
        pairs = [[self.server(*flags)] * 2] + [self.pair(store, *flags) for store in ("gossip", "etcd", "redis")]
        for first, _ in pairs:
            first.register("job", "10.0.0.1:80", {"type": "ttl", "ttl": "1m"}, instance_id="reporting", ttl=5)
            first.register("job", "10.0.0.2:80", instance_id="silent", ttl=7)
        wait_for(lambda: all(second.instance("reporting") for _, second in pairs), "all nodes have the instance")

        def report():
            for _, second in pairs:
                second.call("PUT", "/api/v1/instances/reporting/checks/ttl")
            time.sleep(0.2)
            return not any(first.instance("silent") for first, _ in pairs)

        wait_for(report, "a longer lease has expired")
        self.assertEqual([first.addresses("job") for first, _ in pairs], [["10.0.0.1"]] * len(pairs))
