"""What DNS clients, a secondary and HTTP clients get from the home site."""

import collections
import socket
import struct
from typing import NamedTuple

import dnsraw
from deployment import MARKER, number_of, service_of
from model import FAMILIES, NETWORKS, UNLISTED_NETWORK
from servers import DOMAIN, wait_for

TYPE_NAMES = {dnsraw.TYPES[name]: name for name in FAMILIES}


class Record(NamedTuple):
    number: int
    ttl: int


class Response(NamedTuple):
    code: str
    answers: tuple
    additional: tuple = ()

    @property
    def numbers(self):
        return [record.number for record in self.answers]


def record(fields):
    """Identifies the instance by the port of an SRV record, or by the end of an address."""
    _, kind, _, ttl, data = fields
    if TYPE_NAMES[kind] == "SRV":
        return Record(data[2], ttl)
    return Record(data[-1] if len(data) == 4 else int(data[-2:].hex()), ttl)


def client_address(locality):
    return f"127.{NETWORKS.get(locality, UNLISTED_NETWORK)}.0.9"


class Resolvers:
    """One socket for each network, so that a repeated query reaches the same thread and its cache."""

    def __init__(self, node):
        self.sockets, self.count = {}, 0
        for locality in (*NETWORKS, None):
            client = self.sockets[locality] = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
            client.bind((client_address(locality), 0))
            client.connect(dnsraw.hostport(node.dns))
            client.settimeout(30)

    def query(self, service, view):
        """Returns the response for each type. A `_zone` name is queried from a network that it must override."""
        client = self.sockets["us/c" if view.names_zone else view.client]
        name, responses = dnsraw.wire_name(view.name(service)), {}
        for kind in FAMILIES:
            client.send(dnsraw.query(name, kind, ident=dnsraw.TYPES[kind], edns={"size": 8192}))
        for _ in FAMILIES:
            message = dnsraw.parse(client.recv(65535))
            sections = (tuple(map(record, message[section])) for section in ("an", "ar"))
            responses[TYPE_NAMES[message["id"]]] = Response(message["rcode_name"], *sections)
        self.count += len(responses)
        return responses

    def close(self):
        for client in self.sockets.values():
            client.close()


def transfer(node, marker):
    """Returns the records of an AXFR by name and type, as soon as it has the address of the marker."""

    def is_current():
        nonlocal records
        records, query = [], dnsraw.query(DOMAIN, "AXFR")
        with dnsraw.tcp_connect(dnsraw.hostport(node.dns), 30) as connection:
            connection.sendall(struct.pack("!H", len(query)) + query)
            while len(records) < 2 or records[-1][1] != dnsraw.TYPES["SOA"]:
                message = dnsraw.parse(dnsraw.tcp_read(connection))
                if message["rcode"]:
                    return False
                records += message["an"]
        return any(each[0] == f"{MARKER}.{DOMAIN}." and each[4] == socket.inet_aton(marker) for each in records)

    records, zone = [], collections.defaultdict(list)
    wait_for(is_current, "a transfer has the latest change", 60)
    for each in records:
        if each[1] in TYPE_NAMES:
            zone[each[0].rstrip("."), TYPE_NAMES[each[1]]].append(record(each))
    return zone


def lookup(node, service, view):
    """Returns what `regdns lookup --explain` shows for an SRV query."""
    return node.call("GET", f"/api/v1/lookup?name={view.name(service)}&type=SRV&client={client_address(view.client)}")


def listing(node, query=""):
    """Returns the instances of `/api/v1/instances` by service and number."""
    services = collections.defaultdict(dict)
    for each in node.call("GET", f"/api/v1/instances?status=ALL&fields=service_name,dns&{query}")["instances"] or []:
        services[service_of(each)][number_of(each)] = each
    return services
