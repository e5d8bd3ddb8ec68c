"""Seeded writes through the HTTP, Consul and etcd APIs whose DNS names often collide, and queries for those names.

A name is a tuple of labels, because a label may contain a dot. Nothing has a lease, so no TTL depends on the time.
"""

import base64
import json
import random
import re
from dataclasses import dataclass, field
from urllib.parse import quote

from servers import DOMAIN

ZONE = tuple(DOMAIN.split("."))
LONG = "l" * 61
NOMAD = "_nomad-task-0000002a-4b1c-9d2e-7f3a-5c6d7e8f9a0b-server-frontend"
RULE = "traefik.http.routers.web.rule=Host(`web.example.test`)"
# The words of a family have derived names in common.
FAMILIES = [
    ["a-b", "a_b", "A.B", "a=b", "A-B", "A_B", "a.b", "a:b", "a b"],
    ["web", "Web", "WEB", "_web", "web.", "-web-"],
    ["größe", "Größe", "gr-e", "grüße", "xn--gre-6ka8i"],
    ["東京", "xn--1lqs71d", "大阪", "==", "_"],
    [f"{LONG}-x", f"{LONG}-x1", f"{LONG}-x2", f"{LONG}_x1", f"{LONG}.X-and-more", f"{LONG}x.y"],
    [f"{NOMAD}-http", f"{NOMAD}-grpc", NOMAD[:63], NOMAD[1:64], NOMAD[:47]],
    ["traefik.enable=true", "traefik-enable-true", "Traefik.Enable=true", RULE, f"{RULE} && Path(`/api`)"],
    ["any", "ANY", "*", "_tcp", "tcp", "x1", "a/b"],
]
TYPES = 4 * ["A", "SRV"] + ["AAAA", "TXT", "MX", "PTR", "CNAME", "ANY"]
MAX_SERVICE_BYTES = 64


def spellings(word):
    """Returns labels under which a word might resolve. These are only guesses; zone transfers supply the rest."""
    mapped = re.sub(r"[^\w-]", "-", word.lower())
    labels = [word, word.lower(), mapped, re.sub(r"[^a-z0-9]+", "-", mapped).strip("-")]
    if not mapped.isascii():
        labels.append("xn--" + mapped.encode("punycode").decode())
    return [label[:63] for label in labels if label]


def b64(text):
    return base64.b64encode(text.encode()).decode()


@dataclass
class Instance:
    api: str  # "native", "agent" or "catalog"
    id: str
    service: str
    host: str
    tags: list
    fields: dict = field(default_factory=dict)  # Further fields for the HTTP API.
    node: int = 0

    def names(self):
        parents = [(), *((tag,) for tag in self.tags)]
        return [(*below, *parent) for parent in parents for below in ((), (self.service,), (self.id, self.service))]


class History:
    """Generates the writes. Each is (method, path, body), and may be one that the server rejects."""

    def __init__(self, seed):
        self.random = rng = random.Random(seed)
        # Services, tags, IDs and keys all draw from these few words.
        families = rng.sample(FAMILIES, rng.randint(1, 3))
        self.words = [word for family in families for word in rng.sample(family, 5)] + ["prod", "v2"]
        self.services = [word for word in self.words if len(word.encode()) <= MAX_SERVICE_BYTES]
        self.services = rng.sample(self.services, rng.randint(2, len(self.services)))
        self.capacity = rng.choice([4, 10, 30])
        self.instances, self.keys, self.drains = {}, {}, []
        self.touched = []  # The names that the last write added, changed or removed, relative to the zone.
        self.hosts = ["10.9.0.1", "10.9.0.2"]  # Every address so far, starting with those of the Consul nodes.

    def next_write(self):
        self.touched = []
        choices = {self.register: 6 * (len(self.instances) < self.capacity)}
        if self.instances:
            choices |= {self.retag: 4, self.move: 1, self.report: 2, self.drain: 1, self.delete: 3}
            choices |= {self.put_key: 2 * (len(self.keys) < self.capacity // 2)}
        choices |= {self.delete_key: 1.5 * bool(self.keys), self.undrain: len(self.drains)}
        return self.random.choices(list(choices), list(choices.values()))[0]()

    def last_writes(self):
        """Deletes everything, so that any name that is left behind shows."""
        while self.instances or self.keys:
            self.touched = []
            yield self.random.choices([self.delete, self.delete_key], [len(self.instances), len(self.keys)])[0]()

    def pick(self):
        instance = self.random.choice(list(self.instances.values()))
        self.touched += instance.names()
        return instance

    def host(self):
        number, draw = len(self.hosts), self.random.random()
        if draw < 0.06:
            return self.random.choice(["db.example.test", f"prod.{DOMAIN}"])
        if draw < 0.16:
            return self.random.choice(self.hosts)
        self.hosts.append(f"fd00::{number:x}" if draw < 0.26 else f"10.1.{number >> 8}.{number & 255}")
        return self.hosts[-1]

    def register(self):
        rng = self.random
        service, tags = rng.choice(self.services), rng.choices(self.words, k=rng.randint(0, 5))
        if self.instances and rng.random() < 0.4:
            sibling = self.pick()
            service, tags = sibling.service, list(sibling.tags)
        unique = rng.choice(["i{}", "host:web_{}:80", NOMAD + "-{}"]).format(len(self.hosts))
        instance_id = rng.choice(self.words) if rng.random() < 0.7 else unique
        api = rng.choice(["native", "native", "agent", "catalog"])
        options = {"priority": 5, "weight": 30, "text": unique, "ttl_answer": 77}
        fields = {name: value for name, value in options.items() if rng.random() < 0.1}
        node = rng.randint(1, 2) if api == "catalog" else 0
        instance = Instance(api, instance_id, service, self.host(), tags, fields, node)
        if replaced := self.instances.get((api, instance.node, instance_id)):
            self.touched += replaced.names()
        self.instances[api, instance.node, instance_id] = instance
        return self.put(instance)

    def put(self, instance, state="passing"):
        self.touched += instance.names()
        if instance.api == "native":
            host = f"[{instance.host}]" if ":" in instance.host else instance.host
            body = {"service_name": instance.service, "instance_id": instance.id, "tags": instance.tags}
            body |= {"endpoint": {"type": self.random.choice(5 * ["tcp"] + ["udp"]), "value": f"{host}:80"}}
            body |= {"lease": "never", "status": "OUT_OF_SERVICE" if state == "critical" else "UP"}
            return "POST", "/api/v1/instances", body | instance.fields
        service = {"ID": instance.id, "Address": instance.host, "Port": 8080, "Tags": instance.tags}
        if instance.api == "agent":
            check = {"TTL": "24h", "Status": state}
            return "PUT", "/v1/agent/service/register", {**service, "Name": instance.service, "Check": check}
        body = {"Node": f"node-{instance.node}", "Address": f"10.9.0.{instance.node}"}
        body["Check"] = {"CheckID": f"c-{instance.id}", "Name": "c", "ServiceID": instance.id, "Status": state}
        return "PUT", "/v1/catalog/register", {**body, "Service": {**service, "Service": instance.service}}

    def retag(self):
        instance, rng = self.pick(), self.random
        retained = [tag for tag in instance.tags if rng.random() < 0.6]
        instance.tags = retained + rng.choices(self.words, k=rng.randint(0, 2))
        rng.shuffle(instance.tags)
        return self.put(instance)

    def move(self):
        instance = self.pick()
        instance.host = self.host()
        return self.put(instance)

    def report(self):
        instance, state = self.pick(), self.random.choice(["passing", "warning", "critical", "critical"])
        if instance.api == "agent":
            return "PUT", f"/v1/agent/check/update/service:{quote(instance.id, safe='')}", {"Status": state}
        return self.put(instance, state)

    def drain(self):
        instance = self.pick()
        target = f"instances/{quote(instance.id, safe='')}" if instance.api == "native" else f"hosts/{instance.host}"
        self.drains.append((f"/api/v1/{target}/drain", instance))
        return "PUT", self.drains[-1][0], None

    def undrain(self):
        path, instance = self.drains.pop(self.random.randrange(len(self.drains)))
        self.touched += instance.names()
        return "DELETE", path, None

    def delete(self):
        instance = self.pick()
        del self.instances[instance.api, instance.node, instance.id]
        if instance.api == "native":
            return "DELETE", f"/api/v1/instances/{quote(instance.id, safe='')}", None
        if instance.api == "agent":
            return "PUT", f"/v1/agent/service/deregister/{quote(instance.id, safe='')}", None
        return "PUT", "/v1/catalog/deregister", {"Node": f"node-{instance.node}", "ServiceID": instance.id}

    def put_key(self):
        """Writes a key at or below a name of an instance, in its original or a mapped spelling."""
        rng = self.random
        name = tuple(rng.choice([word, rng.choice(spellings(word))]) for word in rng.choice(self.pick().names()[1:]))
        name = (*rng.choices(self.words, k=rng.choice([0, 0, 1, 1, 2])), *name)
        options = {"text": "key", "targetstrip": 1, "group": rng.choice("gh"), "mail": True, "ttl": 99, "priority": 20}
        value = {"host": self.host(), "port": 81} | {key: item for key, item in options.items() if rng.random() < 0.1}
        self.touched += [name[start:] for start in range(len(name))]
        self.keys[name] = rng.choice([2, 3])
        return key_request(name, self.keys[name], value)

    def delete_key(self):
        name = self.random.choice(list(self.keys))
        self.touched += [name[start:] for start in range(len(name))]
        return key_request(name, self.keys.pop(name), None)


def key_request(name, version, value):
    """Returns the etcd request that writes the key of a name, or deletes it if there is no value."""
    key = "/".join(["/skydns", *reversed(name + ZONE)])
    if version == 2:
        path = f"/v2/keys{quote(key)}"
        return ("PUT", f"{path}?value={quote(json.dumps(value))}", None) if value else ("DELETE", path, None)
    if value:
        return "POST", "/v3/kv/put", {"key": b64(key), "value": b64(json.dumps(value))}
    return "POST", "/v3/kv/deleterange", {"key": b64(key)}


def related_names(rng, name, words):
    """Returns absolute names around a relative one: a spelling of it, and a wildcard, neighbor or Consul name."""
    labels = [rng.choice(spellings(word)) for word in name]
    if not labels:
        return [rng.choice([(), ("*",), ("_services", "_dns-sd", "_udp")]) + ZONE]
    index, other = rng.randrange(len(labels)), rng.choice(spellings(rng.choice(words)))
    service, tag = labels[-2:] if len(labels) > 1 else (labels[0], other)
    variants = [
        *((*labels[:index], label, *labels[index + 1 :], *ZONE) for label in ("*", "any", "missing", other)),
        *((label, *labels, *ZONE) for label in ("*", "missing", other)),
        (*(label.upper() for label in labels), *ZONE),
        (f"_{labels[0]}", rng.choice(["_tcp", "_udp"]), *labels[1:], *ZONE),
        (labels[0], f"_{labels[-1]}", "_tcp", *ZONE),
        (service, "service", "consul"),
        (tag, service, "service", "dc1", "consul"),
        (*filter(None, tag.split(".")), service, "service", "consul"),
        (f"_{service}", f"_{tag}", "consul"),
    ]
    return [(*labels, *ZONE), rng.choice(variants)]
