"""Links that fail, peers that are wrong or incomplete, and the limits."""

import http.client
import http.server
import json
import threading
import time

from linked import SiteTest, add, ask, peer, policy, report, result, until
from servers import wait_for

SNAPSHOT = {"type": "snapshot", "site": "west"}
COMMIT = {"type": "commit"}


def put(number, service="web"):
    fields = {"host": f"10.2.{number >> 8}.{number & 255}", "port": 80, "healthy": True, "priority": 10}
    return {"type": "put", "service": service, "id": f"i{number}", "subdomains": [""], **fields}


class Script(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n")
        try:
            for message in self.server.messages:
                self.wfile.write(f"{json.dumps(message)}\n".encode())
        except OSError:
            self.close_connection = True


class Links(SiteTest):
    def scripted(self, *messages):
        """Starts a peer that sends its `messages` on each connection, and then closes it."""
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Script)
        server.messages = messages
        server.http = f"127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def wait_for_problem(self, node, text):
        wait_for(lambda: text in peer(node).get("problem", ""), f"the status says '{text}'", 60)

    def test_the_status_shows_a_slow_transfer(self):
        done = threading.Event()
        self.addCleanup(done.set)

        def messages():
            yield SNAPSHOT
            while not done.wait(0.2):
                yield put(1)

        west = self.scripted()
        west.messages = messages()
        self.wait_for_problem(self.site("east", west=[west]), "is sending a new copy")

    def test_nothing_is_denied_before_the_first_copy(self):
        link = self.link()
        east = self.site("east", "--consul-domain", "consul", *self.zone("www CNAME web"), west=[link])
        policy(east, "west")
        names = "west._site.web w.web.west.site.dns web www _web._tcp web.service.consul. web.service.west.consul."
        self.expect(east, names, "SERVFAIL")
        self.expect(east, "db web.example.com", "NXDOMAIN")
        west = self.site("west")
        add(west, "10.2.0.1", instance_id="w")
        link.node = west
        until(east, "web", "10.2.0.1")
        self.expect(east, names, "10.2.0.1")

    def test_a_cut_link(self):
        link = self.link(self.site("west"))
        add(link.node, "10.2.0.1", instance_id="w")
        nodes = [self.site("east", "--peer-site-max-stale", limit, west=[link]) for limit in ("1h", "1s")]
        for node in nodes:
            policy(node, "west")
            until(node, "web", "10.2.0.1")
        link.is_cut = True
        link.node.call("DELETE", "/api/v1/instances/w")
        add(link.node, "10.2.0.2")
        wait_for(lambda: [peer(node)["state"] for node in nodes] == ["stale", "expired"], "both have noticed")
        self.assertEqual([result(node, "web") for node in nodes], ["10.2.0.1", "NXDOMAIN"])
        self.expect(nodes[1], "west._site.web", "10.2.0.1")
        self.assertTrue(nodes[1].call("GET", "/readyz")["ready"])
        link.is_cut = False
        for node in nodes:
            until(node, "web", "10.2.0.2")

    def test_a_queue_on_the_link_counts_as_lag(self):
        link = self.link(self.site("west"))
        add(link.node, "10.2.0.1")
        east = self.site("east", "--peer-site-max-stale", "5s", west=[link])
        policy(east, "west")
        until(east, "web", "10.2.0.1")
        start = time.monotonic()

        def has_expired():
            # The delay grows slowly enough that the link is never silent.
            link.delay = (time.monotonic() - start) / 2
            return peer(east)["state"] == "expired"

        wait_for(has_expired, "the copy is too old", 40)
        self.assertIn("arrive late", peer(east)["problem"])
        link.delay = 0
        wait_for(lambda: peer(east)["state"] == "connected", "it has caught up", 40)
        self.expect(east, "web", "10.2.0.1")

    def test_unsuitable_nodes_are_skipped(self):
        alone = ("--gossip", "127.0.0.1:0", "--join", self.link().http, "--join-timeout", "1s")
        link = self.link(self.site("west"))
        add(link.node, "10.2.0.1")
        east = self.site("east", west=[self.site("west", *alone), self.site("south"), self.server(), link])
        until(east, "west._site.web", "10.2.0.1")
        link.node.kill()
        for text in ("503: this node has never synced", "belongs to the site 'south'", "runs without --site"):
            self.wait_for_problem(east, text)
        self.expect(east, "west._site.web", "10.2.0.1")

    def test_only_committed_messages_apply(self):
        west = self.scripted(SNAPSHOT, {**put(1), "later": 1}, {"type": "later"}, COMMIT, put(2))
        east = self.site("east", west=[west])
        self.wait_for_problem(east, "ended the stream")
        for text, messages in {"invalid": [SNAPSHOT, {**put(3), "port": "x"}, COMMIT], "snapshot": [COMMIT]}.items():
            west.messages = messages
            self.wait_for_problem(east, text)
            self.expect(east, "west._site.web", "10.2.0.1")

    def test_a_copy_that_does_not_fit(self):
        west = self.site("west")
        east = self.site("east", "--memory-limit", "64MiB", west=[west])
        for service in ("web", "big"):
            policy(east, "west", service=service)
        large = [add(west, f"10.2.{n}.{m}", "big", metadata={"a": "x" * 900}) for n in (1, 2, 3) for m in range(250)]
        self.wait_for_problem(east, "the copy lacks 'big'")
        add(west, "10.2.0.1")
        until(east, "web", "10.2.0.1")
        self.expect(east, "big west._site.big", "SERVFAIL")
        self.assertEqual(east.request("GET", "/v1/health/service/big?dc=west")[0], 500)
        self.assertEqual(east.metric('regdns_site_copy_omitted_services{peer="west"}'), 1)
        add(east, "10.1.0.1")
        self.expect(east, "web", "10.1.0.1")
        for instance_id in large[1:]:
            west.call("DELETE", f"/api/v1/instances/{instance_id}")
        until(east, "big", "10.2.1.0")
        self.assertNotIn("problem", peer(east))

    def test_services_with_a_policy_are_omitted_last(self):
        west = self.scripted()
        east = self.site("east", "--memory-limit", "64MiB", west=[west])
        policy(east, "west")
        west.messages = [SNAPSHOT, put(1), put(2), *(put(n, f"s{n}") for n in range(3000)), COMMIT]
        until(east, "web", "10.2.0.1 10.2.0.2")
        self.assertLess(east.metric('regdns_site_copy_bytes{peer="west"}'), east.metric("regdns_site_copy_limit_bytes"))
        # Not even the names of these fit.
        west.messages = [SNAPSHOT, *(put(n, f"s{n}") for n in range(20000)), COMMIT]
        self.wait_for_problem(east, f"{west.http} exports more than fits")
        self.expect(east, "west._site.web", "10.2.0.1 10.2.0.2")

    def test_a_large_service(self):
        east = self.site("east", west=[self.scripted(SNAPSHOT, *map(put, range(6000)), COMMIT)])
        policy(east, "west", max_answers=3)
        wait_for(lambda: sum(map(len, ask(east, "web").answer)) == 3, "three are returned", 60)

    def open_stream(self, node):
        connection = http.client.HTTPConnection(node.http, timeout=60)
        self.addCleanup(connection.close)
        connection.request("GET", "/api/v1/site/exports")
        return connection.getresponse()

    def test_the_number_of_followers_is_limited(self):
        west = self.site("west")
        self.assertEqual([self.open_stream(west).status for _ in range(257)], [200] * 256 + [503])

    def test_only_changes_to_exported_fields_are_sent(self):
        west = self.server("--site", "west", "--export", "WEB*")
        add(west, "10.2.0.1", instance_id="w")
        check = {"CheckID": "c", "Output": "s3cret", "Definition": {"HTTP": "http://127.0.0.1/s3cret"}}
        box = {"Node": "box", "Address": "10.2.0.9", "Service": {"Service": "web"}}
        checks = [check, {**check, "CheckID": "d", "ServiceID": "web"}]
        west.call("PUT", "/v1/catalog/register", {**box, "Checks": checks})
        leased = west.register("web2", "10.2.0.2:80", ttl=300)
        stream = (COMMIT if b'"commit"' in line else json.loads(line) for line in self.open_stream(west))
        self.assertNotIn("s3cret", str(list(iter(stream.__next__, COMMIT))))
        add(west, "10.2.0.3", "db")
        west.call("PUT", "/v1/kv/web", "value")
        west.call("PUT", f"/api/v1/instances/{leased}/heartbeat")
        west.register("web2", "10.2.0.2:80", ttl=200)
        report(west, "w", "passing", "slow")
        west.call("PUT", "/v1/catalog/register", {**box, "Checks": [{**each, "Output": "new"} for each in checks]})
        west.register("web3", "10.2.0.4:80")
        first = next(message for message in stream if message != COMMIT)
        self.assertEqual((first["service"], next(stream)), ("web3", COMMIT))

    def test_exports_are_reloaded(self):
        file = self.directory() / "regdns.yaml"
        file.write_text("export: [web]")
        west = self.server("--site", "west", "--config", file)
        add(west, "10.2.0.1")
        add(west, "10.2.0.2", "db")
        east = self.site("east", west=[west])
        until(east, "west._site.web", "10.2.0.1")
        file.write_text("export: [db]")
        west.reload()
        until(east, "west._site.db", "10.2.0.2")
        self.expect(east, "west._site.web", "NXDOMAIN")
        file.write_text("export: []")
        west.reload()
        until(east, "west._site.db", "NXDOMAIN")

    def test_a_ring_has_no_duplicates(self):
        names = ["east", "west", "south"]
        links = [self.link() for _ in names]
        for index, link in enumerate(links):
            link.node = self.site(names[index], **{names[index - 1]: [links[index - 1]]})
            add(link.node, f"10.{index + 1}.0.1")
        for index, name in enumerate(names):
            node = links[(index + 1) % 3].node
            until(node, f"{name}._site.web", f"10.{index + 1}.0.1")
        self.assertEqual([peer(links[index].node, names[index - 1])["instances"] for index in range(3)], [1] * 3)

    def test_sites_on_external_stores(self):
        for store in ("etcd", "redis"):
            writer, exporter = self.pair(store, "--site", "west", "--export", "web")
            east = self.site("east", west=[exporter])
            add(writer, "10.2.0.1", instance_id="w", tags=["v1"])
            until(east, "west._site.web.v1", "10.2.0.1")
            writer.call("DELETE", "/api/v1/instances/w")
            until(east, "west._site.web.v1", "NXDOMAIN")
