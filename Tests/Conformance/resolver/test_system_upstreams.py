"""How the server reads the machine's own resolv.conf."""

import itertools

from machine import ROUTER, MachineTest, enter_machine, shell
from servers import Server, wait_for
from support import addresses

NUMBERS = itertools.count()


def setUpModule():
    enter_machine()


def external(server):
    return addresses(server.query(f"n{next(NUMBERS)}.example.org"))


def status(server):
    return server.call("GET", "/api/v1/status")


class SystemUpstreams(MachineTest):
    def start(self, listener):
        server = Server(self.directory(), "--dns", listener)
        del server.defaults["--forward"]
        self.addCleanup(server.stop)
        server.start().dns = "127.0.0.1:53"
        return server

    def test_the_stub_of_systemd_resolved_is_bypassed_while_its_upstreams_are_known(self):
        self.resolver()
        self.resolver("127.0.0.53", "192.0.2.53")
        self.resolv_conf("127.0.0.53")
        server = self.start("127.0.0.1:53")
        self.assertEqual(external(server), ["192.0.2.53"])
        self.write("/run/systemd/resolve/resolv.conf", f"nameserver {ROUTER}")
        wait_for(lambda: external(server) == ["192.0.2.1"], "the stub is bypassed")

    def redirect(self, host):
        upstream = self.resolver(host, port=0)
        port = upstream.address.split(":")[1]
        shell(
            "/usr/sbin/nft 'add table ip t; add chain ip t out { type nat hook output priority -100; };"
            f"add rule ip t out ip daddr {host} udp dport 53 dnat to {host}:{port}'"
        )
        self.addCleanup(shell, "/usr/sbin/nft delete table ip t")
        self.resolv_conf(host)
        return upstream

    def test_the_resolver_of_docker_is_used_from_the_first_query(self):
        self.redirect("127.0.0.11")
        self.assertEqual(external(self.start("0.0.0.0:53")), ["192.0.2.1"])

    def test_any_other_redirected_loopback_address_is_used_after_a_probe(self):
        self.redirect("127.0.0.12")
        server = self.start("0.0.0.0:53")
        wait_for(lambda: external(server) == ["192.0.2.1"], "the upstream is used")

    def test_a_redirected_resolver_that_is_down_at_startup_is_used_when_it_returns(self):
        upstream = self.redirect("127.0.0.12")
        respond, probes = upstream.respond, itertools.count()
        upstream.respond = lambda query: respond(query) if next(probes) >= 5 else None
        server = self.start("0.0.0.0:53")
        wait_for(lambda: external(server) == ["192.0.2.1"], "the upstream is used", 60)

    def test_loopback_addresses_that_are_not_redirected_are_the_server_itself(self):
        self.resolv_conf("127.0.0.11", "127.0.1.1")
        server = self.start("0.0.0.0:53")
        wait_for(lambda: not status(server)["upstreams"], "both are dropped")
        self.assertEqual(server.metric("regdns_forward_loops"), 0)

    def test_rotation_is_reported_unless_all_servers_are_regdns(self):
        self.resolver()
        self.server("--dns", "10.77.0.3:53")
        self.resolv_conf("127.0.0.1", "10.77.0.3", ROUTER, "options rotate")
        server = self.server("--dns", "127.0.0.1:53")
        warning = f"'options rotate' in /etc/resolv.conf sends some of this machine's lookups to {ROUTER} instead"
        wait_for(lambda: warning in server.log(), "it is logged")
        self.assertIn(warning, " ".join(status(server)["warnings"]))
        self.resolv_conf("127.0.0.1", "10.77.0.3", "options rotate")
        wait_for(lambda: "rotate" not in str(status(server)["warnings"]), "the warning is gone")
