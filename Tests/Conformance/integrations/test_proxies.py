"""The guide's nginx and HAProxy lose no request in a restart or a crash, and follow DNS and the weights."""

import json
import re
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from proxies import GUIDE, Deployment
from resolver.support import unused_port
from servers import DOMAIN, wait_for
from support import IntegrationTest

FIRST, SECOND, THIRD = "127.0.0.2", "127.0.0.3", "127.0.0.4"

# A policy, and the options of `regdns run` for each of two instances.
POLICIES = (
    ({}, (), ()),
    ({"failover": True}, ("--priority", 10), ("--priority", 20)),
    ({"max_answers": 1}, (), ()),
    ({"weighted": True, "max_answers": 1}, ("--weight", 9000), ("--weight", 1000)),
    ({"prefer_local": True}, ("--locality", "eu/a"), ("--locality", "eu/b")),
    ({"fail_open": 60}, (), ()),
)


class Restarts(IntegrationTest):
    def restart(self, case):
        policy, *options = case
        web = Deployment(self, self.server("--locality", "eu/a"))
        hosts = dict(zip((FIRST, SECOND), options, strict=True))
        runs = {host: web.run(host, *hosts[host]) for host in hosts}
        if policy:
            web.server.call("PUT", "/api/v1/policies/web", policy)
        web.start_nginx()
        web.start_haproxy()

        def restart_each():
            for host, run in runs.items():
                run.terminate()
                run.wait(60)
                web.run(host, *hosts[host])

        return json.dumps(policy), web.failures_during(restart_each)

    def test_a_rolling_restart_fails_no_request(self):
        with ThreadPoolExecutor(3) as pool:
            results = dict(pool.map(self.restart, POLICIES))
        self.assertEqual({policy: failures for policy, failures in results.items() if failures}, {})

    def test_a_restart_of_the_only_local_instance_fails_over_to_another_site(self):
        west = self.server("--site", "west", "--export", "web")
        web = Deployment(self, self.server("--site", "east", "--peer-site", f"west=http://{west.http}"))
        remote = Deployment(self, west)
        remote.port = web.port
        remote.backend(SECOND)
        run = web.run(FIRST)
        web.server.call("PUT", "/api/v1/policies/web", {"site_failover": ["west"]})
        wait_for(lambda: web.server.addresses("west._site.web"), "east has the copy of west")
        web.start_nginx()
        web.start_haproxy()

        def restart():
            run.terminate()
            run.wait(60)
            web.wait_until_reached(SECOND)
            web.run(FIRST)
            web.wait_until_reached(FIRST)

        self.assertEqual(web.failures_during(restart), {})

    def test_the_program_outlasts_the_second_that_nginx_adds_to_a_ttl(self):
        run = Deployment(self, self.server()).run(FIRST, "--ttl", 1)
        start = time.monotonic()
        run.terminate()
        run.wait(60)
        self.assertGreater(time.monotonic() - start, 1 + 1)


class HAProxy(IntegrationTest):
    def test_a_crashed_backend_fails_no_request(self):
        web = Deployment(self, self.server())
        crashing = [web.backend(host) for host in (FIRST, SECOND, THIRD)][0]
        web.start_haproxy()
        web.wait_until_reached(FIRST, SECOND, THIRD)
        crashing.kill()
        crashing.wait()
        self.assertEqual(set(web.responses("HAProxy", 30)), {SECOND, THIRD})

    def test_another_name_server_takes_over(self):
        first, second = self.cluster(2)
        web = Deployment(self, first)
        web.backend(FIRST)
        web.start_haproxy(second)
        web.wait_until_reached(FIRST)
        wait_for(lambda: second.addresses("web"), "the instance has been replicated")
        first.kill()
        web.server = second
        web.backend(SECOND)
        web.wait_until_reached(FIRST, SECOND)

    def test_a_service_too_large_for_udp_gets_every_instance(self):
        web = Deployment(self, self.server())
        hosts = {f"127.0.1.{number}" for number in range(1, 201)}
        web.backend(*hosts)
        web.start_haproxy(slots=256)
        wait_for(lambda: set(web.responses("HAProxy", 400)) == hosts, "HAProxy uses every instance", 60)
        # HAProxy queries once a second, and would replace backends if it got another sample.
        self.assertEqual(web.failures_during(lambda: time.sleep(4)), {})
        self.assertEqual(set(web.responses("HAProxy", 400)), hosts)

    def test_the_backends_outlast_name_servers_that_are_silent_or_fail(self):
        # A node that cannot reach its store responds with SERVFAIL, and one with another domain with REFUSED.
        lost_store = "--store", "etcd", "--store-address", f"http://127.0.0.1:{unused_port()}"

        def outage(flags):
            web = Deployment(self, self.server())
            web.backend(FIRST)
            web.start_haproxy()
            web.wait_until_reached(FIRST)
            web.server.kill()
            if flags:
                web.server.launch("--dns", web.server.dns, *flags)
            # HAProxy's default limit is 30 s, and nothing shows that it has passed.
            return web.failures_during(lambda: time.sleep(38))

        with ThreadPoolExecutor(3) as pool:
            self.assertEqual(list(pool.map(outage, ((), lost_store, ("--domain", "other.test")))), [{}] * 3)


class Weights(IntegrationTest):
    def test_the_canary_of_the_guide_gets_a_tenth_and_is_the_last_resort_after_a_rollback(self):
        text = GUIDE.with_name("routing-policies.md").read_text()
        weights = re.findall(r"^regdns add shop .* --weight (\d+)", text, re.MULTILINE)
        web = Deployment(self, self.server())
        runs = [web.run(host, "--weight", weight) for host, weight in zip((FIRST, SECOND), weights, strict=True)]
        web.start_nginx()
        web.start_haproxy()
        del web.proxies["nginx"]
        web.wait_until_reached(FIRST, SECOND)
        for proxy in web.proxies:
            self.assertIn(web.responses(proxy, 200)[SECOND], range(15, 26), proxy)
        self.regdns(web.server, "set", f"web/{SECOND}", "--weight", 0)
        web.wait_until_reached(FIRST)

        def restart():
            runs[0].terminate()
            runs[0].wait(60)
            web.wait_until_reached(SECOND)
            web.run(FIRST, "--weight", weights[0])
            web.wait_until_reached(FIRST)

        self.assertEqual(web.failures_during(restart), {})


class UpstreamFile(IntegrationTest):
    def test_it_has_every_instance_that_dns_returns(self):
        web = Deployment(self, server := self.server("--consul-domain", "consul"))
        for host in ("10.0.1.1", "10.0.1.2"):
            server.register("db", f"{host}:5432", lease="never")
        for endpoint in ("http://10.0.0.1:81/app", "[FD00::1]:82", "10.0.0.3", f"db.{DOMAIN}:84", "missing.test:85"):
            self.regdns(server, "add", "web", endpoint, "--lease", "never")
        self.regdns(server, "add", "web", "10.0.0.6:86", "--weight", 0, "--lease", "never")
        server.register("web", "10.0.0.7:87", lease="never", status="OUT_OF_SERVICE")
        instance = {"instanceId": "e", "app": "WEB", "hostName": "e.test", "ipAddr": "10.0.0.8", "port": {"$": 88}}
        server.call("POST", "/eureka/apps/WEB", {"instance": {**instance, "dataCenterInfo": {"name": "MyOwn"}}})
        server.call("PUT", "/api/v1/policies/web", {"weighted": True, "max_answers": 1})
        web.start_nginx()
        expected = dict.fromkeys(("10.0.0.1:81", "[fd00::1]:82", "10.0.0.3", "10.0.0.8:88"), "weight=100")
        expected |= {"10.0.1.1:84": "weight=50", "10.0.1.2:84": "weight=50", "10.0.0.6:86": "backup"}
        self.assertEqual(web.upstreams(), expected)
        check = web.spawn("/usr/sbin/nginx", "-t", "-p", web.directory, "-c", "nginx.conf", "-e", "stderr")
        self.assertEqual(check.wait(60), 0)
        endpoints = server.call("GET", "/api/v1/lookup?name=web.service.consul&type=SRV")["endpoints"]
        self.assertEqual({endpoint["address"] for endpoint in endpoints}, set(expected))

    def test_it_is_kept_in_an_outage_and_emptied_with_the_service(self):
        web = Deployment(self, server := self.server())
        web.backend(FIRST)
        web.start_nginx()
        web.wait_until_reached(FIRST)
        address = server.http
        server.stop(signal.SIGKILL)
        log = web.directory / "output.log"
        wait_for(lambda: log.read_text().count(address) > 1, "the script has failed twice", 60)
        self.assertEqual(list(web.upstreams()), [f"{FIRST}:{web.port}"])
        server.start("--http", address)
        wait_for(lambda: not web.upstreams(), "the file is empty")
