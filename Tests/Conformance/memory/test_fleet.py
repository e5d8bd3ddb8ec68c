"""The Nomad services that 239c959 held in a container of 128 MiB still fit its default memory limit."""

import fleet
from ballast import UNLIMITED, free_port, is_listening, not_ready_reasons
from cgroups import process_mib
from servers import Server, ServerTest, wait_for
from workloads import http_exchange, pieces

LIMIT_MIB = 115
LIMIT = ("--memory-limit", f"{LIMIT_MIB}MiB")
GOSSIP = ("--gossip", "127.0.0.1:0", "--gossip-profile", "local")
CAPACITY = 9_424  # The number of instances that 239c959 accepted.
DEPLOYMENT = 50
SECONDS = 90


class FleetTest(ServerTest):
    def register(self, server, numbers, tags=fleet.tags):
        for batch in pieces(numbers, DEPLOYMENT):
            for status, body in http_exchange(server.http, [fleet.nomad_registration(n, tags) for n in batch]):
                self.assertEqual(status, 200, f"after {batch[0]} of {CAPACITY} instances: {body}")

    def assert_serves_the_fleet(self, server):
        self.assertEqual(not_ready_reasons(server), "")
        for numbers in pieces(range(CAPACITY), fleet.INSTANCES_PER_SERVICE):
            service = fleet.service(numbers[0])
            for name in (service, f"{service}.prod", f"{service}.traefik-enable-true"):
                self.assertCountEqual(server.addresses(name), map(fleet.address, numbers), name)
        self.assertEqual(len(server.call("GET", f"/v1/health/service/{fleet.service(0)}")), fleet.INSTANCES_PER_SERVICE)
        peak = process_mib(server, "VmHWM")
        print(f"\nmeasured: {CAPACITY} Nomad instances: peak resident memory {peak} MiB", flush=True)
        self.assertLessEqual(peak, LIMIT_MIB)

    def test_a_server_accepts_the_fleet_and_loads_it_after_a_restart(self):
        server = self.server(*LIMIT, persistent=True)
        self.register(server, range(CAPACITY))
        self.assert_serves_the_fleet(server)
        server.stop()
        self.assert_serves_the_fleet(server.start())

    def test_loading_many_tags_takes_little_more_memory_than_holding_them(self):
        server = self.server("--memory-limit", "768MiB", persistent=True)
        # The DNS view loads 10,000 instances or more on several threads.
        for numbers in (range(5_000), range(5_000, 10_500)):
            self.register(server, numbers, fleet.many_tags)
            server.stop()
            self.assertEqual(len(server.start().addresses(f"{fleet.service(numbers[-1])}.k59-v")), 20)
            self.assertLess(process_mib(server, "VmHWM"), 1.3 * process_mib(server, "VmRSS"))

    def test_a_replaced_node_becomes_ready_and_accepts_a_deployment(self):
        # This node stands for those that have not been upgraded yet, so it has no limit.
        old = self.server(*GOSSIP, *UNLIMITED, node="old")
        self.register(old, range(CAPACITY - DEPLOYMENT))
        new, port = Server(self.directory(), *GOSSIP, *LIMIT, "--node", "new", "--join", old.gossip), free_port()
        self.addCleanup(new.kill)
        new.http = f"127.0.0.1:{port}"
        new.launch("--http", new.http, "--data-dir", new.directory / "data")
        wait_for(lambda: is_listening(port), "the new node listens", SECONDS)

        def is_ready():
            reasons = not_ready_reasons(new)
            self.assertNotIn("does not fit", reasons)
            return not reasons

        wait_for(is_ready, "the new node is ready", SECONDS)
        self.register(new.wait_until_ready(), range(CAPACITY - DEPLOYMENT, CAPACITY))
        self.assert_serves_the_fleet(new)
