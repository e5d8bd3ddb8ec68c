"""The servers that regdns connects to: flapping targets for its health checks, and an upstream resolver."""

import socket
import struct
import threading
import time
from contextlib import suppress

# The ports are fixed and below the ephemeral range, because the test has its own network namespace.
HTTP_PORT, TCP_PORT, UPSTREAM_PORT = 9080, 9081, 9053
# The backends fail for the last third of each period.
FLAP_SECONDS = 30
HEALTHY_SECONDS = 20


def start():
    for server in (serve_http, serve_tcp, serve_upstream):
        threading.Thread(target=server, daemon=True).start()


def healthy_seconds_left():
    return HEALTHY_SECONDS - time.monotonic() % FLAP_SECONDS


def serve_http():
    """Responds with 200 while healthy, and otherwise with 503."""
    with socket.create_server(("127.0.0.1", HTTP_PORT)) as listener:
        while True:
            with suppress(OSError), listener.accept()[0] as connection:
                connection.settimeout(2)
                connection.recv(4096)
                status = b"200 OK" if healthy_seconds_left() > 0 else b"503 Service Unavailable"
                connection.sendall(b"HTTP/1.1 %s\r\nContent-Length: 0\r\nConnection: close\r\n\r\n" % status)


def serve_tcp():
    """Accepts connections while healthy, and otherwise does not listen."""
    while True:
        with socket.create_server(("127.0.0.1", TCP_PORT)) as listener:
            while (seconds := healthy_seconds_left()) > 0:
                listener.settimeout(seconds)
                with suppress(OSError):
                    listener.accept()[0].close()
        time.sleep(FLAP_SECONDS - HEALTHY_SECONDS)


def serve_upstream():
    """Responds with NXDOMAIN to names that begin with `missing`, and with an address to all others."""
    soa = b"\0\0" + struct.pack("!5I", 1, 3600, 600, 86_400, 3600)
    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.1", UPSTREAM_PORT))
        while True:
            query, client = server.recvfrom(4096)
            question = query[12 : query.index(b"\0", 12) + 5]
            if question[1:].lower().startswith(b"missing"):
                header = struct.pack("!5H", 0x8183, 1, 0, 1, 0)
                record = b"\0" + struct.pack("!HHIH", 6, 1, 3600, len(soa)) + soa
            else:
                header = struct.pack("!5H", 0x8180, 1, 1, 0, 0)
                ttl = 5 if question[1:].lower().startswith(b"popular") else 3600
                record = struct.pack("!HHHIH4B", 0xC00C, 1, 1, ttl, 4, 192, 0, 2, 1)
            server.sendto(query[:2] + header + question + record, client)
