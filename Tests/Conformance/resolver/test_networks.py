"""Listen addresses that appear late, clients on directly connected networks, and dual-stack host names."""

import re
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

    def test_are_reported_and_then_served_on_every_api(self):
        hosts, ports = ("10.82.0.1", "[fd82::1]"), {"http": 8080, "etcd": 2379, "metrics": 9153}
        flags = [word for name, port in ports.items() for host in hosts for word in (f"--{name}", f"{host}:{port}")]
        server = self.server("--insecure", "--http", "127.0.0.1:8080", *flags)
        server.http = "127.0.0.1:8080"
        server.register("web", "10.0.0.7:80")
        self.assertEqual(server.addresses("web"), ["10.0.0.7"])
        degraded = server.call("GET", "/api/v1/status")["degraded"]
        self.assertEqual(sorted(each["what"] for each in degraded), sorted([*ports] * 2))
        wait_for(lambda: "--etcd [fd82::1]:2379: this machine has no such address" in server.log(), "it is logged")

        for host in hosts:
            ip(f"address add {host.strip('[]')} dev lo")
        wait_for(lambda: missing_addresses(server) == 0, "the addresses have appeared")
        for server.http in [f"{host}:{port}" for host in hosts for port in ports.values()]:
            self.assertIn("regdns_", server.call("GET", "/metrics"))

    def test_the_only_api_address_may_be_missing(self):
        server = self.server("--insecure", "--http", "10.83.0.1:8080")
        self.assertEqual(server.query("web.skydns.local")["rcode_name"], "NXDOMAIN")
        ip("address add 10.83.0.1 dev lo")
        server.call("GET", "/readyz")

    def test_a_node_joins_once_its_gossip_address_exists(self):
        for seed_host, host in (("10.77.0.1", "10.84.0.1"), ("[::1]", "[fd84::1]")):
            flags = ("--gossip-profile", "local", "--join-timeout", "1s")
            seed = self.server(*flags, "--gossip", f"{seed_host}:0", node="seed")
            seed.register("web", "10.0.0.7:80")
            late = self.server(*flags, "--gossip", f"{host}:0", "--join", seed.gossip, node="late")
            self.assertEqual(missing_addresses(late), 1)
            # The seed is reachable, but could not reach the node.
            self.assertNotIn("late", seed.table("members"))

            ip(f"address add {host.strip('[]')} dev lo")
            wait_for(lambda late=late: late.addresses("web") == ["10.0.0.7"], "the node has synced", seconds=10)
            wait_for(lambda late=late: missing_addresses(late) == 0, "the address has appeared")
            self.assertRegex(seed.table("members"), rf"late +{re.escape(late.gossip)} +alive")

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
        for flags in (
            "--http 127.0.0.1:0 --dns 10.79.0.1:53,[fd79::1]:53",
            "--http 127.0.0.1:0 --dns off --dns-https-plain true --dns-https 10.79.0.1:80",
            "--http 10.79.0.1:80 --dns off --metrics [fd79::1]:81 --insecure",
        ):
            result = run(*f"serve --etcd off --forward off {flags}".split())
            self.assertEqual(result.returncode, 2, result)
            self.assertIn("choose an address of this machine", result.stderr)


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
