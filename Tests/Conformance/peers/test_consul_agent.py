"""Compares the agent's service and check endpoints, and the catalog's writes, with those of a real Consul."""

import json
import tempfile
import threading
import time
from pathlib import Path

from differential import DifferentialTest, send
from servers import enter_private_network

SERVICE, CHECK, CATALOG = "/v1/agent/service/register", "/v1/agent/check/register", "/v1/catalog/register"
NODE = {"Node": "ext", "Address": "10.1.0.9"}
CLOSED_PORT = {"TCP": "127.0.0.1:1", "Interval": "1h"}
UNKNOWN_ID = ("status", "body", "header.Content-Type")

# Harmless differences of this area.
AGENT_DIFFERENCES = (
    # Later versions of Consul have these fields too.
    "body*.Interval",
    "body*.Timeout",
    "body*.Datacenter",
    # The value is opaque.
    "body.ContentHash",
    # Consul 1.7 omits an empty map, or sends null.
    "body*.ServiceTaggedAddresses",
    "body*.Meta",
    "body*.NodeMeta",
)
# Consul does not show the definition of an agent's check.
DEFINITION = "body*.Definition.*"
# regdns shows the reason for maintenance in Output as well as in Notes.
MAINTENANCE = (DEFINITION, "body*_maintenance*.Output")
# In agent/health/service, Consul 1.7 has no Type, and null for empty tags.
AGENT_HEALTH = (DEFINITION, "body*Checks.*.Type", "body*Checks.*.ServiceTags")
# regdns derives an ID and tagged addresses for a node that has none.
EXTERNAL_NODE = ("body.?.ID", "body.?.TaggedAddresses", "body.Node.ID", "body.Node.TaggedAddresses")


def setUpModule():
    enter_private_network()


class AgentTest(DifferentialTest):
    def read(self, path, *arguments, differs=(), **options):
        return self.get(path, *arguments, differs=(*AGENT_DIFFERENCES, *differs), **options)

    def write(self, path, body=None):
        # An empty response of regdns has a content type.
        response = self.put(path, body, differs="header.Content-Type")
        self.assertEqual(response.status.regdns, 200, response.regdns)

    def checks(self, differs=(DEFINITION,)):
        return self.read("/v1/agent/checks", differs=differs).regdns

    def rejected(self, path, body=None, method="PUT", prefix=None):
        """Both reject the request with the same status. regdns may add details to Consul's message or to `prefix`."""
        response = self.request(method, path, body=body, differs=("body", "header.Content-Type"))
        self.assertGreaterEqual(response.status.regdns, 400)
        self.assertTrue(response.consul.startswith(prefix or ""), response.consul)
        self.assertTrue(response.regdns.startswith(prefix or response.consul), response)


class ServiceTest(AgentTest):
    def test_defaults(self):
        self.write(SERVICE, {"Name": "web"})
        self.read("/v1/agent/services")
        self.read("/v1/agent/service/web")

    def test_all_fields(self):
        service = {"ID": "a:1/b", "Name": "web", "Tags": ["x", "", "x"], "Address": "web.example", "Port": 80}
        more = {"Meta": {"a_B-1": "ü"}, "Weights": {"Passing": 9, "Warning": 2}, "EnableTagOverride": True}
        self.write(SERVICE, {**service, **more})
        self.assertEqual(self.read("/v1/agent/service/a:1/b").regdns["Meta"], more["Meta"])

    def test_snake_case(self):
        check = {"ttl": "1m", "deregister_critical_service_after": "5m", "tls_skip_verify": True}
        addresses = {"wan": {"address": "10.1.0.2", "port": 1}}
        self.write(SERVICE, {"name": "web", "enable_tag_override": True, "tagged_addresses": addresses, "check": check})
        self.read("/v1/agent/services")
        self.checks()

    def test_zero_values(self):
        check = {"TTL": "1m", "HTTP": "", "Header": None, "Args": None, "Shell": "", "AliasNode": "", "Status": ""}
        proxy = {"Kind": "", "Proxy": {"MeshGateway": {}, "Expose": {}}, "Connect": {"Native": False}}
        self.write(SERVICE, {"Name": "web", "Tags": None, "Weights": None, "Check": check, "Checks": None, **proxy})
        self.checks()

    def test_empty_check(self):
        for check in (None, {}, {"TTL": "0s"}, {"HTTP": "", "TLSSkipVerify": False}):
            self.write(SERVICE, {"Name": "web", "Check": check})
        self.assertEqual(self.checks(), {})

    def test_ip_address_becomes_tagged_addresses(self):
        self.write(SERVICE, {"Name": "four", "Address": "10.1.0.1", "Port": 80})
        self.write(SERVICE, {"Name": "six", "Address": "fd00::1", "TaggedAddresses": {"wan_ipv6": {"Address": "::2"}}})
        self.read("/v1/agent/services")

    def test_tagged_address_of_wrong_family(self):
        for tag, address in (("lan_ipv4", "::1"), ("lan_ipv6", "10.1.0.1"), ("wan_ipv4", "web.example")):
            self.rejected(SERVICE, {"Name": "web", "TaggedAddresses": {tag: {"Address": address}}})

    def test_registering_again_replaces_fields(self):
        self.write(SERVICE, {"ID": "a", "Name": "web", "Tags": ["x"], "Port": 1})
        self.write(SERVICE, {"ID": "a", "Name": "other"})
        self.read("/v1/agent/services")

    def test_missing_name(self):
        for body in ("null", {}, {"ID": "a"}, {"Name": ""}):
            self.rejected(SERVICE, body)

    def test_malformed_body(self):
        self.rejected(SERVICE, "")
        wrong_types = ({"Port": "80"}, {"Tags": "a"}, {"Meta": {"a": 1}}, {"TaggedAddresses": {"lan": "10.1.0.1"}})
        for body in ("{x", "[]", {"Check": {"TTL": "soon"}}, *wrong_types):
            named = {"Name": "web", **body} if isinstance(body, dict) else body
            self.rejected(SERVICE, named, prefix="Request decode failed: ")

    def test_unknown_fields(self):
        for fields in ({"Prot": 80}, {"Check": {"TTL": "1m", "Every": "1s"}}, {"Weights": {"Passing": 1, "Bad": 1}}):
            self.rejected(SERVICE, {"Name": "web", **fields})
        self.read("/v1/agent/services")

    def test_unspecified_address(self):
        for address in ("0.0.0.0", "::", "[::]"):
            self.rejected(SERVICE, {"Name": "web", "Address": address})

    def test_weights(self):
        for weights in ({}, {"Warning": 1}, {"Passing": 1, "Warning": -1}, {"Passing": 65536}):
            self.rejected(SERVICE, {"Name": "web", "Weights": weights})
        self.write(SERVICE, {"Name": "web", "Weights": {"Passing": 65535}})
        self.read("/v1/agent/service/web")

    def test_meta_rules(self):
        many = {f"k{number}": "" for number in range(65)}
        for meta in ({"a.b": "1"}, {"": "1"}, {"consul-a": "1"}, {"k" * 129: "1"}, {"k": "v" * 513}, many):
            self.rejected(SERVICE, {"Name": "web", "Meta": meta})
        self.write(SERVICE, {"Name": "web", "Meta": {"k" * 128: "v" * 512}})

    def test_unknown_service(self):
        self.rejected("/v1/agent/service/none", method="GET")
        # Later versions of Consul respond with 404 too.
        self.assertEqual(self.put("/v1/agent/service/deregister/none", differs=UNKNOWN_ID).status.regdns, 404)

    def test_deregistration_removes_checks(self):
        self.write(SERVICE, {"Name": "web", "Check": {"TTL": "1m"}})
        self.write(CHECK, {"Name": "more", "ServiceID": "web", "TTL": "1m"})
        self.write("/v1/agent/service/deregister/web")
        self.assertEqual(self.checks(), {})

    def test_content_hash(self):
        def hashes():
            response = self.read("/v1/agent/service/web")
            self.assertEqual(response["ContentHash"], response.headers["X-Consul-ContentHash"])
            return response["ContentHash"]

        self.write(SERVICE, {"Name": "web", "Check": {"TTL": "1m"}})
        first = hashes()
        self.write("/v1/agent/check/pass/service:web")
        self.assertEqual(hashes(), first)
        self.write(SERVICE, {"Name": "web", "Port": 1})
        self.assertNotEqual(hashes().regdns, first.regdns)

    def test_blocking_on_the_hash(self):
        self.write(SERVICE, {"Name": "web"})
        for server in (self.consul, self.regdns):
            path = "/v1/agent/service/web?hash=" + send(server.http, "GET", "/v1/agent/service/web")[2]["ContentHash"]
            start = time.monotonic()
            self.assertEqual(send(server.http, "GET", path + "&wait=300ms")[2]["Port"], 0)
            self.assertGreaterEqual(time.monotonic() - start, 0.3)
            threading.Timer(0.2, send, (server.http, "PUT", SERVICE, {"Name": "web", "Port": 1})).start()
            self.assertEqual(send(server.http, "GET", path + "&wait=20s")[2]["Port"], 1)
        self.read("/v1/agent/service/web?hash=outdated&wait=1m")

    def test_filters(self):
        self.write(SERVICE, {"Name": "a", "Tags": ["x"], "Check": {"TTL": "1m"}})
        self.write(SERVICE, {"Name": "b", "Check": {"TTL": "1m", "Status": "passing"}})
        self.read("/v1/agent/services?filter=x+in+Tags")
        self.read("/v1/agent/checks?filter=Status==passing", differs=[DEFINITION])


class CheckTest(AgentTest):
    def test_default_ids_and_names(self):
        self.write(SERVICE, {"Name": "one", "Checks": [{"TTL": "1m"}]})
        self.write(SERVICE, {"ID": "x", "Name": "two", "Check": {"TTL": "1m", "Name": "n"}, "Checks": [{"TTL": "1m"}]})
        self.write(SERVICE, {"Name": "own", "Tags": ["t"], "Check": {"TTL": "1m", "CheckID": "c", "Notes": "note"}})
        self.checks()

    def test_types(self):
        probes = [CLOSED_PORT, *({kind: target, "Interval": "1h"} for kind, target in self.TARGETS)]
        self.write(SERVICE, {"Name": "web", "Checks": probes})
        # regdns probes a new check immediately.
        self.checks(differs=(DEFINITION, "body.*.Output"))

    TARGETS = (("HTTP", "http://127.0.0.1:1/"), ("GRPC", "127.0.0.1:1/name"))

    def test_invalid_definitions(self):
        for check in (
            {"Name": "c"},
            {"Interval": "1m"},
            {"TCP": "127.0.0.1:1"},
            {"TCP": "127.0.0.1:1", "TTL": "1m"},
            {**CLOSED_PORT, "TTL": "1m"},
            {"TTL": "1m", "OutputMaxSize": -1},
        ):
            self.rejected(SERVICE, {"Name": "web", "Check": check})
            self.rejected(CHECK, {"Name": "c", **check})
        self.rejected(SERVICE, {"Name": "web", "Checks": [{}]})

    def test_invalid_status(self):
        for status in ("ok", "PASSING", "maintenance"):
            self.rejected(SERVICE, {"Name": "web", "Check": {"TTL": "1m", "Status": status}})
            self.rejected(CHECK, {"Name": "c", "TTL": "1m", "Status": status})

    def test_node_check(self):
        self.rejected(CHECK, {"ID": "c", "TTL": "1m"})
        self.write(CHECK, {"Name": "disk space", "TTL": 60_000_000_000})
        self.write(CHECK, {"ID": "c", "Name": "memory", "TTL": "1m", "Status": "warning"})
        self.checks()
        self.write("/v1/agent/check/deregister/disk%20space")
        self.checks()

    def test_check_of_unknown_service(self):
        # Later versions of Consul respond with 404 too.
        response = self.put(CHECK, {"Name": "c", "TTL": "1m", "ServiceID": "none"}, differs=UNKNOWN_ID)
        self.assertTrue(response.regdns.startswith(response.consul))

    def test_heartbeats(self):
        self.write(CHECK, {"Name": "c", "TTL": "1m"})
        for path in ("pass/c?note=a+b", "warn/c", "fail/c?note=%C3%BC"):
            self.write("/v1/agent/check/" + path)
            self.checks()

    def test_update(self):
        self.write(CHECK, {"Name": "c", "TTL": "1m"})
        for body in ("", {}, {"Status": "Passing"}, {"Status": "passing", "Note": "a"}):
            self.rejected("/v1/agent/check/update/c", body)
        self.write("/v1/agent/check/update/c", {"Status": "warning", "Output": "slow"})
        self.checks()

    def test_long_output(self):
        self.write(CHECK, {"Name": "default", "TTL": "1m"})
        self.write(CHECK, {"Name": "short", "TTL": "1m", "OutputMaxSize": 5})
        for check in ("default", "short"):
            self.write("/v1/agent/check/update/" + check, {"Status": "passing", "Output": "x" * 5000})
        self.checks()

    def test_heartbeat_for_a_probe(self):
        self.write(CHECK, {"Name": "c", **CLOSED_PORT})
        self.rejected("/v1/agent/check/pass/c")

    def test_expiry(self):
        self.write(CHECK, {"Name": "c", "TTL": "300ms"})
        self.write("/v1/agent/check/pass/c?note=fine")
        time.sleep(0.4)
        self.read("/v1/agent/checks", differs=[DEFINITION], settle=5)

    def test_registering_again_retains_the_status(self):
        self.write(SERVICE, {"Name": "web", "Check": {"TTL": "1m"}})
        self.write("/v1/agent/check/pass/service:web?note=fine")
        self.write(SERVICE, {"Name": "web", "Tags": ["new"], "Check": {"TTL": "2m", "Status": "warning"}})
        self.checks()

    def test_replace_existing_checks(self):
        self.write(SERVICE, {"Name": "web", "Checks": [{"TTL": "1m", "CheckID": name} for name in "ab"]})
        for query in ("", "?replace-existing-checks=false", "?replace-existing-checks"):
            self.write(SERVICE + query, {"Name": "web", "Check": {"TTL": "1m", "CheckID": "b"}})
            self.checks()

    def test_check_id_moves_to_another_service(self):
        for name in ("a", "b"):
            self.write(SERVICE, {"Name": name, "Check": {"TTL": "1m", "CheckID": "c", "Status": "passing"}})
        self.write("/v1/agent/check/warn/c")
        self.checks()
        self.read("/v1/agent/health/service/id/a")


class MaintenanceTest(AgentTest):
    def test_service(self):
        self.write(SERVICE, {"Name": "web"})
        for query in ("true", "false", "1&reason=upgrade", "true&reason=ignored", "0", "false"):
            self.write("/v1/agent/service/maintenance/web?enable=" + query)
            self.checks(MAINTENANCE)

    def test_node(self):
        for query in ("true", "false", "true&reason=new+disk", "false"):
            self.write("/v1/agent/maintenance?enable=" + query)
            self.checks(MAINTENANCE)

    def test_survives_registration(self):
        self.write(SERVICE, {"Name": "web"})
        self.write("/v1/agent/service/maintenance/web?enable=true")
        for query in ("", "?replace-existing-checks=true"):
            self.write(SERVICE + query, {"Name": "web"})
            self.checks(MAINTENANCE)

    def test_invalid_requests(self):
        self.write(SERVICE, {"Name": "web"})
        for path in ("web", "web?enable", "web?enable=yes", "?enable=true", "none?enable=true", "none?enable=false"):
            self.rejected("/v1/agent/service/maintenance/" + path)
        for query in ("", "?enable=yes"):
            self.rejected("/v1/agent/maintenance" + query)


class AgentHealthTest(AgentTest):
    def health(self, path, differs=(), **options):
        response = self.read("/v1/agent/health/service/" + path, differs=(*AGENT_HEALTH, *differs), **options)
        self.assertEqual(*(getattr(response.headers["X-Consul-Reason"], side) for side in ("consul", "regdns")))

    def test_each_status(self):
        self.write(SERVICE, {"ID": "a", "Name": "web", "Check": {"TTL": "1m"}})
        for word in ("pass", "warn", "fail"):
            self.write(f"/v1/agent/check/{word}/service:a")
            for path in ("id/a", "name/web", "id/a?format=text"):
                self.health(path)

    def test_maintenance_is_the_worst_status(self):
        for name in "ab":
            self.write(SERVICE, {"ID": name, "Name": "web", "Check": {"TTL": "1m", "Status": "warning"}})
        self.write("/v1/agent/service/maintenance/b?enable=true")
        self.health("name/web", headers={"Accept": "text/plain"})

    def test_node_check_applies(self):
        self.write(SERVICE, {"Name": "web"})
        self.write(CHECK, {"Name": "disk", "TTL": "1m", "Status": "warning"})
        self.health("id/web")

    def test_unknown_service(self):
        for path in ("id/none", "name/none", "name/none?format=text"):
            self.health(path)
        # Consul sends this text as a JSON string.
        self.health("id/none?format=text", differs=["header.Content-Type"])


class CatalogWriteTest(AgentTest):
    def node(self, name="ext"):
        self.read("/v1/catalog/node/" + name, differs=EXTERNAL_NODE)
        self.get("/v1/health/node/" + name, differs=("body.?.Interval", "body.?.Timeout"))

    def test_service_and_checks(self):
        checks = [{"CheckID": "unnamed"}, {"Name": "b", "ServiceID": "db", "Status": "passing", "Output": "fine"}]
        service = {"Service": "db", "Address": "10.1.0.8", "Weights": {"Passing": 0, "Warning": 0}}
        self.write(CATALOG, {**NODE, "Service": service, "Checks": checks[::-1]})
        self.read("/v1/catalog/service/db", differs=EXTERNAL_NODE)
        self.read("/v1/health/checks/db")

    def test_check_without_a_name(self):
        self.write(CATALOG, {**NODE, "Check": {"CheckID": "c"}})
        self.node()

    def test_definitions(self):
        http = {"HTTP": "http://10.1.0.9/", "Header": {"a": ["b"]}, "Method": "HEAD", "TLSSkipVerify": True}
        durations = {"Interval": "90s", "Timeout": 1_500_000_000, "DeregisterCriticalServiceAfter": "2h"}
        definitions = ({**http, **durations}, {"TCP": "10.1.0.9:1", "Interval": "500ms"}, {"TTL": "1m"}, {"TCP": "a:1"})
        checks = [{"Name": f"c{number}", "Definition": fields} for number, fields in enumerate(definitions)]
        self.write(CATALOG, {**NODE, "Checks": [*checks, {"Name": "typed", "Type": "custom"}]})
        self.node()

    def test_registering_what_was_read(self):
        check = {"Name": "c", "ServiceID": "db", "Definition": {"TCP": "10.1.0.9:1", "Interval": "1m"}}
        self.write(CATALOG, {**NODE, "Service": {"Service": "db"}, "Check": check})
        service = send(self.consul.http, "GET", "/v1/health/service/db")[2][0]
        check = {**service["Checks"][0], "Status": "passing"}
        self.write(CATALOG, {**NODE, "Service": service["Service"], "Check": check})
        self.node()

    def test_missing_fields(self):
        for body in ("", {}, {"Node": "ext"}, {"Address": "10.1.0.9"}, {**NODE, "Service": {"ID": "a"}}):
            self.rejected(CATALOG, body)
        for body in ("", {}):
            self.rejected("/v1/catalog/deregister", body)

    def test_invalid_fields(self):
        self.rejected(CATALOG, {**NODE, "Service": {"Service": "db", "Address": "0.0.0.0"}})
        self.rejected(CATALOG, {**NODE, "Check": {"Name": "c", "Node": "other"}})
        self.rejected(CATALOG, {**NODE, "ID": "1234"}, prefix="Bad node ID")
        self.rejected(CATALOG, {**NODE, "Datacenter": "dc9"})

    def test_unknown_fields(self):
        for fields in ({"Meta": {"a": "b"}}, {"Service": {"Name": "db"}}, {"Check": {"Name": "c", "TTL": "1m"}}):
            self.rejected(CATALOG, {**NODE, **fields})
        self.rejected("/v1/catalog/deregister", {"Node": "ext", "Service": "db"})

    def test_failed_registration_writes_nothing(self):
        self.rejected(CATALOG, {**NODE, "Service": {"Service": "db"}, "Check": {"Name": "c", "ServiceID": "none"}})
        self.node()

    def test_skip_node_update(self):
        self.write(CATALOG, NODE)
        self.write(CATALOG, {**NODE, "Address": "10.1.0.7", "SkipNodeUpdate": True, "Service": {"Service": "db"}})
        self.node()
        self.assertEqual(self.regdns.addresses("db"), [NODE["Address"]])

    def test_services_follow_the_node_address(self):
        self.write(CATALOG, {**NODE, "Service": {"Service": "db"}})
        self.write(CATALOG, {**NODE, "Address": "10.1.0.7"})
        self.read("/v1/catalog/service/db", differs=EXTERNAL_NODE)
        self.assertEqual(self.regdns.addresses("db"), ["10.1.0.7"])

    def test_node_names_ignore_case(self):
        for name in ("ext", "EXT"):
            self.write(CATALOG, {**NODE, "Node": name, "Service": {"Service": "db"}})
        # regdns retains the first spelling.
        self.read("/v1/catalog/service/db", differs=(*EXTERNAL_NODE, "body.0.Node"))
        self.write("/v1/catalog/deregister", {"Node": "Ext"})
        self.read("/v1/catalog/service/db")

    def test_deregistration(self):
        self.write(CATALOG, {**NODE, "Service": {"Service": "db"}, "Check": {"Name": "c"}})
        for fields in ({"ServiceID": "none"}, {"CheckID": "none"}, {"CheckID": "c"}, {"ServiceID": "db"}, {}, {}):
            self.write("/v1/catalog/deregister", {"Node": "ext", **fields})
            self.node()

    def test_acls_are_disabled(self):
        self.rejected("/v1/acl/token/self", method="GET")
        self.rejected("/v1/acl/bootstrap")


DEFINITIONS = {
    "service": {"name": "web", "port": 80, "check": {"id": "alive", "ttl": "1h", "status": "passing"}},
    "services": [
        {"id": "db1", "name": "db", "address": "10.1.0.1", "tags": ["a"], "weights": {"passing": 3}},
        {"name": "two", "enable_tag_override": True, "meta": {"k": "v"}, "checks": [{"ttl": "1h"}, {"ttl": "2h"}]},
    ],
    "check": {"name": "disk", "ttl": "1h", "notes": "of the node", "status": "passing"},
    "checks": [{"id": "extra", "name": "more", "service_id": "db1", "ttl": "1h"}],
    "node_meta": {"rack": "r1"},
}


class DefinitionFileTest(AgentTest):
    """Consul reads the definitions from its own configuration file, and regdns from a copy."""

    consul_settings = DEFINITIONS

    @classmethod
    def setUpClass(cls):
        directory = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="regdns-test-"))
        (Path(directory) / "services.json").write_text(json.dumps(cls.consul_settings))
        cls.regdns_flags = ("--consul-config-dir", directory)
        super().setUpClass()

    def test_same_registrations(self):
        self.read("/v1/agent/services")
        # Consul 1.7 shows no type for a check that a file defines outside of a service.
        self.checks(differs=(DEFINITION, "body.disk.Type", "body.extra.Type"))
        nodes = self.get("/v1/catalog/nodes?node-meta=rack:r1", differs="body.0.TaggedAddresses.*", settle=10)
        self.assertEqual(len(nodes.regdns), 1)
        self.write("/v1/agent/service/deregister/web")
        self.write("/v1/agent/reload")
        self.assertIn("web", self.read("/v1/agent/services").regdns)
