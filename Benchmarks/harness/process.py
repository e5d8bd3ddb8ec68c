"""Processes under test: pinned, measured, and ended by process id."""
import contextlib
import ctypes
import os
import re
import shutil
import signal
import socket
import subprocess
import time
import urllib.request
from pathlib import Path

from . import wire


class BenchError(Exception):
    """The measurement cannot go on; the text says what and why."""


def cpu_plan() -> tuple[int | None, int | None]:
    """The CPU of the servers and that of the load tools: two different cores where the machine has them."""
    cpus = sorted(os.sched_getaffinity(0))
    if len(cpus) < 2:
        return None, None
    siblings = Path(f"/sys/devices/system/cpu/cpu{cpus[0]}/topology/thread_siblings_list")
    shared = set()
    with contextlib.suppress(OSError):
        for part in siblings.read_text().strip().split(","):
            low, _, high = part.partition("-")
            shared |= set(range(int(low), int(high or low) + 1))
    return cpus[0], next((cpu for cpu in cpus[1:] if cpu not in shared), cpus[1])


def pinned(cpu: int | None):
    """For subprocess' preexec_fn: runs on that CPU only, and ends when the harness does, however that ends."""
    libc = ctypes.CDLL(None)
    parent_death_signal = 1

    def prepare() -> None:
        libc.prctl(parent_death_signal, signal.SIGTERM)
        if cpu is not None:
            os.sched_setaffinity(0, {cpu})

    return prepare


def free_port() -> int:
    """A port that is free for UDP and TCP on 127.0.0.1; the servers that cannot say which one they got are given it."""
    for _ in range(100):
        with socket.socket(socket.AF_INET, socket.SOCK_STREAM) as tcp, \
                socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
            tcp.bind(("127.0.0.1", 0))
            with contextlib.suppress(OSError):
                udp.bind(tcp.getsockname())
                return tcp.getsockname()[1]
    raise BenchError("no port is free for both UDP and TCP on 127.0.0.1")


def descendants(pid: int) -> list[int]:
    """The process and all processes below it."""
    children: dict[int, list[int]] = {}
    for entry in os.listdir("/proc"):
        if entry.isdigit():
            with contextlib.suppress(OSError):
                fields = Path(f"/proc/{entry}/stat").read_text().rsplit(")", 1)[1].split()
                children.setdefault(int(fields[1]), []).append(int(entry))
    found = [pid]
    for each in found:
        found += children.get(each, [])
    return found


def end(process: subprocess.Popen, pids: list[int]) -> None:
    """SIGTERM to the process, ten seconds, then SIGKILL to it and to what it left behind."""
    if process.poll() is None:
        process.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(10)
    if process.poll() is None:
        process.kill()
        process.wait(10)
    for pid in pids:
        if pid != process.pid and str(process.pid) in parent_and_group(pid):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)


def parent_and_group(pid: int) -> list[str]:
    """Parent and session of a process: servers have a session of their own, so its id tells theirs from others."""
    with contextlib.suppress(OSError):
        fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
        return [fields[1], fields[3]]
    return []


class Server:
    """One running server, and its ports."""

    def __init__(self, kind: str, process: subprocess.Popen, log: Path, dns: int = 0, http: int = 0, etcd: int = 0):
        self.kind, self.process, self.log = kind, process, log
        self.dns, self.http, self.etcd = dns, http, etcd
        self.pids = [process.pid]
        self.leavings: Path | None = None   # a folder to remove at the end
        self.speaks_tls = False             # on its HTTP and etcd ports
        self.token = ""                     # the bearer token that httpload sends, if any

    def settle(self) -> None:
        """To be called when the server answers: by then nsd has forked its children."""
        self.pids = descendants(self.process.pid)

    def check(self) -> None:
        if self.process.poll() is not None:
            raise BenchError(f"{self.kind} ended with status {self.process.returncode}: {tail(self.log)}")

    def cpu_ns(self) -> int:
        """Nanoseconds on a CPU since the start, all threads (ended ones too) of all its processes."""
        # The kernel's numbering of another process's CPU clock: (~pid << 3) | CPUCLOCK_SCHED.
        return sum(time.clock_gettime_ns(~pid << 3 | 2) for pid in self.pids)

    def is_running(self) -> bool:
        """Whether one of its threads is on a CPU or waits for one."""
        for pid in self.pids:
            for thread in os.listdir(f"/proc/{pid}/task"):
                with contextlib.suppress(OSError), open(f"/proc/{pid}/task/{thread}/stat", "rb") as file:
                    if file.read().rpartition(b") ")[2].startswith(b"R"):
                        return True
        return False

    def quiet_cpu_ns(self, seconds: float = 20) -> int:
        """The same when the server has come to rest: less than 1 % of a CPU over a fifth of a second."""
        limit, before = time.monotonic() + seconds, self.cpu_ns()
        while time.monotonic() < limit:
            time.sleep(0.2)
            now = self.cpu_ns()
            if now - before < 2_000_000:
                return now
            before = now
        raise BenchError(f"{self.kind} does not come to rest within {seconds} s")

    def rss_kib(self, field: str = "VmRSS") -> int:
        """The resident memory of all its processes; `VmHWM` gives the peak."""
        total = 0
        for pid in self.pids:
            found = re.search(rf"^{field}:\s+(\d+) kB", Path(f"/proc/{pid}/status").read_text(), re.MULTILINE)
            total += int(found.group(1)) if found else 0
        return total

    def metric(self, name: str) -> float:
        """The sum of a regdns metric over its labels."""
        with urllib.request.urlopen(f"http://127.0.0.1:{self.http}/metrics", timeout=10) as response:
            lines = response.read().decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith((f"{name} ", f"{name}{{")))

    def ask(self, name: str, rrtype: str, edns: int = 1232, tcp: bool = False) -> wire.Answer:
        """One question, asked up to three times."""
        for _ in range(3):
            try:
                return wire.ask(self.dns, name, rrtype, edns, tcp)
            except (OSError, wire.Malformed) as error:
                reason = error
        self.check()
        raise BenchError(f"{self.kind} does not answer {name} {rrtype}: {reason}")

    def wait_until_it_answers(self, name: str, seconds: float = 120) -> None:
        """Asks for the SOA of a zone until the answer is NOERROR."""
        limit = time.monotonic() + seconds
        while time.monotonic() < limit:
            self.check()
            with contextlib.suppress(OSError, wire.Malformed):
                if wire.ask(self.dns, name, "SOA", timeout=0.2).rcode == 0:
                    self.settle()
                    return
            time.sleep(0.005)
        raise BenchError(f"{self.kind} does not answer for {name} within {seconds} s: {tail(self.log)}")

    def stop(self) -> None:
        """Ends it and what it has started."""
        self.pids = descendants(self.process.pid) if self.process.poll() is None else self.pids
        end(self.process, self.pids)
        if self.leavings:
            shutil.rmtree(self.leavings, ignore_errors=True)

    def __enter__(self) -> "Server":
        return self

    def __exit__(self, *_):
        self.stop()


def tail(log: Path) -> str:
    """The end of a log, as one line."""
    text = log.read_text(errors="replace").strip().splitlines() if log.exists() else []
    return " | ".join(text[-5:]) or "it said nothing"


def first_line(process: subprocess.Popen, seconds: float) -> str:
    """What a process says first on its standard output; nothing when it ends or takes longer."""
    os.set_blocking(process.stdout.fileno(), False)
    text, limit = b"", time.monotonic() + seconds
    while b"\n" not in text and time.monotonic() < limit and process.poll() is None:
        text += process.stdout.read() or b""
        time.sleep(0.005)
    return text.decode(errors="replace").split("\n")[0]
