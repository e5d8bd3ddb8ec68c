"""--blocklist and --allowlist, and how hosts entries combine with lists and with other records."""

import dnsraw
from servers import wait_for
from support import ResolverTest, addresses, record, response
from test_hosts import run
from test_routes import SOA, explain, serving

BLOCKED, PUBLIC = ["0.0.0.0"], ["192.0.2.1"]


class ListTest(ResolverTest):
    def file(self, *lines):
        path = self.directory() / "list"
        path.write_text("".join(f"{line}\n" for line in lines))
        return path

    def assert_no_data(self, message):
        self.assertEqual((message["rcode_name"], message["an"]), ("NOERROR", []))


class BlocklistTest(ListTest):
    def test_blocks_each_syntax_unless_a_name_is_allowed(self):
        upstream = self.upstream("192.0.2.1")
        rules = "0.0.0.0 hosts.test", "plain.test", "||adblock.test^", "@@||ok.adblock.test^"
        rules += ("address=/dnsmasq.test/#",)
        blocklist, allowlist = self.file(*rules, "news.test##.banner"), self.file("# Mine", "ok.plain.test")
        server = self.server(
            *("--forward", upstream.address, "--blocklist", blocklist, "--allowlist", allowlist),
            *("--hosts", self.file("10.0.0.1 own.plain.test")),
        )
        blocked = ("hosts.test", "plain.test", "a.b.PLAIN.test", "www.adblock.test", "www.dnsmasq.test")
        for name in blocked:
            self.assertEqual(addresses(server.query(name)), BLOCKED, name)
        self.assertEqual(server.query("plain.test", "AAAA", tcp=True)["an"][0][4], bytes(16))
        self.assertEqual(addresses(server.query("plain.test", "ANY")), BLOCKED)
        for record_type in ("HTTPS", "MX", "PTR"):
            self.assert_no_data(server.query("plain.test", record_type))
        self.assertFalse({f"{name.lower()}." for name in blocked} & set(upstream.names))
        for name in ("www.hosts.test", "ok.adblock.test", "www.ok.plain.test", "news.test"):
            self.assertEqual(addresses(server.query(name)), PUBLIC, name)
        self.assertEqual(addresses(server.query("own.plain.test")), ["10.0.0.1"])

        document, reasons = explain(server, "www.adblock.test")
        self.assertEqual(document["source"], "blocklist")
        self.assertIn(f"blocked by {blocklist}:3", reasons)
        self.assertIn(f"allowed by {blocklist}:4", explain(server, "ok.adblock.test")[1])
        self.assertIn(f"allowed by {allowlist}:2", explain(server, "ok.plain.test")[1])
        self.assertIn("5 rules in 1 file, 1 rule skipped", str(server.call("GET", "/healthz")))
        self.assertEqual(server.metric(f'regdns_blocklist_skipped_rules{{file="{blocklist}",kind="blocklist"}}'), 1)
        wait_for(lambda: server.metric("regdns_blocklist_responses_total") == 9, "the responses are counted")

    def test_dnsmasq_rules_without_an_address_give_nxdomain(self):
        upstream = self.upstream(serving({"cloak.test": "a.test", "a.test": "192.0.2.1", "ok.b.test": "192.0.2.1"}))
        rules = "server=/a.test/", "local=/b.test/", "address=/c.test/", "address=/ads.b.test/#", "server=/ok.b.test/#"
        server = self.server(
            "--forward", upstream.address, "--blocklist", self.file("||a.test^"), "--blocklist", self.file(*rules)
        )
        for name in ("a.test", "www.b.test", "c.test"):
            for record_type in ("A", "AAAA", "HTTPS", "PTR", "ANY"):
                message = server.query(name, record_type)
                self.assertEqual((message["rcode_name"], message["an"]), ("NXDOMAIN", []), (name, record_type))
            document, _ = explain(server, name)
            self.assertEqual((document["rcode"], document["source"]), ("NXDOMAIN", "blocklist"))
        self.assertEqual(upstream.names, [])
        self.assertEqual(addresses(server.query("ads.b.test")), BLOCKED)
        self.assertEqual(addresses(server.query("ok.b.test")), PUBLIC)
        alias = server.query("cloak.test")
        self.assertEqual((alias["rcode_name"], [answer[4] for answer in alias["an"]]), ("NXDOMAIN", ["a.test."]))

    def test_a_local_domain_exists_if_a_hosts_file_has_names_in_it(self):
        flags = "--blocklist", self.file("local=/home.test/"), "--hosts", self.file("10.0.0.1 nas.home.test")
        server = self.server("--forward", self.upstream("192.0.2.1").address, *flags)
        self.assertEqual(addresses(server.query("nas.home.test")), ["10.0.0.1"])
        for record_type in ("A", "PTR"):
            self.assert_no_data(server.query("home.test", record_type))

    def test_plain_names_can_be_exact(self):
        settings = self.file("plain-names: exact")
        server = self.server(
            *("--forward", self.upstream("192.0.2.1").address, "--config", settings),
            *("--blocklist", self.file("tv.test", "ads.cloud.test"), "--allowlist", self.file("cloud.test")),
        )

        def results():
            return [addresses(server.query(name)) for name in ("tv.test", "time.tv.test", "ads.cloud.test")]

        self.assertEqual(results(), [BLOCKED, PUBLIC, BLOCKED])
        settings.write_text("plain-names: subdomains")
        server.reload()
        wait_for(lambda: results() == [BLOCKED, BLOCKED, PUBLIC], "both lists include subdomains")

    def test_applies_only_to_forwarded_names(self):
        upstream = self.upstream("192.0.2.1")
        zone = self.file("$TTL 60", "@ SOA ns h 1 1h 30m 2w 30", "@ NS ns", "www A 10.0.0.2")
        flags = ("--blocklist", self.file("||local^", "||arpa^", "||test^", "0.0.0.0 web.skydns.local"))
        server = self.server(
            *flags, "--zone", f"corp.test={zone}", "--forward-zone", f"lab.corp.test={upstream.address}"
        )
        server.register("web", "10.0.0.1:80")
        self.assertEqual(server.addresses("web"), ["10.0.0.1"])
        self.assertEqual(len(server.query("1.0.0.10.in-addr.arpa", "PTR")["an"]), 1)
        self.assertEqual(addresses(server.query("www.corp.test")), ["10.0.0.2"])
        self.assertEqual(server.query("missing.skydns.local")["rcode_name"], "NXDOMAIN")
        self.assertEqual(addresses(server.query("pc.lab.corp.test")), BLOCKED)
        self.assertEqual(server.query("other.test")["rcode_name"], "REFUSED")

        self.assertIn("--blocklist has no effect", run("check-config", "--forward", "off", *flags).stderr)
        self.assertNotIn("--blocklist has no effect", server.log())

        closed = self.server(*flags, "--forward", upstream.address, "--allow-recursion", "10.0.0.0/8")
        self.assertEqual(closed.query("other.test")["rcode_name"], "REFUSED")

    def test_a_reload_applies_to_cached_responses_and_alias_targets(self):
        names = {"ads.test": "192.0.2.1", "cloak.test": "ads.test", "shop.test": "ads.test"}
        settings = self.file("ttl: 30")
        server = self.server("--forward", self.upstream(serving(names)).address, "--config", settings)
        server.register("proxy", "ads.test:80")
        for name in [*names, "proxy.skydns.local"] * 2:
            self.assertEqual(addresses(server.query(name)), PUBLIC, name)

        blocklist = self.file("ads.test")
        settings.write_text(f"blocklist: {blocklist}\nallowlist: {self.file('shop.test')}\n")
        server.reload()
        wait_for(lambda: addresses(server.query("cloak.test")) == BLOCKED, "the alias is blocked")
        for name, expected in (("ads.test", BLOCKED), ("proxy.skydns.local", PUBLIC), ("shop.test", PUBLIC)):
            self.assertEqual(addresses(server.query(name)), expected, name)
        self.assertEqual([answer[4] for answer in server.query("cloak.test", "TXT")["an"]], ["ads.test."])
        self.assertIn(f"ads.test is blocked by {blocklist}:1", explain(server, "cloak.test")[1])

    def test_a_list_does_not_vanish_silently(self):
        path = self.file("ads.test")
        server = self.server("--forward", self.upstream("192.0.2.1").address, "--blocklist", path)
        for content, message, expected in ((bytes(4096), "only NUL bytes", BLOCKED), (b"", "become empty", PUBLIC)):
            path.with_name("new").write_bytes(content)
            path.with_name("new").replace(path)
            wait_for(lambda message=message: message in server.log(), "the change is logged")
            wait_for(lambda expected=expected: addresses(server.query("ads.test")) == expected, "the list applies")

    def test_a_file_without_valid_entries_is_an_error(self):
        upstream = self.upstream("192.0.2.1")
        paths = {flag: self.file(f"0.0.0.0 {flag}.test") for flag in ("hosts", "blocklist", "allowlist")}
        server = self.server("--forward", upstream.address, *(f"--{flag}={path}" for flag, path in paths.items()))
        for flag, path in paths.items():
            path.with_name("new").write_text("# Download\n404: Not Found\n")
            path.with_name("new").replace(path)
            result = run("check-config", "--forward", "off", f"--{flag}", path)
            self.assertEqual(result.returncode, 2, flag)
            self.assertRegex(result.stderr, "has no valid entry .*'404:.* on line 2")
            self.assertEqual(run("check-config", "--forward", "off", f"--{flag}", self.file("# Empty")).returncode, 0)
        server.reload()
        wait_for(lambda: str(server.call("GET", "/readyz")).count("has no valid entry") >= 3, "all three are reported")
        for name in ("hosts.test", "blocklist.test"):
            self.assertEqual(addresses(server.query(name)), BLOCKED)


class OwnEntryTest(ListTest):
    def test_overrides_a_list_with_loopback_addresses(self):
        lines = [f"{address} ads{number}.test" for number in range(20) for address in ("127.0.0.1", "::1")]
        own = self.file("10.0.0.1 ads1.test")
        server = self.server("--hosts", self.file(*lines), "--hosts", own)
        self.assertEqual(addresses(server.query("ads1.test")), ["10.0.0.1"])
        self.assert_no_data(server.query("ads1.test", "AAAA"))
        self.assertEqual(addresses(server.query("ads2.test")), ["127.0.0.1"])
        self.assertIn(f"{own}:1", explain(server, "ads1.test")[1])

    def test_overrides_only_addresses(self):
        def respond(query):
            name, record_type, _ = query["qs"][0]
            if name == "nas.test.":
                return response(query, rcode=3, authority=[SOA])
            alias = [record(name, "CNAME", "site.test")] if name == "www.test." else []
            return response(query, *alias, record("site.test", record_type, b"\x02up"))

        upstream = self.upstream(respond)
        zone = self.file("$TTL 60", "@ SOA ns h 1 1h 30m 2w 30", "@ NS ns", "@ TXT zone", "@ AAAA 2001:db8::1")
        hosts = self.file("10.0.0.1 site.test www.test nas.test nas corp.test")
        server = self.server("--forward", upstream.address, "--hosts", hosts, "--zone", f"corp.test={zone}")
        for name, text in [("site.test", b"up"), ("www.test", b"up"), ("corp.test", b"zone")] * 2:
            answers = server.query(name, "TXT")["an"]
            self.assertEqual([answer[:2] for answer in answers], [(f"{name}.", dnsraw.TYPES["TXT"])])
            self.assertIn(text.decode(), str(answers[0][4]))
            for record_type in ("AAAA", "HTTPS", "CNAME"):
                self.assert_no_data(server.query(name, record_type))
        for name in ("nas.test", "nas"):
            self.assert_no_data(server.query(name, "TXT"))
        self.assertNotIn("nas.", upstream.names)
