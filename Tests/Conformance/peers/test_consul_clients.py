"""Replays the requests of popular Consul clients, and catalog writes that involve an agent, against a real Consul.

The requests are modelled on those of the clients; the clients themselves do not run.
"""

import test_consul_agent as agent
from differential import send
from servers import enter_private_network, wait_for
from test_consul_agent import CATALOG, CHECK, DEFINITION, EXTERNAL_NODE, NODE, SERVICE

NODE_ID = "abcdef01-2222-3333-4444-555555555555"
OWN_NODE = {"Node": "n1", "Address": "127.0.0.1"}
URL = "http://127.0.0.1:1/health"
# regdns probes a new check immediately, and Consul within its interval.
PROBED = (DEFINITION, "body*.Output")
# What the Go package sends for the fields of a catalog registration that the caller leaves unset.
GO_REGISTRATION = {"ID": "", "TaggedAddresses": None, "NodeMeta": None, "Datacenter": "", "Check": None, "Checks": None}
GO_SERVICE = {"ID": "", "Tags": None, "Meta": None, "Address": "", "Weights": {"Passing": 0, "Warning": 0}}
GO_DEFINITION = {"Interval": "0s", "Timeout": "0s", "DeregisterCriticalServiceAfter": "0s", "HTTP": "", "Header": None}


def setUpModule():
    enter_private_network()


class ClientTest(agent.AgentTest):
    def synced(self, path, differs=(DEFINITION,)):
        """Reads the catalog, which Consul's agent updates in the background."""
        return self.read("/v1/" + path, differs=differs, settle=10).regdns

    def accepted(self, path, body):
        """For fields that only later versions of Consul know."""
        status, _, text = send(self.regdns.http, "PUT", path, body)
        self.assertEqual(status, 200, text)


class RegistrationTest(ClientTest):
    def test_go_agent(self):
        self.write(SERVICE + "?replace-existing-checks=true", {"Name": "web", "Check": None, "Checks": None})
        self.write(CHECK, {"ID": "c", "Name": "c", "ServiceID": "web", "TTL": "30s"})
        self.write("/v1/agent/check/update/c", {"Status": "passing", "Output": ""})
        self.assertEqual(len(self.synced("health/service/web?passing=1")), 1)

    def test_current_go_agent(self):
        options = {"TLSServerName": "web", "DisableRedirects": True, "Body": "{}", "Method": "POST"}
        thresholds = {"SuccessBeforePassing": 2, "FailuresBeforeWarning": 1, "FailuresBeforeCritical": 3}
        check = {"HTTP": URL, "Interval": "1h0m0s", **options, **thresholds}
        self.accepted(SERVICE, {"Name": "web", "Namespace": "default", "Partition": "default", "Checks": [check]})

    def test_current_go_catalog(self):
        proxy = {"Mode": "", "MeshGateway": {}, "Expose": {}}
        service = {**GO_SERVICE, "Service": "db", "Proxy": proxy, "Connect": {}, "PeerName": "", "CreateIndex": 7}
        unset = {"TLSServerName": "", "TCPUseTLS": False, "UDP": "", "GRPC": "", "OSService": "", "GRPCUseTLS": False}
        check = {"CheckID": "c", "ServiceID": "db", "ExposedPort": 0, "Definition": {**GO_DEFINITION, **unset}}
        self.accepted(CATALOG, {**GO_REGISTRATION, **NODE, "Service": service, "Check": check, "Locality": None})

    def test_spring_cloud(self):
        check = {"Interval": "1h", "HTTP": URL, "Header": {}, "DeregisterCriticalServiceAfter": "3m"}
        service = {"ID": "shop-8080", "Name": "shop", "Tags": [], "Address": "127.0.0.1", "Port": 8080}
        self.write(SERVICE + "?token=", {**service, "Meta": {"secure": "false"}, "Check": check})
        self.synced("health/service/shop?token=", PROBED)
        self.synced("catalog/services?wait=2s&token=")
        self.write("/v1/agent/service/deregister/shop-8080?token=")

    def test_micronaut(self):
        check = {"Status": "passing", "TTL": "25s", "DeregisterCriticalServiceAfter": "90m"}
        self.write(SERVICE, {"Name": "shop", "ID": "shop:8080", "Port": 8080, "Tags": [], "Checks": [check]})
        self.write("/v1/agent/check/pass/service%3Ashop%3A8080")
        self.synced("health/service/shop?passing=false")

    def test_fabio(self):
        ttl = {"CheckID": "fabio-ttl", "TTL": "15s", "DeregisterCriticalServiceAfter": "1m0s"}
        http = {"HTTP": "http://[127.0.0.1]:1/health", "Interval": "1h0m0s", "Timeout": "3s"}
        self.write(SERVICE, {"Name": "fabio", "Tags": ["urlprefix-/a strip=/a"], "Check": None, "Checks": [ttl, http]})
        self.write("/v1/agent/check/update/fabio-ttl", {"Status": "passing", "Output": ""})
        self.synced("health/state/any?consistent=", PROBED)
        self.synced("catalog/service/fabio?consistent=")

    def test_registrator(self):
        check = {"TCP": "127.0.0.1:1", "Interval": "1h", "Status": "critical"}
        self.write(SERVICE, {"ID": "host:web_1:53:udp", "Name": "web-53", "Tags": ["udp"], "Port": 53, "Check": check})
        self.read("/v1/agent/services")
        self.write("/v1/agent/service/deregister/host:web_1:53:udp")

    def test_rabbitmq(self):
        check = {"Notes": "peer discovery", "TTL": "30s", "Status": "passing", "DeregisterCriticalServiceAfter": "60s"}
        meta = {"cluster": "default", "erlang-node-name": "rabbit@host"}
        self.write(SERVICE, {"ID": "rabbitmq:host", "Name": "rabbitmq", "Port": 5672, "Meta": meta, "Check": check})
        self.write("/v1/agent/check/pass/service%3Arabbitmq%3Ahost")
        self.assertEqual(len(self.synced("health/service/rabbitmq?passing")), 1)

    def test_consul_net(self):
        check = {"Interval": "3600s", "Timeout": "500ms", "HTTP": URL, "TLSSkipVerify": False, "GRPCUseTLS": False}
        self.write(SERVICE, {"Name": "web", "Port": 0, "EnableTagOverride": False, "Check": check})
        self.checks(PROBED)

    def test_python_consul(self):
        self.write(SERVICE, {"name": "web", "id": "w", "enabletagoverride": True, "check": {"ttl": "10s"}})
        self.write(CHECK, {"name": "c", "id": "c", "serviceid": "w", "notes": "n", "ttl": "10s"})
        self.checks()
        service = {"Service": "db", "ID": "db1", "Tags": ["a"], "Port": 1}
        self.write(CATALOG, {"node": "ext", "address": "10.1.0.9", "datacenter": "dc1", "service": service})
        self.synced("catalog/service/db", EXTERNAL_NODE)

    def test_node_consul(self):
        check = {"CheckID": "c", "Name": "c", "Definition": {"TCP": "10.1.0.9:1", "IntervalDuration": "5s"}}
        self.write(CATALOG, {**NODE, "Check": check})
        # Consul ignores IntervalDuration, and regdns reads it as Interval.
        self.synced("health/node/ext", ["body.0.Type"])

    def test_ansible_updates_what_it_has_read(self):
        self.write(SERVICE, {"Name": "web", "ID": "web", "Address": "10.1.0.1", "Port": 80})
        for server in (self.consul, self.regdns):
            service = send(server.http, "GET", "/v1/agent/service/web")[2]
            fields = {key: service[key] for key in service.keys() - {"Service", "ContentHash", "Datacenter"}}
            self.assertEqual(send(server.http, "PUT", SERVICE, {**fields, "Name": "web", "Tags": ["a"]})[0], 200)
        self.read("/v1/agent/service/web")

    def test_terraform(self):
        self.write(CATALOG, {**GO_REGISTRATION, **NODE, "NodeMeta": {"external-node": "true"}})
        durations = {"Interval": "5s", "Timeout": "1s", "DeregisterCriticalServiceAfter": "30s"}
        definition = {**GO_DEFINITION, **durations, "HTTP": "http://10.1.0.9/", "Header": {}, "Method": "GET"}
        check = {"Node": "ext", "CheckID": "c", "Name": "c", "Status": "", "ServiceID": "db", "Definition": definition}
        service = {**GO_SERVICE, "Service": "db", "Meta": {"external-source": "terraform"}}
        self.write(CATALOG, {**GO_REGISTRATION, **NODE, "Service": service, "Checks": [check], "SkipNodeUpdate": True})
        self.synced("catalog/service/db?dc=dc1", EXTERNAL_NODE)
        self.synced("health/checks/db?dc=dc1", ())
        self.write("/v1/catalog/deregister", {**NODE, "Datacenter": "dc1", "ServiceID": "db", "CheckID": ""})

    def test_probe_without_a_host(self):
        targets = {"TCP": ":1", "GRPC": ":1/name", "HTTP": "http://:1/health"}
        self.write(SERVICE, {"Name": "web", "Checks": [{kind: to, "Interval": "1h"} for kind, to in targets.items()]})
        self.checks(PROBED)


class DiscoveryTest(ClientTest):
    def setUp(self):
        check = {"TTL": "1h", "Status": "passing"}
        self.write(SERVICE, {"Name": "web", "Tags": ["a", "b"], "Address": "10.1.0.1", "Port": 80, "Check": check})

    def test_prometheus(self):
        self.synced("catalog/services?stale=&wait=120000ms")
        self.assertEqual(len(self.synced("health/service/web?stale=&tag=a&tag=b&wait=120000ms")), 1)

    def test_consul_template(self):
        self.synced("catalog/datacenters")
        self.assertEqual(len(self.synced("health/service/web?near=_agent&passing=1&stale=&wait=60000ms")), 1)

    def test_apisix(self):
        for path in ("catalog/services?wait=60s", "health/state/any?wait=60s", "health/service/web?passing=true"):
            self.synced(path + "&token=")

    def test_consul_esm_finds_its_nodes_and_checks(self):
        check = {"CheckID": "c", "Name": "c", "Definition": {"TCP": "10.1.0.9:1", "Interval": "10s"}}
        self.write(CATALOG, {**NODE, "NodeMeta": {"external-node": "true"}, "Check": check})
        self.assertEqual(len(self.synced("catalog/nodes?node-meta=external-node%3Atrue", EXTERNAL_NODE)), 1)
        self.assertEqual(len(self.synced("health/state/any?node-meta=external-node%3Atrue", ())), 1)


class CatalogRuleTest(ClientTest):
    def test_check_id_is_unique_on_a_node(self):
        for name in "ab":
            self.write(CATALOG, {**NODE, "Service": {"Service": name}})
        for owners in (["a"], ["b"], [""], ["a"], ["", "b"]):
            self.write(CATALOG, {**NODE, "Checks": [{"Name": "c", "ServiceID": owner} for owner in owners]})
            self.assertEqual([check["ServiceID"] for check in self.synced("health/node/ext", ())], owners[-1:])

    def test_rename_by_id(self):
        self.write(CATALOG, {**NODE, "ID": NODE_ID, "Service": {"Service": "db"}, "Check": {"Name": "c"}})
        self.write(CATALOG, {**NODE, "ID": NODE_ID, "Node": "renamed"})
        self.assertEqual(self.synced("catalog/service/db"), [])
        self.assertEqual(self.synced("health/state/critical"), [])
        self.assertEqual([node["Node"] for node in self.synced("catalog/nodes", EXTERNAL_NODE)], ["n1", "renamed"])

    def test_new_id_for_a_name(self):
        self.write(CATALOG, {**NODE, "ID": NODE_ID, "Service": {"Service": "db"}})
        self.write(CATALOG, {**NODE, "ID": NODE_ID.replace("a", "0")})
        self.assertEqual(len(self.synced("catalog/service/db", EXTERNAL_NODE)), 1)

    def test_name_of_an_agent_is_reserved(self):
        self.put(CATALOG, {**OWN_NODE, "ID": NODE_ID}, differs="header.Content-Type")

    def test_weights_without_passing(self):
        self.write(CATALOG, {**NODE, "Service": {"Service": "db", "Weights": {"Passing": 0, "Warning": 3}}})
        self.synced("catalog/service/db", EXTERNAL_NODE)


class AntiEntropyTest(ClientTest):
    def test_tag_override(self):
        for name, enabled in (("fixed", False), ("open", True)):
            self.write(SERVICE, {"Name": name, "Tags": ["own"], "Port": 1, "EnableTagOverride": enabled})
            self.synced("catalog/service/" + name)
            service = {"Service": name, "Tags": ["new"], "Port": 2}
            self.write(CATALOG, {**OWN_NODE, "SkipNodeUpdate": True, "Service": service})

        def is_reverted(server):
            services = (send(server.http, "GET", "/v1/catalog/service/" + name)[2][0] for name in ("fixed", "open"))
            return all(service["ServicePort"] == 1 for service in services)

        for server in (self.consul, self.regdns):
            wait_for(lambda server=server: is_reverted(server), "the agent has synced its services", 150)
        self.assertEqual(self.synced("catalog/service/fixed")[0]["ServiceTags"], ["own"])
        self.assertEqual(self.synced("catalog/service/open")[0]["ServiceTags"], ["new"])
        self.read("/v1/agent/services")
