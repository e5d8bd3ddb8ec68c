"""Checks that only one node can run properly, after a restore or a network partition."""

from machines import BACKENDS, MachinesTest, enter_network, ip
from servers import wait_for

CHECK = {"type": "tcp", "interval": "500ms", "timeout": "500ms"}


def setUpModule():
    enter_network()
    for name in ("n1", "n2"):
        ip("link add docker0 up type bridge", "address add 172.17.0.2/16 dev docker0", namespace=name)


class Homes(MachinesTest):
    def test_a_bridge_check_is_restored_to_its_node(self):
        # The etcd port stands in for a container that only n1 has.
        home, other = self.member(1, "--etcd", "172.17.0.2:80"), self.member(2)
        backup = self.directory() / "backup"
        home.register("web", "172.17.0.2:80", CHECK, instance_id="a")
        self.expect("web", "172.17.0.2")
        other.table("backup", backup)
        for how in ("restore", "undo"):
            other.table("delete", "web")
            self.expect("web")
            entry = other.call("GET", "/api/v1/history?limit=1")["entries"][0]["id"]
            other.table(how, backup if how == "restore" else entry)
            self.expect("web", "172.17.0.2")
            self.expect_runner("a", "n1")

        other.table("delete", "web")
        home.stop()
        self.assertIn("critical until that node probes it", other.table("restore", backup))
        home.start()
        self.expect("web", "172.17.0.2")

    def test_a_home_that_is_not_a_member_is_replaced(self):
        home, backup = self.member(1, "--etcd", "172.17.0.2:80"), self.directory() / "backup"
        home.register("web", "172.17.0.2:80", CHECK, instance_id="a")
        home.table("backup", backup)
        home.stop()
        self.nodes = []
        other = self.member(2, "--etcd", "172.17.0.2:80")
        self.assertIn("this node probes its own bridge", other.table("restore", backup))
        self.expect("web", "172.17.0.2")
        self.member(1, "--etcd", "172.17.0.2:80").table("restore", backup)
        self.expect_runner("a", "n1")

    def test_a_bridge_host_is_recognized_without_its_name_and_its_data(self):
        home, other = self.member(1, "--etcd", "172.17.0.2:80"), self.member(2, "--etcd", "172.17.0.2:80")
        home.register("web", "172.17.0.2:80", CHECK, instance_id="a")
        self.expect("web", "172.17.0.2")
        home.kill()
        self.nodes = [other]
        self.expect("web")
        self.member(1, "--etcd", "172.17.0.2:80", name="recreated")
        self.expect("web", "172.17.0.2")
        self.expect_runner("a", "recreated")

    def test_a_clone_yields_to_the_bridge_host_under_any_name(self):
        data = self.directory()
        home = self.member(1, "--etcd", "172.17.0.2:80", data=data)
        other = self.member(3)
        home.register("web", "172.17.0.2:80", CHECK, instance_id="a")
        self.expect("web", "172.17.0.2")
        home.stop()
        self.nodes = [other]
        self.member(2, "--etcd", "172.17.0.2:80", data=data)
        self.expect_runner("a", "n2")
        # The backend on the first machine is gone, and the clone's is another one.
        self.member(1, name="recreated")
        self.expect("web")
        self.expect_runner("a", "recreated")

    def test_a_reconnected_agent_probes_again_immediately(self):
        agent, other = self.member(1), self.member(2)
        backend = self.backend("10.77.0.2")
        agent.lose(BACKENDS, other.address)
        wait_for(lambda: "1 dead" in str(agent.call("GET", "/healthz")), "n1 is alone", 60)
        check = {"TCP": backend.endpoint, "Interval": "1h", "Timeout": "500ms", "Status": "passing"}
        agent.call("PUT", "/v1/agent/service/register", {"Name": "web", "Address": backend.host, "Check": check})
        self.expect("web", nodes=[agent])
        agent.repair()
        self.wait_for_members(self.nodes)
        self.expect("web", backend.host)
