"""Signed queries, TSIG errors and key files."""

import os
import subprocess
import time
from unittest import mock

import dns.edns
import dns.flags
import dns.message
import dns.rcode
import dns.tsig
from servers import DOMAIN, wait_for
from updates import TSIGKey, UpdateTest, exchange


def signed_query(key, name=DOMAIN, record_type="SOA", **options):
    query = dns.message.make_query(name, record_type, **options)
    query.use_tsig(key)
    return query


class TSIGTest(UpdateTest):
    def test_every_algorithm_of_tsig_keygen(self):
        algorithms = [f"hmac-sha{bits}" for bits in (1, 224, 256, 384, 512)]
        keys = [TSIGKey(self.folder, name, name, ["/usr/sbin/tsig-keygen", "-a", name, name]) for name in algorithms]
        (self.folder / "all").write_text("\ufeff# Keys\n" + "".join(key.text for key in keys), newline="\r\n")
        server = self.server("--tsig-key-file", self.folder / "all")
        for key in keys:
            for tcp in (False, True):
                response = exchange(server, signed_query(key.key), tcp)
                self.assertTrue(response.had_tsig and response.answer, key.name)

    def test_options_and_truncation_precede_the_signature(self):
        server = self.server(*self.flags, "--nsid", "ns1", "--transfer", "dhcp")
        options = [dns.edns.GenericOption(10, b"12345678"), dns.edns.GenericOption(3, b"")]
        for tcp in (False, True):
            response = exchange(server, signed_query(self.key.key, options=options), tcp)
            self.assertTrue(response.had_tsig)
            self.assertEqual(sorted(option.otype for option in response.options), [3, 10])
        # These addresses fit into 512 bytes only without the signature.
        for host in range(27):
            server.register("web", f"10.0.0.{host + 1}:80")
        self.assertFalse(exchange(server, dns.message.make_query(f"web.{DOMAIN}", "A")).flags & dns.flags.TC)
        response = exchange(server, signed_query(self.key.key, f"web.{DOMAIN}", "A"))
        self.assertTrue(response.had_tsig and response.flags & dns.flags.TC)
        self.assertEqual(len(exchange(server, signed_query(self.key.key, f"web.{DOMAIN}", "A"), True).answer[0]), 27)

    def test_errors(self):
        server = self.server(*self.flags)
        response = exchange(server, signed_query(self.key.key, DOMAIN, "AXFR"), tcp=True)
        self.assertEqual((response.had_tsig, response.rcode()), (True, dns.rcode.REFUSED))
        with self.assertRaises(dns.tsig.PeerBadKey):
            exchange(server, signed_query(dns.tsig.Key("other", self.key.secret)))
        with self.assertRaises(dns.tsig.PeerBadSignature):
            exchange(server, signed_query(dns.tsig.Key("dhcp", b"wrong")))
        with mock.patch("time.time", return_value=time.time() - 600), self.assertRaises(dns.tsig.PeerBadTime):
            exchange(server, signed_query(self.key.key))
        short = self.folder / "short"
        short.write_text(self.key.text.replace("sha256", "sha256-128"))
        result = self.nsupdate(server, f"zone {DOMAIN}", key=mock.Mock(path=short))
        self.assertEqual(result, "NOTAUTH(BADTRUNC)")
        for name in ("badkey", "badsig", "badtime", "badtrunc"):
            self.assertEqual(server.metric(f'regdns_tsig_requests_total{{result="{name}"}}'), 1)
        self.assertNotIn(self.key.secret, server.log())

    def test_reload(self):
        server, add = self.server(*self.flags), f"add a.{DOMAIN} 60 A 10.0.0.1"
        old = TSIGKey(self.directory(), "dhcp", command=["cat", self.key.path])
        self.key.path.write_text("key dhcp {\n")
        server.reload()
        wait_for(lambda: f"{self.key.path}:1" in server.log(), "the error is logged")
        self.assertEqual(self.nsupdate(server, add, key=old), "NOERROR")
        new = TSIGKey(self.folder, "dhcp")
        server.reload()
        wait_for(lambda: "TSIG keys loaded" in server.log(), "the key is replaced")
        self.assertEqual(self.nsupdate(server, f"zone {DOMAIN}", add, key=old), "NOTAUTH(BADSIG)")
        self.assertEqual(self.nsupdate(server, add, key=new), "NOERROR")
        self.key.path.write_text("# revoked\n")
        server.reload()
        wait_for(lambda: server.metric("regdns_tsig_keys") == 0, "the key is revoked")

    def test_a_policy_needs_its_key(self):
        command = [os.environ["REGDNS"], "check-config", *self.flags, "--update-policy", f"acme={DOMAIN}"]
        result = subprocess.run(command, capture_output=True, text=True, timeout=60)
        self.assertEqual(result.returncode, 2)
        self.assertIn("no --tsig-key-file has a key named 'acme'", result.stderr)
