"""What a restore or an import does to drained instances, to other nodes' checks and to other applications' keys."""

import os
import pty
import subprocess

from memory.ballast import start_store
from servers import wait_for
from support import ChangeTest, command, etcdctl, events, history, output, run


class ScopedDrains(ChangeTest):
    def setUp(self):
        self.source, credentials = self.tenants()
        self.target, _ = self.tenants()
        self.full, self.scoped = credentials("default"), credentials("default", "--service", "web")
        self.file = self.directory() / "file"
        output(self.source, "add", "web", "10.0.0.1:80", "--id", "a", "--lease", "never", *self.token(self.full))
        output(self.source, "drain", "web", *self.token(self.full))

    def token(self, headers):
        return "--token", headers["Authorization"].split()[1]

    def check_copy(self, save, saver, *load):
        self.assertEqual(run(self.source, save, self.file, *self.token(saver)).returncode, 0)
        output(self.target, *load, self.file, *self.token(self.scoped))
        entries = history(self.target, "", self.full)
        # A third change would be that of the instance, when its drain arrives.
        self.assertEqual(sum(len(entry["changes"]) for entry in entries), 2, events(entries))
        self.assertEqual(self.target.call("GET", "/api/v1/instances/a", None, self.full)["status"], "OUT_OF_SERVICE")

    def test_a_scoped_backup(self):
        self.check_copy("backup", self.scoped, "restore")

    def test_one_service_of_a_whole_backup(self):
        self.check_copy("backup", self.full, "restore", "--service", "web")

    def test_a_scoped_export(self):
        self.check_copy("export", self.scoped, "import")

    def test_a_drain_for_an_absent_instance_stays_in_its_scope(self):
        def drain(headers, instance, **fields):
            line = {"drain": {"instance": instance, **fields}}
            return self.target.request("POST", "/api/v1/import", line, headers)[0]

        self.assertEqual([drain(self.full, "x", service="db"), drain(self.full, "y")], [200, 200])
        for instance, fields in (("x", {"service": "web"}), ("y", {"service": "web"}), ("z", {"service": "db"})):
            self.assertEqual(drain(self.scoped, instance, **fields), 403)
        self.assertEqual([drain(self.scoped, "z"), drain(self.scoped, "z", service="web")], [403, 200])
        output(self.target, "add", "db", "10.0.0.2:80", "--id", "z", *self.token(self.full))
        self.assertEqual(self.target.addresses("db"), ["10.0.0.2"])
        for name in ("backup", "restore"):
            output(self.target, name, self.file, *self.token(self.full))
        self.assertEqual(self.target.addresses("db"), ["10.0.0.2"])


class Notices(ChangeTest):
    def test_skipped_entries(self):
        source, backup = self.server(node="old"), self.directory() / "backup"
        source.register("web", source.http, {"type": "tcp"})
        output(source, "backup", backup)
        self.assertNotIn("incomplete", run(source, "restore", backup).stderr)
        result = run(self.server(node="new"), "restore", backup, "--output", "table")
        self.assertEqual(result.returncode, 0)
        self.assertIn("is incomplete, because it skipped 1", result.stderr.splitlines()[-1])

    def test_keys_of_other_applications(self):
        node, backup = self.server(*start_store(self, "etcd"), "--etcd", "127.0.0.1:0"), self.directory() / "backup"

        def state():
            return etcdctl(node, "get", "/other/key", "--print-value-only").strip(), node.addresses("web")

        node.register("web", "10.0.0.1:80", lease="never")
        etcdctl(node, "put", "/other/key", "old")
        wait_for(lambda: output(node, "backup", backup) and "/other/key" in backup.read_text(), "the key is saved")
        self.assertNotIn("rolls back", run(node, "restore", backup).stderr)
        etcdctl(node, "put", "/other/key", "new")
        output(node, "delete", "web")
        wait_for(lambda: "rolls back 1 etcd key" in run(node, "restore", backup, "--dry-run").stderr, "it warns")

        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, b"n\n")
        result = subprocess.run(
            command(node, "restore", backup), stdin=terminal, capture_output=True, text=True, timeout=60, check=False
        )
        self.assertIn("/other/key", result.stderr)
        self.assertEqual((result.returncode, state()), (1, ("new", [])))
        self.assertNotIn("regdns:", run(node, "restore", backup, "--skip-shared-keys").stderr)
        self.assertEqual(state(), ("new", ["10.0.0.1"]))
        self.assertIn("--skip-shared-keys", run(node, "restore", backup).stderr)
        self.assertEqual(state()[0], "old")
