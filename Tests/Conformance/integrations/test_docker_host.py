"""The address of published ports on a Docker host whose name resolves to loopback."""

import subprocess

from docker.fake_engine import FakeEngine
from servers import ServerTest, enter_private_network, wait_for

CONTAINER = {
    "Name": "/web",
    "HostConfig": {"NetworkMode": "default"},
    "Config": {"Image": "web", "ExposedPorts": {"80/tcp": {}}},
    "NetworkSettings": {"Ports": {"80/tcp": [{"HostIp": "0.0.0.0", "HostPort": "8000"}]}},
}


def setUpModule():
    enter_private_network()
    for command in ("ip link add docker0 up type bridge", "ip address add 172.17.0.1/16 dev docker0"):
        subprocess.run(command.split(), check=True, timeout=60)


class LoopbackHost(ServerTest):
    def test_the_address_is_one_that_the_clients_reach(self):
        engine = FakeEngine(f"{self.directory()}/docker.sock")
        engine.put("a1", CONTAINER)
        engine.start()
        self.addCleanup(engine.stop)
        source = "--catalog-docker", f"unix://{engine.place}", "--catalog-docker-hostname", "127.0.1.1"
        for flags, address in (
            ((), "127.0.1.1"),
            (("--dns", "10.77.0.5:0"), "10.77.0.5"),
            (("--dns", "172.17.0.1:0"), "172.17.0.1"),
            (("--dns", "172.17.0.1:0", "--gossip", "10.77.0.6:0"), "10.77.0.6"),
            (("--dns", "10.77.0.5:0", "--catalog-docker-host-address", "127.0.0.9"), "127.0.0.9"),
        ):
            node = self.server(*source, *flags)
            self.assertEqual(wait_for(lambda node=node: node.addresses("web"), "the container resolves"), [address])
            self.assertNotIn("cannot reach", node.log())
