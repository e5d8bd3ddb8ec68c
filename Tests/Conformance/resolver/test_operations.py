"""Forward zones, the cache flush, upstream status and loop detection, as an operator uses them."""

import json
import os
import shutil
import socket
import subprocess

import dnsraw
from servers import wait_for
from support import ResolverTest, addresses, record, response


def run(server, *arguments):
    command = [os.environ["REGDNS"], *arguments, "--server", f"http://{server.http}"]
    return subprocess.run(command, capture_output=True, text=True, timeout=30, check=False)


def upstreams(server):
    return {upstream["address"]: upstream for upstream in server.call("GET", "/api/v1/status")["upstreams"]}


class OperationsTest(ResolverTest):
    def test_flush_removes_a_name_and_the_names_below_it(self):
        upstream = self.upstream("192.0.2.1")
        server = self.server("--forward", upstream.address)
        names = ["example.com", "www.example.com", "myexample.com"]
        for name in names:
            server.query(name)
        result = run(server, "cache", "flush", "Example.COM")
        self.assertEqual(json.loads(result.stdout), {"node": server.name, "name": "example.com.", "flushed": 2})
        for name in names:
            server.query(name)
        self.assertEqual([name.rstrip(".") for name in upstream.names], names + names[:2])
        self.assertEqual(run(server, "cache", "flush", "").returncode, 2)
        for query in ("name=", "nmae=example.com", "name=a..b", "name=a&name=b"):
            self.assertEqual(server.request("DELETE", f"/api/v1/cache?{query}")[0], 400, query)
        self.assertEqual(run(server, "cache", "flush", "--output", "table").stdout, "flushed 3 cached responses\n")

    def test_forward_zones_are_reloaded_and_work_without_default_upstreams(self):
        first, second = self.upstream("192.0.2.1"), self.upstream("192.0.2.2")
        path = self.directory() / "regdns.yaml"
        path.write_text(f"forward-zone: lan={first.address}\n")
        server = self.server("--config", path)
        self.assertEqual(addresses(server.query("pc.lab.lan")), ["192.0.2.1"])
        self.assertEqual(server.query("example.com")["rcode"], 5)
        path.write_text(f"forward-zone:\n  lan: {first.address}\n  lab.lan: {second.address}\n")
        server.reload()
        wait_for(lambda: addresses(server.query("pc.lab.lan")) == ["192.0.2.2"], "the longer zone is used")
        self.assertEqual(addresses(server.query("pc.lan")), ["192.0.2.1"])
        self.assertEqual([upstreams(server)[one.address]["zones"] for one in (first, second)], [["lan"], ["lab.lan"]])

    def test_a_reload_reads_the_ca_bundle_again_and_status_shows_the_error(self):
        certificate, other = self.certificate(), self.certificate()
        unbound = self.unbound('local-zone: "example." redirect\nlocal-data: "example. A 192.0.2.9"', certificate)
        bundle, address = self.directory() / "ca.pem", f"tls://127.0.0.1:{unbound.tls_port}#dns.test"
        shutil.copy(other.ca, bundle)
        server = self.server("--forward", address, "--forward-ca", bundle)
        self.assertEqual(server.query("a.example")["rcode"], 2)
        self.assertGreater(upstreams(server)[address]["errors"]["tls"], 0)
        self.assertIn("certificate", upstreams(server)[address]["last_error"])
        self.assertGreater(server.metric(f'regdns_forward_server_errors_total{{server="{address}",kind="tls"}}'), 0)
        self.assertIn(address, server.call("GET", "/ui/cluster"))
        shutil.copy(certificate.ca, bundle)
        server.reload()
        wait_for(lambda: addresses(server.query(f"{os.urandom(4).hex()}.example")), "the new CA is trusted")
        self.assertEqual(upstreams(server)[address]["state"], "healthy")
        self.assertGreater(upstreams(server)[address]["latency_ms"], 0)

    def test_a_loop_is_named_and_a_forward_zone_on_the_same_server_keeps_working(self):
        good = self.upstream("192.0.2.1")
        relay = socket.socket(type=socket.SOCK_DGRAM)
        self.addCleanup(relay.close)

        def route(query):
            """Serves the domain lan, and forwards other names to the server."""
            name, record_type, _ = query["qs"][0]
            if name.rstrip(".").endswith(".lan"):
                return response(query, record(name, "A", "10.0.0.7"))
            relay.sendto(dnsraw.query(name, record_type), dnsraw.hostport(server.dns))
            return None

        router = self.upstream(route)
        server = self.server(
            *("--forward", f"{router.address},{good.address}", "--forward-policy", "sequential"),
            *("--forward-zone", f"lan={router.address}"),
        )
        self.assertEqual(server.metric("regdns_forward_loop_probes_total"), 0)
        server.query("first.example")
        wait_for(lambda: upstreams(server)[router.address]["state"] == "looping", "the loop is detected")
        message = f"upstream {router.address} sends queries back to this server, from 127.0.0.1"
        self.assertIn(message, server.log())
        self.assertIn(message, run(server, "status").stdout)
        self.assertEqual(server.metric("regdns_forward_loops"), 1)
        sent = upstreams(server)[router.address]["queries"]
        self.assertEqual(addresses(server.query("second.example")), ["192.0.2.1"])
        self.assertEqual(upstreams(server)[router.address]["queries"], sent)
        self.assertEqual(addresses(server.query("pc.lan")), ["10.0.0.7"])
