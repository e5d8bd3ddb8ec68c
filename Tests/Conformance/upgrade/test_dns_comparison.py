"""Sends the same seeded writes to $REGDNS and $REGDNS_PREVIOUS, and compares their DNS responses and zone transfers.

README.md describes what is compared, and the variables that select the histories.
"""

import functools
import os
import random
import unittest

import dns.message
import dns.reversename
import dnsraw
from colliding_names import TYPES, ZONE, History, key_request, related_names
from comparison import SEED, TIMEOUT_SECONDS, ComparisonTest, ServerPair, framed, record_text
from dns.rdatatype import CNAME, PTR, SOA, SRV
from servers import DOMAIN, wait_for

HISTORIES = int(os.environ.get("HISTORIES", 12))
STEPS, STEPS_PER_TRANSFER = 120, 40
FLAGS = ("--etcd", "127.0.0.1:0", "--consul-domain", "consul", "--transfer", "127.0.0.1/32", "--node", "n1")
VARIANTS = [(), ("--subtree-answers", "false"), ("--round-robin", "false"), ("--ptr-names", "service")]


def transfer(server):
    """Returns the records of an AXFR, or none while the server has no zone to transfer."""
    with dnsraw.tcp_connect(dnsraw.hostport(server.dns), TIMEOUT_SECONDS) as connection:
        connection.sendall(framed(dnsraw.query(DOMAIN, "AXFR")))
        records = []
        while len(records) < 2 or records[-1].rdtype != SOA:
            message = dns.message.from_wire(dnsraw.tcp_read(connection), one_rr_per_rrset=True)
            if message.rcode():
                return []
            records += message.answer
        return records


def dns_names(names):
    """Converts tuples of labels to wire format, and skips those that are too long for DNS."""
    encoded = ([label.encode()[:63] for label in (*name, "")] for name in names)
    wires = (b"".join(bytes([len(label)]) + label for label in labels) for labels in encoded)
    return [wire for wire in wires if len(wire) <= 255]


class Comparison(ServerPair):
    """One history on two servers."""

    def __init__(self, seed, previous, current):
        super().__init__(previous, current, f"REGDNS_SEED={seed} HISTORIES=1", lists_all_writes=HISTORIES == 1)
        self.history, self.random = History(seed), random.Random(f"queries {seed}")
        self.asked = {}  # Every query so far, and whether it has ever had an answer.

    def run(self):
        for step in range(1, STEPS + 1):
            self.write(self.history.next_write())
            # Some writes follow each other with nothing cached in between.
            if self.random.random() < 0.8:
                self.compare_after_write()
            if step % STEPS_PER_TRANSFER == 0:
                self.compare_zone()
        for request in self.history.last_writes():
            self.write(request)
            self.compare_after_write()
        self.compare_zone()

    def sample(self, items, count):
        return self.random.sample(items, min(count, len(items)))

    def compare_after_write(self):
        history, rng = self.history, self.random
        touched = dict.fromkeys(history.touched)
        names = dns_names(related for name in touched for related in related_names(rng, name, history.words))
        hosts = [history.hosts[-1], *self.sample(history.hosts, 4)]
        queries = [(name, rng.choice(TYPES)) for name in names]
        queries += [(dns.reversename.from_address(host).to_wire(), "PTR") for host in hosts]
        # Repeated queries find cached responses that the write should have invalidated.
        queries += self.sample([query for query, has_resolved in self.asked.items() if has_resolved][-300:], 30)
        targets = self.compare(queries + self.sample(list(self.asked), 15))
        self.compare([(target, rng.choice(TYPES)) for target in self.sample(targets, 10)])

    def compare_zone(self):
        """Compares the transfers, every name in them, and every query that has ever had an answer."""
        # Transfers lag behind the registry, so a marker shows when one includes all writes.
        marker = f"after-write-{len(self.writes)}"
        self.write(key_request(("marker",), 3, {"host": "10.8.0.1", "text": marker}))

        def marked_zone(server):
            records = transfer(server)
            return any(marker in str(rrset[0]) for rrset in records) and records

        zones = [wait_for(functools.partial(marked_zone, server), "the zone is current", 60) for server in self.servers]
        self.expect_equal("the zone transfer", *([record_text(rrset) for rrset in zone] for zone in zones))
        self.counts["transferred records"] += len(zones[0])
        names = sorted({rrset.name.to_wire() for rrset in zones[0]})
        queries = [(name, kind) for name in names for kind in ("A", "SRV")]
        self.compare(list(dict.fromkeys(queries + [query for query, resolved in self.asked.items() if resolved])))

    def compare(self, queries):
        """Returns the targets of the answers."""
        targets = set()
        for query, parsed in zip(queries, self.compare_responses(queries), strict=True):
            self.asked[query] = self.asked.get(query) or bool(parsed["an"])
            targets |= {data[3] for _, kind, _, _, data in parsed["an"] if kind == SRV}
            targets |= {data for _, kind, _, _, data in parsed["an"] if kind in (CNAME, PTR)}
        return [dnsraw.wire_name(target) for target in sorted(targets)]


@unittest.skipUnless(os.environ.get("REGDNS_PREVIOUS"), "REGDNS_PREVIOUS does not name the binary of a release")
class DNSComparisonTest(ComparisonTest):
    def comparison(self, seed, *current_flags):
        flags = (*FLAGS, *VARIANTS[seed % len(VARIANTS)])
        return Comparison(seed, self.server_from("REGDNS_PREVIOUS", *flags), self.server(*flags, *current_flags))

    def test_responses_and_transfers_are_equal(self):
        counts = self.run_histories(range(SEED, SEED + HISTORIES), self.comparison)
        self.assertGreater(counts["writes"], 3 * counts["rejected writes"])
        self.assertGreater(counts["answers"], counts["negative responses"] / 10)

    def test_detects_another_negative_ttl(self):
        with self.assertRaisesRegex(AssertionError, r"only current: +authority: \S+ 3 SOA"):
            self.comparison(0, "--min-ttl", "3").run()

    def test_detects_another_owner_of_a_mapped_name(self):
        comparison = self.comparison(0)
        for server, tags in zip(comparison.servers, (["a-b", "a=b"], ["a=b", "a-b"]), strict=True):
            for number, tag in enumerate(tags, 1):
                server.register("web", f"10.0.0.{number}:80", tags=[tag], lease="never")
        with self.assertRaisesRegex(AssertionError, r"only current: +answer: web\.a-b\.\S+ \d+ A 10\.0\.0\.2"):
            comparison.compare([(name, "A") for name in dns_names([("web", "a-b", *ZONE)])])
        with self.assertRaisesRegex(AssertionError, "the zone transfer differs"):
            comparison.compare_zone()
