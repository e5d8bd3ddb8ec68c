"""The timeouts of idle and unreachable clients. These tests wait for the real durations."""

import ctypes
import socket
import ssl
import struct
import time
from concurrent.futures import ThreadPoolExecutor

import dnsraw
from clients import HTTP2, LimitTest, read_to_end
from servers import DOMAIN, wait_for

SO_ATTACH_FILTER = 26


def become_unreachable(connection):
    """Makes the kernel silently drop every packet for this socket, with the BPF program `ret #0`."""
    program = ctypes.create_string_buffer(struct.pack("HBBI", 0x06, 0, 0, 0))
    connection.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HP", 1, ctypes.addressof(program)))


def seconds_until_closed(connection):
    start = time.monotonic()
    connection.settimeout(120)
    read_to_end(connection)
    return time.monotonic() - start


class Timeouts(LimitTest):
    def test_idle_dns_connections(self):
        server = self.server_with_all_ports()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        streams = [self.connect(server.dns), context.wrap_socket(self.connect(server.fields["dns_tls"]))]
        query = dnsraw.query(DOMAIN, "SOA")
        for connection in streams:
            self.addCleanup(connection.close)
            connection.sendall(struct.pack("!H", len(query)) + query)
            dnsraw.tcp_read(connection)
        https = server.fields["dns_https"]
        connections = [*streams, self.get(https, "/dns-query")[0], HTTP2(self.connect(https)).connection]
        with ThreadPoolExecutor(len(connections)) as pool:
            durations = list(pool.map(seconds_until_closed, connections))
        for seconds, limit in zip(durations, (10, 10, 75, 75), strict=True):
            self.assertTrue(limit - 3 < seconds < limit + 12, durations)
        self.assertEqual(server.metric("regdns_dns_tcp_connections_timed_out_total"), 2)
        self.assertEqual(server.metric('regdns_dns_https_events_total{event="idle_timeout"}'), 1)
        self.assertEqual(server.metric('regdns_dns_https_http2_connections_closed_total{reason="idle"}'), 1)

    def test_unreachable_clients(self):
        """The server sends nothing to the watch, and sends events to the stream, which suspends TCP keepalive."""
        server = self.server("--etcd", "127.0.0.1:0")
        for address, path in ((server.etcd, "/v2/keys/quiet?wait=true"), (server.http, "/api/v1/events")):
            connection, status = self.get(address, path)
            self.assertEqual(status, 200)
            become_unreachable(connection)
        start = time.monotonic()
        server.register("web", "10.0.0.1:80")

        def open_connections():
            time.sleep(1)
            return [server.metric(name) for name in ("regdns_etcd_connections", "regdns_http_event_streams")]

        wait_for(lambda: open_connections() != [1, 1], "the first connection is closed", 80)
        self.assertGreater(time.monotonic() - start, 50)
        wait_for(lambda: open_connections() == [0, 0], "both connections are closed", 20)
