"""A node that started empty or damaged and cannot reach its peers gives out no zone, backup or export."""

import os
import re
import signal
import subprocess

import dns.rcode
from resolver.support import unused_port
from secondaries import KEY, TransferTest, exchange, request, soa, transfer
from servers import DOMAIN, wait_for

GOSSIP = ("--gossip-profile", "local", "--join-timeout", "1s")


class IncompleteNode(TransferTest):
    def setUp(self):
        super().setUp()
        self.folder, self.peer = self.directory(), f"127.0.0.1:{unused_port()}"

    def primary(self, name, *flags):
        return self.server(*self.key_flags(), "--transfer", "mirror", *flags, persistent=True, node=name)

    def lone_node(self, *flags):
        return self.primary("lone", *GOSSIP, "--gossip", "127.0.0.1:0", "--join", self.peer, *flags)

    def cli(self, *arguments, servers, succeeds=True):
        command = [os.environ["REGDNS"], *arguments, "--server", ",".join(server.http for server in servers)]
        result = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, timeout=60)
        self.assertEqual(result.returncode == 0, succeeds, result.stderr)
        return result.stdout + result.stderr

    def is_complete(self, server):
        backup = server.request("GET", "/api/v1/backup")[0]
        rcode = exchange(server.dns, request(key=KEY), tcp=True).rcode()
        return {(200, dns.rcode.NOERROR): True, (503, dns.rcode.SERVFAIL): False}.get((backup, rcode))

    def test_backups_and_exports(self):
        lone, other = self.lone_node(), self.server()
        lone.register("web", "10.0.0.1:80", lease="never")
        other.register("db", "10.0.0.2:80", lease="never")
        self.assertEqual(lone.addresses("web"), ["10.0.0.1"])
        for command in ("backup", "export"):
            file = self.folder / command
            file.write_text("the previous file")
            self.assertIn("--allow-incomplete", self.cli(command, command, servers=[lone], succeeds=False))
            self.assertEqual(file.read_text(), "the previous file")
            self.cli(command, command, servers=[lone, other])
            self.assertIn("10.0.0.2", file.read_text())
            self.assertIn("incomplete", self.cli(command, command, "--allow-incomplete", servers=[lone]))
            self.assertIn("10.0.0.1", file.read_text())
        self.assertIn("incomplete", self.cli("restore", "backup", "--prune", "--yes", servers=[other], succeeds=False))
        self.cli("restore", "backup", servers=[other])
        self.cli("import", "export", servers=[other])
        self.assertEqual((other.addresses("web"), other.addresses("db")), (["10.0.0.1"], ["10.0.0.2"]))

    def test_it_is_incomplete_across_restarts_until_it_is_declared_complete(self):
        lone = self.lone_node()
        lone.register("web", "10.0.0.1:80", lease="never")
        lone.kill()
        self.assertIs(self.is_complete(lone.start("--node", "lone")), False)
        self.assertIn("--declare-complete", str(lone.call("GET", "/readyz")))
        self.cli("members", "--declare-complete", servers=[lone])
        wait_for(lambda: self.is_complete(lone), "the node is complete")
        lone.kill()
        lone.start("--node", "lone")
        wait_for(lambda: self.is_complete(lone), "the node is still complete")

    def test_a_damaged_node_restores_its_lost_entries_from_a_peer(self):
        # Of two diverged nodes, the one with the greater name would copy the other.
        flags = (*self.key_flags(), "--transfer", "mirror", "--join-timeout", "1s")
        damaged, healthy = self.cluster(2, *flags, persistent=True)

        def count(node):
            return len(node.call("GET", "/api/v1/services")["services"])

        for number in range(300):
            (damaged, healthy)[number % 2].register(f"s{number}", "10.0.0.1:80", lease="never", tags=["x" * 200])
        wait_for(lambda: count(damaged) == count(healthy) == 300, "both nodes have everything")
        healthy.kill()
        damaged.register("unreplicated", "10.0.0.2:80", lease="never")
        damaged.stop()
        database = damaged.directory / "data/registry.db"
        database.write_bytes(re.sub(rb"/s1[0-4][0-9]/", b"/lost/", database.read_bytes()))

        damaged.flags += ["--join", healthy.gossip]
        damaged.start("--node", "n1")
        self.assertEqual(count(damaged), 251)
        self.assertIs(self.is_complete(damaged), False)
        damaged.kill()
        self.assertIs(self.is_complete(damaged.start("--node", "n1")), False)
        healthy.start("--node", "n2", "--join", damaged.gossip)
        wait_for(lambda: count(damaged) == count(healthy) == 301, "both nodes have everything again", 60)
        wait_for(lambda: self.is_complete(damaged), "the node is complete")

    def test_seeds_that_name_only_the_node_itself(self):
        node = self.primary("only", *GOSSIP, "--gossip", self.peer, "--join", self.peer)
        wait_for(lambda: self.is_complete(node), "the node is complete")

    def test_a_secondary_keeps_its_copy_until_the_node_has_synced(self):
        secondary = self.secondaries()[0]
        notify = ("--notify", f"mirror@{secondary.address}", "--transfer-refresh", "2")
        first = self.primary("first", *GOSSIP, "--gossip", self.peer, *notify)
        first.register("web", "10.0.0.1:80", lease="never")
        address = f"127.0.0.1:{unused_port()}"
        secondary.start(first.dns, address)
        secondary.wait_until_equal(first)
        copy = secondary.records()
        first.stop()

        lone = self.lone_node("--dns", address, *notify)
        self.assertIs(self.is_complete(lone), False)
        self.assertEqual(secondary.records(), copy)

        first.start("--node", "first", "--join", lone.gossip)
        wait_for(lambda: self.is_complete(lone), "the node has synced", 60)
        first.stop()
        lone.register("db", "10.0.0.2:80", lease="never")
        secondary.wait_until_equal(lone)
        self.assertIn(f"web.{DOMAIN}.", str(secondary.records()))

    def test_a_secondary_recovers_from_a_stray_serial(self):
        secondary = self.secondaries()[0]
        flags = ("--notify", f"mirror@{secondary.address}", "--transfer-refresh", "2")
        node, stray = self.primary("node", *flags), self.primary("stray", *flags)
        node.register("web", "10.0.0.1:80", lease="never")
        secondary.start(node.dns, stray.dns)
        secondary.wait_until_equal(node)
        wait_for(lambda: node.metric("regdns_notify_pending") == 0, "the probe that follows a change is over")
        node.freeze()
        self.addCleanup(node.process.send_signal, signal.SIGCONT)
        stray.register("wrong", "10.6.6.6:80", lease="never")
        # An IXFR request moves the serial a day ahead of the clock.
        transfer(stray.dns, serial=soa(stray.dns).serial + 1_400_000, key=KEY)
        # The records may differ: unrelated servers can issue the same serial, and the IXFR then starts from it.
        wait_for(lambda: soa(secondary.address, tcp=True) == soa(stray.dns), "the secondary has the stray serial", 40)
        stray.kill()
        node.process.send_signal(signal.SIGCONT)
        secondary.wait_until_equal(node)
