"""A server that is full of tagged instances stays within its memory limit while it transfers their zone."""

import socket
import struct

import dnsraw
import fleet
from cgroups import process_mib
from servers import DOMAIN, ServerTest
from workloads import http_exchange

LIMIT_MIB = 128
BATCH = 20
SECONDS = 180


class TransferTest(ServerTest):
    def fill(self, server, tags, first):
        """Returns the numbers of the instances that were accepted."""
        accepted = []
        while True:
            batch = range(first + len(accepted), first + len(accepted) + BATCH)
            requests = [fleet.nomad_registration(n, tags) for n in batch]
            statuses = [status for status, _ in http_exchange(server.http, requests)]
            self.assertLessEqual(set(statuses), {200, 503})
            accepted += [n for n, status in zip(batch, statuses, strict=True) if status == 200]
            if 503 in statuses:
                return accepted

    def check_transfer(self, server, records, when):
        """Reads at least that many records of an AXFR."""
        query = dnsraw.query(DOMAIN, "AXFR")
        with socket.create_connection(dnsraw.hostport(server.dns), SECONDS) as peer, peer.makefile("rb") as stream:
            peer.sendall(struct.pack("!H", len(query)) + query)
            while records > 0:
                _, flags, _, answers = struct.unpack_from("!4H", stream.read(int.from_bytes(stream.read(2), "big")))
                self.assertEqual(flags & 15, 0)
                records -= answers
        peak = process_mib(server, "VmHWM")
        print(f"\nmeasured: a zone transfer {when}: peak resident memory {peak} MiB", flush=True)
        self.assertLessEqual(peak, LIMIT_MIB)

    def check(self, tags):
        server = self.server("--memory-limit", f"{LIMIT_MIB}MiB", "--transfer", "127.0.0.1/32", persistent=True)
        # Below each tag, two forms of the ID have an A and an SRV record.
        records = 4 * len(tags(0))
        numbers = self.fill(server, tags, first=0)
        self.check_transfer(server, records * len(numbers), f"of {len(numbers)} instances")
        for n in numbers:
            self.assertEqual(http_exchange(server.http, [fleet.nomad_deregistration(n)])[0][0], 200)
        numbers = self.fill(server, tags, first=100_000)
        self.check_transfer(server, records * len(numbers), "after all were replaced")
        server.stop()
        self.check_transfer(server.start(), records * len(numbers), "after a restart")

    def test_the_usual_tags(self):
        self.check(fleet.tags)

    def test_twenty_long_tags(self):
        self.check(lambda n: [f"traefik.http.routers.{fleet.service(n)}.option{k}=true" for k in range(20)])

    def test_sixty_short_tags(self):
        self.check(fleet.many_tags)

    def test_tags_that_no_other_instance_has(self):
        self.check(lambda n: [f"build{k}-{n}" for k in range(5)])
