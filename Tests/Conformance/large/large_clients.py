"""The clients of a large fleet. They use any node, and repeat a request until it succeeds."""

import heapq
import http.client
import itertools
import json
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from time import monotonic as now

from fleet import INSTANCES_PER_SERVICE, address, service
from large_judge import Instance

GROUP_SIZE = 100  # The instances in one bulk heartbeat.
REPLACEMENTS_PER_SECOND = 20


def request(node, method, path, body=None, timeout=10):
    """Returns the status and the JSON body, or 0 and None without a response."""
    connection = http.client.HTTPConnection(node.http, timeout=timeout)
    try:
        connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
        response = connection.getresponse()
        text = response.read()
        return response.status, json.loads(text) if text.startswith(b"{") else None
    except (OSError, http.client.HTTPException):
        return 0, None
    finally:
        connection.close()


def registration(name, instance_id, host, lease):
    endpoint = {"type": "tcp", "value": f"{host}:80"}
    return {"service_name": name, "instance_id": instance_id, "endpoint": endpoint, "lease": lease}


class Clients:
    def __init__(self, nodes, judge, size):
        self.nodes, self.judge, self.size = nodes, judge, size
        self.numbers = itertools.count(1)
        self.groups = [set() for _ in range(size // GROUP_SIZE)]
        self.done, self.changing = threading.Event(), threading.Event()
        self.lock = threading.Lock()
        self.due = [(now() + judge.lease / 3 * index / len(self.groups), index) for index in range(len(self.groups))]
        # Each slot has one instance of the fleet at a time, and is not listed while that is being replaced.
        self.idle_slots = []

    def start(self):
        """Registers the fleet, and starts to change it."""
        for _ in range(8):
            threading.Thread(target=self.send_heartbeats, daemon=True).start()
        with ThreadPoolExecutor(16) as pool:
            self.idle_slots = list(pool.map(lambda slot: self.register(service(slot)), range(self.size)))
        self.changing.set()
        for _ in range(REPLACEMENTS_PER_SECOND):
            threading.Thread(target=self.repeat, args=(self.replace,), daemon=True).start()
        threading.Thread(target=self.repeat, args=(self.run_single_instance,), daemon=True).start()

    def repeat(self, action):
        """Starts the action once a second, unless it takes longer."""
        pause = random.random()
        while not self.done.wait(pause):
            start = now()
            if self.changing.is_set():
                action()
            pause = max(0, start + 1 - now())

    def send(self, method, path, body=None):
        while not self.done.is_set():
            status, document = request(random.choice(self.nodes), method, path, body)
            if 0 < status < 500:
                return status, document
            time.sleep(random.uniform(0.5, 1.5))
        raise SystemExit

    def register(self, name):
        number = next(self.numbers)
        instance = Instance(name, f"i{number}", address(number), number % len(self.groups), sent=now())
        self.judge.add(instance)
        self.put(instance)
        self.groups[instance.group].add(instance)
        return instance

    def put(self, instance):
        body = registration(instance.service, instance.id, instance.address, self.judge.lease)
        status, document = self.send("POST", "/api/v1/instances", body)
        if status >= 300:
            self.judge.report("refused", f"the registration of {instance.id}: {status} {document}")
        instance.registered = instance.renewed = now()

    def end(self, instance, crashes):
        self.groups[instance.group].discard(instance)
        instance.ended, instance.has_crashed = now(), crashes
        if not crashes:
            self.send("DELETE", f"/api/v1/instances/{instance.id}")
            instance.deleted = now()

    def replace(self):
        with self.lock:
            old = self.idle_slots.pop(random.randrange(len(self.idle_slots)))
        new = self.register(old.service) if self.judge.is_known_everywhere(old) else old
        if new is not old:
            self.end(old, crashes=random.randrange(INSTANCES_PER_SERVICE) == 0)
        self.idle_slots.append(new)

    def run_single_instance(self):
        """Registers a service of one instance, which soon crashes or is retired."""
        instance = self.register(f"single-{next(self.numbers)}")
        while not self.judge.is_known_everywhere(instance) or not self.changing.is_set():
            if self.done.wait(0.2):
                return
        self.end(instance, crashes=random.random() < 0.5)

    def send_heartbeats(self):
        while not self.done.is_set():
            with self.lock:
                index = heapq.heappop(self.due)[1] if self.due and self.due[0][0] <= now() else None
            if index is None:
                time.sleep(0.02)
                continue
            start = now()
            pause = self.judge.lease / 3 if self.renew(list(self.groups[index])) else 1
            with self.lock:
                heapq.heappush(self.due, (start + pause, index))

    def renew(self, instances):
        start, body = now(), {"ids": [instance.id for instance in instances]}
        status, document = request(random.choice(self.nodes), "POST", "/api/v1/heartbeats", body, timeout=5)
        gone = set(document["gone"]) if status == 200 else ()
        for instance in instances:
            # A failed request may have renewed the lease too.
            instance.renewed = now()
            if instance.id in gone and not instance.ended and self.judge.settled(instance.registered) < start:
                self.judge.report("gone", f"the heartbeat of {instance.id}")
                self.put(instance)
        return status == 200 or not instances
