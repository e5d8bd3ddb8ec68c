"""How failover and fail-open rank preserved leases."""

from preserving import PreservationTest
from servers import wait_for
from sites.linked import add, report


class Preservation(PreservationTest):
    def start(self, **policy):
        self.node = self.server(*self.FLAGS)
        self.node.call("PUT", "/api/v1/policies/web", policy)
        return self.node

    def expect(self, *numbers):
        expected = [f"10.0.0.{number}" for number in numbers]
        wait_for(lambda: sorted(self.node.addresses("web")) == expected, f"web resolves to {expected}")

    def test_a_standby_takes_over_until_heartbeats_resume(self):
        node = self.start(failover=True)
        add(node, "10.0.0.2", priority=20)
        leases = self.leases(node, "10.0.0.1")
        self.expect(1)
        leases.lapse()
        self.expect(2)
        leases.resume()
        self.expect(1)

    def test_a_preserved_instance_stays_in_a_priority_that_has_a_healthy_one(self):
        node = self.start(failover=True)
        healthy = add(node, "10.0.0.2")
        add(node, "10.0.0.3", priority=20)
        self.leases(node, "10.0.0.1").lapse()
        self.expect(1, 2)
        report(node, healthy, "critical")
        self.expect(3)

    def test_preserved_instances_count_on_neither_side_of_the_fail_open_threshold(self):
        node = self.start(fail_open=50)
        add(node, "10.0.0.4")
        report(node, add(node, "10.0.0.5"), "critical")
        self.leases(node, "10.0.0.1", "10.0.0.2", "10.0.0.3").lapse()
        # 1 of 2 is not below the threshold, but 1 of 5 would be.
        self.expect(1, 2, 3, 4)
        # 1 of 3 is below it, but 4 of 6 would not be.
        report(node, add(node, "10.0.0.6"), "critical")
        self.expect(1, 2, 3, 4, 5, 6)

    def test_without_a_healthy_instance_preserved_ones_beat_failing_ones(self):
        node = self.start(fail_open=100)
        report(node, add(node, "10.0.0.2"), "critical")
        leases = self.leases(node, "10.0.0.1", priority=20)
        self.expect(1, 2)
        leases.lapse()
        self.expect(1)
        node.call("PUT", "/api/v1/policies/web", {"fail_open": 100, "failover": True})
        self.expect(1)
