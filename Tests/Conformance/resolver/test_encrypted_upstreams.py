"""Forwarding to Unbound over TLS and HTTPS, and `regdns lookup --tls` and `--https`."""

import json
import os
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from servers import DOMAIN, wait_for
from support import ResolverTest, addresses, unused_port

SERVFAIL = 2
# Every name below example.com has one address. The TXT records do not fit in a UDP response.
ZONE = "\n".join(
    [
        *("log-queries: yes", 'local-zone: "example.com" redirect', 'local-data: "example.com 60 A 192.0.2.1"'),
        *(f"local-data: 'example.com 60 TXT \"{index:0200}\"'" for index in range(100)),
    ]
)


def client_ports(server_port):
    """Returns the local ports of this machine's established connections to a loopback port."""
    rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return {row[1] for row in rows if row[2] == f"0100007F:{server_port:04X}" and row[3] == "01"}


def lookup(*arguments):
    command = [os.environ["REGDNS"], "lookup", *arguments]
    return subprocess.run(command, capture_output=True, text=True, timeout=30, check=False)


class EncryptedCases:
    """The cases for one transport. A subclass provides `flag`, `port` and `url`."""

    def setUp(self):
        self.tls = self.certificate("DNS:dns.test,DNS:localhost,IP:127.0.0.1")
        self.peer = self.unbound(ZONE, self.tls)

    def assert_resolves(self, server, name):
        self.assertEqual(addresses(server.query(f"{name}.example.com")), ["192.0.2.1"], server.log())

    def assert_fails(self, server, reason):
        self.assertEqual(server.query("secret.example.com")["rcode"], SERVFAIL)
        [upstream] = server.call("GET", "/api/v1/status")["upstreams"]
        self.assertIn(reason, upstream["last_error"])
        self.assertNotIn("secret.example.com", self.peer.log())

    def test_queries_share_one_connection_until_the_upstream_restarts(self):
        server = self.server("--forward", self.url("#dns.test"), "--forward-ca", self.tls.ca)
        self.assert_resolves(server, "first")
        ports = client_ports(self.port())
        for index in range(20):
            self.assert_resolves(server, f"s{index}")
        self.assertEqual(len(server.query("example.com", "TXT", tcp=True)["an"]), 100)
        self.assertEqual((len(ports), client_ports(self.port())), (1, ports))
        self.assertEqual(server.metric("regdns_forward_connection_attempts_total"), 1)
        with ThreadPoolExecutor(20) as pool:
            list(pool.map(lambda index: self.assert_resolves(server, f"n{index}"), range(60)))
        # On a busy machine queries become overdue. Only the probe for a queue may then open a connection.
        probes = server.metric("regdns_forward_connection_copies_total")
        self.assertLessEqual(server.metric("regdns_forward_connection_attempts_total"), 1 + probes)
        self.assertLessEqual(ports, client_ports(self.port()))
        self.peer.stop()
        self.peer.start()
        self.assert_resolves(server, "after")

    def test_wrong_name(self):
        server = self.server("--forward", self.url("#other.test"), "--forward-ca", self.tls.ca)
        self.assert_fails(server, "not valid for other.test")

    def test_system_cas_do_not_include_the_test_ca(self):
        self.assert_fails(self.server("--forward", self.url()), "not trusted")

    def test_reload_replaces_the_ca_bundle(self):
        bundle = shutil.copy(self.tls.ca, self.directory())
        server = self.server("--forward", self.url(), "--forward-ca", bundle)
        self.assert_resolves(server, "before")
        shutil.copy(self.certificate().ca, bundle)
        server.reload()
        wait_for(lambda: not client_ports(self.port()), "the connection has closed")
        self.assert_fails(server, "not trusted")

    def test_lookup(self):
        options = ("www.example.com", self.flag, "--dns", f"127.0.0.1:{self.port()}")
        self.assertEqual(lookup(*options, "--cacert", self.tls.ca).stdout, "192.0.2.1\n")
        result = lookup("www.example.com", "--dns", self.url("#dns.test"), "--cacert", self.tls.ca, "--output", "json")
        self.assertEqual(json.loads(result.stdout)["answers"][0]["data"], "192.0.2.1")
        for arguments, message in (
            (options, r"not trusted.*--cacert"),
            ((*options, "--cacert", self.tls.ca, "--server-name", "other.test"), r"other\.test.*--server-name"),
            ((*options, "--cacert", self.tls.key), r"--cacert .* does not contain a valid certificate"),
            (("a.test", self.flag, "--dns", f"127.0.0.1:{unused_port()}"), "refused the connection"),
            (("a.test", self.flag, "--dns", "quic://127.0.0.1"), f"does not match {self.flag}"),
        ):
            with self.subTest(message):
                result = lookup(*arguments)
                self.assertNotEqual(result.returncode, 0)
                self.assertRegex(result.stderr, message)

    def test_lookup_at_regdns(self):
        listener = self.flag[2:]
        server = self.server(
            *(f"--dns-{listener}", "127.0.0.1:0", "--tls-cert", self.tls.cert, "--tls-key", self.tls.key),
            *("--forward", self.peer.address),
        )
        address = server.fields[f"dns_{listener}"]
        options = (self.flag, "--dns", address, "--cacert", self.tls.ca, "--server-name", "dns.test")
        self.assertEqual(lookup("www.example.com", *options).stdout, "192.0.2.1\n")
        self.assertIn(DOMAIN, lookup(DOMAIN, "SOA", *options).stdout)


class TLSTests(EncryptedCases, ResolverTest):
    flag = "--tls"

    def port(self):
        return self.peer.tls_port

    def url(self, fragment=""):
        return f"tls://127.0.0.1:{self.port()}{fragment}"


class HTTPSTests(EncryptedCases, ResolverTest):
    flag = "--https"

    def port(self):
        return self.peer.https_port

    def url(self, fragment=""):
        return f"https://127.0.0.1:{self.port()}/dns-query{fragment}"

    def test_host_name(self):
        server = self.server("--forward", f"https://localhost:{self.port()}/dns-query", "--forward-ca", self.tls.ca)
        self.assert_resolves(server, "www")

    def test_wrong_path(self):
        server = self.server("--forward", f"https://127.0.0.1:{self.port()}/wrong", "--forward-ca", self.tls.ca)
        self.assert_fails(server, "HTTP status 404")

    def test_lookup_defaults_to_the_http_port(self):
        server = self.server("--tls-cert", self.tls.cert, "--tls-key", self.tls.key)
        options = (DOMAIN, "SOA", "--https", "--cacert", self.tls.ca, "--server")
        self.assertIn(DOMAIN, lookup(*options, server.http).stdout)
        self.assertIn("needs an https:// URL", lookup(*options, server.http.replace("https:", "http:")).stderr)
