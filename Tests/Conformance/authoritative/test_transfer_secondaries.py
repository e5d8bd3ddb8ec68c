"""Knot, NSD and BIND mirror the registry, with TSIG."""

import random
import signal
import subprocess

from resolver.support import unused_port
from secondaries import KEY, TransferTest, is_after, is_incremental, soa, transfer
from servers import DOMAIN, wait_for
from validators import put

INCREMENTAL, FALLBACK = (f'regdns_transfers_total{{type="{kind}"}}' for kind in ("ixfr", "fallback"))


class SecondaryTest(TransferTest):
    def flags(self, secondaries):
        notify = [word for secondary in secondaries for word in ("--notify", f"mirror@{secondary.address}")]
        return [*self.key_flags(), "--transfer", "mirror", *notify]

    def change(self, server, generator, instances):
        """Registers or removes an instance, or replaces a SkyDNS record."""
        choice, number = generator.random(), generator.randrange(1, 250)
        if choice < 0.3 and instances:
            server.request("DELETE", f"/api/v1/instances/{instances.pop(generator.randrange(len(instances)))}")
        elif choice < 0.7:
            host = f"10.0.0.{number}" if choice < 0.6 else f"[fd00::{number}]"
            instances.append(server.register(f"s{generator.randrange(40)}", f"{host}:{8000 + number}", ttl=600))
        else:
            value = generator.choice([{"host": f"10.1.0.{number}"}, {"host": "x.example"}, {"text": f"t{number}"}])
            put(server, f"k{number % 20}.keys.{DOMAIN}", ttl=generator.choice([30, 300]), **value)

    def test_random_changes_and_a_restart(self):
        secondaries, generator, instances = self.secondaries(), random.Random(30), []
        server = self.server(*self.flags(secondaries), "--etcd", "127.0.0.1:0", persistent=True)
        for secondary in secondaries:
            secondary.start(server.dns)
        for life in range(2):
            for secondary in secondaries:
                secondary.wait_until_equal(server)
            fallbacks = server.metric(FALLBACK)
            for _ in range(2):
                for _ in range(250):
                    self.change(server, generator, instances)
                for secondary in secondaries:
                    secondary.wait_until_equal(server)
            self.assertGreaterEqual(server.metric(INCREMENTAL), 6)
            self.assertEqual((server.metric(FALLBACK), server.metric("regdns_transfers_aborted_total")), (fallbacks, 0))
            if life == 0:
                server.kill()
                server.start("--dns", server.dns)
        self.assertGreater(len(secondaries[0].records()), 300)

    def test_a_restart_without_data_continues_after_the_secondaries(self):
        secondaries = self.secondaries()
        server = self.server(*self.flags(secondaries))
        old = soa(server.dns).serial
        # An IXFR request moves the serial a day ahead of the clock.
        transfer(server.dns, serial=old + 1_400_000, key=KEY)
        server.register("before", "10.0.0.1:80", ttl=600)
        for secondary in secondaries:
            secondary.start(server.dns)
        for secondary in secondaries:
            secondary.wait_until_equal(server)
        old = soa(server.dns).serial
        server.kill()
        server.start("--dns", server.dns)
        for secondary in secondaries:
            secondary.wait_until_equal(server)
        self.assertTrue(is_after(soa(server.dns).serial, old))

    def test_failover_to_a_node_that_sends_no_notify(self):
        secondaries = self.secondaries()
        first, second = self.cluster(2, *self.key_flags(), "--transfer", "mirror", "--transfer-refresh", "2")
        # Reading the SOA after each change takes the first node's serial far ahead of the clock.
        for number in range(20):
            first.register("web", f"10.0.0.{number}:80", ttl=600)
            serial = soa(first.dns).serial
        wait_for(lambda: len(second.addresses("web")) == 20, "the nodes have converged")
        self.assertFalse(is_incremental(transfer(second.dns, serial=serial - 256, key=KEY)))
        for secondary in secondaries:
            secondary.start(first.dns, second.dns)
        for secondary in secondaries:
            wait_for(secondary.records, "the secondary has a copy")
        first.stop(signal.SIGKILL)
        second.register("after", "10.0.1.1:80", ttl=600)
        for secondary in secondaries:
            secondary.wait_until_equal(second)

    def test_failover_between_nodes_that_share_redis(self):
        port, secondary = unused_port(), self.secondaries()[0]
        options = ("--bind", "127.0.0.1", "--port", str(port), "--save", "", "--notify-keyspace-events", "Exg$")
        redis = subprocess.Popen(["redis-server", *options], cwd=self.directory(), stdout=subprocess.DEVNULL)
        self.addCleanup(redis.wait)
        self.addCleanup(redis.kill)
        store = ("--store", "redis", "--store-address", f"redis://127.0.0.1:{port}", "--transfer-refresh", "4")
        first, second = (self.server(*self.flags([secondary]), *store, "--transfer-id", n) for n in (1, 2))
        secondary.start(first.dns, second.dns)
        transfer(first.dns, serial=soa(first.dns).serial + 1_400_000, key=KEY)
        first.register("before", "10.0.0.1:80", ttl=600)
        wait_for(lambda: f"before.{DOMAIN}." in str(secondary.records()), "the secondary has the change")
        first.kill()
        second.register("after", "10.0.0.2:80", ttl=600)
        secondary.wait_until_equal(second)
