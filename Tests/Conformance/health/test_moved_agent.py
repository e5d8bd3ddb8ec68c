"""A Consul agent that restarts at another address."""

from memory.ballast import start_store
from servers import ServerTest, wait_for


def hosts(node):
    instances = node.call("GET", "/api/v1/instances")["instances"] or []
    return {instance["service_name"]: instance["endpoint"]["value"] for instance in instances}


class MovedAgent(ServerTest):
    def check(self, flags_at, peer=None):
        node = self.server("--node", "box", *flags_at("127.0.0.2"))
        for service in ({"Name": "web"}, {"Name": "fixed", "Address": "127.0.0.2"}, {"Name": "old"}):
            node.call("PUT", "/v1/agent/service/register", service)
        expected = dict.fromkeys(("web", "fixed", "old"), "127.0.0.2")
        wait_for(lambda: hosts(peer or node) == expected, "all are registered")
        if peer:
            node.kill()
        (peer or node).call("DELETE", "/api/v1/instances/box:old")
        node.kill()
        node = self.server("--node", "box", *flags_at("127.0.0.3"))
        for reader in (node, peer or node):
            wait_for(lambda at=reader: hosts(at) == {"web": "127.0.0.3", "fixed": "127.0.0.2"}, "web has moved", 60)

    def test_standalone(self):
        directory = self.directory()
        self.check(lambda address: ("--data-dir", directory, "--advertise", f"{address}:0"))

    def test_gossip(self):
        (peer,) = self.cluster(1)
        flags = ("--data-dir", self.directory(), "--gossip-profile", "local", "--join", peer.gossip)
        self.check(lambda address: (*flags, "--gossip", f"{address}:0", "--advertise", f"{address}:0"), peer)

    def test_external_stores(self):
        for store in ("etcd", "redis"):
            flags = start_store(self, store)
            self.check(lambda address, flags=flags: (*flags, "--advertise", f"{address}:0"), self.server(*flags))
