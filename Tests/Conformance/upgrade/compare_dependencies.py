"""Looks for stale cached responses: repeats the same queries after every write, on $REGDNS and $REGDNS_BEFORE.

README.md describes what is compared, and the variables that select the histories.
"""

import functools
import os
import random

import dns.tsig
import dns.update
import dnsraw
from comparison import CLIENT_FLAGS, SEED, TIMEOUT_SECONDS, Client, ComparisonTest, ServerPair
from dependent_names import FILE_ZONE, History
from servers import DOMAIN, wait_for

HISTORIES = int(os.environ.get("HISTORIES", 6))
STEPS = int(os.environ.get("STEPS", 60))
SECRET = "c2VjcmV0LW9mLXRoZS1kbnMtY29tcGFyaXNvbi10ZXN0"
UPDATE_ZONES = (DOMAIN, FILE_ZONE, "10.in-addr.arpa")
FLAGS = ["--etcd", "127.0.0.1:0", "--consul-domain", "consul", "--node", "n1", *CLIENT_FLAGS]
# With one thread, a repeated UDP query reaches the thread that has cached the response.
FLAGS += ["--locality-network", "10.2.0.0/16=eu/b", "--dns-threads", "1"]
FLAGS += [word for zone in UPDATE_ZONES for word in ("--update-policy", f"test={zone}")]
VARIANTS = [
    (),
    ("--consul-only-passing", "true"),
    ("--subtree-answers", "false"),
    ("--flatten-aliases", "true", "--locality", "eu/a"),
    ("--ptr-names", "service", "--round-robin", "false"),
    ("--consul-only-passing", "true", "--subtree-answers", "false", "--flatten-aliases", "true"),
]


def update(server, name, record):
    """Adds a record with a dynamic update, or deletes all records of the name."""
    zone = next(zone for zone in UPDATE_ZONES if name.endswith(zone))
    message = dns.update.UpdateMessage(zone, keyring=dns.tsig.Key("test", SECRET))
    if record:
        message.add(f"{name}.", 120, *record.split(" ", 1))
    else:
        message.delete(f"{name}.")
    rcode = dnsraw.parse(dnsraw.tcp(dnsraw.hostport(server.dns), message.to_wire(), TIMEOUT_SECONDS))["rcode_name"]
    return ["200" if rcode == "NOERROR" else rcode]


def write_zone_file(path, records, version):
    lines = ["$TTL 300", f"@ SOA ns hostmaster {version} 3600 600 86400 60", "@ NS ns", "ns A 10.0.0.53"]
    draft = path.with_suffix(".new")
    draft.write_text("\n".join([*lines, f"version TXT v{version}", *records, ""]))
    draft.rename(path)


class DependencyComparison(ServerPair):
    """One history on two servers. `zone_files` has the path of each server's zone file."""

    LISTED_WRITES = 3

    def __init__(self, seed, servers, zone_files):
        super().__init__(*servers, f"REGDNS_SEED={seed} HISTORIES=1 STEPS={STEPS}", lists_all_writes=HISTORIES == 1)
        self.history, self.random = History(seed), random.Random(f"queries {seed}")
        self.zone_files = dict(zip(servers, zone_files, strict=True))
        located, others = ([(dnsraw.wire_name(name), kind) for name, kind in group] for group in self.history.queries())
        # A query always uses the same client, in case the transports have separate caches.
        self.queries = {Client(None, "UDP"): [], Client(None, "TCP"): []}
        for query in others:
            self.random.choice(list(self.queries.values())).append(query)
        for locality in ("eu/a", "eu/b", "us/c"):
            self.queries[Client(locality, self.random.choice(["UDP", "TCP"]))] = list(located)
        self.answers = {}

    def run(self):
        self.step(self.history.zone_file())
        for _ in range(STEPS):
            self.step(self.history.next_write())
        for request in self.history.last_writes():
            self.step(request)

    def step(self, request):
        self.write(request)
        # The order varies, so that an alias is sometimes resolved before its target and sometimes after it.
        for client, queries in self.random.sample(list(self.queries.items()), len(self.queries)):
            self.random.shuffle(queries)
            for query, response in zip(queries, self.compare_responses(queries, client), strict=True):
                answer = frozenset(response["an"] + response["ar"])
                self.counts["changed answers"] += self.answers.get((client, query), answer) != answer
                self.answers[client, query] = answer

    def send(self, server, request):
        method, name, data = request
        if method == "UPDATE":
            return update(server, name, data)
        if method != "ZONE":
            return super().send(server, request)
        version = len(self.writes) + 1
        write_zone_file(self.zone_files[server], data, version)
        server.reload()
        loaded = functools.partial(server.query, f"version.{FILE_ZONE}", "TXT")
        wait_for(lambda: loaded()["an"][0][4][1:] == f"v{version}".encode(), "the zone file is loaded")
        return ["200"]


class DependencyTest(ComparisonTest):
    def comparison(self, seed):
        servers, zone_files = [], []
        for variable in ("REGDNS_BEFORE", "REGDNS"):
            directory = self.directory()
            key_file, zone_file = directory / "test.key", directory / f"{FILE_ZONE}.zone"
            key_file.touch(0o600)
            key_file.write_text(f'key "test" {{ algorithm hmac-sha256; secret "{SECRET}"; }};\n')
            write_zone_file(zone_file, [], 1)
            flags = [*FLAGS, *VARIANTS[seed % len(VARIANTS)], "--tsig-key-file", key_file]
            servers.append(self.server_from(variable, *flags, "--zone", f"{FILE_ZONE}={zone_file}"))
            zone_files.append(zone_file)
        return DependencyComparison(seed, servers, zone_files)

    def test_responses_are_equal(self):
        counts = self.run_histories(range(SEED, SEED + HISTORIES), self.comparison)
        self.assertGreater(counts["writes"], 5 * counts["rejected writes"])
        self.assertGreater(counts["changed answers"], 3 * counts["writes"])

    def test_detects_a_stale_alias(self):
        comparison = self.comparison(0)
        for server, address in zip(comparison.servers, ("10.1.0.1", "10.1.0.2"), strict=True):
            server.register("unlisted", f"{address}:80", lease="never")
        comparison.queries = {Client(None, "UDP"): [(dnsraw.wire_name(f"c0.{FILE_ZONE}"), "A")]}
        with self.assertRaisesRegex(AssertionError, r"only current: +answer: unlisted\.\S+ \d+ A 10\.1\.0\.2"):
            comparison.step(("ZONE", FILE_ZONE, ["c0 CNAME unlisted.service.consul."]))
