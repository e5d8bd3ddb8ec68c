"""Nodes that share etcd or Redis compare the settings that must match."""

import os
import re
import secrets
import subprocess

from membership.test_settings import SettingsTest
from memory.ballast import start_store
from servers import wait_for

DEFAULTS = {"auth": None, "jwt_secret_file": None, "operator_token_file": None}


class StoreCases:
    def setUp(self):
        super().setUp()
        self.flags = start_store(self, self.kind)
        self.url = self.flags[-1]

    def cluster_flags(self):
        return self.flags

    def differences(self, node):
        found = {}
        for peer, name in re.findall(r'setting_differs\{peer="(\w+)",setting="(.*?)"\} 1', self.get(node, "/metrics")):
            found.setdefault(peer, []).append(name)
        return found

    def records(self):
        return sorted(re.findall(r"[/:]settings/(n\d)$", self.keys(), re.MULTILINE))

    def test_another_secret_is_named_until_it_is_corrected(self):
        first, odd = self.join(), self.join({"jwt.secret": secrets.token_hex(24)})
        self.expect(first, n2=["jwt-secret-file"])
        self.expect(odd, n1=["jwt-secret-file"])
        self.assertIn("--jwt-secret-file on n2 differs from this node's", self.command(first, "status"))
        self.assertEqual(odd.request("GET", "/readyz")[0], 200)
        self.assertNotIn("settings/", self.command(first, "backup", "-"))
        self.change(odd, {"jwt.secret": self.secret})
        self.expect(first)
        self.expect(odd)

    def test_a_rotation_is_not_reported(self):
        first, second = self.join(), self.join()
        wait_for(lambda: self.records() == ["n1", "n2"], "both nodes have a record")
        added = {"new.secret": secrets.token_hex(24), "operator.token": secrets.token_hex(24)}
        self.change(first, added, jwt_secret_file=["jwt.secret", "new.secret"])
        self.expect_agreement(first, second)

    def test_nodes_with_default_settings_write_a_record_only_while_another_node_differs(self):
        first = self.join(**DEFAULTS)
        second = self.join(**DEFAULTS, domain="other.test")
        self.expect(first, n2=["domain"])
        self.expect(second, n1=["domain"])
        second.kill()
        self.expect(first)
        wait_for(lambda: not self.records(), "the records have expired", 60)

    def test_a_node_that_may_not_write_its_record_stays_healthy(self):
        first = self.join()
        wait_for(lambda: self.records() == ["n1"], "the node has a record")
        (password := self.directory() / "password").write_text("secret")
        self.add_reader()
        self.flags += "--store-user", "reader", "--store-password-file", password
        reader = self.join(domain="other.test")
        self.expect(reader, n1=["domain"])
        self.change(reader, locality_network=["192.0.2.0/24=marker/a"])
        self.expect(reader, n1=["domain", "locality-network"])
        self.assertEqual({each["what"] for each in self.get(reader, "/api/v1/status")["degraded"]}, {"cluster"})
        self.assertEqual(self.differences(first), {})


def run(*command):
    return subprocess.check_output(command, text=True, timeout=60, env={**os.environ, "ETCDCTL_API": "3"})


class Etcd(StoreCases, SettingsTest):
    kind = "etcd"

    def etcdctl(self, *words):
        return run("etcdctl", "--endpoints", self.url, *words)

    def keys(self):
        return self.etcdctl("get", "--prefix", "--keys-only", "/")

    def add_reader(self):
        """Enables authentication, and restarts the running nodes as root."""
        for line in (
            "user add root:root", "user grant-role root root", "user add reader:secret", "role add reader",
            "role grant-permission reader --prefix read /", "user grant-role reader reader", "auth enable",
        ):
            self.etcdctl(*line.split())
        (password := self.directory() / "password").write_text("root")
        for node in self.nodes:
            node.stop()
            node.start("--node", node.name, "--store-user", "root", "--store-password-file", str(password))


class Redis(StoreCases, SettingsTest):
    kind = "redis"

    def keys(self):
        return run("redis-cli", "-u", self.url, "--raw", "keys", "*")

    def add_reader(self):
        rights = "on >secret ~reg:ns:* ~regdns:* -@all +get +mget +scan +pttl +multi +exec +info +hello +auth"
        run("redis-cli", "-u", self.url, "acl", "setuser", "reader", *rights.split())
