"""A regdns node in the lab with a data directory, and an HTTP client for it."""

import http.client
import os
import shutil
import socket
import struct
import subprocess
import time
from pathlib import Path

from api_judge import NO_RESPONSE
from api_resources import ETCD_PORT, HTTP_PORT, Request
from netns_lab import enter

GOSSIP_PORT = 7946
TIMEOUT_SECONDS = 30


class Node:
    request_timeout_seconds = TIMEOUT_SECONDS

    def __init__(self, lab, number, options, folder):
        self.lab, self.number, self.options = lab, number, options
        self.address = lab.address(number)
        self.folder = Path(folder, f"n{number}")
        self.folder.mkdir()
        self.process = None

    def start(self, *flags, days_ago=0):
        """Starts the server with its wall clock set back by `days_ago`, and does not wait for it."""
        clock = self.folder / "clock"
        clock.write_bytes(struct.pack("q", -days_ago * 86_400 * 10**9))
        environment = {"LD_PRELOAD": self.options.wall_clock, "LAB_WALL_CLOCK": str(clock)}
        self.serve(self.options.regdns, {**self.listener_settings(), **self.cluster_settings()}, flags, environment)

    def listener_settings(self):
        return {
            "node": f"n{self.number}",
            "dns": f"{self.address}:53",
            "http": f"{self.address}:{HTTP_PORT}",
            "etcd": f"{self.address}:{ETCD_PORT}",
            "forward": "off",
        }

    def cluster_settings(self):
        peers = [f"{self.lab.address(other)}:{GOSSIP_PORT}" for other in self.lab.nodes if other != self.number]
        return {
            "data-dir": self.folder / "data",
            "gossip": f"{self.address}:{GOSSIP_PORT}",
            "gossip-key": self.options.key,
            "gossip-profile": "fast",
            "join": ",".join(peers),
            "join-timeout": "1s",
        }

    def serve(self, binary, settings, flags=(), environment=None):
        command = [binary, "serve", "--insecure", *flags]
        self.spawn(command + [f"--{name}={value}" for name, value in settings.items()], environment)

    def spawn(self, command, environment=None):
        environment = {**os.environ, **(environment or {})}
        with open(self.folder / "log", "a") as log:
            self.process = self.lab.popen(
                self.number, command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment
            )

    def stop(self):
        self.process.terminate()
        status = self.process.wait(TIMEOUT_SECONDS)
        if status != 0:
            raise SystemExit(f"n{self.number} exited with status {status} on SIGTERM; see {self.folder}")

    def kill(self):
        self.process.kill()
        self.process.wait(TIMEOUT_SECONDS)

    def erase_data(self):
        shutil.rmtree(self.folder / "data")

    def send(self, request, source=None):
        """Returns the status and the body. The request starts in the node's namespace, so link faults spare it.

        With the `source` address 127.0.0.1, the node treats the client as local.
        """
        if self.process.poll() is not None:
            raise SystemExit(f"n{self.number} exited with status {self.process.returncode}; see {self.folder}")
        try:
            return self.exchange(request, source)
        except (OSError, http.client.HTTPException):
            return NO_RESPONSE, b""

    def exchange(self, request, source=None):
        """Like `send`, but raises the error if there is no response."""
        connection = http.client.HTTPConnection(self.address, request.port)
        connection.sock = self.new_socket()
        headers = {"Accept": "application/json", "Content-Type": request.content_type}
        try:
            if source:
                connection.sock.bind((source, 0))
            connection.sock.connect((self.address, request.port))
            connection.request(request.method, request.path, request.body, headers)
            response = connection.getresponse()
            return response.status, response.read()
        finally:
            connection.close()

    def new_socket(self, kind=socket.SOCK_STREAM):
        with open("/proc/thread-self/ns/net") as own_namespace:
            enter(self.lab.namespaces[self.number])
            try:
                result = socket.socket(type=kind)
            finally:
                enter(own_namespace.fileno())
        result.settimeout(self.request_timeout_seconds)
        return result

    def is_listening(self):
        return self.send(Request("GET", "/readyz"))[0] != NO_RESPONSE

    def is_ready(self):
        return self.send(Request("GET", "/readyz"))[0] == 200

    def wait_until(self, condition):
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not condition():
            if time.monotonic() > deadline:
                raise SystemExit(f"n{self.number}: timed out waiting for {condition.__name__}; see {self.folder}")
            time.sleep(0.05)
