"""The settings that a joining node receives, and clusters with other certificates, listeners and stores."""

import base64
import json
import subprocess

from memory.ballast import start_store
from servers import DOMAIN, wait_for
from support import (  # noqa: F401
    SetupTest,
    certificate,
    ip,
    listed,
    mode,
    output,
    regdns,
    replace,
    setUpModule,
)


def run(*command):
    return output(subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=60))


def status_with(node, token):
    return node.request("GET", "/api/v1/instances", headers={"Authorization": f"Bearer {token}"})[0]


class SharedSettings(SetupTest):
    ISSUER = """it's "x": #1, [é] \\ ${HOME}"""

    @classmethod
    def setUpClass(cls):
        shared = cls.shared()
        cls.inputs = inputs = shared.directory()
        for folder in ("old", "new"):
            (inputs / folder).mkdir()
            output(regdns("keygen", "token", "--out", inputs / folder / "signing.secret"))
        (inputs / "password").write_text("correct horse\n")
        output(regdns("keygen", "user", "alice", "--password-file", "password", "--out", "users", cwd=inputs))
        output(regdns("keygen", "dnssec", "--out", "zone", cwd=inputs))
        output(regdns("keygen", "tsig", "dhcp", "--out", "dhcp.key", cwd=inputs))
        (inputs / "hosts").write_text("10.0.0.3 printer.test\n")
        flags = ["--jwt-secret-file", "old/signing.secret", "--jwt-secret-file", "new/signing.secret"]
        flags += ["--users-file", "users", "--dnssec-key", "zone", "--tsig-key-file", "dhcp.key", "--hosts", "hosts"]
        flags += ["--jwt-issuer", cls.ISSUER, "--jwt-audience", "null", "--cluster-name", "007", "--ttl", 7]
        flags += ["--locality-network", "10.1.0.0/16=eu/a", "--locality", "eu/a", "--lease-default", "77s"]
        flags += ["--check-targets", "10.77.0.0/24", "--cookie-secret", "ab" * 16]
        cls.first = shared.node().init(*flags, cwd=inputs).start()
        cls.second = shared.node()
        cls.report = output(cls.second.set_up("join", cls.first.invite(), "--lease-default", "88s"))
        shared.assert_cluster(cls.first, cls.second.start())

    def test_values(self):
        first, second = self.first.settings(), self.second.settings()
        for name in ("jwt-issuer", "jwt-audience", "cluster-name", "ttl", "locality-network", "check-targets"):
            self.assertEqual(listed(second[name]), listed(first[name]))
        self.assertEqual((second["jwt-issuer"], second["cluster-name"]), (self.ISSUER, "007"))
        self.assertEqual((second["forward"], second["lease-default"]), ("off", "88s"))

    def test_settings_of_one_machine_are_named_and_not_copied(self):
        for name in ("hosts", "locality"):
            self.assertNotIn(name, self.second.settings())
            self.assertRegex(self.report, rf"not copied:.*\b{name}\b")

    def test_the_new_node_has_private_copies_of_the_files(self):
        self.assertNotIn(str(self.inputs), self.second.text("regdns.yaml") + self.second.text("client.yaml"))
        public = {path.name for path in self.second.root.iterdir() if path.is_file() and mode(path) != 0o600}
        self.assertEqual({name for name in public if "DNSKEY" not in self.second.text(name)}, {"ca.pem"})
        self.assertEqual(mode(self.first.root / "regdns.yaml"), 0o600)

    def test_both_jwt_secrets_are_accepted_and_the_last_one_signs(self):
        claims = "--namespace", "default", "--jwt-issuer", self.ISSUER, "--jwt-audience", "null"
        for folder in ("old", "new"):
            token = output(regdns("token", *claims, "--jwt-secret-file", self.inputs / folder / "signing.secret"))
            self.assertEqual(status_with(self.second, token.strip()), 200)
        verifier = self.server("--auth", "jwt", "--jwt-secret-file", self.inputs / "new/signing.secret", *claims[2:])
        for node in (self.first, self.second):
            token = output(node.cli("token", "--namespace", "default")).strip()
            self.assertEqual([status_with(each, token) for each in (self.first, self.second, verifier)], [200] * 3)

    def test_users(self):
        for password, status in ((b"correct horse", 200), (b"wrong", 401)):
            headers = {"Authorization": f"Basic {base64.b64encode(b'alice:' + password).decode()}"}
            self.assertEqual(self.second.request("GET", "/eureka/apps", headers=headers)[0], status)

    def test_dnssec_and_tsig_keys(self):
        keys = [node.query(DOMAIN, 48)["an"] for node in (self.first, self.second)]
        self.assertEqual((len(keys[0]), keys[1]), (1, keys[0]))
        signed = run("dig", f"@{self.second.address}", "-p", 5354, "-k", self.inputs / "dhcp.key", DOMAIN, "SOA")
        self.assertIn("status: NOERROR", signed)

    def test_a_joined_node_passes_everything_on(self):
        third = self.node().join(self.second.invite())
        machine = {"dns", "http", "gossip", "join", "node"}
        second, copy = (
            {name: str(value).replace(str(node.root), "") for name, value in node.settings().items()}
            for node in (self.second, third)
        )
        self.assertLessEqual({name for name, _ in second.items() ^ copy.items()}, machine)


class ChangedSettings(SetupTest):
    def test_a_joining_node_receives_what_is_in_effect(self):
        first = self.node().init("--ttl", 7).start()
        token, secret = first.invite(), first.root / "next.secret"
        output(regdns("keygen", "token", "--out", secret))
        text = first.text("regdns.yaml").replace("ttl: 7", "ttl: 9")
        text = text.replace(f"{first.root}/jwt.secret", f"[{first.root}/jwt.secret, {secret}]")
        # The domain changes only with a restart.
        replace(first.root / "regdns.yaml", text + "domain: later.test\n")
        first.reload()
        signed = output(regdns("token", "--namespace", "default", "--jwt-secret-file", secret)).strip()
        wait_for(lambda: status_with(first, signed) == 200, "the file is reloaded")
        second = self.node().join(token).start()
        self.assertEqual((second.settings()["ttl"], status_with(second, signed)), ("9", 200))
        self.assertEqual(second.fields["domain"], DOMAIN)

    def test_a_damaged_secret_file_does_not_reach_a_joining_node(self):
        first = self.node().init().start()
        token, secret, second = first.invite(), first.text("jwt.secret"), self.node()
        replace(first.root / "jwt.secret", "")
        if second.set_up("join", token).returncode != 0:
            replace(first.root / "jwt.secret", secret)
            second.join(token)
        self.assertEqual(second.text("jwt.secret"), secret)

    def test_a_node_that_was_started_with_flags_and_relative_paths_invites(self):
        first = self.node().init()
        first.launcher = ["env", "--chdir", str(first.root), "REGDNS_DOMAIN=corp.test"]
        first.flags = ["--http", f"{first.address}:8080", "--gossip", f"{first.address}:7946", "--node", first.node]
        first.flags += ["--dns", f"{first.address}:53", "--tls-ca", "ca.pem", "--tls-ca-key", "ca.key", "--auth", "jwt"]
        first.flags += ["--jwt-secret-file", "jwt.secret", "--operator-token-file", "operator.token"]
        first.flags += ["--gossip-key", first.text("gossip.key").strip(), "--forward", "off"]
        second = self.joined(first.start())
        self.assertEqual(second.fields["domain"], "corp.test")
        wait_for(lambda: len(second.alive()) == 2, "the node has joined")

    def test_a_cluster_with_a_passphrase(self):
        file = self.directory() / "passphrase"
        output(regdns("keygen", "token", "--out", file))
        first = self.node().init("--passphrase-file", file).start()
        self.assert_cluster(first, self.joined(first))


class Certificates(SetupTest):
    def test_own_certificates(self):
        directory, first, second = self.directory(), self.node(), self.node()
        ca = certificate(directory, "company")

        def flags(name, signer, address):
            pem, key = certificate(directory, name, signer, address)
            return "--tls-cert", pem, "--tls-key", key

        first.ca = second.ca = ca[0]
        first.init("--tls-ca", ca[0], *flags("first", ca, first.address)).start()
        token = first.invite()
        for title, given in {
            "no certificate": (),
            "another CA": flags("foreign", certificate(directory, "other"), second.address),
            "another address": flags("misnamed", ca, "10.0.0.1"),
        }.items():
            with self.subTest(title):
                self.assert_refused(self.node(address=second.address), "join", token, *given, pattern="--tls-cert")
                self.assertEqual(first.uses_left().get(token.id), 1)
            token = first.invite()
        second.join(token, *flags("second", ca, second.address)).start()
        self.assert_cluster(first, second)
        self.assertEqual(second.certificate()["subject"], ((("commonName", "second"),),))
        self.assertFalse((first.root / "ca.key").exists() or (second.root / "ca.key").exists())

    def test_client_certificates(self):
        directory = self.directory()
        ca = certificate(directory, "clients")
        pem, key = certificate(directory, "client", ca)
        identity = "--cert", pem, "--key", key
        first, second = self.node().init("--tls-client-ca", ca[0]).start(), self.node()
        token = first.invite(*identity)
        self.assert_refused(second, "join", token, pattern="--cert|client certificate")
        second.join(token, *identity).start()
        wait_for(lambda: len(second.json("members", *identity)) == 2, "the node has joined")
        self.assert_fails(second.cli("members", "--server", second.url), "certificate")

    def test_every_port_has_a_certificate_with_the_documented_names(self):
        def listeners(node):
            ports = {"--etcd": 2379, "--dns-tls": 853, "--dns-https": 443}
            return [word for flag, port in ports.items() for word in (flag, f"{node.address}:{port}")]

        first, second = self.node(), self.node()
        first.init(*listeners(first), "--tls-name", "regdns.example.com").start()
        second.join(first.invite(), *listeners(second)).start().add("web")
        for node in (first, second):
            for port in (8080, 2379, 853, 443):
                for name in (node.address, node.name, "localhost", "127.0.0.1", "::1", "regdns.example.com"):
                    self.assertIsNotNone(node.certificate(name, port), f"{name} at {node.name}:{port}")
        self.assertIsNone(second.certificate(first.address))
        trust = f"+tls-ca={first.ca}", "+tls-hostname=regdns.example.com"
        self.assertEqual(run("kdig", f"@{second.address}", *trust, "+short", f"web.{DOMAIN}").strip(), "10.0.0.9")
        token = output(second.cli("token", "--namespace", "default")).strip()
        etcdctl = "env", "ETCDCTL_API=3", "etcdctl", "--endpoints", f"https://{second.address}:2379"
        self.assertEqual(run(*etcdctl, "--cacert", first.ca, "--user", f"token:{token}", "put", "/a", "b"), "OK\n")

    def test_ipv6(self):
        first, second = self.node(address="fd77::1"), self.node(address="fd77::2")
        for node in (first, second):
            ip("address", "add", node.address, "dev", "lo", "nodad")
        second.join(first.init().start().invite()).start()
        wait_for(lambda: len(first.alive()) == 2, "the node has joined")
        self.assertIsNotNone(second.certificate())

    def test_commands_warn_about_a_node_that_differs_or_has_stopped(self):
        first = self.node().init().start()
        second = self.node().join(first.invite())
        replace(second.root / "jwt.secret", "x" * 40)
        second.start()
        wait_for(lambda: "--jwt-secret-file" in str(first.json("invite")["warnings"]), "the invitation has a warning")
        second.stop()
        wait_for(lambda: first.alive() == [first.name], "the node has left")
        issued = first.cli("token", "--namespace", "a", "--client-config", self.directory() / "a.yaml")
        self.assertIn(f"omits {second.name}", issued.stderr)

    def test_wildcard_listeners_advertise_the_chosen_address(self):
        chosen = ("10.79.0.1", "10.79.1.1")
        for number, address in enumerate(chosen):
            self.interface(f"lan{number}", f"{address}/24")
        for address in chosen:
            for flags in (("--gossip", "0.0.0.0:17946"), start_store(self, "redis")):
                with self.subTest(address=address, flags=flags):
                    node = self.node(address=address)
                    node.port = 18080
                    node.init("--http", "0.0.0.0:18080", *flags).start()
                    invitation = node.json("invite")
                    node.stop()
                    self.assertEqual(invitation["address"], f"{address}:18080")

    def test_an_invitation_for_an_address_outside_the_certificate_is_reported(self):
        result = self.node().init().start().cli("invite", "--address", "10.77.0.1:8080", "--output", "json")
        self.assertIn("--tls-name", result.stderr + str(json.loads(result.stdout or "{}").get("warnings")))


class Stores(SetupTest):
    def check(self, kind):
        first = self.node().init(*start_store(self, kind)).start()
        first.add("before")
        second = self.joined(first)
        self.assertEqual(second.fields["store"], kind)
        second.add("after")
        wait_for(lambda: second.addresses("before") and first.addresses("after"), "both nodes use the store")
        issued = second.cli("token", "--namespace", "a", "--client-config", self.directory() / "a.yaml")
        self.assertRegex(issued.stderr, r"may not list all nodes \(only gossip")
        token = first.invite()
        first.stop()
        first.start()
        self.node().join(token)

    def test_etcd(self):
        self.check("etcd")

    def test_redis(self):
        self.check("redis")
