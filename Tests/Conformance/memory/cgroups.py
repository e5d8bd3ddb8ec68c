"""Runs a server in its own cgroup with a memory cap, as a container runtime would.

The cgroup is a child of this process's cgroup. With cgroup v2, a cgroup that has processes cannot give its children the
memory controller, so set $TEST_CGROUP_PARENT to the directory of a delegated cgroup that does.
"""

import os
import re
import tempfile
import unittest
from pathlib import Path

from servers import Server, ServerTest

MIB = 1 << 20


def parent_directory():
    if path := os.environ.get("TEST_CGROUP_PARENT"):
        return Path(path)
    lines = (line.split(":", 2) for line in Path("/proc/self/cgroup").read_text().splitlines())
    paths = {controller: path for _, controllers, path in lines for controller in controllers.split(",")}
    return Path("/sys/fs/cgroup" + (f"/memory{paths['memory']}" if "memory" in paths else paths.get("", "/")))


class MemoryCgroup:
    """A new cgroup that may use `cap_bytes` and no swap. Skips the test if none can be made."""

    def __init__(self, cap_bytes):
        try:
            self.path = Path(tempfile.mkdtemp(prefix="regdns-test-", dir=parent_directory()))
        except OSError as error:
            raise unittest.SkipTest(f"cannot create a cgroup in {parent_directory()}: {error.strerror}") from None
        self.is_v2 = (self.path / "memory.max").exists()
        if self.is_v2:
            limits = {"memory.max": cap_bytes, "memory.swap.max": 0}
        elif (self.path / "memory.limit_in_bytes").exists():
            limits = {"memory.limit_in_bytes": cap_bytes, "memory.memsw.limit_in_bytes": cap_bytes}
        else:
            self.remove()
            raise unittest.SkipTest(f"children of {self.path.parent} have no memory controller; set TEST_CGROUP_PARENT")
        for name, value in limits.items():
            if (self.path / name).exists():
                (self.path / name).write_text(str(value))

    @property
    def launcher(self):
        """A command that enters the cgroup and then executes its arguments."""
        return ["sh", "-c", 'echo $$ > "$0" && exec "$@"', str(self.path / "cgroup.procs")]

    @property
    def oom_kills(self):
        events = (self.path / ("memory.events" if self.is_v2 else "memory.oom_control")).read_text()
        return int(re.search(r"^oom_kill (\d+)", events, re.MULTILINE)[1])

    def remove(self):
        self.path.rmdir()


def process_mib(server, field):
    """Returns a size from /proc/PID/status, such as VmHWM for the peak resident memory."""
    status = Path(f"/proc/{server.process.pid}/status").read_text()
    return int(re.search(rf"^{field}:\s+(\d+)", status, re.MULTILINE)[1]) // 1024


class CappedTest(ServerTest):
    def capped_server(self, cap_bytes, *flags, persistent=False):
        """Starts a server in a new cgroup, which is its `cgroup` attribute. Restarts use the same cgroup."""
        directory, cgroup = self.directory(), MemoryCgroup(cap_bytes)
        self.addCleanup(cgroup.remove)
        server = Server(directory, *map(str, flags), *(["--data-dir", str(directory / "data")] if persistent else []))
        server.cgroup, server.launcher = cgroup, cgroup.launcher
        self.addCleanup(server.kill)
        return server.start()
