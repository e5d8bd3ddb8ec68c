"""A standalone node with tenants, across a restart."""

from changes.support import token
from receiver import SHORT_LEASES, WebhookTest, crash


class Restart(WebhookTest):
    def test_a_restart_during_a_delivery_repeats_nothing(self):
        receiver, secret = self.receiver(), self.directory() / "secret"
        secret.write_text("a secret of more than thirty-two bytes")
        flags = ["--auth", "jwt", "--jwt-secret-file", secret, "--webhook", receiver.url, *SHORT_LEASES]
        receiver.delay = 6
        node = self.server(*flags, persistent=True)
        for namespace in ("red", "blue"):
            crash(node, "web", {"Authorization": "Bearer " + token(secret, namespace)})
        self.assertEqual(receiver.next(), ["service_down web"] * 2)
        self.assertEqual([event["namespace"] for event in receiver.messages[0]["events"]], ["blue", "red"])
        node.stop()
        node.start()
        receiver.expect_silence()
