"""What the token of `shop` writes stays out of the service `pay`, even if it was written while `pay` was absent."""

import json
import urllib.parse

from memory.ballast import start_store
from servers import ServerTest, wait_for
from test_scopes import FORM, SKY, ScopeTest, b64, eureka, instance

PAY, SHOP = "10.0.0.1", "10.6.0.1"
UNSCOPED = "without a scope"


def at(service, instance_id, address, **fields):
    return instance(service, instance_id, endpoint={"type": "tcp", "value": f"{address}:80"}, **fields)


class OwnershipTest(ServerTest):
    flags = ()
    regdns, token, connect, ok = ScopeTest.regdns, ScopeTest.token, ScopeTest.connect, ScopeTest.ok

    def setUp(self):
        self.files = self.directory()
        self.secret = self.files / "jwt.secret"
        self.secret.write_text("0123456789abcdef" * 4)
        self.auth = ("--auth", "jwt", "--jwt-secret-file", self.secret, "--etcd", "127.0.0.1:0")
        self.node = self.server(*self.auth, *self.flags, persistent=not self.flags)
        self.full, self.pay, self.shop = self.token(), self.token("--service", "pay"), self.token("--service", "shop")

    def send(self, token, method, path, body=None, headers=None):
        """Closes its connection, because some tests send thousands of requests."""
        with self.connect(token, method, path, body, {"Connection": "close", **(headers or {})}) as response:
            return response.status, response.read().decode()

    def v2(self, token, path, address=None, method="PUT", **fields):
        form = urllib.parse.urlencode({"value": json.dumps({"host": address}), **fields} if address else fields)
        return self.send(token, method, f"/v2/keys{SKY}/{path}", form, FORM)[0]

    def put(self, path, address, **fields):
        return {"key": b64(f"{SKY}/{path}"), "value": b64(json.dumps({"host": address})), **fields}

    def resolves(self, name, *addresses):
        wait_for(lambda: sorted(self.node.addresses(name)) == sorted(addresses), f"{name} returns {addresses}", 5)

    def register(self, token, app, address, vip):
        document = eureka(app, ipAddr=address, hostName=address, vipAddress=vip)
        return self.send(token, "POST", f"/eureka/apps/{app}", document)[0]

    def vip_holders(self, vip, path):
        applications = self.ok(self.full, "GET", path)["applications"]["application"]
        instances = [each for application in applications for each in application["instance"]]
        return sorted(each["app"] for each in instances if vip in each["vipAddress"].split(","))


class Keys(OwnershipTest):
    def test_no_way_of_writing_a_key_joins_another_service(self):
        self.assertEqual(self.v2(self.shop, "pay/shop/x1", "10.6.0.1"), 201)
        self.assertEqual(self.v2(self.shop, "pay/eu/shop", "10.6.0.2", "POST"), 201)
        self.ok(self.shop, "POST", "/v3/kv/put", self.put("pay/p1/shop/x1", "10.6.0.3"))
        txn = {"success": [{"request_txn": {"success": [{"request_put": self.put("v1/pay/shop/x1", "10.6.0.4")}]}}]}
        self.ok(self.shop, "POST", "/v3/kv/txn", txn)
        self.ok(self.shop, "POST", "/api/v1/import", {"key": f"{SKY}/pay/shop/x2", "value": '{"host":"10.6.0.5"}'})
        self.resolves("pay", "10.6.0.1", "10.6.0.2", "10.6.0.3", "10.6.0.5")
        self.ok(self.pay, "POST", "/api/v1/instances", at("pay", "p1", PAY, tags=["v1"]))
        for name in ("pay", "p1.pay", "pay.v1", "*.pay"):
            self.resolves(name, PAY)
        self.resolves("shop.pay", "10.6.0.1", "10.6.0.5")
        self.assertEqual(self.v2(self.shop, "pay/shop/x1", "10.6.0.6"), 200)
        self.assertEqual(self.v2(self.shop, "pay/shop/x3", "10.6.0.7"), 403)
        why = self.ok(self.full, "GET", "/api/v1/lookup?name=pay.skydns.local")["why"]
        self.assertIn("a scoped token wrote this key", json.dumps(why))

    def test_the_last_writer_decides(self):
        failing = {"compare": [{"key": b64(f"{SKY}/pay/shop/x1"), "target": "VERSION", "version": 0}]}
        for number in (1, 2, 3):
            self.v2(self.shop, f"pay/shop/x{number}", f"10.6.0.{number}")
        self.ok(self.pay, "POST", "/api/v1/instances", at("pay", "p1", PAY))
        operations = [{"request_put": self.put("pay/shop/x1", "10.6.0.1")}]
        self.ok(self.full, "POST", "/v3/kv/txn", {**failing, "success": operations})
        self.assertEqual(self.v2(self.full, "pay/shop/x1", refresh="true", ttl=600), 200)
        self.resolves("pay", PAY)
        self.ok(self.full, "POST", "/v3/kv/txn", {**failing, "failure": operations})
        self.ok(self.full, "POST", "/v3/kv/put", self.put("pay/shop/x2", "10.6.0.2"))
        self.v2(self.full, "pay/shop/x3", "10.6.0.3")
        self.resolves("pay", PAY, "10.6.0.1", "10.6.0.2", "10.6.0.3")
        self.v2(self.shop, "pay/shop/x3", "10.6.0.3")
        self.resolves("pay", PAY, "10.6.0.1", "10.6.0.2")

    def test_targetstrip_stays_within_the_scope(self):
        for path, host, strip, status in (
            ("pay/shop/x1", SHOP, 1, 201),
            ("pay/shop/x2", SHOP, 2, 403),
            ("shop/x3", SHOP, 2, 403),
            ("pay/shop/x4", "a.b.shop.test", 2, 201),
            ("shop", "a.b.shop.test", 1, 403),
        ):
            self.assertEqual(self.v2(self.shop, path, value=json.dumps({"host": host, "targetstrip": strip})), status)

    def test_a_short_key_does_not_block_its_neighbors(self):
        self.assertEqual(self.v2(self.full, "east/db", "10.0.0.9"), 201)
        self.assertEqual(self.v2(self.shop, "east/shop/x1", SHOP), 201)
        self.assertEqual(self.v2(self.shop, "east/shop/x1", "10.6.0.2"), 200)
        self.ok(self.shop, "POST", "/v3/kv/put", self.put("east/db/shop/x1", SHOP))
        self.resolves("shop.east", "10.6.0.2")
        self.resolves("db.east", "10.0.0.9")

    def test_a_directory_expires_without_the_keys_of_other_services(self):
        self.assertEqual(self.v2(self.shop, "shop", dir="true", ttl=600), 201)
        for number in range(40):
            self.v2(self.shop, f"shop/x{number}", f"10.6.0.{number}")
        self.assertEqual(self.v2(self.pay, "shop/pay/x1", PAY), 201)
        self.assertEqual(self.v2(self.shop, "shop", dir="true", ttl=1, prevExist="true"), 200)

        def remaining():
            node = self.ok(self.full, "GET", f"/v2/keys{SKY}/shop")["node"]
            return node.get("expiration"), [child["key"] for child in node["nodes"]]

        wait_for(lambda: remaining() == (None, [f"{SKY}/shop/pay"]), "only the directory of pay remains")
        self.resolves("pay.shop", PAY)

    def test_a_backup_has_what_outlives_a_scoped_directory(self):
        self.assertEqual(self.v2(self.shop, "shop", dir="true", ttl=600), 201)
        self.assertEqual(self.v2(self.shop, "shop/x1", SHOP), 201)
        self.assertEqual(self.v2(self.pay, "shop/pay/x1", PAY), 201)
        self.assertEqual(self.v2(self.pay, "shop/eu/pay", dir="true"), 201)
        self.assertEqual(self.regdns("backup", self.files / "backup", token=self.full).returncode, 0)
        self.assertEqual(self.v2(self.pay, "shop/pay/x1", method="DELETE"), 200)
        nodes = (self.node, self.server(*self.auth))
        for self.node in nodes:
            self.assertEqual(self.regdns("restore", self.files / "backup", token=self.full).returncode, 0)
            self.resolves("pay.shop", PAY)
            self.ok(self.full, "GET", f"/v2/keys{SKY}/shop/eu/pay")
        self.resolves("x1.shop")

    def test_an_imported_directory_expires_without_the_keys_of_other_services(self):
        self.assertEqual(self.v2(self.shop, "shop", dir="true", ttl=600), 201)
        self.assertEqual(self.v2(self.shop, "shop/x1", SHOP), 201)
        self.assertEqual(self.v2(self.pay, "shop/pay/x1", PAY), 201)
        lines = [json.loads(line) for line in self.regdns("export", token=self.full).stdout.splitlines()]
        lines = [{**line, "ttl": 1} if "directory" in line else line for line in lines]
        (self.files / "export").write_text("\n".join(map(json.dumps, lines)))
        nodes = (self.node, self.server(*self.auth))
        for self.node in nodes:
            self.assertEqual(self.regdns("import", self.files / "export", token=self.full).returncode, 0)
            self.resolves("x1.shop")
            self.resolves("pay.shop", PAY)

    def test_the_services_of_an_imported_directory_are_validated(self):
        for size, status in ((8_193, 400), (8_192, 201)):
            services = json.dumps(["s" * (size - 4)])
            self.assertEqual(self.v2(self.full, f"d{size}", dir="true", ttl=600, scoped_services=services), status)
        for fields in ({"dir": "true", "scoped_services": "shop"}, {"value": "v", "scoped_services": '["shop"]'}):
            self.assertEqual(self.v2(self.full, "other", ttl=600, **fields), 400)

    def test_an_imported_directory_does_not_update_a_key(self):
        self.assertEqual(self.v2(self.full, "pay/x1", PAY), 201)
        self.assertEqual(self.v2(self.full, "pay/x1", dir="true", prevExist="true", scoped_services='["shop"]'), 400)
        self.resolves("pay", PAY)

    def test_watchers_see_the_keys_of_a_shared_directory_expire(self):
        self.assertEqual(self.v2(self.shop, "shop", dir="true", ttl=600), 201)
        keys = [f"shop/x{number}" for number in range(40)]
        for key in keys:
            self.v2(self.shop, key, SHOP)
        self.v2(self.pay, "shop/pay/x1", PAY)
        nodes, streams = [self.node, *([self.server(*self.auth, *self.flags)] if self.flags else [])], []
        for self.node in nodes:
            streams.append(self.connect(self.full, "GET", f"/v2/keys{SKY}/shop?wait=true&recursive=true&stream=true"))
        self.assertEqual(self.v2(self.shop, "shop", dir="true", ttl=1, prevExist="true"), 200)
        for stream in streams:
            events = [json.loads(stream.readline()) for _ in range(1 + len(keys))][1:]
            seen = sorted((event["action"], event["node"]["key"]) for event in events)
            self.assertEqual(seen, sorted(("expire", f"{SKY}/{key}") for key in keys))

    def test_scoped_levels_is_rejected_where_it_has_no_effect(self):
        lines = [{"key": key, "value": "v"} for key in ("/app/a", "/consul/kv/a")] + [{"instance": at("a", "a1", PAY)}]
        for line in ({**line, "scoped_levels": 1} for line in lines):
            status, text = self.send(self.full, "POST", "/api/v1/import", line)
            self.assertEqual((status, "scoped_levels" in text), (400, True), text)
            text = self.send(self.full, "POST", "/api/v1/restore", {"operations": [{"put": json.dumps(line)}]})[1]
            self.assertRegex(text, "failed.*scoped_levels")

    def test_an_empty_directory_belongs_to_its_service(self):
        self.assertEqual(self.v2(self.pay, "shop/pay", dir="true"), 201)
        self.assertEqual(self.v2(self.shop, "shop/pay", ttl=1, prevExist="true"), 403)
        self.assertEqual(self.v2(self.shop, "shop?recursive=true", method="DELETE"), 403)


class KeysInEtcd(Keys):
    def setUp(self):
        self.flags = start_store(self, "etcd")
        super().setUp()


class Durability(OwnershipTest):
    def setUp(self):
        super().setUp()
        self.v2(self.shop, "pay/shop/x1", SHOP)
        self.ok(self.pay, "POST", "/api/v1/instances", at("pay", "p1", PAY))

    def assert_confined(self):
        self.resolves("shop.pay", SHOP)
        self.resolves("pay", PAY)

    def test_a_key_stays_confined_after_a_restart(self):
        self.node.kill()
        self.node.start()
        self.assert_confined()

    def test_a_key_stays_confined_after_a_restore_or_an_import(self):
        for command in ("backup", "export"):
            self.assertEqual(self.regdns(command, self.files / command, token=self.full).returncode, 0)
        for command, file in (("restore", "backup"), ("import", "export")):
            self.node = self.server(*self.auth)
            result = self.regdns(command, self.files / file, token=self.full)
            self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
            self.assert_confined()

    def test_an_empty_lease_stays_with_its_grantee_after_a_restart(self):
        grantees = (self.pay, self.full)
        leases = [self.ok(token, "POST", "/v3/lease/grant", {"TTL": 600})["ID"] for token in grantees]
        self.node.stop()
        self.node.start()
        for token, lease in zip(grantees, leases, strict=True):
            self.assertEqual(self.send(self.shop, "POST", "/v3/lease/revoke", {"ID": lease})[0], 403)
            self.ok(token, "POST", "/v3/lease/revoke", {"ID": lease})

    def test_a_key_is_confined_on_every_node(self):
        first, second = self.cluster(2, *self.auth)
        self.node = first
        self.v2(self.shop, "pay/shop/x1", SHOP)
        self.node = second
        self.ok(self.pay, "POST", "/api/v1/instances", at("pay", "p1", PAY))
        for self.node in (first, second):
            self.assert_confined()


class FullServer(OwnershipTest):
    flags = ("--memory-limit", "64MiB")

    def test_keys_without_records_can_be_written_again(self):
        """Keys from before an upgrade have no records, like those that were written without a scope."""
        padding, count = json.dumps({"host": SHOP, "pad": "x" * 2000}), 0
        while self.v2(self.full, f"east/shop/x{count}", value=padding) == 201:
            count += 1
        self.assertGreater(count, 100)
        self.assertEqual({self.v2(self.shop, f"east/shop/x{number}", value=padding) for number in range(100)}, {200})
        self.assertEqual(self.node.metric("regdns_etcd_confined_keys"), 100)


class Others(OwnershipTest):
    def test_a_drain_belongs_to_the_service_that_had_the_id(self):
        for drainer in (self.full, self.pay):
            self.ok(self.pay, "POST", "/api/v1/instances", at("pay", "p1", PAY))
            self.ok(drainer, "PUT", "/api/v1/instances/p1/drain")
            self.ok(self.pay, "DELETE", "/api/v1/instances/p1")
            self.ok(self.shop, "POST", "/api/v1/instances", at("shop", "p1", SHOP))
            for method in ("DELETE", "PUT"):
                status, text = self.send(self.shop, method, "/api/v1/instances/p1/drain")
                self.assertEqual(status, 403)
                self.assertIn("--service 'pay'", text)
            self.ok(self.shop, "DELETE", "/api/v1/instances/p1")
            self.ok(self.pay, "POST", "/api/v1/instances", at("pay", "p1", PAY))
            self.resolves("pay")
            self.ok(self.pay, "DELETE", "/api/v1/instances/p1/drain")
            self.resolves("pay", PAY)

    def test_a_token_ends_the_drain_of_its_absent_instance(self):
        self.ok(self.pay, "POST", "/api/v1/instances", at("pay", "p1", PAY))
        self.ok(self.pay, "PUT", "/api/v1/instances/p1/drain")
        self.ok(self.pay, "DELETE", "/api/v1/instances/p1")
        self.assertEqual(self.send(self.shop, "DELETE", "/api/v1/instances/p1/drain")[0], 403)
        self.ok(self.pay, "DELETE", "/api/v1/instances/p1/drain")
        self.ok(self.pay, "POST", "/api/v1/instances", at("pay", "p1", PAY))
        self.resolves("pay", PAY)

    def test_a_registration_uses_the_indexes_instead_of_a_scan(self):
        for number in range(100):
            self.ok(self.full, "POST", "/api/v1/instances", at("pay", f"p{number}", PAY))
        for number in range(5):
            node = {"Node": f"n{number}", "Address": SHOP, "Service": {"Service": "shop"}}
            self.ok(self.shop, "PUT", "/v1/catalog/register", node)
            self.assertEqual(self.register(self.shop, "SHOP", SHOP, f"shop{number}.corp"), 204)
        self.assertEqual([self.node.metric(f"regdns_{api}_index_builds_total") for api in ("consul", "eureka")], [1, 1])

    def test_an_empty_lease_belongs_to_its_grantee(self):
        for grantee, request in ((self.pay, {}), (self.full, {}), (self.pay, {"ID": 77})):
            lease = self.ok(grantee, "POST", "/v3/lease/grant", {"TTL": 600, **request})["ID"]
            for path, body in (("kv/put", self.put("shop/x1", SHOP, lease=lease)), ("lease/revoke", {"ID": lease})):
                status, text = self.send(self.shop, "POST", f"/v3/{path}", body)
                self.assertEqual(status, 403)
                self.assertIn(UNSCOPED, text)
            line = {"key": f"{SKY}/shop/x1", "value": "{}", "ttl": 600, "lease_id": lease}
            self.ok(self.shop, "POST", "/api/v1/import", line)
            self.assertNotIn("keys", self.ok(self.full, "POST", "/v3/lease/timetolive", {"ID": lease, "keys": True}))
            self.ok(grantee, "POST", "/v3/kv/put", self.put("pay/x1", PAY, lease=lease))
        lease = self.ok(self.pay, "POST", "/v3/lease/grant", {"TTL": 600})["ID"]
        self.ok(self.token("--service", "p*", "shop"), "POST", "/v3/lease/revoke", {"ID": lease})

    def test_a_vip_address_returns_to_its_service(self):
        for vip, owner in (("pay", self.pay), ("pay.corp", self.pay), ("billing", self.full)):
            with self.subTest(vip=vip):
                self.assertEqual(self.register(owner, "PAY", PAY, vip), 204)
                self.assertEqual(self.register(self.shop, "SHOP", SHOP, vip), 403)
                self.ok(owner, "DELETE", "/eureka/apps/PAY/e1")
                self.assertEqual(self.register(self.shop, "SHOP", SHOP, f"shop.corp,{vip}"), 204)
                self.assertEqual(self.register(owner, "PAY", PAY, vip), 204)
                self.assertEqual(self.vip_holders(vip, f"/eureka/vips/{vip}"), ["PAY"])
                wait_for(lambda vip=vip: self.vip_holders(vip, "/eureka/apps") == ["PAY"], "the list is corrected")
                self.assertEqual(self.vip_holders("shop.corp", "/eureka/vips/shop.corp"), ["SHOP"])
                self.assertEqual(self.register(self.shop, "SHOP", SHOP, vip), 403)

    def test_a_vip_address_returns_to_a_service_of_another_api(self):
        self.assertEqual(self.register(self.shop, "SHOP", SHOP, "pay"), 204)
        self.ok(self.pay, "POST", "/api/v1/instances", at("pay", "p1", PAY))
        wait_for(lambda: self.vip_holders("pay", "/eureka/apps") == ["PAY"], "the list is corrected")

    def test_the_operator_can_share_a_vip_address(self):
        self.assertEqual(self.register(self.shop, "SHOP", SHOP, "shared"), 204)
        for app, address in (("SHOP", SHOP), ("PAY", PAY)):
            self.assertEqual(self.register(self.full, app, address, "shared"), 204)
        self.assertEqual(self.vip_holders("shared", "/eureka/vips/shared"), ["PAY", "SHOP"])


class OthersInRedis(OwnershipTest):
    def setUp(self):
        self.flags = start_store(self, "redis")
        super().setUp()

    test_a_drain_belongs_to_the_service_that_had_the_id = Others.test_a_drain_belongs_to_the_service_that_had_the_id
    test_a_vip_address_returns_to_its_service = Others.test_a_vip_address_returns_to_its_service

    def test_a_lease_id_gets_the_error_of_the_store(self):
        self.ok(self.pay, "POST", "/api/v1/instances", at("pay", "p1", PAY, lease=60))
        for lease in (1, 2):
            status, text = self.send(self.shop, "POST", "/v3/kv/put", self.put("shop/x1", SHOP, lease=lease))
            self.assertEqual((status, "does not support etcd keys" in text), (400, True), text)
