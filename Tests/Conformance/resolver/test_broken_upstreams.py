"""Forwarding to TLS and HTTPS servers that violate the protocol."""

import contextlib
import socketserver
import ssl
import struct
import threading
from concurrent.futures import ThreadPoolExecutor

import dnsraw
from servers import wait_for
from support import ResolverTest, response

SERVFAIL = 2
HEADERS, SETTINGS, GOAWAY = 1, 4, 7
END_STREAM, END_HEADERS = 1, 4


def frame(kind, payload=b"", flags=0, stream=0):
    """Encodes an HTTP/2 frame."""
    return len(payload).to_bytes(3, "big") + struct.pack("!BBI", kind, flags, stream) + payload


class Session:
    """The server side of a TLS connection. It buffers its output until it needs input, or until `flush`."""

    def __init__(self, context, connection):
        self.connection, self.incoming, self.outgoing = connection, ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = context.wrap_bio(self.incoming, self.outgoing, server_side=True)

    def flush(self):
        self.connection.sendall(self.outgoing.read())

    def complete(self, operation):
        while True:
            with contextlib.suppress(ssl.SSLWantReadError):
                return operation()
            self.flush()
            if not (data := self.connection.recv(4096)):
                raise ConnectionResetError
            self.incoming.write(data)


class BrokenUpstreamTests(ResolverTest):
    def forward_to(self, scheme, script):
        """Starts regdns with an upstream that calls `script` before it sends the end of its handshake."""
        certificate = self.certificate()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate.cert, certificate.key)
        context.set_alpn_protocols(["dot", "h2"])
        # In TLS 1.2 the server sends the last handshake message, so more data can arrive together with it.
        context.maximum_version = ssl.TLSVersion.TLSv1_2

        def handle(connection, *_):
            session = Session(context, connection)
            with contextlib.suppress(OSError):
                session.complete(session.tls.do_handshake)
                script(session)
                while session.complete(session.tls.read):
                    pass

        upstream = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), handle))
        upstream.daemon_threads = True
        threading.Thread(target=upstream.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(upstream.shutdown)
        url = f"{scheme}://127.0.0.1:{upstream.server_address[1]}"
        return self.server("--forward", url, "--forward-ca", certificate.ca)

    def assert_fails(self, scheme, script, reason):
        server = self.forward_to(scheme, script)
        self.assertEqual(server.query("www.example.com")["rcode"], SERVFAIL)
        self.assertLessEqual(server.metric("regdns_forward_connection_attempts_total"), 4)
        self.assertIn(reason, server.call("GET", "/api/v1/status")["upstreams"][0]["last_error"])

    def test_a_server_that_reads_one_query_per_tls_record(self):
        all_are_waiting, extra_bytes = threading.Event(), []

        def respond(session):
            all_are_waiting.wait(20)
            while data := session.complete(lambda: session.tls.read(16384)):
                end = 2 + int.from_bytes(data[:2], "big")
                extra_bytes.append(len(data) - end)
                message = response(dnsraw.parse(data[2:end]))
                session.tls.write(len(message).to_bytes(2, "big") + message)

        server = self.forward_to("tls", respond)
        with ThreadPoolExecutor(5) as pool:
            responses = pool.map(server.query, [f"n{number}.example.com" for number in range(5)])
            wait_for(lambda: server.metric("regdns_dns_deferred_in_flight") == 5, "all wait for the handshake")
            all_are_waiting.set()
            self.assertEqual(({message["rcode"] for message in responses}, set(extra_bytes)), ({0}, {0}))

    def test_close_after_the_handshake_does_not_cause_a_reconnect_loop(self):
        self.assert_fails("tls", lambda session: session.complete(session.tls.unwrap), "closed the connection")

    def test_goaway_after_the_handshake_does_not_cause_a_reconnect_loop(self):
        frames = frame(SETTINGS) + frame(GOAWAY, bytes(8))
        self.assert_fails("https", lambda session: session.tls.write(frames), "closed the connection")

    def test_invalid_http2_status(self):
        for status in (b"-1", b"-20", b""):

            def respond(session, status=status):
                # A literal header whose name is entry 8 of the static table, ":status" (RFC 7541).
                block = bytes([8, len(status)]) + status
                session.tls.write(frame(SETTINGS))
                # The forwarder retries once, on the next stream.
                for stream in (1, 3):
                    request = b""
                    while b"\x07example" not in request:
                        request += session.complete(session.tls.read)
                    session.tls.write(frame(HEADERS, block, END_STREAM | END_HEADERS, stream))

            with self.subTest(status):
                self.assert_fails("https", respond, "invalid HTTP status")
