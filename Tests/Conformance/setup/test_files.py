"""What `init` and `join` write, what they do with existing files, and what they leave behind when they fail."""

import fcntl
import json
import os
import shlex
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

from servers import Server
from support import (  # noqa: F401
    MODES,
    SECRETS,
    SetupTest,
    certificate,
    environment,
    ip,
    mode,
    output,
    regdns,
    setUpModule,
    snapshot,
)


class Files(SetupTest):
    @classmethod
    def setUpClass(cls):
        cls.first = cls.shared().node().init().start()

    def prepared(self, files):
        node = self.node()
        node.root.mkdir(0o700)
        for name, text in files.items():
            (node.root / name).touch(0o600)
            (node.root / name).write_text(text)
        return node

    def assert_join_refused(self, node, *flags, pattern):
        token = self.first.invite()
        self.assert_refused(node, "join", token, *flags, pattern=pattern)
        self.assertEqual(self.first.uses_left().get(token.id), 1)
        return token

    def test_secrets_are_private_under_any_umask(self):
        node = self.node()
        node.launcher = ["sh", "-c", 'umask 0; exec "$@"', "sh"]
        node.init()
        self.assertEqual({path.name: mode(path) for path in node.root.iterdir() if path.is_file()}, MODES)
        self.assertEqual(mode(node.root) & 0o022, 0)
        texts = [each.text(name) for each in (node, self.first) for name in SECRETS]
        self.assertEqual(len(set(texts)), len(texts))

    def test_repeating_init_changes_nothing(self):
        flags = "--ttl", 7, "--tls-name", "a.example", "--tls-name", "b.example", "--lease-default", "120s"
        node = self.node().init(*flags)
        before = snapshot(node.root)
        self.assertFalse(json.loads(output(node.set_up("init", *flags, "--output", "json")))["changed"])
        self.assertIn("nothing was changed", output(regdns("init", "--dir", node.root)))
        self.assertEqual(snapshot(node.root), before)
        self.assert_refused(node, "init", "--ttl", 8, pattern="--ttl")
        self.assert_fails(regdns("init", "--dir", node.root, "--address", "10.77.0.1"), "--address")
        self.assert_join_refused(node, pattern="another cluster")

    def test_repeating_join_needs_no_further_use(self):
        token, node = self.first.invite("--uses", 2), self.node()
        before = snapshot(node.join(token).root)
        self.assertEqual(snapshot(node.join(token).root), before)
        self.assertEqual(self.first.uses_left()[token.id], 1)
        output(self.first.cli("invite", "--cancel", token.id))
        self.assertEqual(snapshot(node.join(token).root), before)

    def test_repeating_init_restores_the_client_file_but_no_secret(self):
        node = self.node().join(self.first.invite())
        before = node.settings("client.yaml")
        (node.root / "client.yaml").unlink()
        output(regdns("init", "--dir", node.root))
        after = node.settings("client.yaml")
        self.assertIn(node.url, after["servers"])
        self.assertEqual(after | {"servers": []}, before | {"servers": []})
        self.assertEqual(mode(node.root / "client.yaml"), 0o600)
        (node.root / "jwt.secret").unlink()
        self.assertIn("jwt.secret", regdns("init", "--dir", node.root).stderr)
        self.assertFalse((node.root / "jwt.secret").exists())

    def test_concurrent_inits_leave_one_working_node(self):
        node = self.node()
        with ThreadPoolExecutor(3) as pool:
            results = list(pool.map(lambda _: node.set_up("init", "--forward", "off"), range(3)))
        self.assertIn(0, [result.returncode for result in results], results)
        self.assertEqual(sorted(path.name for path in node.root.iterdir()), sorted(MODES))
        self.assertEqual(node.start().alive(), [node.name])

    def test_a_directory_that_another_command_has_locked_is_left_alone(self):
        node = self.prepared({})
        descriptor = os.open(node.root, os.O_RDONLY)
        self.addCleanup(os.close, descriptor)
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        self.assert_refused(node, "init", pattern="another command")
        self.assert_join_refused(node, pattern="another command")

    def test_another_configuration_file_is_never_replaced(self):
        node = self.prepared({"regdns.yaml": "ttl: 7\n"})
        self.assert_refused(node, "init", pattern="--config")
        self.assert_join_refused(node, pattern="--config")
        moved = (node.root / "regdns.yaml").rename(node.directory / "old.yaml")
        self.assertEqual(node.init("--config", moved).settings()["ttl"], "7")

    def test_another_client_file_is_never_replaced(self):
        text = "servers: [https://127.0.0.1:1]\ntoken: the-only-copy\n"
        node = self.prepared({"client.yaml": text})
        node.set_up("init", "--forward", "off")
        self.assertEqual(node.text("client.yaml"), text)

    def test_init_uses_existing_secrets(self):
        node = self.prepared({})
        for kind, name in (("gossip", "gossip.key"), ("token", "jwt.secret"), ("token", "operator.token")):
            output(regdns("keygen", kind, "--out", node.root / name))
        certificate(node.root, "ca")
        before = snapshot(node.root)
        self.assertLessEqual(before.items(), snapshot(node.init().root).items())
        self.assertEqual(node.settings("client.yaml")["token"], node.text("operator.token").strip())
        self.assertIsNotNone(node.start().certificate())
        self.assert_cluster(node, self.joined(node))

    def test_init_rejects_unusable_secrets(self):
        other_key = certificate(self.directory(), "other")[1].read_text()
        for files, pattern in (
            ({"gossip.key": "short\n"}, "gossip"),
            ({"jwt.secret": ""}, "jwt"),
            ({"operator.token": "\n"}, "operator"),
            ({"ca.key": other_key}, r"ca\.(pem|key)"),
            ({"ca.pem": self.first.text("ca.pem")}, r"ca\.(pem|key)"),
            ({"ca.pem": self.first.text("ca.pem"), "ca.key": other_key}, r"ca\.(pem|key)"),
        ):
            with self.subTest(list(files)):
                self.assert_refused(self.prepared(files), "init", pattern=pattern)

    def test_join_accepts_only_the_secrets_of_the_cluster(self):
        foreign = self.node().init()
        for name in (*SECRETS, "ca.pem"):
            with self.subTest(name):
                token = self.assert_join_refused(self.prepared({name: foreign.text(name)}), pattern=name)
        self.prepared({name: self.first.text(name) for name in (*SECRETS, "ca.pem")}).join(token)

    def test_invalid_settings_leave_nothing_behind(self):
        for flags, pattern in (
            (["--ttl", "soon"], "--ttl"),
            (["--no-such-setting", "1"], "no-such-setting"),
            (["--users-file", "/nonexistent/users"], "users"),
            (["--tls-cert", self.first.ca], "tls-"),
            (["--lease-min", "1h", "--lease-max", "1s"], "lease"),
        ):
            with self.subTest(flags):
                self.assert_refused(self.node(folder="a/b/node"), "init", *flags, pattern=pattern)
                token = self.assert_join_refused(self.node(folder="a/b/node"), *flags, pattern=pattern)
        self.node().join(token)

    def test_an_interrupted_command_finishes(self):
        for words in (["init"], ["join", self.first.invite()]):
            node = self.node()
            command = [os.environ["REGDNS"], *words, "--dir", node.root, "--address", node.address]
            command += ["--node", node.node, "--forward", "off"]
            with subprocess.Popen(command, env=environment(), stdout=subprocess.DEVNULL) as process:
                while process.poll() is None and not (node.root / "ca.pem").exists():
                    os.sched_yield()
                process.send_signal(signal.SIGINT)
            self.assertEqual((process.returncode, node.settings()["forward"]), (0, "off"))

    def test_an_unusable_address_leaves_nothing_behind(self):
        for address in ("0.0.0.0", "example.test", "10.77.0.2:8080", "10.78.0.1"):
            with self.subTest(address):
                self.assert_refused(self.node(address=address), "init", pattern="address")

    def test_the_address_is_needed_only_if_there_are_several(self):
        def init():
            return regdns("init", "--dir", self.directory() / "node", "--forward", "off")

        ip("address", "delete", "10.77.0.1/24", "dev", "lo")
        self.interface("docker0", "172.17.0.1/16")
        self.interface("lan0", "169.254.7.7/16")
        ip("address", "add", "10.78.1.1/24", "dev", "lan0")
        ip("address", "add", "fd78::1/64", "dev", "lan0", "nodad")
        self.assertIn("10.78.1.1:8080, 127.0.0.1:8080", output(init()))
        self.interface("lan1", "10.78.2.1/24")
        self.assert_fails(init(), r"(?s)(?=.*--address)(?=.*10\.78\.1\.1)(?=.*10\.78\.2\.1)")

    def test_join_rejects_other_values_for_shared_settings(self):
        secret = self.directory() / "other.secret"
        output(regdns("keygen", "token", "--out", secret))
        for flag, value in (("--domain", "other.test"), ("--auth", "trusted"), ("--jwt-secret-file", secret)):
            with self.subTest(flag):
                token = self.assert_join_refused(self.node(), flag, value, pattern=flag)
        self.node().join(token, "--domain", "skydns.local", "--auth", "jwt")

    def test_a_full_disk_leaves_nothing_behind(self):
        node = self.node()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=16k", "tmpfs", node.directory], check=True, timeout=60)
        self.addCleanup(subprocess.run, ["umount", node.directory], check=True, timeout=60)
        self.assert_refused(node, "init", pattern="(?i)space")
        self.assert_join_refused(node, pattern="(?i)space")

    def test_join_refuses_a_registry_with_entries_and_init_retains_it(self):
        node, token = self.prepared({}), self.first.invite()
        server = Server(self.directory(), "--data-dir", str(node.root / "data"))
        self.addCleanup(server.kill)
        server.start().register("old", "10.0.0.5:80", lease="never")
        for stop in (lambda: None, server.kill, lambda: server.start().stop()):
            stop()
            self.assert_fails(node.set_up("join", token), "registry|entries")
            self.assertEqual([path.name for path in node.root.iterdir()], ["data"])
        self.assert_fails(self.node().set_up("join", token, "--data-dir", node.root / "data"), "registry|entries")
        self.assertEqual(self.first.uses_left()[token.id], 1)
        self.assertEqual(node.init().start().addresses("old"), ["10.0.0.5"])

    def test_join_accepts_an_empty_registry(self):
        node = self.prepared({})
        server = Server(self.directory(), "--data-dir", str(node.root / "data"))
        self.addCleanup(server.kill)
        server.start()
        node.join(self.first.invite())

    def test_the_name_of_a_running_member_is_not_given_twice(self):
        self.assert_join_refused(self.node(self.first.name), pattern=self.first.name)

    def test_machines_with_one_host_name_get_different_names(self):
        machines = [self.node(), self.node()]
        for node in machines:
            node.node = None
            node.join(self.first.invite())
        first, second = (node.settings()["node"] for node in machines)
        self.assertEqual(second, f"{first}-{machines[1].address.replace('.', '-')}")

    def test_the_printed_command_starts_the_node_from_any_directory(self):
        node = self.node(folder="it's a #1: [x], é")
        flags = "--dir", node.root.name, "--address", node.address, "--forward", "off", "--output", "json"
        report = json.loads(output(regdns("init", *flags, cwd=node.directory)))
        self.assertEqual(shlex.split(report["start"]), ["regdns", "serve", *node.flags])
        output(node.start().cli("token", "--namespace", "default"))
        self.assertEqual(node.alive(), [node.name])
