"""Nodes compare the settings that must match."""

import hashlib
import json
import os
import secrets
import subprocess
from unittest import mock

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ed25519

from servers import ServerTest, wait_for

MEMBERS = "/api/v1/cluster/members"


class SettingsTest(ServerTest):
    def setUp(self):
        self.nodes = []
        self.secret, self.operator = secrets.token_hex(24), secrets.token_hex(24)

    def join(self, files=None, **settings):
        """Starts the next node. It has its own copy of each file, and authentication unless `auth` says otherwise."""
        directory = self.directory()
        files = {"jwt.secret": self.secret, "operator.token": self.operator, **(files or {})}
        base = {"auth": "jwt", "jwt_secret_file": "jwt.secret", "operator_token_file": "operator.token"}
        self.write(directory, files, {**base, **settings})
        node = self.server("--config", directory / "regdns.yaml", *self.cluster_flags(), node=f"n{len(self.nodes) + 1}")
        node.files, node.settings = directory, {**base, **settings}
        self.nodes.append(node)
        return node

    def cluster_flags(self):
        seeds = [word for node in self.nodes for word in ("--join", node.gossip)]
        return "--gossip", "127.0.0.1:0", "--gossip-profile", "local", *seeds

    @staticmethod
    def write(directory, files, settings):
        for name, text in files.items():
            (directory / name).write_text(text)
        lines = []
        for name, value in settings.items():
            if name.endswith("_file") and value:
                value = [str(directory / each) for each in value] if isinstance(value, list) else str(directory / value)
            lines += [f"{name.replace('_', '-')}: {json.dumps(value)}\n"] if value else []
        (directory / "regdns.yaml").write_text("".join(lines))

    def change(self, node, files=None, **settings):
        node.settings.update(settings)
        self.write(node.files, files or {}, node.settings)
        node.reload()

    def get(self, node, path):
        headers = {"Authorization": "Bearer " + (node.files / "operator.token").read_text().strip()}
        if node.settings["auth"] in ("none", None):
            return node.call("GET", path)
        # A reload may not have read the new token yet.
        wait_for(lambda: node.request("GET", path, None, headers)[0] == 200, "the operator token is accepted")
        return node.call("GET", path, headers=headers)

    def differences(self, node):
        members = self.get(node, MEMBERS)["members"]
        return {member["name"]: member["differing_settings"] for member in members if "differing_settings" in member}

    def expect(self, node, **expected):
        wait_for(lambda: self.differences(node) == expected, f"{node.name} reports {expected}", 60)

    def expect_agreement(self, first, second):
        """Makes a setting differ for a while. That proves that the nodes have compared their current settings."""
        networks = second.settings.get("locality_network", [])
        self.change(second, locality_network=[*networks, "192.0.2.0/24=marker/a"])
        self.expect(first, **{second.name: ["locality-network"]})
        self.expect(second, **{first.name: ["locality-network"]})
        self.change(second, locality_network=networks)
        self.expect(first)
        self.expect(second)
        for node in (first, second):
            lines = [line for line in node.log().splitlines() if "differs from" in line]
            self.assertEqual([line for line in lines if "--locality-network" not in line], [])

    def command(self, node, *arguments):
        return node.table(*arguments, "--token-file", node.files / "operator.token")


def public_key(key):
    form = serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo
    return key.public_key().public_bytes(*form).decode()


class Differences(SettingsTest):
    def test_another_secret_is_named_everywhere_until_it_is_corrected(self):
        first, second = self.join(), self.join()
        odd = self.join({"jwt.secret": (wrong := secrets.token_hex(24))})
        self.expect(first, n3=["jwt-secret-file"])
        self.expect(odd, n1=["jwt-secret-file"], n2=["jwt-secret-file"])
        self.assertIn("--jwt-secret-file on n1, n2 differs from this node's", self.command(odd, "status"))
        self.assertRegex(self.command(first, "members"), r"(?s)DIFFERS IN.*\nn3 [^\n]* jwt-secret-file")
        self.assertIn('regdns_setting_differs{peer="n3",setting="jwt-secret-file"} 1', self.get(first, "/metrics"))
        self.assertIn("--jwt-secret-file on n3 differs", first.log())
        for node in self.nodes:
            status, body = node.request("GET", "/readyz")
            self.assertEqual(status, 200)
            self.assertNotIn("jwt", str(body) + str(node.call("GET", "/healthz")))
        shown = "".join(str(self.get(first, path)) for path in (MEMBERS, "/v1/agent/members", "/api/v1/status"))
        for secret in (self.secret, wrong, self.operator):
            for text in (secret, hashlib.sha256(secret.encode()).hexdigest()):
                self.assertNotIn(text[:12], shown + first.log())

        self.change(odd, {"jwt.secret": self.secret})
        for node in (first, second, odd):
            self.expect(node)
        self.assertEqual(self.get(first, "/api/v1/status")["degraded"], [])
        self.assertNotIn("DIFFERS", self.command(first, "members"))

    def test_each_setting(self):
        keys = [public_key(ed25519.Ed25519PrivateKey.generate()) for _ in range(2)]
        (password := self.directory() / "password").write_text("a long password")
        command = os.environ["REGDNS"], "keygen", "user", "ada", "--namespace", "team", "--password-file", password
        user = subprocess.check_output(command, text=True, timeout=60)
        first = self.join({"keys": keys[0]}, jwt_key_file="keys")
        self.join(
            {"keys": keys[1], "operator.token": secrets.token_hex(24), "users": user},
            jwt_key_file="keys", auth="none,jwt", domain="other.test", namespace_domain="team=team.test",
            jwt_issuer="us", jwt_audience="them", users_file="users", locality_network=["10.0.0.0/8=eu/a"],
            path_prefix="other",
        )
        names = "auth domain jwt-audience jwt-issuer jwt-key-file locality-network namespace-domain operator-token-file"
        self.expect(first, n2=[*names.split(), "path-prefix", "users-file"])

    def test_a_node_without_authentication_differs_in_one_setting_until_it_stops(self):
        first, second = self.join(), self.join(auth="none")
        self.expect(first, n2=["auth"])
        second.stop()
        self.expect(first)

    def test_a_restart_is_noticed(self):
        first, second = self.join(), self.join(domain="other.test")
        self.expect(first, n2=["domain"])
        second.kill()
        self.write(second.files, {}, {**second.settings, "domain": None, "jwt_issuer": "us"})
        second.flags[second.flags.index("127.0.0.1:0")] = second.gossip
        second.start("--node", "n2")
        self.expect(first, n2=["jwt-issuer"])

    def test_a_secret_that_is_replaced_without_an_overlap(self):
        first, second = self.join(), self.join()
        self.change(second, {"jwt.secret": secrets.token_hex(24)})
        self.expect(first, n2=["jwt-secret-file"])


class Agreement(SettingsTest):
    def test_order_and_spelling(self):
        first = self.join(
            domain=["main.test", "a.test", "b.test"], jwt_audience=["x", "y"], locality="eu/a",
            locality_network=["10.0.0.0/8=eu/a", "2001:db8::/32=eu/b"],
        )
        second = self.join(
            {"jwt.secret": self.secret + "\n"},
            domain=["Main.Test.", "B.test", "a.test."], jwt_audience=["y", "x", "y"], locality="eu/b",
            locality_network=["2001:DB8:0::/32=eu/b", "10.128.0.0/9=eu/a", "10.0.0.0/9=eu/a"], path_prefix="/skydns/",
        )
        self.expect_agreement(first, second)

    def test_each_step_of_a_rotation(self):
        old, new = (public_key(ed25519.Ed25519PrivateKey.generate()) for _ in range(2))
        first, second = (self.join({"keys": old}, jwt_key_file="keys") for _ in range(2))
        added = {"new.secret": secrets.token_hex(24), "keys": old + new, "operator.token": secrets.token_hex(24)}
        for files, names in ((added, ["jwt.secret", "new.secret"]), ({"keys": new}, "new.secret")):
            for node in (first, second):
                self.change(node, files, jwt_secret_file=names)
                self.expect_agreement(first, second)

    def test_an_earlier_release_is_not_compared(self):
        if "REGDNS_PREVIOUS" not in os.environ:
            self.skipTest("REGDNS_PREVIOUS does not name the binary of a release")
        first, second = self.join(), self.join()
        with mock.patch.dict(os.environ, REGDNS=os.environ["REGDNS_PREVIOUS"]):
            self.join(domain="other.test")
        self.expect_agreement(first, second)
