"""Scoped tokens and the names that DNS builds from peer sites, policies and zones. Intruders are in 10.6.0.0/16."""

import base64
import json
import urllib.parse

from changes.support import run
from linked import SiteTest, add, ask, following, result, until

SKY = "/skydns/local/skydns"
WEST, INTRUDER = "10.2.0.1", "10.6.0.1"
VALUE = json.dumps({"host": INTRUDER})


def b64(text):
    return base64.b64encode(text.encode()).decode()


def instance(service, instance_id="x1", address=INTRUDER, **fields):
    endpoint = {"type": "tcp", "value": f"{address}:80"}
    return {"service_name": service, "instance_id": instance_id, "endpoint": endpoint, "lease": "never", **fields}


def register(*arguments, **fields):
    return "POST", "/api/v1/instances", instance(*arguments, **fields)


def key(path, **fields):
    return "POST", "/api/v1/import", {"key": f"{SKY}/{path}", "value": VALUE, **fields}


def failover(service):
    return "PUT", f"/api/v1/policies/{service}", {"site_failover": ["west"]}


def eureka(app):
    fields = {"instanceId": "e1", "hostName": INTRUDER, "app": app, "ipAddr": INTRUDER, "status": "UP"}
    return "POST", f"/eureka/apps/{app}", {"instance": {**fields, "dataCenterInfo": {"name": "MyOwn"}}}


class ScopedSiteTest(SiteTest):
    def setUp(self):
        self.west = self.site("west")
        flags = ("--site", "east", *following(west=[self.west]), "--consul-domain", "consul", "--etcd", "127.0.0.1:0")
        self.east, self.headers = self.tenants(*flags)
        self.tokens = {}

    def token(self, services):
        """The headers of a token for the space-separated services, or without a scope if there are none."""
        if services not in self.tokens:
            self.tokens[services] = self.headers("default", *(["--service", *services.split()] if services else []))
        return self.tokens[services]

    def send(self, services, method, path, body=None):
        headers, http = dict(self.token(services)), self.east.http
        if path.startswith("/v2/"):
            headers["Content-Type"] = "application/x-www-form-urlencoded"
        if path.startswith("/v3/"):
            self.east.http = self.east.etcd
        try:
            status, *_, text = self.east.request(method, path, body, headers)
        finally:
            self.east.http = http
        return status, str(text)

    def allow(self, services, *request):
        status, text = self.send(services, *request)
        self.assertLess(status, 300, f"{request}: {text}")

    def deny(self, services, reason, *requests):
        for request in requests:
            with self.subTest(services=services, request=request):
                status, text = self.send(services, *request)
                self.assertEqual(status, 403, text)
                self.assertIn(reason, text)

    def cli(self, services, *arguments):
        done = run(self.east, *arguments, "--token", self.token(services)["Authorization"].removeprefix("Bearer "))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def export(self, service, label=None, **fields):
        add(self.west, WEST, service, **{"instance_id": f"w-{service}", "tags": ["v1"], **fields})
        until(self.east, f"west._site.{label or service}", WEST)


class RemoteServices(ScopedSiteTest):
    def test_no_api_takes_the_name_of_a_service_in_a_copy(self):
        self.export("pay")
        shared = "belongs to another service"
        self.deny(
            "Pay PAY _pay _tcp", shared,
            register("Pay"), register("_pay", tags=["_tcp"]), eureka("PAY"), key("Pay/x1"), key("_tcp/_pay"),
            ("PUT", "/v1/agent/service/register", {"Name": "Pay"}),
            ("PUT", "/v1/catalog/register", {"Node": "n", "Address": INTRUDER, "Service": {"Service": "Pay"}}),
            ("PUT", f"/v2/keys{SKY}/Pay/x1", urllib.parse.urlencode({"value": VALUE})),
            ("POST", "/v3/kv/put", {"key": b64(f"{SKY}/Pay/x1"), "value": b64(VALUE)}),
            ("POST", "/api/v1/import", {"instance": instance("Pay")}),
            failover("Pay"),
        )  # fmt: skip
        self.deny("shop", shared, key("pay/shop/x1"), key("v1/PAY/shop/x1"))
        self.deny("v1", shared, register("v1", "pay"), key("v1/pay"))
        self.allow("", *failover("pay"))
        self.expect(self.east, "pay pay.v1 pay.service.consul.", WEST)

    def test_a_failover_policy_protects_a_name_without_a_copy(self):
        self.allow("", *failover("my.pay"))
        self.deny("my-pay _my-pay shop", "my.pay", register("my-pay"), register("_my-pay"), key("my:pay/shop/x1"))
        self.allow("My.Pay", *register("My.Pay"))

    def test_a_similar_name_does_not_stand_in_for_a_service_that_fails_over(self):
        for service, label, similar in (("pay", "pay", "pay-"), ("my.db", "my-db", "my_db")):
            self.export(service, label)
            self.allow(service, *failover(service))
            self.deny(similar, "belongs to another service", register(similar, label, tags=["v1"]), key(f"{similar}/x"))
            self.expect(self.east, f"{label} {label}.v1 {label}.service.consul.", WEST)

    def test_a_policy_under_the_dns_label_does_not_empty_a_local_service(self):
        for service, label in (("web.api", "web-api"), ("my_db", "my-db")):
            self.allow(service, *register(service, label, "10.1.0.1"))
            self.export(service, label)
            self.allow("", *failover(label))
            self.expect(self.east, label, "10.1.0.1")
            self.allow(service, "DELETE", f"/api/v1/instances/{label}")
            self.allow(service, *register(service, label, "10.1.0.1"))

    def test_an_uppercase_name_matches_in_lowercase_only_if_it_is_from_eureka(self):
        self.export("CRM")
        self.deny("crm", "belongs to another service", register("crm"), failover("crm"))
        self.allow("CRM", *register("CRM"))
        self.west.call(*eureka("CART"))
        until(self.east, "west._site.cart", INTRUDER)
        for request in (failover("cart"), register("cart", "c1"), eureka("CART")):
            self.allow("cart", *request)

    def test_a_name_from_a_eureka_mirror_matches_in_lowercase(self):
        legacy = self.server()
        legacy.call(*eureka("CART"))
        mirror = ("--catalog-eureka", f"http://{legacy.http}/eureka")
        for flags, name in ((("--site", "east", *following(west=[self.site("west", *mirror)])), "west._site.cart"),
                            (mirror, "cart")):  # fmt: skip
            (self.east, self.headers), self.tokens = self.tenants(*flags), {}
            until(self.east, name, INTRUDER)
            self.deny("Cart", "belongs to another service", register("Cart"))
            for request in (("PUT", "/api/v1/policies/cart", {}), register("cart", "c1"), eureka("CART")):
                self.allow("cart", *request)

    def test_a_service_returns_although_a_peer_site_has_gained_another_spelling(self):
        for service, other in (("pay", "Pay"), ("Orders", "orders")):
            self.allow(service, *register(service, service))
            self.export(other)
            self.allow(service, "DELETE", f"/api/v1/instances/{service}")
            self.allow(service, *failover(service))
            self.allow(service, *register(service, service, "10.1.0.1"))
            self.expect(self.east, service, "10.1.0.1")

    def test_a_similar_name_in_a_copy_does_not_take_a_label(self):
        self.export("my.db", "my-db")
        add(self.west, INTRUDER, "my-db-", instance_id="x1")
        until(self.east, "west._site.my-db-", INTRUDER)
        self.expect(self.east, "west._site.my-db", WEST)

    def test_the_owner_writes_a_service_that_only_a_peer_site_has(self):
        for services, service in (("Orders", "Orders"), ("mail*", "mail")):
            self.export(service)
            self.allow(services, *failover(service))
            self.expect(self.east, service, WEST)
            self.allow(services, *key(f"v1/{service}/x1"))
        self.allow("Orders", *register("Orders"))

    def test_a_peer_site_does_not_lock_a_token_out(self):
        self.allow("Orders", *register("Orders", "db"))
        self.export("orders")
        self.export("db", tags=["Orders"])
        self.export("pay-")
        self.west.call("POST", *key("eu/cache")[1:])
        until(self.east, "west._site.eu", INTRUDER)
        for request in (register("Orders", "db"), register("Orders", "o2"), failover("Orders"), key("eu/Orders/x1")):
            self.allow("Orders", *request)
        self.allow("pay", *register("pay"))


class GeneratedNames(ScopedSiteTest):
    PATHS = ("pay/_site/west/shop/x1", "pay/_SITE/shop/x1", "pay/_zone/a/shop/x1", "shop/_zone", "pay/_site/shop")

    def test_a_scoped_token_cannot_add_a_reserved_label(self):
        self.allow("shop", *register("shop"))
        self.deny(
            "shop _*", "the reserved label",
            *map(key, self.PATHS), key("pay/%5Fsite/shop/x1"),
            register("_site", "west", tags=["pay"]), register("shop", "_zone"), register("shop", tags=["_Site"]),
            ("PATCH", "/api/v1/instances/x1", {"tags": ["_zone"]}),
            ("PUT", "/v1/agent/service/register", {"Name": "shop", "Tags": ["_site"]}), eureka("_ZONE"),
            ("POST", f"/v2/keys{SKY}/pay/_site/west/shop", urllib.parse.urlencode({"value": VALUE})),
            ("POST", "/v3/kv/put", {"key": b64(f"{SKY}/{self.PATHS[0]}"), "value": b64(VALUE)}),
        )  # fmt: skip
        self.deny("shop", "the reserved directory", key("DNS/site/west/pay/w/shop/x1"), key("dns_/ns/shop/x1"))
        self.deny("ns dns", "the reserved name", register("ns", "n", tags=["DNS"]), register("dns", "ns"))
        self.allow("ns dns", *register("dns", "d", tags=["ns"]))

    def test_the_owner_changes_and_deletes_what_has_such_a_label(self):
        self.allow("", *register("shop", tags=["_zone"]))
        self.allow("shop", "PATCH", "/api/v1/instances/x1", {"tags": ["_zone", "v2"]})
        self.allow("", *key(self.PATHS[0]))
        self.expect(self.east, "west._site.pay", INTRUDER)
        self.allow("shop", *key(self.PATHS[0]))
        self.allow("shop", "DELETE", f"/v2/keys{SKY}/{self.PATHS[0]}")

    def test_stored_keys_of_scoped_tokens_do_not_affect_them(self):
        paths = ["pay/_site/west/shop/x1", "v1/pay/_SITE/west/x1", "pay/_site/west", "pay/_site/east/shop/x1"]
        paths += ["pay/_zone/a/shop/x1", "DNS/site/west/pay/w/shop/x1", "DNS/ns/shop/x1"]
        for path in paths:
            self.allow("", *key(path, scoped_levels=1))
        self.export("pay", instance_id="w")
        remote = "west._site.pay west._site.pay.v1 pay.service.west.consul. v1.pay.service.west.consul."
        self.expect(self.east, f"{remote} w.pay.west.site.dns", WEST)
        self.expect(self.east, "x1.shop.west._site.pay", INTRUDER)
        self.assertNotIn("shop", ask(self.east, "skydns.local.", "NS").to_text())
        self.allow("pay", *failover("pay"))
        self.expect(self.east, "pay a._zone.pay", WEST)
        for name, address in (("a", "10.1.0.1"), ("b", "10.1.0.2")):
            self.allow("pay", *register("pay", name, address, locality=f"r/{name}"))
        self.allow("", *register("alias", "alias", "a._zone.pay.skydns.local"))
        self.expect(self.east, "a._zone.pay alias", "10.1.0.1")
        self.expect(self.east, "east._site.pay", "10.1.0.1 10.1.0.2")
        self.expect(self.east, remote, WEST)
        # Without a scope, the same keys take precedence.
        for path, name in ((paths[0], "west._site.pay"), (paths[4], "a._zone.pay")):
            self.allow("", *key(path))
            self.assertEqual(result(self.east, name), INTRUDER)

    def test_a_service_that_is_named_like_a_zone_does_not_take_its_name(self):
        self.export("a", instance_id="x0")
        self.west.call("POST", *key("pay/_zone/a/x1")[1:])
        until(self.east, "west._site.a._zone.pay", INTRUDER)
        self.allow("a", *failover("a"))
        self.allow("pay", *register("pay", "p1", "10.1.0.1", locality="r/a"))
        self.expect(self.east, "a._zone.pay", "10.1.0.1")


class LetterCase(ScopedSiteTest):
    def test_a_token_backs_up_restores_and_undoes_its_policy(self):
        for services, request in (("Orders", register("Orders")), ("Bill*", register("Billing", "b1"))):
            service, backup = request[2]["service_name"], self.directory() / "backup"
            self.allow(services, *request)
            self.cli(services, "policy", service, "--max-answers", "1")
            self.cli(services, "backup", backup)
            self.allow(services, "DELETE", f"/api/v1/services/{service}")
            self.allow(services, "DELETE", f"/api/v1/policies/{service}")
            self.cli(services, "restore", backup, "--service", service)
            self.expect(self.east, service, INTRUDER)
            self.allow(services, "DELETE", f"/api/v1/policies/{service}")
            history = self.east.call("GET", "/api/v1/history?limit=1", None, self.token(services))
            self.cli(services, "undo", history["entries"][0]["id"])
            self.assertEqual(json.loads(self.cli(services, "policy", service, "--output", "json"))["max_answers"], 1)

    def test_a_policy_belongs_to_the_spelling_that_has_the_name(self):
        self.allow("pay", *register("pay", "p1"))
        self.allow("pay", *failover("pay"))
        self.deny("Pay", "another service", failover("Pay"), ("DELETE", "/api/v1/policies/Pay"))
        self.assertNotIn("policy", self.cli("Pay", "export"))
        self.allow("", *register("Pay", "p2"))
        self.deny("Pay", "another service", failover("Pay"))
        for request in (failover("pay"), register("pay", "p3")):
            self.allow("pay", *request)
        self.allow("Pay", *register("Pay", "p2"))

    def test_a_policy_does_not_lock_out_another_spelling(self):
        self.allow("Pay", *failover("Pay"))
        self.allow("pay", *register("pay"))
        self.allow("pay", "DELETE", "/api/v1/policies/pay")
