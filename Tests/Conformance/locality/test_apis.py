"""How each API sets and shows localities and their policy."""

from changes.support import ChangeTest, eureka_instance, events, history, output, page, run
from servers import wait_for
from zones import NETWORKS, add, fill, zones_for

JSON = {"Accept": "application/json"}


def localities(node, service):
    return [instance.get("locality") for instance in node.call("GET", f"/api/v1/services/{service}")["instances"]]


class Instances(ChangeTest):
    def setUp(self):
        self.node = self.server(*NETWORKS, "--locality", "eu/a", node="n1")

    def test_add_set_and_undo(self):
        node = self.node
        output(node, "add", "web", "10.1.0.1:80", "--id", "w", "--locality", "B", "--metadata", '{"zone":"c"}')
        self.assertEqual(output(node, "set", "web/w", "--weight", 0)["locality"], "eu/b")
        changed = output(node, "set", "web/w", "--locality", "us/d")
        self.assertEqual((changed["locality"], changed["zero_weight"]), ("us/d", True))
        self.assertEqual(output(node, "set", "web/w", "--locality", "")["locality"], "eu/c")
        self.assertEqual(events(history(node))[-1], "web/w updated: locality us/d → eu/c")
        node.call("POST", f"/api/v1/history/{history(node)[0]['id']}/undo")
        self.assertEqual(localities(node, "web"), ["us/d"])
        for text in ("a/b/c", "/a", "a b", "x" * 64):
            self.assertIn("expected REGION/ZONE", run(node, "set", "web/w", "--locality", text).stderr)

    def test_metadata_that_is_no_zone_is_accepted(self):
        for number, metadata in enumerate(({"zone": "Rack 1"}, {"zone": 1}, ["zone"], {"x": {"zone": "a"}})):
            add(self.node, 9, number, metadata=metadata)
        self.assertEqual(localities(self.node, "web"), [None] * 4)

    def test_consul(self):
        node, locality = self.node, {"Region": "us", "Zone": "c"}
        service = {"Name": "web", "Address": "10.3.0.1", "Meta": {"k": "v"}, "Check": {"TTL": "1h"}}
        node.call("PUT", "/v1/agent/service/register", {**service, "Locality": locality})
        node.call("PUT", "/v1/agent/check/pass/service:web")
        shown = node.call("GET", "/v1/health/service/web?filter=Service.Locality.Zone==c")[0]["Service"]
        self.assertEqual((shown["Locality"], shown["Meta"]), (locality, {"k": "v"}))
        node.call("PATCH", "/api/v1/instances/n1:web", {"locality": "b"})
        self.assertEqual(node.call("GET", "/v1/agent/service/web")["Locality"], {"Region": "eu", "Zone": "b"})
        node.call("PUT", "/v1/agent/service/register", {**service, "Meta": {"zone": "a"}})
        self.assertEqual(localities(node, "web"), ["eu/a"])
        body = {"Node": "x", "Address": "10.3.0.2", "Locality": locality, "Service": {"Service": "db"}}
        node.call("PUT", "/v1/catalog/register", body)
        node.call("PUT", "/v1/catalog/register", {**body, "Service": {"Service": "mq", "Meta": {"zone": "d"}}})
        self.assertEqual(localities(node, "mq"), ["us/d"])
        add(node, 3, service="db")
        self.assertEqual([row["ServiceLocality"] for row in node.call("GET", "/v1/catalog/service/db")], [locality] * 2)
        self.assertEqual(node.call("GET", "/v1/catalog/node/x")["Node"]["Locality"], locality)
        status, _ = node.request("PUT", "/v1/agent/service/register", {**service, "Locality": {"Zone": "a/b"}})
        self.assertEqual(status, 400)
        mirror = self.server("--catalog-consul", f"http://{node.http}")
        wait_for(lambda: zones_for(mirror, 1, "c._zone.db") == {3}, "the mirror has the locality")

    def test_eureka(self):
        node, body = self.node, eureka_instance("SHOP")
        metadata = {"availability-zone": "b", "instance-id": "e1"}
        body["instance"]["dataCenterInfo"] = {"name": "Amazon", "metadata": metadata}
        node.call("POST", "/eureka/apps/SHOP", body)
        self.assertEqual(localities(node, "SHOP"), ["eu/b"])
        node.call("PUT", "/eureka/apps/SHOP/e1/metadata?zone=a")
        self.assertEqual(localities(node, "SHOP"), ["eu/a"])
        self.assertNotIn("_locality", str(node.call("GET", "/eureka/apps/SHOP", None, JSON)))
        add(node, 3)
        shown = node.call("GET", "/eureka/apps/WEB", None, JSON)["application"]["instance"]
        self.assertEqual(shown[0]["metadata"], {"zone": "c"})

    def test_an_instance_that_is_written_back_follows_its_metadata(self):
        node, catalog = self.node, {"Node": "x", "Address": "10.3.0.1"}
        ids = [add(node, 9, metadata={"zone": "a"}), add(node, 1, metadata={"zone": "a"})]
        service = {"Service": "db", "Meta": {"zone": "a"}}
        node.call("PUT", "/v1/catalog/register", {**catalog, "Locality": {"Region": "us"}, "Service": service})
        for zone in "abbc":
            for id_ in ids:
                node.call("PUT", f"/api/v1/instances/{id_}", {**node.instance(id_), "metadata": {"zone": zone}})
            service = {**node.call("GET", "/v1/health/service/db")[0]["Service"], "Meta": {"zone": zone}}
            node.call("PUT", "/v1/catalog/register", {**catalog, "Service": service})
            self.assertEqual(localities(node, "web") + localities(node, "db"), ["eu/a", f"eu/{zone}", f"us/{zone}"])

    def test_a_metadata_update_through_eureka_replaces_an_explicit_zone(self):
        self.node.call("POST", "/eureka/apps/SHOP", eureka_instance("SHOP"))
        output(self.node, "set", "SHOP/SHOP:e1", "--locality", "us/c")
        for query, expected in [("team=a", "us/c"), ("zone=d", "us/d")]:
            self.node.call("PUT", f"/eureka/apps/SHOP/e1/metadata?{query}")
            self.assertEqual(localities(self.node, "SHOP"), [expected])

    def test_an_invalid_locality_in_a_catalog_file_is_a_warning(self):
        folder, values = self.directory(), ["Rack 1", "{zone: a}", "null", "''", "7"]
        entry = "- {service_name: web, endpoint: {value: '10.3.0.%d:80'}, locality: %s}\n"
        (folder / "default.yaml").write_text("instances:\n" + "".join(entry % pair for pair in enumerate(values)))
        source = self.server("--catalog-files", folder)
        wait_for(lambda: source.addresses("web"), "the file is read")
        self.assertCountEqual(localities(source, "web"), [None] * 4 + ["7"])
        warnings = [line for line in source.log().splitlines() if "locality:" in line]
        self.assertEqual(len(warnings), 2, warnings)
        self.assertRegex(warnings[0], "default.yaml:2:57: locality: .*Rack 1.* ignored; expected REGION/ZONE")

    def test_a_catalog_file_and_its_export(self):
        folder = self.directory()
        entry = "{service_name: web, endpoint: {type: tcp, value: '10.3.0.1:80'}, locality: c}"
        (folder / "default.yaml").write_text(f"instances: [{entry}]")
        source = self.server("--catalog-files", folder, "--locality", "us/d")
        wait_for(lambda: source.addresses("web"), "the file is read")
        export = self.directory() / "export"
        export.write_text(run(source, "export", "--sources").stdout)
        output(self.node, "import", export)
        self.assertEqual(localities(source, "web") + localities(self.node, "web"), ["us/c"] * 2)

    def test_lists_select_as_dns_does(self):
        node = self.node
        fill(node)
        add(node, 1, 2, status="STARTING")

        def listed(path):
            return [instance["id"] for instance in node.call("GET", f"/api/v1/{path}")["instances"]]

        self.assertEqual(listed("services/web?locality=eu%2Fa"), ["web-1-1"])
        self.assertEqual(listed("services/web?locality=c"), ["web-3-1"])
        self.assertEqual(listed("services/web?locality=x"), ["web-1-1", "web-2-1"])
        node.table("policy", "web", "--min-local", "60")
        self.assertEqual(listed("services/web?locality=eu%2Fa"), ["web-1-1", "web-2-1"])
        self.assertEqual(listed("instances?service_name=web&tags=v1&locality=a"), ["web-1-1"])
        self.assertEqual((zones_for(node, 3, "a._zone.web"), zones_for(node, 3, "a._zone.web.v1")), ({1, 2}, {1}))
        add(node, 2, service="db")
        self.assertEqual(listed("instances?locality=c"), ["db-2-1", "web-3-1"])
        self.assertEqual(listed("instances?locality=c&id=web-2-1"), [])
        self.assertEqual(node.request("GET", "/api/v1/instances?locality=a/b/c")[0], 400)

    def test_the_service_page_groups_by_zone(self):
        fill(self.node, prefer_local=True)
        add(self.node, 9)
        add(self.node, 1, 2)
        self.node.table("drain", "web/web-2-1")
        self.assertRegex(
            page(self.node, "/ui/service?name=web"),
            "eu/a 2 of 2 .* the zone eu/a. web-1-1 .*50% share.* web-1-2 .* eu/b 0 of 1 .* the region eu. web-2-1 "
            ".* us/c .* web-3-1 .*100% share.* No locality web-9-1",
        )


class Policies(ChangeTest):
    def test_every_store_changes_and_deletes_all_options(self):
        for store in ("gossip", "etcd", "redis"):
            first, second = self.pair(store, *NETWORKS)
            fill(first)
            both = {"failover": True, "prefer_local": True, "min_local": 50}
            for policy in (both, {"prefer_local": True}, {"weighted": True}, {}, both):
                first.call("PUT", "/api/v1/policies/web", policy)
                listed = {"policies": [{"service": "web", **policy}]}
                wait_for(lambda n=second, p=listed: n.call("GET", "/api/v1/policies") == p, f"{store} has {policy}")
            wait_for(lambda n=second: zones_for(n, 2) == {2}, "the policy applies")
            output(second, "policy", "web", "--delete")
            wait_for(lambda n=first: output(n, "policy") == [], "the policy is deleted")

    def test_history_undo_and_restore(self):
        node, other, file = self.server(*NETWORKS), self.server(*NETWORKS), self.directory() / "backup"
        fill(node, failover=True, prefer_local=True, min_local=50)
        policy = output(node, "policy")
        output(node, "policy", "web", "--delete")
        self.assertIn("web locality policy deleted: prefer_local, min_local 50", events(history(node)))
        node.call("POST", f"/api/v1/history/{history(node)[0]['id']}/undo")
        self.assertEqual(run(node, "backup", file).returncode, 0)
        output(other, "policy", "db", "--prefer-local", "--weighted")
        output(other, "restore", file, "--prune", "--yes")
        self.assertEqual((output(other, "policy"), zones_for(other, 3)), (policy, {3}))

    def test_a_scoped_token_sets_only_its_own_policy(self):
        node, headers = self.tenants("--namespace-capacity", 2)
        scoped, body = headers("default", "--service", "web"), {"prefer_local": True, "failover": True}
        for service, token, status in [
            ("web", scoped, 200),
            ("web+locality", scoped, 403),
            ("db", headers("default"), 200),
            ("third", headers("default"), 403),
        ]:
            self.assertEqual(node.request("PUT", f"/api/v1/policies/{service}", body, token)[0], status, service)
