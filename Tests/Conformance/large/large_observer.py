"""Reads the DNS answers, the events and the down services of one run of a node, and tries to write through it."""

import http.client
import json
import random
import socket
import threading
from contextlib import suppress
from time import monotonic as now

import dnsraw
from large_clients import registration, request
from servers import DOMAIN

QUERIES_PER_SECOND = 40


class Observer:
    def __init__(self, node, judge):
        self.node, self.judge, self.done = node, judge, threading.Event()
        self.last_failed_write = self.last_write = 0
        self.delays = []  # From each registration's request to its event, with the time of that event.
        self.counts = {"answers": 0, "events": 0}
        self.removed_ids, self.streaming_since = set(), None
        self.threads = [
            threading.Thread(target=self.repeat, args=arguments, daemon=True)
            for arguments in ((self.resolve, 1 / QUERIES_PER_SECOND), (self.list_down, 1), (self.write, 0.25))
        ]
        for thread in (*self.threads, threading.Thread(target=self.repeat, args=(self.follow, 0.1), daemon=True)):
            thread.start()

    def stop(self):
        self.done.set()
        for thread in self.threads:
            thread.join()
        if self.streaming_since:
            self.judge.take_events(self.node.name, self.removed_ids, self.streaming_since, now())

    def repeat(self, action, pause):
        while not self.done.wait(pause):
            action()

    def resolve(self):
        service, asked = random.choice(list(self.judge.services) or ["none"]), now()
        query = dnsraw.query(f"{service}.{DOMAIN}", "A", edns={"size": 4096})
        data = dnsraw.udp(dnsraw.hostport(self.node.dns), query, timeout=2)
        response = data and dnsraw.parse(data)
        if not response or response["rcode"] not in (0, 3):
            return self.judge.report("error", f"{self.node.name} fails for {service}: {response and response['rcode']}")
        self.counts["answers"] += 1
        ttls = {socket.inet_ntoa(record[4]): record[3] for record in response["an"] if record[1] == 1}
        return self.judge.take_answer(self.node.name, service, ttls, asked)

    def list_down(self):
        asked = now()
        status, document = request(self.node, "GET", "/api/v1/down-services")
        if status != 200:
            return self.judge.report("error", f"{self.node.name} cannot list the down services: {status}")
        services = {service["service_name"] for service in document["services"]}
        return self.judge.take_down_services(self.node.name, services, asked)

    def write(self):
        body = registration("probe", f"probe-{self.node.name}", "192.0.2.1", "never")
        if 200 <= request(self.node, "POST", "/api/v1/instances", body)[0] < 300:
            self.last_write = now()
        else:
            self.last_failed_write = now()

    def follow(self):
        connection, event = http.client.HTTPConnection(self.node.http, timeout=60), None
        with suppress(OSError, http.client.HTTPException):
            connection.request("GET", "/api/v1/events")
            for line in connection.getresponse():
                field, _, value = line.decode().strip().partition(": ")
                if field == "event":
                    event = value
                elif field == "data" and not self.done.is_set():
                    self.take(event, json.loads(value))
        connection.close()
        if not self.done.is_set():
            self.judge.report("error", f"the event stream of {self.node.name} has ended")

    def take(self, event, data):
        if event in ("ready", "compacted"):
            self.streaming_since = now()
            return
        self.counts["events"] += 1
        instance = self.judge.instances.get(data["instance"]["id"])
        if instance and event == "registered":
            self.delays.append((now(), now() - instance.sent))
        elif instance and event != "updated":
            self.removed_ids.add(instance.id)
            self.judge.take_removal(self.node.name, instance.id, event)
