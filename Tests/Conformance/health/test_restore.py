"""Where the checks of a backup or an export run, and checks of the server's own addresses."""

import json
import os
import subprocess

from servers import enter_private_network, wait_for
from support import HealthTest

CHECK = {"type": "http", "interval": "200ms", "timeout": "2s", "fall": 1}
# A proxy header makes a request from loopback count as remote.
REMOTE = {"X-Forwarded-For": "127.0.0.9"}
# The only address of the private network that an interface has. The others are reachable, but foreign.
MACHINE = "10.77.0.1"


def setUpModule():
    enter_private_network()


def register_at_agent(server, name, check, address="10.77.0.5", headers=None):
    body = {"Name": name, "Address": address, "Port": 80, "Check": check}
    return server.request("PUT", "/v1/agent/service/register", body, headers)[0]


def probe_of(backend):
    return {"HTTP": f"http://{backend.endpoint}/", "Interval": "1s"}


def entries(server, route="backup"):
    lines = map(json.loads, server.call("GET", f"/api/v1/{route}").splitlines())
    return [line for line in lines if "instance" in line or "consul_node" in line]


def restore(server, lines, headers=None):
    body = {"operations": [{"put": json.dumps(line)} for line in lines]}
    return server.call("POST", "/api/v1/restore", body, headers)["results"]


def statuses(results):
    return [result["status"] for result in results]


class LoopbackChecks(HealthTest):
    def register(self, node, service):
        backend = self.backend()
        check = {**CHECK, "host": backend.host, "port": backend.port}
        node.register(service, "10.77.0.5:80", check, instance_id=service)

    def test_a_restore_leaves_a_failing_check_at_its_home(self):
        first, second = self.cluster(2)
        backend = self.backend("10.77.0.5")
        backend.status = 503
        first.register("a", backend.endpoint, CHECK, instance_id="a")
        wait_for(lambda: "503" in str(second.instance("a")), "the failure has replicated")
        self.assertEqual(statuses(restore(second, entries(second))), ["ok"])
        self.assertEqual(second.health("a")["node"], "n1")

    def test_each_node_restores_only_its_own(self):
        first, second = nodes = self.cluster(2)
        self.register(first, "a")
        self.register(second, "b")
        wait_for(lambda: first.addresses("a") and first.addresses("b"), "both resolve")
        file = self.directory() / "backup"

        def run(command, node):
            arguments = [os.environ["REGDNS"], command, file, "--server", node.http, "--output", "table"]
            return subprocess.run(arguments, capture_output=True, text=True, timeout=60, check=True).stdout

        run("backup", first)
        self.assertIn("2 unchanged", run("restore", first))
        for service in "ab":
            first.call("DELETE", f"/api/v1/instances/{service}")
        wait_for(lambda: not entries(second), "both are deleted")
        self.assertIn("skipped instance b/b: only node n2 may run", run("restore", first))
        self.assertFalse(first.instance("b"))
        wait_for(lambda: second.instance("a"), "the first restore has replicated")
        self.assertIn("1 created, 1 unchanged", run("restore", second))
        for node in nodes:
            wait_for(lambda node=node: node.addresses("a") and node.addresses("b"), "both resolve again")
            self.assertEqual([node.health(service)["node"] for service in "ab"], ["n1", "n2"])

    def test_other_nodes_and_remote_clients_skip_them(self):
        source = self.server(node="old")
        self.register(source, "a")
        self.assertEqual(register_at_agent(source, "b", probe_of(self.backend())), 200)
        source.register("c", "10.77.0.5:80", lease="never")
        lines = entries(source)
        for target, headers in ((self.server(node="new"), None), (self.server(node="old"), REMOTE)):
            results = restore(target, lines, headers)
            self.assertEqual(statuses(results), ["skipped", "skipped", "ok"])
            for line, result in zip(lines[:2], results, strict=False):
                self.assertIn("node old", result["reason"])
                status, error = target.request("POST", "/api/v1/import", line, headers)
                self.assertEqual(status, 400)
                self.assertIn("node old", str(error))
            self.assertEqual(target.call("GET", "/api/v1/services")["services"], ["c"])
        self.assertEqual(statuses(restore(target, lines)), ["ok"] * 3)
        wait_for(lambda: target.addresses("a") and target.addresses("b"), "both checks pass")

    def test_an_older_backup_names_no_node(self):
        first, second = self.cluster(2)
        self.register(second, "a")
        (line,) = entries(second)
        unnamed = {"instance": line["instance"]}
        second.call("DELETE", "/api/v1/instances/a")
        target = self.server(node="new")
        self.assertEqual(statuses(restore(target, [unnamed], REMOTE)), ["skipped"])
        self.assertIn("does not name the node", restore(target, [unnamed])[0]["reason"])
        wait_for(lambda: target.addresses("a"), "the check passes")

        # A backup that names the node brings back a check that an older one has moved.
        wait_for(lambda: not first.instance("a"), "the instance is deleted")
        restore(first, [unnamed])
        wait_for(lambda: second.health("a").get("node") == "n1", "the check runs on the wrong node")
        restore(second, [line])
        wait_for(lambda: first.health("a").get("node") == "n2", "the check is back")

    def test_an_older_backup_has_the_address_of_a_member(self):
        first = self.server("--gossip", "10.77.0.2:0", "--insecure", node="n1")
        self.server("--gossip", "10.77.0.5:0", "--insecure", "--join", first.gossip, node="n2")
        wait_for(lambda: len(first.call("GET", "/v1/agent/members")) == 2, "both nodes are members")
        source = self.server()
        self.register(source, "a")
        (result,) = restore(first, [{"instance": entries(source)[0]["instance"]}])
        self.assertEqual(result["status"], "skipped")
        self.assertIn("node n2", result["reason"])


class ConsulChecks(HealthTest):
    def test_services_are_critical_until_their_agent_joins(self):
        source, backend = self.server(node="old"), self.backend("10.77.0.5")
        register_at_agent(source, "probed", probe_of(backend))
        register_at_agent(source, "reported", {"TTL": "1h", "Status": "passing"})
        register_at_agent(source, "plain", None)
        wait_for(lambda: source.addresses("probed"), "the check passes")
        lines = entries(source)
        source.stop()

        imported, (target,) = self.server(node="new"), self.cluster(1)
        for line in lines:
            imported.call("POST", "/api/v1/import", line)
        warnings = [result.get("reason", "") for result in restore(target, lines)]
        self.assertEqual(sum("critical until node old joins" in warning for warning in warnings), 2)
        for node in (imported, target):
            self.assertEqual([bool(node.addresses(name)) for name in ("probed", "reported", "plain")], [0, 0, 1])
            self.assertEqual(node.call("GET", "/v1/health/service/probed?passing"), [])
            self.assertEqual(entries(node), lines)

        self.server("--gossip", "127.0.0.1:0", "--gossip-profile", "local", "--join", target.gossip, node="old")
        wait_for(lambda: target.addresses("probed") and target.addresses("reported"), "the agent has taken over")
        backend.status = 500
        wait_for(lambda: not target.addresses("probed"), "the check fails")

    def test_a_node_check_needs_its_agent_too(self):
        source, target = self.server(node="old"), self.server(node="new")
        source.call("PUT", "/v1/agent/check/register", {"Name": "front", **probe_of(self.backend())})
        register_at_agent(source, "plain", None)
        wait_for(lambda: source.addresses("plain"), "the node's check passes")
        self.assertIn('check "front" may not probe loopback', restore(target, entries(source))[0]["reason"])
        self.assertEqual(target.addresses("plain"), [])

    def test_a_check_that_no_agent_can_run_is_critical(self):
        server = self.server()
        register_at_agent(server, "web", probe_of(self.backend("10.77.0.5")))
        wait_for(lambda: server.addresses("web"), "the check passes")
        (line,) = entries(server)
        line["details"]["extra"]["Checks"][0].update(Type="script", Definition={"Args": ["true"], "Interval": "1s"})
        self.assertEqual(statuses(restore(server, [line])), ["ok"])
        wait_for(lambda: not server.addresses("web"), "the service is critical")
        self.assertIn("Not probed", server.call("GET", "/v1/health/checks/web")[0]["Output"])


class OwnAddresses(HealthTest):
    def test_a_local_client_may_check_the_machine(self):
        server, backend = self.server(node="old"), self.backend(MACHINE)
        self.assertEqual(register_at_agent(server, "a", probe_of(backend), headers=REMOTE), 400)
        self.assertEqual(register_at_agent(server, "a", probe_of(self.backend("10.77.0.9"))), 400)
        self.assertEqual(register_at_agent(server, "a", probe_of(backend)), 200)
        server.register("b", "10.77.0.5:80", {**CHECK, "host": MACHINE, "port": backend.port})
        wait_for(lambda: server.addresses("a") and server.addresses("b"), "both checks pass")
        # Like a loopback check, the native check belongs to its node.
        self.assertEqual(statuses(restore(self.server(node="new"), entries(server))), ["ok", "skipped"])

    def test_a_check_may_give_an_address_of_the_instance_name(self):
        hosts = self.directory() / "hosts"
        hosts.write_text("10.77.0.5 web.test\n")
        # The mount namespace is private.
        subprocess.run(["mount", "--bind", hosts, "/etc/hosts"], check=True, timeout=20)
        self.addCleanup(subprocess.run, ["umount", "/etc/hosts"], check=True, timeout=20)
        server, own, other = self.server(), self.backend("10.77.0.5"), self.backend("10.77.0.9")

        def output(name):
            return server.call("GET", f"/v1/health/checks/{name}")[0]["Output"]

        for name, backend in (("own", own), ("other", other)):
            self.assertEqual(register_at_agent(server, name, probe_of(backend), "web.test", REMOTE), 200)
        wait_for(lambda: output("own").endswith("200 OK"), "the check passes")
        wait_for(lambda: output("other").startswith("Not probed: 10.77.0.9 is neither"), "the other check is blocked")
        self.assertEqual(other.paths, [])
