"""Starts regdns, and what the servers beside it need: a folder, a log, a CPU, a certificate."""
import re
import subprocess
import tempfile
from pathlib import Path

from .process import BenchError, Server, first_line, pinned, tail


class Starter:
    """Starts the servers of one run, with their files below one directory."""

    def __init__(self, directory: Path, regdns: str | None, regdns_options: list[str], cpu: int | None):
        self.directory, self.regdns_binary, self.regdns_options, self.cpu = directory, regdns, regdns_options, cpu

    def unpinned(self) -> "Starter":
        """The same for servers that may use all CPUs."""
        return self.on_cpu(None)

    def on_cpu(self, cpu: int | None) -> "Starter":
        """The same for servers that run on another CPU."""
        return Starter(self.directory, self.regdns_binary, self.regdns_options, cpu)

    def certificate(self) -> tuple[Path, Path]:
        """A certificate of the run's own and its key, as most have them: ECDSA with P-256."""
        files = self.directory / "certificate.pem", self.directory / "certificate.key"
        if not files[0].exists():
            subprocess.run(
                ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                 "-days", "2", "-subj", "/CN=localhost", "-out", files[0], "-keyout", files[1]],
                check=True, capture_output=True, timeout=30)
        return files

    def room(self, kind: str) -> Path:
        """A new folder for the files of one server."""
        return Path(tempfile.mkdtemp(prefix=f"{kind}-", dir=self.directory))

    def spawn(self, command: list, room: Path, stdout=subprocess.DEVNULL) -> subprocess.Popen:
        """Its errors go to the file `log` of its folder."""
        with open(room / "log", "w") as errors:
            return subprocess.Popen(
                list(map(str, command)), stdin=subprocess.DEVNULL, stdout=stdout, stderr=errors,
                preexec_fn=pinned(self.cpu), start_new_session=True)

    def regdns(self, *options: str, tls: bool = False, forward: str = "off", seconds: float = 60) -> Server:
        """regdns with one DNS thread, memory only, and leases as long as an hour; returns when it has printed its start
        line, which it must do in so many seconds."""
        if self.regdns_binary is None:
            raise BenchError("no regdns binary")
        if tls:
            certificate, key = self.certificate()
            options += "--tls-cert", str(certificate), "--tls-key", str(key)
        room = self.room("regdns")
        command = [self.regdns_binary, "serve", "--dns", "127.0.0.1:0", "--dns-threads", "1", "--http", "127.0.0.1:0",
                   "--etcd", "127.0.0.1:0", "--forward", forward, "--lease-max", "1h", "--log-level", "warning",
                   *self.regdns_options, *options]
        process = self.spawn(command, room, stdout=subprocess.PIPE)
        server = Server("regdns", process, room / "log")
        try:
            line = first_line(process, seconds)
            ports = dict(re.findall(r"\b(dns|http|etcd)=[^ ,]*:(\d+)", line))
            if not line.startswith("regdns ready ") or len(ports) != 3:
                server.check()
                raise BenchError(f"regdns: no start line within {seconds} s, got {line!r}: {tail(server.log)}")
        except BaseException:
            server.stop()
            raise
        server.dns, server.http, server.etcd = (int(ports[name]) for name in ("dns", "http", "etcd"))
        server.speaks_tls = tls
        return server
