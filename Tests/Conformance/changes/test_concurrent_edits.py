"""64 concurrent edits of one entry succeed through each API and with each store, and none of them is lost."""

import base64
import collections
import itertools
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

from memory.ballast import start_store
from servers import wait_for
from support import ChangeTest, eureka_instance

COUNT, MAX_HOLDERS, MAX_CHECKS = 64, 32, 16
CHECKS = [{"id": f"c{n}", "type": "ttl", "ttl": "1h"} for n in range(MAX_CHECKS)]
# Only one request of a test writes each of these fields, so the loss of that request is visible.
FIELDS = {"priority": 7, "tags": ["green"], "locality": "eu/a"}
NUMBERS = itertools.count()
ALL_STORED = "all nodes have every update"


def contains(found, expected):
    return all(found.get(name) == value for name, value in expected.items())


class Cases:
    """The cases for every store. They share the `nodes` that a subclass starts, and each uses a new `service`."""

    @classmethod
    def setUpClass(cls):
        owner = ChangeTest()
        cls.addClassCleanup(owner.doCleanups)
        cls.nodes = cls.start(owner)

    def setUp(self):
        self.first, self.service = self.nodes[0], f"s{next(NUMBERS)}"

    def together(self, requests):
        """Sends the requests concurrently, to the nodes in rotation. All must succeed. Returns the response bodies.

        A request is a tuple of the arguments of `Server.request`, optionally after the node that must receive it.
        """
        self.assertEqual(len(requests), COUNT)
        barrier = threading.Barrier(COUNT, timeout=60)

        def send(node, request):
            if not isinstance(request[0], str):
                node, *request = request
            barrier.wait()
            return node.request(*request)

        with ThreadPoolExecutor(COUNT) as pool:
            responses = list(pool.map(send, itertools.cycle(self.nodes), requests))
        rejected = collections.Counter(f"{status} {body}" for status, body in responses if not 200 <= status < 300)
        if rejected:
            self.fail(f"{rejected.total()} of {COUNT} requests were rejected: {dict(rejected)}")
        return [body for _, body in responses]

    def expect(self, read, condition, what=ALL_STORED):
        """Waits until `read` returns the same value for all nodes, and the value meets the condition."""
        values = []

        def is_met():
            values[:] = map(read, self.nodes)
            return all(value == values[0] for value in values) and condition(values[0])

        try:
            wait_for(is_met, what)
        except AssertionError as error:
            raise AssertionError(f"{error}; the nodes have {values}") from None

    def expect_instance(self, condition, what=ALL_STORED):
        def read(node):
            instance = node.instance(self.id)
            health = instance.get("health", {})
            instance |= {check["id"]: (check["state"], check["output"]) for check in health.get("checks", [])}
            instance["owner_status"] = instance.get("owner_status", instance.get("status"))
            instance["drain"] = health.get("drain", {}).get("reason")
            return {name: value for name, value in instance.items() if name not in ("last_heartbeat", "health")}

        self.expect(read, condition, what)

    def select(self, instance_id, eureka_id=None):
        """Waits until all nodes have a new instance, and sets its `id` and its paths in the two APIs."""
        self.id, self.path = instance_id, f"/api/v1/instances/{instance_id}"
        self.eureka = f"/eureka/apps/{self.service}/{eureka_id or instance_id}"
        self.expect(lambda node: node.instance(instance_id).get("id"), bool, "all nodes have the instance")

    def register(self, *checks, **fields):
        self.select(self.first.register(self.service, "10.0.0.5:80", *checks, lease=600, **fields))

    def register_with_eureka(self):
        self.first.call("POST", f"/eureka/apps/{self.service}", eureka_instance(self.service, lease=600))
        self.select(f"{self.service}:e1", "e1")

    def patches(self, count):
        bodies = [{"weight": 2 + n} for n in range(count - len(FIELDS))]
        bodies[len(bodies) // 2 : len(bodies) // 2] = [{name: value} for name, value in FIELDS.items()]
        return [("PATCH", self.path, body) for body in bodies]

    def check_metadata_updates(self):
        metadata = {f"k{n}": str(n) for n in range(COUNT)}
        self.together([("PUT", f"{self.eureka}/metadata?{key}={value}") for key, value in metadata.items()])
        self.expect_instance(lambda instance: instance.get("metadata") == metadata)

    def check_mix(self, reports, results):
        """Sends the reports of 16 checks together with edits through the HTTP API and the Eureka API."""
        metadata = {f"k{n}": str(n) for n in range(16)}
        updates = [("PUT", f"{self.eureka}/metadata?{key}={value}") for key, value in metadata.items()]
        others = self.patches(30)
        others[8:8] = [("PUT", f"{self.eureka}/status?value=DOWN"), ("PUT", f"{self.path}/drain", {"reason": "disk"})]
        # Two neighbors of each kind, so that both nodes receive every kind.
        groups = [each[n : n + 2] for n in range(0, 16, 2) for each in (reports, updates, others[:16], others[16:])]
        self.together([request for group in groups for request in group])
        expected = {**FIELDS, **results, "owner_status": "DOWN", "drain": "disk"}
        self.expect_instance(lambda instance: contains(instance, expected) and contains(instance["metadata"], metadata))
        self.first.call("DELETE", f"{self.path}/drain")
        self.first.call("DELETE", f"{self.eureka}/status")
        self.expect_instance(lambda instance: instance["status"] == "UP", "the drain and the override are removed")

    def test_patches(self):
        self.register()
        self.together(self.patches(COUNT))
        self.expect_instance(lambda instance: contains(instance, FIELDS) and instance.get("weight") in range(2, COUNT))

    def test_joining_holders(self):
        self.register(instance_id=self.service, holder="first")
        body = {"service_name": self.service, "instance_id": self.id, "lease": 600}
        body["endpoint"] = {"type": "tcp", "value": "10.0.0.5:80"}
        names = [f"h{n}" for n in range(COUNT)]
        responses = self.together([("POST", "/api/v1/instances", {**body, "holder": name}) for name in names])
        for name, response in zip(names, responses, strict=True):
            self.assertIn(name, response["holders"])
        # If no registration overwrites another, each finds one more holder until the limit is reached.
        counts = sorted(len(response["holders"]) for response in responses)
        self.assertEqual(counts, [min(2 + n, MAX_HOLDERS) for n in range(COUNT)])
        # The other node may have made the last write. An edit returns only once this node has caught up with it.
        self.first.call("PATCH", self.path, {"tags": ["joined"]})
        batch = {"ids": [self.id] * (COUNT + 1), "holders": ["first", *names]}
        self.assertEqual(self.first.call("POST", "/api/v1/heartbeats", batch)["renewed"], MAX_HOLDERS)

    def test_eureka_metadata_updates(self):
        self.register_with_eureka()
        self.check_metadata_updates()

    def test_eureka_status_changes(self):
        def read(node):
            instance = node.call("GET", self.eureka, None, {"Accept": "application/json"})["instance"]
            return instance["status"], instance["overriddenstatus"]

        self.register_with_eureka()
        statuses = ["OUT_OF_SERVICE", "DOWN", "STARTING"]
        self.together([("PUT", f"{self.eureka}/status?value={statuses[n % 3]}") for n in range(COUNT)])
        self.expect(read, lambda shown: shown[0] == shown[1] and shown[0] in statuses)

    def test_check_reports(self):
        self.register(*CHECKS)
        reports = [(check["id"], f"{check['id']}-{n}") for check in CHECKS for n in range(COUNT // MAX_CHECKS)]
        self.together([("PUT", f"{self.path}/checks/{name}", {"output": note}) for name, note in reports])
        allowed = {(name, ("passing", note)) for name, note in reports}
        self.expect_instance(lambda instance: all((name, instance.get(name)) in allowed for name, _ in reports))

    def test_a_mix_of_apis_on_an_http_api_instance(self):
        self.register(*CHECKS, metadata={"team": "core"})
        names = [check["id"] for check in CHECKS]
        reports = [("PUT", f"{self.path}/checks/{name}", {"output": name}) for name in names]
        self.check_mix(reports, {name: ("passing", name) for name in names})


class ConsulCases(Cases):
    """Redis supports none of these. The agent routes cover one node's checks, so they all go to the first node."""

    def names(self, count=COUNT):
        return [f"{self.service}-{n}" for n in range(count)]

    def register_with_agent(self, names=()):
        checks = [{"CheckID": name, "TTL": "1h"} for name in names]
        service = {"Name": self.service, "Address": "10.0.0.5", "Port": 80, "Meta": {"team": "core"}, "Checks": checks}
        self.first.call("PUT", "/v1/agent/service/register", service)
        self.select(f"n1:{self.service}")

    def reports(self, names):
        return [(self.first, "PUT", f"/v1/agent/check/pass/{name}?note={name}") for name in names]

    def expect_checks(self, consul_node, field="Output"):
        """Waits until all 64 checks pass, and each has its own ID in `field`."""

        def read(node):
            checks = node.call("GET", f"/v1/health/node/{consul_node}")
            return {check["CheckID"]: (check["Status"], check[field]) for check in checks}

        self.expect(read, lambda checks: contains(checks, {name: ("passing", name) for name in self.names()}))

    def check_catalog_writes(self, **fields):
        node = {"Node": self.service, "Address": "10.0.0.5"}
        self.first.call("PUT", "/v1/catalog/register", {**node, "Service": {"Service": self.service, "Port": 80}})
        self.select(f"{self.service}:{self.service}")
        checks = [{"CheckID": name, "Name": name, "Status": "passing", "Output": name} for name in self.names()]
        self.together([("PUT", "/v1/catalog/register", {**node, "Check": check | fields}) for check in checks])
        self.expect_checks(self.service)

    def test_consul_reports_on_the_checks_of_a_node(self):
        # On the shared nodes, these checks would apply to the services of later tests.
        self.nodes = self.start(self)
        self.first = self.nodes[0]
        for name in self.names():
            self.first.call("PUT", "/v1/agent/check/register", {"Name": name, "TTL": "1h", "Status": "passing"})
        self.together(self.reports(self.names()))
        self.expect_checks("n1")

    def test_consul_reports_on_the_checks_of_a_service(self):
        self.register_with_agent(self.names())
        self.together(self.reports(self.names()))
        self.expect_checks("n1")

    def test_consul_check_registrations(self):
        self.register_with_agent()
        checks = [{"Name": name, "ServiceID": self.service, "TTL": "1h", "Status": "passing"} for name in self.names()]
        self.together([(self.first, "PUT", "/v1/agent/check/register", check) for check in checks])
        self.expect_checks("n1", "Name")

    def test_consul_catalog_checks_of_a_node(self):
        self.check_catalog_writes()

    def test_consul_catalog_checks_of_a_service(self):
        self.check_catalog_writes(ServiceID=self.service)

    def test_consul_kv_puts(self):
        # The flags are stored separately from the value, and must come from the same request.
        def read(node):
            status, entries = node.request("GET", path)
            return status == 200 and (entries[0]["Flags"], base64.b64decode(entries[0]["Value"]).decode())

        path, written = f"/v1/kv/{self.service}", [(n, f"value {n}") for n in range(COUNT)]
        responses = self.together([("PUT", f"{path}?flags={flags}", value) for flags, value in written])
        self.assertEqual(responses, [True] * COUNT)
        self.expect(read, lambda stored: stored in written)

    def test_a_mix_of_apis_on_a_consul_service(self):
        names = self.names(16)
        self.register_with_agent(names)
        self.check_mix(self.reports(names), {name: ("passing", name) for name in names})


class BuiltIn(ConsulCases, ChangeTest):
    @staticmethod
    def start(owner):
        return [owner.server(persistent=True, node="n1")]


class Etcd(ConsulCases, ChangeTest):
    @staticmethod
    def start(owner):
        return owner.pair("etcd")


class Redis(Cases, ChangeTest):
    @staticmethod
    def start(owner):
        flags = start_store(owner, "redis")
        # Without keyspace events, each wait for the other node takes up to two seconds.
        command = ["redis-cli", "-u", flags[-1], "config", "set", "notify-keyspace-events", "Exg$"]
        subprocess.run(command, capture_output=True, timeout=60, check=True)
        return [owner.server(*flags, node=name) for name in ("n1", "n2")]
