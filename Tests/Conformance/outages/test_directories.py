"""The TTLs of etcd v2 directories while no node can accept a refresh."""

import socket
import time

import stores
from servers import ServerTest, enter_private_network, wait_for
from stores import HOSTS, LEASE, dropping, put_v2, relaunch

SERVICE = "/skydns/local/skydns/web"


def setUpModule():
    enter_private_network()


class Directories:
    def create(self, node, *paths, ttl=LEASE):
        self.paths = paths
        for path in paths:
            put_v2(node, path, dir="true", ttl=ttl)
            put_v2(node, f"{path}/a", value='{"host":"10.0.0.1"}')

    def check_restarted(self, node, seconds=2):
        """The directories stay long enough for a refresh, and expire without one."""

        def statuses():
            return {node.request("GET", f"/v2/keys{path}/a")[0] for path in self.paths}

        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            self.assertNotIn(404, statuses())
        self.assertEqual(statuses(), {200})
        wait_for(lambda: statuses() == {404}, "the directories expire")


class GossipTest(Directories, ServerTest):
    def test_a_directory_outlasts_the_wait_for_peers(self):
        node = self.server("--gossip", "127.0.0.1:0", "--etcd", "127.0.0.1:0", persistent=True)
        self.create(node, SERVICE, ttl=6)
        node.stop()
        with socket.socket() as absent:
            absent.bind(("127.0.0.1", 0))
            node.start("--join", f"127.0.0.1:{absent.getsockname()[1]}", "--join-timeout", "7s")
        node.table("members", "--declare-complete")
        self.check_restarted(node)


class EtcdTest(Directories, stores.Etcd):
    def test_directories_outlast_a_cut_link_and_a_restart_during_it(self):
        first, second = self.nodes
        self.create(first, SERVICE, "/outside")
        with dropping(*HOSTS):
            second.kill()
            relaunch(second)
            self.wait_for_leases()
        self.wait_until_writable(first)
        second.wait_until_ready()
        self.check_restarted(first)

    def test_a_directory_outlasts_a_store_that_hangs_just_before_its_expiry(self):
        node = self.nodes[0]
        self.create(node, SERVICE)
        wait_for(lambda: node.call("GET", f"/v2/keys{SERVICE}")["node"]["ttl"] <= 2, "it is about to expire")
        with self.hung_store():
            self.wait_until_stale(node, 2)
        self.wait_until_writable(node)
        self.check_restarted(node)

    def test_a_directory_outlasts_a_full_store(self):
        self.create(self.nodes[0], SERVICE)
        self.register("clock", "10.0.0.1")
        self.fill()
        self.expect("clock")
        self.make_room()
        self.check_restarted(self.nodes[0], seconds=4)

    def test_a_node_that_is_cut_off_alone_extends_nothing(self):
        self.create(self.nodes[0], SERVICE)
        self.expect("web", "10.0.0.1")
        with dropping(HOSTS[0]):
            wait_for(lambda: not self.nodes[1].addresses("web"), "the directory expires", LEASE + 3)
