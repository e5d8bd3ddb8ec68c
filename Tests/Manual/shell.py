"""Runs the commands of one page in one bash process, in its own network, mount and PID namespaces."""

import functools
import os
import selectors
import shlex
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import output
from pages import PageError
from terminal import Terminal

COMMAND_SECONDS = 60
RETRY_SECONDS = 30
PAGE_SECONDS = 180

# A reader leaves `make run` running and continues in a second terminal. `make test` would run this test again.
PRELUDE = """
make() {
    case "$*" in
    run) command make --no-print-directory -C "$manual_root" run & regdns ready --wait 30s >/dev/null ;;
    test) ;;
    *) echo "make $*: mark this block as not run"; return 1 ;;
    esac
}
manual_restore_status() { return "${manual_status:-0}"; }
"""
# Makes a `sh` block stop at the first command that fails.
STOP_ON_ERROR = """trap 'manual_status=$?; trap - ERR; echo "failed: $BASH_COMMAND"; return $manual_status' ERR"""

RESOLV_CONF = Path("/etc/resolv.conf")
# A documentation address, which the page's network cannot reach.
PRIVATE_RESOLV_CONF = "nameserver 192.0.2.53"
# Runs in the new namespaces, with the path of resolv.conf and then the command. If a step fails, the command does not
# run. The empty /run hides the machine's resolver daemons, and the file that resolv.conf often links to. The read-only
# directory keeps a command such as `sed -i` from replacing that link.
SETUP = f"""
set -eu
file=$1 directory=$(dirname "$1") target=$(readlink -m "$1")
shift
PATH=$PATH:/usr/sbin:/sbin ip link set lo up multicast on  # multicast for the SSDP example
mount -n -t tmpfs -o mode=755 tmpfs /run
mount -n --rbind "$directory" "$directory"
mount -n -o remount,bind,ro "$directory"
case $target in /run/*) mkdir -p "$(dirname "$target")"; touch "$target" ;; esac
echo {PRIVATE_RESOLV_CONF} >/run/private-resolv.conf
mount -n --bind /run/private-resolv.conf "$target"
test "$file" -ef /run/private-resolv.conf
exec timeout --foreground -s KILL {PAGE_SECONDS} "$@"
"""


def isolated(command, mount_proc, resolv_conf=RESOLV_CONF):
    """When the first process of a PID namespace exits, the kernel kills all others."""
    unshare = ["unshare", "--net", "--mount", "--propagation", "private", "--pid", "--fork", "--kill-child"]
    unshare += ["--user", "--map-root-user"] if os.geteuid() else []
    unshare += ["--mount-proc"] if mount_proc else []
    return [*unshare, "sh", "-c", SETUP, "sh", str(resolv_conf), *command]


def run_error(command):
    try:
        probe = subprocess.run(command, capture_output=True, text=True, timeout=30)
    except (OSError, subprocess.TimeoutExpired) as error:
        return str(error)
    return (probe.stderr.strip() or f"exit status {probe.returncode}") if probe.returncode else None


@functools.cache
def isolation_error(mount_proc=False):
    """Why pages cannot be isolated on this machine, or None if they can. Tries a harmless file first."""
    with tempfile.TemporaryDirectory(prefix="regdns-manual-") as directory:
        harmless = Path(directory, "resolv.conf")
        harmless.write_text("original")
        if error := run_error(isolated(["sh", "-c", 'echo changed >"$0"', str(harmless)], mount_proc, harmless)):
            return error
        if harmless.read_text() != "original":
            return "a write to a private file changed the original"
    return run_error(isolated(["true"], mount_proc))


class Shell:
    def __init__(self, scratch, root, regdns):
        self.scratch = scratch
        self.terminals = []
        home, binaries = scratch / "home", scratch / "bin"
        home.mkdir()
        binaries.mkdir()
        (binaries / "regdns").symlink_to(regdns)
        path = os.pathsep.join([str(binaries), str(Path(sys.executable).parent), os.environ["PATH"]])
        environment = {"PATH": path, "HOME": str(home), "TMPDIR": str(scratch), "LANG": "C.UTF-8", "TZ": "UTC"}
        environment |= {"TERM": "xterm", "PAGER": "cat"}
        if "SWIFT_BACKTRACE" in os.environ:
            environment["SWIFT_BACKTRACE"] = os.environ["SWIFT_BACKTRACE"]
        self.process = subprocess.Popen(
            # Some containers do not allow a new /proc.
            isolated(["bash", "--norc"], mount_proc=isolation_error(mount_proc=True) is None),
            cwd=home,
            env={**environment, "REGDNS": str(regdns)},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            bufsize=0,
        )
        self.process.stdin.write(f"manual_root={shlex.quote(str(root))}\n{PRELUDE}".encode())

    def close(self):
        self.process.stdin.close()
        try:
            self.process.wait(timeout=1)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        self.process.stdout.close()
        for terminal in self.terminals:
            terminal.close()

    def execute(self, command):
        """Returns the exit status and the terminal that receives the output, including that of background processes."""
        script, terminal = self.scratch / "command.sh", Terminal()
        self.terminals.append(terminal)
        first = STOP_ON_ERROR if command.expected is None else "manual_restore_status"
        script.write_text(f"{first}; {command.text}\n")
        line = f"source {shlex.quote(str(script))} </dev/null >{terminal.path} 2>&1"
        self.process.stdin.write(f'{line}; manual_status=$?; trap - ERR; echo "$manual_status"\n'.encode())
        if not self.wait_for_status():
            raise failure(command, f"timed out after {COMMAND_SECONDS} s", terminal)
        status = self.process.stdout.readline()
        if not status:
            raise failure(command, f"the shell exited, or the page took more than {PAGE_SECONDS} s", terminal)
        return int(status), terminal

    def wait_for_status(self):
        """Drains the terminals meanwhile, so that no process blocks on its output."""
        deadline = time.monotonic() + COMMAND_SECONDS
        with selectors.PollSelector() as selector:
            for source in [self.process.stdout, *self.terminals]:
                selector.register(source, selectors.EVENT_READ)
            while time.monotonic() < deadline:
                for key, _ in selector.select(timeout=1):
                    if key.fileobj is self.process.stdout:
                        return True
                    key.fileobj.drain()
        return False

    def check(self, command, status_is_shown):
        deadline = time.monotonic() + RETRY_SECONDS
        status, terminal = self.execute(command)
        while problem := mismatch(command, status, terminal, status_is_shown):
            awaits_output = command.in_background and status == 0
            if not (command.retry or awaits_output) or time.monotonic() > deadline:
                raise failure(command, problem, terminal)
            time.sleep(0.2)
            if not awaits_output:
                status, terminal = self.execute(command)


def mismatch(command, status, terminal, status_is_shown):
    shows_output = any(line.strip() not in ("", "...") for line in command.expected or [])
    if status and not (shows_output or status_is_shown):
        return f"exit status {status}"
    if command.expected is None:
        return None
    expected = [*command.expected, "..."] if command.in_background else command.expected
    return None if output.matches(expected, terminal.lines()) else "the output differs"


def failure(command, problem, terminal):
    sections = {"command": command.text.splitlines(), "expected": command.expected, "actual": terminal.lines()[-60:]}
    report = [problem]
    for title, lines in sections.items():
        if lines is not None:
            report += [f"  {title}:", *(f"    {line}" for line in lines)]
    return PageError(command.line, "\n".join(report))
