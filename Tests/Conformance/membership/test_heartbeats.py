"""Heartbeats that arrive at a node which does not own their leases, as behind a load balancer."""

from servers import ServerTest, wait_for


class ForwardingTest(ServerTest):
    def test_a_bulk_heartbeat_reaches_the_owner(self):
        owner, other = self.cluster(2)
        ids = [owner.register(f"web{n // 20}", f"10.0.{n // 250}.{n % 250}:80", ttl=300) for n in range(1000)]
        wait_for(lambda: len(other.call("GET", "/api/v1/instances?fields=ttl")["instances"]) == 1000, "replication")

        def heartbeats():
            instances = owner.call("GET", "/api/v1/instances?fields=last_heartbeat")["instances"]
            return [instance["last_heartbeat"] for instance in instances]

        latest = max(heartbeats())
        wait_for(
            lambda: other.call("POST", "/api/v1/heartbeats", {"ids": ids}) and min(heartbeats()) > latest,
            "the owner has all heartbeats",
        )
        self.assertEqual(other.metric("regdns_replication_leases_adopted_total"), 0)
        self.assertEqual(other.metric('regdns_gossip_dropped_total{reason="message_too_long"}'), 0)
