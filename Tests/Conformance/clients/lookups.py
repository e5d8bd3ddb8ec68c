"""Lookups from chosen loopback addresses, and the reports about them."""

import http.client
import socket
import subprocess

import dnsraw
from changes.support import ChangeTest
from servers import DOMAIN


def resolve(node, name, source, record_type="A", tcp=False, **options):
    """Sends one query from `source`, and returns the response. A name without a final dot is in the domain."""
    message = dnsraw.query(name.rstrip(".") if name.endswith(".") else f"{name}.{DOMAIN}", record_type, **options)
    with socket.socket(type=socket.SOCK_STREAM if tcp else socket.SOCK_DGRAM) as client:
        client.settimeout(20)
        client.bind((source, 0))
        client.connect(dnsraw.hostport(node.dns))
        client.send(len(message).to_bytes(2, "big") + message if tcp else message)
        return dnsraw.parse(client.recv(65535)[2 if tcp else 0 :])


def begin_get(node, path, source, headers=None):
    """Sends a request from `source`, and returns the connection without reading the response."""
    connection = http.client.HTTPConnection(node.http, timeout=60, source_address=(source, 0))
    connection.request("GET", path, headers=headers or {})
    return connection


def get(node, path, source, headers=None):
    connection = begin_get(node, path, source, headers)
    response = connection.getresponse()
    response.read()
    connection.close()
    return response


def report(node, service, headers=None):
    return node.call("GET", f"/api/v1/services/{service}/clients", headers=headers)


def clients(node, service, headers=None):
    """Returns the rows of a service by address."""
    return {row["address"]: row for row in report(node, service, headers)["clients"]}


def top(node, field, headers=None, query=""):
    """Returns the kind of each name in a top list."""
    return {row["name"]: row["kind"] for row in node.call("GET", "/api/v1/traffic" + query, headers=headers)[field]}


def dnsperf(node, queries, source):
    """Starts to send each line of a file once."""
    host, port = dnsraw.hostport(node.dns)
    arguments = [
        "dnsperf",
        "-s",
        host,
        "-p",
        str(port),
        "-a",
        source,
        "-d",
        queries,
        "-n",
        "1",
        "-q",
        "50",
        "-l",
        "240",
    ]
    return subprocess.Popen(arguments, stdout=subprocess.PIPE, text=True)


class ClientTest(ChangeTest):
    def add(self, node, service, endpoint, headers=None, **fields):
        body = {"service_name": service, "endpoint": {"type": "tcp", "value": endpoint}, "lease": "never", **fields}
        return node.call("POST", "/api/v1/instances", body, headers)["id"]
