"""Who has a Eureka VIP address when some holders have no claim, as after an upgrade or an import."""

import json

from fillers import Client
from memory.ballast import start_store
from servers import wait_for
from test_ownership import PAY, SHOP, OwnershipTest


class ClaimTest(OwnershipTest):
    def exported(self):
        lines = [json.loads(line) for line in self.send(self.full, "GET", "/api/v1/export")[1].splitlines()]
        return {line["instance"]["service_name"]: line for line in lines if "instance" in line}

    def register_without_claim(self, app, address, vip):
        """Writes what an older node would."""
        instance = {"service_name": app, "instance_id": f"{app}:e1", "endpoint": {"type": "tcp", "value": address}}
        details = {"origin": "eureka", "extra": {"vipAddress": vip}}
        self.ok(self.full, "POST", "/api/v1/import", {"instance": {**instance, "ttl": 600}, "details": details})

    def assert_holders(self, vip, *apps):
        self.assertEqual(self.vip_holders(vip, f"/eureka/vips/{vip}"), list(apps))
        wait_for(lambda: self.vip_holders(vip, "/eureka/apps") == list(apps), f"the list has {apps} for {vip}", 5)


class UnknownHolders(ClaimTest):
    def test_a_holder_without_a_claim_takes_nothing_from_the_owner(self):
        wide = self.token("--service", "pay*")
        for vip, owner in (("pay.corp", self.pay), ("pay", self.pay), ("pay-api", wide)):
            with self.subTest(vip=vip):
                self.assertEqual(self.register(owner, "PAY", PAY, vip), 204)
                self.register_without_claim("SHOP", SHOP, vip)
                self.assert_holders(vip, "PAY", "SHOP")
                self.ok(owner, "DELETE", "/eureka/apps/PAY/e1")
                self.assertEqual(self.register(owner, "PAY", PAY, vip), 204)
                # Its next registration shows what the intruder may do. It is rejected if the address is removed first.
                self.assertIn(self.register(self.shop, "SHOP", SHOP, vip), (204, 403))
                self.assert_holders(vip, "PAY")

    def test_a_holder_without_a_claim_is_still_protected(self):
        self.register_without_claim("PAY", PAY, "pay.corp")
        self.assertEqual(self.register(self.shop, "SHOP", SHOP, "pay.corp"), 403)

    def test_a_scope_that_names_the_address_overrides_earlier_claims(self):
        wide = self.token("--service", "pay*")
        self.assertEqual(self.register(self.shop, "SHOP", SHOP, "pay.corp"), 204)
        self.ok(self.shop, "DELETE", "/eureka/apps/SHOP/e1")
        self.assertEqual(self.register(self.pay, "PAY", PAY, "pay.corp"), 204)
        self.assertEqual(self.register(wide, "PAY", PAY, "pay.corp"), 204)
        self.assertEqual(self.register(self.shop, "SHOP", SHOP, "pay.corp"), 403)
        self.assert_holders("pay.corp", "PAY")


class Files(ClaimTest):
    def test_claims_survive_an_import_or_a_restore(self):
        self.assertEqual(self.register(self.shop, "SHOP", SHOP, "pay"), 204)
        # A backup has only permanent instances.
        line = self.exported()["SHOP"]
        del line["instance"]["ttl"]
        line["instance"]["lease"] = "never"
        self.ok(self.full, "POST", "/api/v1/import", line)
        for command in ("backup", "export"):
            self.assertEqual(self.regdns(command, self.files / command, token=self.full).returncode, 0)
        for command, file in (("restore", "backup"), ("import", "export")):
            with self.subTest(command=command):
                self.node = self.server(*self.auth)
                result = self.regdns(command, self.files / file, token=self.full)
                self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
                self.assert_holders("pay", "SHOP")
                self.assertEqual(self.register(self.pay, "PAY", PAY, "pay"), 204)
                self.assert_holders("pay", "PAY")

    def test_a_file_cannot_give_a_scoped_token_a_right(self):
        self.assertEqual(self.register(self.shop, "SHOP", SHOP, "pay.corp"), 204)
        line = self.exported()["SHOP"]
        claim = {"address": "PAY.CORP", "claimant": "shop", "scope": []}
        for claims in ([{**claim, "claimant": "pay"}], [{**claim, "address": "X"}], 1):
            line["details"]["claims"] = claims
            self.assertEqual(self.send(self.full, "POST", "/api/v1/import", line)[0], 400)
        line["details"]["claims"] = [claim]
        self.ok(self.shop, "POST", "/api/v1/import", line)
        self.assertEqual(self.register(self.full, "PAY", PAY, "pay.corp"), 204)
        self.assert_holders("pay.corp", "PAY")


class FullServer(ClaimTest):
    flags = ("--memory-limit", "64MiB")

    def test_an_intruder_without_a_claim_loses_the_address_in_a_half_full_store(self):
        self.node = self.server(*self.auth, *self.flags, *start_store(self, "etcd"))
        self.register_without_claim("SHOP", SHOP, "pay")
        client = Client(self.node, self.full)
        self.addCleanup(client.connection.close)
        client.add_ballast(self.node, 0.6)
        self.assertEqual(self.register(self.pay, "PAY", PAY, "pay"), 204)
        self.assertIn(self.register(self.shop, "SHOP", SHOP, "pay"), (204, 403))
        self.assert_holders("pay", "PAY")

    def test_an_instance_without_a_claim_can_register_again(self):
        # Without scoped clients, the server writes no claims, like an older one.
        self.assertEqual(self.register(self.full, "SHOP", SHOP, "shop.corp"), 204)
        count = 0
        for size in (20_000, 1_000, 1):
            while self.send(self.full, "PUT", f"/v1/kv/{count}", "x" * size)[0] == 200:
                count += 1
        self.assertGreater(count, 100)
        self.assertEqual(self.register(self.shop, "SHOP", SHOP, "shop.corp"), 204)
        self.ok(self.shop, "DELETE", "/eureka/apps/SHOP/e1")
        self.assertEqual(self.register(self.shop, "SHOP", SHOP, "shop.corp"), 204)
        # A new address always needs its claim.
        self.ok(self.full, "DELETE", "/v1/kv/0")
        self.assertEqual(self.register(self.shop, "SHOP", SHOP, "pay"), 204)
        self.assertEqual(self.register(self.pay, "PAY", PAY, "pay"), 204)
        self.assert_holders("pay", "PAY")
