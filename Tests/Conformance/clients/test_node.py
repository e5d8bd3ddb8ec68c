"""What one node records, and for whom."""

import os
import subprocess
import time

from changes.support import eureka_instance, output, run
from lookups import ClientTest, begin_get, clients, get, report, resolve, top
from servers import DOMAIN, wait_for


class Names(ClientTest):
    def test_every_form_of_name_counts_for_its_service(self):
        node = self.server("--consul-domain", "consul")
        self.add(node, "web", "10.0.0.1:80", id="i1", tags=["v1", "redis"])
        self.add(node, "redis", "10.0.0.2:6379", id="r1")
        self.add(node, "My_App", "10.0.0.3:80")
        self.add(node, "alias", "db.example.net:80")
        self.add(node, "a/b", "10.0.0.4:80")
        forms = {
            "web": [
                "web", "WeB", "web.v1", "i1.web", "i1.web.v1", "any.web", "web.any", "*.web", "_web._tcp",
                "_web._tcp.v1", "i1._web._tcp",
                "a._zone.web", "web.redis", "web.canary", "gone.web", "web.service.consul.",
                "v1.web.service.consul.", "redis.web.service.consul.", "_web._tcp.service.consul.",
            ],
            "redis": ["redis", "r1.redis"],
            "My_App": ["my_app", "my-app"],
            "alias": ["alias"],
            "a%2Fb": ["a/b", "a-b"],
            "none": ["redis.io", "web.example.com", "web.skydns.local", "web.example.com.service.consul.", "v1"],
        }  # fmt: skip
        sources = {}
        for names in forms.values():
            for name in names:
                source = f"127.1.0.{len(sources) + 1}"
                sources[source] = name
                resolve(node, name, source)
        for service in forms.keys() - {"none"}:
            self.assertCountEqual([sources[address] for address in clients(node, service)], forms[service])

    def test_an_alias_counts_for_its_target(self):
        zone = self.directory() / "corp.zone"
        aliases = {"sql": f"DB.{DOMAIN}.", "*.all": "sql", "old": f"old.{DOMAIN}.", "loop": "loop", "out": "db.test."}
        records = "".join(f"{name} CNAME {target}\n" for name, target in aliases.items())
        zone.write_text(f"$TTL 60\n@ SOA ns root 1 60 60 60 60\n@ NS ns\nns A 10.0.0.53\n{records}")
        node = self.server("--zone", f"corp.test={zone}", "--consul-domain", "consul")
        self.add(node, "db", "10.0.0.1:80", id="one")
        for service, host in [("old", "db"), ("both", "one.db"), ("both", "db"), ("other", "web")]:
            self.add(node, service, f"{host}.{DOMAIN}:80")
        names = ["sql.corp.test.", "x.all.corp.test.", "old.corp.test.", "old", "old.service.consul.", "both"]
        for number, name in enumerate([*names, "loop.corp.test.", "out.corp.test.", "other"]):
            for _ in range(2):
                resolve(node, name, f"127.1.0.{number}")
        counts = {address: row["lookups"] for address, row in clients(node, "db").items()}
        self.assertEqual(counts, {f"127.1.0.{number}": 2 for number in range(len(names))})
        self.assertCountEqual(clients(node, "old"), ["127.1.0.2", "127.1.0.3", "127.1.0.4"])
        run(node, "delete", "db")
        resolve(node, "sql.corp.test.", "127.1.1.1")
        self.assertIn("127.1.1.1", clients(node, "db"))

    def test_an_alias_counts_for_its_first_targets(self):
        node = self.server()
        for number in range(4):
            self.add(node, f"s{number}", "10.0.0.1:80")
            self.add(node, f"s{number}-alias", f"s{number}.{DOMAIN}:80")
            self.add(node, "all", f"s{number}.{DOMAIN}:80")
        for number in range(17):
            self.add(node, "large", f"s0-alias.{DOMAIN}:{number + 1}")
        for name in ("all", "large"):
            resolve(node, name, "127.1.0.1")
        self.assertCountEqual([len(clients(node, f"s{number}")) for number in range(4)], [0, 1, 1, 1])
        self.assertEqual(clients(node, "s0-alias"), {})

    def test_a_deleted_service_keeps_its_names(self):
        node = self.server("--consul-domain", "consul")
        self.add(node, "db", "10.0.0.1:80", id="one", tags=["primary"])
        run(node, "delete", "db")
        names = ["db", "db.primary", "one.db", "one.db.primary", "primary.db.service.consul."]
        for number, name in enumerate(names):
            resolve(node, name, f"127.1.0.{number + 1}")
        self.assertEqual((len(clients(node, "db")), len(top(node, "missing_names"))), (len(names), len(names)))
        self.assertIn("No service named 'db' is registered now", run(node, "clients", "db").stderr.replace('"', "'"))

    def test_a_signed_denial_is_a_missing_name(self):
        key = self.directory() / "Kskydns"
        subprocess.run(
            [os.environ["REGDNS"], "keygen", "dnssec", "--out", key], check=True, capture_output=True, timeout=60
        )
        node = self.server("--dnssec-key", key)
        self.add(node, "web", "10.0.0.1:80")
        for name in ("wbe", "web"):
            self.assertEqual(resolve(node, name, "127.1.0.1", "AAAA", edns={"flags": 0x8000})["rcode"], 0)
        self.assertEqual(
            (list(top(node, "missing_names")), list(top(node, "names"))), ([f"wbe.{DOMAIN}"], [f"web.{DOMAIN}"])
        )

    def test_types_and_transports_count_together(self):
        node = self.server()
        self.add(node, "web", "10.0.0.1:80")
        for record_type, tcp in [("A", False), ("AAAA", False), ("SRV", True), (255, False), ("A", True)] * 3:
            resolve(node, "web", "127.1.0.1", record_type, tcp)
        (row,) = report(node, "web")["clients"]
        self.assertEqual((row["lookups"], row["via"], row["hides_clients"]), (15, ["dns"], False))
        self.assertGreater(row["rate_per_second"], 0)
        time.sleep(0.01)  # Times have a resolution of one millisecond.
        resolve(node, "web", "127.1.0.1")
        self.assertGreater(clients(node, "web")["127.1.0.1"]["last_seen"], row["last_seen"])

    def test_shared_addresses_and_resolvers_are_marked(self):
        node = self.server(node="n1")
        for service, endpoint in [
            ("web", "10.0.0.1:80"),
            ("a", "127.1.0.1:1"),
            ("b", "127.1.0.1:2"),
            ("dns", "127.1.0.2:53"),
        ]:
            self.add(node, service, endpoint)
        for source in ("127.1.0.1", "127.1.0.2", "127.0.0.1"):
            resolve(node, "web", source)
        resolve(node, "web", "127.1.0.3", flags=0)
        get(node, "/api/v1/services/web", "127.1.0.4", {"X-Forwarded-For": "unknown"})
        rows = clients(node, "web")
        self.assertEqual({address for address, row in rows.items() if row["shared"]}, {"127.1.0.1"})
        self.assertEqual(
            {address for address, row in rows.items() if row["hides_clients"]}, {"127.1.0.2", "127.1.0.3", "127.1.0.4"}
        )
        self.assertEqual((rows["127.1.0.1"]["services"], rows["127.0.0.1"]["node"]), (["a", "b"], "n1"))
        self.assertRegex(node.table("clients", "web"), r"127\.1\.0\.1 +a,b +dns +once +\S+Z +shared address")

    def test_external_names_are_recorded_only_on_request(self):
        upstream, blocklist = self.server("--domain", "example.com"), self.directory() / "list"
        self.add(upstream, "www", "10.1.1.1:80")
        blocklist.write_text("ads.example.net\n")
        for mode in ("services", "all"):
            node = self.server("--forward", upstream.dns, "--blocklist", blocklist, "--traffic-stats", mode)
            self.add(node, "web", "10.0.0.1:80")
            self.add(node, "alias", "www.example.com:80")
            for name in ["web", "alias", "wbe", "bank.example.org", "www.example.com.", "ads.example.net."] * 2:
                resolve(node, name, "127.1.0.1")
            external = {
                "www.example.com": "external",
                "ads.example.net": "blocked",
                f"bank.example.org.{DOMAIN}": "search_list_miss",
            }
            own = {f"web.{DOMAIN}": "own", f"alias.{DOMAIN}": "own"}
            self.assertEqual(top(node, "names"), own | (external if mode == "all" else {}))
            self.assertEqual(top(node, "missing_names"), {f"wbe.{DOMAIN}": "missing"})
            self.add(node, "wbe", "10.0.0.2:80")
            resolve(node, "wbe", "127.1.0.1")
            self.assertEqual(top(node, "missing_names"), {})

    def test_off(self):
        node = self.server("--traffic-stats", "off")
        self.add(node, "web", "10.0.0.1:80")
        resolve(node, "web", "127.1.0.1")
        result = run(node, "clients", "web")
        self.assertEqual(result.returncode, 1)
        self.assertIn("--traffic-stats off", result.stderr)
        self.assertNotIn("looked up", run(node, "delete", "web").stderr)
        self.assertIn("does not record", node.call("GET", "/ui/traffic"))

    def test_bad_parameters(self):
        node = self.server()
        for path in (
            "services/web/clients?limit=0",
            "services/web/clients?since=1h",
            "traffic?limit=x",
            "traffic?ns=red",
        ):
            self.assertEqual(node.request("GET", "/api/v1/" + path)[0], 400, path)


class Reads(ClientTest):
    def test_reads_of_one_service_count_in_every_api(self):
        node = self.server()
        self.add(node, "web", "10.0.0.1:80")
        counted = [
            "/api/v1/services/web", "/api/v1/instances?service_name=web", "/v1/health/service/web?passing",
            "/v1/catalog/service/web?dc=dc1", "/eureka/apps/WEB", "/eureka/v2/vips/web", "/api/eureka//v2/apps/WEB",
        ]  # fmt: skip
        others = [
            "/api/v1/instances",
            "/eureka/apps",
            "/ui/service?name=web",
            "/api/v1/lookup?name=web.skydns.local",
        ]
        for number, path in enumerate(counted + others):
            for _ in range(2):
                get(node, path, f"127.1.0.{number + 1}")
        get(node, counted[0], "127.1.1.1", {"X-Forwarded-For": "10.9.9.9"})
        expected = {f"127.1.0.{number + 1}": 2 for number in range(len(counted))} | {"10.9.9.9": 1}
        self.assertEqual({address: row["lookups"] for address, row in clients(node, "web").items()}, expected)

    def test_a_vip_counts_for_its_applications(self):
        node, body = self.server(), eureka_instance("PAY")
        body["instance"]["vipAddress"] = "pay-vip"
        node.call("POST", "/eureka/apps/PAY", body)
        get(node, "/eureka/vips/pay-vip", "127.1.0.1")
        self.assertEqual((list(clients(node, "PAY")), list(clients(node, "pay-vip"))), (["127.1.0.1"], []))

    def test_a_watch_counts_while_it_is_open(self):
        node = self.server()
        self.add(node, "web", "10.0.0.1:80")
        index = get(node, "/v1/health/service/web", "127.1.0.1").getheader("X-Consul-Index")
        paths = {
            "127.1.0.1": f"/v1/health/service/web?index={index}&wait=5m",
            "127.1.0.2": "/api/v1/events?service_name=web",
        }
        watches = [begin_get(node, path, source) for source, path in paths.items()]

        def watching():
            return {address: row["watching"] for address, row in clients(node, "web").items()}

        wait_for(lambda: watching() == dict.fromkeys(paths, True), "both watches are listed")
        seen = min(row["last_seen"] for row in clients(node, "web").values())
        for watch in watches:
            watch.close()
        wait_for(lambda: watching() == dict.fromkeys(paths, False), "both watches have ended")
        self.assertGreaterEqual(min(row["last_seen"] for row in clients(node, "web").values())[:21], seen[:21])

    def test_drain_and_delete_mention_clients(self):
        node = self.server()
        self.add(node, "web", "10.0.0.1:80", id="i1")
        self.add(node, "shop", "127.1.0.1:80")
        self.assertNotIn("looked up", run(node, "drain", "web").stderr)
        self.assertEqual(run(node, "undrain", "web").returncode, 0)
        result = run(node, "clients", "web", "--output", "table")
        self.assertEqual((result.returncode, result.stdout), (0, ""))
        self.assertIn("No lookup of web was seen since", result.stderr)
        resolve(node, "web", "127.1.0.1")
        self.assertNotIn("looked up", run(node, "drain", "web/i1").stderr)
        for name in ("drain", "delete"):
            result = run(node, name, "web")
            self.assertEqual(result.returncode, 0)
            self.assertIn("web was recently looked up by 127.1.0.1 (shop)", result.stderr)
        # Clients that still ask for a deleted service are listed, and so is `regdns get`.
        resolve(node, "web", "127.1.0.2")
        run(node, "get", "web")
        self.assertCountEqual(
            [row["address"] for row in output(node, "clients", "web")["clients"]],
            ["127.0.0.1", "127.1.0.1", "127.1.0.2"],
        )


class Tenants(ClientTest):
    def test_each_sees_its_own_lookups(self):
        operator_file = self.directory() / "operator"
        operator_file.write_text("an-operator-token-of-more-than-32-bytes")
        operator = {"Authorization": "Bearer " + operator_file.read_text()}
        domains = ["--namespace-domain", "red=red.test", "--namespace-domain", "blue=blue.test"]
        node, token = self.tenants(*domains, "--operator-token-file", operator_file, "--traffic-stats", "all")
        red, blue, scoped = token("red"), token("blue"), token("red", "--service", "shop", "--subject", "shop-ci")
        for headers in (red, blue):
            self.add(node, "web", "10.0.0.1:80", headers)
        self.add(node, "shop", "127.1.0.1:80", red)
        self.add(node, "secret", "127.1.0.1:80", blue)
        for name in ("web.red.test.", "typo.red.test.", "example.com.red.test.", "example.com."):
            resolve(node, name, "127.1.0.1")
        resolve(node, "web.blue.test.", "127.1.0.2")
        get(node, "/api/v1/services/web", "127.1.0.3", scoped)
        get(node, "/api/v1/services/web", "127.1.0.4")
        get(node, f"/api/eureka/{scoped['Authorization'].split()[1]}/v2/apps/SHOP", "127.1.0.5")
        self.assertEqual(list(clients(node, "shop", red)), ["127.1.0.5"])

        for headers in (red, scoped, operator | {"X-Regdns-Namespace": "red"}):
            rows = {
                address: (row["services"], row.get("subject")) for address, row in clients(node, "web", headers).items()
            }
            self.assertEqual(rows, {"127.1.0.1": (["shop"], None), "127.1.0.3": ([], "shop-ci")})
        self.assertEqual(list(clients(node, "web", blue)), ["127.1.0.2"])
        for headers, query in ((red, ""), (scoped, ""), (operator, "?ns=red")):
            self.assertEqual(list(top(node, "names", headers, query)), ["web.red.test"])
            self.assertEqual(
                list(top(node, "missing_names", headers, query)), [] if headers == scoped else ["typo.red.test"]
            )
            cookie = {"Cookie": "regdns_token=" + headers["Authorization"].split()[1]}
            for path, credentials in (("/api/v1/traffic", headers), ("/ui/traffic", cookie)):
                self.assertNotRegex(
                    str(node.call("GET", path + query, headers=credentials)),
                    r"secret|blue|127\.1\.0\.2|example\.com[.'<]",
                )
        self.assertCountEqual(
            top(node, "names", operator), ["web.red.test", "web.blue.test", "example.com", "example.com.red.test"]
        )
        self.assertEqual(node.request("GET", "/api/v1/traffic")[0], 401)
