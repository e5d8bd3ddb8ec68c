"""The events of a single node, and what causes none."""

from expiring import certificate
from receiver import SHORT_LEASES, WebhookTest, crash, revive, status
from servers import wait_for
from sites.linked import add, policy, report


class Events(WebhookTest):
    def test_outages_and_their_recovery(self):
        steady, failing = self.receiver(), self.receiver()
        failing.status = 500
        bundle, key = self.directory() / "cert.pem", self.directory() / "key.pem"
        for path, text in zip((bundle, key), certificate("dns", 5), strict=True):
            path.write_text(text)
        flags = ["--dns-tls", "127.0.0.1:0", "--dns-tls-cert", bundle, "--dns-tls-key", key, *SHORT_LEASES]
        east, _ = self.east_and_west("--webhook", steady.url, "--webhook", failing.url, *flags)
        policy(east, "west")
        web = add(east, "10.1.0.1")
        report(east, web, "critical", "<!channel> @all")
        for service in ("expired", "retired"):
            crash(east, service)
        for service in ("drained", "deleted"):
            revive(east, service)
        east.table("drain", "drained")
        east.call("DELETE", "/api/v1/services/deleted")
        east.register("paused", "10.0.0.3:80", lease="never", status="OUT_OF_SERVICE")

        down = ["credential_expiring", "service_down expired", "service_down retired", "service_down web"]
        self.assertEqual(steady.next(), [*down, "site_failover web"])
        self.assertIn("Service `web` has failed over to site `west`.", steady.messages[0]["text"])
        self.assertNotRegex(steady.messages[0]["text"], "<!|@all")
        wait_for(lambda: "responded with status 500; events to retry: 5" in status(east), "the status shows it")
        self.assertGreater(east.metric('regdns_webhook_failures_total{webhook="2"}'), 0)

        report(east, web, "passing")
        revive(east, "expired")
        east.call("DELETE", "/api/v1/services/retired")
        failing.status = 200
        recovered = ["service_recovered expired", "service_recovered web", "site_failback web"]
        self.assertEqual(steady.next(), recovered)
        self.assertEqual([failing.next(), failing.next()], [[*down, "site_failover web"], recovered])
        wait_for(lambda: "events to retry" not in status(east), "the status is clear")
