"""The load tools: built here, run on a CPU of their own."""
import json
import os
import select
import subprocess
from pathlib import Path

from .process import BenchError, Server, end, pinned

SOURCES = Path(__file__).parent.parent / "load"
LIBRARIES = {"httpload": ["-lssl", "-lcrypto"], "dnsload": ["-lnghttp2", "-lssl", "-lcrypto"]}


def build(directory: Path) -> None:
    """Compiles what is older than its source."""
    directory.mkdir(parents=True, exist_ok=True)
    for source in sorted(SOURCES.glob("*.c")):
        binary = directory / source.stem
        changed = max(path.stat().st_mtime for path in (source, *SOURCES.glob("*.h")))
        if not binary.exists() or binary.stat().st_mtime < changed:
            command = [os.environ.get("CC", "gcc"), "-O2", "-std=gnu11", "-o", str(binary), str(source),
                       *LIBRARIES.get(source.stem, [])]
            done = subprocess.run(command, capture_output=True, text=True, timeout=120)
            if done.returncode:
                raise BenchError(f"{source.name} does not compile: {done.stderr.strip()}")


def tls(server: Server) -> list[str]:
    return ["-t"] if server.speaks_tls else []


def bearer(server: Server) -> list[str]:
    return ["-b", server.token] if server.token else []


class Tools:
    def __init__(self, binaries: Path, cpu: int | None):
        self.binaries, self.cpu = binaries, cpu

    def start(self, name: str, arguments: list, text: bool = True, **more) -> subprocess.Popen:
        return subprocess.Popen(
            [str(self.binaries / name), *map(str, arguments)], stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            text=text, preexec_fn=pinned(self.cpu), **more)

    @staticmethod
    def _finish(name: str, process: subprocess.Popen, seconds: float) -> dict:
        try:
            output, errors = process.communicate(timeout=seconds)
        except subprocess.TimeoutExpired:
            raise BenchError(f"{name} has not ended after {seconds} s") from None
        finally:
            end(process, [])
        if process.returncode:
            raise BenchError(f"{name}: {errors.strip() or process.returncode}")
        return json.loads(output.splitlines()[-1]) | ({"stderr": errors.strip()} if errors else {})

    def start_dns(self, server: Server, queries: Path, *options) -> subprocess.Popen:
        pids = ",".join(map(str, server.pids))
        return self.start("dnsload", ["-p", server.dns, "-q", queries, "-P", pids, *options])

    def dns(self, server: Server, queries: Path, *options, seconds: float = 1) -> dict:
        """One burst of questions; every answer must be right, and nearly none lost but at a fixed rate."""
        process = self.start_dns(server, queries, "-d", seconds, *options)
        return self.checked(server, self._finish("dnsload", process, seconds + 30), "-r" in options)

    def stop_dns(self, server: Server, process: subprocess.Popen) -> dict:
        """Ends questions that went on beside something else; losses are for the caller to judge."""
        process.terminate()
        return self.right(server, self._finish("dnsload", process, 30))

    def count_failures(self, server: Server, process: subprocess.Popen[str]) -> tuple[int, int]:
        """Waits for dnsload, and returns how many queries succeeded and how many failed. A query fails if it gets
        another RCODE, or no response within a second. Any other wrong response is an error."""
        burst = self._finish("dnsload", process, 30)
        self.right(server, burst | {"bad_rcode": 0})
        return burst["ok"], burst["bad_rcode"] + burst["lost"]

    @staticmethod
    def right(server: Server, burst: dict) -> dict:
        server.check()
        wrong = {key: burst[key] for key in ("bad_rcode", "bad_count", "bad_question", "bad_address") if burst[key]}
        # What comes after its question was given up for lost is unknown to the load tool.
        if burst["unknown"] > burst["lost"]:
            wrong["unknown"] = burst["unknown"] - burst["lost"]
        if wrong:
            raise BenchError(f"{server.kind} gave wrong answers: {wrong} beside {burst['ok']} right ones")
        return burst

    def checked(self, server: Server, burst: dict, at_rate: bool) -> dict:
        self.right(server, burst)
        if burst["answered"] == 0:
            raise BenchError(f"{server.kind} gave no answer")
        # With a bounded number outstanding nothing should be lost; at a fixed rate the sender waits for nobody.
        if not at_rate and burst["lost"] > burst["answered"] / 1000 + 1:
            raise BenchError(f"{server.kind} lost {burst['lost']} of {burst['answered']} questions")
        return burst

    def dns_each_once(self, server: Server, queries: Path, count: int, *options) -> dict:
        """Every question once; lost ones are asked again."""
        process = self.start_dns(server, queries, "-o", "-d", 120, *options)
        burst = self._finish("dnsload", process, 150)
        server.check()
        if burst["ok"] != count:
            raise BenchError(f"{server.kind}: {burst['ok']} of {count} questions got their answer: {burst}")
        return burst

    def http(self, server: Server, requests: Path, connections: int = 4, depth: int = 16, seconds: float = 300,
             port: int = 0, header: str = "") -> dict:
        """Every request once, at the HTTP port or another one; every response must have the status that the file
        names."""
        process = self.start(
            "httpload", ["-p", port or server.http, "-q", requests, "-c", connections, "-d", depth, "-l", seconds,
                         *tls(server), *bearer(server), *(["-H", header] if header else [])], stdin=subprocess.DEVNULL)
        result = self._finish("httpload", process, seconds + 30)
        server.check()
        if result["wrong"] or result["answered"] != result["requests"]:
            raise BenchError(f"{server.kind}: {requests.name}: {result['answered']} of {result['requests']} answered, "
                             f"statuses {result['statuses']}; {result.get('stderr', '')}")
        return result


class Heartbeats:
    """Sends heartbeats, round and round, at a fixed rate from its start to its end. Then `answered` says how many had
    their answer, and `reached` how many a second."""

    def __init__(self, tools: Tools, server: Server, requests: Path, rate: float):
        self.server, self.answered, self.reached = server, 0, 0.0
        self.process = tools.start(
            "httpload", ["-p", server.http, "-q", requests, "-r", rate, "-c", 4, "-d", 16, "-l", 3600, *tls(server),
                         *bearer(server)],
            stdin=subprocess.PIPE)

    def _order(self, word: str, answer: str, seconds: float = 60) -> None:
        try:
            self.process.stdin.write(word + "\n")
            self.process.stdin.flush()
        except BrokenPipeError:
            raise BenchError(f"httpload ended: {self.process.stderr.read().strip()}") from None
        line = ""
        if select.select([self.process.stdout], [], [], seconds)[0]:
            line = self.process.stdout.readline().strip()
        if line != answer:
            self.server.check()
            raise BenchError(f"httpload did not say {answer!r} within {seconds} s but {line!r}")

    def resume(self) -> None:
        self._order("resume", "ready")

    def pause(self) -> None:
        self._order("pause", "paused")

    def _stop(self) -> None:
        """Ends it; every heartbeat must have been answered by 200."""
        try:
            output, errors = self.process.communicate("stop\n", timeout=30)
        finally:
            end(self.process, [])
        result = json.loads(output.splitlines()[-1])
        if result["wrong"]:
            raise BenchError(f"{result['wrong']} heartbeats failed: statuses {result['statuses']}; {errors.strip()}")
        self.answered, self.reached = result["answered"], result["answered"] / result["seconds"]

    def __enter__(self):
        self.resume()
        return self

    def __exit__(self, kind, *_):
        if kind is None:
            self._stop()
        else:
            end(self.process, [])
