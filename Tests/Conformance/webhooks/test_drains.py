"""Planned maintenance causes no message, and does not hide a failure."""

from receiver import SHORT_LEASES, WebhookTest
from sites.linked import add, report


class Drains(WebhookTest):
    def test_only_failures_are_reported(self):
        receiver = self.receiver()
        node = self.server("--webhook", receiver.url, *SHORT_LEASES)
        report(node, add(node, "10.1.0.1", "failing"), "critical", "disk full")
        for service, lease in (("rebooted", 10), ("failing", "never"), ("expiring", "never")):
            node.register(service, "10.1.0.2:80", instance_id=f"{service}-1", lease=lease)
            node.table("drain", f"{service}/{service}-1", "--reason", "upgrade")
        node.register("expiring", "10.1.0.3:80", instance_id="spare", lease=1)

        self.assertEqual(receiver.collect(2), ["service_down expiring", "service_down failing"])
        reasons = {event["service"]: event["reason"] for message in receiver.messages for event in message["events"]}
        self.assertIn("spare, stopped renewing its lease", reasons["expiring"])
        self.assertNotIn("upgrade", reasons["failing"])
        receiver.expect_silence(20)
