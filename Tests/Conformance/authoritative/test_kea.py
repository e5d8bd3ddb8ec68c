"""Kea's DHCP-DDNS server, driven by the NameChangeRequests that a Kea DHCP server would send it."""

import ipaddress
import json
import os
import re
import socket
import struct
import subprocess

import dnsraw
from resolver.support import unused_port
from servers import DOMAIN, wait_for
from updates import UpdateTest, resolve

ADD, REMOVE = 0, 1
HOST = f"laptop.{DOMAIN}."
IPV6_ZONE = "8.b.d.0.1.0.0.2.ip6.arpa."


class KeaTest(UpdateTest):
    def start(self, *flags):
        self.node, self.port = self.server(*self.flags, "--update-policy", f"dhcp={IPV6_ZONE}", *flags), unused_port()
        host, port = dnsraw.hostport(self.node.dns)

        def domains(*names):
            servers = [{"ip-address": host, "port": port}]
            return {"ddns-domains": [{"name": name, "key-name": "dhcp", "dns-servers": servers} for name in names]}

        configuration = {
            "ip-address": "127.0.0.1",
            "port": self.port,
            "dns-server-timeout": 10000,
            "tsig-keys": [{"name": "dhcp", "algorithm": "HMAC-SHA256", "secret": self.key.secret}],
            "forward-ddns": domains(f"{DOMAIN}."),
            "reverse-ddns": domains("10.in-addr.arpa.", IPV6_ZONE),
            "loggers": [{"name": "kea-dhcp-ddns", "severity": "INFO", "output_options": [{"output": "stdout"}]}],
        }
        (self.folder / "kea.json").write_text(json.dumps({"DhcpDdns": configuration}))
        environment = {**os.environ, "KEA_PIDFILE_DIR": str(self.folder), "KEA_LOCKFILE_DIR": str(self.folder)}
        with open(self.folder / "kea.log", "wb") as log:
            command = ["/usr/sbin/kea-dhcp-ddns", "-c", self.folder / "kea.json"]
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        wait_for(lambda: "DHCP_DDNS_STARTED" in self.log() and self.is_listening(), "Kea has started")

    def is_listening(self):
        with open("/proc/net/udp") as sockets:
            return f":{self.port:04X} " in sockets.read()

    def log(self):
        return (self.folder / "kea.log").read_text()

    def request(self, change, address, client, outcome="SUCCEEDED"):
        """Sends a NameChangeRequest, and waits until Kea logs the outcome."""
        request = {
            "change-type": change,
            "forward-change": True,
            "reverse-change": True,
            "fqdn": HOST,
            "ip-address": address,
            "dhcid": "000101" + f"{client:02X}" * 32,
            "lease-expires-on": "20990101000000",
            "lease-length": 1200,
            "use-conflict-resolution": True,
        }
        body, before = json.dumps(request).encode(), len(self.outcomes())
        with socket.socket(type=socket.SOCK_DGRAM) as sender:
            sender.sendto(struct.pack("!H", len(body)) + body, ("127.0.0.1", self.port))
        wait_for(lambda: len(self.outcomes()) > before, "Kea logs the outcome")
        self.assertEqual(self.outcomes()[-1], outcome, self.log() + self.node.log())

    def outcomes(self):
        return re.findall(r"DHCP_DDNS_(?:ADD|REMOVE)_(SUCCEEDED|FAILED)", self.log())

    def pointers(self, address):
        """Returns the PTR records of an address."""
        return resolve(self.node, ipaddress.ip_address(address).reverse_pointer + ".", "PTR")

    def check_leases(self, record_type, first, second):
        self.request(ADD, first, client=1)
        self.assertEqual((resolve(self.node, HOST, record_type), self.pointers(first)), ([first], [HOST]))
        self.assertEqual(len(resolve(self.node, HOST, "DHCID")), 1)
        # Another client cannot take the name.
        self.request(ADD, second, client=2, outcome="FAILED")
        self.assertEqual((resolve(self.node, HOST, record_type), self.pointers(second)), ([first], []))
        # Its owner can move it to another address.
        self.request(ADD, second, client=1)
        self.assertEqual((resolve(self.node, HOST, record_type), self.pointers(second)), ([second], [HOST]))
        for address in (second, first):
            self.request(REMOVE, address, client=1)
            self.assertEqual(self.pointers(address), [])
        self.assertEqual(self.node.query(HOST.rstrip("."))["rcode_name"], "NXDOMAIN")

    def test_without_reverse_zones(self):
        self.start()
        self.check_leases("A", "10.0.0.1", "10.0.0.2")
        self.check_leases("AAAA", "2001:db8::1", "2001:db8::2")

    def test_with_a_reverse_zone_file(self):
        (self.folder / "zone").write_text(f"$TTL 60\n@ SOA ns.{DOMAIN}. me 1 7200 900 86400 60\n@ NS ns.{DOMAIN}.\n")
        self.start("--zone", f"10.in-addr.arpa={self.folder}/zone")
        self.check_leases("A", "10.0.0.1", "10.0.0.2")

    def test_a_client_cannot_take_the_name_of_a_service(self):
        self.start()
        self.node.register("laptop", "10.0.0.9:80")
        self.request(ADD, "10.0.0.1", client=1, outcome="FAILED")
        self.assertEqual(resolve(self.node, HOST), ["10.0.0.9"])
