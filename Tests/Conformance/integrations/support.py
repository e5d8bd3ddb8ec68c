"""Stores and older nodes for the integrations suite."""

import os
import subprocess
import sys
import unittest
from pathlib import Path
from unittest import mock

from servers import ServerTest

FREE_PORTS = Path(__file__).resolve().parents[3] / "scripts/free-ports.py"
GOSSIP = ("--gossip", "127.0.0.1:0", "--gossip-profile", "local")

needs_release = unittest.skipUnless(os.environ.get("REGDNS_RECENT"), "needs the binary of 411651c in $REGDNS_RECENT")


def released_binary():
    return mock.patch.dict(os.environ, REGDNS=os.environ["REGDNS_RECENT"])


class IntegrationTest(ServerTest):
    def etcd_store(self):
        """Starts etcd, and returns the flags of a node that uses it."""
        ports = subprocess.check_output([sys.executable, FREE_PORTS, "2"], text=True, timeout=60).split()
        url, peer = (f"http://127.0.0.1:{port}" for port in ports)
        command = ["etcd", "--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls", peer]
        command += ["--initial-advertise-peer-urls", peer, f"--initial-cluster=default={peer}"]
        # A short election timeout makes the only member the leader sooner.
        command += ["--heartbeat-interval", "20", "--election-timeout", "100"]
        process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, cwd=self.directory())
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return "--store", "etcd", "--store-address", url

    def regdns(self, node, *arguments, token=""):
        """Returns the output of a command that must succeed."""
        environment = {**os.environ, "REGDNS_SERVER": f"http://{node.http}", "REGDNS_TOKEN": token}
        command = [os.environ["REGDNS"], *map(str, arguments)]
        result = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        return result.stdout
