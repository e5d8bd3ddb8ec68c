"""Tokens, TLS and invalid settings."""

import os
import subprocess
from pathlib import Path

from changes.support import run
from expiring import DAY, expiring, redated
from linked import SiteTest, peer
from resolver import support
from servers import wait_for

EXPORTS = "/api/v1/site/exports"


def bare(headers):
    return headers["Authorization"].removeprefix("Bearer ")


class Access(SiteTest):
    def test_the_token_reads_only_the_exports(self):
        west, headers = self.tenants("--site", "west", "--etcd", "127.0.0.1:0")
        site = headers("default", "--site-peer")
        for path in ("/api/v1/instances", "/v1/catalog/services", "/eureka/apps", "/v2/keys/"):
            self.assertEqual(west.request("GET", path, None, site)[0], 403, path)
        self.assertEqual(west.request("GET", EXPORTS, None, headers("team"))[0], 403)
        self.assertEqual(west.request("GET", EXPORTS)[0], 401)
        body = {"site_failover": ["east"]}
        self.assertEqual(west.request("PUT", "/api/v1/policies/web", body, headers("team"))[0], 400)
        west.http = west.etcd
        self.assertEqual(west.request("GET", "/v2/keys/", None, headers("default"))[0], 200)
        self.assertEqual(west.request("GET", "/v2/keys/", None, site)[0], 401)

    def test_a_revoked_token_is_replaced_while_the_node_runs(self):
        west, headers = self.tenants("--site", "west")
        file = self.directory() / "token"
        file.write_text(bare(headers("default", "--site-peer", "--subject", "east")))
        config = self.directory() / "regdns.yaml"
        config.write_text(f"peer-site:\n  west: [http://{west.http}]\npeer-site-token-file:\n  west: {file}\n")
        east = self.site("east", "--config", config)
        wait_for(lambda: peer(east)["state"] == "connected", "east connects")
        revoked = run(west, "revoke", "--subject", "east", "--namespace", "default")
        self.assertEqual(revoked.returncode, 0, revoked.stderr)
        wait_for(lambda: "status 401" in peer(east).get("problem", ""), "east is rejected")
        file.write_text(bare(headers("default", "--site-peer")))
        wait_for(lambda: peer(east)["state"] == "connected", "east connects again")

    def test_both_sites_report_a_token_that_expires_soon_until_it_is_replaced(self):
        west, headers = self.tenants("--site", "west")
        token, file = bare(headers("default", "--site-peer", "--subject", "east")), self.directory() / "token"
        secret = Path(west.flags[west.flags.index("--jwt-secret-file") + 1]).read_bytes()
        # The last tenth begins while the link is open.
        file.write_text(redated(token, secret, 360 * DAY, 36 * DAY + 4))
        east = self.site("east", "--peer-site", f"west=http://{west.http}", "--peer-site-token-file", file)
        names = f"the token for site west in {file}", "a peer site's token of 'east' in namespace 'default'"
        for node, name in zip((east, west), names, strict=True):
            wait_for(lambda node=node, name=name: expiring(node) == [("site_token", name)], name)
            self.assertEqual(node.metric('regdns_credentials_expiring{kind="site_token"}'), 1)
        file.write_text(redated(token, secret, 360 * DAY, 360 * DAY))
        wait_for(lambda: expiring(east) == expiring(west) == [], "the link uses the new token")
        self.assertEqual(peer(east)["state"], "connected")
        self.assertNotIn("cannot follow", east.log())

    def test_tls(self):
        authority, certificate, key = support.ResolverTest.certificate(self)
        west = self.site("west", "--tls-cert", certificate, "--tls-key", key)
        flags = ("--peer-site", "west=https://" + west.http.removeprefix("https://"))
        trusting = self.site("east", *flags, "--peer-site-ca", authority)
        other = self.site("east", *flags)
        wait_for(lambda: peer(trusting)["state"] == "connected", "the certificate is accepted")
        wait_for(lambda: "certificate" in peer(other).get("problem", ""), "the certificate is rejected")
        plain = self.site("east", "--peer-site", flags[1].replace("https", "http"))
        wait_for(lambda: "use an https:// URL" in peer(plain).get("problem", ""), "the scheme is blamed")

    def test_invalid_settings(self):
        url = "http://s3cret@127.0.0.1:1"
        for flags, message in {
            "--site a.b": "'a.b' is not a site name",
            "--site a --export a*b": "'a*b' is not a service pattern",
            f"--peer-site b={url}": "set --site",
            f"--site a --peer-site {url}": "does not start with a site's name",
            f"--site a --peer-site B={url}": "'B' is not a site name",
            f"--site a --peer-site b={url}x": "invalid server URL",
            f"--site a --peer-site b={url} --peer-site-token-file c=f": "'c' is not a --peer-site",
            f"--site a --peer-site b={url} --peer-site-token-file /missing": "/missing",
            "--site a --peer-site " + ",".join(f"s{number}={url}" for number in range(17)): "use at most 16",
        }.items():
            command = [os.environ["REGDNS"], "check-config", "--forward", "off", *flags.split()]
            result = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual(result.returncode, 2, flags)
            self.assertIn(message, result.stderr)
            self.assertNotIn("s3cret", result.stdout + result.stderr)
