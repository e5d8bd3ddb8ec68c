"""nginx and HAProxy with the configurations of the guide, and web servers behind them."""

import http.client
import os
import re
import signal
import subprocess
import sys
import threading
from collections import Counter
from pathlib import Path

from resolver.support import unused_port
from servers import wait_for

GUIDE = Path(__file__).resolve().parents[3] / "docs/guides/using-services.md"

# Listens on a list of addresses, responds with the one that was used, and finishes the accepted requests on SIGTERM.
BACKEND = """
import select, signal, socket, sys
stopping = []
signal.signal(signal.SIGTERM, lambda *_: stopping.append(True))
servers = [socket.create_server((host, int(sys.argv[2]))) for host in sys.argv[1].split(",")]
while (ready := select.select(servers, [], [], 0.05)[0]) or not stopping:
    for server in ready:
        host = server.getsockname()[0]
        with server.accept()[0] as connection:
            if connection.recv(4096):
                connection.sendall(f"HTTP/1.0 200 OK\\r\\nContent-Length: {len(host)}\\r\\n\\r\\n{host}".encode())
"""


def recipe(name, replacements):
    """Returns a file that the guide creates, with other addresses."""
    text = re.search(rf"^cat >{re.escape(name)} <<'?END'?\n(.*?)^END$", GUIDE.read_text(), re.MULTILINE | re.DOTALL)[1]
    for old, new in replacements.items():
        assert old in text, f"{name} has no {old}"
        text = text.replace(old, str(new))
    return text


def get(port):
    """Returns the address of the backend that responded, or a description of the failure."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=30)
    try:
        connection.request("GET", "/")
        response = connection.getresponse()
        return response.read().decode() if response.status == 200 else f"failed with {response.status}"
    except (OSError, http.client.HTTPException) as error:
        return f"failed with {error!r}"
    finally:
        connection.close()


class Deployment:
    """The service `web` on one server. `proxies` has the ports of the proxies that have been started."""

    def __init__(self, test, server):
        self.test, self.server, self.directory = test, server, test.directory()
        self.port, self.proxies = unused_port(), {}
        (self.directory / "regdns").symlink_to(Path(os.environ["REGDNS"]).resolve())

    def spawn(self, *command):
        environment = {"PATH": f"{self.directory}:{os.environ['PATH']}", "REGDNS_SERVER": f"http://{self.server.http}"}
        with open(self.directory / "output.log", "ab") as log:
            process = subprocess.Popen(
                list(map(str, command)), cwd=self.directory, env=environment, stdin=subprocess.DEVNULL, stdout=log,
                stderr=log, start_new_session=True,
            )
        self.test.addCleanup(process.wait)
        self.test.addCleanup(lambda: process.poll() is None and os.killpg(process.pid, signal.SIGKILL))
        return process

    def backend(self, *hosts):
        process = self.spawn(sys.executable, "-c", BACKEND, ",".join(hosts), self.port)
        for host in hosts:
            self.server.register("web", f"{host}:{self.port}", lease="never")
        return process

    def run(self, host, *options):
        """Starts a backend under `regdns run`, and waits until it is healthy."""
        command = f"regdns run web {host}:{self.port} --id {host} --check tcp --check-interval 1s".split()
        process = self.spawn(*command, *options, "--", sys.executable, "-c", BACKEND, host, self.port)
        wait_for(lambda: self.server.health(host).get("state") == "passing", f"{host} is healthy", 60)
        return process

    def start_nginx(self):
        resolving, upstream = unused_port(), unused_port()
        addresses = {"127.0.0.1:8001": f"127.0.0.1:{resolving}", "127.0.0.1:5354": self.server.dns}
        site = recipe("site.conf", {"$web:8000": f"$web:{self.port}", **addresses})
        site += f"server {{ listen 127.0.0.1:{upstream}; location / {{ proxy_pass http://web; }} }}"
        (self.directory / "site.conf").write_text(f"include upstream.conf; {site}")
        self.spawn("bash", "-c", recipe("upstream.sh", {}))
        wait_for((self.directory / "upstream.conf").exists, "the script has written the file", 60)
        user = subprocess.check_output("echo $(id -un) $(id -gn)", shell=True, text=True, timeout=60).strip()
        (self.directory / "nginx.conf").write_text(recipe("nginx.conf", {"$(id -un) $(id -gn)": user}))
        self.spawn("/usr/sbin/nginx", "-p", self.directory, "-c", "nginx.conf", "-e", "stderr")
        wait_for((self.directory / "nginx.pid").exists, "nginx has started")
        self.proxies |= {"nginx": resolving, "nginx with an upstream file": upstream}

    def upstreams(self):
        """Returns the parameter of each server in the upstream file."""
        return dict(re.findall(r"^server (\S+) (\S+);$", (self.directory / "upstream.conf").read_text(), re.MULTILINE))

    def start_haproxy(self, *others, slots=None):
        """Name servers that `others` does not supply are unreachable. `slots` adds the advice for large services."""
        port = unused_port()
        servers = [self.server.dns, *(node.dns for node in others), *(f"127.0.0.1:{unused_port()}" for _ in range(2))]
        names = dict(zip(("one 127.0.0.1", "two 127.0.0.12", "three 127.0.0.13"), servers, strict=False))
        prefix = "tcp@" if slots else ""
        addresses = {f"{name}:5354": f"{name.split()[0]} {prefix}{address}" for name, address in names.items()}
        if slots:
            addresses |= {"size 8192": "size 65535", "template web 8": f"template web {slots}"}
        text = recipe("haproxy.cfg", {"127.0.0.1:8002": f"127.0.0.1:{port}", **addresses})
        (self.directory / "haproxy.cfg").write_text(text)
        self.spawn("/usr/sbin/haproxy", "-n", "200", "-f", "haproxy.cfg")
        self.proxies["HAProxy"] = port

    def responses(self, proxy, count):
        return Counter(get(self.proxies[proxy]) for _ in range(count))

    def wait_until_reached(self, *hosts):
        """Waits until every proxy uses exactly these backends."""
        for proxy in self.proxies:
            wait_for(lambda proxy=proxy: set(self.responses(proxy, 20)) == set(hosts), f"{proxy} uses {hosts}", 60)

    def failures_during(self, action):
        """Sends 20 requests a second through each proxy, and counts those that fail."""
        for proxy, port in self.proxies.items():
            wait_for(lambda port=port: not get(port).startswith("failed"), f"{proxy} has a backend", 60)
        results, done = [], threading.Event()

        def load(proxy):
            while not done.wait(0.05):
                results.append((proxy, get(self.proxies[proxy])))

        threads = [threading.Thread(target=load, args=(proxy,)) for proxy in self.proxies]
        for thread in threads:
            thread.start()
        try:
            action()
        finally:
            done.set()
            for thread in threads:
                thread.join()
        assert {proxy for proxy, _ in results} == set(self.proxies), "a proxy got no request"
        return Counter(result for result in results if result[1].startswith("failed"))
