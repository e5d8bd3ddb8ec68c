"""Consul's HTTP API with `?dc=`. peers/test_consul_datacenters.py compares the responses with Consul's."""

import json
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from linked import SiteTest, add, peer, report, until
from servers import wait_for

WEB = "/v1/health/service/web?dc=west"


def read(node, path=WEB):
    """Returns the headers and the body."""
    with urllib.request.urlopen(f"http://{node.http}{path}", timeout=90) as response:
        return response.headers, json.load(response)


def index(node, path=WEB):
    return int(read(node, path)[0]["X-Consul-Index"])


def shared(value):
    """Removes what differs between a site and its copy."""
    if isinstance(value, dict):
        own = ("CreateIndex", "ModifyIndex", "Output", "Definition", "Interval", "Timeout")
        return {key: shared(item) for key, item in value.items() if key not in own}
    return list(map(shared, value)) if isinstance(value, list) else value


class ConsulReads(SiteTest):
    def same(self, east, west):
        for path in ("health/service", "catalog/service", "health/checks"):
            url = f"/v1/{path}/web?dc=west"
            wait_for(lambda url=url: shared(east.request("GET", url)[1]) == shared(west.call("GET", url)), url, 40)

    def block(self, node):
        pool = ThreadPoolExecutor()
        self.addCleanup(pool.shutdown, wait=False)
        future = pool.submit(node.request, "GET", f"{WEB}&wait=60s&index={index(node)}")
        wait_for(lambda: node.metric("regdns_consul_waiting") == 1, "the query waits")
        return future

    def test_a_copy_shows_what_its_site_shows(self):
        east, west = self.east_and_west()
        add(east, "10.1.0.1")
        add(west, "10.2.0.2", "WEB", metadata={"a": 1, "b": "é"}, locality="us/b", tags=["a.b", "C d"])
        west.register("web", "web.example.com:80", status="OUT_OF_SERVICE", lease="never")
        west.call("PUT", "/v1/agent/service/register", {"Name": "web", "Check": {"TTL": "1h"}})
        report(west, "w", "warning")
        self.same(east, west)
        self.assertEqual([len(read(east, WEB.replace("west", dc))[1]) for dc in ("east", "west") * 2], [1, 4] * 2)
        self.assertEqual(east.call("GET", "/v1/catalog/services?dc=west"), {"WEB": ["C d", "a.b"], "web": ["v1"]})
        self.assertEqual(east.call("GET", "/v1/catalog/datacenters"), ["east", "west"])

    def test_a_remote_agent_fails(self):
        west = self.cluster(3, "--site", "west", "--export", "*", "--consul-node-meta", "rack:r1")
        east = self.site("east", west=west[:1])
        west[2].call("PUT", "/v1/agent/service/register", {"Name": "web"})
        wait_for(lambda: "'rack': 'r1'" in str(east.request("GET", WEB)), "the node has its metadata", 40)
        west[2].kill()
        wait_for(lambda: not east.call("GET", WEB + "&passing"), "serfHealth is critical", 60)
        self.same(east, west[0])

    def test_only_a_change_of_the_service_ends_a_blocking_query(self):
        link = self.link(self.site("west"))
        add(link.node, "10.2.0.1", instance_id="w")
        east = self.site("east", west=[link, link.node])
        until(east, "west._site.web", "10.2.0.1")
        before = index(east)
        blocked = self.block(east)
        add(east, "10.1.0.1")
        link.close()
        report(link.node, "w", "passing", "another output")
        add(link.node, "10.2.0.2", "db")
        until(east, "west._site.db", "10.2.0.2")
        self.assertEqual(index(east), before)
        link.node.call("DELETE", "/api/v1/instances/w")
        self.assertEqual(blocked.result(), (200, []))

    def test_an_index_from_before_a_restart_hides_no_change(self):
        east, west = self.east_and_west("--data-dir", self.directory())
        before = index(east)
        east.kill()
        add(west, "10.2.0.2")
        until(east.start(), "west._site.web", "10.2.0.1 10.2.0.2")
        self.assertGreater(index(east, f"{WEB}&index={before}"), before)
        self.assertEqual(index(east, f"{WEB}&index={10**13}"), index(east))

    def test_a_lost_site(self):
        east, west = self.east_and_west("--peer-site-max-stale", "1h")
        brief = self.site("east", "--peer-site-max-stale", "1s", west=[west])
        until(brief, "west._site.web", "10.2.0.1")
        blocked = self.block(brief)
        west.kill()
        self.assertRegex(str(blocked.result()), "500.*--peer-site-max-stale")
        wait_for(lambda: peer(east)["state"] == "stale", "the copy is stale")
        wait_for(lambda: int(read(east)[0]["X-Consul-LastContact"]) > 0, "the response has an age")
        headers, instances = read(east)
        self.assertEqual((headers["X-Consul-KnownLeader"], len(instances)), ("false", 1))
        self.assertEqual(east.request("GET", WEB + "&consistent")[0], 500)
        self.assertRegex(str(self.site("east", west=[self.link()]).request("GET", WEB)), "500.*no copy yet")

    def test_other_requests_are_rejected(self):
        east, _ = self.east_and_west()
        node = {"Node": "box", "Address": "10.1.0.1"}
        for request in (
            ("GET", "/v1/catalog/nodes?dc=west"),
            ("GET", "/v1/health/node/box?dc=west"),
            ("PUT", "/v1/kv/a?dc=west", "1"),
            ("PUT", "/v1/catalog/register?dc=west", node),
            ("PUT", "/v1/catalog/register", {**node, "Datacenter": "west"}),
        ):
            self.assertRegex(str(east.request(*request)), "400.*send this request to a node of that site")
        self.assertEqual(east.request("GET", "/v1/kv/a")[0], 404)
        self.assertIsNone(east.call("GET", "/v1/catalog/node/box"))

    def test_other_namespaces_have_one_datacenter(self):
        east, _ = self.east_and_west("--auth", "trusted")
        self.assertEqual(len(east.call("GET", WEB + "&token=default")), 1)
        self.assertEqual(east.request("GET", WEB + "&token=team"), (500, "No path to datacenter"))
        self.assertEqual(east.call("GET", "/v1/catalog/datacenters?token=team"), ["east"])
