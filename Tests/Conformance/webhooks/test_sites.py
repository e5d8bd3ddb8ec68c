"""A failover whose site changes."""

from receiver import WebhookTest
from sites.linked import add, policy, until


class Sites(WebhookTest):
    def test_a_failover_moves_on_and_then_has_no_site_left(self):
        receiver = self.receiver()
        west, north = self.site("west"), self.site("north")
        east = self.site("east", "--webhook", receiver.url, west=[west], north=[north])
        for service, sites in [("moving", [west, north]), ("lost", [west]), ("unused", [])]:
            for site in sites:
                add(site, "10.2.0.1", service)
            policy(east, "west", "north", service=service)
        until(east, "north._site.moving", "10.2.0.1")
        self.assertEqual(receiver.next(), ["site_failover lost", "site_failover moving"])
        for service in ("moving", "lost"):
            west.call("DELETE", f"/api/v1/services/{service}")
        self.assertEqual(receiver.next(), ["site_failover moving", "site_failover_lost lost"])
        self.assertEqual([event.get("site") for event in receiver.messages[1]["events"]], [None, "north"])
        add(east, "10.1.0.1", "lost")
        self.assertEqual(receiver.next(), ["site_failback lost"])
