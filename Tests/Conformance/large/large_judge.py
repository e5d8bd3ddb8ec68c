"""Judges what the nodes show by what the clients did. All times are monotonic seconds."""

import math
from collections import defaultdict
from dataclasses import dataclass
from time import monotonic as now

PROPAGATION = 3
RECOVERY = 10  # How long after the end of a disruption a node may still be catching up.


@dataclass(eq=False)
class Instance:
    service: str
    id: str
    address: str
    group: int
    sent: float
    registered: float = math.inf
    renewed: float = 0
    ended: float = 0  # When it crashed, or first asked to be deleted.
    has_crashed: bool = False
    deleted: float = math.inf


@dataclass
class Disruption:
    start: float
    affects_store: bool
    end: float = math.inf


class Judge:
    def __init__(self, lease, clock=now):
        self.lease, self.clock, self.start = lease, clock, clock()
        self.instances, self.services = {}, defaultdict(list)
        self.disruptions, self.faults = [], defaultdict(list)

    def add(self, instance):
        self.instances[instance.id] = instance
        self.services[instance.service].append(instance)

    def report(self, kind, text):
        self.faults[kind].append(f"{self.clock() - self.start:.1f} s: {text}")

    def settled(self, time):
        """Returns by when every node must show a change that was acknowledged at a time."""
        for disruption in self.disruptions:
            if disruption.affects_store and disruption.start <= time + PROPAGATION:
                time = max(time, disruption.end + RECOVERY)
        return time + PROPAGATION

    def is_known_everywhere(self, instance):
        return self.settled(instance.registered) < self.clock()

    def removed(self, instance):
        """Returns by when no node may have an instance any more. A disruption may restart its lease."""
        if not instance.has_crashed:
            return self.settled(instance.deleted)
        deadline = instance.renewed + self.lease
        for disruption in self.disruptions:
            if disruption.start <= deadline + PROPAGATION:
                deadline = max(deadline, disruption.end + RECOVERY + self.lease)
        return deadline + PROPAGATION

    def take_answer(self, node, service, ttls, asked):
        """`ttls` has the TTL of each address in the response to a query that was sent at the time `asked`."""
        instances = list(self.services.get(service, ()))
        for instance in instances:
            if instance.address in ttls:
                if asked > self.removed(instance):
                    self.report("dead" if instance.has_crashed else "deleted", f"{node} resolves {instance.id}")
            elif not instance.ended and asked > self.settled(instance.registered):
                self.report("missing", f"{node} lacks {instance.id}")
        for unknown in ttls.keys() - {instance.address for instance in instances}:
            self.report("unknown", f"{node} resolves {service} to {unknown}")
        if max(ttls.values(), default=0) > self.lease:
            self.report("ttl", f"{node} gives {service} a TTL of {max(ttls.values())}")

    def take_removal(self, node, instance_id, event):
        instance = self.instances[instance_id]
        expected = "none" if not instance.ended else "expired" if instance.has_crashed else "deregistered"
        if event != expected:
            self.report("event", f"{node} reports {instance_id} as {event}, expected {expected}")

    def take_events(self, node, removed_ids, since, until):
        """Takes all removals that a node has reported in an uninterrupted stream."""
        for instance in list(self.instances.values()):
            if instance.ended > since and self.removed(instance) < until and instance.id not in removed_ids:
                self.report("no event", f"{node} did not report the removal of {instance.id}")

    def take_down_services(self, node, services, asked):
        singles = (instances[0] for instances in list(self.services.values()) if len(instances) == 1)
        crashed = {instance.service: instance for instance in singles if instance.has_crashed}
        for name in services - crashed.keys():
            self.report("false alert", f"{node} lists {name} as down")
        for name, instance in crashed.items():
            if name not in services and asked > self.settled(self.removed(instance)):
                self.report("no alert", f"{node} does not list {name} as down")
