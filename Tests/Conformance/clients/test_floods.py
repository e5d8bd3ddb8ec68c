"""A million different names or addresses, under a memory limit."""

import socket
import struct
from pathlib import Path

import dnsraw
from lookups import ClientTest, clients, dnsperf, report, resolve
from servers import DOMAIN

IP_PKTINFO = 8
COUNT = 1_000_000


def anonymous_bytes(node):
    fields = dict(line.split(":") for line in Path(f"/proc/{node.process.pid}/status").read_text().splitlines())
    return int(fields["RssAnon"].split()[0]) << 10


def resolve_from_many(node, name, count):
    """Sends one query from each of `count` addresses in 127.64.0.0/10."""
    message, server = dnsraw.query(f"{name}.{DOMAIN}"), dnsraw.hostport(node.dns)
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        client.settimeout(20)
        for first in range(0, count, 50):
            for number in range(first, first + 50):
                source = struct.pack("!III", 0, 0x7F40_0000 + number, 0)
                client.sendmsg([message], [(socket.IPPROTO_IP, IP_PKTINFO, source)], 0, server)
            for _ in range(50):
                client.recv(512)


class Floods(ClientTest):
    def test_a_million_names_and_addresses_stay_within_the_share(self):
        queries = self.directory() / "queries"
        queries.write_text("".join(f"{number:060}.{DOMAIN} A\n" for number in range(COUNT)))
        growth = {}
        for mode in ("off", "all"):
            node = self.server("--memory-limit", "512MiB", "--traffic-stats", mode)
            for service in ("web", "db"):
                self.add(node, service, "10.0.0.1:80")
            resolve(node, "db", "127.1.0.1")
            before = anonymous_bytes(node)
            with dnsperf(node, queries, "127.1.0.2") as load:
                self.assertIn(str(COUNT), load.communicate(timeout=300)[0])
            resolve_from_many(node, "web", COUNT)
            growth[mode] = anonymous_bytes(node) - before
        print(f"memory growth: {growth}")
        # An eighth of the DNS response cache and a quarter of the forward cache.
        self.assertLess(growth["all"] - growth["off"], 5.3 * 2**20)
        for table in ("service_clients", "names", "missing_names", "clients"):
            rows, limit = (node.metric(f'regdns_traffic_rows{suffix}{{table="{table}"}}') for suffix in ("", "_limit"))
            self.assertLessEqual(rows, limit)
        self.assertEqual(list(clients(node, "db")), ["127.1.0.1"])
        self.assertIn("evicted_at", report(node, "web")["nodes"][0])
        self.assertNotIn("evicted_at", report(node, "db")["nodes"][0])
