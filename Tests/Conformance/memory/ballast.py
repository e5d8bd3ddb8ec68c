"""Entries that take a known amount of memory, and servers for the external stores."""

import json
import shutil
import socket
import subprocess

from servers import wait_for

SMALL = ("--memory-limit", "64MiB")
UNLIMITED = ("--memory-limit", "off")
# Together, the large definitions exceed the registry's part of SMALL with every store.
LARGE_COUNT, LARGE_BYTES = 40, 500_000


def define(server, name, size):
    """Writes a service definition, which every store can hold. Returns the status and the body."""
    return server.request("PUT", f"/api/v1/definitions/{name}", json.dumps({"padding": "x" * size}))


def add_ballast(server):
    for n in range(LARGE_COUNT):
        status, body = define(server, f"large{n}", LARGE_BYTES)
        if status >= 300:
            raise AssertionError(f"definition {n} got {status}: {body}")


def remove_ballast(server, keep):
    for n in sorted(set(range(LARGE_COUNT)).difference(keep)):
        server.call("DELETE", f"/api/v1/definitions/large{n}")


def not_ready_reasons(server):
    """Returns the body of /readyz as text, or an empty string if the server is ready."""
    status, body = server.request("GET", "/readyz")
    return "" if status == 200 else json.dumps(body)


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def start_store(test, kind):
    """Starts etcd or Redis on loopback until the test ends. Returns the flags with which regdns uses it."""
    directory, port = test.directory(), free_port()
    if kind == "etcd":
        url, peer = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{free_port()}"
        command = ["etcd", "--data-dir", str(directory / "etcd"), "--initial-cluster", f"default={peer}"]
        command += ["--listen-client-urls", url, "--advertise-client-urls", url]
        command += ["--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer]
    else:
        url = f"redis://127.0.0.1:{port}"
        command = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", "", "--dir", str(directory)]
    if not shutil.which(command[0]):
        test.skipTest(f"{command[0]} is not installed")
    process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    test.addCleanup(process.wait, 60)
    test.addCleanup(process.kill)
    wait_for(lambda: is_listening(port), f"{kind} listens")
    return "--store", kind, "--store-address", url
