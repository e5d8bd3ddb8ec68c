"""Certificates renew themselves when clocks jump, addresses change and the CA is replaced."""

import hashlib
import ssl
import subprocess
import textwrap

from drill import DrillTest
from servers import wait_for
from support import DAY, ip, output, regdns, replace, setUpModule  # noqa: F401


def fingerprint(node):
    return hashlib.sha256(ssl.get_server_certificate((node.address, node.port), timeout=60).encode()).digest()


def curl_verifies(node):
    """Uses the node's clock."""
    command = [*node.launcher, "curl", "--silent", "--cacert", node.ca, f"{node.url}/healthz"]
    return subprocess.run(command, capture_output=True, timeout=60).returncode == 0


class CertificateDrills(DrillTest):
    def test_no_request_fails_during_a_renewal(self):
        # The jumps stand for months. Until it hears from its peer, a node would take each for an error of its clock.
        nodes = self.start_cluster(2, "--allow-skew", has_clock=True)
        certificate = nodes[0].certificate()
        start, end = (ssl.cert_time_to_seconds(certificate[name]) for name in ("notBefore", "notAfter"))
        self.assertAlmostEqual((end - start) / DAY, 90, delta=1.1)
        with self.traffic(*nodes):
            for days in (61, 122, 183):
                before = {fingerprint(node) for node in nodes}
                self.assertEqual(len(before), 2)
                nodes[0].shift_clock(days * DAY)
                wait_for(lambda old=before: old.isdisjoint(map(fingerprint, nodes)), "the nodes have renewed", 60)
                self.assert_cluster(*nodes)

    def test_the_clock_jumps_past_the_expiry_while_the_nodes_run(self):
        nodes = self.start_cluster(2, has_clock=True)
        # New connections fail until a node has noticed the jump.
        with self.traffic(*nodes, may_fail=["new"]):
            nodes[0].shift_clock(400 * DAY)
            wait_for(lambda: all(map(curl_verifies, nodes)), "the nodes have renewed", 60)
        with self.traffic(*nodes):
            late = self.node()
            late.launcher = nodes[0].launcher
            self.assert_cluster(*nodes, late.join(nodes[1].invite()).start())

    def test_the_clock_jumps_past_the_expiry_while_the_nodes_are_off(self):
        first, second = self.start_cluster(2, has_clock=True)
        first.stop()
        second.kill()
        first.shift_clock(400 * DAY)
        self.assertTrue(curl_verifies(second.start()))
        with self.traffic(second):
            self.assertTrue(curl_verifies(first.start()))
            self.assert_cluster(first, second)

    def test_a_wrong_clock_is_corrected(self):
        node = self.node().init().shift_clock(400 * DAY).start()
        self.assertIsNone(node.certificate())
        node.shift_clock(0)
        wait_for(node.certificate, "the node has renewed", 60)

    def test_a_wildcard_listener_follows_the_addresses_of_the_machine(self):
        self.interface("lan0", "10.78.0.1/32")
        node = self.node(address="10.78.0.1").init("--http", "0.0.0.0:8080").start()
        node.add("web")
        with self.traffic(node):
            ip("address", "add", "10.78.0.2/32", "dev", "lan0")
            wait_for(lambda: node.certificate(address="10.78.0.2"), "the certificate has the new address", 60)
            ip("address", "delete", "10.78.0.2/32", "dev", "lan0")
            wait_for(lambda: not node.certificate("10.78.0.2"), "the certificate has lost the address", 60)

    def test_the_ca_is_replaced_as_documented(self):
        nodes, new = self.start_cluster(2), self.node().init()
        old_pem, new_pem, stale = nodes[0].text("ca.pem"), new.text("ca.pem"), nodes[0].invite()

        def trust(bundle):
            for node in nodes:
                client = node.text("client.yaml").partition("ca: |\n")[0]
                replace(node.root / "client.yaml", f"{client}ca: |\n{textwrap.indent(bundle, '  ')}")
                replace(node.ca, bundle)

        with self.traffic(*nodes):
            trust(old_pem + new_pem)
            nodes.append(self.joined(nodes[0]))
            self.assert_refused(self.node(), "join", stale, pattern="CA")
            for node in nodes:
                replace(node.root / "ca.key", new.text("ca.key"))
                wait_for(lambda node=node: node.certificate(ca=new.ca), "the node uses the new CA", 60)
                self.assert_cluster(*nodes)
            trust(new_pem)
            nodes.append(self.joined(nodes[1]))
            self.assert_cluster(*nodes)
        self.assertEqual([nodes[-1].text(name) for name in ("ca.pem", "ca.key")], [new_pem, new.text("ca.key")])

    def test_a_damaged_ca_key_is_reported_and_causes_no_outage(self):
        (node,) = self.start_cluster(1)
        with self.traffic(node):
            replace(node.root / "ca.key", output(regdns("keygen", "token")))
            wait_for(lambda: "ca.key" in node.cli("status").stdout, "the status names the file", 60)
