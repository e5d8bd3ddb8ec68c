"""The backup of a server that was filled until it refused writes restores into the same memory limit."""

import json
import os
import subprocess
from urllib.parse import quote

from copies import CopyTest
from memory.ballast import SMALL, UNLIMITED, define, start_store
from servers import wait_for
from workload import send

FULL = (503, 507)


def tags(size):
    return [f"{tag}{'x' * 100}" for tag in range(size // 400)]


def key(number, size):
    return "PUT", f"/v1/kv/k{number}", b"x" * (size * 3)


def instance(number, size):
    endpoint = {"type": "tcp", "value": f"10.0.{number % 50}.1:80"}
    fields = {"service_name": f"s{number // 3}", "instance_id": f"i{number}", "endpoint": endpoint, "lease": "never"}
    return "POST", "/api/v1/instances", {**fields, "tags": tags(size)}


def consul_service(number, size):
    service = {"Service": f"c{number}", "Tags": tags(size)}
    return "PUT", "/v1/catalog/register", {"Node": f"n{number}", "Address": "10.1.0.1", "Service": service}


def scoped_key(number, size):
    value = quote(json.dumps({"host": "10.0.0.1", "text": "x" * (size // 4)}))
    return "PUT", f"/v2/keys/skydns/local/skydns/east/shop/x{number}?value={value}"


def host_drain(number, size):
    return "PUT", f"/api/v1/hosts/10.{number // 250}.{number % 250}.1/drain", {"reason": "x" * (size // 20)}


class FullServers(CopyTest):
    def setUp(self):
        super().setUp()
        self.number = 0

    def fill(self, server, write, token="default", first=None):
        """Writes ever smaller entries until the smallest is refused."""
        self.number = self.number if first is None else first
        for size in (20_000, 1000, 0):
            for _ in range(10_000):
                self.number += 1
                method, path, *body = write(self.number, size)
                status, response = send(server.http, method, path, *body, tenant=token)
                if status >= 300:
                    break
            self.assertIn(status, FULL, response)

    def assert_restores(self, full, empty):
        saved = self.entries(full)
        self.cli(empty, "restore", "compared")
        self.assertEqual(self.entries(empty), saved)

    def test_several_tenants(self):
        for write in (key, consul_service):
            with self.subTest(write.__name__):
                full = self.node(*SMALL)
                # A restore takes the namespaces by name, so the largest comes last.
                for tenant in ("c", "b", "a"):
                    self.fill(full, write, tenant)
                self.assert_restores(full, self.node(*SMALL))

    def test_drains_of_tenants(self):
        full = self.node(*SMALL, "--data-dir", self.directory())
        for tenant in ("b", "a"):
            self.fill(full, instance, tenant)
            self.fill(full, host_drain, tenant, first=0)
        self.assert_restores(full, self.node(*SMALL, "--data-dir", self.directory()))

    def test_drains_that_use_up_the_reserve(self):
        (self.folder / "operator").write_text("default")
        full = self.server(*SMALL)
        self.fill(full, instance)
        self.fill(full, host_drain, first=0)
        self.assert_restores(full, self.server(*SMALL))

    def test_scoped_keys(self):
        (self.folder / "secret").write_text("s" * 48)
        signing = ("--jwt-secret-file", self.folder / "secret")
        flags = (*SMALL, "--auth", "jwt", *signing, "--operator-token-file", self.folder / "operator")
        full = self.server(*flags)
        for write, *claims in ((instance, "z"), (scoped_key, "default", "--service", "shop")):
            command = [os.environ["REGDNS"], "token", *signing, "--namespace", *claims]
            self.fill(full, write, subprocess.check_output(command, text=True, timeout=60).strip())
        self.assert_restores(full, self.server(*flags))

    def test_external_stores(self):
        for store in ("etcd", "redis"):
            with self.subTest(store):
                full, empty = (self.node(*SMALL, *start_store(self, store)) for _ in range(2))
                for tenant in ("b", "a"):
                    self.fill(full, instance, tenant)
                self.cli(full, "backup", store)
                self.cli(empty, "restore", store)
                self.assertEqual(self.entries(empty), self.entries(full))
                for server in (full, empty):
                    self.assertTrue(server.call("GET", "/readyz")["ready"])

    def test_etcd_keys_outside_the_prefix_are_saved_beside_a_large_registry(self):
        (self.folder / "operator").write_text("default")
        stores = [start_store(self, "etcd") for _ in range(2)]
        full, empty = (self.server(*SMALL, *store) for store in stores)
        for path, form in (("app/color", "value=blue"), ("app/empty", "dir=true"), ("skydns/empty", "dir=true")):
            full.call("PUT", f"/v2/keys/{path}", form, {"Content-Type": "application/x-www-form-urlencoded"})
        full.kill()
        full.start()
        for number in range(10):
            self.assertLess(define(full, f"large{number}", 400_000)[0], 300)
        self.cli(full, "backup", "first")
        self.cli(empty, "restore", "first")
        self.cli(empty, "backup", "second")
        first, second = ((self.folder / name).read_text().splitlines()[1:-1] for name in ("first", "second"))
        self.assertEqual(first, second)
        self.assertEqual(sum(path in line for line in first for path in ("/app/color", "/empty")), 3)

    def oversized_backup(self):
        large = self.node(*UNLIMITED)
        for number in range(270):
            send(large.http, *key(number, 20_000), tenant="a")
        self.cli(large, "backup", "large", "--namespace", "a")

    def test_the_limits_that_remain(self):
        self.oversized_backup()
        server = self.node(*SMALL)
        (self.folder / "operator").write_text("a")
        self.assertIn("the namespace is full", self.cli(server, "restore", "large", status=1))
        (self.folder / "operator").write_text("o" * 48)
        self.assertIn("the registry is full", self.cli(server, "restore", "large", status=1))

    def test_peers_can_hold_what_was_restored(self):
        self.oversized_backup()
        first, second = self.cluster(2, *SMALL, "--auth", "trusted", "--operator-token-file", self.folder / "operator")
        self.cli(first, "restore", "large", status=1)
        wait_for(lambda: self.entries(second) == self.entries(first), "the peer has every entry", 60)
