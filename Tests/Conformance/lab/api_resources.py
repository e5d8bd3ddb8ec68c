"""One resource type for each thing that a client can store, with the HTTP requests of its API.

Every resource type is a map from names to the values 0 and 1, so one workload and one judge cover all APIs. With only
two values, a write often equals what the node already has.
"""

import base64
import json
from dataclasses import dataclass
from urllib.parse import urlencode

HTTP_PORT, ETCD_PORT = 8080, 2379
ADDRESSES = ("10.78.0.1", "10.78.0.2")
# Longer than any run, so that no lease expires.
LEASE_SECONDS = 600


@dataclass(frozen=True)
class Request:
    method: str
    path: str
    body: str | None = None
    content_type: str = "application/json"
    port: int = HTTP_PORT


def json_request(method, path, document):
    return Request(method, path, json.dumps(document))


def encode(text):
    return base64.b64encode(text.encode()).decode()


def decode(text):
    return base64.b64decode(text).decode()


class Resource:
    """Subclasses build the requests `put`, `delete`, `get` and `list`, and `parse` a list into (name, text) pairs."""

    # How the values 0 and 1 appear in the API.
    texts = ADDRESSES
    is_leased = False
    can_delete = True

    def __init__(self, label):
        self.label = label

    def setup(self, name):
        """The requests that must succeed before the first `put` of a name."""
        return []

    def entries(self, status, body):
        """The entries in a response to `list`, or None if it is an error. An unknown value is returned as text."""
        if status == 404:
            return {}
        if status != 200:
            return None
        pairs = self.parse(json.loads(body))
        return {name: self.texts.index(text) if text in self.texts else text for name, text in pairs}


class Instance(Resource):
    """A permanent instance of the HTTP API. The value is its address."""

    def document(self, name, address):
        return {
            "service_name": self.label,
            "instance_id": f"{self.label}.{name}",
            "endpoint": {"type": "tcp", "value": f"{address}:80"},
            **({"ttl": LEASE_SECONDS} if self.is_leased else {"lease": "never"}),
        }

    def put(self, name, value):
        return json_request("POST", "/api/v1/instances", self.document(name, self.texts[value]))

    def delete(self, name):
        return Request("DELETE", self.get(name).path)

    def get(self, name):
        return Request("GET", f"/api/v1/instances/{self.label}.{name}")

    def list(self):
        return Request("GET", f"/api/v1/services/{self.label}")

    def parse(self, document):
        return [(item["id"].partition(".")[2], self.text(item)) for item in document["instances"]]

    def text(self, item):
        return item["endpoint"]["value"].removesuffix(":80")


class LeasedInstance(Instance):
    is_leased = True


class InstanceStatus(Instance):
    """A permanent instance of the HTTP API. The value is its status."""

    texts = ("UP", "OUT_OF_SERVICE")

    def put(self, name, value):
        document = {**self.document(name, ADDRESSES[0]), "status": self.texts[value]}
        return json_request("POST", "/api/v1/instances", document)

    def text(self, item):
        return item["status"]


class CheckedInstance(Instance):
    """An instance whose address is unreachable, so that each write is followed by a health change."""

    def document(self, name, address):
        return {**super().document(name, address), "checks": [{"type": "tcp", "interval": "1s", "fall": 1}]}


class HostDrain(Resource):
    """The drain of a host that has no instances. The value is the reason."""

    texts = ("reason-0", "reason-1")

    def put(self, name, value):
        return json_request("PUT", self.delete(name).path, {"reason": self.texts[value]})

    def delete(self, name):
        return Request("DELETE", f"/api/v1/hosts/{name}/drain")

    def get(self, name):
        return self.list()

    def list(self):
        return Request("GET", "/api/v1/drains")

    def parse(self, document):
        return [(item["host"], item["reason"]) for item in document["drains"] if "host" in item]


class Definition(Resource):
    texts = ("hash-0", "hash-1")

    def put(self, name, value):
        return json_request("PUT", self.get(name).path, {"content_hash": self.texts[value]})

    def delete(self, name):
        return Request("DELETE", self.get(name).path)

    def get(self, name):
        return Request("GET", f"/api/v1/definitions/{name}")

    def list(self):
        return Request("GET", "/api/v1/definitions")

    def parse(self, document):
        return [(name, definition["content_hash"]) for name, definition in document["definitions"].items()]


class EurekaInstance(Resource):
    is_leased = True
    field = "ipAddr"

    def register(self, name, address):
        instance = {
            "instanceId": name,
            "app": self.label,
            "hostName": address,
            "ipAddr": address,
            "status": "UP",
            "port": {"$": 80, "@enabled": "true"},
            "dataCenterInfo": {"name": "MyOwn"},
            "leaseInfo": {"durationInSecs": LEASE_SECONDS},
        }
        return json_request("POST", self.list().path, {"instance": instance})

    def put(self, name, value):
        return self.register(name, self.texts[value])

    def delete(self, name):
        return Request("DELETE", self.get(name).path)

    def get(self, name):
        return Request("GET", f"{self.list().path}/{name}")

    def list(self):
        return Request("GET", f"/eureka/apps/{self.label}")

    def parse(self, document):
        return [(item["instanceId"], item[self.field]) for item in document["application"]["instance"]]


class EurekaStatus(EurekaInstance):
    """The status override of a Eureka instance."""

    texts = ("DOWN", "OUT_OF_SERVICE")
    field = "status"
    can_delete = False

    def setup(self, name):
        return [self.register(name, ADDRESSES[0])]

    def put(self, name, value):
        return Request("PUT", f"{self.get(name).path}/status?value={self.texts[value]}")


class ConsulService(Resource):
    """A service in Consul's catalog. Agent services belong to one node, so nodes cannot conflict over them."""

    def put(self, name, value):
        service = {"ID": name, "Service": self.label, "Address": self.texts[value], "Port": 80}
        return json_request("PUT", "/v1/catalog/register", {"Node": "ext", "Address": "10.78.0.9", "Service": service})

    def delete(self, name):
        return json_request("PUT", "/v1/catalog/deregister", {"Node": "ext", "ServiceID": name})

    def get(self, name):
        return Request("GET", f"/v1/health/service/{self.label}?passing")

    def list(self):
        return Request("GET", f"/v1/catalog/service/{self.label}")

    def parse(self, document):
        return [(item["ServiceID"], item["ServiceAddress"]) for item in document]


class ConsulKey(Resource):
    def put(self, name, value):
        return Request("PUT", self.get(name).path, self.texts[value], "text/plain")

    def delete(self, name):
        return Request("DELETE", self.get(name).path)

    def get(self, name):
        return Request("GET", f"/v1/kv/{self.label}/{name}")

    def list(self):
        return Request("GET", f"/v1/kv/{self.label}/?recurse")

    def parse(self, document):
        return [(item["Key"].rpartition("/")[2], decode(item["Value"])) for item in document]


class EtcdKey(Resource):
    """A key below `prefix`. Its value is a SkyDNS record, so it is an instance if the prefix is SkyDNS's."""

    texts = tuple(json.dumps({"host": address}) for address in ADDRESSES)

    def __init__(self, label, prefix):
        super().__init__(label)
        self.directory = f"{prefix}/{label}"


class EtcdV2Key(EtcdKey):
    """Writes through the HTTP port, which serves etcd v2 too, and lists through the etcd port."""

    def put(self, name, value):
        form = urlencode({"value": self.texts[value]})
        return Request("PUT", self.get(name).path, form, "application/x-www-form-urlencoded")

    def delete(self, name):
        return Request("DELETE", self.get(name).path)

    def get(self, name):
        return Request("GET", f"{self.list().path}/{name}")

    def list(self):
        return Request("GET", f"/v2/keys{self.directory}", port=ETCD_PORT)

    def parse(self, document):
        return [(item["key"].rpartition("/")[2], item["value"]) for item in document["node"].get("nodes", [])]


class EtcdV3Key(EtcdKey):
    """Uses the JSON gateway, which calls the same handlers as gRPC."""

    def call(self, method, document):
        return Request("POST", f"/v3/kv/{method}", json.dumps(document), port=ETCD_PORT)

    def key(self, name):
        return {"key": encode(f"{self.directory}/{name}")}

    def put(self, name, value):
        return self.call("put", {**self.key(name), "value": encode(self.texts[value])})

    def delete(self, name):
        return self.call("deleterange", self.key(name))

    def get(self, name):
        return self.call("range", self.key(name))

    def list(self):
        # "0" is the byte after "/".
        return self.call("range", {**self.key(""), "range_end": encode(self.directory + "0")})

    def parse(self, document):
        return [(decode(item["key"]).rpartition("/")[2], decode(item["value"])) for item in document.get("kvs", [])]


SKYDNS_PREFIX = "/skydns/local/skydns"
RESOURCES = [
    Instance("http-instance"),
    LeasedInstance("http-leased"),
    InstanceStatus("http-status"),
    CheckedInstance("http-checked"),
    HostDrain("http-drain"),
    Definition("http-definition"),
    EurekaInstance("eureka-instance"),
    EurekaStatus("eureka-status"),
    ConsulService("consul-service"),
    ConsulKey("consul-key"),
    EtcdV2Key("etcd2-record", SKYDNS_PREFIX),
    EtcdV2Key("etcd2-key", "/lab"),
    EtcdV3Key("etcd3-record", SKYDNS_PREFIX),
    EtcdV3Key("etcd3-key", "/lab"),
]
