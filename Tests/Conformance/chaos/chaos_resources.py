"""The lab's resource types with a distinct value for each write, dynamic records, and the views of a service."""

import json
import re
import socket
from dataclasses import dataclass

import api_resources as lab
import dns.update
import dnsraw
from api_resources import SKYDNS_PREFIX, Request, json_request
from servers import DOMAIN

ADDRESS_PATTERN = re.compile(r"\b10\.78\.(\d+)\.(\d+)\b")


def address(value):
    return f"10.78.{value >> 8}.{value & 255}"


def values_in(text):
    """The values whose addresses occur in the text."""
    return [int(high) << 8 | int(low) for high, low in ADDRESS_PATTERN.findall(text)]


class Texts:
    """Replaces a resource's two `texts` with one for every value, so that a read identifies the write that it shows."""

    def __init__(self, template):
        self.template = template

    def __getitem__(self, value):
        return self.template.replace("ADDRESS", address(value))

    def __contains__(self, text):
        return any(self[value] == text for value in values_in(text))

    def index(self, text):
        return values_in(text)[0]


@dataclass(frozen=True)
class Subject:
    """A resource type, and where it is supported."""

    resource: lab.Resource
    is_service: bool = False
    stores: tuple = ("gossip", "etcd", "redis")
    is_in_legacy_release: bool = True
    # Whether the delete of a missing entry succeeds.
    deletes_missing: bool = False

    @property
    def label(self):
        return self.resource.label


class DynamicRecord(lab.Resource):
    """One A record of an RRset. The address is the record's identity, so all writes of a name have the same value."""

    def update(self, key, identifier, value, is_delete):
        message = dns.update.UpdateMessage(DOMAIN, keyring=key.key, id=identifier)
        if is_delete:
            message.delete(self.label, "A", address(value))
        else:
            message.add(self.label, 60, "A", address(value))
        return message.to_wire()


class ConsulAgentService(lab.ConsulService):
    """A service of the agent that receives it. The name of an entry is `ID.AGENT`, and any node can deregister it."""

    def put(self, name, value):
        service = {"ID": name, "Name": self.label, "Address": self.texts[value], "Port": 80}
        return json_request("PUT", "/v1/agent/service/register", service)

    def delete(self, name):
        return json_request("PUT", "/v1/catalog/deregister", {"Node": name.partition(".")[2], "ServiceID": name})


def subject(resource, template="ADDRESS", **support):
    resource.texts = Texts(template)
    return Subject(resource, **support)


RECORD = json.dumps({"host": "ADDRESS", "port": 80})
# Redis stores no keys and no catalog nodes.
WITH_KEYS = ("gossip", "etcd")
SUBJECTS = [
    subject(lab.Instance("http-instance"), is_service=True),
    subject(lab.LeasedInstance("http-leased"), is_service=True),
    subject(lab.HostDrain("http-drain"), is_in_legacy_release=False, deletes_missing=True),
    subject(lab.Definition("http-definition")),
    subject(lab.EurekaInstance("eureka-instance"), is_service=True),
    subject(lab.ConsulService("consul-service"), is_service=True, stores=WITH_KEYS, deletes_missing=True),
    # Only the catalog lists these while their agent is down.
    subject(ConsulAgentService("consul-agent"), stores=("redis",), deletes_missing=True),
    subject(lab.ConsulKey("consul-key"), stores=WITH_KEYS, deletes_missing=True),
    subject(lab.EtcdV2Key("etcd2-record", SKYDNS_PREFIX), RECORD, is_service=True, stores=WITH_KEYS),
    subject(lab.EtcdV2Key("etcd2-key", "/lab"), stores=WITH_KEYS),
    subject(
        lab.EtcdV3Key("etcd3-record", SKYDNS_PREFIX), RECORD, is_service=True, stores=WITH_KEYS, deletes_missing=True
    ),
    subject(lab.EtcdV3Key("etcd3-key", "/lab"), stores=WITH_KEYS, deletes_missing=True),
    subject(DynamicRecord("dns-update"), is_in_legacy_release=False, deletes_missing=True),
]


# Each view returns the values that a node serves for a service, or None if the request fails.


def dns_view(node, service):
    message = dnsraw.query(f"{service}.{DOMAIN}", edns={})
    response = dnsraw.parse(node.query(message))
    if response["tc"]:
        with node.new_socket() as connection:
            connection.connect((node.address, 53))
            connection.sendall(len(message).to_bytes(2, "big") + message)
            response = dnsraw.parse(dnsraw.tcp_read(connection))
    if response["rcode_name"] not in ("NOERROR", "NXDOMAIN"):
        return None
    return values_in(" ".join(socket.inet_ntoa(record[4]) for record in response["an"] if record[1] == 1))


def listed(node, request, texts):
    status, body = node.exchange(request)
    if status == 404:
        return []
    return values_in(" ".join(texts(json.loads(body)))) if status == 200 else None


def http_view(node, service):
    def texts(document):
        return [item["endpoint"]["value"] for item in document["instances"] if item["status"] == "UP"]

    return listed(node, lab.Instance(service).list(), texts)


def eureka_view(node, service):
    def texts(document):
        return [item["ipAddr"] for item in document["application"]["instance"] if item["status"] == "UP"]

    return listed(node, lab.EurekaInstance(service).list(), texts)


def consul_view(node, service):
    def texts(document):
        # The legacy release leaves the service address of other APIs' instances empty.
        return [item["Service"]["Address"] or item["Node"]["Address"] for item in document]

    return listed(node, lab.ConsulService(service).get(None), texts)


def etcd_view(node, service):
    keys = lab.EtcdV3Key(service, SKYDNS_PREFIX)
    return listed(node, keys.list(), lambda document: [json.loads(value)["host"] for _, value in keys.parse(document)])


def records_view(node, name):
    request = Request("GET", f"/api/v1/records?name={name}.{DOMAIN}")
    return listed(node, request, lambda document: [record["data"] for record in document["records"]])


# These views omit unhealthy instances. The etcd API lists keys, whatever their health.
HEALTHY_VIEWS = {"dns": dns_view, "http": http_view, "eureka": eureka_view, "consul": consul_view}
SERVICE_VIEWS = {**HEALTHY_VIEWS, "etcd": etcd_view}
RECORD_VIEWS = {"dns": dns_view, "http": records_view}
