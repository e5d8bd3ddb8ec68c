"""The limits that `--memory-limit` lowers.

The limits page lists them for a limit of 230 MiB. These tests use 64 MiB, at which they are much cheaper to reach, and
reduce the documented values in proportion to the memory that remains after the reserve.
"""

import os
import struct
import subprocess

from clients import ANY_PORT, DATA, HTTP2, MIB, WINDOW_UPDATE, LimitTest
from resolver.support import record, response
from servers import wait_for

LIMIT = ("--memory-limit", "64MiB")
PROPORTION = (64 * 0.9 - 32) / (230 * 0.9 - 32)
LONG_TEXT = " ".join(["x" * 250] * 40)


class MemoryLimit(LimitTest):
    def assert_scaled(self, value, documented, lowest=0.85):
        """`lowest` allows for the overhead that counts towards a limit but that a client cannot see."""
        expected = documented * PROPORTION
        self.assertTrue(lowest * expected <= value <= 1.1 * expected, f"{value}, expected about {expected:.0f}")

    def test_responses(self):
        server, size = self.server(*LIMIT, "--etcd", ANY_PORT), 0
        for number in range(30):
            self.put_key(server, f"k{number}", "x" * 100_000)
            status, text = self.send(server.etcd, "GET", "/v2/keys/", None)
            if status != 200:
                break
            size = len(text)
        self.assertEqual(status, 413)
        self.assert_scaled(size, 8 * MIB)

    def test_handshakes(self):
        files = self.certificate()
        server = self.server(*LIMIT, "--dns-https", ANY_PORT, "--dns-tls-cert", files.cert, "--dns-tls-key", files.key)
        for _ in range(100):
            self.connect(server.fields["dns_https"])
        accepted, refused = (f'regdns_dns_https_events_total{{event="{e}"}}' for e in ("accepted", "handshake_refused"))
        wait_for(lambda: server.metric(accepted) == 100, "all connections have arrived")
        self.assert_scaled(100 - server.metric(refused), 280)

    def test_blocking_queries_and_v2_watches(self):
        for port, path, metric in (
            ("http", "/v1/kv/a?index={}", "regdns_consul_waiting"),
            ("etcd", "/v2/keys/a?wait=true", "regdns_etcd_watches"),
        ):
            server = self.server(*LIMIT, "--etcd", ANY_PORT)
            server.call("PUT", "/v1/kv/a", "1")
            index = server.call("GET", "/v1/kv/a")[0]["ModifyIndex"]
            for _ in range(7):
                client = HTTP2(self.connect(getattr(server, port)))
                for _ in range(100):
                    client.start("GET", path.format(index))
                self.assertTrue(client.synchronize())
            self.assertIn("--memory-limit", str(self.send(getattr(server, port), "GET", path.format(index), None)))
            self.assert_scaled(server.metric(metric), 4000)

    def test_v3_watches(self):
        server = self.server(*LIMIT, "--etcd", ANY_PORT)
        client = HTTP2(self.connect(server.etcd))
        stream = client.post("/etcdserverpb.Watch/Watch", "application/grpc")
        for window in (0, stream):
            client.send(WINDOW_UPDATE, 0, window, struct.pack("!I", MIB))
        # A gRPC message with a WatchCreateRequest for the key "k".
        create = b"\0\0\0\0\5\n\3\n\1k"
        for _ in range(60):
            client.send(DATA, 0, stream, create * 100)
            self.assertTrue(client.synchronize())
        wait_for(lambda: server.metric("regdns_etcd_v3_watches_over_limit_total") > 0, "watches are cancelled")
        self.assert_scaled(server.metric("regdns_etcd_v3_watches"), 36_000)

    def test_dns_caches(self):
        upstream = self.upstream(lambda query: response(query, record(query["qs"][0][0], "TXT", b"\x63" * 1000)))
        self.serve_zone((f"t{n} TXT {LONG_TEXT}\n" for n in range(130)), *LIMIT, "--forward", upstream.address)
        for number in range(130):
            self.node.query(f"t{number}.example.test", "TXT", tcp=True)
        self.assertGreater(self.node.metric("regdns_dns_answer_evictions_total"), 0)
        self.assert_scaled(self.node.metric("regdns_dns_answer_bytes"), 7 * MIB)
        for number in range(800):
            self.node.query(f"n{number}.example.com", "TXT", edns={})
        self.assertGreater(self.node.metric("regdns_forward_cache_evictions_total"), 0)
        self.assert_scaled(1000 * self.node.metric("regdns_forward_cache_entries"), 5 * MIB, lowest=0.25)

    def test_reserved_names(self):
        server = self.server(*LIMIT)
        for number in range(1100):
            server.call("DELETE", f"/api/v1/instances/{server.register(f's{number}', '10.0.0.1:80')}")
        self.assertGreater(server.metric("regdns_dns_retained_name_evictions_total"), 0)
        self.assert_scaled(server.metric("regdns_dns_retained_names"), 7200)

    def test_signature_cache(self):
        directory = self.directory()
        keygen = [os.environ["REGDNS"], "keygen", "dnssec", "example.test"]
        subprocess.run(keygen, cwd=directory, check=True, capture_output=True, timeout=60)
        key = next(directory.glob("*.key")).with_suffix("")
        self.serve_zone((f"n{number} A 192.0.2.1\n" for number in range(1100)), *LIMIT, "--dnssec-key", key)
        for cache, label, count, documented in (("stored", "n", 1100, 7200), ("synthesized", "missing", 300, 1800)):
            for number in range(count):
                self.node.query(f"{label}{number}.example.test", edns={"flags": 0x8000})
            self.assertGreater(self.node.metric(f'regdns_dnssec_cache_evictions_total{{cache="{cache}"}}'), 0)
            self.assert_scaled(self.node.metric(f'regdns_dnssec_cache_entries{{cache="{cache}"}}'), documented)

    def test_ixfr_journal(self):
        self.serve_zone([], *LIMIT)
        for version in range(16):
            self.replace_zone([f"t{version} TXT {LONG_TEXT}\n"])
        self.assertLess(self.node.metric('regdns_transfer_journal_versions{zone="example.test"}'), 15)
        self.assert_scaled(self.node.metric('regdns_transfer_journal_bytes{zone="example.test"}'), 1.8 * MIB)

    def test_eureka_lists(self):
        server = self.server(*LIMIT)

        def register(host, text):
            instance = {"hostName": host, "app": "WEB", "ipAddr": "10.0.0.1", "vipAddress": "web"}
            instance |= {"dataCenterInfo": {"name": "MyOwn"}, "metadata": {"note": text}}
            server.call("POST", "/eureka/apps/WEB", {"instance": instance})

        server.call("GET", "/eureka/apps/delta")
        for version in range(40):
            register("changing", f"{version:x<10000}")
            if server.metric("regdns_eureka_delta_dropped_total") > 0:
                break
        self.assert_scaled(version * 10_000, 0.7 * MIB, lowest=0.3)
        for number in range(40):
            register(f"h{number}", "x" * 40_000)
            size = len(server.call("GET", "/eureka/apps"))
            if server.metric("regdns_eureka_list_cache_evictions_total") > 0:
                break
        self.assert_scaled(size, 5 * MIB)
