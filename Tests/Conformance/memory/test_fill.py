"""Fills a server through every API in a cgroup of 256 MiB, from which the server derives its own memory limit.

$WORKLOADS restricts the tests to some workloads, such as `eureka,etcd-v2`.
"""

import http.client
import os
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor

from cgroups import MIB, CappedTest, process_mib
from servers import DOMAIN, wait_for
from traffic import Bystander, Upstream, query_all
from workloads import KEY_FILE, KEY_NAME, LISTINGS, TIMEOUT_SECONDS, WORKLOADS

CAP = 256 * MIB
ENTRY_BYTES = "regdns_registry_entry_bytes"
DNSSEC_OK = 0x8000
SELECTED = [w for w in WORKLOADS if w.name in os.environ.get("WORKLOADS", w.name).split(",")]
# Filling the registry with small entries takes about 100,000 writes, so only some kinds do that alone by default.
SMALL_ALONE = os.environ.get("WORKLOADS", "instances,nomad,etcd-v3").split(",")


class Filler:
    """Writes and deletes the small or the large items of a workload, and remembers which exist."""

    def __init__(self, workload, is_large):
        self.workload, self.name = (workload, f"{'large' if is_large else 'small'} {workload.name}")
        self.padding = "x" * workload.large_bytes if is_large else ""
        self.batch_size = max(1, 500_000 // workload.large_bytes) if is_large else 500 // workload.entries
        self.next = 1_000_000 * is_large
        self.stored = {}  # The response to the write of each item.

    def write(self, server):
        """Writes a batch of new items. Returns False if the registry is full; any other error fails the test."""
        numbers = range(self.next, self.next + self.batch_size)
        self.next += self.batch_size
        responses = self.workload.send(server, [self.workload.put(n, self.padding) for n in numbers])
        full_status, full_text = self.workload.full
        for n, (status, body) in zip(numbers, responses, strict=True):
            if 200 <= status < 300:
                self.stored[n] = body
            elif status != full_status or full_text not in body:
                raise AssertionError(f"{self.name}: write {n} got {status}: {body[:400]}")
        return all(n in self.stored for n in numbers)

    def delete(self, server, step=1):
        """Deletes every `step`th item."""
        numbers = list(self.stored)[::step]
        for start in range(0, len(numbers), self.batch_size):
            requests = [self.workload.delete(n, self.stored.pop(n)) for n in numbers[start : start + self.batch_size]]
            for status, body in self.workload.send(server, requests):
                if not 200 <= status < 300:
                    raise AssertionError(f"{self.name}: a delete got {status}: {body[:400]}")

    def dns_names(self):
        return list(dict.fromkeys(map(self.workload.dns_name, self.stored))) if self.workload.dns_name else []


def fillers():
    return [Filler(w, is_large) for w in SELECTED for is_large in (True, False) if w.large_bytes or not is_large]


def fill(server, remaining):
    """Lets the fillers take turns until each has been rejected."""
    while remaining := [filler for filler in remaining if filler.write(server)]:
        if server.process.poll() is not None:
            raise AssertionError("the server has exited")


def read_listing(server, port, path, body):
    """Returns the status and the start of the body, after reading all of it."""
    connection = http.client.HTTPConnection(getattr(server, port), timeout=TIMEOUT_SECONDS)
    try:
        connection.request("POST" if body else "GET", path, body)
        response = connection.getresponse()
        start = response.read(8192)
        while response.read(MIB):
            pass
        return (response.status, f"{response.getheader('X-Regdns-Error', '')} {start.decode(errors='replace')}")
    finally:
        connection.close()


class FillTest(CappedTest):
    def start(self, *flags, persistent=False):
        upstream, keys = Upstream(), self.directory() / "tsig.key"
        self.addCleanup(upstream.stop)
        keys.write_text(KEY_FILE)
        flags += ("--etcd", "127.0.0.1:0", "--forward", upstream.address, "--lease-max", "1h", "--node", "capped")
        flags += ("--tsig-key-file", keys, "--update-policy", f"{KEY_NAME}={DOMAIN}")
        self.capped = self.capped_server(CAP, *flags, persistent=persistent)
        self.addCleanup(lambda cgroup=self.capped.cgroup: self.assertEqual(cgroup.oom_kills, 0, "out of memory"))
        self.bystander = Bystander(self.capped)
        self.addCleanup(self.bystander.stop)
        return self.capped

    def read_everything(self, writers):
        """Lists the registry through every API from four clients, and fills the DNS caches."""
        server = self.capped
        with ThreadPoolExecutor(4) as pool:
            results = list(pool.map(lambda listing: read_listing(server, *listing), LISTINGS))
        for (_, path, _), (status, text) in zip(LISTINGS, results, strict=True):
            is_clear = status in (400, 413, 429, 503) and re.search("request (less|fewer)|memory", text)
            self.assertTrue(status in (200, 404) or is_clear, f"{path} returned {status}: {text[:400]}")
        for writer in writers:
            # Instances whose checks have not passed do not resolve.
            expected = {0, 3} if writer.workload.name == "checks" else {0}
            for record_type, flags in (("A", DNSSEC_OK), ("SRV", 0)):
                self.assertLessEqual(query_all(server, writer.dns_names(), record_type, flags), expected, writer.name)

    def forward_many_names(self):
        self.assertEqual(query_all(self.capped, [f"name{n}.example.net" for n in range(10_000)], "TXT"), {0})

    def report(self, what):
        entries, peak = (self.capped.metric(ENTRY_BYTES) / MIB, process_mib(self.capped, "VmHWM"))
        print(f"\nmeasured: {what}: entries {entries:.0f} MiB, peak resident memory {peak} MiB", flush=True)

    def assert_undisturbed(self):
        self.bystander.stop()
        self.assertEqual(self.bystander.failures[:3], [])
        self.assertGreater(self.bystander.rounds, 0)

    def check_all_apis(self, *flags, persistent=False):
        server, writers = self.start(*flags, persistent=persistent), fillers()
        fill(server, writers)
        self.assertGreater(server.metric(ENTRY_BYTES), CAP / 16)
        for _ in range(2):
            for writer in writers:
                writer.delete(server, step=2)
            fill(server, writers)
        self.forward_many_names()
        self.read_everything(writers)
        self.report(" ".join(self._testMethodName.split("_")[1:]))
        self.assert_undisturbed()
        return server, writers

    def check_deletes_make_room(self, writers):
        for writer in writers:
            writer.delete(self.capped)
        for writer in writers:
            self.assertTrue(writer.write(self.capped), writer.name)

    def test_all_apis_in_memory(self):
        _, writers = self.check_all_apis()
        self.check_deletes_make_room(writers)

    def test_all_apis_with_a_data_directory(self):
        server, writers = self.check_all_apis(persistent=True)
        server.stop()
        server.start()
        self.read_everything(writers)
        self.report("after a restart")
        # Each delete of an instance, a definition or an etcd v2 key fails unless it was loaded.
        self.check_deletes_make_room(writers)

    def test_all_apis_with_dnssec_and_transfers(self):
        key = self.directory() / "zone"
        command = [os.environ["REGDNS"], "keygen", "dnssec", DOMAIN, "--out", key]
        subprocess.run(command, check=True, capture_output=True, timeout=60)
        server, _ = self.check_all_apis("--dnssec-key", key, "--transfer", "127.0.0.1/32")
        wait_for(lambda: server.query(DOMAIN, "AXFR", tcp=True, timeout=60)["an"], "the zone can be transferred")
        self.report("after a zone transfer")

    def test_each_api_alone(self):
        """Some entries need more memory than others of their size, so each kind gets the whole registry."""
        server = self.start()
        self.forward_many_names()
        for writer in fillers():
            if not (writer.padding or writer.workload.name in SMALL_ALONE):
                continue
            fill(server, [writer])
            count = len(writer.stored)
            self.assertGreater(count, 0, writer.name)
            self.read_everything([writer])
            self.report(f"{count} {writer.name}")
            writer.delete(server)
        self.assert_undisturbed()
