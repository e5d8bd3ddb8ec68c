"""Two unmodified Vault servers with `storage "consul"` initialise, unseal and fail over."""

import json

import programs
from differential import send
from lock_support import LockTest
from servers import enter_private_network, wait_for

# The KV version 2 engine encrypts each segment into about 60 bytes of its storage key.
DEEP_FOLDER = "teams/payments/production/eu-west-1/cluster-a/postgres/primary/users/readonly"


def setUpModule():
    enter_private_network()


class VaultTest(LockTest):
    def vault(self, node):
        """Starts a sealed server. Its `address` is that of its API."""
        directory, (address, cluster) = self.directory(), (f"127.0.0.1:{port}" for port in programs.free_ports(2))
        settings = {
            "storage": {"consul": {"address": node.http, "path": "vault/", "session_ttl": "10s"}},
            "service_registration": {"consul": {"address": node.http}},
            "listener": [{"tcp": {"address": address, "cluster_address": cluster, "tls_disable": True}}],
            "api_addr": f"http://{address}",
            "cluster_addr": f"https://{cluster}",
            "disable_mlock": True,
        }
        (directory / "vault.json").write_text(json.dumps(settings))
        server = self.program("vault", "server", "-config", "vault.json", directory=directory)
        server.address = address
        wait_for(lambda: self.health(server), "Vault responds", 120)
        return server

    @staticmethod
    def health(server):
        """200 means active, and 429 standby."""
        return programs.fetch(f"http://{server.address}/v1/sys/health")[0]

    def call(self, server, method, path, body=None):
        status, _, document = send(server.address, method, f"/v1/{path}", body, {"X-Vault-Token": self.token})
        self.assertLess(status, 300, f"{path}: {document}\n{server.log()}")
        return document

    def wait_until_active(self, server, node):
        def registered():
            instances = node.call("GET", "/v1/health/service/vault?passing&tag=active")
            return [f"127.0.0.1:{instance['Service']['Port']}" for instance in instances]

        wait_for(lambda: self.health(server) == 200, "Vault is active", 90)
        wait_for(lambda: registered() == [server.address], "the catalog lists it as the active server", 60)

    def fail_over(self, nodes, interrupt):
        self.token = ""
        first, second = (self.vault(node) for node in nodes)
        keys = self.call(first, "PUT", "sys/init", {"secret_shares": 1, "secret_threshold": 1})
        self.token = keys["root_token"]
        self.call(first, "PUT", "sys/unseal", {"key": keys["keys"][0]})
        self.wait_until_active(first, nodes[1])
        self.call(second, "PUT", "sys/unseal", {"key": keys["keys"][0]})
        wait_for(lambda: self.health(second) == 429, "the second server is a standby")
        self.call(first, "POST", "sys/mounts/secret", {"type": "kv"})
        self.call(first, "PUT", "secret/a", {"value": "1"})
        self.call(first, "POST", "sys/mounts/versioned", {"type": "kv", "options": {"version": "2"}})
        deep = f"/v1/versioned/data/{DEEP_FOLDER}/app"
        wait_for(
            lambda: send(first.address, "PUT", deep, {"data": {"value": "3"}}, {"X-Vault-Token": self.token})[0] == 200,
            "the new engine accepts a secret ten segments deep",
        )

        interrupt(first)
        self.wait_until_active(second, nodes[1])
        self.assertNotEqual(self.health(first), 200)
        self.assertEqual(self.call(second, "GET", "secret/a")["data"], {"value": "1"})
        self.call(second, "PUT", "secret/a", {"value": "2"})
        self.assertEqual(self.call(second, "GET", f"versioned/data/{DEEP_FOLDER}/app")["data"]["data"], {"value": "3"})
        folder = self.call(second, "GET", f"versioned/metadata/{DEEP_FOLDER}?list=true")
        self.assertEqual(folder["data"]["keys"], ["app"])
        self.call(second, "DELETE", f"versioned/metadata/{DEEP_FOLDER}/app")

    def test_the_active_server_is_killed(self):
        self.fail_over([self.standalone()] * 2, lambda server: server.kill())

    def test_the_node_of_the_active_server_loses_etcd(self):
        nodes = self.etcd_nodes(2)
        self.fail_over(nodes, lambda _: nodes[0].link.cut())
