"""The limits on connections, HTTP/2 streams and event streams."""

import resource
import unittest

import dnsraw
from clients import DATA, HTTP2, MAX_CONCURRENT_STREAMS, LimitTest, read_to_end
from servers import DOMAIN, wait_for

DOH = ("/dns-query", "application/dns-message")
REFUSED_STREAM = 7
OPEN_FILES = 16384
# A request with this much padding counts as REQUEST_BYTES, including its other headers and 2 KiB of overhead.
PADDING, REQUEST_BYTES = 15500, 17650


def setUpModule():
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if hard < OPEN_FILES:
        raise unittest.SkipTest(f"needs a limit of {OPEN_FILES} open files")
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))


class Connections(LimitTest):
    def test_each_http_port_accepts_4096_connections(self):
        server = self.server_with_all_ports()
        for address in (server.etcd, server.fields["dns_https"], server.http):
            with self.subTest(address):
                held = [self.get(address, "/version") for _ in range(4096)]
                self.assertNotIn(503, {status for _, status in held})
                if address == server.etcd:
                    self.assertEqual(read_to_end(self.connect(address)), b"")
                else:
                    excess, status = self.get(address, "/version")
                    self.assertEqual(status, 503)
                    read_to_end(excess)
                for connection, _ in held:
                    connection.close()

    def test_dns_over_tcp_and_tls_share_4096_connections(self):
        server = self.server_with_all_ports()
        addresses = (server.dns, server.fields["dns_tls"])
        held = []

        def fill():
            """Replaces the connections that a slow machine has let time out."""
            missing = 4096 - int(server.metric("regdns_dns_tcp_connections_open"))
            held.extend(self.connect(addresses[number % 64 == 0]) for number in range(missing))
            return missing == 0

        wait_for(fill, "4,096 connections are open", 60)
        for address in addresses:
            refused = server.metric("regdns_dns_tcp_connections_refused_total")
            self.assertEqual(read_to_end(self.connect(address)), b"")
            self.assertGreater(server.metric("regdns_dns_tcp_connections_refused_total"), refused)
        for connection in held:
            connection.close()
        wait_for(lambda: server.metric("regdns_dns_tcp_connections_open") == 0, "the connections are closed")
        self.assertEqual(dnsraw.parse(dnsraw.tcp(dnsraw.hostport(server.dns), dnsraw.query(DOMAIN), 20))["rcode"], 0)

    def test_256_event_streams(self):
        server = self.cluster(1)[0]
        paths = ("/api/v1/events", "/api/v1/cluster/events")
        statuses = [self.get(server.http, paths[1])[1] for _ in range(65)]
        # The node's own subscriptions to membership events count too.
        cluster_streams = statuses.count(200)
        self.assertIn(cluster_streams, range(60, 65))
        self.assertEqual(set(statuses[cluster_streams:]), {503})
        self.assertEqual({self.get(server.http, paths[0])[1] for _ in range(256 - cluster_streams)}, {200})
        self.assertEqual([self.get(server.http, path)[1] for path in paths], [503, 503])


class HTTP2Limits(LimitTest):
    def setUp(self):
        self.node = self.server_with_all_ports()

    def doh(self):
        return HTTP2(self.connect(self.node.fields["dns_https"]))

    def test_concurrent_streams(self):
        for address, limit, request in (
            (self.node.http, 256, ("/api/v1/instances", "application/json")),
            (self.node.etcd, 4096, ("/etcdserverpb.Watch/Watch", "application/grpc")),
            (self.node.fields["dns_https"], 128, DOH),
        ):
            with self.subTest(address):
                client = HTTP2(self.connect(address))
                self.assertEqual(client.settings[MAX_CONCURRENT_STREAMS], limit)
                for _ in range(limit):
                    client.post(*request)
                self.assertEqual((client.synchronize(), client.resets), (True, {}))
                client.post(*request)
                self.assertFalse(client.synchronize())

    def test_doh_request_headers(self):
        client = self.doh()
        client.post(*DOH, padding=16000)
        self.assertEqual((client.synchronize(), client.resets, client.responses), (True, {}, {}))
        client.post(*DOH, padding=16384)
        self.assertFalse(client.synchronize())
        metrics = self.node.call("GET", "/metrics")
        self.assertRegex(metrics, r'regdns_dns_https_http2_connections_closed_total\{reason="\w+"\} 1\n')

    def test_doh_headers_of_one_connection(self):
        client = self.doh()
        streams = [client.post(*DOH, padding=PADDING) for _ in range(80)]
        self.assertTrue(client.synchronize())
        accepted = len(streams) - len(client.resets)
        self.assertAlmostEqual(accepted * REQUEST_BYTES, 1 << 20, delta=2 * REQUEST_BYTES)
        self.assertEqual(client.resets, dict.fromkeys(streams[accepted:], REFUSED_STREAM))
        self.assertEqual(self.node.metric("regdns_dns_https_http2_streams_reset_total"), len(client.resets))

    def test_doh_bodies_of_one_connection(self):
        client = self.doh()
        for _ in range(16):
            client.send(DATA, 0, client.post(*DOH), bytes(16384))
            self.assertEqual((client.synchronize(), client.responses), (True, {}))
        stream = client.post(*DOH)
        client.send(DATA, 0, stream, bytes(16384))
        wait_for(lambda: client.synchronize() and client.responses, "the request is rejected")
        self.assertEqual(list(client.responses), [stream])
        self.assertRegex(self.node.call("GET", "/metrics"), r'regdns_dns_https_errors_total\{code="503"\} 1\n')

    def test_doh_memory_of_all_connections(self):
        """Each connection stays below its own limit with 32 requests."""
        for count in range(200):
            client = self.doh()
            for _ in range(32):
                client.post(*DOH, padding=PADDING)
            self.assertTrue(client.synchronize())
            if client.resets:
                self.assertAlmostEqual(count * 32 * REQUEST_BYTES, 64 << 20, delta=4 << 20)
                self.assertEqual(set(client.resets.values()), {REFUSED_STREAM})
                self.assertEqual(self.node.metric("regdns_dns_https_http2_streams_reset_total"), len(client.resets))
                return
        self.fail("no request was refused")
