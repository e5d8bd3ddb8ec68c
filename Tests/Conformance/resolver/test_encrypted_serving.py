"""DNS over TLS and HTTPS as real clients use them, with the access rules and the per-client connection limit."""

import base64
import http.client
import json
import os
import re
import shutil
import socket
import ssl
import struct
import subprocess
import time
import unittest
from pathlib import Path

import dnsraw
from servers import DOMAIN, wait_for
from support import ResolverTest, addresses, record, response

WEB = f"web.{DOMAIN}"
MEDIA_TYPE = "application/dns-message"
REFUSED = 5
LISTENERS = ("--dns-tls", "127.0.0.1:0", "--dns-https", "127.0.0.1:0")


def run(*command, data=None):
    result = subprocess.run(list(map(str, command)), input=data, capture_output=True, timeout=30, check=False)
    if result.returncode != 0:
        raise AssertionError(f"{command} exited with {result.returncode}: {result.stderr.decode()}")
    return result.stdout


def port(address):
    return int(address.rpartition(":")[2])


def get_path(query):
    return "/dns-query?dns=" + base64.urlsafe_b64encode(query).decode().rstrip("=")


def framed(query):
    return struct.pack("!H", len(query)) + query


def http2_frame(kind, flags, stream, payload=b""):
    return struct.pack("!IBI", len(payload) << 8 | kind, flags, stream) + payload


class EncryptedTest(ResolverTest):
    def start(self, *flags):
        """Starts a server with both encrypted listeners, a plain HTTP API and one instance of the service web."""
        self.files = self.certificate()
        self.context = ssl.create_default_context(cafile=self.files.ca)
        self.node = self.server(*LISTENERS, "--dns-tls-cert", self.files.cert, "--dns-tls-key", self.files.key, *flags)
        self.tls, self.https = self.node.fields["dns_tls"], self.node.fields["dns_https"]
        self.node.register("web", "127.0.0.1:80", lease="never", ttl_answer=42)
        return self.node

    def connect(self, address, source="127.0.0.1"):
        connection = socket.create_connection(("127.0.0.1", port(address)), 10, (source, 0))
        self.addCleanup(connection.close)
        return connection

    def connect_tls(self, source="127.0.0.1", address=None, **options):
        plain = self.connect(address or self.tls, source)
        connection = self.context.wrap_socket(plain, server_hostname="dns.test", **options)
        self.addCleanup(connection.close)
        return connection

    def exchange(self, connection, name=WEB):
        connection.sendall(framed(dnsraw.query(name)))
        return dnsraw.parse(dnsraw.tcp_read(connection))

    def curl(self, url, *options, data=None):
        """Returns the status, the headers with lowercase names, and the body."""
        body = ("--data-binary", "@-") if data is not None else ()
        output = run("curl", "-qsS", "--noproxy", "*", "-i", "--cacert", self.files.ca, *body, *options, url, data=data)
        head, _, body = output.partition(b"\r\n\r\n")
        status, *lines = head.decode().split("\r\n")
        return int(status.split()[1]), {line.split(": ")[0].lower(): line.split(": ", 1)[1] for line in lines}, body

    def endpoints(self):
        """The base URL and the curl option of every way to reach /dns-query."""
        plain = f"http://{self.node.http}"
        return (
            (self.https, "--http2"),
            (self.https, "--http1.1"),
            (plain, "--http1.1"),
            (plain, "--http2-prior-knowledge"),
        )


class SharedServer(EncryptedTest):
    """Tests that can share one server, which is slow to start in a debug build."""

    @classmethod
    def setUpClass(cls):
        owner = EncryptedTest()
        cls.addClassCleanup(owner.doCleanups)
        owner.start("--forward", owner.upstream("192.0.2.7").address)
        cls.files, cls.node, cls.tls, cls.https = owner.files, owner.node, owner.tls, owner.https

    def setUp(self):
        self.context = ssl.create_default_context(cafile=self.files.ca)

    def test_curl_resolves_a_url_over_doh(self):
        url = f"http://{WEB}:{port(self.node.http)}/healthz"
        status, _, body = self.curl(url, "--ipv4", "--doh-url", f"{self.https}/dns-query")
        self.assertEqual(status, 200)
        self.assertIn(self.tls, body.decode())
        self.assertIn(self.https, body.decode().replace("\\/", "/"))

    def test_unbound_forwards_over_tls(self):
        unbound = self.unbound(
            f'tls-cert-bundle: "{self.files.ca}"\nforward-zone:\nname: "."\nforward-tls-upstream: yes\n'
            f"forward-addr: 127.0.0.1@{port(self.tls)}#dns.test"
        )
        for name, expected in ((WEB, "127.0.0.1"), ("www.example.com", "192.0.2.7")):
            answer = dnsraw.udp(dnsraw.hostport(unbound.address), dnsraw.query(name), timeout=10)
            self.assertEqual(addresses(dnsraw.parse(answer)), [expected])

    def test_pipelining_alpn_and_resumption(self):
        first = self.connect_tls()
        first.sendall(b"".join(framed(dnsraw.query(WEB, ident=number)) for number in range(500)))
        self.assertEqual([dnsraw.parse(dnsraw.tcp_read(first))["id"] for _ in range(500)], list(range(500)))
        self.context.set_alpn_protocols(["dot"])
        second = self.connect_tls(session=first.session)
        self.assertEqual(addresses(self.exchange(second)), ["127.0.0.1"])
        self.assertEqual((second.selected_alpn_protocol(), second.session_reused), ("dot", True))
        self.assertEqual(self.node.metric('regdns_dns_tls_handshakes_total{result="resumed"}'), 1)

    def test_a_plaintext_query_fails_the_handshake_but_a_port_probe_does_not(self):
        probe = self.connect(self.tls)
        probe.shutdown(socket.SHUT_WR)
        while probe.recv(100):
            pass
        with self.assertRaises((EOFError, ConnectionError)):
            self.exchange(self.connect(self.tls))
        self.assertEqual(self.node.metric('regdns_dns_tls_handshakes_total{result="failed"}'), 1)
        wait_for(lambda: "does not use TLS" in self.node.log(), "the failure is logged")

    def test_invalid_requests(self):
        query, typed = dnsraw.query(WEB), ("-H", f"Content-Type: {MEDIA_TYPE}")
        cases = (
            (400, "/dns-query", (), None),
            (400, "/dns-query?dns=%%%", (), None),
            (400, "/dns-query", typed, query[:11]),
            (400, "/dns-query", typed, dnsraw.query(WEB, flags=0x8000)),
            (403, get_path(query), ("-H", "Origin: https://other.example"), None),
            (405, "/dns-query", ("-X", "PUT", *typed), query),
            (413, "/dns-query", typed, query + bytes(65536)),
            (415, "/dns-query", ("-H", "Content-Type: text/plain"), query),
        )
        for base, version in self.endpoints():
            for expected, path, options, data in cases:
                with self.subTest(base=base, version=version, path=path, options=options):
                    status, headers, _ = self.curl(base + path, version, *options, data=data)
                    self.assertEqual(status, expected)
                    self.assertEqual(headers.get("allow"), "GET, POST" if expected == 405 else None)

    def test_the_doh_port_serves_nothing_else(self):
        for version in ("--http2", "--http1.1"):
            for path in ("/", "/api/v1/instances", "/metrics", "/healthz", "/ui/", "/v1/catalog/services", "/v2/keys/"):
                self.assertEqual(self.curl(self.https + path, version)[0], 404, path)

    def test_zone_transfers_are_refused(self):
        status, headers, body = self.curl(self.https + get_path(dnsraw.query(DOMAIN, 252)))
        self.assertEqual((status, headers["cache-control"], dnsraw.parse(body)["rcode"]), (200, "max-age=0", REFUSED))

    @unittest.skipUnless(shutil.which("dnsperf"), "dnsperf is not installed")
    def test_dnsperf_gets_every_concurrent_response(self):
        queries = self.directory() / "queries"
        queries.write_text(f"{WEB} A\n")
        dnsperf = ("dnsperf", "-m", "doh", "-s", "127.0.0.1", "-p", port(self.https), "-d", queries, "-n", 100)
        output = run(*dnsperf, "-O", f"doh-uri={self.https}/dns-query").decode()
        self.assertRegex(output, r"Queries completed:\s+100 ")


class Clients(EncryptedTest):
    def test_kdig_resolves_local_and_forwarded_names(self):
        upstream = self.upstream("192.0.2.7")
        self.start("--forward", upstream.address, "--query-log", "all")
        for number, (option, address) in enumerate(
            (("+tls", self.tls), ("+https", self.https), ("+https-get", self.https))
        ):
            with self.subTest(option):
                kdig = ("kdig", "@127.0.0.1", "-p", port(address), option, f"+tls-ca={self.files.ca}")
                kdig += ("+tls-hostname=dns.test", "+padding")
                for name, expected in ((WEB, "127.0.0.1"), (f"n{number}.example.com", "192.0.2.7")):
                    output = run(*kdig, name).decode()
                    self.assertRegex(output, rf"IN\s+A\s+{expected}")
                    # RFC 8467 recommends blocks of 468 bytes.
                    self.assertIn("Received 468 B", output)
        self.assertEqual(self.node.metric('regdns_dns_stream_queries_total{transport="tls"}'), 2)
        self.assertEqual(self.node.metric('regdns_dns_stream_queries_total{transport="https"}'), 4)
        wait_for(lambda: self.node.log().count("transport=") == 6, "all queries are logged")
        self.assertEqual(sorted(re.findall(r"transport=(\w+)", self.node.log())), ["https"] * 4 + ["tls"] * 2)


class TLS(EncryptedTest):
    def test_certificates_are_reloaded(self):
        self.start()
        established, renewed = self.connect_tls(), self.certificate()
        shutil.copy(renewed.cert, self.files.cert)
        shutil.copy(renewed.key, self.files.key)
        self.node.reload()
        wait_for(lambda: "reloaded TLS certificates for encrypted DNS" in self.node.log(), "the files are reloaded")
        self.context = ssl.create_default_context(cafile=renewed.ca)
        self.connect_tls(address=self.https)
        for connection in (established, self.connect_tls()):
            self.assertEqual(addresses(self.exchange(connection)), ["127.0.0.1"])

    def test_the_certificate_of_the_apis_is_the_default(self):
        self.files = self.certificate()
        node = self.server(*LISTENERS, "--tls-cert", self.files.cert, "--tls-key", self.files.key)
        for option, address in (
            ("+tls", node.fields["dns_tls"]),
            ("+https", node.fields["dns_https"]),
            ("+https", node.http),
        ):
            kdig = ("kdig", "@127.0.0.1", "-p", port(address), option, f"+tls-ca={self.files.ca}")
            self.assertIn(b"NOERROR", run(*kdig, "+tls-hostname=dns.test", DOMAIN, "SOA"))

    def test_a_listener_requires_a_certificate(self):
        for flag in ("--dns-tls", "--dns-https"):
            command = [os.environ["REGDNS"], "check-config", "--forward", "off", flag, "127.0.0.1:0"]
            result = subprocess.run(command, capture_output=True, text=True, timeout=30, check=False)
            self.assertEqual(result.returncode, 2)
            self.assertRegex(result.stderr, rf"{flag} 127.0.0.1:0: .* requires a certificate; add --dns-tls-cert")


class HTTPS(EncryptedTest):
    def test_get_and_post_with_cache_lifetimes(self):
        def respond(query):
            name = query["qs"][0][0]
            return response(
                query, record(name, "CNAME", "x.example.com", 300), record("x.example.com", "A", "192.0.2.7", 77)
            )

        self.start("--min-ttl", "9", "--forward", self.upstream(respond).address)
        for number, (base, version) in enumerate(self.endpoints()):
            for name, rcode, lifetimes in (
                (WEB, 0, [42]),
                (f"no.{DOMAIN}", 3, [9]),
                (f"n{number}.example.com", 0, range(60, 78)),
            ):
                query = dnsraw.query(name, ident=0)
                post = self.curl(f"{base}/dns-query", version, "-H", f"Content-Type: {MEDIA_TYPE}", data=query)
                for status, headers, body in (post, self.curl(base + get_path(query), version)):
                    with self.subTest(base=base, version=version, name=name):
                        self.assertEqual((status, headers["content-type"]), (200, MEDIA_TYPE))
                        self.assertEqual(dnsraw.parse(body)["rcode"], rcode)
                        self.assertIn(int(headers["cache-control"].removeprefix("max-age=")), lifetimes)

    def test_no_token_is_needed_and_allowed_origins_can_query(self):
        self.files = self.certificate()
        node = self.server("--auth", "trusted", "--cors", "https://app.example")
        url = f"http://{node.http}{get_path(dnsraw.query(DOMAIN, 'SOA'))}"
        self.assertEqual(node.request("GET", "/api/v1/instances")[0], 401)
        status, headers, _ = self.curl(url, "-H", "Origin: https://app.example")
        self.assertEqual((status, headers["access-control-allow-origin"]), (200, "https://app.example"))
        self.assertEqual(self.curl(url, "-H", "Host: rebound.example")[0], 403)

    def test_the_route_can_be_removed_from_the_http_port(self):
        self.start("--http-dns-query", "false")
        path = get_path(dnsraw.query(WEB))
        self.assertEqual(self.curl(f"http://{self.node.http}{path}")[0], 404)
        self.assertEqual(self.curl(self.https + path)[0], 200)

    def test_the_deferred_queries_of_reset_streams_are_limited(self):
        self.start("--forward", self.upstream(lambda _: None).address)
        headers, reset, settings, end_stream_and_headers, cancel = 1, 3, 4, 5, struct.pack("!I", 8)
        path = get_path(dnsraw.query("slow.example.com")).encode()
        # HPACK for GET, https, the path and the authority.
        block = b"\x82\x87\x04" + bytes([len(path)]) + path + b"\x01\x08dns.test"
        frames = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + http2_frame(settings, 0, 0)
        for stream in range(1, 2 * 260, 2):
            frames += http2_frame(headers, end_stream_and_headers, stream, block)
            frames += http2_frame(reset, 0, stream, cancel)
        self.context.set_alpn_protocols(["h2"])
        self.connect_tls(address=self.https).sendall(frames)
        refused = 'regdns_dns_https_errors_total{code="429"}'
        wait_for(lambda: refused in self.node.call("GET", "/metrics"), "queries over the limit are refused")
        self.assertEqual(self.node.metric('regdns_dns_stream_queries_total{transport="https"}'), 256)
        self.assertEqual(self.curl(self.https + get_path(dnsraw.query(WEB)), "--http2")[0], 200)

    def test_shutdown_finishes_a_forwarded_query(self):
        def respond(query):
            self.node.process.terminate()
            time.sleep(0.2)
            return response(query, record(query["qs"][0][0], "A", "192.0.2.7"))

        self.start("--forward", self.upstream(respond).address)
        body = self.curl(self.https + get_path(dnsraw.query("slow.example.com")), "--http2")[2]
        self.assertEqual(addresses(dnsraw.parse(body)), ["192.0.2.7"])
        self.assertEqual(self.node.process.wait(8), 0)


class AccessRules(EncryptedTest):
    def rcode(self, base, version, name, source, *headers):
        options = [word for header in headers for word in ("-H", header)]
        body = self.curl(base + get_path(dnsraw.query(name)), version, "--interface", source, *options)[2]
        return dnsraw.parse(body)["rcode"]

    def test_rules_use_the_address_of_the_peer_or_from_a_trusted_proxy(self):
        self.start(
            *("--forward", self.upstream("192.0.2.7").address, "--trusted-proxies", "127.0.0.3"),
            *("--allow-recursion", "127.0.0.2,127.0.0.3,198.51.100.0/24"),
            *("--namespace-clients", "default=127.0.0.2,default=127.0.0.3,default=198.51.100.0/24"),
        )
        cases = (
            (0, "127.0.0.2"),
            (REFUSED, "127.0.0.4"),
            (REFUSED, "127.0.0.4", "X-Forwarded-For: 198.51.100.1"),
            (REFUSED, "127.0.0.1", "Forwarded: for=198.51.100.1"),
            (0, "127.0.0.3", "X-Forwarded-For: 198.51.100.1"),
            (REFUSED, "127.0.0.3", "X-Forwarded-For: 198.51.100.1, 203.0.113.9"),
            (REFUSED, "127.0.0.3", "X-Forwarded-For: unknown"),
        )
        for name in (WEB, "www.example.com"):
            for expected, source in (case for case in cases if len(case) == 2):
                self.assertEqual(self.exchange(self.connect_tls(source), name)["rcode"], expected)
            for base, version in self.endpoints()[:3]:
                for expected, *request in cases:
                    with self.subTest(base=base, version=version, name=name, request=request):
                        self.assertEqual(self.rcode(base, version, name, *request), expected)

    def test_plain_http_behind_a_proxy(self):
        node = self.server("--dns-https", "127.0.0.1:0", "--dns-https-plain", "true", "--query-log", "all")
        connection = http.client.HTTPConnection(node.fields["dns_https"].removeprefix("http://"), timeout=10)
        self.addCleanup(connection.close)
        connection.request("GET", get_path(dnsraw.query(WEB)), headers={"X-Forwarded-For": "2001:db8::1"})
        self.assertEqual(connection.getresponse().getheader("Cache-Control"), "private, max-age=60")
        wait_for(lambda: "client=2001:db8::1" in node.log(), "the query is logged with the client's address")

    def test_connections_are_limited_for_each_client_across_listeners(self):
        settings = Path(self.directory(), "regdns.yaml")
        settings.write_text(json.dumps({"dns-client-connections": 3, "trusted-proxies": "127.0.0.3"}))
        node = self.start("--config", settings)
        plain = self.connect(node.dns, "127.0.0.2")
        self.exchange(plain)
        self.connect_tls("127.0.0.2")
        self.connect_tls("127.0.0.2", self.https)
        for address in (node.dns, self.tls, self.https):
            self.assertEqual(self.connect(address, "127.0.0.2").recv(1), b"")
        self.assertEqual(node.metric("regdns_dns_client_connections_refused_total"), 3)
        # Other clients, and a proxy with any number of connections, are still served.
        for source in ("127.0.0.4", *["127.0.0.3"] * 5):
            self.exchange(self.connect(node.dns, source))

        settings.write_text(json.dumps({"dns-client-connections": 4, "trusted-proxies": "127.0.0.3"}))
        node.reload()
        wait_for(lambda: "dns-client-connections" in node.log(), "the new limit is applied")
        wait_for(lambda: "reloaded TLS certificates" in node.log(), "the reload is complete")
        self.exchange(self.connect(node.dns, "127.0.0.2"))
