"""Whatever the server accepts can be backed up and restored, and exported and imported. $REGDNS_SEED sets the seed."""

import os
from pathlib import Path

from copies import KEY, CopyTest
from workload import Workload

SEED = os.environ.get("REGDNS_SEED", "1")
TENANTS = ("default", "team")


def listed_routes():
    """Returns the routes of routes.tsv, each with the reason why it is not exercised, if there is one."""
    lines = Path(__file__).with_name("routes.tsv").read_text().splitlines()
    return dict(line.partition("\t")[::2] for line in lines if not line.startswith("#"))


class RoundTrip(CopyTest):
    def restored(self, original, *flags):
        copy = self.node(*flags)
        self.cli(original, "backup", "backup")
        self.cli(copy, "restore", "backup")
        return copy

    def imported(self, original, *options, flags=()):
        copy = self.node(*flags)
        for tenant in TENANTS:
            self.cli(original, "export", "export", "--namespace", tenant)
            self.cli(copy, "import", "export", "--namespace", tenant, *options)
        return copy

    def assert_all_same(self, original, copy):
        for tenant in TENANTS:
            with self.subTest(REGDNS_SEED=SEED, tenant=tenant):
                self.assert_same(original, copy, tenant)

    def test_random_writes(self):
        original = self.node()
        workloads = [Workload(original, tenant, SEED, KEY) for tenant in TENANTS]
        for workload in workloads:
            workload.run(rounds=20)
        self.assert_all_same(original, self.restored(original))

        for workload in workloads:
            workload.leases = True
            workload.run(rounds=20)
        self.assert_all_same(original, self.imported(original))

        # Only an import makes a Eureka instance permanent. A backup has no sessions and locked keys.
        permanent = self.imported(original, "--lease", "never")
        for tenant in TENANTS:
            Workload(permanent, tenant, SEED, KEY).destroy_sessions()
        self.assert_all_same(permanent, self.restored(permanent))

        accepted = {route for workload in workloads for route in workload.accepted}
        accepted |= {"* " + route.split()[1] for route in accepted}
        self.assertEqual({route for route, reason in listed_routes().items() if not reason} - accepted, set())

    def test_largest_instances(self):
        original = self.node()
        for size in Workload(original, "team", SEED, KEY).largest_instances():
            self.assertTrue(64_000 < size < 65_536, size)
        self.assert_all_same(original, self.restored(original))
        self.assert_all_same(original, self.imported(original))

    def test_largest_values(self):
        original = self.node()
        self.assertEqual(Workload(original, "team", SEED, KEY).largest_values(), 4)
        self.assert_all_same(original, self.restored(original))
        self.assert_all_same(original, self.imported(original))

    def test_largest_values_under_a_memory_limit(self):
        """The lists of these values exceed the response limit, so the servers are compared by their backups."""
        for limit in ("64MiB", "128MiB"):
            flags = ("--memory-limit", limit)
            original = self.node(*flags)
            self.assertGreaterEqual(Workload(original, "team", SEED, KEY).largest_values(), 2)
            for copy in (self.restored(original, *flags), self.imported(original, flags=flags)):
                self.assertEqual(self.entries(copy), self.entries(original))

    def test_every_route_of_the_http_api_is_listed(self):
        paths = self.node().call("GET", "/openapi.json")["paths"]
        methods = ("put", "post", "patch", "delete")
        described = {f"{method.upper()} {path}" for path in paths for method in paths[path] if method in methods}
        self.assertEqual(described, {route for route in listed_routes() if " /api/v1/" in route})
