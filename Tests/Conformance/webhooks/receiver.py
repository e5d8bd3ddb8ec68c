"""A webhook receiver on loopback."""

import itertools
import json
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from servers import wait_for
from sites.linked import SiteTest

# Longer than an incident must last, plus one claim and its settling.
QUIET_SECONDS = 48
SHORT_LEASES = ("--lease-min", "1s")


class Receiver(ThreadingHTTPServer):
    """Responds with `status` after `delay` seconds. Has the accepted `messages`, and the heads of all `requests`."""

    def __init__(self, tls=None):
        super().__init__(("127.0.0.1", 0), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.origin = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        self.url = f"{self.origin}/hooks/s3cret"
        self.status, self.delay, self.messages, self.requests, self.seen = 200, 0, [], [], 0
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def next(self, seconds=100):
        """Waits for the next message, and returns its events as sorted lines such as `service_down web`."""
        wait_for(lambda: len(self.messages) > self.seen, "a message arrives", seconds)
        self.seen += 1
        return lines(self.messages[self.seen - 1])

    def collect(self, count):
        """Returns the events of the next messages, once there are `count`."""
        events = []
        while len(events) < count:
            events += self.next()
        return sorted(events)

    def expect_silence(self, seconds=QUIET_SECONDS):
        deadline = time.monotonic() + seconds
        wait_for(lambda: len(self.messages) > self.seen or time.monotonic() > deadline, "the time is over", seconds + 5)
        if len(self.messages) > self.seen:
            raise AssertionError(f"unexpected messages: {self.messages[self.seen :]}")


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        message, status = json.loads(self.rfile.read(int(self.headers["Content-Length"]))), self.server.status
        self.server.requests.append((self.path, self.headers))
        if status == 200:
            self.server.messages.append(message)
        time.sleep(self.server.delay)
        self.send_response(status)
        self.end_headers()

    def log_message(self, *_):
        pass


def lines(message):
    return sorted(f"{each['type']} {each.get('service') or each.get('node', '')}".strip() for each in message["events"])


def crash(node, service, headers=None):
    """Registers the only instance of a service with a lease that nobody renews."""
    body = {"service_name": service, "endpoint": {"type": "tcp", "value": "10.0.0.1:80"}, "lease": 1}
    node.call("POST", "/api/v1/instances", body, headers)


def revive(node, service):
    node.register(service, "10.0.0.2:80", lease="never")


def together(action, nodes, services):
    """Calls `crash` or `revive` concurrently, so that a slow disk does not spread the events over several messages."""
    with ThreadPoolExecutor(50) as pool:
        list(pool.map(action, itertools.cycle(nodes), services))


def wait_until_recorded(nodes):
    """A sender that fails between a delivery and its record causes a duplicate."""
    queued = 'regdns_webhook_queued_events{webhook="1"}'
    wait_for(lambda: not any(node.metric(queued) for node in nodes), "all nodes know of the delivery")


def status(node):
    return json.dumps(node.call("GET", "/api/v1/status"))


class WebhookTest(SiteTest):
    def receiver(self, tls=None):
        receiver = Receiver(tls)
        self.addCleanup(receiver.server_close)
        self.addCleanup(receiver.shutdown)
        return receiver
