"""Sends the same writes and queries to the servers of two binaries, and compares their responses."""

import copy
import functools
import json
import os
import random
import socket
from collections import Counter
from typing import NamedTuple
from unittest import mock

import dns.flags
import dns.message
import dns.name
import dns.rcode
import dnsraw
from dns.rdatatype import MX, SOA
from servers import ServerTest

DEFAULT_SEED = random.randrange(1 << 30) if os.environ.get("REGDNS_FRESH_SEEDS") == "1" else 1
SEED = int(os.environ.get("REGDNS_SEED", DEFAULT_SEED))
TIMEOUT_SECONDS = 30
QUERIES_IN_FLIGHT = 50
UDP_BYTES = 8192

# The source address of a client in each locality. No instance is ever in eu/d.
CLIENTS = {"eu/a": "127.0.1.1", "eu/b": "127.0.2.1", "us/c": "127.0.3.1", "eu/d": "127.0.4.1", None: "127.0.0.1"}
CLIENT_FLAGS = [word for zone, host in CLIENTS.items() if zone for word in ("--locality-network", f"{host}/32={zone}")]


class Client(NamedTuple):
    locality: str | None = None
    transport: str = "TCP"

    def __str__(self):
        return f"over {self.transport} from {CLIENTS[self.locality]} ({self.locality or 'no locality'})"


DEFAULT_CLIENT = Client()


def record_text(rrset):
    """The SOA serial depends on the time, and is the only field that is not compared."""
    data = rrset[0].replace(serial=0) if rrset.rdtype == SOA else rrset[0]
    return f"{rrset.name} {rrset.ttl} {rrset.rdtype.name} {data}"


def header_text(parsed):
    return f"{dns.rcode.to_text(parsed['rcode'])} {dns.flags.to_text(parsed['flags'])}"


def describe(wire):
    """Returns the header and the records of a response as lines."""
    message = dns.message.from_wire(wire, one_rr_per_rrset=True)
    sections = {"answer": message.answer, "authority": message.authority, "additional": message.additional}
    records = [f"{title}: {record_text(rrset)}" for title, section in sections.items() for rrset in section]
    return [f"{dns.rcode.to_text(message.rcode())} {dns.flags.to_text(message.flags)}", *records]


def are_evidently_equal(previous, current, parsed):
    """Spares most responses the slow `describe`. `parsed` is the previous response."""
    if parsed["ns"] and parsed["ns"][-1][1] == SOA and not parsed["ar"]:
        serial = len(previous) - 20 - (len(dnsraw.opt()) if parsed["edns"] else 0)
        return previous[:serial] == current[:serial] and previous[serial + 4 :] == current[serial + 4 :]
    if previous == current:
        return True
    # `dnsraw` does not decompress the target of an MX record.
    if previous[:12] != current[:12] or any(record[1] == MX for record in parsed["an"]):
        return False
    other = dnsraw.parse(current)
    has_same_records = all(Counter(parsed[section]) == Counter(other[section]) for section in ("an", "ns", "ar"))
    return has_same_records and parsed["rcode"] == other["rcode"]


@functools.lru_cache(maxsize=10_000)
def parse_without_id(rest):
    """Most queries are repeated and get the same response again. Callers must not change the result."""
    return dnsraw.parse(bytes(2) + rest)


def query_text(query, client):
    return f"{dns.name.from_wire(query[0], 0)[0]} {query[1]} {client}"


def framed(message):
    return len(message).to_bytes(2, "big") + message


def resolve(server, queries, client=DEFAULT_CLIENT):
    """Pipelines queries, each a name in wire format and a type. Returns the responses in order."""
    is_udp = client.transport == "UDP"
    edns = {"size": UDP_BYTES} if is_udp else None
    messages = [dnsraw.query(name, kind, ident, edns=edns) for ident, (name, kind) in enumerate(queries)]
    with socket.socket(type=socket.SOCK_DGRAM if is_udp else socket.SOCK_STREAM) as connection:
        connection.settimeout(TIMEOUT_SECONDS)
        connection.bind((CLIENTS[client.locality], 0))
        connection.connect(dnsraw.hostport(server.dns))
        if is_udp:
            for message in messages:
                connection.send(message)
            return sorted(connection.recv(UDP_BYTES) for _ in queries)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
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


class ServerPair:
    """Two servers that get the same writes. `variables` are those that repeat the history."""

    LISTED_WRITES = 1  # How many of the last writes a failure lists, unless it lists all.

    def __init__(self, previous, current, variables, lists_all_writes):
        self.servers, self.variables, self.lists_all_writes = (previous, current), variables, lists_all_writes
        self.writes, self.counts = [], Counter()

    def send(self, server, request):
        """Returns the result of a write as lines. The first starts with 2 if the write succeeded."""
        return send(server, *request)

    def write(self, request):
        """Returns whether the write succeeded."""
        self.writes.append(" ".join([*request[:2], json.dumps(request[2], ensure_ascii=False)]))
        previous, current = (self.send(server, request) for server in self.servers)
        self.expect_equal("the response to the last write", previous, current)
        has_succeeded = previous[0].startswith("2")
        self.counts["writes" if has_succeeded else "rejected writes"] += 1
        return has_succeeded

    def compare_responses(self, queries, client=DEFAULT_CLIENT):
        """Returns the parsed responses of the previous binary."""
        responses = []
        for start in range(0, len(queries), QUERIES_IN_FLIGHT):
            batch = queries[start : start + QUERIES_IN_FLIGHT]
            for query, previous, current in zip(batch, *(resolve(s, batch, client) for s in self.servers), strict=True):
                responses.append(parse_without_id(previous[2:]))
                self.expect_equal_responses(query, client, previous, current, responses[-1])
        return responses

    def expect_equal_responses(self, query, client, previous, current, parsed):
        if not are_evidently_equal(previous, current, parsed):
            self.expect_equal(f"the response to {query_text(query, client)}", describe(previous), describe(current))
        self.counts["answers" if parsed["an"] else "negative responses"] += 1

    def expect_equal(self, what, previous, current):
        previous, current = Counter(previous), Counter(current)
        if previous != current:
            lines = [f"only previous: {line}" for line in sorted(previous - current)[:20]]
            lines += [f"only current:  {line}" for line in sorted(current - previous)[:20]]
            self.fail(f"{what} differs", lines)

    def fail(self, problem, details):
        lines = [f"{problem}; repeat with {self.variables}", *(f"  {line}" for line in details)]
        lines += [f"flags: {' '.join(self.servers[0].flags)}"]
        writes = [f"write {number}: {write}" for number, write in enumerate(self.writes, 1)]
        raise AssertionError("\n".join(lines + (writes if self.lists_all_writes else writes[-self.LISTED_WRITES :])))


class ComparisonTest(ServerTest):
    def server_from(self, variable, *flags):
        """Starts the binary that an environment variable names."""
        self.assertTrue(os.environ.get(variable), f"{variable} must name the binary to compare with")
        with mock.patch.dict(os.environ, REGDNS=os.environ[variable]):
            return self.server(*flags)

    def run_histories(self, seeds, make_comparison):
        """Runs each seed as a subtest on new servers. Prints and returns the sum of the counts."""
        counts = Counter()
        for seed in seeds:
            comparison = make_comparison(seed)
            with self.subTest(seed=seed):
                comparison.run()
            counts += comparison.counts
            self.doCleanups()
        print(f"\nmeasured: REGDNS_SEED={SEED}:", ", ".join(f"{count} {what}" for what, count in counts.items()))
        return counts
