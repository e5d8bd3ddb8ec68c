"""Nodes that miss a key rotation, and passphrases on machines with wrong clocks."""

import base64
import os
import subprocess
import time

from nodes import NodesTest
from servers import enter_private_network, wait_for

YEARS = 10 * 365 * 86_400


def setUpModule():
    enter_private_network()


class RotationTest(NodesTest):
    def key_file(self, byte):
        path = self.directory() / "key"
        path.write_bytes(base64.b64encode(bytes([byte]) * 32))
        return path

    def test_a_node_that_missed_a_rotation_is_named_and_waits_for_the_key(self):
        first, key = self.node(1, "--gossip-key-file", self.key_file(1)).start(), self.key_file(1)
        absent = self.node(2, "--gossip-key-file", key, "--join", first.gossip).start()
        absent.stop()
        wait_for(lambda: first.alive() == ["n1"], "n2 has left")
        files = "--old", self.key_file(1), "--new", self.key_file(2)
        command = [os.environ["REGDNS"], "keys", "rotate", *files, "--server", f"http://{first.http}"]
        result = subprocess.run(command, capture_output=True, text=True, check=True, timeout=60)
        self.assertIn("n2: absent", result.stderr)

        absent.launch()
        wait_for(lambda: "uses another gossip key" in absent.readiness()[1], "n2 reports the rejection")
        self.assertEqual((first.readiness()[0], absent.readiness()[0]), (200, 503))
        key.write_bytes(self.key_file(2).read_bytes())
        absent.reload()
        self.expect_replication(first, absent.wait_until_ready())
        self.assertNotIn("absent_members", first.call("GET", "/api/v1/cluster/keys"))

    def test_the_operator_can_overrule_a_rejected_key(self):
        plain = self.node(1).start()
        held = self.node(2, "--gossip-key-file", self.key_file(1), "--join", plain.gossip).launch()
        wait_for(lambda: "uses another gossip key" in held.readiness()[1], "n2 reports the rejection")
        held.table("members", "--declare-complete")
        self.assertEqual(held.wait_until_ready().alive(), ["n2"])


class PassphraseTest(NodesTest):
    def member(self, number, *seeds, clock=0):
        path = self.directory() / "passphrase"
        path.write_text("a whole sentence\n")
        joins = [word for seed in seeds for word in ("--join", seed.gossip)]
        return self.node(number, "--passphrase-file", path, *joins).shift_clock(clock)

    def check_wrong_clock_at_boot(self, offset):
        first = self.member(1).start()
        epoch = first.epoch()
        late = self.member(2, first, clock=offset).launch()
        wait_for(lambda: "gossip rejected" in late.log(), "the first dial has failed", 60)
        self.expect_replication(first, late.shift_clock(0).wait_until_ready())
        self.assertEqual((first.epoch(), late.epoch()), (epoch, epoch))

    def test_a_node_boots_in_1970(self):
        self.check_wrong_clock_at_boot(60 - int(time.time()))

    def test_a_node_boots_in_the_future(self):
        self.check_wrong_clock_at_boot(YEARS)

    def test_a_new_node_finds_a_cluster_whose_clocks_were_ahead(self):
        first = self.member(1, clock=YEARS).start()
        second = self.member(2, first, clock=YEARS).start()
        epoch = first.epoch()
        for node in (first, second):
            # After a rollback, the node has no other way to find the epoch.
            wait_for((node.directory / "data/gossip-epoch").exists, "the shared epoch is saved")
            node.shift_clock(0)
        late = self.member(3, first).start()
        self.expect_replication(first, second, late)
        self.assertEqual(late.epoch(), epoch)
