"""Seeded writes to a few services whose names depend on each other, and a fixed set of queries for those names.

A write is (method, path, body). The methods UPDATE and ZONE stand for a dynamic update and for a new zone file.
Nothing has a lease, so no TTL depends on the time.
"""

import itertools
import random
from dataclasses import dataclass

import dns.reversename
from colliding_names import key_request
from servers import DOMAIN

FILE_ZONE = "corp.test"
# Each pool has one name that is not a valid DNS label. "live" is also a tag.
POOLS = [("web", "db", "api.v1"), ("web", "my_db", "live"), ("web", "web.api", "web-api")]
TAGS = ["live", "v2", "db"]
IDS = [f"i{number}" for number in range(1, 13)]
NODES = ["node-1", "node-2"]
# --locality-network places 10.2.0.0/16 in eu/b.
IPV4 = [f"10.{network}.0.{number}" for network in (1, 2) for number in range(1, 7)]
IPV6 = ["fd00::1", "fd00::2", "fd00::3"]
NODE_ADDRESSES = ["10.9.0.1", "10.9.0.2", "10.2.0.9", "fd00::9", IPV4[0]]
LOCALITIES = 2 * ["eu/a", "eu/b"] + ["us/c", "eu/", "a", None]
STATES = ["passing", "passing", "warning", "critical", "critical"]
TYPES = ["A", "AAAA", "SRV", "TXT", "CNAME", "PTR", "ANY"]


def label(service):
    return service.replace(".", "-").replace("_", "-")


def consul_locality(locality):
    region, _, zone = locality.rpartition("/")
    return {"Region": region, "Zone": zone}


@dataclass
class Instance:
    api: str  # "native", "agent" or "catalog"
    id: str
    node: str  # Only the catalog API uses the node.
    fields: dict  # A value for each key of `History.draws`.
    state: str = "passing"
    awaits_report: bool = False

    @property
    def registry_id(self):
        return {"native": self.id, "agent": f"n1:{self.id}", "catalog": f"{self.node}:{self.id}"}[self.api]


class History:
    """Generates the writes, some of which the server rejects."""

    def __init__(self, seed):
        self.random = rng = random.Random(seed)
        self.services = rng.choice(POOLS)
        self.labels = list(dict.fromkeys(map(label, self.services)))
        self.capacity = rng.choice([4, 7, 12])
        self.alias_share = rng.choice([0.15, 0.3, 0.5])
        # A history has either min-local or instances with the same endpoint, for the reason in README.md.
        self.has_min_local = rng.random() < 0.6
        self.ports = itertools.count(1000) if self.has_min_local else itertools.cycle([80, 80, 443])
        self.instances, self.keys, self.policies, self.drains, self.records = {}, {}, set(), [], []
        self.nodes = {node: {"Node": node, "Address": NODE_ADDRESSES[index]} for index, node in enumerate(NODES)}
        first, second = self.labels[:2]
        self.key_names = [(first,), ("x1", first), ("x2", first), ("k", "deep", second), ("x1", second), ("k", "live")]
        self.key_names += [("x1", first, "v2"), ("i1", first), ("x1", "keys"), ("x2", "keys"), ("a", "_zone", first)]
        self.record_names = ["dyn", "alias", "*.apps", "x.apps", "*", f"*.{first}", "missing", "v2", second]
        self.record_names = [f"{name}.{DOMAIN}" for name in self.record_names]
        self.record_names += [f"dyn.{FILE_ZONE}", f"*.{FILE_ZONE}", self.reverse_name(IPV4[0])]
        self.draws = {
            "service": lambda: rng.choice([str, str, str, str, str.upper, str.title])(rng.choice(self.services)),
            "host": self.host,
            "port": lambda: next(self.ports),
            "weight": lambda: rng.choice([None, None, 0, 5, 300]),
            "priority": lambda: rng.choice([None, None, 5, 20]),
            "ttl": lambda: rng.choice([None, None, 7, 77]),
            "tags": lambda: rng.sample(TAGS, rng.randint(0, 2)),
            "metadata": lambda: rng.choice([{}, {"version": "1"}, {"version": "2"}, {"zone": "b"}]),
            "text": lambda: rng.choice([None, "one", "two"]),
            "protocol": lambda: rng.choice(["tcp", "tcp", "udp", "http"]),
            "locality": lambda: rng.choice(LOCALITIES),
            "status": lambda: rng.choice(5 * ["UP"] + ["OUT_OF_SERVICE"]),
            "has_check": lambda: rng.random() < 0.6,
            "uses_node_address": lambda: rng.random() < 0.35,
            "tagged_addresses": self.tagged_addresses,
        }

    @staticmethod
    def reverse_name(address):
        return dns.reversename.from_address(address).to_text(omit_final_dot=True)

    def tagged_addresses(self):
        rng = self.random
        choices = {"lan_ipv4": IPV4, "lan_ipv6": IPV6, "wan": IPV4}
        return {kind: rng.choice(addresses) for kind, addresses in choices.items() if rng.random() < 0.25}

    def target(self):
        """Returns a name to point to. It may not exist yet, and may be an alias itself or close a loop."""
        rng = self.random
        name, tag = rng.choice(self.labels), rng.choice(TAGS)
        relative = [name, name, name, f"{name}.{tag}", tag, f"_{name}._tcp", f"a._zone.{name}", f"{name}.any"]
        relative += [f"{rng.choice(IDS[:4])}.{name}", "missing", "keys", "dyn", "alias", "x.apps"]
        absolute = [f"{name}.service.consul", f"{name}.service.dc1.consul", f"{tag}.{name}.service.consul"]
        absolute += [f"{rng.choice(NODES)}.node.consul", f"c0.{FILE_ZONE}", f"dyn.{FILE_ZONE}", "db.example.test"]
        return rng.choice([f"{name}.{DOMAIN}" for name in relative] + absolute)

    def host(self):
        if self.random.random() < self.alias_share:
            return self.target()
        return self.random.choice(IPV4 + IPV6)

    def next_write(self):
        # A new check of the HTTP API is critical until its first report.
        if instance := next((instance for instance in self.instances.values() if instance.awaits_report), None):
            instance.awaits_report = False
            return self.report_state(instance)
        choices = {self.register: 1.5 * (self.capacity - len(self.instances)), self.change_node: 2, self.put_policy: 2}
        if self.instances:
            choices |= {self.change: 10, self.patch: 2, self.report: 4, self.drain: 1, self.delete: 2}
            choices |= {self.delete_service: 0.2, self.delete_node: 0.2}
        choices |= {self.put_key: 1.5, self.delete_key: 0.5 * len(self.keys), self.undrain: len(self.drains)}
        choices |= {self.add_record: 1.5, self.delete_record: 0.4 * len(self.records), self.zone_file: 0.3}
        choices |= {self.delete_policy: 0.3 * len(self.policies)}
        return self.random.choices(list(choices), list(choices.values()))[0]()

    def last_writes(self):
        """Deletes everything, so that any response that is left behind shows."""
        while self.instances or self.keys or self.records:
            sizes = [len(self.instances), len(self.keys), len(self.records)]
            yield self.random.choices([self.delete, self.delete_key, self.delete_record], sizes)[0]()

    def pick(self):
        return self.random.choice(list(self.instances.values()))

    def register(self):
        rng = self.random
        instance_id = rng.choice([name for name in IDS[: self.capacity] if name not in self.instances])
        fields = {name: draw() for name, draw in self.draws.items()}
        api = rng.choice(["native", "native", "agent", "catalog", "catalog"])
        self.instances[instance_id] = instance = Instance(api, instance_id, rng.choice(NODES), fields)
        instance.awaits_report = api == "native" and fields["has_check"]
        return self.put(instance)

    def change(self):
        """Changes a single field, so that no other change can invalidate the responses in its place."""
        instance = self.pick()
        names = ["service", "host", "host", "port", "weight", "tags", "metadata", "locality"]
        if instance.api == "native":
            names += ["priority", "ttl", "text", "protocol", "status", "has_check"]
        else:
            names += ["uses_node_address", "tagged_addresses", "tagged_addresses"]
        name = self.random.choice(names)
        while (value := self.draws[name]()) == instance.fields[name]:
            pass
        instance.fields[name] = value
        instance.awaits_report = name == "has_check" and value
        return self.put(instance)

    def put(self, instance):
        return self.put_native(instance) if instance.api == "native" else self.put_consul(instance)

    def put_native(self, instance):
        fields = instance.fields
        host = f"[{fields['host']}]" if ":" in fields["host"] else fields["host"]
        body = {"service_name": fields["service"], "instance_id": instance.id, "lease": "never"}
        body["endpoint"] = {"type": fields["protocol"], "value": f"{host}:{fields['port']}"}
        body |= {name: fields[name] for name in ("status", "tags", "metadata", "priority", "text", "locality")}
        body |= {"weight": 1, "zero_weight": True} if fields["weight"] == 0 else {"weight": fields["weight"]}
        body |= {"ttl_answer": fields["ttl"], "checks": fields["has_check"] and [{"type": "ttl", "ttl": "24h"}]}
        return "POST", "/api/v1/instances", {name: value for name, value in body.items() if value}

    def put_consul(self, instance):
        fields = instance.fields
        service = {"ID": instance.id, "Port": fields["port"], "Tags": fields["tags"], "Meta": fields["metadata"]}
        service["Address"] = "" if fields["uses_node_address"] else fields["host"]
        tagged = fields["tagged_addresses"].items()
        service["TaggedAddresses"] = {kind: {"Address": address, "Port": 81} for kind, address in tagged}
        service["Weights"] = fields["weight"] and {"Passing": fields["weight"], "Warning": 2}
        service["Locality"] = fields["locality"] and consul_locality(fields["locality"])
        service = {name: value for name, value in service.items() if value}
        if instance.api == "agent":
            check = {"TTL": "24h", "Status": instance.state}
            return "PUT", "/v1/agent/service/register", {**service, "Name": fields["service"], "Check": check}
        check = {"CheckID": f"c-{instance.id}", "Name": "c", "ServiceID": instance.id, "Status": instance.state}
        body = {**self.nodes[instance.node], "Service": {**service, "Service": fields["service"]}, "Check": check}
        return "PUT", "/v1/catalog/register", body

    def patch(self):
        instance, name = self.pick(), self.random.choice(["weight", "priority", "tags", "locality", "ttl"])
        instance.fields[name] = value = self.draws[name]()
        return "PATCH", f"/api/v1/instances/{instance.registry_id}", {"ttl_answer" if name == "ttl" else name: value}

    def report(self):
        instance = self.pick()
        instance.state = self.random.choice([state for state in STATES if state != instance.state])
        return self.report_state(instance)

    def report_state(self, instance):
        if instance.api == "agent":
            return "PUT", f"/v1/agent/check/update/service:{instance.id}", {"Status": instance.state}
        if instance.api == "native" and instance.fields["has_check"]:
            return "PUT", f"/api/v1/instances/{instance.id}/checks/ttl", {"state": instance.state}
        if instance.api == "native":
            instance.fields["status"] = "OUT_OF_SERVICE" if instance.state == "critical" else "UP"
        return self.put(instance)

    def drain(self):
        instance = self.pick()
        target = self.random.choice([f"instances/{instance.registry_id}", f"hosts/{instance.fields['host']}"])
        self.drains.append(f"/api/v1/{target}/drain")
        return "PUT", self.drains[-1], None

    def undrain(self):
        return "DELETE", self.drains.pop(self.random.randrange(len(self.drains))), None

    def delete(self):
        instance = self.instances.pop(self.pick().id)
        if instance.api == "native":
            return "DELETE", f"/api/v1/instances/{instance.id}", None
        if instance.api == "agent":
            return "PUT", f"/v1/agent/service/deregister/{instance.id}", None
        return "PUT", "/v1/catalog/deregister", {"Node": instance.node, "ServiceID": instance.id}

    def forget(self, is_deleted):
        self.instances = {name: instance for name, instance in self.instances.items() if not is_deleted(instance)}

    def delete_service(self):
        service = self.pick().fields["service"]
        self.forget(lambda instance: instance.fields["service"] == service)
        return "DELETE", f"/api/v1/services/{service}", None

    def delete_node(self):
        node = self.random.choice(NODES)
        self.forget(lambda instance: instance.api == "catalog" and instance.node == node)
        return "PUT", "/v1/catalog/deregister", {"Node": node}

    def change_node(self):
        """Changes a Consul node or its check, without writing the services of the node."""
        rng = self.random
        node = self.nodes[rng.choice(NODES)]
        draw = rng.random()
        if draw < 0.25:
            check = {"CheckID": "node", "Name": "node", "Status": rng.choice(["passing", *STATES[:4]])}
            return "PUT", "/v1/catalog/register", {**node, "Check": check}
        if draw < 0.6:
            node["Address"] = self.target() if rng.random() < 0.2 else rng.choice(NODE_ADDRESSES)
        elif draw < 0.8:
            node["TaggedAddresses"] = self.tagged_addresses()
        elif draw < 0.9:
            node["NodeMeta"] = {"rack": f"r{rng.randrange(9)}"}
        else:
            node["Locality"] = consul_locality(rng.choice(LOCALITIES[:5]))
        return "PUT", "/v1/catalog/register", dict(node)

    def put_policy(self):
        rng = self.random
        options = {"failover": True, "prefer_local": True, "fail_open": rng.choice([50, 100]), "weighted": True}
        policy = {name: value for name, value in options.items() if rng.random() < 0.5} or {"prefer_local": True}
        if self.has_min_local and "prefer_local" in policy and rng.random() < 0.7:
            policy["min_local"] = rng.choice([34, 50, 100])
        service = rng.choice(self.services)
        self.policies.add(service)
        return "PUT", f"/api/v1/policies/{rng.choice([service, service.upper()])}", policy

    def delete_policy(self):
        service = self.random.choice(sorted(self.policies))
        self.policies.remove(service)
        return "DELETE", f"/api/v1/policies/{service}", None

    def put_key(self):
        rng = self.random
        name = rng.choice(self.key_names)
        options = {"text": "key", "targetstrip": 1, "group": rng.choice("gh"), "mail": True, "ttl": 99, "priority": 20}
        value = {"host": self.host(), "port": 81} | {key: item for key, item in options.items() if rng.random() < 0.25}
        return key_request(name, self.keys.setdefault(name, rng.choice([2, 3])), value)

    def delete_key(self):
        name = self.random.choice(list(self.keys))
        return key_request(name, self.keys.pop(name), None)

    def add_record(self):
        rng, target = self.random, f"{self.target()}."
        name = rng.choice(self.record_names)
        records = [f"A {rng.choice(IPV4)}", f"AAAA {rng.choice(IPV6)}", "TXT dynamic", f"SRV 1 2 3 {target}"]
        records = [f"PTR {target}"] if name.endswith(".arpa") else [*records, f"MX 5 {target}"]
        self.records.append(name)
        return "UPDATE", name, rng.choice([*records, f"CNAME {target}", f"CNAME {target}"])

    def delete_record(self):
        name = self.random.choice(self.records)
        self.records = [other for other in self.records if other != name]
        return "UPDATE", name, None

    def zone_file(self):
        name = self.random.choice(self.labels)
        records = [f"c0 CNAME {self.target()}.", f"c1 CNAME {name}.{DOMAIN}.", f"c2 CNAME {name}.service.consul."]
        records += ["c3 CNAME c0", f"*.wild CNAME {self.target()}."]
        for target in dict.fromkeys([f"{name}.{DOMAIN}", f"{name}.service.consul", self.target()]):
            records += [f"_sip._tcp SRV 1 1 5060 {target}.", f"@ MX 10 {target}."]
        return "ZONE", FILE_ZONE, records

    def queries(self):
        """Returns (name, type) for the queries whose responses depend on the client's locality, and for the others."""
        located, names = [], {}

        def add(types, *texts):
            for text in texts:
                names.setdefault(text.replace("@", DOMAIN), []).extend(types)

        common = ["A", "SRV"]
        for name in self.labels:
            forms = [f"{name}.@", f"{name}.service.consul", f"_{name}._tcp.@", f"*.{name}.@", f"{name}.live.@"]
            located += [(form.replace("@", DOMAIN), kind) for form in forms for kind in common]
            add([*TYPES, "MX"], *forms[:3])
            add([*common, "AAAA", "TXT"], f"*.{name}.@", f"{name}.*.@", f"a._zone.{name}.@")
            add([*common, "PTR"], f"_{name}._udp.@", f"_{name}._tcp.live.@")
            add(common, f"{name}.any.@", f"{name.upper()}.@", f"{name.title()}.service.dc1.consul", f"x.{name}.@")
            add(common, f"b._zone.{name}.@", f"c._zone.{name}.@", f"a._zone.{name}.live.@", f"_{name}._tcp.consul")
            add(["A"], f"_zone.{name}.@", f"{name}.service.dc1.dc.consul", f"{name}.service.dc2.consul")
            add(["SRV"], f"_{name}._live.service.consul", f"live.{name}.service.dc1.consul", f"*.{name}.v2.@")
            for tag in TAGS:
                add(common, f"{name}.{tag}.@", f"{tag}.{name}.service.consul")
            for instance_id in IDS[:4]:
                add(common, f"{instance_id}.{name}.@")
                add(["SRV", "TXT"], f"{instance_id}._{name}._tcp.@")
                add(["SRV"], f"n1-{instance_id}._{name}._tcp.@", f"{instance_id}._{name}._udp.@")
                add(["A"], f"node-1-{instance_id}.{name}.@", f"{instance_id}.{name}.live.@")
        for service in self.services:
            add(common, f"{service}.@", f"{service}.service.consul", f"_{service}._tcp.@")
        add(TYPES, "*.*.@", "*.@", "dyn.@", "alias.@", "x.apps.@", "missing.@", "keys.@")
        add([*common, "AAAA"], *(f"{tag}.@" for tag in TAGS), "*.live.@", "i1.*.@", "y.apps.@", "apps.@", "@")
        add(common, *(".".join([*name, "@"]) for name in self.key_names), "*._tcp.@", "_tcp.@", "service.consul")
        add(["PTR", "ANY"], "_services._dns-sd._udp.@", "_services._dns-sd._udp.live.@", "b._dns-sd._udp.@")
        add(["A", "AAAA", "TXT", "ANY"], *(f"{node}.node.consul" for node in NODES), "node-1.node.dc1.consul")
        add(["PTR"], *map(self.reverse_name, IPV4 + IPV6 + NODE_ADDRESSES))
        aliases = [f"{name}.{FILE_ZONE}" for name in ("c0", "c1", "c2", "c3", "x.wild", "dyn", "other")]
        add([*common, "AAAA", "TXT", "CNAME"], *aliases)
        add(["SRV", "MX", "ANY"], FILE_ZONE, f"_sip._tcp.{FILE_ZONE}")
        located += [(name, "A") for name in (*aliases[:3], f"alias.{DOMAIN}", f"live.{DOMAIN}", f"keys.{DOMAIN}")]
        located += [(f"_sip._tcp.{FILE_ZONE}", "SRV"), (FILE_ZONE, "MX")]
        return located, [(name, kind) for name, types in names.items() for kind in dict.fromkeys(types)]
