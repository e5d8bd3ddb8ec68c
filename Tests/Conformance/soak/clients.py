"""HTTP and DNS clients that send requests in batches, which keeps the workload's own CPU use low."""

import json
import socket
import struct
from contextlib import closing

import dnsraw

# Generous, because the machine may be fully loaded.
TIMEOUT_SECONDS = 60


class UnexpectedResponseError(Exception):
    """A response that regdns must never give to this workload."""


class UnavailableError(Exception):
    """A 503 or SERVFAIL, which a node returns briefly after it has been starved of CPU time."""


def request(method, path, body=b"", content_type="application/json"):
    """Encodes an HTTP request. A dictionary is sent as JSON."""
    if isinstance(body, dict):
        body = json.dumps(body).encode()
    head = f"{method} {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: application/json\r\n"
    return f"{head}Content-Type: {content_type}\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body


class Connection:
    """One HTTP/1.1 connection."""

    def __init__(self, address):
        self.socket = dnsraw.tcp_connect(dnsraw.hostport(address), TIMEOUT_SECONDS)
        self.reader = self.socket.makefile("rb")

    def close(self):
        self.reader.close()
        self.socket.close()

    def call(self, *requests, accept=()):
        """Pipelines the requests and returns the bodies. Each status must be 2xx or in `accept`."""
        self.socket.sendall(b"".join(requests))
        return [self.read_response(sent, accept) for sent in requests]

    def read_response(self, sent, accept=()):
        status = self.read_head()
        if self.headers.get(b"transfer-encoding"):
            body = b"".join(iter(self.read_chunk, b""))
        else:
            body = self.reader.read(int(self.headers.get(b"content-length", 0)))
        self.check(sent, status, body, accept)
        return body

    def open_stream(self, sent):
        """Sends a request whose response the caller reads with `read_chunk`."""
        self.socket.sendall(sent)
        self.check(sent, self.read_head(), b"", ())

    def read_head(self):
        status = int(self.read_line().split()[1])
        lines = iter(self.read_line, b"\r\n")
        self.headers = {name.lower(): value.strip() for name, _, value in (line.partition(b":") for line in lines)}
        return status

    def read_chunk(self):
        return self.reader.read(int(self.read_line(), 16) + 2)[:-2]

    def read_line(self):
        line = self.reader.readline()
        if not line.endswith(b"\n"):
            raise ConnectionError("the server closed the connection")
        return line

    @staticmethod
    def check(sent, status, body, accept):
        if not 200 <= status < 300 and status not in accept:
            error = UnavailableError if status == 503 else UnexpectedResponseError
            raise error(f"{sent.partition(b' HTTP')[0][:100].decode()}: {status} {body[:200]!r}")


def resolve(address, questions, tcp=False):
    """Sends (name, type, expected RCODE) questions on a new socket. NOERROR must come with an answer."""
    queries = [dnsraw.query(name, kind, ident=number, edns={}) for number, (name, kind, _) in enumerate(questions)]
    with closing(socket.socket(type=socket.SOCK_STREAM if tcp else socket.SOCK_DGRAM)) as client:
        client.settimeout(TIMEOUT_SECONDS)
        client.connect(dnsraw.hostport(address))
        for query in queries:
            client.sendall(struct.pack("!H", len(query)) + query if tcp else query)
        responses = [dnsraw.tcp_read(client) if tcp else client.recv(65_535) for _ in queries]
    for response in responses:
        number, flags, _, answers = struct.unpack_from("!4H", response)
        name, kind, expected = questions[number]
        rcode = dnsraw.RCODES.get(flags & 15)
        if rcode != expected or (rcode == "NOERROR" and not answers):
            error = UnavailableError if rcode == "SERVFAIL" else UnexpectedResponseError
            raise error(f"{name} {kind}: {rcode} with {answers} answers, expected {expected}")
