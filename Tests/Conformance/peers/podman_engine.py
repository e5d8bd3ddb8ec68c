"""A private Podman: its storage, configuration and socket are in one temporary directory, and it pulls nothing."""

import ctypes
import json
import os
import shutil
import signal
import subprocess
import tarfile
import unittest
from pathlib import Path

import programs
import servers

HOST_ADDRESS = "10.78.0.5"
IMAGE = "localhost/web"


def isolate():
    """Enters namespaces in which no other engine's socket or state is visible. Call it from `setUpModule`."""
    if os.geteuid() != 0:
        raise unittest.SkipTest("the Podman tests need root to set up their namespaces")
    for name, package in (("busybox", "busybox-static"), ("catatonit", "catatonit"), ("nft", "nftables")):
        if not shutil.which(name):
            raise unittest.SkipTest(f"the Podman tests need the Debian package {package}")
    servers.enter_private_network()
    # Podman uses fixed paths in these directories for network namespaces, locks and caches.
    commands = [f"mount -t tmpfs tmpfs {path}" for path in ("/run", "/dev/shm", "/var/lib")]
    # pasta needs a default route. Nothing is connected to the other end of the link.
    commands += [
        "ip link add eth0 type veth peer name eth1",
        f"ip address add {HOST_ADDRESS}/24 dev eth0",
        "ip link set eth0 up",
        "ip link set eth1 up",
        "ip route add default via 10.78.0.1",
    ]
    for command in commands:
        subprocess.run(command.split(), check=True, timeout=20)


class UnprivilegedUser:
    """A user namespace in which the caller is user 1000 and cgroups are read-only. Podman is rootless in it."""

    def __init__(self):
        mounts = [line.split() for line in Path("/proc/self/mounts").read_text().splitlines()]
        steps = [f"mount -o remount,bind,ro {path}" for _, path, kind, *_ in mounts if kind in ("cgroup", "cgroup2")]
        steps.append("exec unshare --user --map-user=1000 --map-group=1000 sh -c 'echo ready; exec cat'")
        # The process holds the namespaces until its input is closed.
        self.holder = subprocess.Popen(
            ["unshare", "--mount", "sh", "-c", " && ".join(steps)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        if (line := self.holder.stdout.readline().strip()) != "ready":
            self.close()
            raise unittest.SkipTest(f"cannot create a user namespace for rootless Podman: {line}")

    def enter(self):
        """Moves the calling process into the namespaces. It is meant for `preexec_fn`."""
        for kind in ("mnt", "user"):
            with open(f"/proc/{self.holder.pid}/ns/{kind}") as namespace:
                if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0) != 0:
                    raise OSError(ctypes.get_errno(), f"cannot enter the {kind} namespace")

    def close(self):
        self.holder.communicate(timeout=20)


class Podman:
    """`podman system service`, and the command line for the same storage. Register `stop` as a cleanup."""

    def __init__(self, directory, is_rootless):
        self.directory, self.service = Path(directory), None
        self.runtime_directory = self.directory / "xdg"
        self.socket = self.runtime_directory / "podman/podman.sock"
        self.user = UnprivilegedUser() if is_rootless else None
        self.options = {"preexec_fn": self.user.enter} if is_rootless else {}
        self.cgroup = None if is_rootless else self.directory.name
        self.environment = {
            "HOME": str(self.directory),
            "XDG_RUNTIME_DIR": str(self.runtime_directory),
            "CONTAINERS_CONF": str(self.directory / "containers.conf"),
            "CONTAINERS_STORAGE_CONF": str(self.directory / "storage.conf"),
            "PODMAN_IGNORE_CGROUPSV1_WARNING": "1",
        }

    def start(self):
        """Starts the API service and imports the image. Skips the tests if this machine cannot run a container."""
        self.configure()
        self.command("import", "--quiet", self.directory / "image.tar", IMAGE)
        self.require("--network", "none")
        self.start_service()

    def start_service(self):
        arguments = ("system", "service", "--time", "0", f"unix://{self.socket}")
        self.service = programs.Program(self.directory, "podman", *arguments, env=self.environment, **self.options)
        servers.wait_for(self.socket.exists, "Podman has created its socket")

    def configure(self):
        directory = self.directory
        helpers = [str(programs.PEERS / path) for path in ("lib/podman", "libexec/podman", "bin")] + ["/usr/bin"]
        policy = {
            "default": [{"type": "reject"}],
            "transports": {"tarball": {"": [{"type": "insecureAcceptAnything"}]}},
        }
        files = {
            "containers.conf": f"""
                [containers]
                cgroups = "no-conmon"
                default_ulimits = []
                log_driver = "k8s-file"
                [network]
                firewall_driver = "nftables"
                network_backend = "netavark"
                network_config_dir = "{directory}/networks"
                [engine]
                cgroup_manager = "cgroupfs"
                events_logger = "file"
                helper_binaries_dir = {json.dumps(helpers)}
                lock_type = "file"
                pull_policy = "never"
                runtime = "runc"
                stop_timeout = 0
                tmp_dir = "{directory}/tmp"
                """,
            "storage.conf": f"""
                [storage]
                driver = "vfs"
                graphroot = "{directory}/storage"
                rootless_storage_path = "{directory}/storage"
                runroot = "{directory}/run"
                [storage.options.vfs]
                ignore_chown_errors = "true"
                """,
            ".config/containers/policy.json": json.dumps(policy),
        }
        for path in (self.socket.parent, directory / ".config/containers"):
            path.mkdir(parents=True, mode=0o700)
        for name, text in files.items():
            (directory / name).write_text(text)
        with tarfile.open(directory / "image.tar", "w", dereference=True) as image:
            image.add(shutil.which("busybox"), "busybox")

    def command(self, *arguments, check=True):
        return programs.run("podman", *arguments, env=self.environment, check=check, **self.options)

    def cgroup_flags(self):
        return ["--cgroup-parent", f"/{self.cgroup}"] if self.cgroup else []

    def require(self, *flags):
        """Skips the test, with Podman's error, unless a container with these flags can run."""
        result = self.command("run", "--rm", *self.cgroup_flags(), *flags, IMAGE, "/busybox", "true", check=False)
        if result.returncode != 0:
            reason = " ".join(result.stderr.strip().splitlines()[-2:])
            raise unittest.SkipTest(f"Podman cannot run a container with {' '.join(flags)} here: {reason}")

    def run(self, name, *flags, command=("httpd", "-f", "-p", "80")):
        """Starts a container whose service has the container's name. By default, it serves HTTP on port 80."""
        flags = ("--name", name, "--env", f"SERVICE_NAME={name}", *self.cgroup_flags(), *flags)
        self.command("run", "--detach", *flags, IMAGE, "/busybox", *command)

    def create_pod(self, name, *flags):
        self.command("pod", "create", "--name", name, *self.cgroup_flags(), *flags)

    def remove_all(self):
        self.command("pod", "rm", "--all", "--force", "--time", "0")
        self.command("rm", "--all", "--force", "--depend", "--time", "0")

    def stop(self):
        try:
            if self.service:
                self.service.stop()
                self.remove_all()
        finally:
            self.release()

    def release(self):
        if self.user:
            # Rootless Podman leaves a process behind that holds its namespaces.
            for path in self.runtime_directory.glob("libpod/tmp/pause.pid"):
                os.kill(int(path.read_text()), signal.SIGKILL)
            self.user.close()
        else:
            root = Path("/sys/fs/cgroup")
            for cgroup in (*root.glob(self.cgroup), *root.glob(f"*/{self.cgroup}")):
                for path, _, _ in os.walk(cgroup, topdown=False):
                    os.rmdir(path)
