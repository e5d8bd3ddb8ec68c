"""Unmodified Patroni, with its default timeouts, never has two PostgreSQL primaries that accept writes."""

import json
import os
import pwd
import signal
import subprocess
import time
from pathlib import Path

import programs
from lock_support import LockTest
from servers import enter_private_network, wait_for

PATRONI = "../patroni/bin/patroni"


def setUpModule():
    enter_private_network()


class Member:
    """A Patroni with its PostgreSQL. `link` is its relay to regdns."""

    def __init__(self, test, name, node):
        self.name, self.link, self.directory = name, test.relay(node.http), test.directory()
        self.binaries = max(Path("/usr/lib/postgresql").glob("*/bin"))
        self.port, api_port = programs.free_ports(2)
        address, api = f"127.0.0.1:{self.port}", f"127.0.0.1:{api_port}"
        settings = {
            "scope": "db",
            "name": name,
            "consul": {"host": self.link.address, "register_service": True},
            "restapi": {"listen": api, "connect_address": api},
            "watchdog": {"mode": "off"},
            "bootstrap": {"dcs": {}, "initdb": ["no-sync", {"auth": "trust"}]},
            "postgresql": {
                "listen": address,
                "connect_address": address,
                "data_dir": str(self.directory / "data"),
                "bin_dir": str(self.binaries),
                "pgpass": str(self.directory / "pgpass"),
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}},
                "parameters": {"unix_socket_directories": str(self.directory), "fsync": "off"},
                "basebackup": {"checkpoint": "fast"},
            },
        }
        (self.directory / "patroni.yml").write_text(json.dumps(settings))
        # PostgreSQL refuses to run as root.
        user = pwd.getpwnam("nobody")
        os.chown(self.directory, user.pw_uid, user.pw_gid)
        self.program = test.program(
            PATRONI, "patroni.yml", directory=self.directory, user=user.pw_uid, group=user.pw_gid, extra_groups=[]
        )
        test.addCleanup(self.stop)

    def stop(self):
        """PostgreSQL runs in a process group of its own, so it would outlive Patroni."""
        self.program.kill()
        pid_file = self.directory / "data/postmaster.pid"
        if pid_file.exists():
            os.kill(int(pid_file.read_text().split()[0]), signal.SIGQUIT)
            wait_for(lambda: not pid_file.exists(), "PostgreSQL has stopped")

    def runs(self, statement):
        command = [self.binaries / "psql", "-h", "127.0.0.1", "-p", str(self.port), "-U", "postgres", "-c", statement]
        return subprocess.run(command, capture_output=True, timeout=20, check=False).returncode == 0

    def accepts_writes(self):
        time.sleep(0.2)
        return self.runs("INSERT INTO writes VALUES (now())")


class PatroniTest(LockTest):
    def test_restart_and_failover(self):
        node = self.standalone()
        primary = Member(self, "first", node)
        wait_for(lambda: time.sleep(0.5) or primary.runs("CREATE TABLE writes (at timestamptz)"), "it leads", 120)
        replica = Member(self, "second", node)
        wait_for(lambda: time.sleep(0.5) or replica.runs("SELECT * FROM writes"), "the replica has the table", 120)

        # A replica watches the leader key, and would spin if its index no longer blocked.
        node.stop()
        node.start()
        before = primary.link.requests + replica.link.requests
        time.sleep(25)
        self.assertLess(primary.link.requests + replica.link.requests - before, 80)
        self.assertEqual(node.call("GET", "/v1/kv/service/db/leader?raw"), "first")
        self.assertTrue(primary.accepts_writes())

        primary.link.cut()
        wait_for(replica.accepts_writes, "the replica is promoted", 90)
        # The old primary accepts writes until it is demoted, and not after that.
        for _ in range(10):
            self.assertFalse(primary.accepts_writes(), primary.program.log())
        self.assertEqual(node.call("GET", "/v1/kv/service/db/leader?raw"), "second")
        path = "/v1/health/service/db?tag=primary&passing"
        wait_for(lambda: replica.port in [row["Service"]["Port"] for row in node.call("GET", path)], "it is listed", 60)
