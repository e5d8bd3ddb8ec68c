"""Consul agent services while their node restarts."""

import subprocess
import threading

from memory.ballast import start_store
from servers import ServerTest, enter_private_network, wait_for

REMOTE = {"plain": "10.9.0.1", "beating": "10.9.0.2", "named": "db.example.com"}
LOCAL = {"default": "", "loopback": "127.0.0.9", "own": "10.77.0.1", "container": "172.17.0.5"}


def setUpModule():
    enter_private_network()
    for command in ("link add docker0 type bridge", "address add 172.17.0.1/16 dev docker0", "link set docker0 up"):
        subprocess.run(["ip", *command.split()], check=True, timeout=60)


def passing(node):
    """Returns the services that are both in DNS and passing in the Consul API."""
    return {
        name
        for name in REMOTE | LOCAL
        if node.records(name, "SRV") and node.call("GET", f"/v1/health/service/{name}?passing")
    }


class AgentRestart(ServerTest):
    has_ttl_checks = True

    def register(self, agent, peer):
        for name, address in (REMOTE | LOCAL).items():
            check = {"Check": {"TTL": "4s", "Status": "passing"}} if name == "beating" and self.has_ttl_checks else {}
            agent.call("PUT", "/v1/agent/service/register", {"Name": name, "Address": address, **check})

        def has_all():
            agent.request("PUT", "/v1/agent/check/pass/service:beating")
            return passing(peer) == set(REMOTE | LOCAL) and len(peer.call("GET", "/v1/agent/members")) == 2

        wait_for(has_all, "all services pass")

    def observe(self, peer):
        """Returns the set of remote services that are ever missing, and a function that ends the observation."""
        missed, done = set(), threading.Event()

        def run():
            while not done.wait(0.1):
                missed.update(REMOTE.keys() - passing(peer))

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        self.addCleanup(done.set)
        return missed, lambda: (done.set(), thread.join())

    def check_restart(self, agent, peer):
        self.register(agent, peer)
        missed, end = self.observe(peer)
        agent.stop()
        wait_for(lambda: not passing(peer) & LOCAL.keys(), "the services on the agent's machine are out", 40)
        # A lease of the same length shows when the TTL would have ended at the latest.
        peer.register("timer", "10.9.0.9:80", ttl=15)
        wait_for(lambda: not peer.addresses("timer"), "the TTL and its grace period have passed", 40)
        agent.start("--node", "n2")
        wait_for(lambda: {member["Status"] for member in peer.call("GET", "/v1/agent/members")} == {1}, "it is alive")
        end()
        self.assertEqual(missed, set())
        self.assertLessEqual(REMOTE.keys(), agent.call("GET", "/v1/agent/services").keys())
        if self.has_ttl_checks:
            wait_for(lambda: not peer.addresses("beating"), "the TTL counts again", 40)
        agent.kill()
        wait_for(lambda: not passing(peer), "a crash takes all services out", 40)

    def test_gossip_without_a_data_directory(self):
        peer, agent = self.cluster(2)
        self.check_restart(agent, peer)

    def check_store(self, store):
        flags = start_store(self, store)
        self.check_restart(self.server(*flags, node="n2"), self.server(*flags, node="n1"))

    def test_etcd(self):
        self.check_store("etcd")

    def test_redis(self):
        self.has_ttl_checks = False
        self.check_store("redis")

    def test_an_agent_that_leaves_takes_its_services_along(self):
        peer, agent = self.cluster(2)
        self.register(agent, peer)
        agent.call("PUT", "/v1/agent/leave")
        agent.stop()
        wait_for(lambda: peer.call("GET", "/v1/catalog/services").keys() == {"consul"}, "the services are removed")

    def test_force_leave_ends_the_wait(self):
        peer, agent = self.cluster(2)
        self.register(agent, peer)
        agent.stop()
        wait_for(lambda: peer.request("PUT", "/v1/agent/force-leave/n2")[0] == 200, "the agent is no longer alive")
        self.assertEqual(passing(peer), set())
