"""Derives the store, the versions and the faults of a run from its seed."""

import random
from dataclasses import dataclass

from chaos_history import NODES, STORE
from nemesis import CUT, links

STORES = ("redis", "gossip", "etcd", "gossip")
# Longer than the documented time in which the other nodes remove the dead instances of a failed node.
OUTAGE_SECONDS = 22
# Long enough for the other nodes to take over the checks, and for the deadline of a drain to pass.
BLACKOUT_SECONDS = {"gossip": 10, "etcd": 15, "redis": 15}
# A node treats a pause of more than 2 s as a stall.
SECONDS = {"kill": (1, 4), "kill-all": (1, 2), "pause": (3, 6), "old-disk": (2, 4), "upgrade": (0, 0)}
DEFAULT_SECONDS = (3, 5)


@dataclass(frozen=True)
class Step:
    kind: str
    targets: tuple
    # The time without a fault of this sequence before the step, and the shortest duration of the fault.
    gap_seconds: float
    seconds: float
    # For a network fault: (source, target, fault) in the terms of the lab's switch.
    links: tuple = ()


class Plan:
    """After the `blackout` and the `outage`, if there is one, `process_steps` and `network_steps` run concurrently."""

    def __init__(self, seed, has_old_binary):
        self.random = random.Random(f"chaos plan {seed}")
        self.seed = seed
        # The moduli are coprime, so any 60 consecutive seeds have every combination.
        self.store = STORES[seed % len(STORES)]
        self.old_node = self.random.choice(NODES) if seed % 3 == 0 and has_old_binary else None
        self.outage = Step("outage", (self.random.choice(NODES),), 0, OUTAGE_SECONDS) if seed % 5 == 0 else None
        self.has_keyspace_events = self.store == "redis" and seed % 8 == 0
        # An outage takes the time of half of the other faults.
        self.process_steps = self.draw_process_steps()[: 2 if self.outage else None]
        self.network_steps = self.draw_network_steps()[: 2 if self.outage else None]
        if self.old_node and seed % 24 < 12:
            index = self.random.randint(1, len(self.process_steps))
            self.process_steps.insert(index, self.step("upgrade", (self.old_node,)))
        self.blackout = self.draw_blackout()

    def draw_blackout(self):
        # The other nodes are certain to ignore the isolated node's results only if none of them is old.
        node = self.old_node if self.old_node and self.seed % 12 < 6 else self.random.choice(NODES)
        others = [other for other in (*NODES, STORE) if other != node]
        cuts = [(*pair, CUT) for other in others for pair in ((node, other), (other, node))]
        return Step("blackout", (node,), 0, BLACKOUT_SECONDS[self.store], tuple(cuts))

    def step(self, kind, targets, links=()):
        seconds = self.random.uniform(*SECONDS.get(kind, DEFAULT_SECONDS))
        return Step(kind, targets, self.random.uniform(1, 3), seconds, tuple(links))

    def draw_process_steps(self):
        def node():
            return (self.random.choice(NODES),)

        if self.store == "gossip":
            faults = [(kind, node()) for kind in ("kill", "pause", "old-disk")] + [("kill-all", NODES)]
            kind, targets = self.random.choice(["full-disk", "full-disk-restart"]), node()
            # The legacy release cannot start on a full disk.
            faults.append(("full-disk" if self.old_node in targets else kind, targets))
        else:
            kinds = self.random.sample(["kill", "pause", "full-disk", "old-disk"], 3)
            faults = [(kind, (STORE,)) for kind in kinds] + [("kill", node()), ("pause", node())]
        return [self.step(kind, targets) for kind, targets in self.random.sample(faults, len(faults))]

    def draw_network_steps(self):
        steps, loss = [], "loss30" if self.seed // len(STORES) % 2 else "loss10"
        for kind in self.random.sample(["oneway", "isolate", loss, "delay"], 4):
            if self.store == "gossip":
                steps.append(self.step(kind, NODES, links(kind, self.random, list(NODES))))
            else:
                # Nodes communicate only with the store.
                targets = tuple(sorted(self.random.sample(NODES, self.random.randint(1, 2))))
                faults = [link for node in targets for link in links(kind, self.random, [node, STORE])]
                steps.append(self.step(kind, targets, faults))
        return steps
