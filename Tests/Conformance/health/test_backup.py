"""Checks, drains and policies in exports and backups."""

import json
import os
import subprocess

from servers import wait_for
from support import HealthTest

CHECK = {"type": "http", "path": "/healthz", "interval": "200ms", "timeout": "2s", "fall": 1}
# A proxy header makes a request from loopback count as remote.
REMOTE = {"X-Forwarded-For": "192.0.2.1"}


class BackupTest(HealthTest):
    def setUp(self):
        self.source, self.web, self.file = self.server(), self.backend(), self.directory() / "file"
        self.source.register("web", self.web.endpoint, CHECK, instance_id="checked")
        self.source.register("db", "192.0.2.2:5432", instance_id="drained", lease="never")
        self.source.call("PUT", "/api/v1/instances/drained/drain", {"reason": "upgrade"})
        self.source.call("PUT", "/api/v1/hosts/192.0.2.9/drain")
        self.source.call("PUT", "/api/v1/policies/db", {"weighted": True, "max_answers": 2})
        wait_for(lambda: self.source.addresses("web"), "the check passes")

    def run_command(self, server, command, *flags):
        arguments = [os.environ["REGDNS"], command, self.file, "--server", server.http, *flags]
        arguments += ["--output", "table"] if command in ("import", "restore") else []
        result = subprocess.run(arguments, capture_output=True, text=True, timeout=60)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout.strip()

    def stop_backend(self):
        self.web.stop()
        wait_for(lambda: not self.source.addresses("web"), "the check fails")

    def instance(self, server, instance_id):
        return server.call("GET", f"/api/v1/instances?id={instance_id}")["instances"][0]

    def assert_copied(self, target):
        """The target has the definitions and the owner's statuses, but none of the source's results."""
        for path in ("/api/v1/drains", "/api/v1/policies"):
            self.assertEqual(target.call("GET", path), self.source.call("GET", path))
        checked = self.instance(target, "checked")
        self.assertEqual(checked["checks"], self.instance(self.source, "checked")["checks"])
        self.assertFalse(checked.get("ttl"))
        self.assertIn("has not passed yet", checked["health"]["reason"])
        self.assertEqual(target.addresses("db"), [])
        self.web.start()
        wait_for(lambda: target.addresses("web"), "the copied check passes")
        target.call("DELETE", "/api/v1/instances/drained/drain")
        wait_for(lambda: target.addresses("db"), "the undrained instance resolves")

    def test_export_and_import(self):
        self.stop_backend()
        self.run_command(self.source, "export")
        target = self.server()
        self.assertEqual(self.run_command(target, "import"), "5 new")
        self.assertEqual(self.run_command(target, "import"), "5 unchanged")
        self.assert_copied(target)

    def test_backup_and_restore(self):
        self.stop_backend()
        self.run_command(self.source, "backup")
        target = self.server()
        self.assertEqual(self.run_command(target, "restore", "--dry-run").count("would create"), 5)
        self.assertEqual(target.call("GET", "/api/v1/drains"), {"drains": []})
        self.assertEqual(self.run_command(target, "restore"), "namespace default: 5 created")
        self.assert_copied(target)

    def test_a_transition_is_not_a_difference(self):
        self.run_command(self.source, "backup")
        self.stop_backend()
        # A probe that connects while the backend stops is reset. The next probe then changes the reason once more.
        wait_for(lambda: "connection refused" in self.source.health("checked")["reason"], "a probe is refused")
        health = self.instance(self.source, "checked")["health"]
        self.assertEqual(self.run_command(self.source, "restore"), "namespace default: 5 unchanged")
        self.assertEqual(self.instance(self.source, "checked")["health"], health)

    def test_prune_deletes_newer_drains_and_policies(self):
        self.run_command(self.source, "backup")
        self.source.call("PUT", "/api/v1/instances/checked/drain")
        self.source.call("PUT", "/api/v1/hosts/127.0.0.1/drain")
        self.source.call("PUT", "/api/v1/policies/Web", {"failover": True})
        report = self.run_command(self.source, "restore", "--prune", "--yes")
        self.assertEqual(report, "namespace default: 5 unchanged, 3 deleted")
        wait_for(lambda: self.source.addresses("web"), "the undrained instance resolves")
        self.assertEqual(len(self.source.call("GET", "/api/v1/policies")["policies"]), 1)

    def test_the_lease_of_a_drained_instance_is_not_exported_as_suspended(self):
        self.source.register("db", "192.0.2.9:5432", instance_id="leased", ttl=60)
        line = self.exported("leased")
        self.assertEqual((line["instance"]["status"], line["instance"]["ttl"], line.get("details")), ("UP", 60, None))

    def exported(self, instance_id):
        lines = map(json.loads, self.source.call("GET", "/api/v1/export").splitlines())
        return next(line for line in lines if line.get("instance", {}).get("instance_id") == instance_id)

    def test_a_file_cannot_authorize_a_probe(self):
        line, target = self.exported("checked"), self.server()
        self.assertEqual(target.request("POST", "/api/v1/import", line, REMOTE)[0], 400)
        # The source already runs this check, so a remote client may repeat it, but not change it.
        self.source.call("POST", "/api/v1/import", line, REMOTE)
        line["instance"]["checks"][0]["path"] = "/admin"
        self.assertEqual(self.source.request("POST", "/api/v1/import", line, REMOTE)[0], 400)
        line["instance"]["checks"][0]["host"] = "10.77.0.9"
        self.assertEqual(target.request("POST", "/api/v1/import", line)[0], 400)
        forged = {"status": "UP", "node": target.name, "registrant": "local", "checks": [CHECK]}
        del line["instance"]["checks"]
        line["details"] = {"origin": "amalgam8", "extra": {"_regdns": forged}}
        self.assertEqual(target.request("POST", "/api/v1/import", line, REMOTE)[0], 400)
        self.assertFalse(target.call("GET", "/api/v1/services")["services"])

    def test_a_browser_cannot_authorize_a_probe(self):
        browser, target = {"Sec-Fetch-Site": "same-origin"}, self.server()
        service = {"Name": "api", "Address": "127.0.0.1", "Check": {"TCP": self.web.endpoint, "Interval": "1s"}}
        for method, path, body in (
            ("POST", "/api/v1/import", self.exported("checked")),
            ("PUT", "/v1/agent/service/register", service),
        ):
            status, error = target.request(method, path, body, browser)
            self.assertEqual(status, 400, path)
            self.assertIn("loopback", str(error))
            target.call(method, path, body)

    def test_invalid_lines_name_the_field(self):
        instance = {"service_name": "s", "endpoint": {"type": "tcp", "value": "192.0.2.1:80"}}
        for line, field in (
            ({"drain": {"instance": "a", "host": "192.0.2.1"}}, "either"),
            ({"drain": {"host": "192.0.2.1", "since": "today"}}, "since"),
            ({"drain": {"instance": "a", "reason": "x" * 2000}}, "reason"),
            ({"policy": "web", "value": {"fail_open": 101}}, "fail_open"),
            ({"policy": "x" * 200, "value": {}}, "service name"),
            ({"instance": {**instance, "checks": [{"type": "script"}]}}, "checks[0].type"),
        ):
            status, body = self.source.request("POST", "/api/v1/import", line)
            self.assertEqual(status, 400, line)
            self.assertIn(field, str(body))
