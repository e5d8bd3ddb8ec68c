"""What a run would do beyond the fields that it shows, and the mistakes that `regdns apply` catches beforehand."""

from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

from memory.ballast import start_store
from servers import enter_private_network, wait_for
from sites.linked import Link
from support import TTL_CHECK, ApplyTest, Backend, counts, entry, fleet, instances, run


def setUpModule():
    enter_private_network()


def requests(node, operation):
    samples = node.call("GET", "/metrics").splitlines()
    return sum(int(line.split()[-1]) for line in samples if "requests_total{" in line and f'"{operation}"' in line)


class Replacements(ApplyTest):
    def setUp(self):
        self.node = self.server()

    def test_pruning_waits_until_the_new_instance_is_healthy(self):
        checks = [{"type": "http", "rise": 3, "interval": "500ms"}]
        self.sync(self.node, "team", [entry("web-old")])
        result = self.sync(self.node, "team", [entry("web-new", Backend(self).http, checks=checks)])
        self.assertEqual(instances(self.node)["web-new"]["health"]["state"], "passing")
        self.assertNotIn("healthy", result.stderr)

    def test_pruning_warns_if_the_new_instance_is_not_healthy(self):
        checks = [{"type": "tcp", "fall": 1}]
        self.sync(self.node, "team", [entry("web-old")])
        result = self.sync(self.node, "team", [entry("web-new", "127.0.0.1:1", checks=checks)], created=1, deleted=1)
        self.assertIn("web: pruning, although no replacement is healthy", result.stderr)

    def test_pruning_warns_if_the_new_instance_is_not_up(self):
        self.sync(self.node, "team", [entry("web-old")])
        result = self.sync(self.node, "team", [entry("web-new", "10.0.0.2:80", status="STARTING")])
        self.assertIn("web: pruning, although no replacement is healthy", result.stderr)

    def test_pruning_warns_if_the_host_of_the_new_instance_is_drained(self):
        self.sync(self.node, "team", [entry("web-old")])
        self.succeed(self.node, "drain", "--host", "10.0.0.2")
        result = self.sync(self.node, "team", [entry("web-new", "10.0.0.2:80")])
        self.assertIn("web: pruning, although no replacement is healthy", result.stderr)

    def test_pruning_waits_for_an_instance_that_an_earlier_run_created(self):
        new = entry("web-new", Backend(self).http, checks=[{"type": "http", "rise": 6, "interval": "500ms"}])
        self.sync(self.node, "team", [entry("web-old")])
        self.apply(self.node, self.catalog([new]), "--managed-by", "team", created=1)
        self.sync(self.node, "team", [new], deleted=1, unchanged=1)
        self.assertEqual(instances(self.node)["web-new"]["status"], "UP")

    def test_pruning_waits_for_a_ttl_check_if_nothing_else_would_be_healthy(self):
        self.sync(self.node, "team", [entry("web-old")])
        with ThreadPoolExecutor(1) as pool:
            applied = pool.submit(self.sync, self.node, "team", [entry("web-new", "10.0.0.2:80", checks=[TTL_CHECK])])
            wait_for(lambda: self.node.instance("web-new"), "the replacement exists")
            # The command has read the service twice, or has gone on to prune.
            wait_for(lambda: applied.done() or requests(self.node, "ListInstances") > 2, "the command waits")
            self.assertEqual(self.node.addresses("web"), ["10.0.0.1"])
            self.node.call("PUT", "/api/v1/instances/web-new/checks/ttl", {})
            self.assertNotIn("healthy", applied.result().stderr)
        self.assertEqual(self.node.addresses("web"), ["10.0.0.2"])

    def test_an_undo_waits_until_the_restored_instance_is_healthy(self):
        checks = [{"type": "http", "rise": 4, "interval": "500ms"}]
        self.sync(self.node, "team", [entry("web-old", Backend(self).http, checks=checks)])
        self.undo(self.sync(self.node, "team", [entry("web-new")]))
        self.assertEqual(self.node.addresses("web"), ["127.0.0.1"])

    def test_a_new_id_for_a_drained_address(self):
        self.sync(self.node, "team", [entry("web-1")])
        self.succeed(self.node, "drain", "web/web-1")
        result = self.sync(self.node, "team", [entry("web-2")], (), "--dry-run")
        self.assertIn("the instance web-1 has the same address, and its drain does not cover this one", result.stderr)

    def test_the_id_of_another_service(self):
        self.apply(self.node, self.catalog([entry("pay-1", "10.0.0.9:80")]))
        path = self.catalog([entry("pay-1", service_name="db")])
        self.assert_fails(self.node, 1, path, naming=["pay 10.0.0.9:80", "choose another instance_id"])
        self.apply(self.node, path, "--take-over", changed=1)

    def test_a_listen_address(self):
        self.assert_fails(self.node, 2, self.catalog([entry("web-1", "0.0.0.0:80")]), naming=["listen address"])

    def test_a_policy_that_cannot_work(self):
        result = self.sync(self.node, "team", [entry("web-1")], [{"service": "web", "site_failover": ["nope"]}])
        self.assertRegex(result.stderr, "policy web: .*site")


class Servers(ApplyTest):
    def test_the_capacity_covers_all_requests_of_a_run(self):
        node = self.server("--namespace-capacity", 300)
        for flags in ((), ("--dry-run",)):
            self.assert_fails(node, 1, self.catalog(fleet(301)), *flags, naming=["301", "room for 300"])

    def test_a_run_without_room_shows_its_changes(self):
        node = self.server("--namespace-capacity", 1)
        result = self.assert_fails(node, 1, self.catalog(fleet(2)), "--output", "json")
        self.assertEqual(counts(result), {"created": 2})

    def test_an_instance_from_a_source_needs_room(self):
        path = self.file("instances: [{service_name: db, endpoint: '10.0.0.1:1'}]", "default.yaml")
        node = self.server("--catalog-files", path.parent, "--namespace-capacity", 1)
        wait_for(lambda: instances(node), "the file is loaded")
        self.assert_fails(node, 1, self.catalog([entry("web-1")]), path, "--take-over", naming=["2 more", "room for 1"])

    def test_a_policy_needs_room(self):
        node = self.server("--namespace-capacity", 1)
        self.succeed(node, "policy", "db", "--failover")
        path = self.catalog([entry("web-1")], [{"service": "web", "failover": True}])
        self.assert_fails(node, 1, path, naming=["1 more policies", "room for 0"])

    def test_the_policies_of_all_requests_need_room(self):
        rules = [{"service": f"web{number}", "failover": True} for number in range(301)]
        node = self.server("--namespace-capacity", 300)
        self.assert_fails(node, 1, self.catalog((), rules), naming=["301 more policies", "room for 300"])

    def test_the_memory_limit_covers_all_requests_of_a_run(self):
        node, large = self.server("--memory-limit", "64MiB"), {"tags": ["x" * 30_000]}
        self.assert_fails(node, 1, self.catalog(fleet(400, **large)), naming=["more bytes", "raise --memory-limit"])
        self.apply(node, self.catalog(fleet(90, **large)), created=90)

    def test_shared_tags_count_once(self):
        node = self.server("--memory-limit", "64MiB")
        self.apply(node, self.catalog(fleet(1_500, tags=[f"tag{n}" for n in range(20)])), "--dry-run", created=1_500)

    def test_an_isolated_node_warns(self):
        first, second = self.cluster(2)
        self.assertNotIn("cannot reach", self.sync(first, "team", [entry("web-1")]).stderr)
        second.kill()
        wait_for(lambda: "cannot reach 1" in self.sync(first, "team", [entry("web-1")]).stderr, "the apply warns", 60)

    def test_a_node_that_has_lost_etcd_does_not_report_a_match(self):
        url = start_store(self, "etcd")[-1]
        link = Link(SimpleNamespace(http=url.removeprefix("http://")))
        self.addCleanup(link.close)
        node = self.server("--store", "etcd", "--store-address", f"http://{link.http}")
        self.sync(node, "team", [entry("web-1")])
        link.is_cut = True
        response = node.request("POST", "/api/v1/apply?managed_by=team&dry_run=true", {"instances": [entry("web-1")]})
        self.assertEqual(response[0], 503)

    def test_a_bare_zone_retains_its_region(self):
        node = self.server("--locality", "us/a")
        self.sync(node, "team", [entry("web-1", locality="eu/b")])
        self.sync(node, "team", [entry("web-1", locality="b"), entry("web-2", locality="b")], created=1, unchanged=1)
        self.assertEqual([each["locality"] for each in instances(node).values()], ["eu/b", "us/b"])

    def test_taking_over_from_a_source_cannot_be_undone(self):
        path = self.file("instances: [{service_name: db, endpoint: '10.0.0.1:1'}]", "default.yaml")
        node = self.server("--catalog-files", path.parent)
        wait_for(lambda: instances(node), "the file is loaded")
        result = run(node, "apply", path, "--take-over", "--dry-run")
        self.assertIn("an undo will not return it to the files source", result.stderr)
