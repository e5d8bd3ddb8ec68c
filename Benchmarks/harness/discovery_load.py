"""The data and the clients of section `discovery`. Each measurement returns CPU microseconds per operation."""

import contextlib
import http.client
import itertools
import json
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass

from . import data, doors
from .context import Context
from .process import BenchError, Server

INSTANCES_PER_SERVICE = 20
HOSTS = 100
LEASE_SECONDS = 3600
READS_PER_WRITE = 100
WAITERS = 400
# httpload gives up after 1,000 closed connections.
REGISTRATIONS = 500

changes = itertools.count(1)


@dataclass(frozen=True)
class HostedInstance(data.Instance):
    """An instance on one of a fixed number of hosts. Each `change` gives it another port of the same length."""

    change: int = 0

    @property
    def address(self) -> str:
        return f"10.0.0.{self.number % HOSTS + 1}"

    @property
    def port(self) -> int:
        return 10_000 + (self.number + self.change) % 50_000


@dataclass(frozen=True)
class API:
    """How an API's clients register, read and renew. Requests are lines of an httpload file."""

    title: str
    registration: Callable[[data.Instance], str]
    service_path: str
    heartbeat: Callable[[data.Instance], str] | None = None


def catalog_registration(instance: data.Instance) -> str:
    service = {"ID": instance.id, "Service": instance.service, "Tags": [instance.tag], "Port": instance.port}
    body = {"Node": f"node-{instance.address}", "Address": instance.address, "Service": service}
    return f"PUT /v1/catalog/register 200 {json.dumps(body)}\n"


CONSUL = API("Consul API", catalog_registration, "/v1/health/service/{}?passing")
NATIVE = API("HTTP API", lambda i: i.registration(LEASE_SECONDS), "/api/v1/services/{}", lambda i: i.heartbeat)
EUREKA = API(
    "Eureka API",
    lambda i: doors.eureka(i, LEASE_SECONDS, vipAddress=i.service),
    "/eureka/apps/{}",
    lambda i: f"PUT /eureka/apps/{i.service}/{i.id} 200\n",
)
APIS = (CONSUL, NATIVE, EUREKA)


def instance_of(service: int, offset: int = 0, change: int = 0) -> HostedInstance:
    return HostedInstance(service * INSTANCES_PER_SERVICE + offset, f"s{service:05d}", "v1", change)


def get(path: str) -> str:
    return f"GET {path} 200\n"


def settled_cpu_ns(server: Server) -> int:
    """Returns the server's CPU time once it has stopped running. The clock lags while a thread is on a CPU."""
    for _ in range(2000):
        if not server.is_running():
            break
        time.sleep(0.0002)
    return server.cpu_ns()


class Client:
    """Sends the workloads to one server, whose services are spread over `apis` in turn."""

    def __init__(self, context: Context, server: Server, size: int = 0, apis: Sequence[API] = APIS) -> None:
        self.context, self.server, self.apis = context, server, apis
        self.services = size // INSTANCES_PER_SERVICE
        self.seconds = context.seconds * 0.3
        # The number of requests that fill a sample, by request.
        self.counts: dict[str, int] = {}
        self.response_bytes = 0
        if size:
            members = itertools.product(range(self.services), range(INSTANCES_PER_SERVICE))
            self.load((self.api_of(s).registration(instance_of(s, offset)) for s, offset in members), depth=16)

    def api_of(self, service: int) -> API:
        return self.apis[service % len(self.apis)]

    def change(self, service: int) -> str:
        return self.api_of(service).registration(instance_of(service, change=next(changes)))

    def read(self, service: int) -> str:
        return get(self.api_of(service).service_path.format(instance_of(service).service))

    def load(self, lines: Iterable[str], depth: int = 1, header: str = "Accept: application/json") -> float:
        """Sends requests over four connections, and returns the CPU microseconds for all of them."""
        requests = data.write(self.context.file("discovery"), lines)
        before = settled_cpu_ns(self.server)
        self.context.tools.http(self.server, requests, depth=depth, header=header)
        return (settled_cpu_ns(self.server) - before) / 1000

    def connect(self) -> contextlib.closing[http.client.HTTPConnection]:
        return contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.server.http, timeout=60))

    def send(self, connection: http.client.HTTPConnection, line: str) -> bytes:
        method, path, status, *body = line.rstrip("\n").split(" ", 3)
        headers = {"Accept": "application/json"} | ({"Content-Type": "application/json"} if body else {})
        connection.request(method, path, body[0].encode() if body else None, headers)
        response = connection.getresponse()
        text = response.read()
        if response.status != int(status):
            raise BenchError(f"{self.server.kind}: {method} {path} returned {response.status}: {text[:200]!r}")
        return text

    def fetch(self, line: str) -> bytes:
        with self.connect() as connection:
            text = self.send(connection, line)
        self.response_bytes = len(text)
        return text

    def repeated(self, read: str, write: Callable[[int], str] | None = None) -> float:
        """Repeats one read. With `write`, that request follows every 100 reads, and its cost is included."""

        def lines(count: int) -> Iterator[str]:
            for number in range(count):
                yield read
                if write and number % READS_PER_WRITE == READS_PER_WRITE // 2:
                    yield write(number // READS_PER_WRITE)

        self.fetch(read)
        if read not in self.counts:
            self.counts[read] = int(self.seconds * 1e6 / self.load(lines(2 * READS_PER_WRITE)) * 2 * READS_PER_WRITE)
        count = max(2, self.counts[read] // READS_PER_WRITE) * READS_PER_WRITE
        return self.load(lines(count)) / count

    def after_changes(self, reads: dict[int, str]) -> float:
        """Changes each of the services, and then sends the read for each. Only the reads are measured."""
        spent, count, end = 0, 0, time.monotonic() + self.seconds
        with self.connect() as connection:
            while count < 3 or time.monotonic() < end:
                for service in reads:
                    self.send(connection, self.change(service))
                before = settled_cpu_ns(self.server)
                for read in reads.values():
                    self.response_bytes = len(self.send(connection, read))
                spent += settled_cpu_ns(self.server) - before
                count += len(reads)
        return spent / 1000 / count

    def blocking(self, with_requests: bool) -> float:
        """Wakes 400 blocking queries with one change. `with_requests` includes the cost of receiving the queries."""
        path = CONSUL.service_path.format(instance_of(0).service)
        spent, count, end = 0, 0, time.monotonic() + self.seconds
        with contextlib.ExitStack() as stack:
            writer, *waiters = (stack.enter_context(self.connect()) for _ in range(1 + WAITERS))
            for waiter in waiters:
                waiter.connect()
            while not count or time.monotonic() < end:
                writer.request("GET", path)
                with writer.getresponse() as response:
                    index, previous = response.headers["X-Consul-Index"], response.read()
                start = settled_cpu_ns(self.server)
                for waiter in waiters:
                    waiter.request("GET", f"{path}&index={index}&wait=30s")
                waiting = settled_cpu_ns(self.server)
                self.send(writer, self.change(0))
                bodies = {waiter.getresponse().read() for waiter in waiters}
                spent += settled_cpu_ns(self.server) - (start if with_requests else waiting)
                count += WAITERS
                if previous in bodies or bodies != {self.fetch(get(path))}:
                    raise BenchError(f"{self.server.kind}: a blocking query did not return the changed service")
        return spent / 1000 / count

    def registrations(self) -> float:
        """Registers new instances in Consul's catalog, each on a new connection, and removes them again."""
        new = [
            instance_of(self.services + n // INSTANCES_PER_SERVICE, n % INSTANCES_PER_SERVICE)
            for n in range(REGISTRATIONS)
        ]
        spent = self.load(map(catalog_registration, new), header="Connection: close")
        bodies = (json.dumps({"Node": f"node-{instance.address}", "ServiceID": instance.id}) for instance in new)
        self.load((f"PUT /v1/catalog/deregister 200 {body}\n" for body in bodies), depth=16)
        self.response_bytes = 0
        return spent / REGISTRATIONS
