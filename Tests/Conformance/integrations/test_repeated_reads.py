"""Responses may be cached, but a client that repeats its reads sees every change, and only its own data."""

import gzip
import http.client
import json
import os
import re
import subprocess
import urllib.parse
from concurrent.futures import ThreadPoolExecutor

from servers import ServerTest, wait_for

from memory.ballast import free_port, start_store

JSON = {"Accept": "application/json"}
GZIP = {"Accept-Encoding": "gzip"}
SERVICE = "/api/v1/services/web"
HEALTH = "/v1/health/service/web"
# The reads that list every instance of `web`, and those that list only the healthy ones.
ALL = [
    (SERVICE, {}),
    (SERVICE, GZIP),
    ("/api/v1/instances?service_name=web", {}),
    ("/api/v1/prometheus/targets", {}),
    ("/api/v1/prometheus/targets?service=web", {}),
    (HEALTH, {}),
    (HEALTH, GZIP),
    ("/v1/health/service/WEB?stale&pretty", {}),
    ("/v1/catalog/service/web", {}),
    ("/eureka/apps/WEB", JSON),
    ("/eureka/apps/web", {}),
    ("/eureka/vips/web", JSON),
    ("/eureka/apps", JSON),
    ("/eureka/apps", JSON | GZIP),
    ("/eureka/apps", GZIP),
]
HEALTHY = [
    (SERVICE + "?healthy=true", {}),
    ("/api/v1/instances?service_name=web&status=UP", {}),
    ("/api/v1/prometheus/targets?healthy=true", {}),
    (HEALTH + "?passing", {}),
]
SERVICE_LISTS = ["/api/v1/services", "/v1/catalog/services"]


class Client:
    """A client of one server. Its instances have the ports 60001 to 60009, and are named by the last digit."""

    def __init__(self, server, token=None):
        self.server, self.headers = server, {"Authorization": f"Bearer {token}"} if token else {}

    def get(self, path, headers=None, method="GET"):
        """Returns the response, with its decoded body in `text`."""
        connection = http.client.HTTPConnection(self.server.http, timeout=60)
        try:
            connection.request(method, path, headers=self.headers | (headers or {}))
            response = connection.getresponse()
            body = response.read()
        finally:
            connection.close()
        response.text = (gzip.decompress(body) if body and response.getheader("Content-Encoding") else body).decode()
        return response

    def call(self, method, path, body=None):
        return self.server.call(method, path, body, self.headers | JSON)

    def listed(self, path, headers=None):
        response = self.get(path, headers)
        if response.status not in (200, 404):
            return f"status {response.status}"
        # Revisions, timestamps and hashes may contain the same digits, but not as a whole word.
        return "".join(sorted(set(re.findall(r"(?<![\w.])6000(\d)(?![\w.])", response.text))))

    def differences(self, instances, healthy):
        """Reads everything twice, and returns the reads that show something else."""
        reads = [(*read, instances) for read in ALL] + [(*read, healthy) for read in HEALTHY]
        found = [(path, headers, self.listed(path, headers), expected) for path, headers, expected in reads * 2]
        found += [(path, {}, '"web"' in self.get(path).text, bool(instances)) for path in SERVICE_LISTS * 2]
        return [row for row in found if row[2] != row[3]]

    def native(self, digit, instance_id="n", service="web", **fields):
        endpoint = {"type": "tcp", "value": f"10.0.0.1:6000{digit}"}
        body = {"service_name": service, "instance_id": instance_id, "endpoint": endpoint, "lease": 600, **fields}
        self.call("POST", "/api/v1/instances", body)

    def agent(self, digit, **fields):
        body = {"Name": "web", "ID": "a", "Address": "10.0.0.2", "Port": 60000 + digit, **fields}
        self.call("PUT", "/v1/agent/service/register", body)

    def catalog(self, digit=None, tags=(), **fields):
        if digit:
            fields["Service"] = {"Service": "web", "ID": "c", "Port": 60000 + digit, "Tags": list(tags)}
        self.call("PUT", "/v1/catalog/register", {"Node": "ext", "Address": "10.0.0.3", **fields})

    def eureka(self, digit):
        info = {"instanceId": "e", "hostName": "10.0.0.4", "ipAddr": "10.0.0.4", "app": "web", "vipAddress": "web"}
        info |= {"status": "UP", "dataCenterInfo": {"name": "MyOwn"}, "port": {"$": 60000 + digit, "@enabled": "true"}}
        self.call("POST", "/eureka/apps/web", {"instance": {**info, "leaseInfo": {"durationInSecs": 600}}})

    def etcd(self, digit):
        value = urllib.parse.urlencode({"value": json.dumps({"host": "10.0.0.5", "port": 60000 + digit})})
        form = {"Content-Type": "application/x-www-form-urlencoded"}
        self.server.call("PUT", "/v2/keys/skydns/local/skydns/web/k", value, self.headers | form)

    def cli(self, *arguments):
        command = [os.environ["REGDNS"], *map(str, arguments), "--server", self.server.http]
        subprocess.run(command, check=True, capture_output=True, timeout=60)


class ReadTest(ServerTest):
    maxDiff = None

    def expect(self, client, instances, healthy=None):
        self.assertEqual(client.differences(instances, instances if healthy is None else healthy), [])

    def eventually(self, client, instances, healthy=None):
        healthy = instances if healthy is None else healthy
        try:
            wait_for(lambda: not client.differences(instances, healthy), "every read shows the change", 60)
        except AssertionError:
            self.expect(client, instances, healthy)

    def write_through_every_api(self, client, expect):
        steps = [
            (lambda: None, "", ""),
            (lambda: client.native(1), "1", "1"),
            (lambda: client.agent(2, Check={"CheckID": "beat", "TTL": "1h"}), "12", "1"),
            (lambda: client.call("PUT", "/v1/agent/check/pass/beat"), "12", "12"),
            (lambda: client.catalog(3), "123", "123"),
            (lambda: client.eureka(4), "1234", "1234"),
            (lambda: client.etcd(5), "12345", "12345"),
            (lambda: client.native(6), "23456", "23456"),
            (lambda: client.call("PUT", "/eureka/apps/web/e/status?value=OUT_OF_SERVICE"), "23456", "2356"),
            (lambda: client.call("PUT", "/api/v1/instances/n/drain"), "23456", "235"),
            (lambda: client.call("PUT", "/api/v1/hosts/10.0.0.5/drain"), "23456", "23"),
            (lambda: client.call("PUT", "/api/v1/hosts/10.0.0.3/drain"), "23456", "2"),
            (lambda: client.call("DELETE", "/api/v1/hosts/10.0.0.5/drain"), "23456", "25"),
            (lambda: client.call("DELETE", "/api/v1/instances/n"), "2345", "25"),
            (lambda: client.call("PUT", "/v1/agent/service/deregister/a"), "345", "5"),
            (lambda: client.call("PUT", "/v1/catalog/deregister", {"Node": "ext"}), "45", "5"),
            (lambda: client.call("DELETE", "/eureka/apps/web/e"), "5", "5"),
            (lambda: client.call("DELETE", "/v2/keys/skydns/local/skydns/web/k"), "", ""),
        ]
        for write, instances, healthy in steps:
            write()
            expect(instances, healthy)


class OwnWrites(ReadTest):
    def setUp(self):
        self.client = Client(self.server())

    def test_every_api_shows_a_write_immediately(self):
        self.write_through_every_api(self.client, lambda *state: self.expect(self.client, *state))

    def test_an_instance_that_moves_leaves_its_old_service(self):
        self.client.native(1)
        self.expect(self.client, "1")
        self.client.native(1, service="db")
        for path in (SERVICE, HEALTH, "/eureka/apps/WEB", "/eureka/vips/web"):
            self.assertEqual(self.client.listed(path), "", path)

    def test_other_readers_do_not_bring_back_an_old_response(self):
        paths, is_done = (SERVICE, HEALTH, "/eureka/apps/WEB", "/eureka/apps"), False

        def read(path):
            while not is_done:
                self.client.get(path)

        with ThreadPoolExecutor() as pool:
            readers = [pool.submit(read, path) for path in paths]
            try:
                for digit in "123456789" * 5:
                    self.client.native(digit)
                    self.assertEqual([self.client.listed(path) for path in paths], [digit] * len(paths))
            finally:
                is_done = True
        for reader in readers:
            reader.result()

    def test_node_checks(self):
        client = self.client
        client.catalog(1)
        client.agent(2)
        for status, healthy in (("passing", "12"), ("critical", "2"), ("passing", "12")):
            client.catalog(Check={"CheckID": "disk", "Name": "disk", "Status": status})
            self.expect(client, "12", healthy)
            self.assertEqual("disk" in client.get("/v1/health/state/critical").text, status == "critical")
        # A new output changes neither the instance nor its status.
        client.catalog(Check={"CheckID": "disk", "Name": "disk", "Status": "passing", "Output": "half full"})
        self.assertIn("half full", client.get(HEALTH).text)
        for enable, healthy in (("true", "1"), ("false", "12")):
            client.call("PUT", f"/v1/agent/maintenance?enable={enable}")
            self.expect(client, "12", healthy)

    def test_node_metadata_and_tags(self):
        client = self.client
        client.catalog(1)
        for rack, other in (("rack-a", "rack-b"), ("rack-b", "rack-a"), ("rack-a", "rack-b")):
            client.catalog(NodeMeta={"rack": rack})
            for path in (HEALTH, "/v1/catalog/service/web", "/v1/catalog/nodes", "/v1/catalog/node/ext") * 2:
                self.assertIn(rack, client.get(path).text, path)
            self.assertEqual([client.listed(f"{HEALTH}?node-meta=rack:{name}") for name in (rack, other)], ["1", ""])
            self.assertEqual(client.call("GET", f"/v1/catalog/services?node-meta=rack:{other}"), {})
        for tags in (["blue"], ["green"], []):
            client.catalog(1, tags)
            self.assertEqual(client.call("GET", "/v1/catalog/services")["web"], tags)
            self.assertEqual(client.listed(HEALTH + "?tag=blue"), "1" if "blue" in tags else "")

    def test_heartbeat_fields(self):
        client = self.client
        client.native(1)
        client.eureka(2)

        def shown(path, name):
            return set(re.findall(rf'"{name}":\s*("[^"]+"|\d+)', client.get(path, JSON).text))

        def check(heartbeat, name, instance, *lists):
            """The lists show the new value as soon as the instance's own route does."""
            before, *_ = (shown(path, name) for path in (instance, *lists))
            renewed = wait_for(lambda: (client.call("PUT", heartbeat), shown(instance, name) - before)[1], "it renews")
            for path in lists:
                self.assertLessEqual(renewed, shown(path, name), path)

        for native, eureka, heartbeat in (
            ("/api/v1/instances/n", "/eureka/apps/web/n", "/api/v1/instances/n/heartbeat"),
            ("/api/v1/instances/web:e", "/eureka/apps/web/e", "/eureka/apps/web/e"),
        ):
            check(heartbeat, "last_heartbeat", native, SERVICE, SERVICE + "?healthy=true", "/api/v1/instances")
            check(heartbeat, "lastRenewalTimestamp", eureka, "/eureka/apps/WEB", "/eureka/vips/web")

    def test_blocking_queries(self):
        client = self.client
        client.catalog(1)
        client.native(9, service="db")
        index = client.get(HEALTH).getheader("X-Consul-Index")
        client.native(8, service="db")
        self.assertEqual(client.get(HEALTH).getheader("X-Consul-Index"), index)
        with ThreadPoolExecutor(8) as pool:
            # The last response does not change, so its query may block until the time is up.
            options = ["wait=50s", "wait=50s&passing", "wait=50s&tag=blue", "wait=1s&tag=green"] * 2
            waiters = [pool.submit(client.listed, f"{HEALTH}?index={index}&{option}") for option in options]
            client.catalog(2, ["blue"])
            self.assertEqual([waiter.result() for waiter in waiters], ["2", "2", "2", ""] * 2)
        self.assertGreater(int(client.get(HEALTH).getheader("X-Consul-Index")), int(index))


class EntityTags(ReadTest):
    def setUp(self):
        self.client = Client(self.server(persistent=True))
        self.client.native(1)

    def tag(self, path=SERVICE):
        return self.client.get(path).getheader("ETag")

    def test_if_none_match(self):
        tag = self.tag()
        self.assertRegex(tag, r'^W/"[^"]+"$')
        for header in (tag, tag.removeprefix("W/"), f'"other", {tag}', "*"):
            response = self.client.get(SERVICE, {"If-None-Match": header})
            self.assertEqual((response.status, response.text, response.getheader("ETag")), (304, "", tag), header)
        for header in ('W/"other"', "malformed"):
            self.assertEqual(self.client.listed(SERVICE, {"If-None-Match": header}), "1", header)
        self.assertEqual(self.client.get("/api/v1/services/db", {"If-None-Match": "*"}).status, 404)

    def test_heartbeats_and_other_services_leave_it_unchanged(self):
        first = self.client.get(SERVICE)
        self.client.native(2, "d", "db")

        def renews():
            self.client.call("PUT", "/api/v1/instances/n/heartbeat")
            return self.client.get(SERVICE).text != first.text

        wait_for(renews, "last_heartbeat changes")
        self.assertEqual(self.client.get(SERVICE, {"If-None-Match": first.getheader("ETag")}).status, 304)

    def test_every_change_invalidates_it(self):
        client = self.client
        client.native(2, "other")
        for write in (
            lambda: client.native(3),
            lambda: client.native(3, metadata={"a": 1}),
            lambda: client.native(3, metadata={"a": 1}, lease=300),
            lambda: client.call("PUT", "/api/v1/hosts/10.0.0.1/drain"),
            lambda: client.call("DELETE", "/api/v1/hosts/10.0.0.1/drain"),
            lambda: client.call("DELETE", "/api/v1/instances/other"),
        ):
            tags = {path: self.tag(path) for path in (SERVICE, SERVICE + "?healthy=true")}
            write()
            for path, tag in tags.items():
                self.assertEqual(client.get(path, {"If-None-Match": tag}).status, 200, path)

    def test_it_does_not_match_other_data_on_another_server(self):
        other = Client(self.server())
        other.native(2)
        self.assertEqual(other.listed(SERVICE, {"If-None-Match": self.tag()}), "2")

    def test_healthy(self):
        client = self.client
        client.native(2, "starting", status="STARTING")
        client.native(3, "checked", checks=[{"type": "ttl", "ttl": "1h"}])
        for state, healthy in (("passing", "13"), ("critical", "1"), ("warning", "13")):
            client.call("PUT", "/api/v1/instances/checked/checks/ttl", {"state": state})
            self.assertEqual(client.listed(SERVICE + "?healthy=true"), healthy)
            self.assertEqual(client.listed(SERVICE + "?healthy=false"), "123")
        client.call("PUT", "/api/v1/hosts/10.0.0.1/drain")
        self.assertEqual(client.call("GET", SERVICE + "?healthy=true")["instances"], [])
        self.assertEqual(client.get(SERVICE + "?healthy=maybe").status, 400)


class Tenants(ReadTest):
    def setUp(self):
        self.secret = self.directory() / "jwt.secret"
        self.secret.write_text("0123456789abcdef" * 4)
        self.node = self.server("--auth", "jwt", "--jwt-secret-file", self.secret)

    def client(self, namespace, *scope):
        command = [os.environ["REGDNS"], "token", "--namespace", namespace, "--jwt-secret-file", self.secret, *scope]
        token = subprocess.run(command, check=True, capture_output=True, text=True, timeout=60).stdout.strip()
        return Client(self.node, token)

    def test_namespaces(self):
        first, second, empty = map(self.client, ("default", "shop", "empty"))
        first.native(1)
        second.native(2)
        for client, instances in ((first, "1"), (second, "2"), (empty, ""), (first, "1")):
            self.expect(client, instances)
        self.assertEqual(second.listed(SERVICE, {"If-None-Match": first.get(SERVICE).getheader("ETag")}), "2")
        for path, headers in ALL + HEALTHY:
            self.assertIn(Client(self.node).get(path, headers).status, (401, 403), path)

    def test_scopes(self):
        """Only tokens that may write a service see the credentials in its checks."""
        full = self.client("default")
        owner, stranger = (self.client("default", "--service", name) for name in ("web", "db"))
        probe = {"type": "http", "path": "/?key=s3cr3t", "headers": {"X-Key": "s3cr3t"}, "interval": "1h"}
        endpoint = {"type": "tcp", "value": f"127.0.0.1:{free_port()}"}
        full.native(1, endpoint=endpoint, checks=[probe])
        for client in (full, stranger, owner, stranger, full):
            self.assertEqual('X-Key":"s3cr3t' in client.get(SERVICE).text, client is not stranger)
            for path, headers in ALL:
                text = client.get(path, headers).text
                self.assertIn(endpoint["value"].partition(":")[2], text, path)
                if client is stranger:
                    self.assertNotIn("s3cr3t", text, path)


class ChangesFromElsewhere(ReadTest):
    def test_gossip(self):
        writer, reader = map(Client, self.cluster(2))
        self.write_through_every_api(writer, lambda *state: self.eventually(reader, *state))

    def test_a_failed_agent(self):
        writer, reader = map(Client, self.cluster(2))
        writer.agent(1)
        self.eventually(reader, "1")
        writer.server.kill()
        self.eventually(reader, "1", "")
        self.assertIn("serfHealth", reader.get("/v1/health/state/critical").text)

    def test_etcd_as_the_store(self):
        flags = start_store(self, "etcd")
        writer, reader = (Client(self.server(*flags, node=name)) for name in ("n1", "n2"))
        self.write_through_every_api(writer, lambda *state: self.eventually(reader, *state))

    def test_expiry(self):
        client = Client(self.server("--lease-min", "1s"))
        client.native(1)
        client.native(2, "brief", lease=2)
        client.agent(3, Check={"TTL": "2s", "Status": "passing"})
        self.eventually(client, "13", "1")

    def test_restore_and_restart(self):
        client, file = Client(self.server("--node", "n1", persistent=True)), self.directory() / "backup"
        client.native(1, lease="never")
        client.catalog(2)
        client.cli("backup", file)
        client.native(3, lease="never")
        client.native(4, "new", lease="never")
        self.expect(client, "234")
        tag = client.get(SERVICE).getheader("ETag")
        client.cli("restore", file, "--prune", "--yes")
        self.expect(client, "12")
        client.server.stop()
        client.server.start()
        self.expect(client, "12")
        self.assertEqual(client.listed(SERVICE, {"If-None-Match": tag}), "12")
        client.catalog(5)
        self.expect(client, "15")
