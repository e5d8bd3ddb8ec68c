"""Instances that die: their heartbeats stop, or the backend that their health check probes."""

import itertools
import json
import random
import time
from urllib.parse import urlencode

import api_resources as lab
from api_resources import ETCD_PORT, SKYDNS_PREFIX, Request, json_request
from chaos_history import ACKNOWLEDGED, INDETERMINATE, MORTAL, Mortal
from chaos_resources import RECORD, Texts, address
from chaos_workload import FIRST_VALUE, attempt
from health_workload import Backend

LEASE_SECONDS = 2
HEARTBEAT_INTERVAL_SECONDS = 0.5
# Both APIs detect a failure within this time: 2 probes at intervals of 500 ms, or 1 probe at intervals of 1 s.
CHECK_SECONDS = 1
LEASED = ("http-lease", "eureka-lease", "etcd2-ttl", "etcd3-lease")
CHECKED = ("http-check", "consul-check")


def mortal_kinds(store):
    return [kind for kind in LEASED + CHECKED if store != "redis" or not kind.startswith("etcd")]


def with_fields(request, change):
    """A copy of a JSON request whose document `change` has modified."""
    document = json.loads(request.body)
    change(document)
    return Request(request.method, request.path, json.dumps(document), port=request.port)


def leased_requests(kind, name, value):
    """Returns the requests that register an instance, and its heartbeat."""
    if kind == "http-lease":
        resource = lab.LeasedInstance(MORTAL)
        document = {**resource.document(name, address(value)), "ttl": LEASE_SECONDS}
        heartbeat = Request("PUT", f"{resource.get(name).path}/heartbeat")
        return [json_request("POST", "/api/v1/instances", document)], heartbeat
    if kind == "eureka-lease":
        resource = lab.EurekaInstance(MORTAL)
        lease = {"durationInSecs": LEASE_SECONDS}
        request = with_fields(
            resource.register(name, address(value)), lambda it: it["instance"].update(leaseInfo=lease)
        )
        return [request], Request("PUT", resource.get(name).path)
    if kind == "etcd2-ttl":
        path = lab.EtcdV2Key(MORTAL, SKYDNS_PREFIX).get(name).path
        forms = {"value": Texts(RECORD)[value]}, {"refresh": "true", "prevExist": "true"}
        bodies = (urlencode({**form, "ttl": LEASE_SECONDS}) for form in forms)
        put, refresh = (Request("PUT", path, body, "application/x-www-form-urlencoded") for body in bodies)
        return [put], refresh
    resource = lab.EtcdV3Key(MORTAL, SKYDNS_PREFIX)
    put = resource.call("put", {**resource.key(name), "value": lab.encode(Texts(RECORD)[value]), "lease": value})
    grant = Request("POST", "/v3/lease/grant", json.dumps({"ID": value, "TTL": LEASE_SECONDS}), port=ETCD_PORT)
    return [grant, put], Request("POST", "/v3/lease/keepalive", json.dumps({"ID": value}), port=ETCD_PORT)


def checked_request(kind, name, backend, service=MORTAL):
    target = f"{backend.address}:{backend.port}"
    if kind == "consul-check":
        fields = {"Name": service, "ID": name, "Address": backend.address, "Port": backend.port}
        return json_request("PUT", "/v1/agent/service/register", {**fields, "Check": {"TCP": target, "Interval": "1s"}})
    document = {
        **lab.Instance(service).document(name, backend.address),
        "endpoint": {"type": "tcp", "value": target},
        "checks": [{"type": "tcp", "interval": "500ms", "fall": 2}],
    }
    return json_request("POST", "/api/v1/instances", document)


class MortalClients:
    """Each client registers one instance after another at its node, and lets it die after a few seconds."""

    def __init__(self, workload):
        self.workload, self.history, self.nodes = workload, workload.history, workload.nodes
        self.values = iter(range(1, FIRST_VALUE))
        self.survivors = []
        for node in self.nodes:
            # Every node can probe every backend, on either side of a partition.
            node.lab.popen(node.number, ["ip", "address", "add", f"{address(1)}/16", "dev", "lo"]).wait(60)

    def clients(self):
        kinds = self.history.mortal_kinds
        groups = [kind for kind in kinds if kind in LEASED], [kind for kind in kinds if kind in CHECKED]
        return [lambda node=node, group=group: self.run(node, group) for node in self.nodes for group in groups]

    def run(self, node, kinds):
        chance = random.Random(f"chaos mortals {self.workload.seed} {node.number} {kinds}")
        for kind in itertools.islice(itertools.cycle(kinds), node.number, None):
            if self.workload.stopped.wait(chance.uniform(0.2, 3 if kind in CHECKED else 1)):
                return
            if node.accepts_clients() and not (node.is_legacy and kind in CHECKED):
                value = next(self.values)
                name = self.workload.names[value] = f"m{value}"
                (self.live_checked if kind in CHECKED else self.live_leased)(node, kind, name, value, chance)

    def send(self, node, kind, name, value, requests):
        def send_all():
            for request in requests:
                if (status := node.exchange(request)[0]) >= 300:
                    break
            return status

        return attempt(self.history.store, node, kind, name, value, send_all)

    def live_leased(self, node, kind, name, value, chance):
        requests, heartbeat = leased_requests(kind, name, value)
        attempts = [self.send(node, kind, name, value, requests)]
        mortal = Mortal(attempts[0], False, LEASE_SECONDS)
        self.history.mortals.append(mortal)
        for _ in range(chance.randint(0, 3)):
            self.workload.stopped.wait(HEARTBEAT_INTERVAL_SECONDS)
            attempts.append(self.send(chance.choice(self.nodes), kind, name, value, [heartbeat]))
        mortal.pending_nodes = {write.node for write in attempts if write.outcome == INDETERMINATE}
        mortal.died = attempts[-1].end

    def live_checked(self, node, kind, name, value, chance):
        backend = Backend(self.nodes, address(value))
        registration = self.send(node, kind, name, value, [checked_request(kind, name, backend)])
        mortal = Mortal(registration, True, CHECK_SECONDS)
        self.history.mortals.append(mortal)
        self.workload.stopped.wait(chance.uniform(1.5, 4))
        backend.stop()
        # The first backend of each client always dies, and some of the others recover.
        if registration.outcome == ACKNOWLEDGED and value > 2 * len(self.nodes) and chance.random() < 0.35:
            self.workload.stopped.wait(chance.uniform(0, 2))
            backend.start()
            self.survivors.append(backend)
        else:
            mortal.died = time.monotonic()
