"""TSIG keys and the clients that send dynamic updates: nsupdate and dnspython. Everything stays on loopback."""

import os
import re
import subprocess

import dns.message
import dns.query
import dns.rcode
import dns.tsig
import dns.update
import dnsraw
from servers import DOMAIN, ServerTest


class TSIGKey:
    """A key from `regdns keygen tsig`, or from another command that prints one."""

    def __init__(self, directory, name, algorithm="hmac-sha256", command=None):
        command = command or [os.environ["REGDNS"], "keygen", "tsig", name, "--algorithm", algorithm]
        self.text = subprocess.run(command, capture_output=True, text=True, timeout=60, check=True).stdout
        self.name, self.path = name, directory / f"{name}.key"
        self.path.write_text(self.text)
        self.secret = re.search(r'secret "(.*)"', self.text)[1]
        self.key = dns.tsig.Key(name, self.secret, algorithm)


def exchange(server, message, tcp=False):
    """Sends a dnspython message. dnspython verifies the signature of the response."""
    host, port = dnsraw.hostport(server.dns)
    return (dns.query.tcp if tcp else dns.query.udp)(message, host, 20, port)


def resolve(server, name, record_type="A"):
    """Returns the sorted data of the answer section. A name without a final dot is relative to the domain."""
    query = dns.message.make_query(name if name.endswith(".") else f"{name}.{DOMAIN}", record_type)
    return sorted(str(data) for rrset in exchange(server, query, tcp=True).answer for data in rrset)


def send(server, wire):
    """Sends an encoded message, and returns the name of the RCODE."""
    return dns.rcode.to_text(dnsraw.udp(dnsraw.hostport(server.dns), wire, timeout=20)[3] & 15)


class UpdateTest(ServerTest):
    """A test case with the key `dhcp`. `flags` allow it to update the domain and 10.in-addr.arpa."""

    def setUp(self):
        self.folder = self.directory()
        self.key = TSIGKey(self.folder, "dhcp")
        self.flags = ["--tsig-key-file", self.key.path]
        self.flags += ["--update-policy", f"dhcp={DOMAIN}", "--update-policy", "dhcp=10.in-addr.arpa"]

    def nsupdate(self, server, *commands, key=None, options=(), signed=True):
        """Sends one update with nsupdate. Returns "NOERROR", or the reason for its failure."""
        # nsupdate may choose the server's port as its own, and would then receive its own message at 127.0.0.1.
        addresses = "local 127.0.0.2", "server {} {}".format(*dnsraw.hostport(server.dns))
        script = "\n".join([*addresses, *commands, "send", ""])
        command = ["nsupdate", *options, *(["-k", (key or self.key).path] if signed else [])]
        result = subprocess.run(command, input=script, capture_output=True, text=True, timeout=60)
        output = result.stdout + result.stderr
        if result.returncode == 0 and not output:
            return "NOERROR"
        return found[1] if (found := re.search(r"update failed: (\S+)", output)) else output

    def claim(self, name, address):
        """Returns an encoded update that adds an address if the name is not in use."""
        update = dns.update.UpdateMessage(DOMAIN, keyring=self.key.key)
        update.absent(name)
        update.add(name, 60, "A", address)
        return update.to_wire()
