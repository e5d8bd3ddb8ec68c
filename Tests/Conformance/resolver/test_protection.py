"""DNS cookies, NSID, padding and the rate limits.

The tests run in their own network namespace, where a documentation network on loopback provides public clients.
"""

import base64
import collections
import os
import re
import select
import socket
import subprocess
import time

import dnsraw
from servers import DOMAIN, enter_private_network, wait_for
from support import ResolverTest, record, response, unused_port

COOKIE = 10
PUBLIC, OTHER_PUBLIC = "198.51.100.7", "203.0.113.7"
SMALL, LARGE = f"one.{DOMAIN}", f"many.{DOMAIN}"
SECRET = "e5e973e5a6b2a43f48e7dc849e37bfcf"
# Knot serves no zones. It responds with BADCOOKIE unless a query has a valid cookie.
KNOT = """
server:
    rundir: {directory}
    listen: 127.0.0.1@{port}
log:
  - target: stderr
    any: info
database:
    storage: {directory}
mod-cookies:
  - id: shared
    secret: 0x{secret}
template:
  - id: default
    global-module: mod-cookies/shared
"""


def setUpModule():
    enter_private_network()
    for address in (PUBLIC, OTHER_PUBLIC):
        subprocess.run(["ip", "address", "add", f"{address}/24", "dev", "lo"], check=True, timeout=20)


def kdig(address, *words):
    host, port = address.rsplit(":", 1)
    command = ["kdig", f"@{host}", "-p", port, "+timeout=10", "+retry=0", *words]
    return subprocess.run(command, check=True, capture_output=True, text=True, timeout=30).stdout


def cookie_in(output):
    """Returns the client cookie and the server cookie that kdig printed."""
    return bytes.fromhex(re.search(r"COOKIE: (\w{48})\b", output)[1])


def get_cookie(server, *words):
    return cookie_in(kdig(server.dns, "+cookie", SMALL, *words))


def accepts(server, cookie):
    """Whether a server considers a cookie valid, according to a query without a question."""
    query = dnsraw.header(qd=0, ar=1) + dnsraw.opt(options=[(COOKIE, cookie)])
    rcode = dnsraw.parse(dnsraw.udp(dnsraw.hostport(server.dns), query, timeout=10))["rcode_name"]
    return {"NOERROR": True, "BADCOOKIE": False}[rcode]


def gossip_key():
    return base64.b64encode(os.urandom(32)).decode()


class OptionTests(ResolverTest):
    def test_cookie_and_nsid(self):
        server = self.server("--forward", self.upstream("192.0.2.1").address, node="n1")
        server.register("one", "10.0.0.1:80")
        cookie = get_cookie(server).hex().upper()
        # The first response for the external name is forwarded, and the second comes from the cache.
        for words in ([SMALL], [SMALL, "+tcp"], ["www.example.org"], ["www.example.org"], [f"absent.{DOMAIN}"]):
            output = kdig(server.dns, f"+cookie={cookie}", "+nsid", *words)
            self.assertIn(f"COOKIE: {cookie}", output)
            self.assertIn('NSID: 6E31 "n1"', output)
        self.assertNotIn("NSID", kdig(server.dns, "-b", PUBLIC, "+nsid", SMALL))
        self.assertIn("status: NOERROR", kdig(server.dns, "-b", PUBLIC, f"+cookie={cookie}", SMALL))
        self.assertEqual(server.metric("regdns_dns_invalid_cookies_total"), 1)

    def test_padding(self):
        certificate = self.certificate()
        tls, https = (f"127.0.0.1:{unused_port()}" for _ in range(2))
        server = self.server(
            *("--dns-tls", tls, "--dns-https", https, "--tls-cert", certificate.cert, "--tls-key", certificate.key),
            *("--forward", self.upstream("192.0.2.1").address),
        )
        for address, transport in ((tls, "+tls"), (https, "+https")):
            for name in (SMALL, f"{transport[1:]}.example.org"):
                self.assertIn("Received 468 B", kdig(address, transport, "+padding", "+cookie", "+nsid", name))
            self.assertNotIn("PADDING", kdig(address, transport, "+nopadding", "+edns", SMALL))
        self.assertNotIn("PADDING", kdig(server.dns, "+tcp", "+padding", SMALL))

    def test_knot_shares_cookies_with_the_same_secret(self):
        server, directory, port = self.server("--cookie-secret", SECRET), self.directory(), unused_port()
        (directory / "knot.conf").write_text(KNOT.format(directory=directory, port=port, secret=SECRET))
        with open(directory / "knot.log", "wb") as log:
            knot = subprocess.Popen(["/usr/sbin/knotd", "-c", directory / "knot.conf"], stdout=log, stderr=log)
        self.addCleanup(knot.wait, 20)
        self.addCleanup(knot.terminate)
        wait_for(lambda: "server started" in (directory / "knot.log").read_text(), "Knot has started")
        output = kdig(f"127.0.0.1:{port}", "+cookie", "+nobadcookie", SMALL)
        self.assertIn("BADCOOKIE", output)
        self.assertTrue(accepts(server, cookie_in(output)))
        output = kdig(f"127.0.0.1:{port}", f"+cookie={get_cookie(server).hex()}", "+nobadcookie", SMALL)
        self.assertIn("status: REFUSED", output)

    def test_reload(self):
        path = self.directory() / "regdns.yaml"
        path.write_text(f"cookie-secret: {SECRET}\n")
        server = self.server("--config", path)
        cookie = get_cookie(server)
        for name, secrets, is_accepted in (("a", f"[{'ab' * 16}, {SECRET}]", True), ("b", "ab" * 16, False)):
            path.write_text(f"cookie-secret: {secrets}\nnsid: {name}\n")
            server.reload()
            wait_for(lambda name=name: f'"{name}"' in kdig(server.dns, "-b", PUBLIC, "+nsid", SMALL), "NSID changes")
            self.assertEqual(accepts(server, cookie), is_accepted)
        self.assertNotIn(SECRET, server.log())


class ClusterTests(ResolverTest):
    def test_nodes_accept_each_others_cookies_during_a_key_rotation(self):
        old, new = gossip_key(), gossip_key()
        paths = [self.directory() / "gossip.key" for _ in range(2)]
        nodes = []
        for number, path in enumerate(paths):
            path.write_text(old)
            path.chmod(0o600)
            seeds = ["--join", nodes[0].gossip] if nodes else []
            flags = ["--gossip", "127.0.0.1:0", "--gossip-profile", "local", "--gossip-key-file", path, *seeds]
            nodes.append(self.server(*flags, node=f"n{number}"))

        def use_keys(number, *keys):
            paths[number].write_text("\n".join(keys))
            nodes[number].reload()

        old_cookie = get_cookie(nodes[0])
        self.assertTrue(accepts(nodes[1], old_cookie))
        self.assertFalse(accepts(self.server(), old_cookie))
        use_keys(0, new, old)
        wait_for(lambda: not accepts(nodes[1], get_cookie(nodes[0])), "the first node uses the new key")
        use_keys(1, old, new)
        wait_for(lambda: accepts(nodes[1], get_cookie(nodes[0])), "the second node has installed the new key")
        self.assertTrue(accepts(nodes[0], old_cookie))
        use_keys(0, new)
        wait_for(lambda: not accepts(nodes[0], old_cookie), "the first node has removed the old key")


class LimitTests(ResolverTest):
    def start(self, *flags):
        server = self.server(*flags)
        server.register("one", "10.0.0.1:80")
        for number in range(20):
            server.register("many", f"10.0.1.{number}:80")
        return server

    def burst(self, server, name, count, client, cookie=None):
        """Sends queries, and counts the responses that are complete, truncated or dropped.

        `name` may contain `{}` for the number of the query. Also returns the elapsed seconds, during which the limit
        admitted further responses.
        """
        metric = 'regdns_dns_rate_limited_total{action="dropped"}'
        counts, dropped_before, start = collections.Counter(), server.metric(metric), time.monotonic()
        with socket.socket(type=socket.SOCK_DGRAM) as connection:
            connection.bind((client, 0))
            connection.connect(dnsraw.hostport(server.dns))

            def is_complete():
                while select.select([connection], [], [], 0)[0]:
                    message = dnsraw.parse(connection.recv(4096))
                    self.assertEqual(bool(message["tc"]), not message["an"])
                    counts["truncated" if message["tc"] else "complete"] += 1
                counts["dropped"] = server.metric(metric) - dropped_before
                return counts.total() == count

            for number in range(count):
                connection.send(dnsraw.query(name.format(number), edns={"options": [(COOKIE, cookie)] * bool(cookie)}))
            wait_for(is_complete, "every query is answered or dropped")
        return counts, time.monotonic() - start

    def assert_limited(self, rate, counts, seconds):
        self.assertGreaterEqual(counts["complete"], rate)
        self.assertLessEqual(counts["complete"], rate * (1 + seconds) + 1)

    def test_large_responses_to_public_clients_are_limited_by_default(self):
        server = self.start()
        counts, seconds = self.burst(server, LARGE, 120, PUBLIC)
        self.assert_limited(50, counts, seconds)
        self.assertEqual(counts["dropped"], 0)
        self.assertEqual(server.metric("regdns_dns_amplification_limited_total"), counts["truncated"])
        cookie = get_cookie(server, "-b", PUBLIC)
        for name, client, option in ((SMALL, PUBLIC, None), (LARGE, PUBLIC, cookie), (LARGE, "10.77.0.9", None)):
            self.assertEqual(self.burst(server, name, 120, client, option)[0]["complete"], 120)
        self.assertEqual(self.burst(server, LARGE, 50, OTHER_PUBLIC)[0]["complete"], 50)

    def test_rate_limit(self):
        server = self.start("--rate-limit", 5, "--rate-limit-exempt", OTHER_PUBLIC)
        cookie = get_cookie(server, "-b", PUBLIC)
        counts, seconds = self.burst(server, SMALL, 100, "127.0.0.1")
        self.assert_limited(5, counts, seconds)
        self.assertAlmostEqual(counts["truncated"], counts["dropped"], delta=4)
        self.assertEqual(server.metric('regdns_dns_rate_limited_total{action="slipped"}'), counts["truncated"])
        self.assertEqual(len(server.query(SMALL, tcp=True)["an"]), 1)
        self.assertEqual(self.burst(server, SMALL, 100, PUBLIC, cookie)[0]["complete"], 100)
        self.assertEqual(self.burst(server, SMALL, 100, OTHER_PUBLIC)[0]["complete"], 100)
        wait_for(lambda: "127.0.0.0/24" in server.log(), "the limited network is logged")
        self.assertEqual(server.log().count("limiting the rate"), 1)

    def test_forwarded_responses_are_limited(self):
        def respond(query):
            return response(query, *(record(query["qs"][0][0], "A", f"192.0.2.{number}") for number in range(12)))

        flags = ("--forward", self.upstream(respond).address, "--allow-recursion", f"{PUBLIC},127.0.0.1")
        for limit, client in (("--rate-limit", "127.0.0.1"), ("--amplification-limit", PUBLIC)):
            self.assert_limited(5, *self.burst(self.server(*flags, limit, 5), "n{}.example.org", 40, client))
