"""A preserved lease does not make its zone eligible."""

from health.preserving import PreservationTest
from servers import wait_for
from zones import NETWORKS, add, ask, zones_for


class Preservation(PreservationTest):
    def setUp(self):
        self.node = self.server(*self.FLAGS, *NETWORKS)
        self.node.call("PUT", "/api/v1/policies/web", {"prefer_local": True})
        for zone in (2, 3):
            add(self.node, zone)

    def expect(self, zones):
        for name in ("web", "a._zone.web"):
            wait_for(lambda n=name: zones_for(self.node, 1, n) == zones, f"{name} has the zones {zones}")

    def test_the_region_takes_over_until_heartbeats_resume(self):
        leases = self.leases(self.node, "10.1.0.1", locality="eu/a")
        self.expect({1})
        leases.lapse()
        # The region contains the preserved instance.
        self.expect({1, 2})
        self.node.call("PUT", "/api/v1/instances/web-2-1/drain")
        self.expect({1, 3})
        leases.resume()
        self.expect({1})

    def test_a_preserved_instance_stays_in_a_zone_that_has_a_healthy_one(self):
        add(self.node, 1, 2)
        self.leases(self.node, "10.1.0.1", locality="eu/a").lapse()
        addresses = [record.address for record in ask(self.node, "web", 1).answer[0]]
        self.assertCountEqual(addresses, ["10.1.0.1", "10.1.0.2"])
