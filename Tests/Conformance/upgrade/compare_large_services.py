"""Compares which instances of a large service $REGDNS and $REGDNS_BEFORE select while the service changes.

README.md describes what is compared, and the variables that select the histories.
"""

import ipaddress
import os
import random
import socket
import time
from collections import Counter, defaultdict

import dnsraw
from comparison import (
    CLIENT_FLAGS,
    CLIENTS,
    SEED,
    Client,
    ComparisonTest,
    ServerPair,
    header_text,
    query_text,
    resolve,
)
from dns.rdatatype import AAAA, SRV, A
from large_service import SERVICE, TRAITS, ZONES, History
from servers import DOMAIN

HISTORIES = int(os.environ.get("HISTORIES", 6))
SIZES = [int(size) for size in os.environ.get("SIZES", "100,1500,5000").split(",")]
# Larger services get fewer changes by default, because each takes longer.
STEPS = int(os.environ.get("STEPS", 0))
FLAGS = ("--consul-domain", "consul", "--node", "n1", "--dns-threads", "1", *CLIENT_FLAGS)
NAME = f"{SERVICE}.{DOMAIN}"
NAMES = [NAME, f"{SERVICE}.live.{DOMAIN}", f"{SERVICE}.service.consul", f"live.{SERVICE}.service.consul"]
NAMES += [f"_{SERVICE}._tcp.{DOMAIN}", f"*.{NAME}", f"a._zone.{SERVICE}.live.{DOMAIN}"]
NAMES += [f"{zone}._zone.{NAME}" for zone in "abcd"]
FURTHER_QUERIES = 4
SIDES = ("previous", "current")
# A mixed sample of 170 records or more does not lack a group by chance if the group has this share of another sample.
LARGE_SHARE = 0.15
# Some samples rotate only about once a second.
ROTATION_SECONDS = 60


def address_text(data):
    return socket.inet_ntop(socket.AF_INET if len(data) == 4 else socket.AF_INET6, data)


def srv_targets(instance):
    """Returns the names under which an SRV record may refer to an instance."""
    names = [f"{instance.id}.{NAME}.", f"{instance.id}.{SERVICE}.live.{DOMAIN}.", f"{instance.host}."]
    if instance.host == instance.address:
        names.append(f"{ipaddress.ip_address(instance.host).packed.hex()}.addr.dc1.consul.")
    return names


def group_of(instance):
    return f"{instance.locality or 'no locality'}, priority {instance.priority}"


class LiveInstances:
    """Finds the instances that a record can belong to. There are several if instances share an address."""

    def __init__(self, instances):
        self.by_address, self.by_port = defaultdict(list), defaultdict(list)
        self.have_one_ttl = len({instance.ttl for instance in instances}) == 1
        for instance in instances:
            self.by_address[instance.address].append(instance)
            self.by_port[instance.port].append(instance)

    def owners(self, record, name):
        record_name, kind, _, ttl, data = record
        owners = self.by_address[address_text(data)] if kind in (A, AAAA) else []
        if kind == SRV:
            priority, weight, port, target = data
            owners = [each for each in self.by_port[port] if target in srv_targets(each) and each.weight == weight]
            # Consul names do not show the priority.
            owners = [each for each in owners if name.endswith(".consul") or each.priority == priority]
        # The address of a host name has its own TTL.
        owners = [each for each in owners if ttl <= each.ttl or record_name == f"{each.host}."]
        return [each for each in owners if "live" in each.tags or "live" not in name.split(".")]


class LargeComparison(ServerPair):
    """One history on two servers."""

    LISTED_WRITES = 3

    def __init__(self, seed, previous, current):
        self.random = rng = random.Random(f"queries {seed}")
        size = SIZES[seed % len(SIZES)]
        # For each size in turn: no traits, all traits, and twice a random selection.
        traits = [[], list(TRAITS), *2 * [rng.sample(list(TRAITS), rng.randint(1, 3))]][(seed - 1) // len(SIZES) % 4]
        self.steps = STEPS or (96 if size < 1000 else 24)
        variables = f"REGDNS_SEED={seed} HISTORIES=1 STEPS={self.steps} SIZES={','.join(map(str, SIZES))}"
        super().__init__(previous, current, f"{variables} ({size} instances, traits: {traits})", HISTORIES == 1)
        self.history = History(seed, size, traits)
        self.live = None

    def run(self):
        for writes in self.history.steps(self.steps):
            self.step(writes)

    def step(self, writes):
        for request in writes:
            if not self.write(request):
                self.fail("both servers rejected the last write", [])
            if request[1].startswith("/api/v1/apply"):
                self.writes[-1] = f"POST {request[1]} with {len(request[2]['instances'])} instances"
        self.live = LiveInstances(self.history.live_instances())
        rng = self.random
        # Without prefer-local, the client makes no difference.
        localities = ZONES if "prefer_local" in self.history.policy else [rng.choice(ZONES)]
        queries = [(NAME, "A", locality) for locality in localities]
        for _ in range(FURTHER_QUERIES):
            queries.append((rng.choice(NAMES), rng.choice(["A", "SRV", "SRV", "AAAA"]), rng.choice(list(CLIENTS))))
        rng.shuffle(queries)
        for name, kind, locality in queries:
            self.compare(name, kind, Client(locality, rng.choice(["TCP", "TCP", "TCP", "UDP"])))

    def compare(self, name, kind, client):
        query = (dnsraw.wire_name(name), kind)
        wires = [resolve(server, [query], client)[0] for server in self.servers]
        previous, what = dnsraw.parse(wires[0]), f"the response to {query_text(query, client)}"
        if previous["rcode_name"] == "SERVFAIL":
            self.fail(f"{what} is SERVFAIL in the previous binary", [])
        if not previous["tc"]:
            return self.expect_equal_responses(query, client, *wires, previous)
        samples = previous, dnsraw.parse(wires[1])
        self.expect_equal(what, *(self.summary(sample) for sample in samples))
        groups = [self.groups(sample, name, side, what) for side, sample in enumerate(samples)]
        for side in (0, 1):
            self.expect_groups(groups[1 - side], groups[side], side, name, kind, client, what)
        self.counts["samples"] += 1

    def summary(self, sample):
        # A sample gets the lowest TTL of its own instances. If those can differ, only `owners` checks the TTL.
        ttls = {f"TTL {record[3]}" for record in sample["an"]} if self.live.have_one_ttl else []
        repeated = [f"repeated: {record}" for record, count in Counter(sample["an"]).items() if count > 1]
        return [header_text(sample), *ttls, *repeated]

    def groups(self, sample, name, side, what):
        """Counts the records by the set of groups that they can belong to. Fails for a record of no live instance."""
        groups = Counter(frozenset(map(group_of, self.live.owners(record, name))) for record in sample["an"])
        if frozenset() in groups or sample["ar"]:
            strays = [record for record in sample["an"] + sample["ar"] if not self.live.owners(record, name)]
            if strays:
                self.fail(f"{what} has records of no live instance in the {SIDES[side]} binary", strays[:20])
        return groups

    def expect_groups(self, expected, returned, side, name, kind, client, what):
        """Checks that a side returns every group that the other has. A small group may need further samples."""
        deadline, is_complete = time.monotonic() + ROTATION_SECONDS, False
        while absent := [groups for groups in expected if not any(others <= groups for others in returned)]:
            is_large = any(expected[groups] >= LARGE_SHARE * expected.total() for groups in absent)
            if (is_large and self.history.has_mixed_zones) or is_complete or time.monotonic() > deadline:
                lines = [f"only {SIDES[1 - side]}: {expected[each]} of {' or '.join(sorted(each))}" for each in absent]
                self.fail(f"{what} has other zones or priorities", lines)
            [wire] = resolve(self.servers[side], [(dnsraw.wire_name(name), kind)], client._replace(transport="TCP"))
            response = dnsraw.parse(wire)
            returned, is_complete = returned + self.groups(response, name, side, what), not response["tc"]
            self.counts["further samples"] += 1


class LargeServiceTest(ComparisonTest):
    def comparison(self, seed):
        return LargeComparison(seed, self.server_from("REGDNS_BEFORE", *FLAGS), self.server(*FLAGS))

    def test_selections_are_equal(self):
        counts = self.run_histories(range(SEED, SEED + HISTORIES), self.comparison)
        self.assertGreater(counts["answers"] + counts["samples"], 2 * counts["negative responses"])

    def test_detects_other_selections(self):
        comparison, client = self.comparison(0), Client("eu/a", "UDP")
        comparison.history = history = History(0, 600, [])
        comparison.step(history.populate())
        current = comparison.servers[1]
        current.call("PUT", f"/api/v1/policies/{SERVICE}", {"prefer_local": True})
        with self.assertRaisesRegex(AssertionError, r"only previous: \d+ of us/c, priority 10"):
            comparison.compare(NAME, "SRV", client)
        current.call("DELETE", f"/api/v1/policies/{SERVICE}")
        for instance in list(history.instances.values())[::6]:
            comparison.servers[0].call(*history.remove(instance)[0])
        comparison.live = LiveInstances(history.live_instances())
        with self.assertRaisesRegex(AssertionError, "records of no live instance in the current binary"):
            comparison.compare(NAME, "SRV", client)
        with self.assertRaisesRegex(AssertionError, r"only current: +answer: big\.\S+ 30 A 10\.1\.0\.1\n"):
            comparison.compare(NAME, "A", Client())
