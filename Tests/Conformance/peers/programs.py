"""Finds and runs the real programs that scripts/install-peers.sh installs in $REGDNS_PEERS.

Every test file calls `servers.enter_private_network()` from `setUpModule`, so that no program can reach another host.
"""

import contextlib
import os
import signal
import socket
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

PEERS = Path(os.environ.get("REGDNS_PEERS") or Path(__file__).resolve().parents[3] / ".build/peers")
# CHECKPOINT_DISABLE turns off the update checks of HashiCorp's programs.
ENVIRONMENT = {"PATH": f"{PEERS / 'bin'}:{os.environ['PATH']}", "CHECKPOINT_DISABLE": "1", "LANG": "C.UTF-8"}


def path(name):
    """Returns the path of an installed program."""
    program = PEERS / "bin" / name
    if not program.exists():
        raise AssertionError(f"{program} does not exist; run scripts/install-peers.sh")
    return str(program)


def free_ports(count):
    """Returns distinct TCP ports that the kernel reports as free."""
    with contextlib.ExitStack() as stack:
        listeners = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [listener.getsockname()[1] for listener in listeners]


def fetch(url, headers=None):
    """Returns the status and the text of a GET request, or (None, "") if nothing responds."""
    try:
        with urllib.request.urlopen(urllib.request.Request(url, headers=headers or {}), timeout=10) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError:
        return None, ""


def run(name, *arguments, env=None, check=True, timeout=60, **options):
    """Runs a program to completion and returns its `CompletedProcess`. The options are those of `subprocess.run`."""
    command = [path(name), *map(str, arguments)]
    environment = {**ENVIRONMENT, **(env or {})}
    result = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=timeout, **options)
    if check and result.returncode != 0:
        raise AssertionError(f"{' '.join(command)} exited with {result.returncode}:\n{result.stdout}{result.stderr}")
    return result


class Program:
    """A program in the background, in its own process group. Its output goes to a log file in `directory`."""

    def __init__(self, directory, name, *arguments, env=None, **options):
        """The options are those of `subprocess.Popen`. Register `stop` as a cleanup."""
        self.log_path = Path(directory) / f"{Path(name).name}.log"
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(
                [path(name), *map(str, arguments)],
                cwd=directory,
                env={**ENVIRONMENT, "HOME": str(directory), **(env or {})},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
                **options,
            )

    def log(self):
        return self.log_path.read_text(errors="replace")

    def stop(self, how=signal.SIGTERM):
        """Signals the program, and kills its process group if it is still running after 20 s."""
        if self.process.poll() is None:
            self.process.send_signal(how)
            try:
                self.process.wait(20)
            except subprocess.TimeoutExpired:
                self.kill()

    def kill(self):
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait(20)
