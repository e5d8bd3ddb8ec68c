"""`init`, `invite`, `join` and client.yaml, once each. Unlike the other files, this one needs no namespaces."""

import subprocess
from pathlib import Path

from servers import wait_for
from support import MODES, SECRETS, SetupTest, mode, output, regdns

FREE_PORTS = Path(__file__).resolve().parents[3] / "scripts/free-ports.py"


def listeners(node):
    """Chooses free ports for a node, and returns its flags."""
    node.port, gossip = map(int, subprocess.check_output([FREE_PORTS, "2"], timeout=60).split())
    return "--dns", "127.0.0.1:0", "--http", f"127.0.0.1:{node.port}", "--gossip", f"127.0.0.1:{gossip}"


class FirstCluster(SetupTest):
    @classmethod
    def setUpClass(cls):
        shared = cls.shared()
        cls.first, cls.second = shared.node(address="127.0.0.1"), shared.node(address="127.0.0.1")
        cls.first.init(*listeners(cls.first)).start()
        cls.command = output(cls.first.cli("invite")).split()
        cls.second.join(cls.command[-1], *listeners(cls.second)).start()

    def test_the_nodes_form_a_cluster(self):
        self.assertEqual(self.command[:-1], ["regdns", "join"])
        self.assert_cluster(self.first, self.second)
        facts = self.second.json("status")["facts"]
        self.assertEqual((facts["gossip_encryption"], facts["data_dir"]), ("on", str(self.second.root / "data")))
        self.assertEqual(self.second.request("GET", "/api/v1/instances", headers={})[0], 401)

    def test_files_and_modes(self):
        for node in (self.first, self.second):
            self.assertEqual({path.name: mode(path) for path in node.root.iterdir() if path.is_file()}, MODES)
            self.assertIn("\n# ", node.text("regdns.yaml"))
        for name in (*SECRETS, "ca.pem"):
            self.assertEqual(self.second.text(name), self.first.text(name))
            self.assertNotIn(self.first.text(name).strip(), self.second.text("regdns.yaml") + self.first.log())

    def test_the_invitation_works_once(self):
        node = self.node(address="127.0.0.1")
        self.assert_refused(node, "join", self.command[-1], *listeners(node), pattern="has been used")
        self.assertRegex(self.first.log(), f"admitted a node address={self.second.address} .*{self.second.name}")

    def test_curl_and_strict_python_verify_the_nodes(self):
        for node in (self.first, self.second):
            command = ["curl", "--silent", "--show-error", "--cacert", self.first.ca, f"{node.url}/healthz"]
            output(subprocess.run(command, capture_output=True, text=True, timeout=60))
            self.assertIsNotNone(node.certificate(ca=self.first.ca))

    def test_a_service_needs_only_its_client_file(self):
        file = self.directory() / "db.yaml"
        output(self.second.cli("token", "--namespace", "default", "--service", "db", "--client-config", file))
        output(regdns("add", "db", "10.0.0.7:5432", "--lease", "never", REGDNS_CLIENT_CONFIG=file))
        wait_for(lambda: self.first.addresses("db") == self.second.addresses("db") == ["10.0.0.7"], "db resolves")
        self.assert_fails(regdns("invite", REGDNS_CLIENT_CONFIG=file), "operator")
