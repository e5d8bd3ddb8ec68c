"""An instance that has a node's address, and no other locality, is in that node's zone."""

import json

from changes.support import ChangeTest, etcdctl, eureka_instance, output
from docker.fake_engine import FakeEngine
from memory.ballast import start_store
from servers import Server, wait_for

OWN = "10.0.0.5"
IN_A = ("--locality", "eu/a", "--advertise", f"{OWN}:0")


def zones(node, service):
    """Returns the locality that DNS uses for each endpoint."""
    listed = node.call("GET", f"/api/v1/instances?service_name={service}&fields=endpoint,dns")["instances"] or []
    return {one["endpoint"]["value"]: one.get("dns_locality", one.get("locality")) for one in listed}


def consul_nodes(node):
    return {one["Node"]: one.get("Locality") for one in node.call("GET", "/v1/catalog/nodes")}


def prefer_local(node, service):
    """Adds an instance in another zone, which is all that clients get unless one is in theirs."""
    node.register(service, "10.2.0.5:80", locality="eu/z", lease="never")
    node.call("PUT", f"/api/v1/policies/{service}", {"prefer_local": True})


class OneNode(ChangeTest):
    def test_every_api_and_source(self):
        directory = self.directory()
        catalog = {"instances": [{"service_name": "listed", "endpoint": {"type": "tcp", "value": f"{OWN}:80"}}]}
        (directory / "catalogs").mkdir()
        (directory / "catalogs/default.json").write_text(json.dumps(catalog))
        (directory / "service.json").write_text(json.dumps({"service": {"name": "defined", "port": 80}}))
        engine = FakeEngine(f"{directory}/docker.sock")
        ports = {"80/tcp": [{"HostIp": "0.0.0.0", "HostPort": "8000"}]}
        config = {"Image": "container", "ExposedPorts": {"80/tcp": {}}}
        engine.put("a1", {"Name": "/c", "HostConfig": {}, "Config": config, "NetworkSettings": {"Ports": ports}})
        engine.start()
        self.addCleanup(engine.stop)
        node = self.server(
            *(*IN_A, "--etcd", "127.0.0.1:0", "--catalog-files", directory / "catalogs"),
            *("--consul-config-dir", directory / "service.json"),
            *("--catalog-docker", f"unix://{engine.place}", "--catalog-docker-ip", "10.0.0.6"),
        )
        node.register("http", f"{OWN}:80")
        node.call("PUT", "/v1/agent/service/register", {"Name": "agent", "Port": 80})
        node.call("POST", "/eureka/apps/eureka", eureka_instance("eureka"))
        etcdctl(node, "put", "/skydns/local/skydns/key/a", json.dumps({"host": OWN}))
        for service in ("http", "agent", "eureka", "key", "listed", "defined", "container"):
            with self.subTest(service):
                address = wait_for(lambda s=service: node.addresses(s), f"{service} resolves")
                prefer_local(node, service)
                self.assertEqual(node.addresses(service), address)
                self.assertEqual(node.addresses(f"a._zone.{service}"), address)

    def test_every_other_locality_comes_first(self):
        config = self.directory() / "regdns.yaml"
        config.write_text("ttl: 60\n")
        node = self.server(*IN_A, "--config", config)
        node.register("web", f"{OWN}:1")
        node.register("web", f"{OWN}:2", locality="us/c")
        node.register("web", f"{OWN}:3", metadata={"zone": "b"})
        node.register("web", "10.0.0.6:4")
        expected = {f"{OWN}:1": "eu/a", f"{OWN}:2": "us/c", f"{OWN}:3": "eu/b", "10.0.0.6:4": None}
        self.assertEqual(zones(node, "web"), expected)
        for network, changed in (("10.0.0.6/32", "10.0.0.6:4"), ("10.0.0.0/8", f"{OWN}:1")):
            config.write_text(f"locality-network: {network}=eu/n\n")
            node.reload()
            expected[changed] = "eu/n"
            wait_for(lambda: zones(node, "web") == expected, f"{network} applies")

    def test_consul_shows_it(self):
        node, locality = self.server(*IN_A, node="n1"), {"Region": "eu", "Zone": "a"}
        for id_, fields in {"a": {}, "b": {"Address": OWN}, "c": {"Address": "10.0.0.6"}}.items():
            node.call("PUT", "/v1/agent/service/register", {"Name": "web", "ID": id_, **fields})
        service = {"Service": "web", "ID": "d", "Address": "10.0.0.7"}
        node.call("PUT", "/v1/catalog/register", {"Node": "n1", "SkipNodeUpdate": True, "Service": service})
        listed = node.call("GET", "/v1/catalog/service/web")
        self.assertEqual([one.get("ServiceLocality") for one in listed], [locality, locality, None, None])
        self.assertEqual(node.call("GET", "/v1/health/service/web")[0]["Node"].get("Locality"), locality)
        self.assertEqual(consul_nodes(node), {"n1": locality})

    def test_an_expired_instance_counts_for_min_local(self):
        node = self.server(*IN_A, "--lease-min", "1s")
        prefer_local(node, "web")
        output(node, "policy", "web", "--min-local", 60)
        node.register("web", f"{OWN}:1")
        self.assertEqual(node.addresses("web"), [OWN])
        node.register("web", f"{OWN}:2", ttl=1)
        wait_for(lambda: len(node.addresses("web")) == 2, "half of the zone is missing")


class Cluster(ChangeTest):
    def check_agreement(self, store):
        shared = ("--gossip-profile", "local") if store == "gossip" else start_store(self, store)
        nodes = []

        def start(number, *flags):
            address = ("--gossip" if store == "gossip" else "--advertise", f"127.0.0.{number}:0")
            seeds = ("--join", nodes[0].gossip) if store == "gossip" and nodes else ()
            nodes.append(Server(self.directory(), *shared, *address, *seeds, "--node", f"n{number}"))
            self.addCleanup(nodes[-1].stop)
            nodes[-1].start(*flags)
            return nodes[-1]

        def agree(expected, what):
            for node in nodes:
                wait_for(lambda n=node: list(map(zones(n, "web").get, endpoints)) == expected, what)

        first, second, third = start(2, "--locality", "eu/a"), start(3, "--locality", "eu/b"), start(4)
        endpoints = [f"127.0.0.{number}:80" for number in (2, 3, 4)]
        first.call("PUT", "/v1/agent/service/register", {"Name": "web", "Port": 80})
        for endpoint in endpoints[1:]:
            third.register("web", endpoint, lease="never")
        third.call("PUT", "/api/v1/policies/web", {"prefer_local": True})
        agree(["eu/a", "eu/b", None], "every node knows the zones")
        for node, address in ((first, "127.0.0.2"), (second, "127.0.0.3")):
            wait_for(lambda n=node, a=address: n.addresses("web") == [a], "each node prefers its own machine")
        shown = {"n2": {"Region": "eu", "Zone": "a"}, "n3": {"Region": "eu", "Zone": "b"}}
        wait_for(lambda: shown.items() <= consul_nodes(third).items(), "Consul shows the other nodes' localities")

        for flags, zone in ((("--locality", "us/c"), "us/c"), ((), None)):
            second.stop()
            second.start(*flags)
            agree(["eu/a", zone, None], f"the zone changes to {zone}")

    def test_gossip(self):
        self.check_agreement("gossip")

    def test_etcd(self):
        self.check_agreement("etcd")

    def test_redis(self):
        self.check_agreement("redis")

    def test_an_address_that_nodes_in_two_zones_have(self):
        store = start_store(self, "redis")
        first = self.server(*store, *IN_A, node="n1")
        first.register("web", f"{OWN}:80", lease="never")
        self.assertEqual(zones(first, "web"), {f"{OWN}:80": "eu/a"})
        second = self.server(*store, "--locality", "eu/b", *IN_A[2:], node="n2")
        for node in (first, second):
            wait_for(lambda n=node: zones(n, "web") == {f"{OWN}:80": None}, "the address has no zone")
