"""The data and the clients of section `deployment`. Each measurement returns CPU microseconds per query."""

import collections
import http.client
import itertools
import json
import socket
import time
from collections.abc import Iterable

from . import data, rounds, wire
from .discovery_load import LEASE_SECONDS, Client, settled_cpu_ns
from .process import BenchError, Server

ZONES = ("a", "b", "c")
CHANGES_PER_SAMPLE = 50
# Lets the work that follows a change finish, so that it is not attributed to the query.
PAUSE_SECONDS = 0.005
# Above the numbers of the instances that share a server with a `DeployedService`.
FIRST_NUMBER = 100_000


def registration_of(instance: data.Instance, **fields: str) -> str:
    endpoint = {"type": "tcp", "value": f"{instance.address}:{instance.port}"}
    body = {"service_name": instance.service, "instance_id": instance.id, "endpoint": endpoint, "ttl": LEASE_SECONDS}
    return f"POST /api/v1/instances 201 {json.dumps(body | fields)}\n"


def check_response(name: str, rrtype: str, response: wire.Answer, instances: Iterable[data.Instance]) -> None:
    """Checks that the response has the address or port of every instance, or of some if it is truncated."""
    # An SRV record's port follows its priority and weight.
    found = {record.data if rrtype == "A" else record.data[4:6] for record in response.answers}
    expected = {socket.inet_aton(i.address) if rrtype == "A" else i.port.to_bytes(2, "big") for i in instances}
    if response.rcode or not found or not (found <= expected if response.truncated else found == expected):
        raise BenchError(
            f"{name} {rrtype}: RCODE {response.rcode} with {len(found & expected)} of {len(expected)} instances, "
            f"and {len(found - expected)} other records"
        )


def check_service(server: Server, name: str, rrtype: str, instances: Iterable[data.Instance]) -> None:
    check_response(name, rrtype, server.ask(name, rrtype, tcp=True), instances)


def queries_at_rate(client: Client, names: Iterable[str], rrtype: str, rate: int) -> float:
    """Queries each name once without measuring, and then the names in turn, `rate` times per second."""
    context, lines = client.context, [f"{name} {rrtype} 0 1\n" for name in names]
    queries = data.write(context.file("deployment"), lines)
    options = (*rounds.EDNS, "-T")
    context.tools.dns_each_once(client.server, queries, len(lines), "-c", 1, "-w", 1, *options)
    sample = context.tools.dns(client.server, queries, "-r", rate, "-W", 0.2, *options, seconds=context.seconds)
    client.response_bytes = round(rounds.octets([sample]))
    return rounds.cost(sample)


class DeployedService:
    """A service in three zones, whose instances are replaced one at a time. The client is in the first zone."""

    service = "web"
    name = f"{service}.{data.DOMAIN}"

    def __init__(self, client: Client, size: int, prefer_local: bool) -> None:
        self.client, self.prefer_local = client, prefer_local
        self.numbers = itertools.count(FIRST_NUMBER)
        # The oldest instance is first.
        self.instances: dict[str, collections.deque[data.Instance]] = {zone: collections.deque() for zone in ZONES}
        client.load((self.add(ZONES[n % len(ZONES)]) for n in range(size)), depth=16)
        if prefer_local:
            client.load([f"PUT /api/v1/policies/{self.service} 200 {json.dumps({'prefer_local': True})}\n"])
        client.server.ask(self.name, "A")

    def add(self, zone: str) -> str:
        """Returns the request that registers a new instance."""
        self.instances[zone].append(data.Instance(next(self.numbers), self.service, None))
        return registration_of(self.instances[zone][-1], locality=f"eu/{zone}")

    def replace(self, connection: http.client.HTTPConnection, zone: str) -> None:
        self.client.send(connection, self.add(zone))
        self.client.send(connection, self.instances[zone].popleft().removal)

    def query_after_change(self) -> float:
        """Replaces an instance in the client's zone, and then sends one UDP query. Only the query is measured."""
        server, spent = self.client.server, 0
        count = 5 if self.client.context.quick else CHANGES_PER_SAMPLE
        zones = ZONES[:1] if self.prefer_local else ZONES
        with self.client.connect() as connection:
            for _ in range(count):
                self.replace(connection, ZONES[0])
                time.sleep(PAUSE_SECONDS)
                before = settled_cpu_ns(server)
                response = server.ask(self.name, "A")
                spent += settled_cpu_ns(server) - before
                check_response(self.name, "A", response, (i for zone in zones for i in self.instances[zone]))
        self.client.response_bytes = response.length
        return spent / 1000 / count

    def replace_at_rate(self, rate: int, seconds: float) -> int:
        """Replaces instances in each zone in turn, and returns how many the server accepted in that time."""
        began, count = time.monotonic(), 0
        with self.client.connect() as connection:
            while (elapsed := time.monotonic() - began) < seconds and count < rate * seconds:
                time.sleep(max(0, count / rate - elapsed))
                self.replace(connection, ZONES[count % len(ZONES)])
                count += 1
        return count

    def check_zones(self) -> None:
        for zone, instances in self.instances.items():
            check_service(self.client.server, f"{zone}._zone.{self.name}", "A", instances)
