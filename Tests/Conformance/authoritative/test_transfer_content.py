"""Secondaries accept awkward registrations and answer as regdns does, and every zone has NS records that resolve."""

import dns.message
from secondaries import TransferTest, exchange, records_of
from servers import DOMAIN
from validators import put


def answers(address, name, rrtype):
    """Returns the types and data of the answer section."""
    response = exchange(address, dns.message.make_query(name, rrtype), tcp=True)
    return {(record[1], record[3].lower()) for record in records_of(response)}


class ContentTest(TransferTest):
    def test_secondaries_answer_as_regdns_does(self):
        server = self.server(*self.key_flags(), "--transfer", "mirror", "--etcd", "127.0.0.1:0")
        for number in range(1, 121):
            server.register("large", f"10.0.1.{number}:80", ttl=600)
        server.register("My_App.v2", "10.0.0.1:80", ttl=600, tags=["prod"])
        server.register("web", "[fd00::1]:443", ttl=600, tags=["prod"])
        put(server, f"alias.{DOMAIN}", host=f"web.{DOMAIN}")
        put(server, f"x1.mail.{DOMAIN}", host="mx.example", mail=True)
        put(server, f"x2.mail.{DOMAIN}", host="MX.example", mail=True, ttl=30)
        put(server, f"_sip._tcp.{DOMAIN}", host="sip.example", port=5060)
        for number in range(3):
            put(server, f"x{number}.text.{DOMAIN}", text=str(number) * 10_000)
        queries = [
            *((name, rrtype) for name in ("my_app-v2", "my-app-v2", "prod", "web.prod") for rrtype in ("A", "SRV")),
            ("web", "AAAA"), ("alias", "AAAA"), ("alias", "CNAME"), ("mail", "MX"), ("_sip._tcp", "SRV"),
            ("text", "TXT"), ("ns.dns", "A"),
        ]
        secondaries = self.secondaries()
        for secondary in secondaries:
            secondary.start(server.dns)
        for secondary in secondaries:
            secondary.wait_until_equal(server)
            for name, rrtype in [*((f"{name}.{DOMAIN}", rrtype) for name, rrtype in queries), (DOMAIN, "NS")]:
                with self.subTest(secondary=type(secondary).__name__, name=name, type=rrtype):
                    self.assertEqual(answers(secondary.address, name, rrtype), answers(server.dns, name, rrtype))
            subset = answers(secondary.address, f"large.{DOMAIN}", "A")
            self.assertEqual(len(subset), 100)
            self.assertLess(subset, answers(server.dns, f"large.{DOMAIN}", "A"))

    def test_zones_without_name_servers_name_this_server(self):
        server = self.server("--consul-domain", "consul", "--namespace-domain", "blue=blue.test")
        for zone, name in (("consul", "ns.consul."), ("blue.test", "ns.dns.blue.test.")):
            self.assertEqual(answers(server.dns, zone, "NS"), {("NS", name)})
            self.assertEqual(answers(server.dns, name, "A"), {("A", "127.0.0.1")})
