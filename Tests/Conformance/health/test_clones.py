"""Nodes that start on a copy of another node's data directory, and so cannot tell that they were not renamed."""

import shutil
import signal

from servers import Server, enter_private_network, wait_for
from support import HealthTest

CHECK = {"type": "http", "interval": "1s"}


def setUpModule():
    # Nodes restart at their gossip port, which another test could take meanwhile.
    enter_private_network()


def register(server, name, address="10.1.0.1"):
    server.call("PUT", "/v1/agent/service/register", {"Name": name, "Address": address})


def retire(server):
    """Stops a node for good, so that its peers remove its services."""
    server.call("PUT", "/v1/agent/leave")
    server.stop()


def agents(server, name):
    """Returns the nodes that have a service."""
    return sorted(instance["Node"] for instance in server.call("GET", f"/v1/catalog/service/{name}"))


class CloneTest(HealthTest):
    def setUp(self):
        self.peer, self.original = self.cluster(2, persistent=True)
        self.original.flags[self.original.flags.index("--gossip") + 1] = self.original.gossip
        for name in ("web", "retired", "moved"):
            register(self.original, name)
        self.original.call("PUT", "/v1/agent/check/register", {"Name": "disk", "TTL": "1h", "Status": "passing"})
        self.pinned = self.original.register("local", self.backend().endpoint, CHECK)
        wait_for(lambda: all(map(self.peer.addresses, ("web", "retired", "moved", "local"))), "the services resolve")

    def copy(self):
        """Returns a node with a snapshot of the original's data directory, not yet started."""
        directory = self.directory()
        self.original.freeze()
        shutil.copytree(self.original.directory / "data", directory / "data")
        self.original.process.send_signal(signal.SIGCONT)
        flags = ["--gossip", "127.0.0.1:0", "--gossip-profile", "local", "--join", self.peer.gossip]
        clone = Server(directory, *flags, "--data-dir", str(directory / "data"), "--node", "copy")
        self.addCleanup(clone.kill)
        return clone

    def wait_for_agents(self, server, **expected):
        for name, nodes in expected.items():
            wait_for(lambda name=name, nodes=nodes: agents(server, name) == nodes, f"{name} is on {nodes}", 60)

    def wait_for_runner(self, name):
        wait_for(lambda: self.peer.health(self.pinned)["node"] == name, f"{name} runs the loopback check")

    def replace_original(self):
        clone = self.copy()
        self.original.stop()
        clone.start()
        self.wait_for_agents(self.peer, web=["copy"], retired=["copy"], moved=["copy"])
        self.wait_for_runner("copy")
        return clone

    def test_original_gets_its_services_back(self):
        self.original.call("PUT", "/api/v1/instances/n2:retired/drain", {"reason": "repairs"})
        clone = self.replace_original()
        register(clone, "moved")
        self.original.start("--node", "n2")
        self.wait_for_agents(self.peer, web=["n2"], retired=["n2"], moved=["copy", "n2"])
        self.assertEqual(self.peer.health("n2:retired")["reason"], "repairs")
        wait_for(lambda: "disk" not in clone.call("GET", "/v1/agent/checks"), "the clone drops the node check")
        self.assertIn("disk", self.original.call("GET", "/v1/agent/checks"))

    def test_original_gets_its_loopback_check_back(self):
        self.replace_original()
        self.original.start("--node", "n2")
        self.wait_for_runner("n2")

    def test_restarted_clone_gives_everything_back(self):
        clone = self.replace_original()
        register(clone, "moved")
        retire(clone)
        self.wait_for_agents(self.peer, web=[], moved=[])
        clone.start()
        self.wait_for_agents(self.peer, web=["copy"], moved=["copy"])
        self.original.start("--node", "n2")
        self.wait_for_agents(self.peer, web=["n2"], retired=["n2"], moved=["copy", "n2"])
        self.wait_for_runner("n2")
        wait_for(lambda: "disk" not in clone.call("GET", "/v1/agent/checks"), "the clone drops the node check")

    def test_clone_retains_only_its_own_node_checks(self):
        clone = self.replace_original()
        clone.call("PUT", "/v1/agent/check/register", {"Name": "own", "TTL": "1h", "Status": "passing"})
        self.original.start("--node", "n2")
        wait_for(lambda: list(clone.call("GET", "/v1/agent/checks")) == ["own"], "the adopted check is gone")

    def test_clone_retains_a_service_whose_client_reports_to_it(self):
        service = {"Name": "reported", "Address": "10.1.0.1", "Check": {"TTL": "1h", "Status": "passing"}}
        self.original.call("PUT", "/v1/agent/service/register", service)
        clone = self.replace_original()
        self.wait_for_agents(clone, reported=["copy"])
        clone.call("PUT", "/v1/agent/check/pass/service:reported")
        self.original.start("--node", "n2")
        self.wait_for_agents(clone, web=["n2"], retired=["n2"], moved=["n2"], reported=["copy", "n2"])

    def test_damaged_record_of_adoptions_loses_no_service(self):
        clone = self.replace_original()
        clone.stop()
        file = clone.directory / "data/adoptions.json"
        file.write_bytes(file.read_bytes()[:-9])
        clone.start()
        self.wait_for_agents(clone, web=["copy"], retired=["copy"], moved=["copy"])

    def test_new_machine_with_the_former_name_takes_nothing(self):
        clone = self.replace_original()
        shutil.rmtree(self.original.directory / "data")
        self.original.start("--node", "n2")
        register(self.original, "web", "10.1.0.2")
        self.wait_for_agents(clone, web=["copy", "n2"])
        retire(self.original)
        self.wait_for_agents(clone, web=["copy"])
        self.assertEqual(clone.addresses("web"), ["10.1.0.1"])
        self.assertEqual(clone.health(self.pinned)["node"], "copy")

    def change_services(self):
        self.original.call("PUT", "/v1/agent/service/deregister/retired")
        register(self.original, "moved", "10.1.0.2")
        wait_for(lambda: self.peer.addresses("moved") == ["10.1.0.2"], "the change has replicated")
        self.wait_for_agents(self.peer, retired=[])

    def test_outdated_service_is_not_adopted(self):
        clone = self.copy()
        self.change_services()
        retire(self.original)
        self.wait_for_agents(self.peer, web=[], moved=[])
        clone.start()
        self.wait_for_agents(clone, web=["copy"])
        # A write waits for the remaining adoptions.
        register(clone, "own")
        self.assertEqual(sorted(clone.call("GET", "/v1/agent/services")), ["own", "web"])

    def test_node_on_an_old_copy_of_its_own_disk_undoes_nothing(self):
        register(self.original, "web")
        snapshot = self.copy().directory / "data"
        self.change_services()
        retire(self.original)
        self.wait_for_agents(self.peer, web=[], moved=[])
        shutil.rmtree(self.original.directory / "data")
        snapshot.rename(self.original.directory / "data")
        self.original.start("--node", "n2")
        self.wait_for_agents(self.peer, web=["n2"])
        register(self.original, "own")
        self.assertEqual(sorted(self.original.call("GET", "/v1/agent/services")), ["own", "web"])

    def test_clone_that_starts_alone_undoes_nothing(self):
        clone = self.copy()
        self.change_services()
        for node in (self.peer, self.original):
            node.freeze()
        clone.start("--join-timeout", "1s")
        self.wait_for_agents(clone, web=["copy"], retired=["copy"], moved=["copy"])
        for node in (self.peer, self.original):
            node.process.send_signal(signal.SIGCONT)
        for node in (clone, self.peer, self.original):
            self.wait_for_agents(node, web=["n2"], retired=[], moved=["n2"])
            wait_for(lambda node=node: node.addresses("moved") == ["10.1.0.2"], "the later address resolves")
