"""Seeded writes through every API, with names, sizes and characters at and just beyond the limits.

The server may refuse any of them. Active checks probe only the server's own HTTP port.
"""

import base64
import bisect
import contextlib
import http.client
import json
import random
from urllib.parse import quote, urlencode

import dns.name
import dns.query
import dns.rdata
import dns.update
import dnsraw
from servers import DOMAIN

KIB, MIB = 1 << 10, 1 << 20
# Characters that grow or change in lowercase, in uppercase, in JSON, in a URL or under Unicode normalization.
ALPHABETS = [
    "a",
    "aB-1",
    "İ",
    "ΐß",
    "e\u0301é",
    '"\\',
    "<&>",
    "\x01\x7f\x9b",
    "\u2028\u202e",
    "/.",
    "%:@ *",
    "😀",
    "\0a",
]
RAW_JSON = [rb'"\ud800"', rb'"\u00e4\/"', b'{"a":1,"a":2,"A":null}', b"1e999", b"null", b"[" * 511 + b"]" * 511]


def encode(data):
    return base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


def part(name):
    return quote(name, safe="")


def send(address, method, path, body=None, tenant="default", content_type="application/json"):
    """Returns the status and the body as bytes."""
    if not isinstance(body, bytes | None):
        body = json.dumps(body, ensure_ascii=False).encode()
    headers = {"Authorization": f"Bearer {tenant}", "Content-Type": content_type, "Accept": "application/json"}
    with contextlib.closing(http.client.HTTPConnection(address, timeout=120)) as connection:
        # The server closes the connection when it refuses a large body.
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):
            connection.request(method, path, body, headers)
        response = connection.getresponse()
        return response.status, response.read()


class Workload:
    """Writes for one tenant. `accepted` holds the routes, as in routes.tsv, that have succeeded."""

    def __init__(self, server, tenant, seed, key):
        self.server, self.tenant, self.key = server, tenant, key
        self.random = random.Random(f"{seed} {tenant}")
        self.accepted, self.directories, self.leases = set(), set(), False

    def run(self, rounds):
        steps = [self.instance, self.policy, self.definition, self.drain, self.consul_service, self.consul_node]
        steps += [self.consul_keys, self.etcd_v2, self.etcd_v3, self.records, self.other_api]
        for _ in range(rounds):
            for step in steps + ([self.eureka, self.session, self.etcd_lease] if self.leases else []):
                step()
        self.remove_implicit_directories(json.loads(self.write("GET /v2/keys/", query={"recursive": "true"}))["node"])

    def remove_implicit_directories(self, parent):
        """Once it is empty, such a directory lasts only until the server restarts."""
        for node in parent.get("nodes", []):
            self.remove_implicit_directories(node)
            if node.get("dir") and node["key"] not in self.directories:
                self.write("DELETE /v2/{path...}", f"keys{node['key']}", query={"dir": "true"})

    # Values

    def pick(self, *choices):
        return self.random.choice(choices)

    def sometimes(self):
        return self.random.random() < 0.4

    def text(self, limit):
        """Returns a short plain text, or one of about `limit` bytes."""
        if self.random.random() < 0.3:
            return f"n{self.random.randrange(4)}"
        size = self.pick(limit, limit, limit, limit + 1, self.random.randint(1, limit))
        return "".join(self.random.choices(self.pick(*ALPHABETS), k=size)).encode()[:size].decode(errors="ignore")

    def host(self):
        return self.pick("10.0.0.1", "10.0.0.2", "2001:DB8::1", "::ffff:10.0.0.1", "Host.example.", self.text(100))

    def value(self):
        service = {
            "host": self.host(),
            "port": 80,
            "service": "web",
            "id": f"key-{self.text(20)}",
            "tags": [self.text(9)],
        }
        return self.pick(
            b"",
            self.random.randbytes(50),
            self.text(KIB).encode(),
            b'{"host":"10.0.0.3"}',
            json.dumps(service).encode(),
        )

    def with_raw_json(self, document):
        """Encodes a document, with JSON that Python cannot write in place of the string RAW."""
        raw = self.pick(*RAW_JSON, json.dumps(self.text(1022), ensure_ascii=False).encode())
        return json.dumps(document, ensure_ascii=False).encode().replace(b'"RAW"', raw)

    def write(self, route, *parameters, body=None, query=None, **options):
        """Sends a request to a route such as `PUT /a/{b}`. Returns the response body, or None if it is refused."""
        method, pattern = route.split()
        values = iter(parameters)
        path = "/".join(
            quote(next(values), safe="/" if "..." in name else "") if "{" in name else name
            for name in pattern.split("/")
        )
        path += f"?{urlencode(query)}" if query else ""
        address = self.server.etcd if path.startswith("/v3/") else self.server.http
        status, response = send(address, method, path, body, self.tenant, **options)
        if status >= 300:
            return None
        self.accepted.add(route)
        return response or b"{}"

    def sometimes_write(self, *arguments, **options):
        if self.sometimes():
            self.write(*arguments, **options)

    # The HTTP API

    def instance(self):
        name = self.text(self.pick(30, 255))
        probe = {"type": "tcp", "host": "127.0.0.1", "port": dnsraw.hostport(self.server.http)[1], "interval": "2s"}
        body = {
            "service_name": self.text(64),
            "endpoint": {"type": self.pick("tcp", "user"), "value": self.pick(f"{self.host()}:80", self.text(128))},
            "status": self.pick("UP", "starting", "OUT_OF_SERVICE"),
            "tags": self.pick([], [self.text(40)], [self.text(40) for _ in range(64)], [self.text(60 * KIB)]),
            "metadata": "RAW",
            "text": self.text(KIB),
            "priority": self.pick(0, 65535),
            "weight": self.pick(0, 65535),
            "ttl_answer": self.pick(0, 2**31 - 1),
            "lease": 2**32 - 1 if self.leases else "never",
            "checks": self.pick([], [probe], [{"type": "ttl", "id": f"c{n}", "ttl": "1h"} for n in range(16)]),
        }
        if not self.write("POST /api/v1/instances", body=self.with_raw_json({**body, "instance_id": name})):
            return
        route = "/api/v1/instances/{id}"
        self.sometimes_write(f"PUT {route}", name, body=self.with_raw_json({**body, "text": self.text(KIB)}))
        self.write(f"PATCH {route}", name, body={"weight" if len(name) % 2 else "priority": 0})
        self.write(f"PUT {route}/checks/{{check}}", name, "c0", body={"state": "warning", "output": self.text(KIB)})
        self.sometimes_write(f"PUT {route}/drain", name, body={"reason": self.text(KIB)})
        if self.random.random() < 0.2:
            self.write(f"DELETE {route}", name)

    def policy(self):
        name = self.text(128)
        body = self.pick({}, {"fail_open": 100, "failover": True, "weighted": True, "max_answers": 1000})
        self.write("PUT /api/v1/policies/{service}", name, body=body)
        self.sometimes_write("DELETE /api/v1/policies/{service}", name)

    def definition(self):
        name = self.text(64)
        body = self.pick(b"", b"\xef\xbb\xbf", b" \r\n") + self.with_raw_json(
            {"instance": "RAW", "text": self.text(99)}
        )
        self.write("PUT /api/v1/definitions/{service}", name, body=body)
        self.sometimes_write("DELETE /api/v1/definitions/{service}", name)

    def drain(self):
        for route, name in (("instances/{id}", self.text(255)), ("hosts/{address}", self.host())):
            if route.startswith("instances"):
                body = {"service_name": "drained", "endpoint": {"type": "tcp", "value": "10.0.0.1:1"}, "lease": "never"}
                self.write("POST /api/v1/instances", body={**body, "instance_id": name})
            self.write(f"PUT /api/v1/{route}/drain", name, body={"reason": self.text(KIB)})
            self.sometimes_write(f"DELETE /api/v1/{route}/drain", name)

    # Consul

    def consul_fields(self, name):
        return {
            "ID": name,
            "Address": self.pick("", self.host()),
            "Port": self.pick(0, 65535),
            "Tags": self.pick([], [self.text(40) for _ in range(64)], [self.text(60 * KIB)]),
            "Meta": {f"k{n}": self.text(512) for n in range(self.pick(0, 1, 64))},
            "Weights": {"Passing": self.pick(1, 65535), "Warning": self.pick(0, 65535)},
            "TaggedAddresses": {self.text(20): {"Address": self.host(), "Port": 1}},
            "EnableTagOverride": self.sometimes(),
        }

    def consul_service(self):
        name, check = self.text(self.pick(30, 150)), self.text(60)
        ttl = {"CheckID": check, "TTL": "1h", "Notes": self.text(KIB), "Status": self.pick("passing", "critical")}
        if self.leases:
            ttl["DeregisterCriticalServiceAfter"] = "1h"
        body = {
            **self.consul_fields(name),
            "Name": self.text(self.pick(30, 200)),
            "Checks": self.pick([], [ttl], [ttl]),
        }
        self.write("PUT /v1/agent/service/register", body=body)
        for word in self.random.sample(["pass", "warn", "fail"], 2):
            self.write(f"PUT /v1/agent/check/{word}/{{id...}}", check, query={"note": self.text(KIB)})
        report = {"Status": "warning", "Output": self.text(4 * KIB)}
        self.sometimes_write("PUT /v1/agent/check/update/{id...}", check, body=report)
        maintenance = {"enable": self.pick("true", "false"), "reason": self.text(KIB)}
        self.sometimes_write("PUT /v1/agent/service/maintenance/{id...}", name, query=maintenance)
        self.sometimes_write("PUT /v1/agent/maintenance", query=maintenance)
        added = {"ID": self.text(60), "Name": self.text(60), "TTL": "1h", "ServiceID": self.pick("", name)}
        self.sometimes_write("PUT /v1/agent/check/register", body=added)
        self.sometimes_write("PUT /v1/agent/check/deregister/{id...}", check)
        if self.random.random() < 0.2:
            self.write("PUT /v1/agent/service/deregister/{id...}", name)

    def consul_node(self):
        node, name = self.text(self.pick(20, 150)), self.text(30)
        checks = [
            {
                "CheckID": self.text(30),
                "ServiceID": self.pick("", name),
                "Status": self.pick("passing", "warning", "critical"),
                "Output": self.text(4 * KIB),
                "Definition": {"ScriptArgs": [self.text(30)], "Interval": "1500ms", "TTL": "1s"},
            }
            for _ in range(self.pick(0, 1, 8))
        ]
        body = {"Node": node, "Address": self.host(), "NodeMeta": {self.text(128): self.text(512)}, "Checks": checks}
        self.write("PUT /v1/catalog/register", body={**body, "Service": {**self.consul_fields(name), "Service": name}})
        target = self.pick({}, {"ServiceID": name}, {"CheckID": "n0"})
        self.sometimes_write("PUT /v1/catalog/deregister", body={"Node": node, **target})

    def consul_keys(self):
        key, flags = self.text(501), self.pick(0, 2**64 - 1)
        self.write("PUT /v1/kv/{key...}", key, body=self.value(), query={"flags": flags})
        operation = {"Verb": "set", "Key": self.text(501), "Value": encode(self.value()), "Flags": flags}
        self.write("PUT /v1/txn", body=[{"KV": operation}])
        self.sometimes_write("DELETE /v1/kv/{key...}", key)

    def session(self):
        body = {"Name": self.text(KIB), "TTL": self.pick("", "24h"), "Behavior": self.pick("release", "delete")}
        if response := self.write("PUT /v1/session/create", body={**body, "NodeChecks": []}):
            session = json.loads(response)["ID"]
            self.write("PUT /v1/kv/{key...}", self.text(100), body=self.value(), query={"acquire": session})
            self.sometimes_write("PUT /v1/session/destroy/{id...}", session)

    def destroy_sessions(self):
        for session in json.loads(self.write("GET /v1/session/list")):
            self.write("PUT /v1/session/destroy/{id...}", session["ID"])

    # Eureka

    def eureka(self):
        app, name = self.text(64), self.text(100)
        instance = {
            "instanceId": name,
            "app": app,
            "hostName": self.host(),
            "ipAddr": self.host(),
            "vipAddress": self.text(100),
            "status": self.pick("UP", "DOWN", "UNKNOWN", "OUT_OF_SERVICE"),
            "port": {"$": self.pick(0, 65535), "@enabled": "true"},
            "dataCenterInfo": {"name": "MyOwn"},
            "leaseInfo": {"durationInSecs": 2**31 - 1},
            "metadata": {"a": self.text(self.pick(100, 10 * KIB, 60 * KIB))},
        }
        route = "/eureka/apps/{app}"
        self.write(f"POST {route}", app, body={"instance": instance})
        self.sometimes_write(f"PUT {route}/{{id}}/metadata", app, name, query={self.text(20): self.text(KIB)})
        self.write(f"PUT {route}/{{id}}/status", app, name, query={"value": self.pick("UP", "OUT_OF_SERVICE")})
        self.sometimes_write(f"DELETE {route}/{{id}}/status", app, name)
        self.sometimes_write(f"DELETE {route}/{{id}}", app, name)

    # etcd

    def path(self):
        prefix = self.pick("/", "/a/", "/_hidden/", "/skydns/local/skydns/", "/skydns/local/skydns/n0/", "/consul/kv/")
        return prefix + self.text(512 - len(prefix))

    def etcd_v2(self):
        form = self.pick({"value": self.value()}, {"value": self.value()}, {"dir": "true"})
        body = urlencode({**form, "ttl": 10**9} if self.leases else form).encode()
        path, options = "keys" + self.path(), {"content_type": "application/x-www-form-urlencoded"}
        response = self.write(f"{self.pick('PUT', 'PUT', 'POST')} /v2/{{path...}}", path, body=body, **options)
        if response and "dir" in form:
            self.directories.add(json.loads(response)["node"]["key"])
        if self.random.random() < 0.2:
            self.write("DELETE /v2/{path...}", path, query={"dir": "true"})

    def etcd_put(self):
        key = self.pick(self.path(), self.path(), self.random.randbytes(512), self.text(512), "/consul/kv/", "/")
        return {"key": encode(key), "value": encode(self.value())}

    def etcd_v3(self):
        put = self.etcd_put()
        self.write("POST /v3/kv/put", body=put)
        self.write("POST /v3/kv/txn", body={"success": [{"requestPut": self.etcd_put()}]})
        self.sometimes_write("POST /v3/kv/deleterange", body={"key": put["key"]})

    def etcd_lease(self):
        lease = str(self.pick(2**63 - 1, -1, self.random.getrandbits(62)))
        self.write("POST /v3/lease/grant", body={"ID": lease, "TTL": self.pick(3600, 9 * 10**9)})
        self.write("POST /v3/kv/put", body={**self.etcd_put(), "lease": lease})
        self.sometimes_write("POST /v3/lease/revoke", body={"ID": lease})

    def other_api(self):
        """Changes an instance through the APIs that did not register it."""
        path = "/api/v1/instances?status=ALL&fields=service_name,key,source"
        listed = json.loads(send(self.server.http, "GET", path, tenant=self.tenant)[1])["instances"]
        if not listed:
            return
        instance = self.random.choice(listed)
        name, app, key = instance["id"], instance["service_name"], instance["key"]
        body = {"service_name": app, "endpoint": {"type": "tcp", "value": "10.0.0.4:80"}, "lease": "never"}
        body["checks"] = self.pick([], [{"type": "ttl", "ttl": "1h"}])
        if not name.startswith("key-"):
            self.sometimes_write("PUT /api/v1/instances/{id}", name, body=body)
        self.sometimes_write("PUT /api/v1/instances/{id}/drain", name)
        # Like a write through the Consul API, a copy drops the Eureka fields of a Consul service.
        if instance.get("source") != "consul":
            self.sometimes_write("PUT /eureka/apps/{app}/{id}/status", app, name, query={"value": "DOWN"})
            self.sometimes_write("PUT /eureka/apps/{app}/{id}/metadata", app, name, query={"a": self.text(8 * KIB)})
        for pair in json.loads(self.write("POST /v3/kv/range", body={"key": encode(key)}) or "{}").get("kvs", []):
            self.sometimes_write("POST /v3/kv/put", body={"key": pair["key"], "value": pair.get("value", "")})
        self.sometimes_write("POST /v3/kv/put", body={"key": encode(f"{key}/below"), "value": encode(self.value())})
        if self.leases:
            self.sometimes_write("PUT /v2/{path...}", f"keys{key}", query={"refresh": "true", "ttl": 600})

    def largest_instances(self):
        """Finds the largest instance that each API accepts. Returns their sizes."""
        check = {"ttl": "1h", "type": "ttl"}
        native = {"service_name": "big", "endpoint": {"type": "tcp", "value": "a:1"}, "lease": "never"}
        consul = {"Name": "big", "Check": {"TTL": "1h", "Status": "critical", "Notes": "notes"}}
        catalog = {"Node": "big", "Address": "10.0.0.1", "Check": {"Name": "c", "Output": "output"}}
        writes = [
            ("POST /api/v1/instances", lambda tags: {**native, "checks": [check], "tags": tags}),
            ("PUT /v1/agent/service/register", lambda tags: {**consul, "Tags": tags}),
            ("PUT /v1/catalog/register", lambda tags: {**catalog, "Service": {"Service": "big", "Tags": tags}}),
        ]
        return [
            bisect.bisect(range(64 * KIB), False, key=lambda size: not self.write(route, body=body(["<" * size])))  # noqa: B023
            for route, body in writes
        ]

    # Dynamic updates

    def records(self):
        label = self.pick(b"n0", b"N1", b"a b.c", self.random.randbytes(63))
        origin = dns.name.from_text(f"dynamic.{DOMAIN}")
        name = dns.name.Name([label] * self.pick(1, 3)).concatenate(origin)
        texts = b"".join(b"\xff" + self.random.randbytes(255) for _ in range(self.pick(1, 234)))
        record_type, data = self.pick(
            ("A", self.random.randbytes(4)),
            ("AAAA", self.random.randbytes(16)),
            ("TXT", self.pick(b"\0", texts)),
            ("DHCID", self.random.randbytes(35)),
            ("SRV", self.random.randbytes(6) + name.to_wire()),
            (self.pick("CNAME", "PTR"), dns.name.Name([self.random.randbytes(63), b""]).to_wire()),
        )
        update = dns.update.UpdateMessage(DOMAIN, keyring=self.key)
        update.add(name, self.pick(0, 2**31 - 1), dns.rdata.from_wire("IN", record_type, data, 0, len(data)))
        host, port = dnsraw.hostport(self.server.dns)
        if dns.query.tcp(update, host, 60, port).rcode() == 0:
            self.accepted.add("DNS UPDATE")

    def largest_values(self):
        """Writes the largest values, made of the bytes that JSON escapes most. Returns how many were accepted."""
        results = [
            self.write("PUT /v1/kv/{key...}", "zeros", body=bytes(512 * KIB)),
            self.write("PUT /api/v1/definitions/{service}", "large", body=b'{ "a":"%s"}' % (b"<" * (MIB - 9))),
        ]
        for name, byte in (("quotes", b'"'), ("deletes", b"\x7f")):
            put = {"key": encode(f"/{name}"), "value": encode(byte * (9 * MIB // 8 - KIB))}
            results.append(self.write("POST /v3/kv/put", body=put))
        return sum(result is not None for result in results)
