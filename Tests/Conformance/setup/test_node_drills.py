"""Nodes are lost, replaced and moved, and join during a key rotation, while clients use the others."""

import contextlib
import shutil
import signal

from drill import DrillTest
from servers import wait_for
from support import addresses, output, regdns, replace, setUpModule  # noqa: F401


class NodeDrills(DrillTest):
    def test_a_node_is_replaced_under_its_name(self):
        first, second, third = self.start_cluster(3)
        with self.traffic(first, second):
            for address in (third.address, next(addresses)):
                self.lose(third, first, second)
                third = self.node(third.name, address).join(second.invite()).start()
                self.assertEqual(third.addresses("web"), ["10.0.0.9"])
                self.assert_cluster(first, second, third)

    def test_a_node_is_replaced_before_the_others_notice(self):
        first, second = self.start_cluster(2)
        token = first.invite()
        with self.traffic(first):
            second.kill()
            second = self.node(second.name, second.address).join(token).start()
            self.assert_cluster(first, second)

    def test_the_first_node_is_lost(self):
        first, second, third = self.start_cluster(3)
        with self.traffic(second, third):
            self.lose(first, second, third)
            shutil.rmtree(first.root)
            output(second.cli("members", "--remove", first.name))
            fourth = self.joined(third)
            self.assert_cluster(second, third, fourth)
        # The second node's file names only the lost node as a peer.
        with self.traffic(third, fourth):
            second.stop()
            self.assert_cluster(third, fourth, second.start())
        for node in (second, third, fourth):
            node.kill()
        for node in (second, third, fourth):
            node.launch()
        self.assert_cluster(*(node.wait_until_ready() for node in (second, third, fourth)))

    def test_every_node_catches_up_before_it_is_ready_after_a_restart(self):
        def readiness(node):
            with contextlib.suppress(ConnectionError):
                return node.request("GET", "/readyz")[0]

        first, second = self.start_cluster(2)
        for title, node, peer in (("a joined node", second, first), ("the first node", first, second)):
            node.stop()
            peer.add(f"missed-by-{node.name}")
            # Otherwise the peer might find the node before the test does.
            peer.freeze()
            node.launch("--join-timeout", "60s")
            wait_for(lambda node=node: readiness(node), "the node listens", 60)
            statuses = {readiness(node) for _ in range(20)}
            peer.process.send_signal(signal.SIGCONT)
            self.assertNotIn(200, statuses, f"{title} is ready with stale data")
            output(node.wait_until_ready().cli("ready", "--wait", "60s", "--server", node.url))
            self.assertEqual(node.addresses(f"missed-by-{node.name}"), ["10.0.0.9"])
            self.assert_cluster(first, second)

    def test_nodes_join_at_each_stage_of_a_key_rotation(self):
        def take(node, step, key):
            """A node refuses a step until it has heard by gossip that all members took the previous one."""
            path, body = f"/api/v1/cluster/keys/{step}", {"key": key.read_text().strip()}
            wait_for(lambda: node.request("POST", path, body)[0] == 200, f"{node.name} takes the step {step}", 30)

        nodes, directory = self.start_cluster(2), self.directory()
        old, new = directory / "old.key", directory / "new.key"
        shutil.copy(nodes[0].root / "gossip.key", old)
        output(regdns("keygen", "gossip", "--out", new))
        with self.traffic(*nodes):
            for step, key in (("install", new), ("use", new), ("remove", old)):
                # The issuing node has taken the step, and the others have not.
                take(nodes[0], step, key)
                joined = self.joined(nodes[0])
                self.assertEqual(joined.text("gossip.key").split(), nodes[0].text("gossip.key").split())
                self.assert_cluster(*nodes, joined)
                for node in nodes[1:]:
                    take(node, step, key)
                nodes.append(joined)
            self.assert_cluster(*nodes)
        self.assertEqual({node.text("gossip.key") for node in nodes}, {new.read_text()})

    def test_a_rotation_names_a_node_that_has_joined_but_not_started(self):
        (first,), directory = self.start_cluster(1), self.directory()
        late = self.node().join(first.invite())
        shutil.copy(first.root / "gossip.key", directory / "old.key")
        output(regdns("keygen", "gossip", "--out", directory / "new.key"))
        result = first.cli("keys", "rotate", "--old", "old.key", "--new", "new.key", cwd=directory)
        self.assertRegex(output(result) + result.stderr, rf"\b{late.node}\b")
        shutil.copy(first.root / "gossip.key", late.root)
        self.assert_cluster(first, late.start())

    def test_a_node_gets_another_address(self):
        first, second = self.start_cluster(2)
        with self.traffic(first):
            second.stop()
            old, second.address = second.address, next(addresses)
            for name in ("regdns.yaml", "client.yaml"):
                replace(second.root / name, second.text(name).replace(f"{old}:", f"{second.address}:"))
            self.assertIsNotNone(second.start().certificate())
            self.assertIsNone(second.certificate(old))
            self.assert_cluster(first, second)
            self.assert_cluster(first, second, self.joined(second))
