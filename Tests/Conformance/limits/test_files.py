"""The limits on configuration files, keys, hosts files and catalog files."""

import json
import os
import subprocess

from clients import KIB, MIB, LimitTest
from resolver.support import addresses
from servers import DOMAIN, wait_for

STORE = ("--store", "etcd", "--store-address", "http://127.0.0.1:9", "--store-user", "user")
GOSSIP = ("--gossip", "127.0.0.1:0")


def regdns(*arguments, directory=None):
    """Returns the exit status and the output."""
    command = [os.environ["REGDNS"], *map(str, arguments)]
    result = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=120, check=False)
    return result.returncode, result.stdout + result.stderr


def check_config(*flags):
    return regdns("check-config", *flags, *([] if "--forward" in flags else ["--forward", "off"]))


def resize(path, size):
    """Extends or creates a sparse file."""
    with open(path, "ab") as file:
        file.truncate(size)
    return path


class FileTest(LimitTest):
    def assert_too_large(self, limit, *flags):
        status, output = check_config(*flags)
        self.assertNotEqual(status, 0, output)
        self.assertIn(f"is too large ({limit + 1} bytes; the limit is {limit})", output)

    def assert_limit(self, limit, *flags):
        """Checks the limit of the file that the last flag names."""
        with self.subTest(flags[-1]):
            self.assert_too_large(limit, *flags, resize(self.directory() / "file.yaml", limit + 1))

    def dnssec_key(self, directory, zone=DOMAIN):
        before = set(directory.glob("*.key"))
        status, output = regdns("keygen", "dnssec", zone, directory=directory)
        self.assertEqual(status, 0, output)
        return min(set(directory.glob("*.key")) - before).with_suffix("")


class ConfigurationFiles(FileTest):
    def test_1_mib(self):
        self.assert_limit(MIB, "--config")
        self.assert_limit(MIB, "--forward")
        self.assert_limit(MIB, "--auth", "jwt", "--jwt-key-file")
        self.assert_limit(MIB, "--tsig-key-file")
        self.assert_limit(MIB, "--catalog-ssdp", "lo", "--catalog-ssdp-urns")

    def test_64_kib(self):
        self.assert_limit(64 * KIB, "--auth", "jwt", "--jwt-secret-file")
        self.assert_limit(64 * KIB, *STORE, "--store-password-file")
        self.assert_limit(64 * KIB, *GOSSIP, "--gossip-key-file")
        self.assert_limit(64 * KIB, *GOSSIP, "--passphrase-file")
        key = self.dnssec_key(self.directory())
        resize(f"{key}.private", 64 * KIB + 1)
        self.assert_too_large(64 * KIB, "--dnssec-key", key)

    def test_pem_files(self):
        files = self.certificate()
        self.assert_limit(4 * MIB, "--tls-key", files.key, "--tls-cert")
        self.assert_limit(4 * MIB, "--tls-cert", files.cert, "--tls-key")

    def test_etcd_users(self):
        self.assert_limit(16 * MIB, "--auth", "trusted", "--users-file")

    def test_consul_service_files(self):
        directory = self.directory()
        large = resize(directory / "large.json", 4 * MIB + 1)
        self.assert_too_large(4 * MIB, "--consul-config-dir", directory)
        large.unlink()
        for number in range(10_001):
            (directory / f"{number}.json").write_text("{}")
        status, output = check_config("--consul-config-dir", directory)
        self.assertEqual((status != 0, "has 10001 files; the limit is 10000" in output), (True, True), output)


class DNSSEC(FileTest):
    def test_keys_of_a_zone(self):
        directory = self.directory()
        flags = [word for _ in range(9) for word in ("--dnssec-key", self.dnssec_key(directory))]
        self.assertEqual(check_config(*flags[2:])[0], 0)
        status, output = check_config(*flags)
        self.assertEqual((status, "has more than 8 keys" in output), (2, True), output)

    def test_zone_name_with_nsec3(self):
        for size, denial, expected in ((222, "nsec3", 0), (223, "nsec3", 2), (223, "compact", 0)):
            zone, directory = ".".join(["a" * 63] * 3 + ["b" * (size - 194)]), self.directory()
            (directory / "zone").write_text("@ 60 SOA ns.test. me.test. 1 1 1 1 1\n@ 60 NS ns.test.\n")
            key = self.dnssec_key(directory, zone)
            status, output = check_config(
                "--zone", f"{zone}={directory}/zone", "--dnssec-key", key, "--dnssec-denial", denial
            )
            self.assertEqual((status, "NSEC3 allows 222" in output), (expected, expected != 0), output)


class ReloadedFiles(FileTest):
    def test_a_hosts_file_over_512_mib_keeps_its_contents(self):
        path = self.directory() / "hosts"
        path.write_text("10.0.0.1 nas.home.arpa\n")
        server = self.server("--hosts", path)
        resize(path, 512 * MIB + 1)
        server.reload()
        wait_for(lambda: f"the limit is {512 * MIB}" in server.log(), "the file is rejected")
        self.assertEqual(addresses(server.query("nas.home.arpa")), ["10.0.0.1"])

    def test_a_million_blocklist_rules_take_at_most_100_bytes_each(self):
        def resident_bytes(rules):
            path = self.directory() / "blocklist"
            path.write_text("".join(f"||ads{number:07d}.d{number:07d}.example^\n" for number in range(rules)))
            server = self.server("--blocklist", path)
            self.assertEqual(server.metric(f'regdns_blocklist_rules{{file="{path}",kind="blocklist"}}'), rules)
            with open(f"/proc/{server.process.pid}/status") as status:
                return next(int(line.split()[1]) * KIB for line in status if line.startswith("VmRSS"))

        self.assertLessEqual(resident_bytes(1_000_000) - resident_bytes(1), 100 * 1_000_000)

    def test_a_catalog_file_over_16_mib_keeps_its_instances(self):
        directory = self.directory()
        listed = {"service_name": "web", "endpoint": {"type": "tcp", "value": "10.0.0.1:80"}}
        (directory / "default.json").write_text(json.dumps({"instances": [listed]}))
        server = self.server("--catalog-files", directory)
        wait_for(lambda: server.addresses("web"), "the file is loaded")
        resize(directory / "default.json", 16 * MIB + 1)
        server.reload()
        wait_for(lambda: f"the limit is {16 * MIB}" in server.log(), "the file is rejected")
        self.assertEqual(server.addresses("web"), ["10.0.0.1"])
