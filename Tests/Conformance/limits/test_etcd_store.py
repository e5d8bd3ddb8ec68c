"""The limits that apply only with `--store etcd`."""

import subprocess
import time

import dns.rcode
import dns.update
from authoritative.updates import UpdateTest, exchange, resolve
from resolver.support import unused_port
from servers import DOMAIN, freeze


class EtcdStore(UpdateTest):
    def setUp(self):
        super().setUp()
        url, peer = (f"http://127.0.0.1:{unused_port()}" for _ in range(2))
        command = ["etcd", "--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls", peer]
        command += ["--initial-advertise-peer-urls", peer, f"--initial-cluster=default={peer}"]
        self.etcd = subprocess.Popen(command, cwd=self.folder, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(self.etcd.wait, 20)
        self.addCleanup(self.etcd.kill)
        self.node = self.server(*self.flags, "--store", "etcd", "--store-address", url)

    def test_an_update_has_at_most_128_writes(self):
        """Besides its records, each update writes one entry for its name and one for its result."""
        for name, count, rcode, stored in (("fits", 126, dns.rcode.NOERROR, 126), ("over", 127, dns.rcode.SERVFAIL, 0)):
            update = dns.update.UpdateMessage(DOMAIN, keyring=self.key.key)
            update.add(name, 60, "A", *(f"10.0.0.{host}" for host in range(count)))
            self.assertEqual(exchange(self.node, update, tcp=True).rcode(), rcode)
            self.assertEqual(len(resolve(self.node, name)), stored)

    def test_a_consistent_read_waits_for_2_seconds(self):
        self.node.call("PUT", "/v1/kv/a", "1")
        self.node.call("GET", "/v1/kv/a?consistent")
        freeze(self.etcd)
        start = time.monotonic()
        self.assertEqual(self.node.request("GET", "/v1/kv/a?consistent")[0], 503)
        self.assertTrue(1.9 < time.monotonic() - start < 4.5, time.monotonic() - start)
        self.node.call("GET", "/v1/kv/a")
