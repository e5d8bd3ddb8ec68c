"""A scoped token can store as much as an unscoped one, although the server records what it wrote."""

from fillers import HOST_KEY, REGION_KEY, ROUNDING, SCOPE, FillTest, address, application, key
from memory.ballast import start_store
from servers import wait_for

RECORDS = "regdns_etcd_confined_keys"


class Capacity(FillTest):
    def test_as_many_keys_fit(self):
        count = self.client(self.server(*self.small)).fill(HOST_KEY)
        node = self.server(*self.small)
        scoped = self.client(node, *SCOPE).fill(HOST_KEY)
        self.assertAlmostEqual(scoped, count, delta=ROUNDING)
        self.assertEqual(node.metric(RECORDS), scoped)

    def test_as_many_applications_fit_and_none_needs_a_scan(self):
        count = self.client(self.server(*self.small)).fill(application) - ROUNDING
        node = self.server(*self.small)
        client = self.client(node, *SCOPE)
        for n in range(count):
            self.assertEqual(client.send(*application(n)), 204, f"{n} of {count}: {client.body}")
            if n % 50 == 0:
                self.assertEqual(node.metric("regdns_eureka_index_overflows_total"), 0)
        self.assertEqual(node.metric("regdns_eureka_vip_claims"), count)

    def test_the_keys_of_a_full_server_can_be_replaced(self):
        node = self.server(*self.small)
        client = self.client(node, *SCOPE)
        count = client.fill(REGION_KEY, first=10_000)
        for n in range(1_000):
            self.assertEqual(client.send("DELETE", REGION_KEY(10_000 + n)[1]), 200)
            if n >= ROUNDING:
                self.assertEqual(client.send(*REGION_KEY(20_000 + n)), 201, client.body)
        self.assertEqual(client.send("DELETE", "/v2/keys/skydns/local/skydns/east/web?recursive=true"), 200)
        wait_for(lambda: node.metric(RECORDS) < 1_000, "the records of the deleted keys make room")
        self.assertGreaterEqual(client.fill(REGION_KEY, first=30_000), count - ROUNDING)

    def test_the_records_of_deleted_keys_leave_an_external_store(self):
        store = start_store(self, "etcd")
        nodes = [self.server(*self.small, *store, node=name) for name in ("a", "b")]
        client = self.client(nodes[0], *SCOPE)
        for n in range(1_500):
            self.assertEqual(client.send(*REGION_KEY(n)), 201, client.body)
        self.assertEqual(client.send(*HOST_KEY(1)), 201)
        self.assertEqual(nodes[0].metric(RECORDS), 1_501)
        self.assertEqual(client.send("DELETE", "/v2/keys/skydns/local/skydns/east/web?recursive=true"), 200)
        for node in nodes:
            wait_for(lambda node=node: node.metric(RECORDS) < 1_000, "the excess is removed")
        self.assertEqual(self.client(nodes[0]).send(*key("host1/e{}")(2)), 201)
        self.assertEqual(nodes[0].addresses("host1"), [address(2)])

    def test_unused_vip_addresses_make_room(self):
        node = self.server(*self.small)
        client = self.client(node, *SCOPE)
        for n in range(300):
            self.assertEqual(client.send(*application(1, ",".join(f"v{n}-{each}" for each in range(8)))), 204)
        self.assertEqual(node.metric("regdns_eureka_vip_claims"), 2_400)
        self.client(node).add_ballast(node, 0.8)
        wait_for(lambda: node.metric("regdns_eureka_vip_claims") < 1_000, "the oldest claims are removed")
        self.assertGreater(node.metric("regdns_eureka_vip_claims"), 8)
