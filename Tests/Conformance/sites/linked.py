"""Sites that follow each other. The instances of east are in 10.1.0.0/16, of west in 10.2 and of south in 10.3."""

import contextlib
import queue
import socket
import threading
import time

import dns.message
import dns.query
import dns.rcode
import dnsraw
from changes.support import ChangeTest
from servers import wait_for

CHECK = {"id": "c", "type": "ttl", "ttl": "1h"}


def ask(node, name, record_type="A"):
    """A name without a final dot is in the default domain."""
    host, port = dnsraw.hostport(node.dns)
    query = dns.message.make_query(name if name.endswith(".") else f"{name}.skydns.local.", record_type, use_edns=0)
    return dns.query.udp_with_fallback(query, host, 20, port)[0]


def result(node, name, record_type="A"):
    """Returns the addresses in all sections as one string, or else the response code."""
    response = ask(node, name, record_type)
    records = [record for rrset in response.answer + response.additional for record in rrset]
    addresses = sorted(record.address for record in records if hasattr(record, "address"))
    return " ".join(addresses) or dns.rcode.to_text(response.rcode())


def until(node, name, expected):
    wait_for(lambda: result(node, name) == expected, f"{name} gives {expected}", 40)


def add(node, address, service="web", **fields):
    """Registers a healthy instance, and returns its ID."""
    instance_id = node.register(service, f"{address}:80", CHECK, lease="never", **fields)
    report(node, instance_id, "passing")
    return instance_id


def report(node, instance_id, state, output=""):
    node.call("PUT", f"/api/v1/instances/{instance_id}/checks/c", {"state": state, "output": output})


def policy(node, *sites, service="web", **options):
    node.call("PUT", f"/api/v1/policies/{service}", {"site_failover": sites, **options})


def peer(node, site="west"):
    return next(each for each in node.call("GET", "/api/v1/status")["peer_sites"] if each["site"] == site)


class Link:
    """Forwards TCP connections to the HTTP port of `node`, with a delay in each direction. Drops data while cut."""

    def __init__(self, node=None, delay=0):
        self.node = node
        self.delay = delay
        self.is_cut = False
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.sockets = [self.listener]
        self.http = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while client := self.listener.accept()[0]:
                server = socket.socket()
                self.sockets += [client, server]
                if not self.node or server.connect_ex(dnsraw.hostport(self.node.http)):
                    client.close()
                    continue
                for source, destination in ((client, server), (server, client)):
                    chunks = queue.SimpleQueue()
                    threading.Thread(target=self.receive, args=(source, chunks), daemon=True).start()
                    threading.Thread(target=self.send, args=(destination, chunks), daemon=True).start()

    def receive(self, source, chunks):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if self.is_cut:
                    return
                chunks.put((time.monotonic() + self.delay, data))
        chunks.put(None)

    @staticmethod
    def send(destination, chunks):
        with contextlib.suppress(OSError):
            for due, data in iter(chunks.get, None):
                time.sleep(max(0, due - time.monotonic()))
                destination.sendall(data)
            destination.shutdown(socket.SHUT_RDWR)

    def close(self):
        for each in self.sockets:
            with contextlib.suppress(OSError), each:
                each.shutdown(socket.SHUT_RDWR)


def following(**sites):
    """Returns the flags that follow each site through a list of nodes or links."""
    values = [name + "=" + ",".join(f"http://{node.http}" for node in nodes) for name, nodes in sites.items()]
    return [word for value in values for word in ("--peer-site", value)]


class SiteTest(ChangeTest):
    def site(self, name, *flags, **sites):
        return self.server("--site", name, "--export", "*", *following(**sites), *flags)

    def link(self, node=None, delay=0):
        link = Link(node, delay)
        self.addCleanup(link.close)
        return link

    def east_and_west(self, *flags):
        """West has one instance of web, with the ID w and the tag v1. The flags are for east."""
        west = self.site("west")
        add(west, "10.2.0.1", instance_id="w", tags=["v1"])
        east = self.site("east", *flags, west=[west])
        until(east, "west._site.web", "10.2.0.1")
        return east, west

    def expect(self, node, names, expected, record_type="A"):
        """Asks twice, because the second response comes from a cache."""
        for name in names.split() * 2:
            self.assertEqual(result(node, name, record_type), expected, name)

    def zone(self, records):
        """Returns the flags that add records to the default domain."""
        path = self.directory() / "zone"
        path.write_text(f"$TTL 300\n@ SOA ns admin 1 60 60 60 60\n@ NS ns.test.\n{records}\n")
        return "--zone", f"skydns.local={path}"
