"""Secondaries accept awkward registrations and answer as regdns does, and every zone has NS records that resolve."""

import socket

import dns.message
import dns.update
from resolver.support import unused_port
from secondaries import KEY, TransferTest, exchange, records_of, soa, transfer
from servers import DOMAIN, wait_for
from validators import SOA, Key, put, run


def answers(address, name, rrtype):
    """Returns the types and data of the answer section."""
    response = exchange(address, dns.message.make_query(name, rrtype), tcp=True)
    return {(record[1], record[3].lower()) for record in records_of(response)}


def update(server, zone, *records):
    message = dns.update.UpdateMessage(zone, keyring=KEY)
    for name, rrtype, data in records:
        message.add(name, 60, rrtype, data)
    if (response := exchange(server.dns, message)).rcode():
        raise AssertionError(f"the update failed:\n{response}")


class ContentTest(TransferTest):
    def primary(self, *flags):
        return self.server(*self.key_flags(), "--transfer", "mirror", "--update-policy", "mirror=.", *flags)

    def test_secondaries_answer_as_regdns_does(self):
        server = self.primary("--etcd", "127.0.0.1:0", "--domain", DOMAIN, "--domain", f"inner.{DOMAIN}")
        update(server, DOMAIN, ("*", "A", "10.9.0.1"), ("pc", "SSHFP", "4 1 " + 20 * "ab"), ("pc", "HTTPS", "1 ."))
        server.register("down", "10.0.0.9:80", ttl=600, status="OUT_OF_SERVICE")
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
            ("text", "TXT"), ("ns.dns", "A"), ("a.b", "A"), ("down", "A"), ("pc", "SSHFP"), ("pc", "HTTPS"),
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

    def test_names_in_records_retain_their_case(self):
        server, instance = self.primary(), f"Front\\032Desk._ipp._tcp.{DOMAIN}."
        update(server, DOMAIN, (instance, "TXT", "t"), ("_ipp._tcp", "PTR", instance), ("_z._udp", "PTR", instance))
        self.assertEqual([data for _, kind, _, data in transfer(server.dns, key=KEY) if kind == "PTR"], 2 * [instance])

    def test_inner_zones_are_delegated(self):
        zone, shop = self.directory() / "zone", f"shop.{DOMAIN}."
        zone.write_text(SOA + "www A 192.0.2.1\n")
        domains = "--domain", DOMAIN, "--domain", shop, "--etcd", "127.0.0.1:0"
        server = self.primary(*domains, "--zone", f"a.b.{DOMAIN}={zone}")

        def below(name):
            records = transfer(server.dns, key=KEY)
            return {(owner, kind, data) for owner, kind, _, data in records if owner.endswith(name)}

        inner = f"a.b.{DOMAIN}."
        self.assertEqual(below(inner), {(inner, "NS", f"ns.{inner}"), (f"ns.{inner}", "A", "192.0.2.53")})
        self.assertEqual(below(shop), {(shop, "NS", f"ns.dns.{shop}"), (f"ns.dns.{shop}", "A", "127.0.0.1")})
        put(server, f"n1.ns.dns.{shop[:-1]}", host="192.0.2.54")
        self.assertEqual(below(shop), {(shop, "NS", f"n1.ns.dns.{shop}"), (f"n1.ns.dns.{shop}", "A", "192.0.2.54")})

    def test_a_zone_that_is_signed_online_causes_a_warning(self):
        server = self.primary("--dnssec-key", Key(self.directory(), DOMAIN).path)
        wait_for(lambda: f"{DOMAIN} is signed online but transferred unsigned" in server.log(), "it is logged")

    def test_a_signed_file_with_a_lower_serial_is_reported(self):
        directory = self.directory()
        key, zone = Key(directory, "file.test"), directory / "zone"
        zone.write_text(SOA)
        server = self.primary("--zone", f"file.test={zone}", "--data-dir", directory / "data")
        update(server, "file.test", ("a", "TXT", "t"))
        needed = soa(server.dns, "file.test").serial + 1

        def sign(serial):
            (directory / "unsigned").write_text(SOA.replace("2024010107", str(serial)) + key.record + "\n")
            run(directory, "dnssec-signzone", "-q", "-z", "-n1", "-o", key.zone, "-f", zone, "unsigned", key.path)
            server.reload()
            wait_for(lambda: soa(server.dns, "file.test").serial == serial, "the signed file is served")

        def status():
            return str(server.call("GET", "/readyz"))

        sign(2024010108)
        advice = f"a serial of at least {needed}"
        wait_for(lambda: advice in status() and advice in server.log(), "the serial is reported")
        server.stop()
        server.start()
        wait_for(lambda: advice in status(), "the serial is reported after a restart")
        sign(needed)
        wait_for(lambda: "at least" not in status(), "the problem is gone")

    def test_notify_comes_from_the_listen_address_on_the_route(self):
        with socket.socket(type=socket.SOCK_DGRAM) as secondary:
            secondary.bind(("127.0.0.1", 0))
            secondary.settimeout(20)
            listen = [word for host in (2, 1) for word in ("--dns", f"127.0.0.{host}:{unused_port()}")]
            self.primary(*listen, "--notify", f"127.0.0.1:{secondary.getsockname()[1]}")
            self.assertEqual(secondary.recvfrom(2000)[1][0], "127.0.0.1")

    def test_zones_without_name_servers_name_this_server(self):
        server = self.server("--consul-domain", "consul", "--namespace-domain", "blue=blue.test")
        for zone, name in (("consul", "ns.consul."), ("blue.test", "ns.dns.blue.test.")):
            self.assertEqual(answers(server.dns, zone, "NS"), {("NS", name)})
            self.assertEqual(answers(server.dns, name, "A"), {("A", "127.0.0.1")})
