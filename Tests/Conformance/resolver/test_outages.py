"""Forwarding while an upstream is down, as clients and operators see it."""

import json
import socket
from urllib.parse import quote

import dnsraw
from servers import wait_for
from support import ResolverTest, addresses, record, response

SERVFAIL, NXDOMAIN = 2, 3


def states(server):
    return [upstream["state"] for upstream in server.call("GET", "/api/v1/status")["upstreams"]]


class OutageTests(ResolverTest):
    def test_failing_and_silent_upstreams_are_reported_until_they_recover(self):
        is_down = True
        failing = self.upstream(lambda query: response(query, rcode=SERVFAIL if is_down else NXDOMAIN))
        silent = self.upstream(lambda query: None if is_down else response(query, rcode=NXDOMAIN))
        good = self.upstream("192.0.2.1")
        forward = f"{failing.address},{silent.address},{good.address}"
        server = self.server("--forward", forward, "--forward-policy", "sequential")
        for number in range(50):
            self.assertEqual(addresses(server.query(f"n{number}.example.org")), ["192.0.2.1"])
        self.assertEqual(server.metric(f'regdns_forward_server_queries_total{{server="{silent.address}"}}'), 1)
        for problem in (f"{failing.address} fails every query", f"{silent.address} is not responding"):
            wait_for(lambda problem=problem: problem in server.log(), "the log has a warning")
            self.assertIn(problem, str(server.call("GET", "/api/v1/status")["degraded"]))
        self.assertEqual(states(server), ["failing", "unresponsive", "healthy"])
        is_down = False
        wait_for(lambda: server.log().count("has recovered") == 2, "probes have found both, without any client")
        self.assertEqual(states(server), ["healthy"] * 3)

    def test_a_dead_forward_zone_fails_no_other_name(self):
        public, dead = self.upstream("192.0.2.1"), self.upstream(lambda query: None)
        zone = f"corp.test={dead.address}"
        server = self.server("--forward", public.address, "--forward-zone", zone, "--forward-concurrency", 32)
        client = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        for batch in range(20):
            for number in range(50):
                client.sendto(dnsraw.query(f"n{batch}-{number}.corp.test"), dnsraw.hostport(server.dns))
            self.assertEqual(addresses(server.query(f"n{batch}.example.org")), ["192.0.2.1"])
        wait_for(lambda: "--forward-concurrency" in server.log(), "the dropped queries are logged")
        self.assertRegex(server.log(), r"--forward-concurrency.*zone=corp\.test")

    def test_an_upstream_can_be_down_for_one_zone_only(self):
        def respond(query):
            name = query["qs"][0][0]
            return None if "vpn.test" in name else response(query, rcode=NXDOMAIN)

        shared, other = self.upstream(respond), self.upstream("192.0.2.1")
        both = f"{shared.address},{other.address}"
        server = self.server("--forward", both, "--forward-zone", f"vpn.test={both}", "--forward-policy", "sequential")
        for number in range(5):
            self.assertEqual(addresses(server.query(f"n{number}.vpn.test")), ["192.0.2.1"])
            self.assertEqual(server.query(f"n{number}.example.org")["rcode"], NXDOMAIN)
        self.assertEqual(server.metric(f'regdns_forward_server_queries_total{{server="{shared.address}"}}'), 6)
        self.assertEqual(states(server), ["unresponsive", "healthy"])
        wait_for(lambda: f"{shared.address} is not responding for vpn.test" in server.log(), "the log names the zone")

    def test_a_service_does_not_wait_for_the_host_of_one_instance(self):
        dead, public = self.upstream(lambda query: None), self.upstream("192.0.2.1")
        for other, record_type, count in (
            *(("10.0.0.1", "A", 1), ("10.0.0.1", "AAAA", 0), ("10.0.0.1", "SRV", 2)),
            *(("www.example.org", "A", 1), ("www.example.org", "AAAA", 0)),
        ):
            with self.subTest(other=other, type=record_type):
                server = self.server("--forward", public.address, "--forward-zone", f"vpn.test={dead.address}")
                for host in (other, "db.vpn.test"):
                    server.register("web", f"{host}:80")
                answer = server.query("web.skydns.local", record_type)
                self.assertEqual((answer["rcode"], len(answer["an"])), (0, count))
                self.assertEqual(server.metric("regdns_forward_timeouts_total"), 0, "the lookup is still in flight")

    def test_cached_failures_end_with_the_outage(self):
        is_down = True
        upstream = self.upstream(lambda query: response(query, rcode=SERVFAIL if is_down else NXDOMAIN))
        server = self.server("--forward", upstream.address)

        def failures():
            server.query("popular.example.org")
            return sum(name.startswith("popular.") for name in upstream.names) // 2

        # Each failure takes two attempts. The fourth is cached for 16 seconds, longer than the probes need.
        wait_for(lambda: failures() >= 4, "the failure has been repeated", 60)
        wait_for(lambda: "fails every query" in server.log(), "the outage is logged")
        is_down = False
        wait_for(lambda: "has recovered" in server.log(), "a probe has succeeded")
        wait_for(lambda: server.query("popular.example.org")["rcode"] == NXDOMAIN, "the name resolves", 3)

    def test_an_upstream_that_truncates_and_has_no_tcp_is_failing(self):
        def truncate(query):
            return dnsraw.header(query["id"], 0x8380, 1) + dnsraw.question(*query["qs"][0])

        broken, good = self.upstream(truncate), self.upstream("192.0.2.1")
        server = self.server("--forward", f"{broken.address},{good.address}", "--forward-policy", "sequential")
        for number in range(5):
            self.assertEqual(addresses(server.query(f"n{number}.example.org")), ["192.0.2.1"])
        wait_for(lambda: states(server) == ["failing", "healthy"], "a probe has failed too")

    def test_the_server_of_a_stub_zone_is_reported(self):
        refusing = self.upstream(lambda query: response(query, rcode=5))
        server = self.server("--stubzones")
        value = quote(json.dumps({"host": "127.0.0.1", "port": dnsraw.hostport(refusing.address)[1]}))
        server.call("PUT", f"/v2/keys/skydns/local/skydns/dns/stub/test/corp/ns1?value={value}")
        wait_for(lambda: server.query("a.corp.test") and refusing.names, "the stub zone is in use")
        wait_for(lambda: f"{refusing.address} responds with REFUSED for corp.test" in server.log(), "it is logged")
        self.assertEqual(states(server), ["refusing"])
        self.assertEqual(server.metric(f'regdns_forward_server_healthy{{server="{refusing.address}"}}'), 0)

    def test_an_alias_fails_with_its_target_only_for_clients_that_get_recursion(self):
        failing = self.upstream(lambda query: response(query, rcode=SERVFAIL))
        public = self.upstream(lambda query: response(query, record(query["qs"][0][0], "CNAME", "db.corp.test")))
        server = self.server("--forward", public.address, "--forward-zone", f"corp.test={failing.address}")
        server.register("db", "db.corp.test:5432")
        for name in ("db.skydns.local", "db.example.org"):
            answer = server.query(name)
            self.assertEqual((answer["rcode"], answer["an"]), (SERVFAIL, []), name)
        answer = server.query("db.skydns.local", flags=0)
        self.assertEqual((answer["rcode"], len(answer["an"])), (0, 1))
        closed = self.server("--forward", failing.address, "--allow-recursion", "192.0.2.0/24")
        closed.register("db", "db.corp.test:5432")
        self.assertEqual(len(closed.records("db")), 1)

    def test_negative_responses_have_their_own_ttl_limit(self):
        soa = record("example.org", "SOA", b"\0\0" + (900).to_bytes(4, "big") * 5, ttl=900)
        upstream = self.upstream(lambda query: response(query, rcode=NXDOMAIN, authority=[soa]))
        server = self.server("--forward", upstream.address, "--cache-max-negative-ttl", "30s")
        self.assertEqual([found[3] for found in server.query("new.example.org")["ns"]], [30])
