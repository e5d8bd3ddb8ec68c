"""Ways to fill a server: one `Workload` for each kind of entry of each API, and clients that pipeline requests."""

import base64
import hmac
import json
import socket
import struct
import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from urllib.parse import quote

import dnsraw
import fleet
from fleet import address
from servers import DOMAIN

TIMEOUT_SECONDS = 120
KEY_NAME, KEY_SECRET = "filler", b"a secret for the memory tests..."
KEY_FILE = f'key "{KEY_NAME}" {{ algorithm hmac-sha256; secret "{base64.b64encode(KEY_SECRET).decode()}"; }};\n'


def http_exchange(address, requests):
    """Sends (method, path, body) requests, and returns the status and the body of each response.

    The server handles one request of a connection at a time, so they are pipelined on up to 50 connections.
    """
    with ExitStack() as stack:
        pending = []
        for part in pieces(requests, -(-len(requests) // 50)):
            connection = stack.enter_context(socket.create_connection(dnsraw.hostport(address), TIMEOUT_SECONDS))
            connection.sendall("".join(encode_request(address, *request) for request in part).encode())
            pending += [stack.enter_context(connection.makefile("rb"))] * len(part)
        return [read_response(stream) for stream in pending]


def encode_request(address, method, path, body):
    kind = "x-www-form-urlencoded" if path.startswith("/v2/") else "json"
    head = f"{method} {path} HTTP/1.1\r\nHost: {address}\r\nContent-Type: application/{kind}\r\n"
    return f"{head}Content-Length: {len(body)}\r\n\r\n{body}"


def read_response(stream):
    status, length = int(stream.readline().split()[1]), 0
    while (line := stream.readline().lower()) != b"\r\n":
        if not line:
            raise EOFError("the connection was closed in a response")
        if line.startswith(b"content-length:"):
            length = int(line[15:])
    return status, stream.read(length)


def update_exchange(address, updates):
    """Signs and sends lists of encoded update records over TCP. Returns 200 or the RCODE, and the response."""
    results = []
    with dnsraw.tcp_connect(dnsraw.hostport(address), TIMEOUT_SECONDS) as connection:
        for records in updates:
            message = signed_update(records)
            connection.sendall(struct.pack("!H", len(message)) + message)
            response = dnsraw.tcp_read(connection)
            results.append((response[3] & 15 or 200, response))
    return results


def signed_update(records):
    """Encodes an update with EDNS, so that the response can have an extended error, and signs it (RFC 8945 §4.3)."""
    ident, name, algorithm = (time.monotonic_ns() & 0xFFFF, dnsraw.wire_name(KEY_NAME), dnsraw.wire_name("hmac-sha256"))
    body = dnsraw.question(DOMAIN, "SOA") + b"".join(records) + dnsraw.opt()
    times = struct.pack("!HIH", 0, int(time.time()), 300)
    unsigned = dnsraw.header(ident, 5 << 11, 1, 0, len(records), 1) + body
    mac = hmac.digest(KEY_SECRET, unsigned + name + struct.pack("!HI", 255, 0) + algorithm + times + bytes(4), "sha256")
    data = algorithm + times + struct.pack("!H", len(mac)) + mac + struct.pack("!3H", ident, 0, 0)
    signature = name + struct.pack("!HHIH", 250, 255, 0, len(data)) + data
    return dnsraw.header(ident, 5 << 11, 1, 0, len(records), 2) + body + signature


@dataclass
class Workload:
    name: str
    port: str  # The attribute of `Server` with the address.
    put: Callable  # Returns the request that writes item `n`, padded with a text.
    delete: Callable  # Returns the request that deletes item `n`, given the response to its write.
    large_bytes: int  # The padding of a large item.
    full: tuple = (503, b"--memory-limit")  # The status and part of the body of the error when the registry is full.
    dns_name: Callable | None = None
    entries: int = 1  # The number of entries in a small item.

    def send(self, server, requests):
        return (update_exchange if self.port == "dns" else http_exchange)(getattr(server, self.port), requests)


def b64(text):
    return base64.b64encode(text.encode()).decode()


def pieces(text, size):
    return [text[start : start + size] for start in range(0, len(text), size)]


def instance(prefix, n, padding, **fields):
    """Every fourth item starts a new service."""
    return {
        "service_name": f"{prefix}{n // 4}",
        "instance_id": f"{prefix}{n}",
        "endpoint": {"type": "tcp", "value": f"{address(n)}:80"},
        "tags": [f"{index}={piece}" for index, piece in enumerate(pieces(padding, 1000))],
        **fields,
    }


def instance_workload(name, prefix, path, document):
    return Workload(
        name,
        "http",
        lambda n, padding: ("POST", path, json.dumps(document(instance(prefix, n, padding)))),
        lambda n, _: ("DELETE", f"/api/v1/instances/{prefix}{n}", ""),
        40_000,
        dns_name=lambda n: f"{prefix}{n}.{prefix}{n // 4}.{DOMAIN}",
    )


def eureka_instance(n, padding):
    fields = {"instanceId": f"e{n}", "app": f"E{n // 4}", "hostName": address(n), "ipAddr": address(n), "status": "UP"}
    fields |= {"port": {"$": 80, "@enabled": "true"}, "dataCenterInfo": {"name": "MyOwn"}}
    fields |= {"leaseInfo": {"durationInSecs": 3600}, "metadata": {"padding": padding}}
    return "POST", f"/eureka/apps/E{n // 4}", json.dumps({"instance": fields})


def consul_meta(padding):
    return {f"k{index}": piece for index, piece in enumerate(pieces(padding, 500))}


def consul_service(prefix, n, padding):
    fields = {"ID": f"{prefix}{n}", "Name": f"{prefix}{n // 4}", "Address": address(n), "Port": 80}
    return {**fields, "Meta": consul_meta(padding)}


def consul_service_workload(name, prefix, fields):
    return Workload(
        name,
        "http",
        lambda n, padding: ("PUT", "/v1/agent/service/register", json.dumps(fields(n, padding))),
        lambda n, _: ("PUT", f"/v1/agent/service/deregister/{prefix}{n}", ""),
        30_000,
        dns_name=lambda n: f"{prefix}{n // 4}.{DOMAIN}",
    )


def consul_checks(n, padding):
    notes = pieces(padding, 1000) or [""]
    return {**consul_service("k", n, ""), "Checks": [{"TTL": "1h", "Status": "passing", "Notes": n} for n in notes]}


def consul_node(n, padding):
    node = {"Node": f"node{n}", "Address": address(n), "NodeMeta": consul_meta(padding)}
    return ("PUT", "/v1/catalog/register", json.dumps({**node, "Service": {"Service": f"n{n // 4}", "Port": 80}}))


def etcd_transaction(n, padding):
    """Small keys are written 16 at a time."""
    puts = [{"key": b64(f"/v3/{n}/{index}"), "value": b64(padding)} for index in range(1 if padding else 16)]
    return ("POST", "/v3/kv/txn", json.dumps({"success": [{"request_put": put} for put in puts]}))


def update_records(n, padding):
    """A small item is 16 addresses at one name, and a large one is a TXT record."""
    text = b"".join(bytes([len(piece)]) + piece.encode() for piece in pieces(padding, 255))
    records = [(16, text)] if padding else [(1, socket.inet_aton(address(16 * n + index))) for index in range(16)]
    name = dnsraw.wire_name(f"u{n}.{DOMAIN}")
    return [name + struct.pack("!HHIH", kind, 1, 60, len(data)) + data for kind, data in records]


ETCD_V3_FULL = (429, b"database space exceeded")
WORKLOADS = [
    instance_workload("instances", "h", "/api/v1/instances", lambda fields: {**fields, "lease": 3600}),
    instance_workload(
        "checks",
        "t",
        "/api/v1/instances",
        lambda fields: {**fields, "lease": 3600, "checks": [{"type": "ttl", "ttl": "1h"}]},
    ),
    instance_workload("import", "m", "/api/v1/import", lambda fields: {"instance": {**fields, "lease": "never"}}),
    Workload(
        "definitions",
        "http",
        lambda n, padding: ("PUT", f"/api/v1/definitions/d{n}", f'{{"padding":"{padding}"}}'),
        lambda n, _: ("DELETE", f"/api/v1/definitions/d{n}", ""),
        900_000,
    ),
    Workload(
        "eureka",
        "http",
        eureka_instance,
        lambda n, _: ("DELETE", f"/eureka/apps/E{n // 4}/e{n}", ""),
        40_000,
        dns_name=lambda n: f"e{n // 4}.{DOMAIN}",
    ),
    consul_service_workload("consul-services", "c", lambda n, padding: consul_service("c", n, padding)),
    consul_service_workload("consul-checks", "k", consul_checks),
    Workload(
        "nomad",
        "http",
        lambda n, _: fleet.nomad_registration(n),
        lambda n, _: fleet.nomad_deregistration(n),
        0,
        dns_name=lambda n: f"{fleet.service(n)}.traefik-enable-true.{DOMAIN}",
    ),
    Workload(
        "consul-nodes",
        "http",
        consul_node,
        lambda n, _: ("PUT", "/v1/catalog/deregister", f'{{"Node":"node{n}"}}'),
        30_000,
        dns_name=lambda n: f"n{n // 4}.{DOMAIN}",
    ),
    Workload(
        "consul-kv",
        "http",
        lambda n, padding: ("PUT", f"/v1/kv/fill/{n}", padding),
        lambda n, _: ("DELETE", f"/v1/kv/fill/{n}", ""),
        500_000,
    ),
    Workload(
        "consul-sessions",
        "http",
        lambda n, padding: ("PUT", "/v1/session/create", f'{{"Name":"{n}{padding}","TTL":"1h"}}'),
        lambda _, response: ("PUT", f"/v1/session/destroy/{json.loads(response)['ID']}", ""),
        30_000,
    ),
    Workload(
        "etcd-v2",
        "etcd",
        lambda n, padding: (
            "PUT",
            f"/v2/keys/skydns/local/skydns/s{n // 4}/i{n}?noValueOnSuccess=true",
            "value=" + quote(f'{{"host":"{address(n)}","padding":"') + padding + quote('"}'),
        ),
        lambda n, _: ("DELETE", f"/v2/keys/skydns/local/skydns/s{n // 4}/i{n}", ""),
        1_000_000,
        (507, b"--memory-limit"),
        lambda n: f"i{n}.s{n // 4}.{DOMAIN}",
    ),
    Workload(
        "etcd-v3",
        "etcd",
        etcd_transaction,
        lambda n, _: (
            "POST",
            "/v3/kv/deleterange",
            json.dumps({"key": b64(f"/v3/{n}/"), "range_end": b64(f"/v3/{n}0")}),
        ),
        1_000_000,
        ETCD_V3_FULL,
        entries=16,
    ),
    Workload(
        "etcd-leases",
        "etcd",
        lambda n, _: ("POST", "/v3/lease/grant", '{"TTL":3600}'),
        lambda _, response: ("POST", "/v3/lease/revoke", json.dumps({"ID": json.loads(response)["ID"]})),
        0,
        ETCD_V3_FULL,
    ),
    Workload(
        "updates",
        "dns",
        update_records,
        lambda n, _: [dnsraw.wire_name(f"u{n}.{DOMAIN}") + struct.pack("!HHIH", 255, 255, 0, 0)],
        50_000,
        (2, b"--memory-limit"),
        lambda n: f"u{n}.{DOMAIN}",
        entries=16,
    ),
]

EVERYTHING = json.dumps({"key": b64("\0"), "range_end": b64("\0")})
# The port, the path and the body of each request that reads the whole registry.
LISTINGS = [
    *(
        ("http", path, None)
        for path in """
            /api/v1/instances?status=ALL /api/v1/services /api/v1/definitions /api/v1/records /api/v1/export
            /api/v1/backup /eureka/apps /eureka/apps/delta /v1/catalog/services /v1/catalog/nodes /v1/agent/services
            /v1/agent/checks /v1/health/state/any /v1/kv/?recurse /v1/kv/?keys /v1/session/list /ui/ /ui/keys /metrics
        """.split()  # noqa: SIM905
    ),
    ("etcd", "/v2/keys/?recursive=true", None),
    ("etcd", "/v3/kv/range", EVERYTHING),
    ("etcd", "/v3/lease/leases", "{}"),
]
