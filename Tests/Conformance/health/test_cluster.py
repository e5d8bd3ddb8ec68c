"""Checks and drains in a gossip cluster, across restarts, and with a full disk."""

import subprocess
import time

from servers import Server, enter_private_network, wait_for
from support import HealthTest

INTERVAL_SECONDS, FALL = 0.5, 2
CHECK = {"type": "http", "path": "/healthz", "interval": "500ms", "fall": FALL}


def setUpModule():
    enter_private_network()


def wait_for_addresses(nodes, service, expected):
    for node in nodes:
        wait_for(
            lambda node=node: sorted(node.addresses(service)) == expected,
            f"{service} resolves to {expected} on {node.name}",
            seconds=30,
        )


class ClusterTest(HealthTest):
    def test_killed_backend_leaves_dns_on_all_nodes(self):
        nodes = self.cluster(3)
        backends = [self.backend(f"10.77.0.{number}") for number in (1, 2)]
        for node, backend in zip(nodes, backends, strict=False):
            node.register("web", backend.endpoint, CHECK)
        wait_for_addresses(nodes, "web", ["10.77.0.1", "10.77.0.2"])

        backends[0].stop()
        killed = time.monotonic()
        wait_for_addresses(nodes, "web", ["10.77.0.2"])
        self.assertLess(time.monotonic() - killed, INTERVAL_SECONDS * FALL + 1)
        for node in nodes:
            wait_for(lambda node=node: "check http is critical" in node.log(), f"{node.name} logs the transition")
        self.assertEqual(nodes[2].metric('regdns_health_instances{state="critical"}'), 1)

        backends[0].start()
        wait_for_addresses(nodes, "web", ["10.77.0.1", "10.77.0.2"])

    def test_node_failure_return_and_rename(self):
        *others, failing = nodes = self.cluster(3, persistent=True)
        remote, local = self.backend("10.77.0.1"), self.backend()
        movable = failing.register("remote", remote.endpoint, CHECK)
        pinned = failing.register("local", local.endpoint, CHECK)
        wait_for_addresses(nodes, "remote", ["10.77.0.1"])
        wait_for_addresses(nodes, "local", ["127.0.0.1"])

        failing.kill()
        wait_for_addresses(others, "local", [])
        self.assertRegex(others[0].health(pinned)["reason"], "n3.*has failed")
        wait_for(lambda: others[0].health(movable)["node"] != "n3", "the check moves")
        self.assertEqual(others[0].addresses("remote"), ["10.77.0.1"])
        remote.status = 500
        wait_for_addresses(others, "remote", [])
        self.assertEqual(sum(node.metric("regdns_check_scheduled") for node in others), 1)

        # For 30 s after a crash, peers reject the node's name at another address.
        failing.flags[failing.flags.index("--gossip") + 1] = failing.gossip
        failing.start("--node", "n3")
        # Peers sample the member list once a second, and report the failure again until they have seen the node.
        for node in others:
            wait_for(lambda node=node: "3 alive" in str(node.call("GET", "/healthz")), "the peers see n3 again")
        wait_for_addresses(nodes, "local", ["127.0.0.1"])

        failing.stop()
        wait_for_addresses(others, "local", [])
        self.assertRegex(others[0].health(pinned)["reason"], "n3.*has left")
        failing.start("--node", "renamed")
        wait_for_addresses(nodes, "local", ["127.0.0.1"])
        self.assertEqual(others[0].health(pinned)["node"], "renamed")
        local.stop()
        wait_for_addresses(nodes, "local", [])

    def test_any_node_accepts_reports_and_drains(self):
        nodes = self.cluster(2)
        instance = nodes[0].register("web", "10.77.0.1:80", {"type": "ttl", "ttl": "2s"}, lease="never")
        wait_for(lambda: nodes[1].instance(instance), "the instance has replicated")
        nodes[1].call("PUT", f"/api/v1/instances/{instance}/checks/ttl")
        wait_for_addresses(nodes, "web", ["10.77.0.1"])
        wait_for_addresses(nodes, "web", [])
        self.assertIn("TTL expired", nodes[1].health(instance)["reason"])

        nodes[1].call("PUT", "/api/v1/hosts/10.77.0.2/drain", {"reason": "kernel upgrade"})
        later = nodes[0].register("db", "10.77.0.2:80", lease="never")
        for node in nodes:
            wait_for(lambda node=node: node.health(later).get("reason") == "kernel upgrade", "the drain applies")
        nodes[0].call("DELETE", "/api/v1/hosts/10.77.0.2/drain")
        self.assertEqual(nodes[0].addresses("db"), ["10.77.0.2"])
        wait_for_addresses(nodes, "db", ["10.77.0.2"])


class PersistenceTest(HealthTest):
    def test_drain_survives_restart_and_registration(self):
        server = self.server(persistent=True)
        instance = server.register("web", "10.77.0.1:80")
        server.call("PUT", f"/api/v1/instances/{instance}/drain", {"reason": "deploy"})
        self.assertEqual(server.addresses("web"), [])
        server.call("DELETE", f"/api/v1/instances/{instance}")
        server.stop()
        server.start()
        self.assertEqual(server.register("web", "10.77.0.1:80"), instance)
        self.assertEqual((server.addresses("web"), server.health(instance)["reason"]), ([], "deploy"))
        server.call("DELETE", f"/api/v1/instances/{instance}/drain")
        self.assertEqual(server.addresses("web"), ["10.77.0.1"])

    def test_renamed_standalone_node_continues_from_stored_results(self):
        server, backend = self.server(persistent=True, node="old"), self.backend()
        instance = server.register("web", backend.endpoint, CHECK)
        wait_for_addresses([server], "web", ["127.0.0.1"])
        since = server.health(instance)["since"]
        server.stop()
        server.start("--node", "new")
        self.assertEqual(server.addresses("web"), ["127.0.0.1"])
        wait_for(lambda: server.health(instance)["node"] == "new", "the node adopts the check")
        self.assertEqual(server.health(instance)["since"], since)
        backend.stop()
        wait_for_addresses([server], "web", [])

    def test_health_changes_while_the_disk_is_full(self):
        disk = self.directory()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4m", "tmpfs", disk], check=True, timeout=20)
        self.addCleanup(subprocess.run, ["umount", disk], timeout=20)
        server, backend = Server(self.directory(), "--data-dir", str(disk / "data")), self.backend()
        self.addCleanup(server.kill)
        server.start().register("web", backend.endpoint, CHECK)
        passive = server.register("job", "10.77.0.1:80", {"type": "ttl", "ttl": "1s"}, lease="never")
        wait_for_addresses([server], "web", ["127.0.0.1"])

        with self.assertRaises(OSError):
            (disk / "filler").write_bytes(bytes(8 << 20))
        wait_for(
            lambda: server.request("PUT", "/v1/kv/filler", str(time.monotonic()) * 2_000)[0] == 503,
            "client writes are refused",
        )
        backend.stop()
        wait_for_addresses([server], "web", [])
        backend.start()
        wait_for_addresses([server], "web", ["127.0.0.1"])
        server.call("PUT", f"/api/v1/instances/{passive}/checks/ttl")
        wait_for_addresses([server], "job", ["10.77.0.1"])
        wait_for_addresses([server], "job", [])
