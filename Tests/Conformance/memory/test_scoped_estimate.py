"""The estimate of an entry has room for the record of its owner, which does not count toward the memory limit."""

from credentials.fillers import HOST_KEY, REGION_KEY, SCOPE, FillTest, application, key
from test_estimate import ESTIMATE, MAX_RATIO, registry_heap_bytes


class ScopedEstimateTest(FillTest):
    def ratio(self, put):
        server = self.server(*self.auth, "--memory-limit", "256MiB")
        client, sizes = self.client(server, *SCOPE), []
        for numbers in (range(4_000), range(4_000, 20_000)):
            for n in numbers:
                self.assertLess(client.send(*put(n)), 300, client.body)
            sizes.append((registry_heap_bytes(server), server.metric(ESTIMATE)))
        server.kill()
        return round((sizes[1][0] - sizes[0][0]) / (sizes[1][1] - sizes[0][1]), 2)

    def test_no_scoped_entry_takes_much_more_than_its_estimate(self):
        shapes = {"region": REGION_KEY, "host": HOST_KEY, "service": key("east/web{}/x1"), "eureka": application}
        ratios = {name: self.ratio(put) for name, put in shapes.items()}
        print(f"measured: scoped entries take these multiples of their estimate: {ratios}", flush=True)
        self.assertEqual({name: ratio for name, ratio in ratios.items() if ratio > MAX_RATIO}, {})
