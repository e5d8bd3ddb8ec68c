"""What Consul and Eureka clients rely on: many tags, mirrored services, node addresses and logged rejections."""

import base64
import json

from servers import enter_private_network, wait_for
from support import IntegrationTest

REGISTER = "/v1/agent/service/register"
JSON = {"Accept": "application/json"}


def setUpModule():
    enter_private_network()


def eureka(app, **fields):
    return {"instance": {"instanceId": "i1", "app": app, "hostName": "h", "ipAddr": "10.0.0.7", **fields}}


def addresses(node, name):
    return [".".join(map(str, record[4])) for record in node.query(name, "A")["an"]]


class Tags(IntegrationTest):
    def test_tags_are_limited_only_by_size(self):
        for store in ((), self.etcd_store()):
            node = self.server(*store)
            # The second set replaces the first, as when Nomad promotes a canary.
            for stem, count in (("canary", 70), ("live", 70), ("t", 2500)):
                tags = [f"{stem}{number}" for number in range(count)]
                node.call("PUT", REGISTER, {"Name": "web", "Address": "10.0.0.1", "Tags": tags})
                self.assertEqual(node.call("GET", "/v1/health/service/web")[0]["Service"]["Tags"], tags)
                self.assertEqual(node.addresses(f"web.{tags[-1]}"), ["10.0.0.1"])
            self.assertEqual(node.addresses("web.live0"), [])
            status, text = node.request("PUT", REGISTER, {"Name": "web", "Tags": tags + tags})
            self.assertEqual(status, 400, text)
            node.call("PUT", "/v1/agent/service/deregister/web")
            self.assertEqual(node.addresses("web.t0"), [])


class Mirror(IntegrationTest):
    def setUp(self):
        self.source = self.server(node="origin")
        flags = ("--consul-domain", "consul", "--catalog-consul", f"http://{self.source.http}")
        self.mirror = self.server(*flags, node="shared")

    def register(self, node, node_status="passing", status="passing", address="10.0.0.9", output="ok"):
        service = {"Service": "db", "ID": "db1", "Port": 5432, "Weights": {"Passing": 9, "Warning": 3}}
        service["TaggedAddresses"] = {"grpc": {"Address": "grpc://10.0.0.9:9001", "Port": 9001}}
        own = {"CheckID": "ping", "Name": "Ping", "Status": status, "ServiceID": "db1", "Output": output}
        checks = [{"CheckID": "disk", "Name": "Disk", "Status": node_status}, own]
        body = {"Node": node, "Address": address, "NodeMeta": {"rack": "r1"}, "Service": service, "Checks": checks}
        self.source.call("PUT", "/v1/catalog/register", body)

    def assert_same(self, *paths):
        def read(node, path):
            def without_local_fields(fields):
                local = ("CreateIndex", "ModifyIndex", "regdns-mirror")
                return {name: value for name, value in fields.items() if name not in local}

            return json.loads(json.dumps(node.call("GET", f"/v1/{path}")), object_hook=without_local_fields)

        for path in paths:
            wait_for(lambda path=path: read(self.mirror, path) == read(self.source, path), f"{path} is mirrored")

    def test_a_service_retains_its_node_checks_weights_and_addresses(self):
        paths = ("health/service/db", "health/service/db?passing", "health/checks/db", "health/node/db.east")
        paths += ("catalog/service/db?node-meta=rack:r1", "catalog/node/db.east", "health/state/critical")
        for statuses in (("passing", "warning"), ("critical", "passing"), ("passing", "critical")):
            self.register("db.east", *statuses)
            self.assert_same(*paths)
        self.register("db.east", address="10.0.0.10")
        self.assert_same(*paths)
        for name in ("db.east.node.consul", "db.service.consul"):
            self.assertEqual(addresses(self.mirror, name), ["10.0.0.10"])
        self.source.call("PUT", "/v1/catalog/deregister", {"Node": "db.east"})
        wait_for(lambda: addresses(self.mirror, "db.east.node.consul") == [], "the node is removed")

    def test_a_local_node_of_the_same_name_changes_neither_address_nor_health(self):
        self.register("shared")
        self.assert_same("health/service/db")
        self.assertEqual(addresses(self.mirror, "db.service.consul"), ["10.0.0.9"])
        self.register("shared", node_status="critical")
        wait_for(lambda: self.mirror.call("GET", "/v1/health/state/critical"), "the service has a critical check")
        self.assertEqual(self.mirror.call("GET", "/v1/health/service/db?passing"), [])

    def test_long_outputs_of_node_checks_are_shortened(self):
        checks = [{"CheckID": f"c{number}", "Status": "passing", "Output": "x" * 4000} for number in range(20)]
        for check in checks:
            self.source.call("PUT", "/v1/catalog/register", {"Node": "n", "Address": "10.0.0.9", "Check": check})
        self.register("n")
        instances = wait_for(lambda: self.mirror.call("GET", "/v1/health/service/db"), "the service is mirrored")
        self.assertEqual(len(instances[0]["Checks"]), 22)


class NodeAddress(IntegrationTest):
    def test_a_service_without_an_address_gets_one_that_other_machines_reach(self):
        for flags, address in (
            (("--gossip", "10.77.0.2:0"), "10.77.0.2"),
            (("--gossip", "0.0.0.0:0"), "10.77.0.1"),
            (("--gossip", "10.77.0.2:0", "--http", "0.0.0.0:0", "--insecure"), "10.77.0.2"),
            (("--gossip", "10.77.0.2:0", "--http", "10.77.0.3:0", "--insecure"), "10.77.0.3"),
            (("--advertise", "10.77.0.4:0"), "10.77.0.4"),
            ((*self.etcd_store(), "--dns", "10.77.0.2:0"), "10.77.0.2"),
        ):
            with self.subTest(flags):
                node = self.server("--consul-domain", "consul", *flags, node="n1")
                node.http = node.http.replace("0.0.0.0", "127.0.0.1")
                node.call("PUT", REGISTER, {"Name": "web"})
                for name in ("web.skydns.local", "web.service.consul", "n1.node.consul"):
                    self.assertEqual(addresses(node, name), [address], name)
                node.kill()


class OneNode(IntegrationTest):
    def setUp(self):
        self.node = self.server("--log-format", "json", "--etcd", "127.0.0.1:0")

    def test_https_is_visible_through_the_other_api(self):
        node = self.node
        node.call("POST", "/eureka/apps/PAY", eureka("PAY", securePort={"$": 8443, "@enabled": "true"}))
        self.assertEqual(node.call("GET", "/v1/catalog/service/pay")[0]["ServiceMeta"], {"secure": "true"})
        for fields, enabled in (
            ({"Meta": {"secure": "True"}}, "true"),
            ({"Tags": ["secure=true"]}, "true"),
            ({}, "false"),
        ):
            node.call("PUT", REGISTER, {"Name": "bank", "Port": 8443, **fields})
            instance = node.call("GET", "/eureka/apps/BANK", headers=JSON)["application"]["instance"][0]
            self.assertEqual(instance["securePort"], {"$": 8443, "@enabled": enabled})

    def test_java_clients_can_read_every_data_center(self):
        for given, shown in (
            ({"name": "MyOwn", "metadata": {"rack": "r1"}}, {"name": "MyOwn"}),
            ({"name": "SoftLayer", "metadata": {"getId": "7"}}, {"name": "MyOwn"}),
            ({"name": "amazon", "metadata": {"@class": "x", "n": 1}}, {"name": "Amazon", "metadata": {"n": "1"}}),
        ):
            self.node.call("POST", "/eureka/apps/A", eureka("A", dataCenterInfo=given))
            center = self.node.call("GET", "/eureka/apps/A/i1", headers=JSON)["instance"]["dataCenterInfo"]
            self.assertEqual(center, {"@class": center["@class"], **shown})

    def test_a_query_for_a_peer_is_rejected(self):
        for path in ("health/service/db?peer=west", "catalog/nodes?peer=west", "catalog/services?sameness-group=g"):
            status, text = self.node.request("GET", f"/v1/{path}")
            self.assertEqual((status, text.split(":")[0]), (400, "Cluster peering is not supported"))
        self.node.call("GET", "/v1/health/service/db?peer=")

    def rejections(self):
        lines = [json.loads(line) for line in self.node.log().split("\n")[:-1]]
        return [line for line in lines if line["msg"] == "registration rejected"]

    def test_etcd_registrations_without_credentials_are_logged(self):
        node = self.node = self.server("--log-format", "json", "--etcd", "127.0.0.1:0", "--auth", "trusted")
        node.http, keys = node.etcd, [f"/skydns/local/skydns/web/x{number}" for number in range(3)]
        put, other = ({"key": base64.b64encode(key.encode()).decode()} for key in keys[1:])
        node.request("PUT", "/v2/keys/other?value=1")
        node.request("PUT", f"/v2/keys{keys[0]}?value=1")
        node.request("POST", "/v3/kv/range", put)
        node.request("POST", "/v3/kv/put", put)
        node.request("POST", "/v3/kv/txn", {"success": [{"request_put": other}]})
        wait_for(lambda: len(self.rejections()) >= len(keys), "the rejections are logged")
        self.assertCountEqual([line["key"] for line in self.rejections()], keys)
        self.assertNotIn("{", "".join(line["reason"] for line in self.rejections()))

    def test_rejected_registrations_are_logged_with_a_rate_limit(self):
        node, key = self.node, "/skydns/local/skydns/" + "k" * 600
        for number in range(30):
            node.request("PUT", REGISTER, {"name": "retrying", "Port": -1})
            node.request("POST", "/api/v1/instances", {"service_name": f"s{number}"})
        node.request("PUT", REGISTER, {"Name": "orders", "Check": {"Args": ["/bin/true"], "Interval": "10s"}})
        node.request("PUT", "/v1/catalog/register", {"Service": {"Service": "ledger"}})
        node.request("POST", "/eureka/apps/SHOP", eureka("SHOP", hostName=""))
        node.request("PUT", f"/v2/keys{key}?value=1")
        node.request("PUT", f"/v2/keys/other{key}?value=1")
        node.http = node.etcd
        node.request("POST", "/v3/kv/put", {"key": base64.b64encode(key.encode()).decode()})
        wanted = [("ConsulAgentRegister", "retrying"), ("ConsulAgentRegister", "orders"), ("EurekaRegister", "SHOP")]
        wanted += [("ConsulCatalogRegister", "ledger"), ("EtcdSet", key[:400]), ("EtcdPut", key[:400])]
        wanted += [("Register", f"s{number}") for number in range(10)]
        wait_for(lambda: len(self.rejections()) >= len(wanted), "the rejections are logged")
        lines = self.rejections()
        self.assertCountEqual([(line["method"], line.get("service") or line["key"]) for line in lines], wanted)
        orders = next(line for line in lines if line.get("service") == "orders")
        self.assertEqual((orders["level"], orders["suppressed"]), ("warning", "29"))
        self.assertIn("script", orders["reason"].lower())
