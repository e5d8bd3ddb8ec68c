"""Compares the registry's estimate of its memory with the growth of the process, for each kind of entry.

$WORKLOADS restricts the test to some workloads, such as `eureka,etcd-v2`.
"""

import json
import os
import re
from pathlib import Path
from urllib.parse import quote

from servers import DOMAIN, ServerTest
from workloads import KEY_FILE, KEY_NAME, WORKLOADS, Workload, address, instance

ESTIMATE = "regdns_memory_registry_bytes"
# The test writes until the estimate has grown by this much, which is far more than the process varies by itself.
GROWTH_BYTES = int(os.environ.get("GROWTH_MIB", 16)) << 20
# The memory plan reserves a tenth of the limit for the allocator, and the change history has its own share.
MAX_RATIO = 1.25


def native(name, fields):
    def put(n, _):
        return "POST", "/api/v1/instances", json.dumps({**instance("h", n, ""), "lease": 3600, **fields(n)})

    return Workload(name, "http", put, None, 0)


def deep_key(n, _):
    value = quote(json.dumps({"host": address(n), "priority": 3}))
    return "PUT", f"/v2/keys/skydns/local/skydns/s{n}/a/b/c/d/e/f/g/h", f"value={value}"


SHAPES = [
    *WORKLOADS,
    native("own-services", lambda n: {"service_name": f"a-service-of-its-own-{n}"}),
    native("shared-tags", lambda n: {"service_name": f"s{n % 20}", "tags": [f"t{tag}" for tag in range(8)]}),
    native("own-tags", lambda n: {"tags": [f"t{tag}-{n}" for tag in range(8)]}),
    native("own-mapped-tags", lambda n: {"tags": [f"Key{tag}={n}" for tag in range(8)]}),
    native("own-long-tags", lambda n: {"tags": [f"r{n}.rule{tag}=Host(`{'w' * 60}`)" for tag in range(8)]}),
    native("shared-mapped-tags", lambda n: {"service_name": f"s{n % 20}", "tags": [f"K={tag}" for tag in range(8)]}),
    native("mapped-ids", lambda n: {"instance_id": f"N:{n}", "service_name": "s", "tags": list("abcdefgh")}),
    native("long-ids", lambda n: {"instance_id": f"N:{n:090}", "service_name": "s", "tags": list("abcdefgh")}),
    native("mapped-services", lambda n: {"service_name": f"S.{n % 20}", "tags": [f"t{tag}-{n}" for tag in range(8)]}),
    native("probes", lambda n: {"checks": [{"type": "http", "host": "127.0.0.1", "port": 1, "interval": "24h"}]}),
    Workload("deep-keys", "etcd", deep_key, None, 0),
]


def heap_bytes(server):
    return int(re.search(r"^RssAnon:\s+(\d+)", Path(f"/proc/{server.process.pid}/status").read_text(), re.M)[1]) << 10


def registry_heap_bytes(server):
    """Omits what the memory plan gives a share of its own."""
    separate = ("regdns_registry_feed_bytes", "regdns_history_bytes", "regdns_history_queue_bytes")
    return heap_bytes(server) - sum(map(server.metric, separate))


class EstimateTest(ServerTest):
    def ratio(self, workload):
        """Returns the growth of the process divided by the growth of the estimate."""
        keys = self.directory() / "keys"
        keys.write_text(KEY_FILE)
        flags = ("--etcd", "127.0.0.1:0", "--log-level", "error")
        flags += ("--tsig-key-file", keys, "--update-policy", f"{KEY_NAME}={DOMAIN}")
        server, count = self.server("--memory-limit", "256MiB", *flags), 0

        def grow(target):
            nonlocal count
            while server.metric(ESTIMATE) < target:
                for status, body in workload.send(server, [workload.put(n, "") for n in range(count, count + 200)]):
                    self.assertLess(status, 300, body)
                count += 200
            return registry_heap_bytes(server), server.metric(ESTIMATE)

        before = grow(GROWTH_BYTES // 4)
        after = grow(before[1] + GROWTH_BYTES)
        server.kill()
        return (after[0] - before[0]) / (after[1] - before[1])

    def test_no_kind_of_entry_takes_much_more_than_its_estimate(self):
        ratios = {}
        for workload in SHAPES:
            if workload.name in os.environ.get("WORKLOADS", workload.name).split(","):
                ratios[workload.name] = round(self.ratio(workload), 2)
                print(f"measured: {workload.name} take {ratios[workload.name]} times their estimate", flush=True)
        self.assertEqual({name: ratio for name, ratio in ratios.items() if ratio > MAX_RATIO}, {})
