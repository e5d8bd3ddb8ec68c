"""The TTL of negative responses for services whose instances are failing or drained."""

import os
import subprocess
import unittest

import dns.dnssec
import dns.message
import dns.name
import dns.query
import dns.rdatatype

import dnsraw
from servers import DOMAIN, ServerTest, wait_for

TTL_CHECK = {"type": "ttl", "ttl": "1h"}


def query(server, name, record_type="A", signed=False):
    host, port = dnsraw.hostport(server.dns)
    message = dns.message.make_query(name, record_type, want_dnssec=signed)
    return dns.query.tcp(message, host, port=port, timeout=10)


def negative_ttl(server, service, record_type="A"):
    """Returns how long a resolver caches the denial (RFC 2308 section 5), or None if the name resolves."""
    authority = query(server, f"{service}.{DOMAIN}", record_type).authority
    return min(authority[0].ttl, authority[0][0].minimum) if authority else None


class NegativeTTL(ServerTest):
    def test_follows_checks_and_drains(self):
        server = self.server()
        instance = server.register("web", "10.0.0.1:80", TTL_CHECK, tags=["v1"])
        path = f"/api/v1/instances/{instance}"
        for method, suffix, body, ttl in (
            ("GET", "", None, 5),
            ("PUT", "/checks/ttl", {"state": "passing"}, None),
            ("PUT", "/checks/ttl", {"state": "critical"}, 5),
            ("PUT", "/checks/ttl", {"state": "passing"}, None),
            ("PUT", "/drain", None, 5),
            ("DELETE", "", None, 5),
        ):
            server.call(method, path + suffix, body)
            wait_for(lambda ttl=ttl: negative_ttl(server, "web") == ttl, f"the TTL is {ttl} after {method} {suffix}")
            for name in ("web.v1", f"{instance}.web", "*.web", "_web._tcp"):
                self.assertEqual(negative_ttl(server, name, "SRV"), ttl, name)
            self.assertEqual(negative_ttl(server, "nosuch"), 60)

    def test_consul_checks_and_maintenance(self):
        server = self.server()
        for name, check in (("failing", {"Check": {"TTL": "1h"}}), ("maintained", {})):
            server.call("PUT", "/v1/agent/service/register", {"Name": name, "Address": "10.0.0.1", **check})
        server.call("PUT", "/v1/agent/service/maintenance/maintained?enable=true")
        for name in ("failing", "maintained"):
            wait_for(lambda name=name: negative_ttl(server, name) == 5, f"{name} has the short TTL")

    def test_nodata_for_one_address_family_survives_a_restart(self):
        server = self.server(persistent=True)
        server.register("web", "10.0.0.1:80")
        self.assertEqual(negative_ttl(server, "web", "AAAA"), 60)
        server.register("web", "[2001:db8::1]:80", TTL_CHECK)
        self.assertEqual(negative_ttl(server, "web", "AAAA"), 5)
        server.stop()
        server.start()
        self.assertEqual(negative_ttl(server, "web", "AAAA"), 5)

    def test_signed_denials_validate_and_expire_together(self):
        key, zone = self.directory() / "key", dns.name.from_text(DOMAIN)
        command = [os.environ["REGDNS"], "keygen", "dnssec", DOMAIN, "--out", key]
        subprocess.run(command, check=True, capture_output=True, timeout=20)
        for mode in ("compact", "nsec3"):
            server = self.server("--dnssec-key", key, "--dnssec-denial", mode)
            keys = {zone: query(server, DOMAIN, "DNSKEY").answer[0]}
            server.register("web", "10.0.0.1:80", TTL_CHECK)
            for name, ttl in (("web", 5), ("_web._tcp", 5), ("nosuch", 60)):
                with self.subTest(mode=mode, name=name):
                    sets = query(server, f"{name}.{DOMAIN}", signed=True).authority
                    self.assertEqual({rrset.ttl for rrset in sets}, {ttl})
                    signatures = {(rrset.name, rrset.covers): rrset for rrset in sets}
                    records = [rrset for rrset in sets if rrset.rdtype != dns.rdatatype.RRSIG]
                    self.assertGreater(len(records), 1)
                    for rrset in records:
                        dns.dnssec.validate(rrset, signatures[rrset.name, rrset.rdtype], keys)


if __name__ == "__main__":
    unittest.main()
