"""`regdns doctor` with the real C library. The stage `bare` runs it with systemd-resolved, dnsmasq and BIND."""

import json
import socket
import time
from pathlib import Path

import dnsraw
from machine import ROUTER, MachineTest, enter_machine, shell
from support import addresses, record, response
from test_hosts import run

WEB = "web.skydns.local"
REMOTE = "10.77.0.5"


def setUpModule():
    enter_machine()


class DoctorTest(MachineTest):
    def setUp(self):
        super().setUp()
        self.router = self.resolver()

    def start(self, *flags, dns="127.0.0.1:53", http="127.0.0.1:8080", forward=ROUTER):
        server = self.server("--dns", dns, "--http", http, "--forward", forward, *flags)
        server.register("web", "10.0.0.7:80", tags=["v1"], ttl=600)
        return server

    def doctor(self, *arguments, failed="", warning=""):
        """Checks which steps fail or warn, and returns the text of each step."""
        result = run("doctor", "--output", "json", *arguments)
        report = json.loads(result.stdout)
        steps = report["steps"]
        for status, expected in (("failed", failed), ("warning", warning)):
            self.assertEqual([step["step"] for step in steps if step["status"] == status], expected.split(), steps)
            self.assertTrue(all(step["remedy"] for step in steps if step["status"] == status))
        self.assertEqual((result.returncode, report["ok"]), (1, False) if failed else (0, True))
        return {step["step"]: f"{step['detail']} {step['remedy']}" for step in steps}


class WorkingMachines(DoctorTest):
    def test_an_empty_registry_that_needs_a_token(self):
        secret = self.directory() / "secret"
        secret.write_text("s" * 40)
        flags = f"--dns 127.0.0.1:53 --http 127.0.0.1:8080 --forward {ROUTER} --auth jwt"
        self.server(*flags.split(), "--jwt-secret-file", secret)
        self.assertIn("is ready", self.doctor()["server"])
        self.assertEqual(len(run("doctor").stdout.splitlines()), 7)
        self.assertIn("NXDOMAIN", self.doctor(WEB, failed="name")["name"])

    def test_every_form_of_a_name(self):
        self.start("--consul-domain", "consul")
        for name in (WEB, "WEB.v1.skydns.local.", "web.service.consul", "www.example.org"):
            self.assertIn("resolves to", self.doctor(name)["name"])
        for name in ("web", "web.v1"):
            self.assertIn("search domains", self.doctor(name, warning="name")["name"])
        self.resolv_conf("127.0.0.1", "search skydns.local")
        self.doctor("web")

    def test_a_client_that_has_only_the_dns_port_and_another_domain(self):
        self.start("--domain", "svc.internal", dns=f"{REMOTE}:53", http="127.0.0.1:0")
        self.resolv_conf(REMOTE)
        self.assertIn("svc.internal", self.doctor()["getaddrinfo"])

    def start_behind_the_router(self, domain):
        server = self.start("--domain", domain, dns=f"{REMOTE}:0", http="127.0.0.1:0")

        def relay(query):
            packet = dnsraw.header(query["id"], 0x0100, 1) + dnsraw.question(*query["qs"][0])
            is_ours = domain in query["qs"][0][0].lower()
            return dnsraw.udp(dnsraw.hostport(server.dns), packet) if is_ours else response(query, rcode=3)

        self.router.respond = relay
        self.resolv_conf(ROUTER)

    def test_a_client_behind_another_resolver(self):
        self.start_behind_the_router("skydns.local")
        self.assertIn("behind another resolver", self.doctor(WEB)["dns-port"])
        self.doctor("db.skydns.local", failed="name")

    def test_a_local_server_that_the_machine_does_not_use(self):
        self.server("--dns", "127.0.0.1:53", "--http", "127.0.0.1:8080")
        self.start_behind_the_router("skydns.local")
        self.assertIn("--dns", self.doctor(WEB, warning="name")["name"])
        self.doctor(WEB, "--dns", "127.0.0.1", failed="name")
        self.doctor("db.skydns.local", failed="name")

    def test_an_unused_local_server_with_another_domain(self):
        self.server("--dns", "127.0.0.1:53", "--http", "127.0.0.1:8080")
        self.start_behind_the_router("svc.internal")
        self.assertIn("behind another resolver", self.doctor("web.svc.internal")["dns-port"])
        self.doctor("db.svc.internal", failed="name")

    def test_the_clients_of_a_restricted_domain(self):
        flags = f"--dns {REMOTE}:53 --forward {ROUTER} --domain svc.internal --auth trusted"
        flags += " --namespace-domain team=team.internal"
        self.resolv_conf(REMOTE)
        for clients, domain in (
            ("default=10.77.0.0/16", "svc.internal"),
            ("team=192.0.2.0/24", "svc.internal"),
            ("default=192.0.2.0/24 --namespace-clients team=10.77.0.0/16", "team.internal"),
        ):
            server = self.server(*f"{flags} --namespace-clients {clients}".split())
            self.assertIn(domain, self.doctor()["getaddrinfo"])
            server.stop()

    def test_a_slow_link_is_only_a_warning(self):
        def respond(query):
            name, record_type = query["qs"][0][:2]
            # Only the C library's queries, which have no EDNS, are delayed.
            time.sleep(1.3 if record_type == 1 and not query["edns"] else 0)
            return response(query, *([record(name, "A", "10.253.53.153")] if record_type == 1 else []))

        self.router.respond = respond
        self.resolv_conf(ROUTER)
        self.assertIn("slowly", self.doctor(warning="getaddrinfo")["getaddrinfo"])

    def test_rotation_over_two_nodes(self):
        self.start(dns=f"127.0.0.1:53,{REMOTE}:53")
        self.resolv_conf("127.0.0.1", REMOTE, "options rotate")
        self.doctor(WEB)

    def test_sources_that_pass_the_name_on(self):
        self.start(forward="off")
        self.write("/etc/nsswitch.conf", "hosts: files mdns4_minimal [NOTFOUND=return] resolve [!UNAVAIL=return] dns")
        self.doctor(WEB)


class BrokenMachines(DoctorTest):
    def test_nsswitch(self):
        self.start()
        for sources, fix in (
            ("files", "add 'dns'"),
            ("", "add 'dns'"),
            ("files\u00a0dns", "add 'dns'"),
            ("files [NOTFOUND=return] dns", "remove '[NOTFOUND=return]'"),
        ):
            self.write("/etc/nsswitch.conf", f"hosts: {sources}")
            self.assertIn(fix, self.doctor(failed="nsswitch.conf getaddrinfo")["nsswitch.conf"])

    def test_resolv_conf(self):
        self.start()
        for lines, cause in (
            ((ROUTER,), "make 'nameserver 127.0.0.1' the first line"),
            ((ROUTER, "127.0.0.1"), "not the first nameserver"),
            (("127.0.0.1", ROUTER, "options rotate"), "'options rotate'"),
            (("127.0.0.1:5354", ROUTER), "line 1 is ignored: '127.0.0.1:5354' has a port"),
            ((" nameserver 127.0.0.1", ROUTER), "not at the start of the line"),
            (("127.0.0.1\r", ROUTER), "Windows line ending"),
            (("search lan\rnameserver 127.0.0.1", ROUTER), "carriage return"),
            ((ROUTER, "10.77.0.8", "10.77.0.9", "127.0.0.1"), "line 4 is ignored"),
        ):
            self.resolv_conf(*lines)
            self.assertIn(cause, self.doctor(failed="resolv.conf getaddrinfo")["resolv.conf"])

    def test_a_generated_file_is_changed_through_its_writer(self):
        self.start()
        self.write("/run/dhclient.eth0.pid", "1")
        for comment, fix in (
            ("# Generated by NetworkManager", "ipv4.dns 127.0.0.1"),
            ("# Generated by dhcpcd from eth0.dhcp", "/etc/resolv.conf.head"),
            ("# Dynamic resolv.conf(5) file for glibc resolver(3) generated by resolvconf(8)", "resolv.conf.d/head"),
            ("# Generated by resolvconf", "resolv_conf_local_only=NO"),
            ("# Generated by", "prepend domain-name-servers 127.0.0.1;"),
        ):
            for servers in ([ROUTER], [ROUTER, "127.0.0.1"]):
                self.resolv_conf(comment, *servers)
                self.assertIn(fix, self.doctor(failed="resolv.conf getaddrinfo")["resolv.conf"])
            self.resolv_conf(comment, "127.0.0.1", ROUTER)
            self.doctor()
        self.resolv_conf("127.0.0.1", "# Generated by NetworkManager", ROUTER)
        self.assertIn("nmcli", self.doctor(warning="resolv.conf")["resolv.conf"])

    def test_a_writer_that_omits_the_upstreams(self):
        self.resolv_conf("# Generated by resolvconf", "127.0.0.1")
        self.start(forward="/etc/resolv.conf")
        self.assertIn("resolv_conf_local_only=NO", self.doctor(failed="upstreams")["upstreams"])

    def test_a_file_that_only_root_can_read(self):
        self.start(dns=f"{REMOTE}:53")
        self.resolv_conf(REMOTE)
        Path("/etc/resolv.conf").chmod(0o600)
        self.assertIn("chmod", self.doctor(failed="resolv.conf")["resolv.conf"])

    def test_a_stopped_server(self):
        self.assertIn("not running", self.doctor(failed="resolv.conf dns-port getaddrinfo")["dns-port"])
        self.assertIn("start with the fix for dns-port", run("doctor").stderr)

    def test_a_server_on_another_port(self):
        server = self.start(dns="127.0.0.1:0")
        self.assertIn("add 127.0.0.1:53 to", self.doctor(failed="resolv.conf getaddrinfo")["resolv.conf"])
        self.resolver("127.0.0.1")
        self.assertIn(f"skydns.local to {server.dns}", self.doctor(failed="resolv.conf getaddrinfo")["resolv.conf"])

    def test_a_resolver_that_invents_addresses(self):
        self.start("--domain", "svc.example.org")
        self.resolv_conf(ROUTER)
        self.assertIn("returns 192.0.2.1", self.doctor(failed="resolv.conf getaddrinfo")["resolv.conf"])

    def test_the_command_does_not_wait_for_servers_that_hang(self):
        self.router.respond = lambda _: None
        self.enterContext(socket.create_server(("127.0.0.1", 8080)))
        self.resolv_conf(ROUTER, "options timeout:30 attempts:5")
        steps = self.doctor("web", failed="resolv.conf dns-port getaddrinfo name")
        self.assertIn("took too long", steps["getaddrinfo"])

    def test_upstreams_fail_only_a_machine_that_depends_on_them(self):
        for flags, upstream, fix in (
            ((), "10.77.0.9", "--forward"),
            (("--allow-recursion", "192.0.2.0/24"), ROUTER, "--allow-recursion"),
        ):
            server = self.start(*flags, forward=upstream)
            self.resolv_conf("127.0.0.1", ROUTER)
            self.doctor(warning="upstreams")
            self.resolv_conf("127.0.0.1")
            self.assertIn(fix, self.doctor(failed="upstreams")["upstreams"])
            server.stop()

    def test_a_name_that_is_out_of_service_or_overridden(self):
        self.start().register("db", "10.0.0.8:80", status="STARTING")
        self.assertIn("status is STARTING", self.doctor("db", failed="name")["name"])
        self.write("/etc/hosts", "127.0.0.1 localhost", f"10.9.9.9 old {WEB}")
        self.assertIn("line 2 of /etc/hosts", self.doctor(WEB, failed="name")["name"])

    def test_rebinding_protection(self):
        self.router.respond = response
        self.resolv_conf(ROUTER)
        self.assertIn("rebinding", self.doctor(failed="resolv.conf getaddrinfo")["resolv.conf"])

    def test_servers_with_different_data(self):
        self.start()
        self.server("--dns", f"{REMOTE}:53", "--forward", ROUTER)
        self.resolv_conf(REMOTE, "127.0.0.1")
        self.assertIn(f"but not at {REMOTE}", self.doctor(WEB, failed="name")["name"])

    def test_an_ipv6_service_needs_an_ipv6_machine(self):
        self.start().register("v6", "[fd00::7]:80")
        self.assertIn("without IPv6", self.doctor("v6.skydns.local", failed="name")["name"])
        shell("ip address add fd00::1 dev lo")
        self.addCleanup(shell, "ip address delete fd00::1/128 dev lo")
        self.doctor("v6.skydns.local")

    def test_a_server_without_probe_names_is_tested_with_its_instances(self):
        registered = []

        def respond(query):
            name, record_type = query["qs"][0][:2]
            if "version.bind" in name:
                return response(query, record(name, "TXT", b"\x0cregdns 0.3.0"))
            exists = name.startswith(("any.", "web."))
            answers = [record(name, "A", address) for address in registered if exists and record_type == 1]
            packet = bytearray(response(query, *answers, rcode=0 if exists else 3))
            packet[2] |= 4  # Authoritative
            return packet

        self.router.respond = respond
        self.resolv_conf(ROUTER)
        self.assertIn("register a service", self.doctor(failed="getaddrinfo", warning="dns-port")["getaddrinfo"])
        registered.append("10.0.0.7")
        for arguments in ([], [WEB]):
            self.assertIn("not over TCP", self.doctor(*arguments, warning="dns-port")["dns-port"])

    def test_invalid_arguments(self):
        for arguments in ([f"{WEB}:80"], ["10.0.0.7"], ["a..b"], [""], ["--dns", "ns1"]):
            result = run("doctor", *arguments)
            self.assertEqual((result.returncode, result.stdout), (2, ""))
            self.assertIn(arguments[-1], result.stderr)


class ServerNames(DoctorTest):
    def test_probe_names_exist_only_directly_below_a_domain(self):
        server = self.start()
        answer = server.query("_REGDNS-probe-1.skydns.local")
        self.assertEqual((addresses(answer), answer["an"][0][3]), (["10.253.53.153"], 0))
        answer = server.query("_regdns-probe-1.skydns.local", "AAAA")
        self.assertEqual((answer["rcode_name"], answer["an"], len(answer["ns"])), ("NOERROR", [], 1))
        for name in (f"_regdns-probe-1.{WEB}", "a._regdns-probe-1.skydns.local", "_regdns-probe-1.example.com"):
            self.assertEqual(server.query(name)["rcode_name"], "NXDOMAIN")

    def test_a_restricted_domain_is_neither_disclosed_nor_probed(self):
        flags = "--domain svc.internal --auth trusted --namespace-clients default=192.0.2.0/24"
        server = self.server(*flags.split(), "--dns", "127.0.0.1:53")
        failed = "dns-port getaddrinfo"
        self.assertNotIn("svc.internal", str(self.doctor(failed=failed)))
        self.assertIn("REFUSED", self.doctor("--server", server.http, failed=failed)["dns-port"])
