"""Scoped tokens and revocations in a cluster with a node of 0.3.0, whose binary is $REGDNS_LATEST."""

import itertools
import json
import os
import unittest
from unittest import mock

from credentials.fillers import HOST_KEY, REGION_KEY, ROUNDING, SCOPE, FillTest, address, key
from memory.ballast import start_store
from servers import wait_for
from support import GOSSIP

RECORDS = "regdns_etcd_confined_keys"
WARNING = "an older node has no room"


@unittest.skipUnless(os.environ.get("REGDNS_LATEST"), "needs the binary of 3890c1c in $REGDNS_LATEST")
class ScopedUpgrade(FillTest):
    def setUp(self):
        super().setUp()
        with mock.patch.dict(os.environ, REGDNS=os.environ["REGDNS_LATEST"]):
            self.old = self.server(*self.small, *GOSSIP, persistent=True, node="old")
            self.old_client = self.client(self.old, *SCOPE)
        self.new = self.server(*self.small, *GOSSIP, "--join", self.old.gossip, persistent=True, node="new")
        wait_for(lambda: "2 alive" in str(self.new.call("GET", "/healthz")), "both have joined")

    def upgrade(self):
        self.old.stop()
        self.old.start("--node", "old", "--join", self.new.gossip)

    def write_until_warning(self, node):
        client, numbers = self.client(node, *SCOPE), itertools.count()
        wait_for(lambda: client.send(*HOST_KEY(next(numbers))) and WARNING in node.log(), "the new node warns", 30)
        return client

    def test_room_is_left_for_an_old_node_of_an_external_store(self):
        store = start_store(self, "etcd")
        with mock.patch.dict(os.environ, REGDNS=os.environ["REGDNS_LATEST"]):
            old = self.server(*self.small, *store, node="old")
        # A node shows its presence while it runs a check.
        checked = {"Name": "db", "Address": "127.0.0.1", "Check": {"TCP": old.http, "Interval": "10s"}}
        self.assertEqual(self.client(old).send("PUT", "/v1/agent/service/register", json.dumps(checked)), 200)
        new = self.server(*self.small, *store, node="new")
        self.client(new).add_ballast(new, 0.6)
        client = self.write_until_warning(new)
        records = new.metric(RECORDS)
        self.assertEqual(client.send(*REGION_KEY(1)), 201)
        self.assertEqual(new.metric(RECORDS), records)

    def test_a_full_cluster_holds_its_keys_during_and_after_an_upgrade(self):
        count = self.old_client.fill(REGION_KEY, first=10_000) - ROUNDING
        for n in range(count, count + ROUNDING):
            self.assertEqual(self.old_client.send("DELETE", REGION_KEY(10_000 + n)[1]), 200)
        wait_for(lambda: self.new.metric("regdns_registry_instances") == count, "the new node has all keys", 60)
        client = self.client(self.new, *SCOPE)
        for n in range(count):
            self.assertEqual(client.send("DELETE", REGION_KEY(10_000 + n)[1]), 200)
            self.assertEqual(client.send(*REGION_KEY(20_000 + n)), 201, client.body)
        wait_for(lambda: self.old.addresses(f"x{20_000 + count - 1}.web.east"), "the old node has the last key", 60)
        self.old.call("GET", "/readyz")
        self.upgrade()

        def confined_after_writing(numbers):
            self.assertEqual({client.send(*REGION_KEY(20_000 + n)) for n in numbers}, {200})
            return self.new.metric(RECORDS)

        wait_for(lambda: confined_after_writing([0]), "the new node has noticed the upgrade")
        self.assertEqual(confined_after_writing(range(count)), count)
        wait_for(lambda: self.old.metric(RECORDS) == count, "both nodes have all records", 60)

    def test_a_key_never_joins_a_registered_service(self):
        operator = self.client(self.new)
        operator.add_ballast(self.new, 0.6)
        self.write_until_warning(self.new)
        self.assertEqual(operator.send(*key("east/e{}")(1)), 201)
        self.assertEqual(self.client(self.new, *SCOPE).send(*REGION_KEY(2)), 201)
        self.assertEqual(self.new.addresses("east"), [address(1)])

    def test_an_old_node_is_named_and_enforces_a_revocation_after_its_upgrade(self):
        def status(node):
            return node.request("GET", "/api/v1/services", None, {"Authorization": f"Bearer {token}"})[0]

        token = self.old_client.token
        self.assertEqual(self.new.call("POST", "/api/v1/revocations", {"token": token})["older_nodes"], ["old"])
        self.assertEqual((status(self.new), status(self.old)), (401, 200))
        self.upgrade()
        wait_for(lambda: status(self.old) == 401, "the upgraded node rejects the token")
