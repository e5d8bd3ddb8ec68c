"""The address of the link of regdns-resolved.service, in a network namespace and without systemd."""

import ipaddress
import os
import re
import subprocess
from pathlib import Path

from servers import enter_private_network
from support import ResolverTest

PACKAGING = Path(__file__).resolve().parents[3] / "packaging"
FORMER_ADDRESS = "192.0.0.8"
# From ipaddr/detect.go of Consul. An agent without bind_addr needs exactly one address in these networks.
CONSUL_PRIVATE = """10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12 192.0.0.0/24 192.0.2.0/24
    192.168.0.0/16 198.18.0.0/15""".split()


def shell(script, **options):
    return subprocess.check_output(["sh", "-ec", script], text=True, timeout=60, **options)


def link_addresses():
    return re.findall(r"inet ([\d.]+)/32 scope site", shell("ip -4 address show dev regdns"))


class ResolvedLink(ResolverTest):
    def setUp(self):
        enter_private_network()
        unit = (PACKAGING / "systemd/regdns-resolved.service").read_text()
        shell("\n".join(re.findall(r"^ExecStart=(ip .*)", unit, re.MULTILINE)))
        [self.address] = link_addresses()

    def use_former_address(self):
        shell(f"ip address flush dev regdns; ip address add {FORMER_ADDRESS}/32 scope site dev regdns")

    def maintain(self, script, *arguments):
        """Runs a script of the package, and returns the addresses of the link after each of its `ip` commands."""
        stubs = self.directory()
        commands = dict.fromkeys(("systemctl", "systemd-sysusers", "deb-systemd-helper"), "")
        commands["deb-systemd-invoke"] = f'echo "$*" >>{stubs}/invoked'
        ip = shell("command -v ip").strip()
        commands["ip"] = f'{ip} "$@" && echo "$({ip} -4 -brief address show dev regdns)" >>{stubs}/states'
        for name, text in commands.items():
            (stubs / name).write_text(f"#!/bin/sh\n{text}\n")
            (stubs / name).chmod(0o755)
        shell(f"mount -t tmpfs none /run; mkdir -p /run/systemd/system; touch {stubs}/invoked {stubs}/states")
        environment = {**os.environ, "PATH": f"{stubs}:{os.environ['PATH']}"}
        shell(f"sh {PACKAGING}/debian/{script} {' '.join(arguments)}", env=environment)
        self.assertNotRegex((stubs / "invoked").read_text(), "(stop|restart) regdns-resolved")
        return [line.split()[2:] for line in (stubs / "states").read_text().splitlines()]

    def test_consul_does_not_count_it_as_private(self):
        for network in CONSUL_PRIVATE:
            self.assertNotIn(ipaddress.ip_address(self.address), ipaddress.ip_network(network))

    def test_is_neither_public_nor_advertised(self):
        for _ in ("current", "former"):
            server = self.server("--dns", "0.0.0.0:53", "--gossip", "0.0.0.0:0", "--transfer", "127.0.0.1")
            server.dns = "127.0.0.1:53"
            self.assertEqual(server.addresses("ns.dns"), ["10.77.0.1"])
            server.stop()
            self.use_former_address()

    def test_an_upgrade_and_a_downgrade_move_it_without_a_gap(self):
        self.use_former_address()
        for script, arguments, address in (
            ("postinst", ("configure", "0.4.0"), self.address),
            ("prerm", ("upgrade", "9.0.0"), self.address),
            ("postinst", ("configure", "0.5.0"), self.address),
            ("prerm", ("upgrade", "0.4.0"), FORMER_ADDRESS),
        ):
            self.assertNotIn([], self.maintain(script, *arguments))
            self.assertEqual(link_addresses(), [address], (script, arguments))
        self.assertNotEqual(self.address, FORMER_ADDRESS)

    def test_an_upgrade_needs_no_link(self):
        shell("ip link delete regdns")
        self.maintain("prerm", "upgrade", "0.4.0")
        self.maintain("postinst", "configure", "0.4.0")
