"""How the clients of each API register an instance and keep it."""
import json
import urllib.parse
from collections.abc import Callable
from dataclasses import dataclass

from . import data, h2
from .context import Context
from .data import Instance
from .h2 import Connection, field
from .process import BenchError, Server

GRANT, PUT, KEEP = "/etcdserverpb.Lease/LeaseGrant", "/etcdserverpb.KV/Put", "/etcdserverpb.Lease/LeaseKeepAlive"


@dataclass(frozen=True)
class HTTPDoor:
    """An API over HTTP: both functions make a line for httpload from an instance and the seconds of its lease."""
    title: str
    registration: Callable[[Instance, int], str]
    heartbeat: Callable[[Instance, int], str]

    def register(self, context: Context, server: Server, instances: list[Instance], lease: int) -> None:
        self._send(context, server, (self.registration(i, lease) for i in instances))

    def renew(self, context: Context, server: Server, instances: list[Instance], lease: int) -> None:
        self._send(context, server, (self.heartbeat(i, lease) for i in instances))

    def _send(self, context: Context, server: Server, lines) -> None:
        # A file for each server: several are at work at the same time.
        context.tools.http(server, data.write(context.file(f"door-{server.process.pid}"), lines), seconds=60)


class EtcdV3Door:
    """Each instance has a lease, as etcd's clients have one for each process; a stream renews those of a connection."""
    title = "etcd v3"
    connections = 4

    def register(self, context: Context, server: Server, instances: list[Instance], lease: int) -> None:
        for path, messages in (
                (GRANT, [field(1, lease) + field(2, i.number + 1) for i in instances]),
                (PUT, [field(1, i.key) + field(2, i.value()) + field(3, i.number + 1) for i in instances])):
            h2.pump(server.etcd, path, messages, self.connections, tls=server.speaks_tls)

    def renew(self, context: Context, server: Server, instances: list[Instance], lease: int) -> None:
        for first in range(self.connections):
            self._renew(server, [field(1, i.number + 1) for i in instances[first::self.connections]])

    @staticmethod
    def _renew(server: Server, messages: list[bytes]) -> None:
        link = Connection(server.etcd, server.speaks_tls)
        try:
            stream, octets = link.call(KEEP, messages[0], ends=False)
            octets += b"".join(h2.frame(h2.DATA, 0, stream, h2.grpc(message)) for message in messages[1:])
            link.socket.sendall(octets)
            received, answered = b"", 0
            while answered < len(messages):
                for kind, flags, _, payload in link.frames():
                    if flags & h2.END_STREAM and kind != h2.SETTINGS:
                        raise BenchError(f"{server.kind} ended the stream of renewals")
                    received += payload if kind == h2.DATA else b""
                while len(received) >= 5 and len(received) >= 5 + int.from_bytes(received[1:5], "big"):
                    received = received[5 + int.from_bytes(received[1:5], "big"):]
                    answered += 1
        finally:
            link.close()


def eureka(instance: Instance, lease: int, **fields: str) -> str:
    body = {"instance": {
        "instanceId": instance.id, "app": instance.service, "hostName": instance.address, "ipAddr": instance.address,
        "status": "UP", "port": {"$": instance.port, "@enabled": "true"},
        "dataCenterInfo": {"@class": "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo", "name": "MyOwn"},
        "leaseInfo": {"durationInSecs": lease}, **fields}}
    return f"POST /eureka/v2/apps/{instance.service} 204 {json.dumps(body)}\n"


def consul(instance: Instance, lease: int) -> str:
    body = {"ID": instance.id, "Name": instance.service, "Address": instance.address, "Port": instance.port,
            "Check": {"TTL": f"{lease}s", "Status": "passing"}}
    return f"PUT /v1/agent/service/register 200 {json.dumps(body)}\n"


def etcd_v2(instance: Instance, lease: int) -> str:
    return f"PUT /v2/keys{instance.key}?ttl={lease}&value={urllib.parse.quote(instance.value())} 201\n"


DOORS = [
    HTTPDoor("HTTP API", lambda i, lease: i.registration(lease), lambda i, _: i.heartbeat),
    HTTPDoor("Eureka", eureka, lambda i, _: f"PUT /eureka/v2/apps/{i.service}/{i.id} 200\n"),
    HTTPDoor("Consul", consul, lambda i, _: f"PUT /v1/agent/check/pass/service:{i.id} 200\n"),
    HTTPDoor("etcd v2", etcd_v2, lambda i, lease: f"PUT /v2/keys{i.key}?ttl={lease}&refresh=true&prevExist=true 200\n"),
    EtcdV3Door(),
]
