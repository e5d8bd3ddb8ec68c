"""Serials, AXFR, IXFR, NOTIFY and refusals, as a client sees them."""

import os
import signal
import socket
import ssl
import subprocess
import time

import dns.edns
import dns.flags
import dns.message
import dns.opcode
import dns.rcode
import dns.rdatatype
import dns.tsig
import dnsraw
from resolver import support
from secondaries import (
    KEY,
    TransferTest,
    apply_transfer,
    exchange,
    is_after,
    is_incremental,
    read_transfer,
    records_of,
    request,
    serial_of,
    soa,
    transfer,
)
from servers import DOMAIN, wait_for
from validators import Key, put, query, sign_zone

OPEN = ("--transfer", "127.0.0.0/8")
ZONE = "$ORIGIN example.test.\n$TTL 60\n@ SOA ns me {} 7200 900 86400 60\n@ NS ns\nns A 192.0.2.53\n{}\n"


class SerialTest(TransferTest):
    def test_every_change_and_restart_increases_the_serial(self):
        server = self.server(*OPEN, *self.key_flags(), persistent=True)
        serials = [int(time.time()) // 3600 * 3600, soa(server.dns).serial]
        for how in (signal.SIGKILL, signal.SIGTERM):
            for number in range(40):
                instance = server.register("web", f"10.0.{how}.{number}:80", ttl=600)
                serials.append(soa(server.dns, key=KEY if number % 2 else None).serial)
            server.stop(how)
            serials.append(soa(server.start().dns).serial)
        self.assertTrue(all(map(is_after, serials[1:], serials)), serials)
        before = transfer(server.dns)
        server.call("PUT", f"/api/v1/instances/{instance}/heartbeat")
        self.assertEqual(transfer(server.dns), before)
        self.assertEqual((soa(server.dns).refresh, soa(server.dns).retry), (60, 15))

    def test_a_clean_restart_without_a_data_directory_increases_the_serial(self):
        server = self.server(*OPEN)
        for number in range(20):
            server.register("web", f"10.0.0.{number}:80")
            serial = soa(server.dns).serial
        server.stop()
        self.assertTrue(is_after(soa(server.start().dns).serial, serial))

    def test_a_peer_overtakes_the_serials_of_replaced_records(self):
        first, second = self.cluster(2, *OPEN)
        soa(second.dns)
        for number in range(20):
            serial = soa(first.dns).serial
            first.register("web", f"10.0.0.{number}:80", ttl=600)
        wait_for(lambda: is_after(soa(second.dns).serial, serial), "the second node is ahead")
        self.assertNotEqual(soa(first.dns).serial % 256, soa(second.dns).serial % 256)

    def test_a_zone_file_has_its_own_serial_until_it_gets_a_registration(self):
        path = self.directory() / "example.zone"
        path.write_text(ZONE.format(2030010100, "a A 192.0.2.1"))
        server = self.server(*OPEN, "--zone", f"example.test={path}", "--etcd", "127.0.0.1:0", persistent=True)
        zone = set(transfer(server.dns, "example.test"))
        path.write_text(ZONE.format(2030010101, "b A 192.0.2.2"))
        server.reload()
        wait_for(lambda: soa(server.dns, "example.test").serial == 2030010101, "the file is reloaded")
        put(server, "c.example.test", host="192.0.2.3")
        records = transfer(server.dns, "example.test", 2030010100)
        self.assertTrue(is_incremental(records) and is_after(serial_of(records[0]), 2030010101))
        self.assertEqual(apply_transfer(zone, records), set(transfer(server.dns, "example.test")))
        server.stop()
        self.assertTrue(is_after(soa(server.start().dns, "example.test").serial, serial_of(records[0])))

    def test_reverting_a_zone_file_increases_the_serial(self):
        path = self.directory() / "example.zone"
        path.write_text(ZONE.format(3000000000, "new A 192.0.2.1"))
        server = self.server(*OPEN, "--zone", f"example.test={path}")
        zone = set(transfer(server.dns, "example.test"))
        path.write_text(ZONE.format(2999999999, "old A 192.0.2.2"))
        server.reload()
        wait_for(lambda: is_after(soa(server.dns, "example.test").serial, 3000000000), "the serial has increased")
        records = transfer(server.dns, "example.test", 3000000000)
        self.assertEqual(apply_transfer(zone, records), set(transfer(server.dns, "example.test")))

    def test_a_presigned_zone_is_transferred_unchanged(self):
        directory = self.directory()
        path = sign_zone(Key(directory, "signed.test"), "a A 192.0.2.1\n")
        records = transfer(self.server(*OPEN, "--zone", f"signed.test={path}").dns, "signed.test")
        self.assertEqual(serial_of(records[0]), 2024010107)
        (directory / "copy").write_text("".join(f"{n} {ttl} IN {t} {data}\n" for n, t, ttl, data in records[:-1]))
        verify = ["dnssec-verify", "-z", "-o", "signed.test", directory / "copy"]
        subprocess.run(verify, check=True, capture_output=True, timeout=20)

    def test_an_online_signed_zone_has_a_signed_serial_and_is_transferred_unsigned(self):
        key = Key(self.directory(), DOMAIN)
        server = self.server(*OPEN, "--dnssec-key", key.path)
        for number in range(2):
            server.register("web", f"10.0.0.{number}:80")
            answer, denial = (query(server.dns, DOMAIN, "SOA").answer, query(server.dns, f"x.{DOMAIN}").authority)
            self.assertEqual(answer[0][0], denial[0][0])
            for section in (answer, denial):
                signatures = next(rrset for rrset in section if rrset.covers == dns.rdatatype.SOA)
                self.assertIn(str(key.tag), str(signatures))
            records = transfer(server.dns)
            self.assertEqual(serial_of(records[0]), answer[0][0].serial)
        self.assertEqual({record[1] for record in records}, {"SOA", "NS", "A", "SRV"})

    def test_other_soa_queries_are_unaffected(self):
        external = support.record("example.org", "SOA", b"\0\0" + bytes(20))
        upstream = self.upstream(lambda received: support.response(received, external))
        server = self.server(*OPEN, "--forward", upstream.address)
        self.assertEqual(soa(server.dns, "example.org").serial, 0)
        self.assertEqual(query(server.dns, f"x.{DOMAIN}", "SOA").rcode(), dns.rcode.NXDOMAIN)
        message = dns.message.make_query(DOMAIN, "SOA", options=[dns.edns.GenericOption(10, b"12345678")])
        for tcp in (False, True):
            self.assertEqual([option.otype for option in exchange(server.dns, message, tcp).options], [10])


class ResponseTest(TransferTest):
    def test_ixfr(self):
        server = self.server(*OPEN)
        full = transfer(server.dns)
        start = serial_of(full[0])
        self.assertEqual(transfer(server.dns, serial=start), full[:1])
        instance = server.register("web", "10.0.0.1:80")
        over_udp = records_of(exchange(server.dns, request(serial=start)))
        self.assertTrue(is_incremental(over_udp))
        self.assertEqual(over_udp, transfer(server.dns, serial=start))
        for number in range(2, 30):
            server.register("web", f"10.0.0.{number}:80")
        server.call("DELETE", f"/api/v1/instances/{instance}")
        current = transfer(server.dns)
        self.assertEqual(apply_transfer(set(full), transfer(server.dns, serial=start)), set(current))
        self.assertEqual(records_of(exchange(server.dns, request(serial=start))), current[:1])
        for unknown in (1, start - 1):
            self.assertEqual(transfer(server.dns, serial=unknown), current)

    def test_a_later_serial_is_overtaken_only_if_the_client_is_not_spoofable(self):
        server = self.server(*OPEN)
        serial = soa(server.dns).serial
        exchange(server.dns, request(serial=serial + 5000))
        self.assertEqual(soa(server.dns).serial, serial)
        records = transfer(server.dns, serial=serial + 5000)
        self.assertTrue(not is_incremental(records) and is_after(serial_of(records[0]), serial + 5000))

    def test_tls(self):
        files = self.certificate()
        tls = ("--dns-tls", "127.0.0.1:0", "--dns-tls-cert", files.cert, "--dns-tls-key", files.key)
        server = self.server(*self.key_flags(), "--transfer", "mirror", *tls)
        context = ssl.create_default_context(cafile=files.ca)
        context.set_alpn_protocols(["dot"])
        address = server.fields["dns_tls"]
        records = transfer(address, key=KEY, wrap=lambda plain: context.wrap_socket(plain, server_hostname="dns.test"))
        self.assertEqual(records, transfer(server.dns, key=KEY))

    def large_zone(self):
        """Writes a zone file that does not fit in the socket buffers."""
        path = self.directory() / "example.zone"
        text = " ".join(["x" * 250] * 40)
        path.write_text(ZONE.format(1, "".join(f"t{number} TXT {text}\n" for number in range(600))))
        return path

    def start_transfer(self, server, message):
        """Sends a request, and returns its connection without reading from it."""
        connection = socket.socket()
        self.addCleanup(connection.close)
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
        connection.settimeout(30)
        connection.connect(dnsraw.hostport(server.dns))
        connection.sendall(message.to_wire(prepend_length=True))
        return connection

    def test_slow_readers_get_their_snapshot_and_are_limited(self):
        flags = ("--zone", f"example.test={self.large_zone()}", "--etcd", "127.0.0.1:0", "--transfer", "mirror")
        server = self.server(*self.key_flags(), *flags)
        messages = [request("example.test", key=KEY) for _ in range(16)]
        readers = [(self.start_transfer(server, message), message) for message in messages]
        for connection, _ in readers:
            connection.recv(1, socket.MSG_PEEK)
        self.assertEqual(exchange(server.dns, request(key=KEY), tcp=True).rcode(), dns.rcode.SERVFAIL)
        put(server, "new.example.test", host="192.0.2.1")
        self.assertTrue(is_after(soa(server.dns, "example.test").serial, 1))
        for connection, _ in readers[1:]:
            connection.close()
        wait_for(lambda: server.metric("regdns_transfers_aborted_total") == 15, "the closed transfers have stopped")
        self.assertEqual(server.metric("regdns_transfers_active"), 1)
        records = read_transfer(*readers[0])
        self.assertEqual((len(records), serial_of(records[-1])), (604, 1))

    def test_a_stalled_transfer_does_not_delay_shutdown(self):
        server = self.server(*OPEN, "--zone", f"example.test={self.large_zone()}")
        self.start_transfer(server, request("example.test")).recv(1, socket.MSG_PEEK)
        start = time.monotonic()
        server.stop()
        self.assertLess(time.monotonic() - start, 9, "the server waited for the TCP idle timeout")

    def test_refusals(self):
        server = self.server(
            *self.key_flags(),
            *("--transfer", "mirror@127.0.0.0/8", "--transfer", "192.0.2.0/24"),
            *("--namespace-domain", "team=team.test", "--namespace-clients", "team=192.0.2.0/24"),
        )
        without_soa = dns.message.make_query(DOMAIN, "IXFR")
        without_soa.use_tsig(KEY)
        for message, tcp, rcode, reason in (
            (request(), True, "REFUSED", "not_allowed"),
            (request("team.test", key=KEY), True, "REFUSED", "restricted_namespace"),
            (request(f"web.{DOMAIN}", key=KEY), True, "NOTAUTH", "unknown_zone"),
            (request(key=KEY), False, "REFUSED", "needs_tcp"),
            (without_soa, True, "FORMERR", "malformed"),
        ):
            response = exchange(server.dns, message, tcp)
            self.assertEqual((dns.rcode.to_text(response.rcode()), response.answer), (rcode, []), reason)
            self.assertEqual(server.metric(f'regdns_transfers_refused_total{{reason="{reason}"}}'), 1)
        with self.assertRaises(dns.tsig.PeerBadSignature):
            transfer(server.dns, key=dns.tsig.Key("mirror", b"another secret"))
        wait_for(lambda: "no --transfer value matches" in server.log(), "the refusal is logged")

    def test_a_zone_whose_file_is_invalid_is_not_transferred(self):
        directory = self.directory()
        (directory / "example.test.zone").write_text(ZONE.format(1, "a A not-an-address"))
        response = exchange(self.server(*OPEN, "--zones", directory).dns, request("example.test"), tcp=True)
        self.assertEqual((response.rcode(), response.answer), (dns.rcode.SERVFAIL, []))

    def test_a_registry_that_is_not_loaded_is_not_transferred(self):
        store, address = (socket.create_server(("127.0.0.1", 0)), f"127.0.0.1:{support.unused_port()}")
        self.addCleanup(store.close)
        flags = f"--dns {address} --http 127.0.0.1:0 --etcd off --forward off --store redis --store-address"
        command = [os.environ["REGDNS"], "serve", *OPEN, *flags.split(), f"redis://127.0.0.1:{store.getsockname()[1]}"]
        server = subprocess.Popen(command, cwd=self.directory(), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        # The server connects to its store, which never responds, after it has opened the DNS port.
        store.settimeout(30)
        self.addCleanup(store.accept()[0].close)
        response = exchange(address, request(), tcp=True)
        self.assertEqual((response.rcode(), response.answer), (dns.rcode.SERVFAIL, []))

    def test_invalid_settings(self):
        for flags, expected in (
            (["--transfer", "mirror"], 'there is no TSIG key named "mirror"'),
            (["--notify", "192.0.2.1:53"], "no secondary may transfer the zones"),
            ([*OPEN, "--notify", "secondary"], "IP:PORT"),
            ([*OPEN, "--transfer-refresh", "0"], "use 1 to 86400 seconds"),
            (["--transfer-id", "7"], "--transfer is not set"),
        ):
            command = [os.environ["REGDNS"], "check-config", *flags]
            self.assertIn(expected, subprocess.run(command, capture_output=True, text=True, timeout=20).stderr)


class NotifyTest(TransferTest):
    def receive_notify(self, listener):
        while True:
            wire, source = listener.recvfrom(4096)
            message = dns.message.from_wire(wire, keyring=KEY)
            if message.opcode() == dns.opcode.NOTIFY:
                return message, source

    def listener(self):
        listener = socket.socket(type=socket.SOCK_DGRAM)
        self.addCleanup(listener.close)
        listener.bind(("127.0.0.1", 0))
        listener.settimeout(20)
        return listener

    def test_a_zone_that_becomes_presigned_is_not_announced_forever(self):
        listener, directory, zone = self.listener(), self.directory(), "signed.test"
        signed = sign_zone(Key(directory, zone), "").read_text()
        path = directory / "zone"
        # Without an NS record in the file, regdns adds one and maintains the serial.
        path.write_text("@ 60 SOA ns me 1 7200 900 86400 60\n")
        server = self.server(*OPEN, "--zone", f"{zone}={path}", "--notify", f"127.0.0.1:{listener.getsockname()[1]}")
        self.assertNotEqual(soa(server.dns, zone).serial, 1)
        path.write_text(signed)
        server.reload()
        wait_for(lambda: soa(server.dns, zone).serial == 2024010107, "the signed file is loaded")
        listener.settimeout(3)
        # Both zones get a probe and a NOTIFY at startup, which may be repeated, and one gets a NOTIFY for the reload.
        with self.assertRaises(TimeoutError):
            for _ in range(16):
                wire, source = listener.recvfrom(4096)
                listener.sendto(dns.message.make_response(dns.message.from_wire(wire)).to_wire(), source)

    def test_a_serial_that_a_client_has_published_is_announced(self):
        listener = self.listener()
        secondary = f"mirror@127.0.0.1:{listener.getsockname()[1]}"
        server = self.server(*self.key_flags(), "--transfer", "mirror", "--notify", secondary)
        message, source = self.receive_notify(listener)
        listener.sendto(dns.message.make_response(message).to_wire(), source)
        transfer(server.dns, serial=soa(server.dns).serial + 100_000, key=KEY)
        current = soa(server.dns)
        self.assertNotEqual(message.answer[0][0], current)
        wait_for(lambda: self.receive_notify(listener)[0].answer[0][0] == current, "the new serial is announced")

    def test_notify_is_signed_retried_and_enabled_by_a_reload(self):
        listener = self.listener()
        path = self.directory() / "regdns.yaml"
        path.write_text("ttl: 30\n")
        server = self.server(*self.key_flags(), "--config", path, "--dns", "127.0.0.2:0")
        self.assertEqual(exchange(server.dns, request(), tcp=True).rcode(), dns.rcode.REFUSED)
        path.write_text(f"ttl: 30\ntransfer: mirror\nnotify: mirror@127.0.0.1:{listener.getsockname()[1]}\n")
        server.reload()
        ignored, _ = self.receive_notify(listener)
        message, source = self.receive_notify(listener)
        self.assertEqual((message.answer, source[0]), (ignored.answer, "127.0.0.2"))
        self.assertTrue(message.had_tsig and message.flags & dns.flags.AA)
        self.assertIn("does not respond", str(server.call("GET", "/readyz")))
        listener.sendto(dns.message.make_response(message).to_wire(), source)
        wait_for(lambda: "does not respond" not in str(server.call("GET", "/readyz")), "the secondary has recovered")
        server.register("web", "10.0.0.1:80", ttl=600)
        self.assertEqual(self.receive_notify(listener)[0].answer[0][0], soa(server.dns))
        path.write_text("ttl: 30\n")
        server.reload()
        wait_for(lambda: soa(server.dns).refresh == 28800, "transfers are disabled")
        self.assertEqual(exchange(server.dns, request(), tcp=True).rcode(), dns.rcode.REFUSED)
