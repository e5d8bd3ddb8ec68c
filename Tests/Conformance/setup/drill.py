"""A cluster that clients use throughout a test."""

import contextlib
import json
import subprocess
import sys
from pathlib import Path

from servers import wait_for
from support import SetupTest


class DrillTest(SetupTest):
    def start_cluster(self, count, *flags, has_clock=False):
        """Returns running nodes that have the service `web`. With `has_clock`, the first one shifts all clocks."""
        nodes = [self.node() for _ in range(count)]
        first = nodes[0].shift_clock(0) if has_clock else nodes[0]
        first.init("--gossip-profile", "local", *flags).start().add("web")
        for node in nodes[1:]:
            node.launcher = first.launcher
            node.join(first.invite(), *flags).start()
        self.assert_cluster(*nodes)
        return nodes

    @contextlib.contextmanager
    def traffic(self, *nodes, ca=None, may_fail=()):
        """Queries the nodes during the block. No request may fail, except of the kinds in `may_fail`."""
        first = nodes[0]
        command = [*first.launcher, sys.executable, "-B", Path(__file__).with_name("traffic.py"), ca or first.ca]
        command += [first.text("operator.token").strip(), *(node.address for node in nodes)]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as client:
            self.assertEqual(client.stdout.readline(), "started\n")
            try:
                yield
            finally:
                report = json.loads(client.communicate(timeout=300)[0])
        print(f"\nmeasured: {self._testMethodName}: {len(report['failures'])} of {report['count']} requests failed")
        self.assertEqual([failure for failure in report["failures"] if failure[0] not in may_fail][:5], [])

    def lose(self, node, *survivors):
        """Kills a node, and waits until the others have noticed."""
        node.kill()

        def has_noticed(survivor):
            return {each["name"]: each["state"] for each in survivor.json("members")}.get(node.name) == "dead"

        wait_for(lambda: all(map(has_noticed, survivors)), f"{node.name} is dead", 120)
