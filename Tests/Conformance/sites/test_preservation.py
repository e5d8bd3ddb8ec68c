"""A preserved lease is a last resort: it does not keep a name at its site."""

from health.preserving import PreservationTest
from linked import SiteTest, add, policy, report, until

NAMES = "web web.v1 _web._tcp a._zone.web web.service.consul. v1.web.service.consul."


class Preservation(PreservationTest, SiteTest):
    def test_a_name_fails_over_until_heartbeats_resume(self):
        east, _ = self.east_and_west(*self.FLAGS, "--consul-domain", "consul")
        policy(east, "west")
        leases = self.leases(east, "10.1.0.1", tags=["v1"], locality="eu/a")
        self.expect(east, NAMES, "10.1.0.1")
        leases.lapse()
        until(east, "web", "10.2.0.1")
        for kind in ("A", "SRV"):
            self.expect(east, NAMES, "10.2.0.1", kind)
        leases.resume()
        until(east, "web", "10.1.0.1")
        self.expect(east, NAMES, "10.1.0.1")

    def test_preserved_instances_stay_while_a_local_one_or_no_site_is_healthy(self):
        east, west = self.east_and_west(*self.FLAGS)
        policy(east, "west", fail_open=50)
        healthy = add(east, "10.1.0.9")
        self.leases(east, "10.1.0.1", "10.1.0.2").lapse()
        self.expect(east, "web", "10.1.0.1 10.1.0.2 10.1.0.9")
        report(east, healthy, "critical")
        until(east, "web", "10.2.0.1")
        report(west, "w", "critical")
        until(east, "web", "10.1.0.1 10.1.0.2")

    def test_a_site_with_only_preserved_instances_is_passed_over(self):
        west, south = self.site("west", *self.FLAGS), self.site("south")
        add(south, "10.3.0.1")
        leases = self.leases(west, "10.2.0.1")
        east = self.site("east", west=[west], south=[south])
        policy(east, "west", "south")
        until(east, "web", "10.2.0.1")
        leases.lapse()
        until(east, "web", "10.3.0.1")
        leases.resume()
        until(east, "web", "10.2.0.1")
