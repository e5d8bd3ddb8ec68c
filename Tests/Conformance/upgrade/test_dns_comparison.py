"""Sends the same seeded writes to $REGDNS and $REGDNS_PREVIOUS, and compares their DNS responses and zone transfers.

README.md describes what is compared, and the variables that select the histories.
"""

import copy
import functools
import json
import os
import random
import unittest
from collections import Counter
from unittest import mock

import dns.flags
import dns.message
import dns.name
import dns.rcode
import dns.reversename
import dnsraw
from colliding_names import TYPES, ZONE, History, key_request, related_names
from dns.rdatatype import CNAME, PTR, SOA, SRV
from servers import DOMAIN, ServerTest, wait_for

DEFAULT_SEED = random.randrange(1 << 30) if os.environ.get("REGDNS_FRESH_SEEDS") == "1" else 1
SEED = int(os.environ.get("REGDNS_SEED", DEFAULT_SEED))
HISTORIES = int(os.environ.get("HISTORIES", 12))
STEPS, STEPS_PER_TRANSFER = 120, 40
TIMEOUT_SECONDS = 30
FLAGS = ("--etcd", "127.0.0.1:0", "--consul-domain", "consul", "--transfer", "127.0.0.1/32", "--node", "n1")
VARIANTS = [(), ("--subtree-answers", "false"), ("--round-robin", "false"), ("--ptr-names", "service")]


def record_text(rrset):
    """The SOA serial depends on the time, and is the only field that is not compared."""
    data = rrset[0].replace(serial=0) if rrset.rdtype == SOA else rrset[0]
    return f"{rrset.name} {rrset.ttl} {rrset.rdtype.name} {data}"


def describe(wire):
    """Returns the header and the records of a response as lines."""
    message = dns.message.from_wire(wire, one_rr_per_rrset=True)
    sections = {"answer": message.answer, "authority": message.authority, "additional": message.additional}
    records = [f"{title}: {record_text(rrset)}" for title, section in sections.items() for rrset in section]
    return [f"{dns.rcode.to_text(message.rcode())} {dns.flags.to_text(message.flags)}", *records]


def are_identical(previous, current, parsed):
    """Compares all bytes but the serial of a final SOA record. This spares most responses the slow `describe`."""
    if parsed["ns"] and parsed["ns"][-1][1] == SOA and not parsed["ar"]:
        return previous[:-20] == current[:-20] and previous[-16:] == current[-16:]
    return previous == current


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


def framed(message):
    return len(message).to_bytes(2, "big") + message


def resolve(server, queries):
    """Pipelines queries over TCP, where no response is cut down to a sample. Returns the responses in order."""
    with dnsraw.tcp_connect(dnsraw.hostport(server.dns), TIMEOUT_SECONDS) as connection:
        messages = [dnsraw.query(name, kind, ident) for ident, (name, kind) in enumerate(queries)]
        connection.sendall(b"".join(map(framed, messages)))
        return sorted(dnsraw.tcp_read(connection) for _ in queries)


def send(server, method, path, body):
    """Returns the status of a write, and what its response says about DNS names."""
    if path.startswith(("/v2/", "/v3/")):
        server = copy.copy(server)
        server.http = server.etcd
    status, document = server.request(method, path, body)
    fields = document if isinstance(document, dict) else {}
    return [str(status), *(f"{name}: {value}" for name, value in fields.items() if name.startswith("dns_"))]


def dns_names(names):
    """Converts tuples of labels to wire format, and skips those that are too long for DNS."""
    encoded = ([label.encode()[:63] for label in (*name, "")] for name in names)
    wires = (b"".join(bytes([len(label)]) + label for label in labels) for labels in encoded)
    return [wire for wire in wires if len(wire) <= 255]


class Comparison:
    """One history on two servers."""

    def __init__(self, seed, previous, current):
        self.seed, self.servers = seed, (previous, current)
        self.history, self.random = History(seed), random.Random(f"queries {seed}")
        self.writes, self.counts = [], Counter()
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

    def write(self, request):
        self.writes.append(" ".join([*request[:2], json.dumps(request[2], ensure_ascii=False)]))
        previous, current = (send(server, *request) for server in self.servers)
        self.expect_equal("the response to the last write", previous, current)
        self.counts["writes" if previous[0].startswith("2") else "rejected writes"] += 1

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
        for start in range(0, len(queries), 50):
            batch = queries[start : start + 50]
            for query, previous, current in zip(batch, *(resolve(s, batch) for s in self.servers), strict=True):
                parsed = dnsraw.parse(previous)
                if not are_identical(previous, current, parsed):
                    what = f"the response to {dns.name.from_wire(query[0], 0)[0]} {query[1]}"
                    self.expect_equal(what, describe(previous), describe(current))
                self.asked[query] = self.asked.get(query) or bool(parsed["an"])
                self.counts["answers" if parsed["an"] else "negative responses"] += 1
                targets |= {data[3] for _, kind, _, _, data in parsed["an"] if kind == SRV}
                targets |= {data for _, kind, _, _, data in parsed["an"] if kind in (CNAME, PTR)}
        return [dnsraw.wire_name(target) for target in sorted(targets)]

    def expect_equal(self, what, previous, current):
        previous, current = Counter(previous), Counter(current)
        if previous != current:
            lines = [f"{what} differs; repeat with REGDNS_SEED={self.seed} HISTORIES=1"]
            lines += [f"  only previous: {line}" for line in sorted(previous - current)[:20]]
            lines += [f"  only current:  {line}" for line in sorted(current - previous)[:20]]
            lines += [f"flags: {' '.join(self.servers[0].flags)}"]
            writes = [f"write {number}: {write}" for number, write in enumerate(self.writes, 1)]
            raise AssertionError("\n".join(lines + (writes if HISTORIES == 1 else writes[-1:])))


@unittest.skipUnless(os.environ.get("REGDNS_PREVIOUS"), "REGDNS_PREVIOUS does not name the binary of a release")
class DNSComparisonTest(ServerTest):
    def comparison(self, seed, *current_flags):
        flags = (*FLAGS, *VARIANTS[seed % len(VARIANTS)])
        with mock.patch.dict(os.environ, REGDNS=os.environ["REGDNS_PREVIOUS"]):
            previous = self.server(*flags)
        return Comparison(seed, previous, self.server(*flags, *current_flags))

    def test_responses_and_transfers_are_equal(self):
        counts = Counter()
        for seed in range(SEED, SEED + HISTORIES):
            comparison = self.comparison(seed)
            with self.subTest(seed=seed):
                comparison.run()
            counts += comparison.counts
            self.doCleanups()
        print(f"\nmeasured: REGDNS_SEED={SEED}:", ", ".join(f"{count} {what}" for what, count in counts.items()))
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
