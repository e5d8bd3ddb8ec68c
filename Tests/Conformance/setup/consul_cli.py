"""The consul CLI verifies the certificates of the nodes. `make test-peers` installs the CLI and runs this file."""

from peers import programs
from support import SetupTest, output, setUpModule  # noqa: F401


class ConsulCLI(SetupTest):
    def test_the_cli_verifies_every_node(self):
        first = self.node().init().start()
        second, stranger = self.joined(first), self.node().init()
        self.assert_cluster(first, second)
        token = output(first.cli("token", "--namespace", "default")).strip()

        def members(node, ca):
            variables = {"CONSUL_HTTP_ADDR": node.url, "CONSUL_CACERT": str(ca), "CONSUL_HTTP_TOKEN": token}
            return programs.run("consul", "members", env=variables, check=False)

        for node in (first, second):
            self.assertEqual(output(members(node, first.ca)).count("alive"), 2)
            self.assert_fails(members(node, stranger.ca), "x509")
