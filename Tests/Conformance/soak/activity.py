"""The base class of the workload's parts, each of which repeats one step on its own thread."""

import itertools
import time
from collections import Counter

from clients import Connection, UnavailableError

# After a stall, an activity catches up on at most this many seconds. A longer burst would change the load.
MAX_BACKLOG_SECONDS = 3
MAX_LOGGED_ERRORS = 20
# Connections are replaced after this many steps.
STEPS_PER_CONNECTION = 100


class Activity:
    """Subclasses implement `step(node, number)`. The steps go to the nodes in rotation."""

    # The number of steps per second.
    rate = 0.5
    # Whether to use the node that restarts, which is the last one.
    uses_all_nodes = True

    def __init__(self, nodes):
        self.name = type(self).__name__
        self.nodes = nodes if self.uses_all_nodes else nodes[:-1]
        self.outcomes = Counter()
        self.connections = {}

    def run(self, stopped, speed):
        due = time.monotonic()
        for number in itertools.count():
            node = self.nodes[number % len(self.nodes)]
            if not node.is_up:
                node = self.nodes[number // len(self.nodes) % (len(self.nodes) - 1)]
            if number % STEPS_PER_CONNECTION == 0:
                self.disconnect()
            self.outcomes["done"] += self.attempt(node, self.step, number)
            due = max(due + 1 / (self.rate * speed), time.monotonic() - MAX_BACKLOG_SECONDS)
            if stopped.wait(due - time.monotonic()):
                return self.disconnect()

    def attempt(self, node, action, *arguments):
        """Calls `action(node, *arguments)` and returns whether it succeeded. A failure is counted by its cause."""
        generation = node.generation
        try:
            action(node, *arguments)
            return True
        except Exception as error:
            self.disconnect()
            if node.generation != generation or not node.is_up:
                outcome = "interrupted"
            else:
                outcome = "unavailable" if isinstance(error, UnavailableError | TimeoutError) else "errors"
            self.outcomes[outcome] += 1
            if outcome != "interrupted" and self.outcomes[outcome] <= MAX_LOGGED_ERRORS:
                print(f"{time.strftime('%T')} {self.name} at {node.label}: {error!r}", flush=True)
            return False

    def connection(self, node, port="http", number=0):
        """Returns one of this activity's connections to the node's `http` or `etcd` port."""
        key = (node.label, node.generation, port, number)
        connection, used_at = self.connections.get(key, (None, 0))
        # The server closes idle connections.
        if connection and time.monotonic() - used_at > 20:
            connection = connection.close()
        self.connections[key] = (connection or Connection(getattr(node, port)), time.monotonic())
        return self.connections[key][0]

    def disconnect(self):
        while self.connections:
            self.connections.popitem()[1][0].close()
