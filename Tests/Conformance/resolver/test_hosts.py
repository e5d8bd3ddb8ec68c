"""Hosts files, --subtree-answers and --ptr-names."""

import json
import os
import subprocess
import urllib.parse
import urllib.request

from servers import wait_for
from support import ResolverTest, addresses, record, response


def run(*arguments):
    return subprocess.run(
        [os.environ["REGDNS"], *map(str, arguments)], capture_output=True, text=True, timeout=60, check=False
    )


def put_key(server, path, host):
    body = urllib.parse.urlencode({"value": json.dumps({"host": host})}).encode()
    request = urllib.request.Request(f"http://{server.etcd}/v2/keys/skydns/local/skydns/{path}", body, method="PUT")
    urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=20).close()


class HostsTest(ResolverTest):
    def file(self, text, encoding="utf-8"):
        path = self.directory() / "hosts"
        path.write_bytes(text.encode(encoding))
        return path

    def wait_for_addresses(self, server, name, expected):
        wait_for(lambda: addresses(server.query(name)) == expected, f"{name} resolves to {expected}")

    def test_overrides_listed_names_and_forwards_the_rest(self):
        upstream = self.upstream("192.0.2.1")
        local = self.file("\ufeff# Windows\r\n10.0.0.5\tNAS.example.com. nas\r\n", "utf-16-le")
        blocklist = self.file("0.0.0.0 ads.example.com\nnonsense here\n")
        server = self.server("--forward", upstream.address, "--hosts", local, "--hosts", blocklist)
        for name, address in (("nas.example.com", "10.0.0.5"), ("nas", "10.0.0.5"), ("ads.example.com", "0.0.0.0")):
            self.assertEqual(addresses(server.query(name)), [address])
            self.assertEqual(addresses(server.query(name, tcp=True)), [address])
        for record_type in ("AAAA", "HTTPS", "MX"):
            message = server.query("ads.example.com", record_type)
            self.assertEqual((message["rcode"], message["an"]), (0, []))
        self.assertEqual(server.query("5.0.0.10.in-addr.arpa", "PTR")["an"][0][3:], (60, "nas.example.com."))
        for name in ("example.com", "www.ads.example.com"):
            self.assertEqual(addresses(server.query(name)), ["192.0.2.1"])
        self.assertFalse({"nas.example.com.", "ads.example.com."} & set(upstream.names))

        self.assertIn(f"{blocklist}:2: 'nonsense' is not an IP address", server.log())
        self.assertIn("3 names in 2 files, 1 invalid entry", str(server.call("GET", "/healthz")))
        self.assertEqual(server.metric(f'regdns_hosts_names{{file="{local}"}}'), 2)
        wait_for(lambda: server.metric("regdns_hosts_responses_total") == 10, "the responses are counted")

    def test_follows_replaced_and_missing_files(self):
        link = self.directory() / "hosts"
        link.symlink_to(self.file("10.0.0.1 nas.test\n"))
        server = self.server("--hosts", link)
        self.assertEqual(addresses(server.query("nas.test")), ["10.0.0.1"])

        link.with_name("new").symlink_to(self.file("10.0.0.2 nas.test\n"))
        link.with_name("new").replace(link)
        self.wait_for_addresses(server, "nas.test", ["10.0.0.2"])

        link.unlink()
        server.reload()
        wait_for(lambda: "does not exist; still serving" in server.log(), "the missing file is reported")
        wait_for(lambda: "does not exist" in str(server.call("GET", "/readyz")), "the server is degraded")
        self.assertEqual(addresses(server.query("nas.test")), ["10.0.0.2"])

        link.write_text("10.0.0.3 nas.test\n")
        server.reload()
        self.wait_for_addresses(server, "nas.test", ["10.0.0.3"])
        wait_for(lambda: "does not exist" not in str(server.call("GET", "/readyz")), "the degradation has ended")

    def test_a_reload_overrides_cached_responses_and_alias_targets(self):
        def respond(query):
            name = query["qs"][0][0]
            alias = [record(name, "CNAME", "ads.example.com")] if name == "cloak.example.com." else []
            return response(query, *alias, record("ads.example.com", "A", "192.0.2.1"))

        settings = self.directory() / "regdns.yaml"
        settings.write_text("ttl: 30\n")
        server = self.server("--forward", self.upstream(respond).address, "--config", settings)
        server.register("proxy", "ads.example.com:80")
        names = ("ads.example.com", "cloak.example.com", "proxy.skydns.local")
        for name in names * 2:
            self.assertEqual(addresses(server.query(name)), ["192.0.2.1"], name)

        settings.write_text(f"hosts: {self.file('0.0.0.0 ads.example.com')}\n")
        server.reload()
        for name in names:
            self.wait_for_addresses(server, name, ["0.0.0.0"])

    def test_clients_without_recursion_see_only_names_in_our_domains(self):
        hosts = self.file("10.0.0.1 nas.test nas.skydns.local\n")
        server = self.server("--hosts", hosts, "--allow-recursion", "10.0.0.0/8")
        self.assertEqual(server.query("nas.test")["rcode_name"], "REFUSED")
        self.assertEqual(server.addresses("nas"), ["10.0.0.1"])

    def test_check_config_reports_problems(self):
        hosts = self.file("10.0.0.1 nas\n10.0.0.2 *.test\n")
        result = run("check-config", "--forward", "off", "--hosts", hosts)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn(f"{hosts}:2: '*.test' is not a valid host name", result.stderr)
        result = run("check-config", "--forward", "off", "--hosts", hosts.with_name("typo"))
        self.assertEqual(result.returncode, 2)
        self.assertIn("typo: does not exist", result.stderr)


class NameOptionsTest(ResolverTest):
    def test_own_records_and_service_pointers_after_a_reload(self):
        settings = self.directory() / "regdns.yaml"
        settings.write_text("ttl: 30\n")
        server = self.server("--config", settings, "--etcd", "127.0.0.1:0")
        server.register("nas", "10.0.0.5:445")
        put_key(server, "site/www", "10.0.0.1")
        self.assertEqual(server.addresses("site"), ["10.0.0.1"])

        settings.write_text("subtree-answers: false\nptr-names: service\n")
        server.reload()
        wait_for(lambda: server.addresses("site") == [], "the parent has no records")
        self.assertEqual(server.query("site.skydns.local")["rcode_name"], "NOERROR")
        self.assertEqual(server.addresses("*.site"), ["10.0.0.1"])
        self.assertEqual(server.query("5.0.0.10.in-addr.arpa", "PTR")["an"][0][4], "nas.skydns.local.")
        self.assertEqual(server.addresses("nas"), ["10.0.0.5"])
