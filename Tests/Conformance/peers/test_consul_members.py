"""The `consul` CLI against one node and a gossip cluster, and that cluster next to three real agents."""

import re

import programs
from differential import Consul, send
from servers import ServerTest, enter_private_network, wait_for


def setUpModule():
    enter_private_network()


def consul(server, *arguments, **options):
    return programs.run("consul", *arguments, env={"CONSUL_HTTP_ADDR": server.http}, **options)


def output(server, *arguments):
    return consul(server, *arguments).stdout


def rows(server, *arguments):
    """Returns the words of each row of a table."""
    return [line.split() for line in output(server, *arguments).splitlines()[1:]]


def statuses(server):
    return {row[0]: row[2] for row in rows(server, "members")}


class CommandTest(ServerTest):
    def test_one_node(self):
        node = self.server("--consul-node-meta", "rack:r1", node="n1")
        self.assertEqual(
            rows(node, "members"), [["n1", "127.0.0.1:8301", "alive", "server", "1.8.0", "2", "dc1", "<all>"]]
        )
        self.assertEqual(rows(node, "members", "-wan")[0][0], "n1.dc1")
        self.assertIn("role=consul", output(node, "members", "-detailed"))
        self.assertIn("leader = true", output(node, "info"))
        self.assertIn("rack=r1", output(node, "catalog", "nodes", "-detailed"))
        self.assertEqual(output(node, "catalog", "datacenters"), "dc1\n")
        self.assertIn("reload triggered", output(node, "reload"))
        for command in (["leave"], ["join", "127.0.0.1:1"]):
            self.assertIn("does not gossip", consul(node, *command, check=False).stderr)
        self.assertIn("Could not find a coordinate", consul(node, "rtt", "n1", check=False).stderr)

    def test_services_and_maintenance(self):
        node = self.server(node="n1")
        consul(node, "services", "register", "-name=web", "-port=80", "-tag=blue")
        self.assertEqual(output(node, "catalog", "services", "-tags").split(), ["consul", "web", "blue"])
        self.assertEqual([row[0] for row in rows(node, "catalog", "nodes", "-service=web")], ["n1"])
        self.assertIn("services = 1", output(node, "info"))
        for target, reason in ((["-service=web"], "upgrade"), ([], "new disk")):
            consul(node, "maint", "-enable", f"-reason={reason}", *target)
            self.assertRegex(output(node, "maint"), f"Reason: +{reason}")
            self.assertEqual(node.addresses("web"), [])
            consul(node, "maint", "-disable", *target)
            self.assertEqual(output(node, "maint"), "")
        consul(node, "services", "deregister", "-id=web")
        self.assertEqual(output(node, "catalog", "services"), "consul\n")

    def test_cluster(self):
        nodes = self.cluster(3)
        consul(nodes[2], "services", "register", "-name=web")
        for node in nodes:
            self.assertEqual(statuses(node), {"n1": "alive", "n2": "alive", "n3": "alive"})
            self.assertEqual([row[0] for row in rows(node, "catalog", "nodes")], ["n1", "n2", "n3"])
            self.assertIn(f"leader_addr = {nodes[0].gossip}", output(node, "info"))
            peers = rows(node, "operator", "raft", "list-peers")
            self.assertEqual([row[3] for row in peers], ["leader", "follower", "follower"])
            wait_for(lambda node=node: "web" in output(node, "catalog", "services", "-node=n3"), "web has replicated")
        consul(nodes[2], "maint", "-enable")
        wait_for(lambda: len(nodes[0].call("GET", "/v1/health/service/consul?passing")) == 2, "n3 is in maintenance")

        consul(nodes[1], "leave")
        wait_for(lambda: statuses(nodes[0])["n2"] == "left", "n2 has left")
        self.assertEqual(statuses(nodes[1]), {"n2": "alive"})
        consul(nodes[1], "join", nodes[0].gossip)
        wait_for(lambda: statuses(nodes[0])["n2"] == "alive", "n2 is back")
        self.assertIn("is alive", consul(nodes[0], "force-leave", "n3", check=False).stderr)

        nodes[2].kill()
        wait_for(lambda: all(statuses(node)["n3"] == "failed" for node in nodes[:2]), "n3 has failed", 40)
        consul(nodes[0], "force-leave", "-prune", "n3")
        wait_for(lambda: "n3" not in statuses(nodes[1]), "n3 is pruned on the other node")
        wait_for(lambda: output(nodes[1], "catalog", "services") == "consul\n", "its service is gone")


def summary(server):
    """Returns what a client learns about the cluster, without ports and IDs."""

    def get(path):
        return send(server.http, "GET", "/v1/" + path)[2] or []

    def checks(listed):
        return [(check["Node"], check["CheckID"], check["Status"], check["Output"]) for check in listed]

    try:
        return {
            "members": sorted((member["Name"], member["Status"]) for member in get("agent/members")),
            "nodes": [(node["Node"], node["Meta"]) for node in get("catalog/nodes")],
            "checks": checks(get("health/state/any")),
            "web": [checks(instance["Checks"]) for instance in get("health/service/web")],
            "servers": [instance["Node"]["Node"] for instance in get("health/service/consul?passing")],
            "peers": len(set(get("status/peers"))),
            "has leader": get("status/leader") in get("status/peers"),
        }
    except TypeError:
        # Consul responds with an error text while it elects a leader.
        return None


class ThreeAgentsTest(ServerTest):
    def real_agents(self):
        agents, seeds = [], []
        for name in ("n1", "n2", "n3"):
            # Autopilot would remove a failed server without being told to.
            settings = {"autopilot": {"cleanup_dead_servers": False}, "node_meta": {"zone": "a"}}
            agents.append(Consul(self.directory(), name, bootstrap_expect=3, retry_join=seeds, **settings))
            self.addCleanup(agents[-1].program.kill)
            url = f"http://{agents[-1].http}/v1/agent/members"
            port = wait_for(lambda url=url: re.search(r'"Port":(\d+)', programs.fetch(url)[1]), "the agent runs")[1]
            seeds = [f"127.0.0.1:{port}"]
        return agents

    def test_failure_and_force_leave(self):
        agents, nodes = (self.real_agents(), self.cluster(3, "--consul-node-meta", "zone:a"))

        def agree(status):
            def is_equal():
                summaries[:] = [summary(server) for server in (agents[0], *nodes[:2])]
                return summaries[0] and ("n3", status) in summaries[0]["members"] and summaries.count(summaries[0]) == 3

            summaries = []
            try:
                wait_for(is_equal, "both clusters look the same", 60)
            except AssertionError as error:
                self.fail(f"{error}: {summaries}")

        for server in (agents[2], nodes[2]):
            send(server.http, "PUT", "/v1/agent/service/register", {"Name": "web"})
        agree(status=1)
        agents[2].program.kill()
        nodes[2].kill()
        agree(status=4)
        for server in (agents[0], nodes[0]):
            consul(server, "force-leave", "n3")
        agree(status=3)
