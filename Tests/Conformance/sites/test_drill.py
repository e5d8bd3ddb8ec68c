"""Two sites of three nodes, with 50 ms of delay between them. Each node is frozen, killed and restarted in turn."""

import time

from linked import SiteTest, add, following, peer, policy, report, result
from servers import wait_for


class Drill(SiteTest):
    def settle(self, nodes, expected, *earlier):
        """Waits for an answer on all nodes, and fails on any other than the earlier ones."""

        def has_arrived():
            answers = {result(node, "web") for node in nodes}
            self.assertLessEqual(answers, {expected, *earlier})
            return answers == {expected}

        wait_for(has_arrived, f"all return {expected}", 60)

    def move(self, writer, readers):
        """Gives the remote instance a new address."""
        earlier = self.address
        self.address = f"10.2.0.{int(earlier.split('.')[3]) + 1}"
        writer.register("web", f"{self.address}:80", instance_id="w", lease="never")
        self.settle(readers, self.address, earlier)

    def test_any_one_node_can_fail(self):
        west = self.cluster(3, "--site", "west", "--export", "web")
        east = self.cluster(3, "--site", "east", *following(west=[self.link(node, 0.05) for node in west]))
        self.address = "10.2.0.1"
        west[0].register("web", "10.2.0.1:80", instance_id="w", lease="never")
        policy(east[0], "west")
        self.settle(east, "10.2.0.1", "NXDOMAIN", "SERVFAIL")
        local = add(east[0], "10.1.0.1")
        self.settle(east, "10.1.0.1", "10.2.0.1")
        addresses = {"critical": "10.2.0.1", "passing": "10.1.0.1"}
        longest = dict.fromkeys(addresses, 0)
        for state in ["critical", "passing"] * 10 + ["critical"]:
            start = time.monotonic()
            report(east[0], local, state)
            self.settle(east, addresses[state], *addresses.values())
            longest[state] = max(longest[state], time.monotonic() - start)
        print("all nodes failed over within {critical:.2f} s, and back within {passing:.2f} s".format(**longest))
        for site in (west, east):
            for index, node in enumerate(site):
                writer = west[index - 1]
                readers = [other for other in east if other is not node]
                node.freeze()
                self.move(writer, readers)
                node.kill()
                self.move(writer, readers)
                node.start("--node", node.name, "--join", site[index - 1].gossip)
                self.settle(east, self.address, *(["SERVFAIL"] if site is east else []))
        self.assertEqual({peer(node)["state"] for node in east}, {"connected"})
        report(east[1], local, "passing")
        self.settle(east, "10.1.0.1", self.address)
