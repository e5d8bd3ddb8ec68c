"""The suite's base class, and a minimal HTTP/2 client that can ignore the server's limits."""

import contextlib
import http.client
import socket
import struct
import urllib.parse

import dnsraw
from authoritative.secondaries import soa
from resolver.support import ResolverTest
from servers import wait_for

DATA, HEADERS, RST_STREAM, SETTINGS, PING, WINDOW_UPDATE, CONTINUATION = 0, 1, 3, 4, 6, 8, 9
END_STREAM, ACK, END_HEADERS = 1, 1, 4
MAX_CONCURRENT_STREAMS, MAX_FRAME_BYTES = 3, 16384
ANY_PORT = "127.0.0.1:0"
KIB, MIB = 1 << 10, 1 << 20
ZONE = "$ORIGIN example.test.\n$TTL 60\n@ SOA ns me {} 7200 900 86400 60\n@ NS ns\nns A 192.0.2.53\n{}"


def host_and_port(address):
    return dnsraw.hostport(address.rpartition("/")[2])


def read_to_end(connection):
    """Returns everything that arrives before the server closes the connection."""
    received = b""
    try:
        while chunk := connection.recv(65536):
            received += chunk
    except ConnectionResetError:
        pass
    return received


def literal(text):
    """Encodes an HPACK string (RFC 7541 §5.2)."""
    if len(text) < 127:
        return bytes([len(text)]) + text.encode()
    prefix, rest = bytearray([127]), len(text) - 127
    while rest >= 128:
        prefix.append(rest & 127 | 128)
        rest >>= 7
    return bytes([*prefix, rest]) + text.encode()


class HTTP2:
    """A cleartext connection. `resets` maps streams to error codes, and `responses` to their header blocks."""

    def __init__(self, connection):
        self.connection, self.next_stream = connection, 1
        self.settings, self.resets, self.responses, self.is_open = {}, {}, {}, True
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.send(SETTINGS, 0, 0)
        self.synchronize()

    def send(self, kind, flags, stream, payload=b""):
        self.connection.sendall(struct.pack("!IBI", len(payload) << 8 | kind, flags, stream) + payload)

    def post(self, path, content_type, padding=0):
        """Starts a request without ending its body. `padding` is the size of an extra header's value."""
        return self.start("POST", path, {"content-type": content_type, "x-padding": "x" * padding})

    def start(self, method, path, headers=None):
        """Sends a request head, which ends the stream if the method is GET. Returns the stream's number."""
        fields = {":method": method, ":scheme": "http", ":authority": "127.0.0.1", ":path": path, **(headers or {})}
        block = b"".join(b"\0" + literal(name) + literal(value) for name, value in fields.items())
        stream, self.next_stream = self.next_stream, self.next_stream + 2
        for start in range(0, len(block), MAX_FRAME_BYTES):
            flags = END_HEADERS if start + MAX_FRAME_BYTES >= len(block) else 0
            flags |= END_STREAM if method == "GET" and not start else 0
            self.send(CONTINUATION if start else HEADERS, flags, stream, block[start : start + MAX_FRAME_BYTES])
        return stream

    def synchronize(self):
        """Reads frames until the server has processed everything sent so far. Returns whether it is still connected."""
        try:
            self.send(PING, 0, 0, bytes(8))
            while self.receive() != PING:
                pass
        except (EOFError, ConnectionError):
            self.is_open = False
        return self.is_open

    def receive(self):
        head, flags, stream = struct.unpack("!IBI", dnsraw.recv_n(self.connection, 9))
        kind, payload = head & 255, dnsraw.recv_n(self.connection, head >> 8)
        if kind == SETTINGS and not flags & ACK:
            self.settings |= dict(struct.iter_unpack("!HI", payload))
            self.send(SETTINGS, ACK, 0)
        elif kind == RST_STREAM:
            self.resets[stream] = int.from_bytes(payload, "big")
        elif kind == HEADERS:
            self.responses.setdefault(stream, payload)
        return kind


class LimitTest(ResolverTest):
    def connect(self, address):
        connection = socket.create_connection(host_and_port(address), 60)
        self.addCleanup(connection.close)
        return connection

    def get(self, address, path):
        """Sends an HTTP/1.1 request, and returns the connection and the status without reading the whole response."""
        connection = self.connect(address)
        connection.sendall(f"GET {path} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".encode())
        return connection, int(dnsraw.recv_n(connection, 12)[9:])

    def send(self, address, method, path, body, content_type="application/json"):
        """Returns the status and the text, also of a response that arrives before the whole body is sent."""
        connection = http.client.HTTPConnection(address, timeout=120)
        with contextlib.closing(connection):
            with contextlib.suppress(ConnectionError):
                connection.request(method, path, body, {"Content-Type": content_type})
            response = connection.getresponse()
            return response.status, response.read().decode()

    def put_key(self, server, key, value):
        """Writes a key through the etcd v2 API."""
        body, form = urllib.parse.urlencode({"value": value}), "application/x-www-form-urlencoded"
        self.assertIn(self.send(server.etcd, "PUT", f"/v2/keys/{key}", body, form)[0], (200, 201))

    def serve_zone(self, lines, *flags):
        """Starts `self.node` with a transferable zone example.test."""
        self.zone_file, self.serial = self.directory() / "example.zone", 1
        self.zone_file.write_text(ZONE.format(self.serial, "".join(lines)))
        self.node = self.server("--transfer", "127.0.0.0/8", "--zone", f"example.test={self.zone_file}", *flags)

    def replace_zone(self, lines):
        self.serial += 1
        self.zone_file.write_text(ZONE.format(self.serial, "".join(lines)))
        self.node.reload()
        wait_for(lambda: soa(self.node.dns, "example.test").serial == self.serial, "the zone is reloaded", 60)

    def server_with_all_ports(self):
        """Starts a server with the etcd port, DNS over TLS, and `--dns-https` without TLS."""
        files = self.certificate()
        return self.server(
            *("--etcd", ANY_PORT, "--dns-https", ANY_PORT, "--dns-https-plain", "true", "--dns-tls", ANY_PORT),
            *("--dns-tls-cert", files.cert, "--dns-tls-key", files.key),
        )
