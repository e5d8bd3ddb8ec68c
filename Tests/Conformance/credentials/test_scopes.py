"""Scoped tokens in every API. The service `db` and the keys below `db/` belong to another application."""

import base64
import html
import http.client
import json
import os
import re
import subprocess
import urllib.parse
import urllib.request

from memory.ballast import start_store
from servers import Server, ServerTest, wait_for

SECRET = "s3cr3t-value"
SKY = "/skydns/local/skydns"
FORM = {"Content-Type": "application/x-www-form-urlencoded"}


def b64(text):
    return base64.b64encode(text.encode()).decode()


def prefix(key):
    return {"key": b64(key), "range_end": b64(key[:-1] + chr(ord(key[-1]) + 1))}


def instance(service, instance_id, **fields):
    endpoint = {"type": "tcp", "value": "127.0.0.1:9"}
    return {"service_name": service, "instance_id": instance_id, "endpoint": endpoint, "lease": "never", **fields}


def eureka(app, **fields):
    info = {"instanceId": "e1", "hostName": "h", "app": app, "ipAddr": "10.0.0.5", "status": "UP"}
    return {"instance": {**info, "dataCenterInfo": {"name": "MyOwn"}, "port": {"$": 80}, **fields}}


class ScopeTest(ServerTest):
    flags = ()

    def setUp(self):
        self.files = self.directory()
        self.secret = self.files / "jwt.secret"
        self.secret.write_text("0123456789abcdef" * 4)
        self.auth = ("--auth", "jwt", "--jwt-secret-file", self.secret)
        self.node = self.server(*self.auth, "--etcd", "127.0.0.1:0", *self.flags, node="n1")
        self.full = self.token()
        self.web = self.token("--service", "web*", "v1", "--key-prefix", "/app/", "/consul/kv/app/")
        self.reader = self.token("--service", "web*", "--key-prefix", "/app/", "/consul/kv/app/", "--read-only")
        probe = {"type": "http", "path": f"/?key={SECRET}", "headers": {"X-Key": SECRET}, "interval": "1h"}
        probe |= {"method": "POST", "body": SECRET}
        checks = [probe, {"id": "beat", "type": "ttl", "ttl": "1h"}]
        self.ok(self.full, "POST", "/api/v1/instances", instance("db", "db1", checks=checks, tags=["v1"]))
        self.ok(self.full, "POST", "/api/v1/instances", instance("db", "db2", tags=["v1"]))
        self.ok(self.full, "POST", "/api/v1/instances", instance("Web-Admin", "admin1"))
        self.ok(self.full, "POST", "/api/v1/instances", instance("Web.pay", "pay1"))
        probe = {"HTTP": f"http://u:{SECRET}@127.0.0.1:9/?k={SECRET}", "Header": {"X-Key": [SECRET]}, "Interval": "1h"}
        checks = [{"CheckID": "db-ttl", "TTL": "1h", "Status": "passing"}, {"CheckID": "db-http", **probe}]
        self.ok(self.full, "PUT", "/v1/agent/service/register", {"Name": "db", "ID": "db3", "Checks": checks})
        self.ok(self.full, "PUT", "/v1/agent/check/register", {"Name": "disk", "TTL": "1h", "Status": "passing"})
        service = {"Service": "db", "ID": "db4"}
        self.ok(self.full, "PUT", "/v1/catalog/register", {"Node": "ext", "Address": "10.0.0.9", "Service": service})
        self.ok(self.full, "POST", "/eureka/apps/DB", eureka("DB", vipAddress="db.vip"))
        self.ok(self.full, "PUT", "/v1/kv/db/password", SECRET)
        self.ok(self.full, "PUT", "/v2/keys/db/password", f"value={SECRET}", FORM)
        self.ok(self.full, "PUT", "/v2/keys/skydns/note", f"value={SECRET}", FORM)

    def regdns(self, *arguments, token=None):
        environment = {**os.environ, "REGDNS_TOKEN": token or "", "REGDNS_SERVER": f"http://{self.node.http}"}
        command = [os.environ["REGDNS"], *map(str, arguments)]
        return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60)

    def token(self, *scope):
        result = self.regdns("token", "--namespace", "default", "--jwt-secret-file", self.secret, *scope)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout.strip()

    def connect(self, token, method, path, body=None, headers=None, etcd=False):
        address = self.node.etcd if etcd or path.startswith("/v3/") else self.node.http
        connection = http.client.HTTPConnection(address, timeout=20)
        self.addCleanup(connection.close)
        fields = {"Authorization": f"Bearer {token}", "Cookie": f"regdns_token={token}; regdns_form=f"}
        fields |= {"Content-Type": "application/json", "Accept": "application/json", **(headers or {})}
        connection.request(method, path, body if body is None or isinstance(body, str) else json.dumps(body), fields)
        return connection.getresponse()

    def send(self, *arguments, **options):
        response = self.connect(*arguments, **options)
        return response.status, response.read().decode()

    def ok(self, token, *request, **options):
        status, text = self.send(token, *request, **options)
        self.assertLess(status, 300, f"{request}: {text}")
        return json.loads(text) if text.startswith(("{", "[")) and "\n{" not in text else text

    def state(self):
        """Everything in the namespace except the results of checks, which change by themselves."""
        lines = self.send(self.full, "GET", "/api/v1/export")[1].splitlines()
        return [re.sub(r'\\*"(Status|status|Output)\\*":\\*"[^"]*"', "", line) for line in lines]

    def assert_denied(self, token, requests, **options):
        before = self.state()
        for right, *request in requests:
            with self.subTest(request=request):
                status, text = self.send(token, *request, **options)
                self.assertEqual(status, 403, text)
                self.assertIn(right, html.unescape(text))
        self.assertEqual(self.state(), before)

    def assert_hidden(self, text):
        values = re.findall(r'"value":"([A-Za-z0-9+/]{4,}=*)"', text)
        decoded = b"".join(base64.b64decode(value + "==") for value in values if len(value) % 4 == 0)
        self.assertNotIn(SECRET, text + decoded.decode(errors="replace"))


DB, KEY, UNSCOPED = "--service 'db'", "--key-prefix", "without a scope"


class Writes(ScopeTest):
    def test_the_http_api(self):
        self.ok(self.web, "POST", "/api/v1/instances", instance("web", "w1", tags=["v1", "db"], lease=60))
        self.ok(self.web, "PUT", "/api/v1/instances/w1/heartbeat")
        self.ok(self.web, "PUT", "/api/v1/instances/w1/drain")
        self.ok(self.web, "DELETE", "/api/v1/instances/w1/drain")
        self.ok(self.web, "PUT", "/api/v1/definitions/web", {"a": 1})
        self.ok(self.web, "PUT", "/api/v1/policies/web", {"fail_open": 50})
        self.assertEqual(self.node.addresses("web"), ["127.0.0.1"])
        self.assert_denied(self.web, [
            (DB, "POST", "/api/v1/instances", instance("db", "new")),
            (DB, "POST", "/api/v1/instances", instance("web", "db1")),
            (DB, "POST", "/api/v1/instances", instance("v1", "db")),
            ("'Web-Admin'", "POST", "/api/v1/instances", instance("web-admin", "x")),
            ("'Web.pay'", "POST", "/api/v1/instances", instance("web-pay", "x")),
            (DB, "PUT", "/api/v1/instances/db2", instance("web", "db2")),
            (DB, "PUT", "/api/v1/instances/w1", instance("db", "w1")),
            (DB, "DELETE", "/api/v1/instances/db1"),
            (DB, "PUT", "/api/v1/instances/db1/heartbeat"),
            (DB, "POST", "/api/v1/heartbeats", {"ids": ["w1", "db1"]}),
            (DB, "PUT", "/api/v1/instances/db1/checks/beat", {"state": "critical"}),
            (DB, "PUT", "/api/v1/instances/db1/drain"),
            (DB, "DELETE", "/api/v1/instances/db1/drain"),
            (UNSCOPED, "PUT", "/api/v1/hosts/127.0.0.1/drain"),
            (UNSCOPED, "DELETE", "/api/v1/hosts/127.0.0.1/drain"),
            (DB, "PUT", "/api/v1/definitions/db", {"a": 1}),
            (DB, "PUT", "/api/v1/policies/db", {"fail_open": 50}),
        ])  # fmt: skip
        self.ok(self.web, "DELETE", "/api/v1/instances/w1")

    def test_a_drain_does_not_pass_to_another_service(self):
        self.ok(self.web, "POST", "/api/v1/instances", instance("web", "mail1"))
        self.ok(self.web, "PUT", "/api/v1/instances/mail1/drain")
        for service, token, addresses in (("web", self.web, []), ("mail", self.full, ["127.0.0.1"])):
            self.ok(self.web, "DELETE", "/api/v1/instances/mail1")
            self.ok(token, "POST", "/api/v1/instances", instance(service, "mail1"))
            self.assertEqual(self.node.addresses(service), addresses)

    def test_a_key_cannot_join_a_derived_name(self):
        self.ok(self.full, "POST", "/api/v1/instances", instance("東京", "tokyo1"))

        def put(path):
            return "POST", "/v3/kv/put", {"key": b64(f"{SKY}/{path}"), "value": b64('{"host":"10.6.6.6"}')}

        self.assert_denied(self.web, [
            ("'Web.pay'", *put("web-pay/web/x")),
            ("'Web.pay'", *put("WEB-PAY/eu/web/x")),
            ("another service", *put("xn--1lqs71d/web/x")),
            (DB, *put("_tcp/_db/web/x")),
        ])  # fmt: skip
        self.assert_denied(self.token("--service", "_*"), [
            (DB, *put("_tcp/_db/x")),
            (DB, *put("_tcp/_db")),
            (DB, "POST", "/api/v1/instances", instance("_db", "x", tags=["_tcp"])),
        ])  # fmt: skip
        self.ok(self.web, *put("us-east/web/x"))
        self.ok(self.web, *put("_tcp/_web/web/x"))

    def test_an_id_cannot_spell_the_tag_name_of_another_service(self):
        def put(path, **fields):
            value = json.dumps({"host": "10.6.6.6", **fields})
            return "POST", "/v3/kv/put", {"key": b64(f"{SKY}/{path}"), "value": b64(value)}

        self.assert_denied(self.web, [
            (DB, *put("v1/db")),
            (DB, *put("v1//DB/")),
            (UNSCOPED, *put("web", targetstrip=1)),
        ])  # fmt: skip
        for path in ("web/db", "eu/v1/db", "v1/other", "web2"):
            self.ok(self.web, *put(path))
        self.ok(self.web, *put("web/web", targetstrip=1))
        self.assertEqual(self.node.addresses("db.v1"), ["127.0.0.1"])

    def test_consul_services_and_nodes(self):
        register, catalog = "/v1/agent/service/register", "/v1/catalog/register"
        self.ok(self.web, "PUT", register, {"Name": "web", "Check": {"TTL": "1h"}})
        self.ok(self.web, "PUT", "/v1/agent/check/pass/service:web")
        self.ok(self.web, "PUT", "/v1/agent/service/maintenance/web?enable=true")
        self.ok(self.web, "PUT", "/v1/agent/service/maintenance/web?enable=false")
        own = {"Node": "ext", "Address": "10.0.0.9", "Service": {"Service": "web"}}
        self.ok(self.web, "PUT", catalog, own)
        self.ok(self.web, "PUT", catalog, {**own, "Node": "new"})
        self.assertEqual(len(self.ok(self.web, "GET", "/v1/catalog/service/web")), 3)
        self.assert_denied(self.web, [
            (DB, "PUT", register, {"Name": "db"}),
            (DB, "PUT", register, {"Name": "web", "ID": "db3"}),
            (DB, "PUT", register, {"Name": "web", "ID": "w2", "Check": {"CheckID": "db-http", "TTL": "1h"}}),
            (UNSCOPED, "PUT", register, {"Name": "web", "ID": "w2", "Check": {"CheckID": "disk", "TTL": "1h"}}),
            (UNSCOPED, "PUT", register, {"Name": "web", "ID": "w2", "Check": {"CheckID": "serfHealth", "TTL": "1h"}}),
            (DB, "PUT", "/v1/agent/service/deregister/db3"),
            (DB, "PUT", "/v1/agent/service/maintenance/db3?enable=true"),
            (DB, "PUT", "/v1/agent/check/register", {"Name": "x", "ServiceID": "db3", "TTL": "1h"}),
            (DB, "PUT", "/v1/agent/check/register", {"Name": "db-ttl", "ServiceID": "web", "TTL": "1h"}),
            (DB, "PUT", "/v1/agent/check/deregister/db-ttl"),
            (DB, "PUT", "/v1/agent/check/pass/db-ttl"),
            (DB, "PUT", "/v1/agent/check/fail/db-ttl"),
            (UNSCOPED, "PUT", "/v1/agent/check/fail/disk"),
            (UNSCOPED, "PUT", "/v1/agent/check/register", {"Name": "x", "TTL": "1h"}),
            (UNSCOPED, "PUT", "/v1/agent/maintenance?enable=true"),
            (UNSCOPED, "PUT", catalog, {**own, "Address": "10.6.6.6"}),
            (UNSCOPED, "PUT", catalog, {**own, "NodeMeta": {"a": "b"}}),
            (UNSCOPED, "PUT", catalog, {**own, "Check": {"Name": "x", "Status": "critical"}}),
            (DB, "PUT", catalog, {**own, "Service": {"Service": "web", "ID": "db4"}}),
            (DB, "PUT", catalog, {**own, "Check": {"Name": "x", "ServiceID": "db4", "Status": "critical"}}),
            (DB, "PUT", "/v1/catalog/deregister", {"Node": "ext", "ServiceID": "db4"}),
            (UNSCOPED, "PUT", "/v1/catalog/deregister", {"Node": "ext"}),
        ])  # fmt: skip
        self.ok(self.web, "PUT", "/v1/catalog/deregister", {"Node": "ext", "ServiceID": "web"})
        self.ok(self.web, "PUT", "/v1/agent/service/deregister/web")

    def test_consul_keys_and_sessions(self):
        theirs = self.ok(self.full, "PUT", "/v1/session/create", {"TTL": "60s"})["ID"]
        other = self.ok(self.token("--key-prefix", "/consul/kv/db/"), "PUT", "/v1/session/create")["ID"]
        own = self.ok(self.web, "PUT", "/v1/session/create", {"TTL": "60s", "LockDelay": "0s"})["ID"]
        self.assertEqual(self.ok(self.web, "PUT", f"/v1/kv/app/lock?acquire={own}", "x").strip(), "true")
        self.ok(self.web, "PUT", f"/v1/session/renew/{own}")
        self.ok(self.reader, "PUT", "/v1/txn", [{"KV": {"Verb": "get-tree", "Key": "app/"}}])
        put = {"KV": {"Verb": "set", "Key": "app/a", "Value": "eA=="}}
        self.assert_denied(self.web, [
            (KEY, "GET", "/v1/kv/db/password"),
            (KEY, "PUT", "/v1/kv/db/password", "x"),
            (KEY, "DELETE", "/v1/kv/?recurse"),
            (KEY, "PUT", "/v1/txn", [put, {"KV": {"Verb": "get", "Key": "db/password"}}]),
            (KEY, "PUT", "/v1/txn", [put, {"KV": {"Verb": "delete-tree", "Key": ""}}]),
            (UNSCOPED, "PUT", f"/v1/kv/app/b?acquire={theirs}", "x"),
            (UNSCOPED, "PUT", f"/v1/session/renew/{theirs}"),
            (UNSCOPED, "PUT", f"/v1/session/destroy/{theirs}"),
            (KEY, "PUT", f"/v1/session/destroy/{other}"),
        ])  # fmt: skip
        self.assert_denied(self.token("--service", "web"), [(KEY, "PUT", "/v1/session/create")])
        self.ok(self.web, "PUT", f"/v1/session/destroy/{own}")
        wait_for(lambda: "Session" not in self.ok(self.web, "GET", "/v1/kv/app/lock")[0], "the lock is released")
        self.ok(self.web, "DELETE", "/v1/kv/app/?recurse")

    def test_eureka(self):
        self.ok(self.web, "POST", "/eureka/apps/WEB", eureka("WEB", vipAddress="web,shop.vip"))
        self.ok(self.web, "PUT", "/eureka/apps/WEB/e1")
        self.ok(self.web, "PUT", "/eureka/apps/WEB/e1/status?value=DOWN")
        self.assert_denied(self.web, [
            (DB, "POST", "/eureka/apps/DB", eureka("DB", instanceId="e2")),
            (DB, "POST", "/eureka/apps/WEB", eureka("WEB", vipAddress="DB.vip")),
            (DB, "POST", "/eureka/apps/WEB", eureka("WEB", vipAddress="db")),
            (DB, "PUT", "/eureka/apps/DB/e1"),
            (DB, "PUT", "/eureka/apps/DB/e1/status?value=DOWN"),
            (DB, "PUT", "/eureka/apps/DB/db2/metadata?a=b"),
            (DB, "DELETE", "/eureka/apps/DB/e1"),
        ])  # fmt: skip
        self.ok(self.web, "DELETE", "/eureka/apps/WEB/e1")

    def test_etcd_v2(self):
        def value(**fields):
            return urllib.parse.urlencode({"value": json.dumps({"host": "10.0.0.6", **fields})})

        for etcd in (False, True):
            self.ok(self.web, "PUT", "/v2/keys/app/a", "value=1", FORM, etcd=etcd)
            self.ok(self.web, "POST", "/v2/keys/app/queue", "value=1", FORM, etcd=etcd)
            self.ok(self.web, "GET", "/v2/keys/app?recursive=true", etcd=etcd)
            self.ok(self.web, "PUT", f"/v2/keys{SKY}/v1/web/x1", value(), FORM, etcd=etcd)
            self.assert_denied(self.web, [
                (KEY, "GET", "/v2/keys/db/password"),
                (KEY, "GET", "/v2/keys/?recursive=true"),
                (KEY, "GET", "/v2/keys/db?wait=true&recursive=true"),
                (KEY, "PUT", "/v2/keys/db/password", "value=1", FORM),
                (DB, "PUT", f"/v2/keys{SKY}/db/x1", value(), FORM),
                (DB, "PUT", f"/v2/keys{SKY}/DB/web/x1", value(), FORM),
                (DB, "PUT", f"/v2/keys{SKY}/web/x1", value(service="db"), FORM),
                (DB, "PUT", f"/v2/keys{SKY}/web/x1", value(service="web", id="db1"), FORM),
                (UNSCOPED, "PUT", f"/v2/keys{SKY}/dns/ns/ns1", value(), FORM),
                (UNSCOPED, "PUT", f"/v2/keys{SKY}", "dir=true&ttl=1&prevExist=true", FORM),
                (DB, "DELETE", f"/v2/keys{SKY}/db?recursive=true"),
                (UNSCOPED, "DELETE", "/v2/keys/skydns?recursive=true"),
            ], etcd=etcd)  # fmt: skip
            self.ok(self.web, "DELETE", f"/v2/keys{SKY}/v1/web?recursive=true", etcd=etcd)
            self.ok(self.web, "DELETE", "/v2/keys/app?recursive=true", etcd=etcd)

    def test_etcd_v3(self):
        theirs = self.ok(self.full, "POST", "/v3/lease/grant", {"TTL": 600})["ID"]
        self.ok(self.full, "POST", "/v3/kv/put", {"key": b64("/db/leader"), "lease": theirs})
        own = self.ok(self.web, "POST", "/v3/lease/grant", {"TTL": 600})["ID"]
        put = {"key": b64(f"{SKY}/web/x1"), "value": b64('{"host":"10.0.0.6"}'), "lease": own}
        self.ok(self.web, "POST", "/v3/kv/put", put)
        self.ok(self.web, "POST", "/v3/lease/keepalive", {"ID": own})
        lock = self.ok(self.web, "POST", "/v3/lock/lock", {"name": b64("/app/lock"), "lease": own})
        self.ok(self.web, "POST", "/v3/lock/unlock", {"key": lock["key"]})
        self.assertEqual(self.node.addresses("web"), ["10.0.0.6"])
        victim = b64(f"{SKY}/db/db1")
        nested = {"success": [{"request_put": put}, {"request_txn": {"failure": [{"request_put": {"key": victim}}]}}]}
        self.assert_denied(self.web, [
            (KEY, "POST", "/v3/kv/range", {"key": b64("/db/password")}),
            (KEY, "POST", "/v3/kv/range", {"key": b64("/app/"), "range_end": b64("\0")}),
            (DB, "POST", "/v3/kv/put", {"key": victim}),
            (DB, "POST", "/v3/kv/deleterange", prefix(f"{SKY}/db/")),
            (UNSCOPED, "POST", "/v3/kv/deleterange", prefix(f"{SKY}/web")),
            (DB, "POST", "/v3/kv/txn", nested),
            (DB, "POST", "/v3/kv/txn", {"compare": [{"key": victim, "target": "VALUE", "value": b64("{")}]}),
            (UNSCOPED, "POST", "/v3/kv/range", {**prefix("/skydns/"), "sort_target": "VALUE"}),
            (KEY, "POST", "/v3/kv/put", {**put, "lease": theirs}),
            (KEY, "POST", "/v3/lease/revoke", {"ID": theirs}),
            (KEY, "POST", "/v3/lease/timetolive", {"ID": theirs, "keys": True}),
            (KEY, "POST", "/v3/lock/lock", {"name": b64("/db"), "lease": own}),
            (KEY, "POST", "/v3/lock/unlock", {"key": b64("/db/leader")}),
            (UNSCOPED, "POST", "/v3/lease/leases", {}),
            (UNSCOPED, "POST", "/v3/kv/compaction", {"revision": 1}),
        ])  # fmt: skip
        self.assertIn(KEY, self.send(self.web, "POST", "/v3/lease/keepalive", {"ID": theirs})[1])
        self.ok(self.web, "POST", "/v3/lease/revoke", {"ID": own})

    def test_a_prefix_does_not_cover_services(self):
        self.assert_denied(self.token("--key-prefix", "/"), [
            (DB, "POST", "/v3/kv/put", {"key": b64(f"{SKY}/db/x1"), "value": b64('{"host":"10.6.6.6"}')}),
            (UNSCOPED, "POST", "/v3/kv/put", {"key": b64("/skydns/local/SKYDNS/db/x1")}),
            (UNSCOPED, "POST", "/v3/kv/deleterange", prefix("/")),
        ])  # fmt: skip

    def test_the_dashboard(self):
        self.ok(self.web, "POST", "/api/v1/instances", instance("web", "w1"))
        self.assertEqual(self.send(self.web, "POST", "/ui/change", "form=f&id=w1&to=drain", FORM)[0], 303)
        self.assert_denied(self.web, [
            (DB, "POST", "/ui/change", "form=f&id=db1&to=drain", FORM),
            (DB, "POST", "/ui/register", "form=f&service=db&endpoint=10.6.6.6:80&type=tcp&status=UP", FORM),
            (KEY, "GET", "/ui/key?key=/db/password"),
            (UNSCOPED, "POST", "/ui/drain", "form=f&host=10.0.0.1", FORM),
            (UNSCOPED, "POST", "/ui/undrain", "form=f&host=10.0.0.1", FORM),
        ])  # fmt: skip

    def test_a_read_only_token(self):
        self.ok(self.web, "POST", "/api/v1/instances", instance("web", "w1", lease=600))
        requests = [
            ("POST", "/api/v1/instances", instance("web", "w2")),
            ("PUT", "/api/v1/instances/w1/heartbeat"),
            ("PUT", "/v1/kv/app/a", "x"),
            ("PUT", "/v1/txn", [{"KV": {"Verb": "delete", "Key": "app/a"}}]),
            ("PUT", "/v2/keys/app/a", "value=1", FORM),
            ("POST", "/v3/kv/put", {"key": b64("/app/a")}),
            ("POST", "/v3/lease/grant", {"TTL": 60}),
            ("POST", "/eureka/apps/WEB", eureka("WEB")),
        ]
        self.assert_denied(self.reader, [("--read-only", *request) for request in requests])

    def test_import_and_restore(self):
        self.ok(self.web, "POST", "/api/v1/instances", instance("web", "w1"))
        self.ok(self.web, "PUT", "/v1/kv/app/a", "x")
        self.ok(self.full, "PUT", "/api/v1/hosts/10.9.9.9/drain")
        whole, own = self.files / "whole", self.files / "own"
        for token, file in ((self.full, whole), (self.web, own)):
            result = self.regdns("backup", file, token=token)
            self.assertEqual(result.returncode, 0, result.stderr)
        self.assertNotIn("db", own.read_text().split("\n", 1)[1].rsplit("{", 1)[0])
        self.assertNotEqual(self.regdns("restore", own, "--prune", "--yes", token=self.full).returncode, 0)
        lines = [line for line in self.send(self.full, "GET", "/api/v1/export")[1].splitlines()[:-1]]
        foreign = [line for line in lines if '"w1"' not in line and "app/a" not in line]
        self.assert_denied(self.web, [("needs a token", "POST", "/api/v1/import", line) for line in foreign])
        for line in set(lines) - set(foreign):
            self.ok(self.web, "POST", "/api/v1/import", line)
        self.ok(self.full, "DELETE", "/api/v1/instances/db2")
        self.ok(self.full, "DELETE", "/api/v1/instances/w1")
        self.assertEqual(self.regdns("restore", own, token=self.web).returncode, 0)
        self.assertEqual(self.node.addresses("web"), ["127.0.0.1"])
        before = self.state()
        for flags in ((), ("--dry-run",)):
            result = self.regdns("restore", whole, *flags, token=self.web)
            self.assertNotEqual(result.returncode, 0)
            self.assertIn("needs a token", result.stdout + result.stderr)
        self.assertEqual(self.state(), before)

    def test_own_drains_and_directories_can_be_restored(self):
        for name, lease in (("w1", "never"), ("w2", 600)):
            self.ok(self.web, "POST", "/api/v1/instances", instance("web", name, lease=lease))
            self.ok(self.web, "PUT", f"/api/v1/instances/{name}/drain")
        self.ok(self.web, "PUT", "/v2/keys/app/empty", "dir=true", FORM)
        for command in ("backup", "export"):
            self.assertEqual(self.regdns(command, self.files / command, token=self.web).returncode, 0)
        for command, file in (("restore", "backup"), ("import", "export")):
            self.node = self.server(*self.auth, "--etcd", "127.0.0.1:0")
            result = self.regdns(command, self.files / file, token=self.web)
            self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
            self.ok(self.web, "GET", "/api/v1/instances/w1")
            self.assertEqual(self.node.addresses("web"), [])
            self.assertTrue(self.ok(self.web, "GET", "/v2/keys/app/empty")["node"]["dir"])

    def test_an_import_cannot_move_the_node_of_another_service(self):
        def line(address):
            extra = {"Node": "127.0.0.1", "NodeAddress": address, "ID": "a", "Checks": []}
            return {"instance": instance("web", "127.0.0.1:a"), "details": {"origin": "consul", "extra": extra}}

        self.assert_denied(self.web, [(UNSCOPED, "POST", "/api/v1/import", line("10.6.6.6"))])
        self.ok(self.web, "POST", "/api/v1/import", line("127.0.0.1"))


class EtcdStore(ScopeTest):
    def setUp(self):
        self.flags = start_store(self, "etcd")
        super().setUp()

    test_the_http_api = Writes.test_the_http_api
    test_consul_keys_and_sessions = Writes.test_consul_keys_and_sessions
    test_eureka = Writes.test_eureka

    def test_leases(self):
        theirs = self.ok(self.full, "POST", "/v3/lease/grant", {"TTL": 600})["ID"]
        self.ok(self.full, "POST", "/v3/kv/put", {"key": b64("/db/leader"), "lease": theirs})
        other = self.ok(self.token("--key-prefix", "/db/"), "POST", "/v3/lease/grant", {"TTL": 600})["ID"]
        own = self.ok(self.web, "POST", "/v3/lease/grant", {"TTL": 600})["ID"]
        self.ok(self.web, "POST", "/v3/kv/put", {"key": b64("/app/a"), "lease": own})
        self.assertIn('"600"', json.dumps(self.ok(self.web, "POST", "/v3/lease/keepalive", {"ID": own})))
        for lease in (theirs, other):
            self.assertIn(UNSCOPED, self.send(self.web, "POST", "/v3/lease/keepalive", {"ID": lease})[1])
            self.assert_denied(self.web, [
                (UNSCOPED, "POST", "/v3/kv/put", {"key": b64("/app/a"), "lease": lease}),
                (UNSCOPED, "POST", "/v3/lease/revoke", {"ID": lease}),
            ])  # fmt: skip

    def test_a_token_revokes_its_own_lease(self):
        for token in (self.web, self.full):
            for keys in ([], ["/app/a", f"{SKY}/web/x1"]):
                lease = self.ok(token, "POST", "/v3/lease/grant", {"TTL": 600})["ID"]
                for key in keys:
                    self.ok(token, "POST", "/v3/kv/put", {"key": b64(key), "lease": lease})
                self.ok(token, "POST", "/v3/lease/revoke", {"ID": lease})
                self.assertNotIn("kvs", self.ok(token, "POST", "/v3/kv/range", {"key": b64("/app/a")}))
                self.assertEqual(self.send(token, "POST", "/v3/lease/revoke", {"ID": lease})[0], 404)

    def test_a_revoke_deletes_no_key_of_another_scope_or_tenant(self):
        def etcd(path, **body):
            with urllib.request.urlopen(f"{self.flags[-1]}/v3/{path}", json.dumps(body).encode(), 30) as response:
                return json.load(response)

        shared = self.ok(self.web, "POST", "/v3/lease/grant", {"TTL": 600})["ID"]
        self.ok(self.full, "POST", "/v3/kv/put", {"key": b64("/db/leader"), "lease": shared})
        self.assertEqual(self.send(self.web, "POST", "/v3/lease/revoke", {"ID": shared})[0], 403)
        self.ok(self.token("--namespace", "team"), "POST", "/api/v1/instances", instance("mail", "m1", lease=600))
        pairs = etcd("kv/range", key=b64("\0"), range_end=b64("\0"))["kvs"]
        theirs = next(pair["lease"] for pair in pairs if b"mail" in base64.b64decode(pair["key"]))
        for lease in (theirs, etcd("lease/grant", TTL=600)["ID"]):
            self.assertEqual(self.send(self.full, "POST", "/v3/lease/revoke", {"ID": lease})[0], 403)
            self.assertIn("grantedTTL", etcd("lease/timetolive", ID=lease))


class Reads(ScopeTest):
    def test_no_response_has_the_credentials_of_another_service(self):
        wait_for(lambda: "refused" in self.send(self.full, "GET", "/v1/health/checks/db")[1].lower(), "a probe fails")
        paths = [
            "/api/v1/instances?status=ALL", "/api/v1/instances/db1", "/api/v1/services/db", "/v1/agent/checks",
            "/v1/health/service/db?cached", "/v1/health/state/any?index=1", "/v1/health/node/n1", "/eureka/apps",
            "/eureka/apps/DB", f"/v2/keys{SKY}/db/db1", "/v2/keys/skydns?recursive=true", "/ui/instance?id=db1",
            f"/ui/key?key={SKY}/db/db1&download=1", "/api/v1/export", "/api/v1/backup",
        ]  # fmt: skip
        for path in paths:
            with self.subTest(path=path):
                # The first response fills any cache.
                self.assertIn(SECRET, self.send(self.full, "GET", path)[1])
                status, text = self.send(self.web, "GET", path)
                self.assertEqual(status, 200, text)
                self.assert_hidden(text)
                self.assertIn(SECRET, self.send(self.full, "GET", path)[1])
        self.assert_hidden(self.send(self.web, "GET", "/eureka/apps/delta")[1])
        # These pages show the output of checks, and no token sees their definitions there.
        for path in ("/ui/instances", "/ui/changes"):
            text = self.send(self.web, "GET", path)[1]
            self.assertIn("refused", text)
            self.assert_hidden(text)
        self.assertNotIn("password", self.send(self.web, "GET", "/ui/keys?prefix=/db/")[1])
        self.assertIn(SECRET, self.send(self.token("--service", "db", "--read-only"), "GET", paths[1])[1])
        request = prefix("/skydns/")
        for path, body in (("range", request), ("txn", {"success": [{"request_range": request}]})):
            text = self.send(self.web, "POST", f"/v3/kv/{path}", body)[1]
            self.assertIn(b64(f"{SKY}/db/db1"), text)
            self.assert_hidden(text)

    def test_a_stream_outlasts_a_reload(self):
        stream = self.connect(self.web, "GET", "/api/v1/events")
        checked = self.node.metric(sample := 'regdns_tokens_total{token="checked"}')
        self.node.reload()
        wait_for(lambda: self.node.metric(sample) > checked, "the stream's token has been checked again")
        self.ok(self.full, "POST", "/api/v1/instances", instance("db", "later"))
        self.assertTrue(any(b"later" in line for line in stream))

    def test_no_stream_has_them(self):
        watch = {"create_request": {**prefix("/skydns/"), "prev_kv": True}}
        streams = [
            (self.connect(self.web, "GET", "/api/v1/events"), "db1"),
            (self.connect(self.web, "GET", "/v2/keys/skydns?wait=true&recursive=true&stream=true"), "db1"),
            (self.connect(self.web, "POST", "/v3/watch", watch), b64(f"{SKY}/db/db1")),
        ]
        self.assertIn(b"created", streams[2][0].readline())
        self.ok(self.full, "PUT", "/api/v1/instances/db1/drain")
        for response, mark in streams:
            self.assert_hidden(next(line for line in map(bytes.decode, response) if mark in line))


if os.environ.get("REGDNS_OLD"):

    class ReleasedNode(ScopeTest):
        def test_it_rejects_a_scoped_token(self):
            old = Server(self.directory(), *map(str, self.auth))
            old.launcher = ["sh", "-c", 'shift; exec "$REGDNS_OLD" "$@"', "sh"]
            self.addCleanup(old.kill)
            self.node = old.start()
            self.assertEqual(self.send(self.full, "GET", "/api/v1/services")[0], 200)
            self.assertEqual(self.send(self.web, "GET", "/api/v1/services")[0], 401)
