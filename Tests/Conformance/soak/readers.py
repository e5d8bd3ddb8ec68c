"""The activities that read: DNS queries, listings, and watches that come and go."""

import json
import queue
from contextlib import closing

import grpc
from activity import Activity
from clients import TIMEOUT_SECONDS, Connection, UnavailableError, UnexpectedResponseError, request, resolve
from etcd3 import etcdrpc
from servers import DOMAIN
from writers import PREFIX, RESIDENT_SERVICES, address, encode


class LocalQueries(Activity):
    """Queries for existing, synthesized, reverse and missing names. Every fourth batch uses TCP."""

    rate = 1.5

    def step(self, node, number):
        service = f"resident-{number // 3 % RESIDENT_SERVICES}"
        questions = [
            (f"{service}.{DOMAIN}", "A", "NOERROR"),
            (f"{service}.{DOMAIN}", "SRV", "NOERROR"),
            (f"{service}.prod.{DOMAIN}", "A", "NOERROR"),
            (f"_{service}._tcp.{DOMAIN}", "SRV", "NOERROR"),
            (f"{service}.service.consul", "A", "NOERROR"),
            (".".join(reversed(address(1 + number % 24).split("."))) + ".in-addr.arpa", "PTR", "NOERROR"),
            (f"missing-{number}.service.consul", "A", "NXDOMAIN"),
            (f"_missing-{number}._tcp.{DOMAIN}", "SRV", "NXDOMAIN"),
            *((f"missing-{number}-{serial}.{DOMAIN}", "A", "NXDOMAIN") for serial in range(4)),
        ]
        resolve(node.dns, questions, tcp=number % 4 == 0)


class ForwardedQueries(Activity):
    """Queries for new external names, which fill the cache, and for one with a short TTL."""

    rate = 1.5

    def step(self, node, number):
        questions = [(f"host-{number:07}-{serial}.example.com", "A", "NOERROR") for serial in range(12)]
        questions += [(f"missing-{number:07}-{serial}.example.com", "A", "NXDOMAIN") for serial in range(3)]
        resolve(node.dns, [*questions, ("popular.example.com", "A", "NOERROR")], tcp=number % 4 == 0)


class ConsulQueries(Activity):
    """Distinct queries, which fill the table of response indexes that blocking queries use."""

    rate = 1
    uses_all_nodes = False

    def step(self, node, number):
        paths = [f"/v1/kv/settings/{number}-{serial}" for serial in range(30)]
        paths += [f"/v1/health/service/missing-{number}-{serial}?passing" for serial in range(5)]
        # The server handles a connection's requests one at a time, which is too slow on a busy machine.
        sent = [(self.connection(node, number=at % 5), request("GET", path)) for at, path in enumerate(paths)]
        for connection, query in sent:
            connection.socket.sendall(query)
        for connection, query in sent:
            connection.read_response(query, accept=(404,))


class Listings(Activity):
    """Reads the whole registry, or its recent changes, through each API in turn."""

    rate = 0.2
    PATHS = ["/api/v1/instances", "/v1/catalog/services", "/eureka/apps", "/eureka/apps/delta", "/api/v1/status"]

    def step(self, node, number):
        self.connection(node).call(request("GET", self.PATHS[number % len(self.PATHS)]))
        # A read at an earlier revision builds an index of the change history.
        etcd, key = self.connection(node, "etcd"), {"key": encode("/soak/")}
        revision = json.loads(etcd.call(request("POST", "/v3/kv/range", key))[0])["header"]["revision"]
        etcd.call(request("POST", "/v3/kv/put", {"key": encode("/listed"), "value": encode(str(number))}))
        etcd.call(request("POST", "/v3/kv/range", {**key, "revision": revision}))


class Watches(Activity):
    """Opens one watch or blocking query per step. Some get an event, some time out, and some are abandoned."""

    rate = 0.2

    def step(self, node, number):
        kinds = [self.consul_change, self.consul_timeout, self.events, self.etcd_v2, self.etcd_v3]
        with closing(Connection(node.http)) as consul:
            consul.socket.sendall(self.blocking_query(consul, f"/v1/health/service/abandoned-{number}", "5m"))
            with closing(Connection(node.etcd)) as etcd:
                etcd.open_stream(request("GET", f"/v2/keys/abandoned-{number}?wait=true"))
                kinds[number % len(kinds)](node, number)

    def blocking_query(self, connection, path, wait):
        connection.call(request("GET", path))
        return request("GET", f"{path}?index={connection.headers[b'x-consul-index'].decode()}&wait={wait}")

    def consul_change(self, node, number):
        connection = self.connection(node)
        connection.call(self.blocking_query(connection, "/v1/catalog/services", "5m"))

    def consul_timeout(self, node, number):
        connection = self.connection(node)
        connection.call(self.blocking_query(connection, f"/v1/catalog/service/quiet-{number}", "1s"))

    def events(self, node, number):
        self.stream(node.http, request("GET", "/api/v1/events"), until=b"service_name")

    def etcd_v2(self, node, number):
        self.stream(node.etcd, request("GET", f"/v2/keys{PREFIX}?wait=true&recursive=true"), until=b"modifiedIndex")

    def etcd_v3(self, node, number):
        watch = {"create_request": {"key": encode("/soak/"), "range_end": encode("/soak0")}}
        self.stream(node.etcd, request("POST", "/v3/watch", watch), until=b"events")

    def stream(self, server, sent, until):
        with closing(Connection(server)) as connection:
            connection.open_stream(sent)
            if not any(until in chunk for chunk in iter(connection.read_chunk, b"")):
                raise UnexpectedResponseError(f"the stream ended without an event: {sent[:60]!r}")


class EventStreams(Activity):
    """Reads one event stream per node for the whole run."""

    uses_all_nodes = False

    def __init__(self, nodes):
        super().__init__(nodes)
        self.streams = {}

    def step(self, node, number):
        if not (stream := self.streams.pop(node.label, None)):
            stream = Connection(node.http)
            stream.open_stream(request("GET", "/api/v1/events"))
        if not stream.socket.recv(4 << 20):
            raise UnexpectedResponseError("the event stream ended")
        self.streams[node.label] = stream


class GRPCWatches(Activity):
    """Creates, triggers and cancels a watch on a new key. The connections and streams last for the whole run."""

    uses_all_nodes = False

    def __init__(self, nodes):
        super().__init__(nodes)
        self.streams = {}

    def step(self, node, number):
        if node.label not in self.streams:
            channel, requests = grpc.insecure_channel(node.etcd, [("grpc.enable_http_proxy", 0)]), queue.SimpleQueue()
            self.streams[node.label] = (channel, requests, etcdrpc.WatchStub(channel).Watch(iter(requests.get, None)))
        try:
            self.watch(*self.streams[node.label], key=f"/watched/{number:07}".encode())
        except grpc.RpcError as error:
            channel, requests, _ = self.streams.pop(node.label)
            requests.put(None)
            channel.close()
            if error.code() in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED):
                raise UnavailableError(error.details()) from error
            raise

    def watch(self, channel, requests, responses, key):
        keys = etcdrpc.KVStub(channel)
        requests.put(etcdrpc.WatchRequest(create_request={"key": key}))
        watch_id = next(response for response in responses if response.created).watch_id
        keys.Put(etcdrpc.PutRequest(key=key, value=b"value"), timeout=TIMEOUT_SECONDS)
        next(response for response in responses if response.events)
        requests.put(etcdrpc.WatchRequest(cancel_request={"watch_id": watch_id}))
        keys.DeleteRange(etcdrpc.DeleteRangeRequest(key=key), timeout=TIMEOUT_SECONDS)
        next(response for response in responses if response.canceled)
