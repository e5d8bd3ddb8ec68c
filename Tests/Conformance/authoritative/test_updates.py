"""Dynamic updates from nsupdate, and their replay after a restart, on another node and with external stores."""

import subprocess
from concurrent.futures import ThreadPoolExecutor

from resolver.support import unused_port
from servers import DOMAIN, wait_for
from updates import TSIGKey, UpdateTest, resolve, send

RECORDS = {
    "A": "10.0.0.1",
    "AAAA": "2001:db8::1",
    "CNAME": "www.example.com.",
    "SRV": f"1 2 80 a.{DOMAIN}.",
    "TXT": '"one" "two"',
    "PTR": f"a.{DOMAIN}.",
    "DHCID": "AAIBY2/AuCccgoJbsaxcQc9TUapptP69",
    "MX": "10 mail.example.com.",
    "CAA": '0 issue "ca.example"',
    "SSHFP": "4 1 " + 20 * "ab",
    "HTTPS": '1 . alpn="h2"',
    "TLSA": "3 1 1 " + 32 * "ab",
    "NAPTR": '1 2 "s" "SIP+D2U" "" _sip._udp.example.com.',
    "TYPE65280": "\\# 2 abcd",
}
ZONE = "$TTL 60\n@ SOA ns me 1 7200 900 86400 60\n@ NS ns\nns A 10.0.0.53\nsub NS ns\n"


class NsupdateTest(UpdateTest):
    def test_every_type_over_udp_and_tcp(self):
        server = self.server(*self.flags)
        for options in ((), ("-v",)):
            additions = [f"add {kind}.{DOMAIN} 60 {kind} {data}" for kind, data in RECORDS.items()]
            self.assertEqual(self.nsupdate(server, *additions, options=options), "NOERROR")
            for kind, data in RECORDS.items():
                self.assertEqual(resolve(server, kind, kind), [data])
            deletions = [f"delete {kind}.{DOMAIN} {kind} {data}" for kind, data in RECORDS.items()]
            self.assertEqual(self.nsupdate(server, *deletions, options=options), "NOERROR")
            for kind in RECORDS:
                self.assertEqual(server.query(f"{kind}.{DOMAIN}")["rcode_name"], "NXDOMAIN")
        additions = [f"add h{host}.{DOMAIN} 60 A 10.0.0.1" for host in range(500)]
        self.assertEqual(self.nsupdate(server, *additions), "NOERROR")
        self.assertEqual(server.metric('regdns_update_records_total{change="added"}'), 500 + 2 * len(RECORDS))

    def test_prerequisites(self):
        server, name = self.server(*self.flags), f"a.{DOMAIN}"
        for commands, expected in (
            ([f"prereq yxdomain {name}"], "NXDOMAIN"),
            ([f"prereq nxdomain {name}", f"add {name} 60 A 10.0.0.1"], "NOERROR"),
            ([f"prereq nxdomain {name}", f"add {name} 60 A 10.0.0.2"], "YXDOMAIN"),
            ([f"prereq nxrrset {name} A", f"delete {name}"], "YXRRSET"),
            ([f"prereq yxrrset {name} TXT", f"delete {name}"], "NXRRSET"),
            ([f"prereq yxrrset {name} A 10.0.0.2", f"delete {name}"], "NXRRSET"),
            ([f"prereq yxrrset {name} A 10.0.0.1", f"delete {name} A", f"add {name} 60 A 10.0.0.3"], "NOERROR"),
        ):
            self.assertEqual(self.nsupdate(server, *commands), expected, commands)
        self.assertEqual(resolve(server, "a"), ["10.0.0.3"])

    def test_the_serial_is_a_prerequisite(self):
        (self.folder / "zone").write_text(ZONE)
        flags = *self.flags, "--zone", f"example.test={self.folder}/zone", "--update-policy", "dhcp=test"
        for server in (self.server(*flags), self.server(*flags, "--transfer", "dhcp")):
            for zone in (DOMAIN, "example.test", DOMAIN):
                condition = f"prereq yxrrset {zone} SOA {resolve(server, f'{zone}.', 'SOA')[0]}"
                value = f"v{server.metric('regdns_update_replay_entries')}"
                results = [self.nsupdate(server, condition, f"add a.{zone} 60 TXT {value}{n}") for n in (1, 2)]
                self.assertEqual(results, ["NOERROR", "NXRRSET"], zone)

    def test_the_first_domain_has_a_name_server_while_there_is_a_policy(self):
        settings = self.folder / "regdns.yaml"
        settings.write_text(f"update-policy: dhcp={DOMAIN}\n")
        server = self.server("--tsig-key-file", self.key.path, "--config", settings)
        self.assertEqual(resolve(server, f"{DOMAIN}.", "NS"), [f"ns.dns.{DOMAIN}."])
        self.assertEqual(resolve(server, "ns.dns"), ["127.0.0.1"])
        settings.write_text("ttl: 30\n")
        server.reload()
        wait_for(lambda: not resolve(server, f"{DOMAIN}.", "NS"), "the NS record is gone")

    def test_hosts_files_are_protected(self):
        (self.folder / "hosts").write_text(f"10.0.0.5 nas.{DOMAIN}\n")
        server, name = self.server(*self.flags, "--hosts", self.folder / "hosts"), f"nas.{DOMAIN}"
        wait_for(lambda: resolve(server, "nas"), "the hosts file is loaded")
        for commands, expected in (
            ([f"prereq nxdomain {name}"], "YXDOMAIN"),
            ([f"add {name} 60 AAAA ::1"], "REFUSED"),
            ([f"add {name} 60 HTTPS 1 ."], "REFUSED"),
            ([f"delete {name} A"], "REFUSED"),
            (["zone 10.in-addr.arpa", "add 5.0.0.10.in-addr.arpa 60 PTR a.test."], "REFUSED"),
            ([f"prereq yxrrset {name} A 10.0.0.5", f"add {name} 60 TXT t"], "NOERROR"),
        ):
            self.assertEqual(self.nsupdate(server, *commands), expected, commands)
        self.assertEqual(resolve(server, "nas", "TXT"), ['"t"'])

    def test_acme_challenge_in_a_zone_file(self):
        key, name = TSIGKey(self.folder, "acme"), "_acme-challenge.example.test."
        (self.folder / "zone").write_text(ZONE)
        flags = "--tsig-key-file", key.path, "--update-policy", f"acme={name}"
        server = self.server(*flags, "--zone", f"example.test={self.folder}/zone")
        for token in ("first", "second"):
            self.assertEqual(self.nsupdate(server, f"add {name} 60 TXT {token}", key=key), "NOERROR")
        self.assertEqual(resolve(server, name, "TXT"), ['"first"', '"second"'])
        self.assertEqual(self.nsupdate(server, f"delete {name} TXT first", key=key), "NOERROR")
        self.assertEqual(resolve(server, name, "TXT"), ['"second"'])
        self.assertEqual(self.nsupdate(server, "add www.example.test 60 A 10.0.0.1", key=key), "REFUSED")
        self.assertEqual(self.nsupdate(server, f"delete {name} TXT", signed=False), "REFUSED")
        self.assertEqual(resolve(server, name, "TXT"), ['"second"'])

    def test_other_data_is_protected(self):
        (self.folder / "zone").write_text(ZONE)
        server = self.server(*self.flags, "--zone", f"example.test={self.folder}/zone", "--update-policy", "dhcp=test")
        server.register("web", "10.0.0.9:80")
        server.register("drained", "10.0.0.8:80")
        server.call("PUT", "/api/v1/hosts/10.0.0.8/drain", {})
        self.assertEqual(resolve(server, "drained"), [])
        for zone, command in (
            (DOMAIN, f"add drained.{DOMAIN} 60 A 10.0.0.1"),
            (DOMAIN, f"add web.{DOMAIN} 60 A 10.0.0.1"),
            (DOMAIN, f"add web.{DOMAIN} 60 AAAA ::1"),
            (DOMAIN, f"add web.{DOMAIN} 60 CNAME example.test."),
            (DOMAIN, f"delete web.{DOMAIN}"),
            ("example.test", "add ns.example.test 60 A 10.0.0.1"),
            ("example.test", "delete ns.example.test A"),
            ("example.test", "add a.sub.example.test 60 A 10.0.0.1"),
        ):
            self.assertEqual(self.nsupdate(server, f"zone {zone}", command), "REFUSED", command)
        self.assertEqual(self.nsupdate(server, f"add a.web.{DOMAIN} 60 A 10.0.0.1"), "NOERROR")
        self.assertEqual(resolve(server, "web"), ["10.0.0.9"])
        self.assertEqual(resolve(server, "ns.example.test."), ["10.0.0.53"])

    def test_every_name_of_a_service_is_protected(self):
        server = self.server(*self.flags, "--update-policy", f"dhcp={DOMAIN}")
        for service in ("web", "ORDERS", "My.App", "東京"):
            server.register(service, "10.0.0.8:80", instance_id=f"i{len(service.encode())}{service[0]}", tags=["v1"])
        server.register("DOWN", "10.0.0.9:80", status="OUT_OF_SERVICE")
        names = ("orders", "my-app", "xn--1lqs71d", "down", "web.v1", "orders.v1", "i3w.web", "i3w.web.v1")
        for records in (["HTTPS 1 example.test."], ["A 10.6.6.6", "CNAME example.test."]):
            for name in names:
                for record in records:
                    with self.subTest(name=name, record=record):
                        self.assertEqual(self.nsupdate(server, f"add {name}.{DOMAIN} 60 {record}"), "REFUSED")
            for name in (DOMAIN, f"v1.{DOMAIN}", f"other.web.{DOMAIN}"):
                self.assertEqual(self.nsupdate(server, f"add {name} 60 HTTPS 1 example.test."), "NOERROR", name)
            server.call("PUT", "/api/v1/hosts/10.0.0.8/drain", {})
            self.assertEqual(resolve(server, "web"), [])

    def test_a_record_overrides_an_earlier_tag_or_pointer(self):
        server = self.server(*self.flags)
        server.register("exporter", "10.0.0.8:80", tags=["db", "vault"])
        for zone, record in (
            (DOMAIN, f"db.{DOMAIN} 60 A 10.0.0.1"),
            (DOMAIN, f"vault.{DOMAIN} 60 CNAME db.{DOMAIN}."),
            ("10.in-addr.arpa", "8.0.0.10.in-addr.arpa 60 PTR app1.test."),
        ):
            self.assertEqual(self.nsupdate(server, f"zone {zone}", f"add {record}"), "NOERROR", record)
        self.assertEqual(resolve(server, "vault"), ["10.0.0.1", f"db.{DOMAIN}."])
        self.assertEqual(resolve(server, "8.0.0.10.in-addr.arpa.", "PTR"), ["app1.test."])
        self.assertIn("overrides a tag of that name", str(server.call("GET", f"/api/v1/lookup?name=vault.{DOMAIN}")))

    def test_a_later_tag_does_not_freeze_a_record(self):
        server = self.server(*self.flags)
        results = {"nas.lan": "NOERROR", "n1.nas.lan": "NOERROR", "nas": "REFUSED", "n1.nas": "REFUSED"}
        self.assertEqual(self.nsupdate(server, *(f"add {name}.{DOMAIN} 60 A 10.0.0.1" for name in results)), "NOERROR")
        server.register("nas", "10.0.0.8:80", instance_id="n1", tags=["lan"])
        for address in ("10.0.0.2", "10.0.0.3"):
            for name, result in results.items():
                change = (f"delete {name}.{DOMAIN} A", f"add {name}.{DOMAIN} 60 A {address}")
                self.assertEqual(self.nsupdate(server, *change), result, name)
            self.assertEqual(resolve(server, "nas.lan"), [address])
            server.call("PUT", "/api/v1/hosts/10.0.0.8/drain", {})

    def test_a_removed_service_frees_its_name(self):
        server = self.server(*self.flags, "--update-policy", f"dhcp={DOMAIN}")
        for name, services in (("orders", ["ORDERS"]), ("my-app", ["My.App", "MY-APP"]), ("xn--1lqs71d", ["東京"])):
            update = f"add {name}.{DOMAIN} 60 A 10.0.0.2"
            # The second time, the services return to names that are still reserved against tags.
            for _ in range(2):
                for instance in [server.register(each, "10.0.0.8:80", status="OUT_OF_SERVICE") for each in services]:
                    self.assertEqual(self.nsupdate(server, update), "REFUSED", name)
                    server.call("DELETE", f"/api/v1/instances/{instance}")
            self.assertEqual(self.nsupdate(server, update), "NOERROR", name)
            self.assertEqual(server.addresses(name), ["10.0.0.2"])

    def test_a_reverse_zone_as_a_domain_is_found_by_nsupdate(self):
        server = self.server(*self.flags, "--domain", DOMAIN, "--domain", "10.in-addr.arpa")
        self.assertEqual(self.nsupdate(server, f"add 1.0.0.10.in-addr.arpa 60 PTR a.{DOMAIN}."), "NOERROR")
        self.assertEqual(resolve(server, "1.0.0.10.in-addr.arpa.", "PTR"), [f"a.{DOMAIN}."])


class ReplayTest(UpdateTest):
    def test_after_a_restart(self):
        server = self.server(*self.flags, persistent=True)
        first, second = self.claim("a", "10.0.0.1"), self.claim("b", "10.0.0.2")
        self.assertEqual([send(server, wire) for wire in (first, first, second)], ["NOERROR"] * 3)
        self.assertEqual(self.nsupdate(server, f"delete a.{DOMAIN}"), "NOERROR")
        server.stop()
        server.start()
        self.assertEqual(send(server, bytes([first[0] ^ 255]) + first[1:]), "NOERROR")
        self.assertEqual((resolve(server, "a"), resolve(server, "b")), ([], ["10.0.0.2"]))

    def check_replay(self, first, second):
        wire = self.claim("a", "10.0.0.1")
        self.assertEqual(send(first, wire), "NOERROR")
        wait_for(lambda: resolve(second, "a") and second.metric("regdns_update_replay_entries"), "it is replicated")
        self.assertEqual(self.nsupdate(second, f"delete a.{DOMAIN}"), "NOERROR")
        self.assertEqual(send(second, wire), "NOERROR")
        self.assertEqual(resolve(second, "a"), [])
        wait_for(lambda: not resolve(first, "a"), "the deletion is replicated")

    def check_store(self, store, address, *command):
        """Two nodes that share a store recognize replays, and exactly one of their concurrent claims succeeds."""
        process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, cwd=self.directory())
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        nodes = [self.server(*self.flags, "--store", store, "--store-address", address, node=n) for n in ("n1", "n2")]
        self.check_replay(*nodes)
        with ThreadPoolExecutor(2) as pool:
            for number in range(10):
                claims = [self.claim(f"h{number}", f"10.0.0.{host}") for host in (1, 2)]
                self.assertEqual(sorted(pool.map(send, nodes, claims)), ["NOERROR", "YXDOMAIN"])

    def test_gossip(self):
        self.check_replay(*self.cluster(2, *self.flags))

    def test_etcd(self):
        url, peer = (f"http://127.0.0.1:{unused_port()}" for _ in range(2))
        self.check_store(
            *("etcd", url, "etcd", "--listen-client-urls", url, "--advertise-client-urls", url),
            *("--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, f"--initial-cluster=default={peer}"),
        )

    def test_redis(self):
        port = str(unused_port())
        options = "--port", port, "--bind", "127.0.0.1", "--save", "", "--notify-keyspace-events", "Exg$"
        self.check_store("redis", f"redis://127.0.0.1:{port}", "redis-server", *options)
