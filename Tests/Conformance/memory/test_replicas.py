"""A node whose memory limit is too low for the data of its gossip cluster, etcd or Redis."""

import json
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor

from ballast import (
    LARGE_COUNT,
    SMALL,
    UNLIMITED,
    add_ballast,
    define,
    free_port,
    is_listening,
    not_ready_reasons,
    remove_ballast,
    start_store,
)
from servers import DOMAIN, Server, ServerTest, wait_for

GOSSIP = ("--gossip", "127.0.0.1:0", "--gossip-profile", "local")
SERVFAIL, NXDOMAIN = 2, 3
SECONDS = 90


def entries(server):
    return server.metric("regdns_registry_entries")


def rcode(server, service):
    return server.query(f"{service}.{DOMAIN}")["rcode"]


class ReplicaTest(ServerTest):
    def overflow_and_recover(self, large, small):
        """`small` cannot hold what `large` accepts."""
        job = small.register("job", "10.0.0.2:80", {"type": "ttl", "ttl": "1h", "id": "alive"}, ttl=600)
        large.register("web", "10.0.0.1:80", ttl=600)
        wait_for(lambda: small.addresses("web") and large.instance(job), "both nodes have both instances", SECONDS)
        add_ballast(large)
        reason = wait_for(lambda: not_ready_reasons(small), "the small node is not ready", SECONDS)
        self.assertIn("does not fit in this node's memory", reason)
        self.assertIn("--memory-limit", reason)
        self.assertEqual(small.metric("regdns_ready"), 0)
        self.assertEqual(not_ready_reasons(large), "")

        # It serves what it has, but no longer claims that other names do not exist.
        self.assertEqual(small.addresses("web"), ["10.0.0.1"])
        wait_for(lambda: rcode(small, "unknown") == SERVFAIL, "missing names get SERVFAIL")
        for path in ("/v1/health/service/unknown", "/api/v1/instances", "/api/v1/backup", "/v2/keys/skydns/a"):
            self.assertEqual(small.request("GET", path)[0], 503, path)
        status, body = define(small, "new", 1_000)
        self.assertEqual(status, 503)
        self.assertIn("--memory-limit", json.dumps(body))
        small.call("PUT", f"/api/v1/instances/{job}/heartbeat")
        small.call("PUT", f"/api/v1/instances/{job}/checks/alive", {"state": "passing", "output": "x" * 500})
        wait_for(lambda: large.addresses("job") == ["10.0.0.2"], "its health change reaches the other node", SECONDS)
        self.assertLess(entries(small), entries(large))
        command = [os.environ["REGDNS"], "delete", f"job/{job}", "--server", small.http]
        result = subprocess.run(command, capture_output=True, text=True, timeout=SECONDS)
        self.assertEqual(result.returncode, 0, result.stderr)

        # Delete the definitions that the small node has, so that it must fetch those that it rejected.
        missing = [n for n in range(LARGE_COUNT) if small.request("GET", f"/api/v1/definitions/large{n}")[0] != 200][:3]
        remove_ballast(large, keep=missing)
        wait_for(lambda: not not_ready_reasons(small), "the small node is ready again", SECONDS)
        for n in missing:
            small.call("GET", f"/api/v1/definitions/large{n}")
        wait_for(lambda: entries(small) == entries(large), "both nodes have the same entries", SECONDS)
        wait_for(lambda: rcode(small, "unknown") == NXDOMAIN, "missing names get NXDOMAIN")

    def test_gossip(self):
        large = self.server(*GOSSIP, *UNLIMITED, node="large")
        self.overflow_and_recover(large, self.server(*GOSSIP, *SMALL, "--join", large.gossip, node="small"))

    def test_it_stays_incomplete_without_its_peers_and_after_a_restart(self):
        large = self.server(*GOSSIP, *UNLIMITED, node="large")
        small = self.server(*GOSSIP, *SMALL, "--join", large.gossip, "--join-timeout", "1s", persistent=True)
        add_ballast(large)
        wait_for(lambda: not_ready_reasons(small), "the small node is not ready", SECONDS)
        self.assertEqual(small.request("POST", "/api/v1/cluster/complete")[0], 409)
        large.stop()
        wait_for(lambda: "1 alive" in str(small.request("GET", "/healthz")), "the small node is alone", SECONDS)
        self.assertEqual(rcode(small, "unknown"), SERVFAIL)
        small.kill()
        with ThreadPoolExecutor(1) as pool:
            starting = pool.submit(small.start, "--http", small.http)
            wait_for(lambda: is_listening(int(small.http.split(":")[1])), "the small node listens", SECONDS)
            wait_for(lambda: "does not fit" in not_ready_reasons(small), "it gives the reason", SECONDS)
            self.assertEqual(small.request("GET", "/api/v1/backup")[0], 503)
            wait_for(lambda: small.request("POST", "/api/v1/cluster/complete")[0] == 200, "it is declared complete")
            self.assertEqual(rcode(starting.result(), "unknown"), NXDOMAIN)

    def test_etcd(self):
        store = start_store(self, "etcd")
        self.overflow_and_recover(*self.sharing(store))

    def test_redis(self):
        store = start_store(self, "redis")
        self.overflow_and_recover(*self.sharing(store))

    def sharing(self, store):
        return self.server(*store, *UNLIMITED, node="large"), self.server(*store, *SMALL, node="small")

    def start_when_too_small(self, large, *flags):
        """A node that starts with too much data waits, and becomes ready once enough of it has been deleted."""
        add_ballast(large)
        large.register("web", "10.0.0.1:80", ttl=600)
        count = entries(large)
        address = f"127.0.0.1:{free_port()}"
        with ThreadPoolExecutor(1) as pool:
            starting = pool.submit(self.server, *flags, *SMALL, "--http", address, node="small")
            probe = Server(self.directory())
            probe.http = address
            wait_for(lambda: is_listening(int(address.split(":")[1])), "the small node listens", SECONDS)
            wait_for(lambda: "does not fit" in not_ready_reasons(probe), "the small node gives the reason", SECONDS)
            self.assertFalse(starting.done())
            self.assertGreaterEqual(entries(large), count)
            remove_ballast(large, keep=range(3))
            self.assertEqual(starting.result().addresses("web"), ["10.0.0.1"])

    def test_joining_a_gossip_cluster(self):
        large = self.server(*GOSSIP, *UNLIMITED, node="large")
        self.start_when_too_small(large, *GOSSIP, "--join", large.gossip)

    def test_starting_with_etcd(self):
        store = start_store(self, "etcd")
        self.start_when_too_small(self.server(*store, *UNLIMITED, node="large"), *store)

    def test_starting_with_redis(self):
        store = start_store(self, "redis")
        self.start_when_too_small(self.server(*store, *UNLIMITED, node="large"), *store)
