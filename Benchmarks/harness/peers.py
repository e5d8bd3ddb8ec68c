"""The programs beside regdns, each with one worker and without what costs it time for nothing here."""
import contextlib
import os
import socket
import subprocess
import tempfile
import time
import urllib.request
from pathlib import Path

from .process import BenchError, Server, first_line, free_port, tail
from .starter import Starter


def knot(starter: Starter, zone: str, zone_file: Path, address: str = "127.0.0.1", xdp: str = "",
         signs_online: bool = False) -> Server:
    """With `xdp`, Knot also serves its port on that interface through AF_XDP. With `signs_online`, it signs responses
    with an ECDSA P-256 key that it generates."""
    room, port = starter.room("knot"), free_port()
    xdp_section = f"xdp:\n    listen: {xdp}@{port}" if xdp else ""
    (room / "knot.conf").write_text(f"""
server:
    rundir: "{room}"
    listen: {address}@{port}
    udp-workers: 1
    tcp-workers: 1
    background-workers: 1
    udp-max-payload: 1232
{xdp_section}
database:
    storage: "{room}"
log:
  - target: stderr
    any: error
zone:
  - domain: {zone}
    file: "{zone_file}"
    zonefile-load: whole
    zonefile-sync: -1
    journal-content: none
    {"module: mod-onlinesign" if signs_online else ""}
""")
    return Server("knot", starter.spawn(["knotd", "-c", room / "knot.conf"], room), room / "log", port)


def nsd(starter: Starter, zone: str, zone_file: Path) -> Server:
    room, port = starter.room("nsd"), free_port()
    # Its rate limit on equal answers is on by default in Debian and would stop a load test.
    (room / "nsd.conf").write_text(f"""
server:
    server-count: 1
    ip-address: 127.0.0.1@{port}
    port: {port}
    username: ""
    chroot: ""
    zonesdir: "{room}"
    database: ""
    pidfile: "{room}/nsd.pid"
    xfrdfile: "{room}/xfrd.state"
    zonelistfile: "{room}/zone.list"
    xfrdir: "{room}"
    round-robin: no
    minimal-responses: yes
    ipv4-edns-size: 1232
    tcp-count: 100
    tcp-query-count: 0
    rrl-ratelimit: 0
    rrl-whitelist-ratelimit: 0
remote-control:
    control-enable: no
zone:
    name: {zone}
    zonefile: "{zone_file}"
""")
    return Server("nsd", starter.spawn(["nsd", "-d", "-c", room / "nsd.conf"], room), room / "log", port)


def unbound(starter: Starter, upstream: int, tls: int = 0, https: int = 0) -> Server:
    """Forwards everything to a port of 127.0.0.1, and validates nothing, as regdns does. It never contacts the root
    servers. Cache sizes and source port randomization are the defaults. `tls` and `https`, which go together, are the
    ports for DNS over TLS and over HTTPS."""
    room, port = starter.room("unbound"), free_port()
    encrypted = ""
    if tls:
        certificate, key = starter.certificate()
        encrypted = f"""
    interface: 127.0.0.1@{tls}
    interface: 127.0.0.1@{https}
    tls-port: {tls}
    https-port: {https}
    tls-service-pem: "{certificate}"
    tls-service-key: "{key}"
    incoming-num-tcp: 100"""
    (room / "unbound.conf").write_text(f"""
server:
    interface: 127.0.0.1@{port}
    port: {port}
    num-threads: 1
    username: ""
    chroot: ""
    directory: "{room}"
    pidfile: "{room}/unbound.pid"
    use-syslog: no
    verbosity: 0
    module-config: "iterator"
    do-not-query-localhost: no
    edns-buffer-size: 1232
    so-rcvbuf: 4m
    outgoing-interface: 127.0.0.1{encrypted}
remote-control:
    control-enable: no
forward-zone:
    name: "."
    forward-addr: 127.0.0.1@{upstream}
""")
    command = ["unbound", "-d", "-p", "-c", room / "unbound.conf"]
    return Server("unbound", starter.spawn(command, room), room / "log", port)


def dnsmasq(starter: Starter, upstream: int = 0, hosts: Path | None = None) -> Server:
    """Forwards to a port of 127.0.0.1, or serves a hosts file."""
    room, port = starter.room("dnsmasq"), free_port()
    command = ["dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--log-facility=-", "--pid-file=",
               "--user=root", "--no-resolv", "--no-hosts", "--bind-interfaces", "--listen-address=127.0.0.1",
               f"--port={port}", "--cache-size=10000", "--dns-forward-max=10000",
               f"--addn-hosts={hosts}" if hosts else f"--server=127.0.0.1#{upstream}"]
    return Server("dnsmasq", starter.spawn(command, room), room / "log", port)


def echo(starter: Starter, binary: Path, octets: int) -> Server:
    """Sends questions back with so many octets: what the kernel takes for an answer."""
    room = starter.room("echo")
    process = starter.spawn([binary, octets], room, stdout=subprocess.PIPE)
    server = Server("echo", process, room / "log")
    port = first_line(process, 10)
    if not port.isdigit():
        server.stop()
        raise BenchError(f"dnsecho does not start: {tail(server.log)}")
    server.dns = int(port)
    return server


def nginx(starter: Starter, tls: bool = False, files: Path | None = None) -> Server:
    """Serves the files of a directory, or else an empty 200 for every request."""
    room, port = starter.room("nginx"), free_port()
    certificate, key = starter.certificate() if tls else (None, None)
    listener = f"{port} ssl; ssl_certificate {certificate}; ssl_certificate_key {key}" if tls else port
    location = f"root {files}; open_file_cache max=100;" if files else "return 200;"
    # Under root, the worker would run as `nobody` and could not read the run's directory.
    (room / "nginx.conf").write_text(f"""
daemon off;
{"user root;" if files and os.geteuid() == 0 else ""}
worker_processes 1;
pid {room}/nginx.pid;
error_log stderr error;
events {{}}
http {{
    access_log off;
    keepalive_requests 1000000000;
    client_body_temp_path {room}/body;
    proxy_temp_path {room}/proxy;
    fastcgi_temp_path {room}/fastcgi;
    uwsgi_temp_path {room}/uwsgi;
    scgi_temp_path {room}/scgi;
    server {{
        listen 127.0.0.1:{listener};
        location / {{ {location} }}
    }}
}}
""")
    command = ["nginx", "-p", room, "-c", room / "nginx.conf", "-e", "stderr"]
    server = Server("nginx", starter.spawn(command, room), room / "log", http=port)
    server.speaks_tls = tls

    def answers() -> bool:
        socket.create_connection(("127.0.0.1", port), 1).close()
        return True
    return started(server, answers)


def etcd(starter: Starter) -> Server:
    """A real etcd with one member and both dialects, its data in memory."""
    room = starter.room("etcd")
    memory = Path(tempfile.mkdtemp(prefix="regdns-bench-", dir="/dev/shm"))
    client, peer = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
    command = ["etcd", "--name", "bench", "--data-dir", memory / "data", "--enable-v2=true", "--log-level", "error",
               "--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer,
               "--initial-advertise-peer-urls", peer, "--initial-cluster", f"bench={peer}"]
    port = int(client.rpartition(":")[2])
    server = Server("etcd", starter.spawn(command, room), room / "log", http=port, etcd=port)
    server.leavings = memory

    def healthy() -> bool:
        with urllib.request.urlopen(f"{client}/health", timeout=1) as answer:
            return b"true" in answer.read()
    return started(server, healthy)


def started(server: Server, answers, seconds: float = 30) -> Server:
    """The server when it answers; it is stopped when it does not."""
    limit = time.monotonic() + seconds
    try:
        while time.monotonic() < limit:
            server.check()
            with contextlib.suppress(OSError):
                if answers():
                    server.settle()
                    return server
            time.sleep(0.02)
        raise BenchError(f"{server.kind} does not answer within {seconds} s: {tail(server.log)}")
    except BaseException:
        server.stop()
        raise
