"""The recovery of more leases than fit in one etcd transaction."""

import json
import re
import time
import urllib.request

import stores
from servers import enter_private_network, wait_for
from stores import HOSTS, dropping


def setUpModule():
    enter_private_network()


class EtcdTest(stores.Etcd):
    store_flags = ("--max-request-bytes=100000",)

    def stored(self):
        return json.loads(self.etcdctl("get", "--prefix", "--write-out=json", "/skydns/local/")).get("kvs", [])

    def renew_all(self):
        for lease in {key["lease"] for key in self.stored()}:
            body = json.dumps({"ID": str(lease)}).encode()
            with urllib.request.urlopen("http://127.0.0.1:2379/v3/lease/keepalive", body, timeout=20) as response:
                response.read()

    def register_many(self, count, **fields):
        """Returns how many keys the instances have."""
        self.register("first", "10.0.0.1")
        for number in range(count):
            self.nodes[0].register("web", f"10.0.0.1:{number + 1}", ttl=15, **fields)
            if number % 20 == 19:
                self.renew_all()
        keys = len(self.stored())
        self.assertGreaterEqual(keys, count)
        return keys

    def lose(self, count, **fields):
        """Lets instances expire in an outage, and returns how many keys they had."""
        keys = self.register_many(count, **fields)
        with dropping(*HOSTS):
            wait_for(lambda: not self.stored(), "the leases have ended", 40)
        return keys

    def is_synced(self):
        return self.nodes[0].metric("regdns_store_stale_seconds") == 0

    def test_leases_share_transactions(self):
        keys = self.lose(100, tags=["a"])
        wait_for(self.is_synced, "the recovery has ended")
        self.assertEqual(len(self.stored()), keys)
        self.assertLessEqual(len({key["mod_revision"] for key in self.stored()}), 10)

    def test_leases_that_are_too_large_together_are_restored_separately(self):
        keys = self.lose(20, tags=[f"tag{number}" for number in range(64)])
        wait_for(self.is_synced, "the recovery has ended")
        self.assertEqual(len(self.stored()), keys)

    def test_an_interrupted_restore_continues_at_the_next_start(self):
        node = self.nodes[0]
        self.nodes[1].kill()
        keys = self.register_many(400)
        node.stop()
        wait_for(lambda: not self.stored(), "the leases have ended", 40)
        stores.relaunch(node)
        wait_for(self.stored, "the recovery has begun")
        node.stop()
        wait_for(lambda: not self.stored(), "the restored leases have ended", 40)
        node.start()
        self.assertEqual(len(self.stored()), keys)

    def test_restored_leases_outlast_a_slow_recovery(self):
        self.nodes[1].kill()
        keys = self.lose(400)
        wait_for(self.stored, "the recovery has begun")
        self.finish_slowly(keys)

    def test_restored_leases_outlast_the_second_attempt(self):
        self.nodes[1].kill()
        keys = self.lose(400)
        wait_for(lambda: len(self.stored()) > 64, "the recovery has begun")
        with self.hung_store():
            time.sleep(4)
        restored = len(self.stored())
        wait_for(lambda: len(self.stored()) > restored + 32 or self.is_synced(), "the second attempt has begun")
        self.finish_slowly(keys)

    def test_a_recovery_reports_its_progress(self):
        node = self.nodes[0]
        self.nodes[1].kill()
        self.lose(40)
        progress = r"restoring the leases after an outage of the store \(\d+ of 4\d done\)"
        while not self.is_synced():
            # etcd runs only for moments, so that the recovery cannot pass unseen.
            time.sleep(0.002)
            with self.hung_store():
                if re.search(progress, str(node.call("GET", "/api/v1/status"))):
                    response = node.request("PUT", "/api/v1/instances/first/heartbeat")
                    self.assertRegex(str(response), "503.*restoring the leases")
                    wait_for(lambda: re.search(progress, node.log()), "the node logs its progress", 3)
                    return
        self.fail("the status showed no progress")

    def finish_slowly(self, keys):
        deadline = time.monotonic() + 17
        while time.monotonic() < deadline:
            # Each stall is shorter than the timeout of a call.
            with self.hung_store():
                time.sleep(1)
                if self.is_synced():
                    break
            time.sleep(0.02)
        wait_for(self.is_synced, "the recovery has ended")
        self.assertEqual(len(self.stored()), keys)
