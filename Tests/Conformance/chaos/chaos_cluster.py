"""The processes of a chaos run: three regdns nodes, and etcd or Redis. Each data directory is a small tmpfs."""

import errno
import filecmp
import http.client
import os
import shutil
import signal
import socket
import subprocess
from pathlib import Path

from api_node import Node
from api_resources import ETCD_PORT, Request
from chaos_history import NODES, STORE
from servers import DOMAIN, wait_for

REDIS_PORT = 6379
START_TIMEOUT_SECONDS = 90
CHECKPOINT_BYTES = 16 << 20


class Machine(Node):
    """A process in one of the lab's namespaces. Start it from the main thread, because it dies with that thread."""

    # Longer than the 3 s that a node waits for its store, and shorter than some pauses.
    request_timeout_seconds = 4.5
    disk_megabytes = 32
    port = ETCD_PORT

    def __init__(self, lab, number, options, folder):
        super().__init__(lab, number, options, folder)
        self.incarnation = 0
        self.data = self.folder / "data"
        self.data.mkdir()
        size = f"size={self.disk_megabytes}m,mode=700"
        subprocess.run(["mount", "-t", "tmpfs", "-o", size, "tmpfs", self.data], check=True, timeout=60)

    def spawn(self, command, environment=None):
        self.incarnation += 1
        super().spawn(command, environment)

    def require_running(self):
        if self.process.poll() is not None:
            raise AssertionError(f"n{self.number} exited with status {self.process.returncode}")

    def wait_until_listening(self):
        def accepts():
            self.require_running()
            with self.new_socket() as connection:
                return connection.connect_ex((self.address, self.port)) == 0

        wait_for(accepts, f"n{self.number} listens", START_TIMEOUT_SECONDS)

    def kill(self):
        self.require_running()
        super().kill()

    def pause(self):
        self.require_running()
        self.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    def fill_disk(self):
        """Takes all free space. Call it again if the process may have released some."""
        with open(self.data / "filler", "ab", buffering=0) as filler:
            try:
                while True:
                    filler.write(bytes(1 << 20))
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise

    def reuses_log(self):
        """Whether a regdns node's write-ahead log has reached its full size, so that writes need no free space."""
        log = self.data / "registry.db-wal"
        return log.exists() and log.stat().st_size > CHECKPOINT_BYTES

    def free_disk(self):
        (self.data / "filler").unlink()

    def copy_disk(self):
        """Copies the data directory at one instant, like a file system snapshot."""
        self.pause()
        try:
            shutil.copytree(self.data, self.folder / "copy")
        finally:
            self.resume()

    def restore_disk(self):
        for path in self.data.iterdir():
            shutil.rmtree(path) if path.is_dir() else path.unlink()
        shutil.copytree(self.folder / "copy", self.data, dirs_exist_ok=True)
        shutil.rmtree(self.folder / "copy")


class RegdnsNode(Machine):
    def __init__(self, lab, number, options, folder, plan, tsig_key):
        super().__init__(lab, number, options, folder)
        self.store, self.tsig_key, self.is_old = plan.store, tsig_key, number == plan.old_node
        self.ready_incarnation = 0

    @property
    def is_legacy(self):
        """Whether it runs release 0.1.0, which has no native checks, drains or dynamic updates."""
        return self.is_old and self.options.is_old_legacy

    def runs(self, binary):
        return filecmp.cmp(f"/proc/{self.process.pid}/exe", binary)

    def start(self):
        settings = {**self.listener_settings(), "lease-min": "1s"}
        if self.store == "gossip":
            settings |= {**self.cluster_settings(), "sync": "always"}
        else:
            url = {"etcd": f"http://{{}}:{ETCD_PORT}", "redis": f"redis://{{}}:{REDIS_PORT}"}[self.store]
            settings |= {"store": self.store, "store-address": url.format(self.lab.address(STORE))}
        if not self.is_legacy:
            settings |= {"tsig-key-file": self.tsig_key.path, "update-policy": f"{self.tsig_key.name}={DOMAIN}"}
        binary = self.options.old if self.is_old else self.options.regdns
        self.serve(binary, settings, environment={"XDG_STATE_HOME": str(self.folder)})

    def status(self, path):
        try:
            return self.exchange(Request("GET", path))[0]
        except (OSError, http.client.HTTPException):
            return None

    def is_ready(self):
        return self.status("/readyz") == 200

    def accepts_clients(self):
        """The legacy release serves an empty registry while it loads, so its clients must wait for /readyz."""
        incarnation = self.incarnation
        if self.is_legacy and self.ready_incarnation != incarnation and self.is_ready():
            self.ready_incarnation = incarnation
        return not self.is_legacy or self.ready_incarnation == incarnation

    def query(self, message):
        """Sends a DNS message over UDP, and returns the response."""
        with self.new_socket(socket.SOCK_DGRAM) as connection:
            connection.connect((self.address, 53))
            connection.send(message)
            return connection.recv(65535)


class Etcd(Machine):
    # etcd preallocates two log files of 64 MB.
    disk_megabytes = 160

    def start(self):
        client, peer = f"http://{self.address}:{ETCD_PORT}", "http://127.0.0.1:2380"
        command = ["etcd", f"--data-dir={self.data}/etcd", "--logger=zap", f"--initial-cluster=default={peer}"]
        command += [f"--listen-client-urls={client}", f"--advertise-client-urls={client}"]
        self.spawn([*command, f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}"])


class Redis(Machine):
    port = REDIS_PORT
    has_keyspace_events = False

    def start(self):
        command = ["redis-server", "--bind", self.address, "--protected-mode", "no", "--dir", self.data, "--save", ""]
        command += ["--appendonly", "yes", "--appendfsync", "always"]
        self.spawn([*command, "--notify-keyspace-events", "Exg$" if self.has_keyspace_events else ""])


def start_machines(lab, options, folder, plan, tsig_key):
    """Returns the machines by number, once every node is ready."""
    machines = {}
    if plan.store != "gossip":
        store = machines[STORE] = {"etcd": Etcd, "redis": Redis}[plan.store](lab, STORE, options, Path(folder))
        store.has_keyspace_events = plan.has_keyspace_events
        store.start()
        store.wait_until_listening()
    for number in NODES:
        machines[number] = RegdnsNode(lab, number, options, folder, plan, tsig_key)
        machines[number].start()
    for number in NODES:
        machines[number].wait_until_listening()
        wait_for(machines[number].is_ready, f"n{number} is ready", START_TIMEOUT_SECONDS)
    return machines
