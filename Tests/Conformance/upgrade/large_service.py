"""Seeded changes to one large service in three zones, and a model of its instances.

A step is a list of writes, each (method, path, body). The model is current whenever a step has been yielded.
"""

import itertools
import math
import random
from dataclasses import dataclass

from servers import DOMAIN

SERVICE = "big"
ZONES = ("eu/a", "eu/b", "us/c")
DEFAULT_PRIORITY = 10
APPLY_ITEMS = 256
# The host names that instances may have, and their addresses. The first two are small services.
BACKENDS = {f"backend4.{DOMAIN}": "10.200.0.1", f"backend6.{DOMAIN}": "fd00:200::1", "db.example.test": None}
# What can set an instance apart, and the share of such instances in a history that has the trait.
TRAITS = {
    "ipv6": 0.1,
    "host-name": 0.01,
    "unhealthy": 0.1,
    "checked": 0.05,
    "weight-0": 0.05,
    "duplicate-address": 0.05,
    "other-priority": 0.2,
    "no-zone": 0.03,
}


@dataclass
class Instance:
    id: str
    host: str
    port: int
    locality: str | None
    tags: list
    priority: int = DEFAULT_PRIORITY
    weight: int = 100
    ttl: int = 30
    status: str = "UP"
    check: str | None = None  # The state of the TTL check, if there is one.
    is_drained: bool = False

    @property
    def address(self):
        return BACKENDS.get(self.host, self.host)

    @property
    def is_healthy(self):
        return self.status == "UP" and not self.is_drained and self.check != "critical"

    def fields(self):
        host = f"[{self.host}]" if ":" in self.host else self.host
        fields = {"service_name": SERVICE, "instance_id": self.id, "status": self.status, "tags": self.tags}
        fields |= {"endpoint": {"type": "tcp", "value": f"{host}:{self.port}"}, "lease": "never"}
        fields |= {"priority": self.priority, "weight": self.weight, "ttl_answer": self.ttl}
        fields |= {"locality": self.locality} if self.locality else {}
        return fields | ({"checks": [{"type": "ttl", "ttl": "24h"}]} if self.check else {})

    def registration(self):
        zero_weight = {"weight": 1, "zero_weight": True} if self.weight == 0 else {}
        return [("POST", "/api/v1/instances", self.fields() | zero_weight), *self.reports()]

    def reports(self):
        """Fail-open ignores a check that has never passed, so every check passes first."""
        states = dict.fromkeys(["passing", self.check]) if self.check else []
        return [("PUT", f"/api/v1/instances/{self.id}/checks/ttl", {"state": state}) for state in states]


def apply(instances):
    starts = range(0, len(instances), APPLY_ITEMS)
    batches = ([instance.fields() for instance in instances[start : start + APPLY_ITEMS]] for start in starts)
    return [("POST", "/api/v1/apply?take_over=true", {"instances": batch}) for batch in batches]


class History:
    def __init__(self, seed, size, traits):
        self.random, self.size, self.traits = random.Random(seed), size, traits
        self.instances, self.policy = {}, {}
        self.numbers = itertools.count(1)
        self.policies = []
        # A sample has instances that were written one after another, so it mixes the zones only if the writes did.
        self.has_mixed_zones = True

    def steps(self, count):
        """Yields `count` changes. Only the second half adds drains and traits that the history does not start with."""
        yield self.populate()
        for number in range(count):
            if number % 4 == 0:
                yield self.next_policy()
            if number == count * 7 // 8:
                yield from self.fail_zone()
            choices = {self.replace: 3, self.move: 3, self.edit: 1, self.deploy: 1}
            if self.traits or number >= count / 2:
                choices |= {self.drain: 2, self.add_and_remove_outlier: 3, self.add_and_remove_twin: 1}
                choices |= {self.cross_min_local: 5 * ("prefer_local" in self.policy)}
                choices |= {self.add_and_remove_primaries: 3 * ("failover" in self.policy)}
            yield from self.random.choices(list(choices), list(choices.values()))[0]()

    def live_instances(self):
        """Returns the instances that a response may contain."""
        may_fail_open = "fail_open" in self.policy
        candidates = (each for each in self.instances.values() if each.status == "UP" and not each.is_drained)
        return [each for each in candidates if each.is_healthy or may_fail_open]

    def pick(self):
        return self.random.choice(list(self.instances.values()))

    def add(self, traits=None):
        rng, number = self.random, next(self.numbers)
        if traits is None:
            traits = [trait for trait in self.traits if rng.random() < TRAITS[trait]]
        # Random IDs put new instances anywhere in the order of the existing ones.
        instance_id, host = f"i{rng.randrange(4096):03x}{number:05}", f"10.1.{number >> 8}.{number & 255}"
        instance = Instance(instance_id, host, 1024 + number, rng.choice(ZONES), ["live"] * (rng.random() < 0.5))
        if "ipv6" in traits:
            instance.host = f"fd00::{number:x}"
        if "duplicate-address" in traits and self.instances:
            instance.host = self.pick().host
        if "host-name" in traits:
            instance.host = rng.choice(list(BACKENDS))
        if "unhealthy" in traits:
            instance.status = "OUT_OF_SERVICE"
        if "checked" in traits:
            instance.check = rng.choice(["passing", "warning", "critical"])
        if "weight-0" in traits:
            instance.weight = 0
        if "other-priority" in traits:
            instance.priority = 20
        if "no-zone" in traits:
            instance.locality = rng.choice([None, "eu/"])
        self.instances[instance.id] = instance
        return instance

    def remove(self, instance):
        del self.instances[instance.id]
        return [("DELETE", f"/api/v1/instances/{instance.id}", None)]

    def set_drained(self, instance, is_drained):
        instance.is_drained = is_drained
        return [("PUT" if is_drained else "DELETE", f"/api/v1/instances/{instance.id}/drain", None)]

    def patch(self, instance, name, value):
        setattr(instance, name, value)
        return [("PATCH", f"/api/v1/instances/{instance.id}", {"ttl_answer" if name == "ttl" else name: value})]

    def set_policy(self, policy):
        self.policy = policy
        return [("PUT" if policy else "DELETE", f"/api/v1/policies/{SERVICE}", policy or None)]

    def populate(self):
        backends = [(name.split(".")[0], address) for name, address in BACKENDS.items() if address]
        backends = [{"service_name": name, "endpoint": f"[{a}]:80" if ":" in a else f"{a}:80"} for name, a in backends]
        instances = [self.add() for _ in range(self.size)]
        reports = [report for instance in instances for report in instance.reports()]
        return [("POST", "/api/v1/apply", {"instances": backends}), *apply(instances), *reports]

    def next_policy(self):
        """Goes through all combinations of failover, prefer-local and min-local in a random order."""
        rng = self.random
        if not self.policies:
            localities = [{}, {"prefer_local": True}, {"prefer_local": True, "min_local": rng.choice([50, 90, 100])}]
            self.policies = [failover | locality for failover in ({}, {"failover": True}) for locality in localities]
            rng.shuffle(self.policies)
        policy = self.policies.pop()
        if not policy and not self.policy:
            return []
        fails_open = policy and "checked" in self.traits and rng.random() < 0.3
        return self.set_policy(policy | ({"fail_open": 100} if fails_open else {}))

    def replace(self):
        old = self.pick()
        yield self.add().registration()
        yield self.remove(old)

    def deploy(self):
        """Replaces several instances with no query in between."""
        writes = []
        for _ in range(self.random.randint(5, 40)):
            writes += self.remove(self.pick()) + self.add().registration()
        yield writes

    def move(self):
        instance = self.pick()
        yield self.patch(instance, "locality", self.random.choice([z for z in ZONES if z != instance.locality]))

    def edit(self):
        rng, instance = self.random, self.pick()
        changes = {"tags": [] if instance.tags else ["live"], "weight": rng.choice([50, 200])}
        if "weight-0" in self.traits and rng.random() < 0.5:
            changes["weight"] = 0
        if "other-priority" in self.traits:
            changes["priority"] = 20 if instance.priority == DEFAULT_PRIORITY else DEFAULT_PRIORITY
        yield self.patch(instance, *rng.choice(list(changes.items())))

    def drain(self):
        instance = self.pick()
        yield self.set_drained(instance, True)
        if self.random.random() < 0.3:
            yield self.patch(instance, "locality", self.random.choice(ZONES))
        yield self.set_drained(instance, False) if self.random.random() < 0.7 else self.remove(instance)

    def add_and_remove_outlier(self):
        """Adds an instance that may be the only one with its trait, or with the lowest TTL."""
        instance = self.add(self.random.sample(list(TRAITS), self.random.randint(0, 2)))
        instance.ttl = self.random.choice([instance.ttl, 7])
        yield instance.registration()
        yield self.remove(instance)

    def add_and_remove_twin(self):
        """Repeats an endpoint. Only the original may be unhealthy, for the reason in README.md."""
        original, twin = self.pick(), self.add([])
        twin.host, twin.port = original.host, original.port
        yield twin.registration()
        yield self.remove(twin)

    def add_and_remove_primaries(self):
        """Makes failover choose a priority with two instances, until one is drained and the other is removed."""
        first, second = self.add([]), self.add([])
        first.priority = second.priority = 5
        yield first.registration() + second.registration()
        yield self.set_drained(first, True)
        yield self.remove(second)
        yield self.remove(first)

    def fail_zone(self):
        """Takes a zone out of service, except for one instance that follows separately, and then restores the zone."""
        zone, self.has_mixed_zones = self.random.choice(ZONES), False
        last, *others = (each for each in self.instances.values() if each.locality == zone and each.is_healthy)
        for instance in others:
            instance.status = "OUT_OF_SERVICE"
        yield apply(others)
        yield self.set_drained(last, True)
        for instance in others:
            instance.status = "UP"
        yield apply(others) + self.set_drained(last, False)

    def cross_min_local(self):
        """Drains an area down to the exact threshold, so that a count that is off by one changes the selection."""
        area = self.random.choice([*ZONES, "eu/"])
        # These are the rules of docs/reference/locality.md, for IPv4 addresses.
        counted = [each for each in self.instances.values() if each.weight and ":" not in each.host]
        counted = [each for each in counted if each.priority == DEFAULT_PRIORITY or "failover" not in self.policy]
        inside = [each for each in counted if (each.locality or "").startswith(area)]
        unplaced = [each for each in counted if area.startswith(each.locality or "") and each.locality != area]
        healthy = [each for each in inside if each.is_healthy]
        total = len(inside) + sum(each.is_healthy for each in unplaced)
        percent = 100 * (len(healthy) - 1) // total
        needed = math.ceil(total * percent / 100)
        drained = self.random.sample(healthy, len(healthy) - needed + 1)
        writes = self.set_policy(self.policy | {"min_local": percent})
        yield writes + [write for instance in drained[1:] for write in self.set_drained(instance, True)]
        yield self.set_drained(drained[0], True)
        yield self.set_drained(drained[-1], False)
        yield [write for instance in drained[:-1] for write in self.set_drained(instance, False)]
