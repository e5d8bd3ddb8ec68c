"""The limits of dynamic updates, zone transfers and forwarding."""

import json
import os
import socket
import time
from pathlib import Path
from unittest import mock

import dns.rcode
import dns.update
import dnsraw
from authoritative.secondaries import apply_transfer, is_incremental, request, transfer
from authoritative.updates import UpdateTest, exchange, resolve
from clients import ANY_PORT, LimitTest
from resolver.support import record, response
from servers import DOMAIN, wait_for

SERVFAIL = 2


class Updates(UpdateTest):
    def update_of_size(self, name, size):
        """Returns a signed update of exactly `size` bytes, which adds TXT records at `name` and below it."""
        update = dns.update.UpdateMessage(DOMAIN, keyring=self.key.key)
        while size - len(update.to_wire()) > 2800:
            update.add(f"n{len(update.update)}.{name}", 60, "TXT", " ".join(["x" * 255] * 10))
        update.add(name, 60, "TXT", "x")
        rest = size - len(update.to_wire()) + 2
        update.update.pop()
        update.add(name, 60, "TXT", " ".join(["x" * 99] * (rest // 100 - 1) + ["x" * (99 + rest % 100)]))
        wire = update.to_wire()
        self.assertEqual(len(wire), size)
        return wire

    def test_message_size(self):
        server = self.server(*self.flags)
        address = dnsraw.hostport(server.dns)
        for name, size, send, is_applied in (
            ("udp", 4096, dnsraw.udp, True),
            ("over", 4097, dnsraw.udp, False),
            ("tcp", 65535, dnsraw.tcp, True),
        ):
            with self.subTest(name):
                reply = send(address, self.update_of_size(name, size), 20 if is_applied else 2)
                self.assertEqual(reply is not None and reply[3] & 15 == 0, is_applied)
                self.assertEqual(bool(resolve(server, name, "TXT")), is_applied)

    def test_records_at_one_name(self):
        server = self.server(*self.flags)

        def add(name, numbers):
            update = dns.update.UpdateMessage(DOMAIN, keyring=self.key.key)
            update.add(name, 60, "A", *(f"10.0.{number >> 8}.{number & 255}" for number in numbers))
            return exchange(server, update, tcp=True).rcode()

        self.assertEqual(add("other", [5000]), dns.rcode.NOERROR)
        entry = next(line for line in server.call("GET", "/api/v1/export").splitlines() if "other" in line)
        for start in range(0, 4096, 1024):
            self.assertEqual(add("full", range(start, start + 1024)), dns.rcode.NOERROR)
        self.assertEqual(add("full", [4096]), dns.rcode.REFUSED)
        status, document = server.request("POST", "/api/v1/import", entry.replace("other", "full"))
        self.assertEqual((status, "limit of 4096 records" in str(document)), (403, True), document)


class Transfers(LimitTest):
    def test_an_ixfr_response_with_too_many_records_is_replaced_by_the_zone(self):
        """Each version replaces 2,400 records, which takes 4,802 records in an incremental response."""
        versions = [[f"n{number} A 10.0.0.{version}\n" for number in range(2400)] for version in range(4)]
        self.serve_zone(versions[0])
        zones = [set(transfer(self.node.dns, "example.test"))]
        for lines in versions[1:]:
            self.replace_zone(lines)
            zones.append(set(transfer(self.node.dns, "example.test")))
        for serial, expected in ((2, True), (1, False)):
            records = transfer(self.node.dns, "example.test", serial)
            self.assertEqual(is_incremental(records), expected)
            self.assertEqual(apply_transfer(zones[serial - 1], records), zones[-1])
        self.assertEqual(self.node.metric('regdns_transfer_journal_versions{zone="example.test"}'), 3)
        self.assertEqual(self.node.metric('regdns_transfers_total{type="fallback"}'), 1)

    def test_an_rrset_of_registrations_has_at_most_60000_bytes_but_one_of_a_file_is_complete(self):
        self.serve_zone(f"file A 10.0.0.{number}\n" for number in range(200))
        self.assertEqual(sum(name == "file.example.test." for name, *_ in transfer(self.node.dns, "example.test")), 200)
        server = self.server("--transfer", "127.0.0.0/8", "--etcd", ANY_PORT)
        for number in range(70):
            # 984 bytes of text take 1,000 bytes in a record.
            self.put_key(server, f"skydns/local/skydns/long/k{number}", json.dumps({"text": f"{number:x<984}"}))
        self.assertEqual(sum(found[:2] == (f"long.{DOMAIN}.", "TXT") for found in transfer(server.dns)), 60)

    def test_a_transfer_is_aborted_2_seconds_after_shutdown_has_begun(self):
        self.serve_zone(f"t{number} TXT {' '.join(['x' * 250] * 40)}\n" for number in range(600))
        connection = socket.socket()
        self.addCleanup(connection.close)
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
        connection.settimeout(30)
        connection.connect(dnsraw.hostport(self.node.dns))
        connection.sendall(request("example.test").to_wire(prepend_length=True))
        connection.recv(1, socket.MSG_PEEK)
        start = time.monotonic()
        self.node.stop()
        self.assertTrue(1.9 < time.monotonic() - start < 9, time.monotonic() - start)
        self.assertIn("zone transfer aborted", self.node.log())


class Forwarding(LimitTest):
    def flood(self, count, open_files):
        """Starts a server with a limit on open files, and has it forward `count` queries to a silent upstream."""
        self.silent = socket.socket(type=socket.SOCK_DGRAM)
        self.addCleanup(self.silent.close)
        self.silent.bind(("127.0.0.1", 0))
        self.silent.settimeout(20)
        wrapper = self.directory() / "regdns"
        wrapper.write_text(f'#!/bin/sh\nulimit -n {open_files}\nexec "{os.environ["REGDNS"]}" "$@"\n')
        wrapper.chmod(0o700)
        with mock.patch.dict(os.environ, REGDNS=str(wrapper)):
            self.node = self.server("--forward", "{}:{}".format(*self.silent.getsockname()))
        self.descriptors_at_start = self.descriptors()
        client = socket.socket(type=socket.SOCK_DGRAM)
        self.addCleanup(client.close)
        forwarded = {}
        for number in range(count):
            client.sendto(dnsraw.query(f"n{number}.example.com"), dnsraw.hostport(self.node.dns))
            while len(forwarded) <= number:
                packet, source = self.silent.recvfrom(4096)
                query = dnsraw.parse(packet)
                forwarded[query["qs"][0][0].lower()] = (query, source)
        return forwarded.values()

    def descriptors(self):
        return len(list(Path(f"/proc/{self.node.process.pid}/fd").iterdir()))

    def test_queries_in_flight_take_one_eighth_of_the_open_files(self):
        self.flood(50, open_files=400)
        self.assertEqual(self.node.query("excess.example.com")["rcode"], SERVFAIL)
        self.assertEqual(self.node.metric("regdns_forward_dropped_total"), 1)
        wait_for(lambda: "raise the open file limit" in self.node.log(), "the log names the limit that applies")

    def test_128_idle_sockets_stay_open(self):
        for query, source in self.flood(200, open_files=4096):
            self.silent.sendto(response(query, record(query["qs"][0][0], "A", "192.0.2.1")), source)
        wait_for(lambda: self.node.metric("regdns_forward_in_flight") == 0, "all queries have finished")
        wait_for(lambda: self.descriptors() - self.descriptors_at_start == 128, "the other sockets are closed")
