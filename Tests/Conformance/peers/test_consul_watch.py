"""`consul watch` against regdns, and indexes across restarts and nodes."""

import signal
import time

import programs
from differential import send
from servers import ServerTest, enter_private_network, wait_for

REGISTER = "/v1/agent/service/register"


def setUpModule():
    enter_private_network()


def index(server, path):
    return int(send(server.http, "GET", path)[1]["X-Consul-Index"])


def block(server, path, known, wait="1s"):
    """Returns the seconds that a blocking query took, its index and its body."""
    start = time.monotonic()
    _, headers, body = send(server.http, "GET", f"{path}{'&' if '?' in path else '?'}index={known}&wait={wait}")
    return time.monotonic() - start, int(headers["X-Consul-Index"]), body


class WatchTest(ServerTest):
    def check(self, options, change, expected):
        """The handler runs once at the start, and once more for the change."""
        server, directory = self.server(node="n1"), self.directory()
        server.call("PUT", "/v1/kv/app/a", "old")
        server.call("PUT", REGISTER, {"Name": "web", "Check": {"TTL": "10m", "Status": "passing"}})
        events = directory / "events"
        events.touch()
        watch = programs.Program(directory, "consul", "watch", f"-http-addr={server.http}", *options, f"cat >>{events}")
        self.addCleanup(watch.kill)
        wait_for(lambda: server.metric("regdns_consul_waiting") == 1, "the watch blocks")
        self.assertNotIn(expected, events.read_text())
        server.call("PUT", "/v1/kv/unrelated", "1")
        server.call("PUT", *change)
        wait_for(lambda: expected in events.read_text(), "the handler has seen the change")
        wait_for(lambda: server.metric("regdns_consul_waiting") == 1, "the watch blocks again")
        self.assertEqual(len(events.read_text().splitlines()), 2, watch.log())

    def test_key(self):
        self.check(["-type=key", "-key=app/a"], ("/v1/kv/app/a", "new"), "bmV3")

    def test_keyprefix(self):
        self.check(["-type=keyprefix", "-prefix=app"], ("/v1/kv/app/b", "1"), "app/b")

    def test_services(self):
        self.check(["-type=services"], (REGISTER, {"Name": "db"}), '"db"')

    def test_nodes(self):
        self.check(["-type=nodes"], ("/v1/catalog/register", {"Node": "far", "Address": "10.77.0.9"}), '"far"')

    def test_service(self):
        self.check(["-type=service", "-service=web"], (REGISTER, {"Name": "web", "ID": "second"}), '"second"')

    def test_checks(self):
        self.check(["-type=checks", "-state=critical"], ("/v1/agent/check/fail/service:web",), "service:web")


class RestartTest(ServerTest):
    PATHS = ("/v1/kv/app/a", "/v1/kv/app?recurse", "/v1/catalog/services", "/v1/health/service/web")

    def fill(self, server):
        server.call("PUT", "/v1/kv/app/a", "1")
        server.call("PUT", REGISTER, {"Name": "web"})
        server.call("PUT", "/v1/kv/other", "1")
        return {path: index(server, path) for path in self.PATHS}

    def assert_waits(self, server, path, known):
        self.assertGreater(block(server, path, known, "400ms")[0], 0.4, path)

    def test_indexes_survive_a_restart_with_a_data_directory(self):
        for how in (signal.SIGTERM, signal.SIGKILL):
            server = self.server("--node", "n1", "--sync", "always", persistent=True)
            indexes = self.fill(server)
            server.stop(how)
            server.start()
            for path, known in indexes.items():
                if how == signal.SIGTERM or path == "/v1/kv/app/a":
                    self.assert_waits(server, path, known)
                self.assert_waits(server, path, index(server, path))

    def test_indexes_increase_after_a_restart_without_data(self):
        server = self.server("--node", "n1")
        indexes = self.fill(server)
        server.stop()
        server.start()
        for path, known in indexes.items():
            seconds, current, _ = block(server, path, known, "20s")
            self.assertLess(seconds, 5, path)
            self.assertGreater(current, known, path)

    def test_indexes_increase_when_a_node_joins_a_cluster(self):
        server = self.server("--node", "n1", persistent=True)
        indexes = self.fill(server)
        server.stop()
        server.start("--gossip", "127.0.0.1:0")
        server.call("PUT", "/v1/kv/app/a", "2")
        self.assertTrue(indexes["/v1/kv/app/a"] < index(server, "/v1/kv/app/a") < 10**14)

    def test_a_client_that_alternates_between_gossip_nodes(self):
        nodes, path = self.cluster(2), "/v1/kv/a"
        for number in range(6):
            writer, other = nodes[number % 2], nodes[1 - number % 2]
            known = index(other, path)
            writer.call("PUT", path, str(number))
            seconds, _, body = block(writer, f"{path}?raw", known, "20s")
            self.assertEqual(body, str(number))
            self.assertLess(seconds, 2, "it missed the change")
        requests, deadline = 0, time.monotonic() + 3
        while time.monotonic() < deadline:
            known, requests = block(nodes[requests % 2], path, known)[1], requests + 1
        self.assertLess(requests, 20, "it spins")

    def test_a_node_of_an_etcd_store_that_starts_later(self):
        client, peer = (f"http://127.0.0.1:{port}" for port in programs.free_ports(2))
        urls = [f"--listen-client-urls={client}", f"--advertise-client-urls={client}", f"--listen-peer-urls={peer}"]
        etcd = programs.Program(self.directory(), "etcd", *urls)
        self.addCleanup(etcd.kill)
        wait_for(lambda: programs.fetch(f"{client}/health")[0] == 200, "etcd is healthy")

        def start(name):
            node = self.server("--store", "etcd", "--store-address", client, node=name)
            wait_for(lambda: node.request("GET", "/readyz")[0] == 200, "the node has read etcd")
            return node

        first = start("n1")
        indexes = self.fill(first)
        second = start("n2")
        self.assertEqual(index(second, "/v1/kv/app/a"), indexes["/v1/kv/app/a"])
        self.assert_waits(second, "/v1/kv/app/a", indexes["/v1/kv/app?recurse"])
        self.assert_waits(first, "/v1/kv/app?recurse", index(second, "/v1/kv/app?recurse"))
        # A write outside the path prefix moves etcd's revision, but never the mirror's.
        for number in range(5):
            first.call("PUT", "/v1/kv/app/a", str(number))
            programs.run("etcdctl", f"--endpoints={client}", "put", "outside", number)
            self.assertEqual(second.call("GET", "/v1/kv/app/a?raw&consistent"), str(number))
        for path in ("/v1/kv/?keys&", "/v1/health/service/web?", "/v1/session/list?"):
            second.call("GET", f"{path}consistent")
        etcd.kill()
        self.assertEqual(second.request("GET", "/v1/kv/app/a?consistent")[0], 503)
        self.assertEqual(second.request("GET", "/v1/kv/app/a?stale")[0], 200)
