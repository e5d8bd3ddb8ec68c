"""The setting, and a server whose data directory holds more than its memory limit allows."""

import json
import os
import subprocess

from ballast import LARGE_COUNT, SMALL, UNLIMITED, add_ballast, define, not_ready_reasons, remove_ballast
from cgroups import MIB, CappedTest, MemoryCgroup
from servers import wait_for

TTL_CHECK = {"ID": "job", "Name": "job", "Address": "10.0.0.2", "Check": {"TTL": "1h", "Status": "passing"}}


class SettingTest(CappedTest):
    def check_config(self, *flags, cap_bytes):
        cgroup = MemoryCgroup(cap_bytes)
        self.addCleanup(cgroup.remove)
        command = [*cgroup.launcher, os.environ["REGDNS"], "check-config", "--output", "json", *flags]
        return subprocess.run(command, capture_output=True, text=True, timeout=60)

    def shown(self, result):
        return next(row["value"] for row in json.loads(result.stdout) if row["name"] == "memory-limit")

    def test_the_default_follows_the_cgroup(self):
        self.assertEqual(self.shown(self.check_config(cap_bytes=256 * MIB)), "230MiB (90% of the cgroup's 256MiB)")
        server = self.capped_server(256 * MIB)
        self.assertEqual(server.metric("regdns_memory_limit_bytes") // MIB, 230)
        self.assertIn("230MiB", json.dumps(server.call("GET", "/healthz")))

    def test_off_ignores_the_cgroup(self):
        self.assertNotIn("regdns_memory_", self.capped_server(256 * MIB, *UNLIMITED).call("GET", "/metrics"))

    def test_a_limit_above_the_cgroup_is_a_warning(self):
        result = self.check_config("--memory-limit", "1GiB", cap_bytes=256 * MIB)
        self.assertEqual((result.returncode, self.shown(result)), (0, "1GiB"))
        self.assertIn("above the cgroup's limit of 256MiB", result.stderr)

    def test_a_limit_below_the_minimum_is_an_error(self):
        result = self.check_config("--memory-limit", "10MiB", cap_bytes=256 * MIB)
        self.assertEqual(result.returncode, 2)
        self.assertIn("use at least 64MiB", result.stderr)


class StoredDataTest(CappedTest):
    def restart_above_the_limit(self, server):
        add_ballast(server)
        entries = server.metric("regdns_registry_entries")
        server.stop()
        server.start(*SMALL)
        self.assertEqual(server.metric("regdns_registry_entries"), entries)
        used, limit = (server.metric(f"regdns_memory_registry_{name}") for name in ("bytes", "limit_bytes"))
        self.assertGreater(used, 1.5 * limit)

    def test_everything_loads_and_writes_resume_after_deletes(self):
        server = self.server(persistent=True)
        server.register("web", "10.0.0.1:80", ttl=600)
        self.restart_above_the_limit(server)
        self.assertIn("the stored data exceeds the memory limit", server.log())
        self.assertEqual(not_ready_reasons(server), "")
        self.assertIn("the registry is full", json.dumps(server.call("GET", "/readyz")))
        self.assertEqual(server.addresses("web"), ["10.0.0.1"])
        server.call("GET", f"/api/v1/definitions/large{LARGE_COUNT - 1}")
        status, body = define(server, "new", 1)
        self.assertEqual(status, 503)
        self.assertIn("--memory-limit", json.dumps(body))
        remove_ballast(server, keep=range(5))
        self.assertLess(define(server, "new", 1)[0], 300)
        self.assertNotIn("the registry is full", json.dumps(server.call("GET", "/readyz")))

    def test_heartbeats_health_changes_deletes_and_expiry_continue(self):
        server = self.server("--lease-min", "1s", "--etcd", "127.0.0.1:0", persistent=True)
        web = server.register("web", "10.0.0.1:80", ttl=600)
        server.call("PUT", "/v1/agent/service/register", TTL_CHECK)
        server.call("PUT", "/v1/kv/key", "value")
        server.call("PUT", "/v2/keys/folder/key?value=v")
        session = server.call("PUT", "/v1/session/create", {"TTL": "1h"})["ID"]
        self.restart_above_the_limit(server)

        server.call("PUT", f"/api/v1/instances/{web}/heartbeat")
        server.call("PUT", f"/v1/session/renew/{session}")
        server.call("PUT", "/v1/agent/check/pass/service:job?note=" + "p" * 300)
        server.call("PUT", "/v1/agent/check/fail/service:job?note=" + "f" * 900)
        self.assertEqual(server.addresses("job"), [])
        server.call("PUT", f"/api/v1/instances/{web}/drain")
        wait_for(lambda: not server.addresses("web"), "the drained instance no longer resolves")

        server.call("DELETE", "/v1/kv/key")
        server.call("DELETE", "/v2/keys/folder/key")
        server.call("PUT", f"/v1/session/destroy/{session}")
        server.call("PUT", "/v1/agent/service/deregister/job")
        server.call("DELETE", f"/api/v1/instances/{web}")

    def test_leases_expire(self):
        server = self.server("--lease-min", "1s", persistent=True)
        add_ballast(server)
        server.register("brief", "10.0.0.1:80", ttl=5)
        server.stop()
        server.start(*SMALL)
        wait_for(lambda: server.metric("regdns_registry_expirations_total") == 1, "the lease has expired")

    def test_a_source_reports_the_limit(self):
        server, catalog = self.server(persistent=True), self.directory()
        add_ballast(server)
        server.stop()
        instance = {"service_name": "printer", "endpoint": {"type": "tcp", "value": "10.0.0.9:631"}}
        (catalog / "default.json").write_text(json.dumps({"instances": [instance]}))
        server.start(*SMALL, "--catalog-files", catalog)
        wait_for(lambda: "--memory-limit" in json.dumps(server.call("GET", "/api/v1/sources")), "the source reports it")
