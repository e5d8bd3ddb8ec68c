#!/usr/bin/env python3
"""Takes screenshots of the dashboard during a staged incident, for the manual and to review a change of layout.

  screenshots.py BINARY FOLDER [SECONDS]

SECONDS of DNS traffic precede the incident, to fill the charts. The script runs in its own network namespace, so it
needs root or user namespaces.
"""

import http.server
import os
import socket
import subprocess
import sys
import tempfile
import threading
import time

from browser import Browser
from server import Server, eventually

# The port and tags of each service, and the last byte of its hosts' addresses.
SERVICES = {
    "api-gateway": (8443, ["public"], [11, 12, 13]),
    "auth": (8001, ["v1"], [11, 14]),
    "billing": (8002, ["v4"], [13, 15]),
    "cart": (8003, ["v2"], [12, 14, 15]),
    "inventory": (8004, ["v1"], [11, 12, 15]),
    "search": (9200, ["v3"], [11, 12, 13, 14, 15]),
}
PAGES = {
    "services": "/ui/",
    "service": "/ui/service?name=search",
    "failover": "/ui/service?name=postgres",
    "instance": "/ui/instance?id=search-3",
    "instances": "/ui/instances?status=not-up",
    "hosts": "/ui/hosts",
    "host": "/ui/host?address=10.20.0.14",
    "drain": "/ui/drain?host=10.20.0.11",
    "drains": "/ui/drains",
    "changes": "/ui/changes",
    "cluster": "/ui/cluster",
}
failures = {}


class Backend(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status, body = failures.get(self.connection.getsockname(), (200, b""))
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def register(server):
    check = {"type": "http", "path": "/healthz", "interval": "1s"}
    for service, (port, tags, hosts) in SERVICES.items():
        backend = http.server.ThreadingHTTPServer(("0.0.0.0", port), Backend)
        threading.Thread(target=backend.serve_forever, daemon=True).start()
        for number, host in enumerate(hosts, 1):
            server.register(service, f"10.20.0.{host}:{port}", "http", instance_id=f"{service}-{number}", tags=tags,
                            checks=[check], ttl=600)  # fmt: skip
    for number, role in enumerate(["primary", "replica"], 1):
        server.register("postgres", f"10.20.1.{number}:5432", instance_id=f"pg-{number}", tags=[role],
                        priority=10 * number)  # fmt: skip
    server.ask("PUT", "/api/v1/policies/postgres", {"failover": True})
    eventually(lambda: '"critical"' not in server.ask("GET", "/api/v1/instances?status=ALL")[2])


def stage_incident(server):
    """Spreads the events over time, so that the pages show different times."""
    server.ask("PUT", "/api/v1/hosts/10.20.0.14/drain", {"reason": "kernel upgrade"})
    time.sleep(5)
    failures["10.20.0.13", 9200] = (503, b'{"index":"products","error":"disk full"}')
    time.sleep(7)
    for host in SERVICES["billing"][2]:
        failures[f"10.20.0.{host}", 8002] = (503, b"cannot reach the payment provider")
        time.sleep(2)
    server.register("search", "10.20.0.16:9200", "http", instance_id="search-6", tags=["v4", "canary"],
                    status="STARTING", ttl=600)  # fmt: skip
    time.sleep(5)


def send_queries(server):
    host, port = server.places["dns"].split(":")
    query = b"\0\1\0\0\0\1\0\0\0\0\0\0\6search\6skydns\5local\0\0\1\0\1"
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        while server.process.poll() is None:
            client.sendto(query, (host, int(port)))
            time.sleep(0.005)


def main(regdns, folder, seconds="0"):
    subprocess.run("ip link set lo up && ip route add local 10.20.0.0/16 dev lo", shell=True, check=True)
    flags = ["--gossip", "127.0.0.1:0", "--log-level", "error", "--memory-limit", "1GiB"]
    with tempfile.TemporaryDirectory() as data:
        server = Server(regdns, "--node", "eu-1", "--data-dir", data, *flags)
        others = [Server(regdns, "--node", f"eu-{n}", "--join", server.places["gossip"], *flags) for n in (2, 3)]
        browser = Browser()
        try:
            threading.Thread(target=send_queries, args=(server,), daemon=True).start()
            register(server)
            time.sleep(int(seconds))
            stage_incident(server)
            page = browser.open()
            for width, height, scheme in ((1280, 720, "light"), (1024, 768, "dark"), (390, 844, "light")):
                page.resize(width, height, scheme)
                for name, path in PAGES.items():
                    page.go(server.url + path)
                    page.picture(f"{folder}/{name}-{width}.png")
            # The manual's image of this page has no empty space.
            page.resize(1280, 600)
            page.go(server.url + PAGES["service"])
            page.picture(f"{folder}/service-1280.png")
        finally:
            browser.close()
            for node in [*others, server]:
                node.stop()


if __name__ == "__main__":
    if sys.argv[1] != "--isolated":
        os.execvp("unshare", ["unshare", "--map-root-user", "--net", sys.executable, "-B", __file__, "--isolated",
                              *sys.argv[1:]])  # fmt: skip
    main(*sys.argv[2:])
