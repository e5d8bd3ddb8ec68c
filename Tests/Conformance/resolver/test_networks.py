"""Listen addresses that appear late, clients on directly connected networks, and dual-stack host names."""

import subprocess
import sys

from servers import Server, enter_private_network, wait_for
from support import ResolverTest, addresses, response
from test_hosts import run

# Runs the server as a socket unit with FreeBind=yes does.
ACTIVATE = """
import os, socket, sys
sockets = [socket.socket(type=kind) for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM)]
for each in sockets:
    each.setsockopt(socket.IPPROTO_IP, 15, 1)
    each.bind(("10.80.0.1", 53))
    each.set_inheritable(True)
sockets[0].listen()
os.environ.update(LISTEN_PID=str(os.getpid()), LISTEN_FDS="2", LISTEN_FDNAMES="dns:dns")
os.execv(sys.argv[1], sys.argv[1:])
"""


def ip(command):
    subprocess.run(["ip", *command.split()], check=True, timeout=60)


def missing_addresses(server):
    return sum("has no such address" in each["why"] for each in server.call("GET", "/api/v1/status")["degraded"])


def setUpModule():
    enter_private_network()


class LateAddresses(ResolverTest):
    def test_are_reported_and_then_served_on_every_transport(self):
        files, hosts = self.certificate(), ("10.78.0.1", "[fd78::1]")
        flags = ["--dns", "127.0.0.1:53", "--dns-tls-cert", files.cert, "--dns-tls-key", files.key]
        for host in hosts:
            flags += ["--dns", f"{host}:53", "--dns-tls", f"{host}:853", "--dns-https", f"{host}:443"]
        server = self.server(*flags, "--transfer", "127.0.0.1")
        server.dns = "127.0.0.1:53"
        server.register("web", "10.0.0.7:80")
        self.assertEqual(server.addresses("web"), ["10.0.0.7"])
        self.assertEqual(server.addresses("ns.dns"), ["127.0.0.1"])
        self.assertEqual(missing_addresses(server), 6)
        wait_for(lambda: "--dns 10.78.0.1:53: this machine has no such address" in server.log(), "it is logged")

        for host in hosts:
            ip(f"address add {host.strip('[]')} dev lo")
        wait_for(lambda: missing_addresses(server) == 0, "the addresses have appeared")
        wait_for(lambda: server.addresses("ns.dns") == ["10.78.0.1"], "the server's name has the new address")
        for host in hosts:
            server.dns = f"{host}:53"
            for tcp in (False, True):
                self.assertEqual(addresses(server.query("web.skydns.local", tcp=tcp)), ["10.0.0.7"], (host, tcp))
            for scheme in ("tls", "https"):
                result = run("lookup", "web.skydns.local", "--dns", f"{scheme}://{host}#dns.test", "--cacert", files.ca)
                self.assertEqual(result.stdout, "10.0.0.7\n", result)

    def test_an_address_that_disappears_is_reported_until_it_returns(self):
        ip("address add 10.81.0.1/32 dev lo")
        server = self.server("--dns", "127.0.0.1:53,10.81.0.1:53", "--transfer", "127.0.0.1")
        for change, count, address in (("delete", 1, "127.0.0.1"), ("add", 0, "10.81.0.1")) * 2:
            ip(f"address {change} 10.81.0.1/32 dev lo")
            server.dns = f"{address}:53"
            wait_for(lambda address=address: server.addresses("ns.dns") == [address], "the server's name follows")
            self.assertEqual(missing_addresses(server), count)

    def test_an_inherited_socket_needs_no_other_address(self):
        server = Server(self.directory(), "--transfer", "127.0.0.1")
        server.launcher = [sys.executable, "-c", ACTIVATE]
        self.addCleanup(server.stop)
        server.start()
        ip("address add 10.80.0.1 dev lo")
        wait_for(lambda: server.addresses("ns.dns") == ["10.80.0.1"], "the server's name has the new address")

    def test_the_server_exits_if_no_address_exists(self):
        for flags in ("--dns 10.79.0.1:53,[fd79::1]:53", "--dns off --dns-https-plain true --dns-https 10.79.0.1:80"):
            result = run(*f"serve --http 127.0.0.1:0 --etcd off --forward off {flags}".split())
            self.assertEqual(result.returncode, 2, result)
            self.assertIn("choose an address of this machine", result.stderr)


class DummyAddress(ResolverTest):
    def test_is_neither_public_nor_advertised(self):
        enter_private_network()
        ip("address add 192.0.0.8/32 scope site dev lo")
        server = self.server("--dns", "0.0.0.0:53", "--gossip", "0.0.0.0:0", "--transfer", "127.0.0.1")
        server.dns = "127.0.0.1:53"
        self.assertEqual(server.addresses("ns.dns"), ["10.77.0.1"])


class Neighbors(ResolverTest):
    def test_a_refused_network_is_reported_until_it_is_allowed(self):
        ip("address add 2001:db8:1::9/128 dev lo")
        ip("address add 198.51.100.9/25 dev lo")
        settings = self.directory() / "regdns.yaml"
        settings.write_text("ttl: 30")
        server = self.server("--dns", "[::]:53", "--forward", self.upstream("192.0.2.1").address, "--config", settings)

        def warnings():
            return [text for text in server.call("GET", "/api/v1/status")["warnings"] if "--allow-recursion" in text]

        for host, network in (("[2001:db8:1::9]", "2001:db8:1::/64"), ("198.51.100.9", "198.51.100.0/25")):
            server.dns = f"{host}:53"
            self.assertEqual(server.query("www.example.com")["rcode_name"], "REFUSED")
            wait_for(lambda network=network: network in server.log(), "the network is logged")
        self.assertEqual((len(warnings()), server.call("GET", "/api/v1/status")["degraded"]), (2, []))
        self.assertEqual(["198.51.100.9" in text for text in (server.log(), str(warnings()))], [True, False])
        settings.write_text("allow-recursion: 2001:db8:1::/64")
        server.reload()
        wait_for(lambda: ["198.51.100.0/25" in text for text in warnings()] == [True], "only one network is left")


class DualStackNames(ResolverTest):
    def test_a_seed_is_dialed_at_each_address_in_the_hosts_file(self):
        # These mounts exist only in the namespace of this test.
        for name, text in (("hosts", "127.0.0.1 seed.test\n::1 seed.test\n"), ("host.conf", "multi on\n")):
            path = self.directory() / name
            path.write_text(text)
            subprocess.run(["mount", "--bind", path, f"/etc/{name}"], check=True, timeout=60)
        upstream = self.upstream(lambda query: response(query, rcode=3))
        for host in ("127.0.0.1", "[::1]"):
            flags = "--gossip", f"{host}:0", "--forward", upstream.address
            seed = self.server(*flags, node="n1")
            self.server(*flags, "--join", f"seed.test:{seed.gossip.rpartition(':')[2]}", node="n2")
            wait_for(lambda seed=seed: "2 alive" in str(seed.call("GET", "/healthz")), "the node has joined")
