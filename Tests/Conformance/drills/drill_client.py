"""A well-behaved client: it prefers one node, tries the others on an error, and registers again if it is unknown."""

import itertools
import math
import random

from drill_history import DEAD, DELETED, LEASE_SECONDS, MOVED, Registration
from drill_instances import is_success

RETRY_SECONDS = 1
NOT_FOUND = (404, 410)


class Client:
    def __init__(self, drill, kind, home, name):
        self.drill = drill
        self.kind = kind
        self.home = home
        self.name = name
        self.random = random.Random(f"{kind.service} {name}")
        # Retains earlier instances too, so that their backends stay up and no probe hides an outdated entry.
        self.instances = []
        self.registration = None

    def stay(self):
        self.drill.sleep(self.random.uniform(0, LEASE_SECONDS / 3))
        self.register(self.name)
        self.live(math.inf)

    def move(self):
        self.drill.sleep(self.random.uniform(0, 6))
        self.register(self.name)
        while True:
            self.live(self.random.uniform(6, 16))
            self.end(MOVED, lambda: self.register(self.name))

    def come_and_go(self):
        self.drill.sleep(self.random.uniform(0, 6))
        # The offset gives each node both deaths and deletes at any time.
        for count in itertools.count(self.home + self.drill.kinds.index(self.kind)):
            self.register(f"{self.name}-{count}")
            self.live(self.random.uniform(5, 10))
            if self.kind.liveness and count % 2:
                self.end(DEAD, self.instances[-1].die)
            else:
                self.end(DELETED, self.delete)

    def register(self, name):
        instance = self.kind(name, next(self.drill.values), self.drill.clients)
        self.instances.append(instance)
        self.registration = Registration(instance.service, name, instance.address, instance.liveness, self.drill.now())
        self.registration.agent = self.home if self.kind.needs_agent else None
        self.drill.history.registrations.append(self.registration)
        while not any(map(is_success, self.try_nodes(instance.register))):
            self.drill.sleep(RETRY_SECONDS)
        self.registration.acknowledged = self.drill.now()

    def live(self, seconds):
        """Sends heartbeats for at least this long, and until the drill allows changes."""
        end = self.drill.now() + seconds
        due = self.drill.now() + LEASE_SECONDS / 3 if hasattr(self.kind, "renew") else math.inf
        while (now := self.drill.now()) < end or self.drill.holds_changes:
            if now >= due:
                is_renewed = any(map(is_success, self.try_nodes(self.renew)))
                due = now + (LEASE_SECONDS / 3 if is_renewed else RETRY_SECONDS)
            self.drill.sleep(0.2)

    def renew(self, node):
        status = self.instances[-1].renew(node)
        if status not in NOT_FOUND:
            return status
        self.log(node, "renew", status)
        return self.instances[-1].register(node)

    def delete(self):
        while True:
            reaches_its_nodes = all(self.drill.nodes[number - 1].is_running for number in self.registration.nodes)
            statuses = set(self.try_nodes(self.instances[-1].delete))
            # A request without a response may have deleted the instance, but a stopped node may also still have it.
            is_gone = reaches_its_nodes and statuses and statuses.issubset(NOT_FOUND)
            if is_gone or any(map(is_success, statuses)):
                return
            self.drill.sleep(RETRY_SECONDS)

    def end(self, fate, action):
        registration = self.registration
        registration.fate = fate
        registration.ending = self.drill.now()
        action()
        registration.ended = self.drill.now()

    def try_nodes(self, request):
        """Yields each node's status, up to the first success."""
        nodes = self.drill.nodes
        first = self.drill.redirects.get(self.home, self.home) - 1
        for node in [nodes[self.home - 1]] if self.kind.needs_agent else nodes[first:] + nodes[:first]:
            if node.is_running and node not in self.drill.firewalled:
                self.registration.nodes.add(node.number)
                status = request(node)
                self.log(node, request.__name__, status)
                yield status
                if is_success(status):
                    return

    def log(self, node, action, status):
        subject = f"{self.kind.service} {self.registration.instance} at {self.registration.address}"
        self.drill.requests.append(f"{self.drill.now():6.2f} n{node.number} {action} {subject}: {status}")
