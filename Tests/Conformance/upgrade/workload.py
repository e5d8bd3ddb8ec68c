"""A client that registers, renews and deletes instances through four APIs, and records what should exist."""

import itertools
import random
import threading
import time
from dataclasses import dataclass
from typing import Any

import kit

APIS = ("http", "eureka", "consul", "etcd")
LEASE_SECONDS = 10
# Only the node of a Consul service accepts its heartbeats, so its check has to outlast that node's restart.
CONSUL_TTL_SECONDS = 30
INSTANCES_PER_API = 12
# The first instances of each API are never deleted, so they depend on heartbeats throughout the upgrade.
PERMANENT_PER_API = 3
REPLICATION_TIMEOUT_SECONDS = 5
PORT = 8000


@dataclass(frozen=True)
class Instance:
    """One registration. The service is named after the API that registered it."""

    api: str
    number: int
    node: str

    @property
    def id(self) -> str:
        return f"i{self.number}"

    @property
    def address(self) -> str:
        return f"10.1.{self.number >> 8}.{self.number & 255}"

    @property
    def etcd_path(self) -> str:
        return f"/v2/keys/skydns/local/skydns/etcd/{self.id}"


@dataclass(frozen=True)
class Request:
    method: str
    path: str
    body: dict[str, Any] | None = None

    def send(self, server: kit.Server) -> int:
        """Returns the HTTP status."""
        if self.path.startswith("/v2/keys"):
            return int(kit.http_call(server.etcd, self.method, self.path, *kit.form(self.body or {}))[0])
        return int(kit.http_call(server.http, self.method, self.path, self.body)[0])


def registration(instance: Instance, lease_seconds: int = LEASE_SECONDS) -> Request:
    match instance.api:
        case "http":
            endpoint = {"type": "tcp", "value": f"{instance.address}:{PORT}"}
            body = {"service_name": "http", "instance_id": instance.id, "endpoint": endpoint, "ttl": lease_seconds}
            return Request("POST", "/api/v1/instances", body)
        case "eureka":
            body = {
                "app": "EUREKA",
                "instanceId": instance.id,
                "hostName": instance.address,
                "ipAddr": instance.address,
                "vipAddress": "eureka",
                "status": "UP",
                "port": {"$": PORT, "@enabled": "true"},
                "dataCenterInfo": {"name": "MyOwn"},
                "leaseInfo": {"durationInSecs": lease_seconds},
            }
            return Request("POST", "/eureka/apps/EUREKA", {"instance": body})
        case "consul":
            check = {"TTL": f"{CONSUL_TTL_SECONDS}s", "Status": "passing"}
            body = {"Name": "consul", "ID": instance.id, "Address": instance.address, "Port": PORT, "Check": check}
            return Request("PUT", "/v1/agent/service/register", body)
        case _:
            value = f'{{"host":"{instance.address}","port":{PORT}}}'
            return Request("PUT", instance.etcd_path, {"value": value, "ttl": lease_seconds})


def heartbeat(instance: Instance) -> Request:
    return {
        "http": Request("PUT", f"/api/v1/instances/{instance.id}/heartbeat"),
        "eureka": Request("PUT", f"/eureka/apps/EUREKA/{instance.id}"),
        "consul": Request("PUT", f"/v1/agent/check/pass/service:{instance.id}"),
        "etcd": Request("PUT", instance.etcd_path, {"refresh": "true", "ttl": LEASE_SECONDS}),
    }[instance.api]


def deletion(instance: Instance) -> Request:
    return {
        "http": Request("DELETE", f"/api/v1/instances/{instance.id}"),
        "eureka": Request("DELETE", f"/eureka/apps/EUREKA/{instance.id}"),
        "consul": Request("PUT", f"/v1/agent/service/deregister/{instance.id}"),
        "etcd": Request("DELETE", instance.etcd_path),
    }[instance.api]


class Workload(threading.Thread):
    """Sends each request to a random running node. Hold `lock` to change `servers` or `heartbeats_only`."""

    def __init__(self, servers: dict[str, kit.Server], seed: int) -> None:
        super().__init__(daemon=True)
        self.servers = servers
        self.lock = threading.Lock()
        self.stopped = threading.Event()
        self.heartbeats_only = False
        self.live: dict[str, list[Instance]] = {api: [] for api in APIS}
        self.removed: list[Instance] = []
        self.counts = {"registrations": 0, "heartbeats": 0, "deletions": 0, "retries": 0}
        self.errors: list[str] = []
        self._random = random.Random(seed)
        self._numbers = itertools.count(1)

    def run(self) -> None:
        for api in itertools.cycle(APIS):
            if self.stopped.wait(0.1):
                return
            with self.lock:
                try:
                    self._write(api)
                except OSError as error:
                    self.errors.append(f"{api}: {error!r}")

    def abandon_instances(self, node: str) -> None:
        """Registers instances that get no heartbeats. They must expire even if `node` stops first."""
        for api in ("http", "eureka", "etcd"):
            instance = Instance(api, next(self._numbers), node)
            self._send("registrations", registration(instance, lease_seconds=3), node)
            self.removed.append(instance)

    def _write(self, api: str) -> None:
        live = self.live[api]
        for instance in live:
            if node := self._node_for(instance):
                self._send("heartbeats", heartbeat(instance), node)
        if self.heartbeats_only:
            return
        if len(live) >= INSTANCES_PER_API:
            instance = self._random.choice(live[PERMANENT_PER_API:])
            if node := self._node_for(instance):
                self._send("deletions", deletion(instance), node)
                live.remove(instance)
                self.removed.append(instance)
        instance = Instance(api, next(self._numbers), self._random.choice(sorted(self.servers)))
        self._send("registrations", registration(instance), instance.node)
        live.append(instance)

    def _node_for(self, instance: Instance) -> str | None:
        """Returns None for a Consul service whose node is down."""
        if instance.api == "consul":
            return instance.node if instance.node in self.servers else None
        return self._random.choice(sorted(self.servers))

    def _send(self, kind: str, request: Request, node: str) -> None:
        """Retries while the node has not received the instance yet, unless the current step has already failed."""
        deadline = time.monotonic() + (0 if self.errors else REPLICATION_TIMEOUT_SECONDS)
        while (status := request.send(self.servers[node])) in (404, 410) and time.monotonic() < deadline:
            self.counts["retries"] += 1
            time.sleep(0.05)
        self.counts[kind] += 1
        if status >= 300:
            self.errors.append(f"{node}: {request.method} {request.path} returned {status}")
