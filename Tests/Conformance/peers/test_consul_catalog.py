"""Catalog, health, member and status reads: regdns responds as a real Consul does."""

import threading
import urllib.parse

from differential import NODE, DifferentialTest, send
from servers import enter_private_network

NODE_ID = "11111111-2222-3333-4444-555555555555"
# regdns reports the API of Consul 1.8.0, and has no RPC or WAN port.
SERVER = ("body.*Port", "body.*Meta.version", "body.*Tags.build", "body.*Tags.port", "body.*Tags.bootstrap")
# regdns shows an empty object where Consul shows null or nothing, and fields that Consul added after 1.7.
ADDITIONS = ("body.*ServiceTaggedAddresses", "body.*Service.Meta", "body.Services.*.Meta", "*.Interval", "*.Timeout")


def setUpModule():
    enter_private_network()


def check(check_id, status="passing", service=""):
    return {"CheckID": check_id, "Name": check_id, "Status": status, "ServiceID": service}


class CatalogTest(DifferentialTest):
    regdns_flags = ("--consul-node-meta", "rack:r1", "--consul-node-meta", "url:http://a")
    consul_settings = {"node_meta": {"rack": "r1", "url": "http://a"}}  # noqa: RUF012

    def read(self, path, differs=(), **options):
        return self.get("/v1/" + path, differs=(*ADDITIONS, *differs), **options)

    def write(self, path, body=None):
        # regdns sends a content type even with an empty body.
        self.put("/v1/agent/" + path, body, differs="header.Content-Type")

    def node(self, name, *services, checks=(), meta=None, **fields):
        """Registers a node with all optional fields. A service is its name or a dictionary."""
        self.node_count = getattr(self, "node_count", 0) + 1
        body = {
            "Node": name,
            "ID": f"{self.node_count:08x}-2222-3333-4444-555555555555",
            "Address": f"10.0.0.{self.node_count}",
            "TaggedAddresses": {"wan": "192.0.2.1"},
            "NodeMeta": meta or {"zone": name},
            **fields,
        }
        for service in services:
            service = {"Service": service} if isinstance(service, str) else service
            self.put("/v1/catalog/register", {**body, "Service": service})
        self.put("/v1/catalog/register", {**body, "Checks": list(checks)})

    def mail(self):
        tagged = {"Service": "mail", "Tags": ["Live", "v2"], "Port": 25, "Meta": {"team": "a"}}
        self.node("north", tagged, "chat", checks=[check("smtp", "passing", "mail"), check("disk")])
        self.node("south", {**tagged, "Tags": ["live"]}, checks=[check("smtp", "warning", "mail")])
        self.node("west", "mail", checks=[check("power", "critical")], meta={"zone": "west", "spare": ""})

    def local(self, name, **fields):
        """Registers a service at the agent, and waits until Consul has copied it to its catalog."""
        self.write("service/register", {"Name": name, **fields})
        self.read(f"health/service/{name}", ["*.Definition.TTL"], settle=10)

    def names(self, path, field="Node"):
        """Compares only the order of a list's items."""
        listed = self.get("/v1/" + path, differs="body*").map(lambda body: [item[field] for item in body])
        self.assertEqual(listed.regdns, listed.consul, path)
        return listed.regdns

    def wakes(self, path, change, differs=()):
        """A blocking query returns the new state once `change` has been sent."""
        index = self.read(path, differs).index
        for side in ("consul", "regdns"):
            address = getattr(self, side).http
            timer = threading.Timer(0.1, send, (address, "PUT", "/v1/catalog/register", change))
            timer.start()
            separator = "&" if "?" in path else "?"
            _, headers, _ = send(address, "GET", f"/v1/{path}{separator}wait=10s&index={getattr(index, side)}")
            timer.join()
            self.assertGreater(int(headers["X-Consul-Index"]), getattr(index, side), f"{side} {path}")
        self.read(path, differs)

    # The agent's own node

    def test_own_node(self):
        self.assertEqual(self.read("catalog/nodes").regdns[0]["Meta"]["consul-network-segment"], "")
        self.read(f"catalog/node/{NODE}", SERVER)
        self.read(f"catalog/node-services/{NODE}", SERVER)

    def test_consul_service(self):
        self.assertEqual(self.read("catalog/services").regdns, {"consul": []})
        for path in ("catalog/service/consul", "health/service/consul", "health/service/CONSUL?passing"):
            self.assertEqual(len(self.read(path, SERVER).regdns), 1)

    def test_consul_service_has_no_tags_and_no_checks(self):
        for path in ("catalog/service/consul?tag=a", "health/service/consul?tag=a", "health/checks/consul"):
            self.assertEqual(self.read(path).regdns, [])

    def test_consul_service_is_not_an_agent_service(self):
        self.assertEqual(self.read("agent/services").regdns, {})
        self.assertEqual(self.read("agent/checks").regdns, {})

    def test_service_named_consul_on_another_node(self):
        self.node("a", "consul")
        self.assertEqual(len(self.read("health/service/consul", SERVER).regdns), 2)

    def test_serf_health(self):
        for path in (f"health/node/{NODE}", "health/node/N1", "health/state/any", "health/state/passing"):
            self.assertEqual([one["CheckID"] for one in self.read(path).regdns], ["serfHealth"])

    def test_serf_health_in_a_service(self):
        self.local("web", Port=80)
        self.assertEqual(self.read("health/service/web?passing").regdns[0]["Checks"][0]["CheckID"], "serfHealth")
        self.assertEqual(self.read("health/checks/web").regdns, [])

    def test_serf_health_among_other_checks(self):
        for name in ("tt", "Aa"):
            self.write("check/register", {"Name": name, "TTL": "1m"})
        self.local("web", Checks=[{"CheckID": "zz", "TTL": "1m"}, {"TTL": "1m"}])
        for path in (f"health/node/{NODE}", "health/state/any", "health/state/critical", "health/checks/web"):
            self.read(path, ["*.Definition.TTL"], settle=10)

    def test_node_maintenance(self):
        self.write("maintenance?enable=true&reason=disk")
        self.assertEqual(self.read("health/service/consul?passing", settle=10).regdns, [])
        self.assertEqual(self.names(f"health/node/{NODE}", "CheckID"), ["_node_maintenance", "serfHealth"])
        self.write("maintenance?enable=false")
        self.read("health/service/consul?passing", SERVER, settle=10)

    def test_own_node_meta(self):
        self.node("a", "web")
        for query in ("rack:r1", "url:http://a", "consul-network-segment", "consul-network-segment:"):
            self.assertEqual(self.names(f"catalog/nodes?node-meta={query}"), [NODE])
        self.assertEqual(self.read("catalog/services?node-meta=rack:r1").regdns, {"consul": []})

    def test_deregistering_an_unknown_service_of_the_own_node(self):
        self.put("/v1/catalog/deregister", {"Node": NODE, "ServiceID": "nothing"})
        self.read("health/service/consul", SERVER)

    # Members and status

    def test_members(self):
        self.read("agent/members", SERVER)

    def test_member_segments(self):
        for query in ("segment=", "segment=_all", "segment=other", "segment=other&wan=1", "wan="):
            self.read(f"agent/members?{query}", SERVER)

    def test_self(self):
        # regdns omits the settings and statistics of Consul's internals, and computes no coordinate.
        details = ("body.DebugConfig.*", "body.Stats.*", "body.Coord")
        version = ("body.Config.*Version", "body.Config.Revision", "body.Config.PrimaryDatacenter")
        described = self.read("agent/self", (*SERVER, *details, *version))
        for field in ("NodeName", "NodeMeta", "Datacenter", "ServerMode", "ConnectEnabled", "GRPCPort", "DNSDomain"):
            self.assertEqual(described["DebugConfig"][field].regdns, described["DebugConfig"][field].consul)

    def test_self_counts_services_and_checks(self):
        self.local("web", Checks=[{"TTL": "1m"}, {"TTL": "1m"}])
        self.write("check/register", {"Name": "disk", "TTL": "1m"})
        counts = self.get("/v1/agent/self", differs="body*")["Stats"]["agent"]
        self.assertEqual(counts.regdns, counts.consul)

    def test_node_id_is_the_same_everywhere(self):
        described = self.get("/v1/agent/self", differs="body*").regdns
        self.assertEqual(described["Member"]["Tags"]["id"], described["Config"]["NodeID"])
        self.assertEqual(self.read("catalog/nodes").regdns[0]["ID"], described["Config"]["NodeID"])

    def test_leader_and_peers(self):
        # The addresses have each server's own port.
        leader, peers = (self.read("status/leader", ["body"]), self.read("status/peers", ["body.0"]))
        self.assertEqual(peers.regdns, [leader.regdns])
        self.read("status/leader?dc=other", ["body"])

    def test_raft_configuration(self):
        self.read("operator/raft/configuration", ["body.Servers.0.Address", "body.Index"])

    def test_force_leave_of_an_unknown_node(self):
        self.put("/v1/agent/force-leave/nobody")

    def test_datacenters(self):
        self.read("catalog/datacenters")

    # Nodes

    def test_node_without_optional_fields(self):
        self.put("/v1/catalog/register", {"Node": "bare", "Address": "10.0.0.9"})
        # regdns derives an ID and tagged addresses, and its empty metadata is not null.
        derived = ("body.Node.ID", "body.Node.TaggedAddresses", "body.Node.Meta")
        self.assertEqual(self.read("catalog/node/bare", derived).regdns["Services"], {})
        self.assertIsNone(self.read("catalog/node-services/bare", derived).regdns["Services"])
        self.read("health/node/bare")

    def test_unknown_names(self):
        for route in ("catalog/node", "catalog/node-services", "catalog/service", "health/node", "health/service"):
            self.read(f"{route}/nobody")
        self.read("health/checks/nobody")

    def test_missing_names(self):
        for route in ("catalog/node", "catalog/node-services", "catalog/service", "health/node", "health/service"):
            self.read(f"{route}/")
        self.read("health/checks/")
        self.read("health/state/")

    def test_node_by_id(self):
        self.node("a", "web", ID=NODE_ID)
        for text in (NODE_ID, "11111111", "99999999"):
            self.read(f"catalog/node/{text}")
            self.read(f"catalog/node-services/{text}")
        self.read(f"health/node/{NODE_ID}")

    def test_node_names_ignore_case(self):
        self.node("Mixed", "web", checks=[check("disk")])
        for route in ("catalog/node", "catalog/node-services", "health/node"):
            self.read(f"{route}/mIXED")

    def test_order_of_nodes(self):
        for name in ("b", "A", "a-1", "a.1", "Z", "a1"):
            self.node(name, "web", checks=[check("disk")])
        for path in ("catalog/nodes", "catalog/service/web", "health/service/web", "health/state/any"):
            self.read(path)

    def test_order_of_a_nodes_services(self):
        services = [("b", "one"), ("A", "two"), ("c", "One"), ("a-1", "one")]
        self.node("a", *({"ID": service_id, "Service": name} for service_id, name in services))
        for path in ("catalog/node-services/a", "catalog/node/a", "catalog/service/one", "catalog/services"):
            self.read(path)

    def test_order_of_checks(self):
        services = [{"ID": service_id, "Service": "web"} for service_id in ("1", "2")]
        self.node("a", *services, checks=[check("z"), check("M"), check("y", service="1"), check("b", service="2")])
        for path in ("health/node/a", "health/checks/web", "health/state/any", "health/service/web"):
            self.read(path)

    # Services

    def test_full_service(self):
        service = {"ID": "a/b c", "Service": "web", "Tags": ["größe", ""], "Address": "2001:db8::1", "Port": 65535}
        service |= {"Meta": {"k": "<&>"}, "Weights": {"Passing": 3, "Warning": 2}, "EnableTagOverride": True}
        self.node("a", {**service, "TaggedAddresses": {"wan": {"Address": "192.0.2.1", "Port": 1}}})
        for path in ("catalog/service/web", "health/service/web", "catalog/node/a", "catalog/node-services/a"):
            self.read(path)

    def test_odd_service_names(self):
        for name in ("a.b", "a b", "a/b", "größe"):
            self.node("a", name, ID=NODE_ID)
            self.assertEqual(len(self.read("health/service/" + urllib.parse.quote(name)).regdns), 1)

    def test_tags_of_all_instances(self):
        self.mail()
        # Consul returns the tags in random order.
        tags = self.read("catalog/services", ["body.mail.*"])["mail"].map(sorted)
        self.assertEqual(tags.regdns, tags.consul)

    def test_tag(self):
        self.mail()
        for query in ("tag=live", "tag=LIVE", "tag=live&tag=V2", "tag=none", "tag=", "tag=live,v2"):
            self.read(f"catalog/service/mail?{query}")
            self.read(f"health/service/mail?{query}")

    def test_tag_does_not_apply_to_checks(self):
        self.mail()
        self.assertEqual(len(self.read("health/checks/mail?tag=none").regdns), 2)

    def test_node_meta(self):
        self.mail()
        routes = ("catalog/nodes", "catalog/service/mail", "health/service/mail", "health/checks/mail")
        for query in ("zone:south", "zone:South", "zone", "spare", "spare:", "zone:west&node-meta=spare", "", "a:b:c"):
            for route in (*routes, "health/state/any", "catalog/services"):
                self.read(f"{route}?node-meta={query}")

    def test_last_value_of_a_meta_key_applies(self):
        self.mail()
        self.assertEqual(self.names("catalog/nodes?node-meta=zone:north&node-meta=zone:south"), ["south"])

    def test_node_meta_does_not_apply_to_one_node(self):
        self.mail()
        self.read("health/node/north?node-meta=zone:south")
        self.read("catalog/node/north?node-meta=zone:south")

    def test_filter_of_one_node(self):
        self.mail()
        for expression in ("Service == chat", "Port == 25", "Service == none"):
            for route in ("catalog/node", "catalog/node-services"):
                self.read(f"{route}/north?filter={urllib.parse.quote(expression)}")

    # Health

    def test_passing(self):
        self.mail()
        for query in ("passing", "passing=1", "passing=True", "passing=false", "passing=", "passing&tag=live"):
            self.read(f"health/service/mail?{query}")
        # regdns appends the value and what it expected.
        self.read("health/service/mail?passing=yes", ["body"])

    def test_states(self):
        self.mail()
        for state in ("any", "passing", "warning", "critical", "unknown", "maintenance", "PASSING", "ANY"):
            self.read(f"health/state/{state}")

    def test_near(self):
        self.mail()
        for query in ("near=_agent", "near=nobody", "near="):
            self.read(f"health/service/mail?{query}")

    def test_removed_node(self):
        self.mail()
        self.put("/v1/catalog/deregister", {"Node": "north"})
        for path in ("catalog/nodes", "catalog/services", "health/state/any", "catalog/node/north"):
            self.read(path)

    # Blocking queries

    def test_node_change_wakes_its_services(self):
        self.node("a", "web", ID=NODE_ID)
        node = {"Node": "a", "ID": NODE_ID, "TaggedAddresses": {}, "NodeMeta": {"zone": "b"}}
        for number, path in enumerate(("health/service/web", "catalog/service/web", f"catalog/node/{NODE_ID}")):
            self.wakes(path, {**node, "Address": f"10.0.1.{number}"})

    def test_node_that_starts_to_match_wakes_the_service_list(self):
        self.node("a", "web", ID=NODE_ID)
        node = {"Node": "a", "ID": NODE_ID, "Address": "10.0.0.1", "TaggedAddresses": {}, "NodeMeta": {"zone": "b"}}
        self.wakes("catalog/nodes?node-meta=zone:b", node)
        self.assertEqual(self.read("catalog/services?node-meta=zone:b").regdns, {"web": []})
