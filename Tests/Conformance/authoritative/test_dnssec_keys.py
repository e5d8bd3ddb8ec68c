"""DNSSEC key files: those of BIND's tools, those of `regdns keygen dnssec`, reloads and schedules."""

import json
import os
import subprocess
import time
from pathlib import Path

import dns.dnssec
import dns.rdatatype
from servers import DOMAIN, Server, ServerTest, wait_for
from validators import SOA, Key, query, run, types


def regdns(*arguments, **environment):
    command = [os.environ["REGDNS"], *map(str, arguments)]
    return subprocess.run(command, capture_output=True, text=True, timeout=60, env={**os.environ, **environment})


def signed(server, zone, record_type):
    """Returns an RRset at the apex and its signatures."""
    answer = query(server.dns, zone, record_type).answer
    return sorted(answer, key=lambda rrset: rrset.rdtype == dns.rdatatype.RRSIG)


def signing_tags(server, zone=DOMAIN):
    """Returns the tags of the keys that sign the SOA record."""
    return {signature.key_tag for rrset in signed(server, zone, "SOA")[1:] for signature in rrset}


class KeyFilesTest(ServerTest):
    def assert_valid(self, server, zone):
        keys = signed(server, zone, "DNSKEY")[0]
        for record_type in ("DNSKEY", "CDS", "CDNSKEY", "SOA"):
            rrset, signatures = signed(server, zone, record_type)
            for signature in signatures:
                dns.dnssec.validate_rrsig(rrset, signature, {keys.name: keys}, policy=dns.dnssec.allow_all_policy)

    def test_keys_of_each_algorithm_sign_domains_and_zone_files(self):
        directory = self.directory()
        algorithms = ("ECDSAP256SHA256", "ED25519", "RSASHA256", "ECDSAP384SHA384", "RSASHA512", "RSASHA1")
        keys = [Key(directory, f"z{index}.test", name, ksk=index % 2) for index, name in enumerate(algorithms)]
        (directory / "zones").mkdir()
        (directory / "zones/z3.test.zone").write_text(SOA)
        (directory / "zones/renamed.zone").write_text(f"$ORIGIN z4.test.\n{SOA}")
        server = self.server(
            *("--domain", "z0.test,z1.test", "--namespace-domain", "team=z2.test", "--zones", directory / "zones"),
            *("--consul-domain", "z5.test", "--dnssec-key", ",".join(map(str, directory.glob("K*")))),
        )
        for key in keys:
            with self.subTest(key.path.name):
                self.assert_valid(server, key.zone)
                self.assertEqual(signing_tags(server, key.zone), {key.tag})
                self.assertEqual(str(signed(server, key.zone, "CDS")[0][0]).upper(), key.ds.split(" DS ")[1].strip())
        self.assertIn("uses RSASHA1", server.log())

    def test_bind_reads_generated_keys(self):
        for options in ([], ["--algorithm", "ED25519"], ["--zsk"]):
            with self.subTest(options):
                directory = self.directory()
                result = regdns("keygen", "dnssec", "Example.test", "--out", directory, *options)
                public, private = sorted(directory.iterdir())
                self.assertEqual(private.stat().st_mode & 0o777, 0o600)
                self.assertEqual(result.stdout, run(directory, "dnssec-dsfromkey", "-A", "-2", public))
                (directory / "zone").write_text(SOA)
                # dnssec-signzone verifies its output, but only if there is a KSK.
                check = "-P" if "--zsk" in options else "-z"
                run(directory, "dnssec-signzone", "-q", "-S", check, "-n1", "-o", "example.test", "zone")
                self.assertIn("RRSIG", (directory / "zone.signed").read_text())

    def test_keygen_never_overwrites_or_leaves_half_a_key(self):
        directory = self.directory()
        (directory / "k.key").write_text("mine")
        self.assertEqual(regdns("keygen", "dnssec", "--out", directory / "k").returncode, 2)
        self.assertEqual([(path.name, path.read_text()) for path in directory.iterdir()], [("k.key", "mine")])

    def test_check_config_and_serve_reject_unusable_keys(self):
        directory = self.directory()
        first, second = Key(directory, DOMAIN), Key(directory, DOMAIN)
        Path(f"{second.path}.private").replace(f"{first.path}.private")
        errors = {
            first.path: "the public keys differ",
            second.path: ".private does not exist",
            Key(directory, "other.test").path: "is a key for other.test",
            Key(directory, DOMAIN, "ED448").path: "algorithm 16 is not supported",
        }
        listeners = ("--dns", "127.0.0.1:0", "--http", "off", "--etcd", "off", "--forward", "off")
        for command, path in [("check-config", first.path), *(("serve", path) for path in errors)]:
            result = regdns(command, *listeners, "--dnssec-key", path)
            self.assertEqual(result.returncode, 2, result.stderr)
            self.assertIn(errors[path], result.stderr)

    def test_the_skydns_variable_selects_nsec3(self):
        key = Key(self.directory(), DOMAIN, ksk=False)
        result = regdns("check-config", "--output", "json", SKYDNS_DNSSEC=str(key.path).replace("+", " "))
        values = {row["name"]: row["value"] for row in json.loads(result.stdout)}
        self.assertEqual((values["dnssec-key"], values["dnssec-denial"]), (str(key.path), "nsec3"))

    def test_the_stored_skydns_configuration_turns_signing_on(self):
        key, store = Key(self.directory(), DOMAIN, "RSASHA256", ksk=False), self.server("--etcd", "127.0.0.1:0")

        def start(basename):
            # As in SkyDNS's README, the body is not escaped, so each "+" arrives as a space.
            client = Server(store.directory)
            client.http = store.etcd
            form = {"Content-Type": "application/x-www-form-urlencoded"}
            client.call("PUT", "/v2/keys/skydns/config", f'value={{"dnssec":"{basename}"}}', form)
            return self.server("--store", "etcd", "--store-address", f"http://{store.etcd}")

        server = start(key.path)
        self.assert_valid(server, DOMAIN)
        self.assertEqual(types(query(server.dns, f"missing.{DOMAIN}").authority), "NSEC3 RRSIG SOA")
        self.assertIn("responses are not signed", str(start(f"{key.path}-missing").call("GET", "/readyz")))

    def test_a_reload_starts_changes_and_stops_signing(self):
        directory = self.directory()
        config, key = directory / "regdns.yaml", Key(directory, DOMAIN)
        config.write_text("ttl: 60\n")
        server = self.server("--config", config)

        def reload(text, condition):
            config.write_text(text)
            server.reload()
            wait_for(condition, f"the server has applied {text!r}")

        self.assertEqual(signing_tags(server), set())
        reload(f"dnssec-key: {key.path}\n", lambda: signing_tags(server) == {key.tag})
        Path(f"{key.path}.private").write_text("damaged")
        reload(f"dnssec-key: {key.path}\n", lambda: "previous keys remain" in str(server.request("GET", "/readyz")))
        self.assert_valid(server, DOMAIN)
        added = Key(directory, "new.test")
        (directory / "zone").write_text(SOA)
        text = f"dnssec-key: {added.path}\nzone: new.test={directory}/zone\n"
        reload(text, lambda: signing_tags(server, "new.test") == {added.tag})
        self.assertEqual(signing_tags(server), set())
        self.assertNotIn("previous keys remain", str(server.request("GET", "/readyz")))

    def test_a_scheduled_rollover_needs_no_reload(self):
        directory = self.directory()
        ksk, old, new = (Key(directory, DOMAIN, ksk=is_ksk) for is_ksk in (True, False, False))
        switch = time.strftime("%Y%m%d%H%M%S", time.gmtime(time.time() + 2))
        run(directory, "dnssec-settime", "-I", switch, "-D", switch, old.path)
        run(directory, "dnssec-settime", "-A", switch, new.path)
        server = self.server("--dnssec-key", f"{ksk.path},{old.path},{new.path}")
        wait_for(lambda: signing_tags(server) == {new.tag}, "only the new key signs")
        self.assertEqual({dns.dnssec.key_id(key) for key in signed(server, DOMAIN, "DNSKEY")[0]}, {ksk.tag, new.tag})
        self.assert_valid(server, DOMAIN)
