"""An edit through any API changes only its own property of an instance, whichever API registered the instance."""

import itertools
import json

from servers import wait_for
from support import ChangeTest, eureka_instance, history, output, run

OUT = "OUT_OF_SERVICE"
TAGS, METADATA = ["blue", "v1"], {"team": "core"}
NUMBERS = itertools.count()


class Instance:
    """The only instance of a new service. A subclass registers it through one API."""

    address = "10.0.0.5"
    # The query of the request that removes the status override.
    removal_query = ""

    def __init__(self, node):
        self.node, self.service = node, f"s{next(NUMBERS)}"
        self.id = self.eureka_id = self.service

    def call(self, method, suffix="", body=None):
        return self.node.call(method, f"/api/v1/instances/{self.id}{suffix}", body)

    def eureka(self, method, suffix=""):
        path = f"/eureka/apps/{self.service}/{self.eureka_id}{suffix}"
        return self.node.call(method, path, None, {"Accept": "application/json"})

    def patch(self, **fields):
        self.call("PATCH", "", fields)

    def override(self):
        self.eureka("PUT", f"/status?value={OUT}")

    def remove_override(self):
        self.eureka("DELETE", f"/status{self.removal_query}")

    def drain(self, reason="upgrade"):
        self.call("PUT", "/drain", {"reason": reason})

    def undrain(self):
        self.call("DELETE", "/drain")

    def undo(self):
        entries = history(self.node, f"service_name={self.service}")
        output(self.node, "undo", next(entry["id"] for entry in entries if entry["cause"] == "request"))

    def holders(self):
        return []

    def properties(self):
        """Returns what the HTTP API and the Eureka API show. Each check and metadata key is a property of its own."""
        shown, eureka = self.call("GET"), self.eureka("GET")["instance"]
        health = shown.get("health", {})
        found = {name: shown.get(name) for name in ("locality", "tags", "ttl", "ttl_answer", "checks")}
        found |= {name: 0 if shown.get(f"zero_{name}") else shown.get(name) for name in ("priority", "weight")}
        found |= {f"metadata {key}": value for key, value in shown.get("metadata", {}).items()}
        # This key repeats the locality of a Consul service.
        found.pop("metadata regdns-locality", None)
        for check in health.get("checks", []):
            name = check["id"].removeprefix(f"{self.service}-").removesuffix(f":{self.service}")
            found |= {f"check {name}": check["state"], f"output {name}": check["output"]}
        found |= {"address": eureka["ipAddr"], "holders": self.holders()}
        found["status"] = shown.get("owner_status", shown["status"])
        found["override"] = None if eureka["overriddenstatus"] == "UNKNOWN" else eureka["overriddenstatus"]
        found["drain"] = health.get("drain", {}).get("reason")
        return present(found)


class Native(Instance):
    def register(self, lease=600):
        # A holder joins with a registration, which replaces the instance, so both join before the properties are set.
        for holder in ("a", "b"):
            fields = {"instance_id": self.id, "holder": holder, "lease": lease, "tags": TAGS, "metadata": METADATA}
            self.node.register(self.service, f"{self.address}:80", {"id": "main", "type": "ttl", "ttl": "1h"}, **fields)
        self.report("passing", "first")
        return {"holders": ["a", "b"], "check main": "passing", "output main": "first"}

    def report(self, state, note):
        self.call("PUT", "/checks/main", {"state": state, "output": note})

    def holders(self):
        line = exported(self.node.call("GET", "/api/v1/export"), self.id)
        return sorted(holder["name"] for holder in line.get("details", {}).get("extra", {}).get("holders", []))


class PermanentNative(Native):
    def register(self):
        return super().register("never")


class Eureka(Instance):
    # Without a value, the instance of a Eureka client is UNKNOWN until the client registers again.
    removal_query = "?value=UP"

    def register(self):
        self.id, self.eureka_id = f"{self.service}:e1", "e1"
        body = eureka_instance(self.service, lease=600)
        body["instance"]["metadata"] = METADATA
        self.node.call("POST", f"/eureka/apps/{self.service}", body)
        self.patch(tags=TAGS)
        return {}


class AgentService(Instance):
    def register(self):
        self.id = self.eureka_id = f"{self.node.name}:{self.service}"
        self.agent("check/register", {"ID": "host", "Name": "host", "TTL": "1h", "Status": "passing"})
        service = {"Name": self.service, "Address": self.address, "Port": 80, "Tags": TAGS, "Meta": METADATA}
        check = {"CheckID": f"{self.service}-main", "TTL": "1h", "Status": "passing"}
        self.agent("service/register", {**service, "Check": check})
        return {"check main": "passing", "check host": "passing"}

    def agent(self, path, body=None):
        self.node.call("PUT", f"/v1/agent/{path}", body)

    def report(self, state, note, check=None):
        word = {"passing": "pass", "warning": "warn", "critical": "fail"}[state]
        self.agent(f"check/{word}/{check or f'{self.service}-main'}?note={note}")

    def report_node(self, state):
        self.report(state, "", "host")

    def add_check(self):
        check = {"ID": f"{self.service}-more", "Name": "more", "TTL": "1h", "Status": "passing"}
        self.agent("check/register", {**check, "ServiceID": self.service})

    def remove_check(self, name):
        self.agent(f"check/deregister/{self.service}-{name}")

    def maintain(self, scope, enable):
        path = f"service/maintenance/{self.service}" if scope == "service" else "maintenance"
        self.agent(f"{path}?enable={enable}&reason=repair")


class CatalogService(Instance):
    """A service without an address of its own, on a catalog node of the same name."""

    def register(self):
        self.id = self.eureka_id = f"{self.service}:{self.service}"
        self.report_node("passing")
        self.catalog(Service={"Service": self.service, "Port": 80, "Tags": TAGS, "Meta": METADATA})
        self.report("passing", "first")
        return {"check main": "passing", "check host": "passing"}

    def catalog(self, route="register", **fields):
        self.node.call("PUT", f"/v1/catalog/{route}", {"Node": self.service, "Address": self.address, **fields})

    def report(self, state, note, name="main"):
        check = {"CheckID": f"{self.service}-{name}", "Name": name, "ServiceID": self.service}
        self.catalog(Check={**check, "Status": state, "Output": note})

    def report_node(self, state):
        self.catalog(Check={"CheckID": "host", "Name": "host", "Status": state})

    def add_check(self):
        self.report("passing", "", "more")

    def remove_check(self, name):
        self.catalog("deregister", CheckID=f"{self.service}-{name}")

    def move(self, address):
        self.address = address
        self.catalog()


def present(properties):
    return {name: value for name, value in properties.items() if value not in (None, "", [])}


def exported(text, instance_id):
    lines = map(json.loads, text.splitlines())
    return next(line for line in lines if line.get("instance", {}).get("instance_id") == instance_id)


# A step is an action on an instance, and the properties that the action must change. None removes a property.
def patch(**fields):
    return lambda it: it.patch(**fields), fields


def report(state, note):
    return lambda it: it.report(state, note), {"check main": state, "output main": note}


def report_node(state):
    return lambda it: it.report_node(state), {"check host": state}


def maintenance(scope):
    started = {f"check _{scope}_maintenance": "maintenance", f"output _{scope}_maintenance": "repair"}
    return [
        (lambda it: it.maintain(scope, "true"), started),
        (lambda it: it.maintain(scope, "false"), dict.fromkeys(started)),
    ]


OVERRIDE = Instance.override, {"override": OUT, "status": OUT}
REMOVE_OVERRIDE = Instance.remove_override, {"override": None, "status": "UP"}
DRAIN = Instance.drain, {"drain": "upgrade"}
UNDRAIN = Instance.undrain, {"drain": None}
SET_METADATA = lambda it: it.eureka("PUT", "/metadata?owner=ops"), {"metadata owner": "ops"}
ROUTING = patch(priority=0, weight=0, locality="eu/a")

# The properties that an instance gets before an edit, in addition to the tags, metadata, checks and holders.
STATES = {
    "in service": [ROUTING],
    "overridden": [ROUTING, OVERRIDE],
    "drained": [ROUTING, DRAIN],
    "only overridden": [OVERRIDE],
}

# Each edit starts with a new instance, and leaves its checks healthy.
EDITS = {
    "PATCH priority": [patch(priority=7), patch(priority=0)],
    "PATCH weight": [patch(weight=7), patch(weight=0)],
    "PATCH locality": [patch(locality="us/b"), patch(locality=None)],
    "PATCH tags": [patch(tags=["green"]), patch(tags=None)],
    "drain": [(lambda it: it.drain("disk"), {"drain": "disk"}), UNDRAIN],
    "Eureka status": [(lambda it: it.eureka("PUT", "/status?value=DOWN"), {"override": "DOWN", "status": "DOWN"})],
    "Eureka metadata": [SET_METADATA],
    "undo of PATCH": [patch(tags=["green"]), (Instance.undo, {"tags": TAGS})],
    "undo of Eureka metadata": [SET_METADATA, (Instance.undo, {"metadata owner": None})],
}
REPORTS = {
    "passing report": [report("passing", "second")],
    "warning report": [report("warning", "slow"), report("passing", "fast")],
    "critical report": [report("critical", "down"), report("passing", "back")],
}
LEASED_EDITS = {
    "PATCH ttl_answer": [patch(ttl_answer=5)],
    "heartbeat": [(lambda it: it.call("PUT", "/heartbeat"), {})],
    "Eureka renewal": [(lambda it: it.eureka("PUT"), {})],
}
HOLDER_EDITS = {
    "heartbeat of a holder": [(lambda it: it.call("PUT", "/heartbeat?holder=b"), {})],
    "release of a holder": [(lambda it: it.call("DELETE", "?holder=b"), {"holders": ["a"]})],
}
CONSUL_EDITS = {
    "new check": [
        (lambda it: it.add_check(), {"check more": "passing"}),
        (lambda it: it.remove_check("more"), {"check more": None}),
    ],
    "removal of the last check": [(lambda it: it.remove_check("main"), {"check main": None, "output main": None})],
    "node check": [report_node("warning"), report_node("critical"), report_node("passing")],
}
AGENT_EDITS = {"service maintenance": maintenance("service"), "node maintenance": maintenance("node")}
CATALOG_EDITS = {"move of the node": [(lambda it: it.move("10.0.0.6"), {"address": "10.0.0.6"})]}


class Properties(ChangeTest):
    def setUp(self):
        self.node = self.start()

    def start(self):
        return self.server("--advertise", "10.0.0.1:0", node="n1")

    def assert_properties(self, found, expected, when):
        names = sorted(name for name in {*found, *expected} if found.get(name) != expected.get(name))
        if names:
            differences = (f"{name} is {found.get(name)!r} instead of {expected.get(name)!r}" for name in names)
            self.fail(f"{when}: {', '.join(differences)}")

    def create(self, kind, steps):
        """Returns a new instance and its properties, after verifying that it has all that were set."""
        instance = kind(self.node)
        expected = {"tags": TAGS, "metadata team": "core", "address": instance.address, "status": "UP"}
        expected |= instance.register()
        for action, changes in steps:
            action(instance)
            expected |= changes
        found = instance.properties()
        self.assert_properties(found, found | expected, "before the edit")
        return instance, found

    def apply(self, instance, expected, steps):
        """Runs every step before the first assertion, so that a failure leaves the shared agent node healthy."""
        results = []
        for number, (action, changes) in enumerate(steps, 1):
            action(instance)
            expected = present(expected | changes)
            results.append((instance.properties(), expected, f"after step {number}"))
        for result in results:
            self.assert_properties(*result)
        return expected

    def assert_returns_to_dns(self, instance, expected):
        for name, step in (("drain", UNDRAIN), ("override", REMOVE_OVERRIDE)):
            if name in expected:
                wait_for(lambda: not instance.node.addresses(instance.service), f"the {name} takes effect")
                step[0](instance)
                expected = present(expected | step[1])
                self.assert_properties(instance.properties(), expected, f"after the removal of the {name}")
        wait_for(lambda: instance.node.addresses(instance.service) == [expected["address"]], "the instance resolves")

    def check_edits(self, kind, edits):
        for (state, setup), (edit, steps) in itertools.product(STATES.items(), edits.items()):
            with self.subTest(state=state, edit=edit):
                instance, expected = self.create(kind, setup)
                self.assert_returns_to_dns(instance, self.apply(instance, expected, steps))
                instance.call("DELETE")

    def check_copy(self, kinds, save, load):
        states = {**STATES, "drained and overridden": [ROUTING, DRAIN, OVERRIDE]}
        cases = []
        for kind, (state, steps) in itertools.product(kinds, states.items()):
            with self.subTest(kind=kind.__name__, state=state):
                cases.append((state, *self.create(kind, steps)))
        path, copy = self.directory() / "saved", self.start()
        for node, name in ((self.node, save), (copy, load)):
            result = run(node, name, path)
            self.assertEqual(result.returncode, 0, result.stderr)
        for state, instance, expected in cases:
            with self.subTest(kind=type(instance).__name__, state=state):
                instance.node = copy
                if isinstance(instance, Native):
                    # The file has the checks of the HTTP API without their results.
                    instance.report("passing", "first")
                self.assert_properties(instance.properties(), expected, f"after the {load}")
                self.assert_returns_to_dns(instance, expected)

    def test_edits_of_an_http_api_instance(self):
        self.check_edits(Native, EDITS | REPORTS | LEASED_EDITS | HOLDER_EDITS)

    def test_edits_of_a_eureka_instance(self):
        self.check_edits(Eureka, EDITS | LEASED_EDITS)

    def test_edits_of_a_consul_agent_service(self):
        self.check_edits(AgentService, EDITS | REPORTS | CONSUL_EDITS | AGENT_EDITS)

    def test_edits_of_a_consul_catalog_service(self):
        self.check_edits(CatalogService, EDITS | REPORTS | CONSUL_EDITS | CATALOG_EDITS)

    def test_export_and_import(self):
        self.check_copy((Native, Eureka, AgentService, CatalogService), "export", "import")

    def test_backup_and_restore(self):
        # A backup omits leased instances, and every Eureka instance has a lease.
        self.check_copy((PermanentNative, AgentService, CatalogService), "backup", "restore")

    def test_an_edited_consul_service_still_belongs_to_its_agent(self):
        edits = {"none": [], "override": [OVERRIDE], "removed override": [OVERRIDE, REMOVE_OVERRIDE]}
        for edit, steps in (edits | {"metadata": [SET_METADATA], "PATCH": [ROUTING]}).items():
            with self.subTest(edit=edit):
                instance, expected = self.create(AgentService, steps)
                self.assertIn(instance.service, self.node.call("GET", "/v1/agent/services"))
                extra = exported(run(self.node, "export").stdout, instance.id)["details"]["extra"]
                self.assertEqual(extra["Node"], "n1")
                self.assertNotIn("Agent", list(extra))
                # The export proves nothing if the agent has reverted the edit in the meantime.
                self.assert_properties(instance.properties(), expected, "after the export")
