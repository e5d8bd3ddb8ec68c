"""Reports that cover several nodes."""

from changes.support import output, run
from lookups import ClientTest, clients, dnsperf, get, report, resolve, top
from servers import DOMAIN, wait_for

CALLS = {"front": ["cart", "search"], "cart": ["db", "billing"], "search": ["db"], "billing": [], "db": []}
ADDRESSES = {service: f"127.1.0.{number + 1}" for number, service in enumerate(CALLS)}


class Cluster(ClientTest):
    def test_five_services_and_a_rare_caller_among_a_million_queries(self):
        nodes = self.cluster(3)
        for service, address in ADDRESSES.items():
            self.add(nodes[0], service, f"{address}:80", id=f"{service}-1")
        for node in nodes:
            wait_for(lambda node=node: all(map(node.addresses, CALLS)), "all services resolve")
        # `Server.addresses` has asked from 127.0.0.1.
        expected = {service: {caller for caller in CALLS if service in CALLS[caller]} for service in CALLS}
        for number, (caller, services) in enumerate(CALLS.items()):
            for service in services:
                resolve(nodes[number % 3], service, ADDRESSES[caller])
                get(nodes[(number + 1) % 3], f"/v1/health/service/{service}", ADDRESSES[caller])

        queries = self.directory() / "queries"
        queries.write_text("".join(f"cart.{DOMAIN} A\nx{number}.{DOMAIN} A\n" for number in range(500_000)))
        with dnsperf(nodes[2], queries, ADDRESSES["front"]) as load:
            wait_for(lambda: nodes[2].metric("regdns_traffic_dropped_lookups_total") > 50_000, "the node is busy", 120)
            resolve(nodes[2], "db", ADDRESSES["billing"])
            resolve(nodes[2], "billing", ADDRESSES["front"])
            self.assertRegex(load.communicate(timeout=300)[0], r"Queries sent: +1000000")
        expected["db"].add("billing")
        expected["billing"].add("front")

        for node in nodes:
            for service, callers in expected.items():
                document = output(node, "clients", service)
                rows = [row for row in document["clients"] if row["address"] != "127.0.0.1"]
                self.assertCountEqual([row["services"] for row in rows], [[caller] for caller in callers], service)
                self.assertEqual(
                    ([entry["node"] for entry in document["nodes"]], document["unavailable"]), (["n1", "n2", "n3"], [])
                )
        self.assertAlmostEqual(clients(nodes[0], "cart")[ADDRESSES["front"]]["lookups"], 500_000, delta=5_000)
        self.assertEqual(next(iter(top(nodes[0], "names"))), f"cart.{DOMAIN}")

    def test_nodes_that_cannot_be_asked_are_named(self):
        first, second = self.cluster(2)
        flags = ["--gossip", "127.0.0.1:0", "--gossip-profile", "local", "--join", first.gossip]
        self.server(*flags, "--traffic-stats", "off", node="n3")
        wait_for(lambda: len(report(first, "web")["unavailable"]) == 1, "the third node has joined")
        second.kill()
        self.assertEqual([entry["node"] for entry in report(first, "web")["unavailable"]], ["n2", "n3"])
        result = run(first, "clients", "web")
        self.assertEqual(result.returncode, 0)
        self.assertIn("The lookups at n2 are not included", result.stderr)
        self.assertIn("The lookups at n3 are not included: it has --traffic-stats off", result.stderr)
        self.add(first, "web", "10.0.0.1:80")
        self.assertIn("the lookups of web at n2, n3 are unknown", run(first, "delete", "web").stderr)

    def test_the_cli_merges_the_servers_of_an_external_store(self):
        first, second = self.pair("redis")
        self.add(first, "web", "10.0.0.1:80")
        for node, source in ((first, "127.1.0.1"), (second, "127.1.0.1"), (second, "127.1.0.2")):
            resolve(node, "web", source)
        self.assertIn("name them all with --server", run(first, "clients", "web").stderr)
        both = ("--server", f"http://{second.http}")
        rows = output(first, "clients", "web", *both, *both)["clients"]
        self.assertEqual({row["address"]: row["lookups"] for row in rows}, {"127.1.0.1": 2, "127.1.0.2": 1})
        self.assertIn("127.1.0.2", run(first, "drain", "web", *both).stderr)
        second.stop()
        self.assertEqual([entry["node"] for entry in output(first, "clients", "web", *both)["unavailable"]], [both[1]])
