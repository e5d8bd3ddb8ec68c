"""Queries, transfers and drains agree on an instance's TTL, whichever source and store it has."""

import json

import dns.query
import dns.rdatatype
import dns.zone
from memory.ballast import start_store
from servers import DOMAIN, ServerTest, wait_for


def transferred(server, service):
    """Returns the TTL of a service's addresses in a transfer, or None if it has none."""
    host, port = server.dns.rsplit(":", 1)
    try:
        zone = dns.zone.from_xfr(dns.query.xfr(host, DOMAIN, port=int(port), lifetime=20))
    except dns.query.TransferError:
        return None
    records = zone.get_rdataset(service, dns.rdatatype.A)
    return records and records.ttl


def waited(server, service):
    (instance,) = server.call("GET", f"/api/v1/instances?service_name={service}")["instances"]
    return server.call("PUT", f"/api/v1/instances/{instance['id']}/drain")["cache_seconds"]


class TTLTest(ServerTest):
    def test_a_catalog_instance_gets_the_default_or_its_own(self):
        catalog, config = self.directory(), self.directory() / "regdns.yaml"
        fields = {"plain": {}, "reloaded": {}, "short": {"ttl_answer": 7}, "long": {"ttl_answer": 900}}
        entries = [
            {"service_name": name, "endpoint": {"value": f"10.0.0.{number}:80"}, **own}
            for number, (name, own) in enumerate(fields.items(), 1)
        ]
        (catalog / "default.json").write_text(json.dumps({"instances": entries}))
        config.write_text("ttl: 30")
        server = self.server("--config", config, "--catalog-files", catalog, "--transfer", "127.0.0.1/32")
        wait_for(lambda: transferred(server, "long"), "the zone has the catalog")
        explanation = server.call("GET", f"/api/v1/lookup?name=plain.{DOMAIN}")
        self.assertIn("its TTL of 30 s is the default (--ttl)", json.dumps(explanation))
        for service, seconds in (("plain", 30), ("short", 7), ("long", 900)):
            ttls = server.records(service)[0][3], transferred(server, service), waited(server, service)
            self.assertEqual(ttls, (seconds,) * 3, service)
        config.write_text("ttl: 5")
        server.reload()
        wait_for(lambda: server.records("reloaded")[0][3] == 5 == transferred(server, "reloaded"), "both have 5 s")
        self.assertGreater(waited(server, "reloaded"), 5)

    def check_leases(self, writer, primary):
        for lease in (60, 40, 90):
            writer.register("web", "10.0.0.1:80", instance_id="a", lease=lease)
            seen = set()
            wait_for(lambda seen=seen, lease=lease: seen.add(transferred(primary, "web")) or lease in seen, lease)
            self.assertLessEqual(max(filter(None, seen)), 90)
        self.assertLessEqual(primary.records("web")[0][3], 90)

    def test_a_transfer_follows_the_lease_of_another_node(self):
        self.check_leases(*self.cluster(2, "--transfer", "127.0.0.1/32"))

    def check_store(self, store):
        flags = *start_store(self, store), "--transfer", "127.0.0.1/32"
        self.check_leases(self.server(*flags, node="n1"), self.server(*flags, node="n2"))

    def test_a_transfer_follows_a_lease_in_etcd(self):
        self.check_store("etcd")

    def test_a_transfer_follows_a_lease_in_redis(self):
        self.check_store("redis")
