"""What `regdns registrator` writes of containers into a Consul, an etcd, a SkyDNS and a regdns, all of which regdns is.

The containers and what is expected are those of cases.json, which Registrator registered at a Consul.
"""
import base64
import itertools
import json
import os
import signal
import subprocess
import urllib.error
import urllib.request

import playing
from fake_engine import FakeEngine
from following import line, until
from wellness import Service

ADDRESS = "192.168.1.102"


class Registry:
    """A regdns with the ports of a Consul, an etcd and a SkyDNS."""

    def __init__(self, binary, http="127.0.0.1:0"):
        self.binary = binary
        self.process = subprocess.Popen(
            [binary, "serve", "--node", "here", "--dns", "127.0.0.1:0", "--http", http, "--etcd", "127.0.0.1:0",
             "--forward", "off"],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        ready = next((one for one in self.process.stdout if one.startswith("regdns ready ")), "")
        self.fields = dict(word.split("=", 1) for word in ready.split() if "=" in word)

    def get(self, path, port="http"):
        with urllib.request.urlopen(f"http://{self.fields[port]}{path}", timeout=10) as reply:
            return json.load(reply)

    def put(self, path, body):
        request = urllib.request.Request(
            f"http://{self.fields['http']}{path}", method="PUT", data=json.dumps(body).encode() if body else b"")
        urllib.request.urlopen(request, timeout=10).close()

    def keys(self, folder):
        """The values in a folder of etcd's v2 API, by the rest of their keys."""
        try:
            open_nodes = [self.get(f"/v2/keys/{folder}?recursive=true", "etcd")["node"]]
        except urllib.error.HTTPError:
            return {}
        found = {}
        while open_nodes:
            node = open_nodes.pop()
            open_nodes += node.get("nodes", [])
            if not node.get("dir"):
                found[node["key"].removeprefix(f"/{folder}/")] = node["value"]
        return found

    def address(self, name):
        return subprocess.run(
            [self.binary, "lookup", "--dns", self.fields["dns"], name], capture_output=True, text=True, timeout=20,
            check=False).stdout.strip()

    def stop(self, how=signal.SIGTERM):
        self.process.send_signal(how)
        return self.process.wait(20)


class Kind:
    """One of the registries that it writes to."""

    def __init__(self, name, port, path, content, expected):
        self.name, self.port, self.path, self.content, self.expected = name, port, path, content, expected

    def uri(self, registry):
        return f"{self.name}://{registry.fields[self.port]}{self.path}"


def consul(registry):
    return {
        one["ID"]: line(one["ID"], one["Service"], f"{one['Address']}:{one['Port']}", one["Tags"], one["Meta"])
        for one in registry.get("/v1/agent/services").values()}


def values(registry):
    try:
        found = registry.get("/v1/kv/a/b/?recurse")
    except urllib.error.HTTPError:
        return {}
    return {one["Key"].removeprefix("a/b/"): base64.b64decode(one["Value"]).decode() for one in found}


def native(registry):
    return {
        one["id"]: line(one["id"], one["service_name"], one["endpoint"]["value"], one.get("tags") or [],
                        one.get("metadata") or {})
        for one in registry.get("/api/v1/instances?status=ALL")["instances"]}


def skydns(registry):
    return {
        key: "{host}:{port}".format(**json.loads(value))
        for key, value in registry.keys("skydns/local/skydns/docker").items()}


def by_id(item):
    return item["ID"], playing.described(item)


def by_key(item):
    return f"{item['Name']}/{item['ID']}", f"{item['IP']}:{item['Port']}"


CONSUL = Kind("consul", "http", "", consul, by_id)
KINDS = [
    CONSUL,
    Kind("consulkv", "http", "/a/b", values, by_key),
    Kind("etcd", "etcd", "/services/all", lambda one: one.keys("services/all"), by_key),
    Kind("skydns2", "etcd", "/docker.skydns.local", skydns, by_key),
]
REGDNS = Kind("regdns", "http", "", native, by_id)


def start(binary, folder, engine, uri, *flags, host="testhost", address=ADDRESS):
    """Registrator, as its users type it. `address`: what the name of the host means; None: what it means here."""
    facts = {"DOCKER_HOST": f"unix://{engine.place}", "REGDNS_CATALOG_DOCKER_HOSTNAME": host}
    if address:
        facts["REGDNS_CATALOG_DOCKER_HOST_ADDRESS"] = address
    with open(f"{folder}/regdns.log", "ab") as log:
        return subprocess.Popen(
            [binary, "registrator", *flags, uri], env={**os.environ, **facts}, stdin=subprocess.DEVNULL, stderr=log)


def stop(processes):
    for one in processes:
        one.terminate()
    return [one.wait(20) for one in processes]


class Round:
    """An engine, and who writes from it to registries."""

    def __init__(self, options, folder, name, flags, places, **facts):
        """`places`: kinds of registries, each with the server that is one."""
        self.engine, self.places = FakeEngine(f"{folder}/{name}.sock"), places
        self.engine.start()
        self.begin = lambda: [
            start(options.regdns, folder, self.engine, kind.uri(registry), *flags, **facts)
            for kind, registry in places]
        self.processes = []

    def settle(self):
        name = playing.mark(self.engine)
        for kind, registry in self.places:
            until(lambda: any(key.endswith(name) for key in kind.content(registry)), True, 30)

    def compare(self, check, case, left=()):
        """`left`: what others have registered, by id."""
        for kind, registry in self.places:
            wanted = dict(left)
            # Of several with one key the first one counts.
            # Like Consul, the Consul API rejects the unspecified address.
            wanted.update(kind.expected(item) for item in reversed(playing.outcome(case))
                          if kind is not CONSUL or item["IP"] != "0.0.0.0")

            def content():
                return {key: one for key, one in kind.content(registry).items() if "mark-" not in key}

            got = until(content, wanted)
            check(f"{kind.name}: {case['name']}", got == wanted, f"\n  got      {got}\n  expected {wanted}")

    def stop(self, check):
        """Leaves the registries as they were."""
        for one in list(self.engine.containers):
            self.engine.drop(one)
            self.engine.say("destroy", one)
        for kind, registry in self.places:
            until(lambda: [one for one in kind.content(registry) if "mark-" in one], [])
        check("registrator stops", stop(self.processes) == [0] * len(self.places))
        check("the engine was asked as it should be", not self.engine.violations, self.engine.violations)
        self.engine.stop()


def play_cases(options, folder, check, places):
    def kind(case):
        return "existing_agent_services" in case, case["args"], case.get("hostname", "testhost")

    cases = [one for one in playing.cases(options.only) if one["rule"] != "check"]
    for place, ((has_more, flags, host), group) in enumerate(itertools.groupby(sorted(cases, key=kind), key=kind)):
        group = list(group)
        # What flags mean has nothing to do with the registry, so that one is enough for them.
        now = Round(options, folder, f"round{place}", flags, places[:1] if flags or has_more else places, host=host,
                    address=ADDRESS if host == "testhost" else None)
        left = {}
        if has_more:
            # They are there when it starts, and so are the containers: what it removes it does at once.
            playing.put(now.engine, group[0])
            for one in group[0]["existing_agent_services"]:
                places[0][1].put("/v1/agent/service/register", playing.consul_registration(one))
            left = {key: one for key, one in consul(places[0][1]).items()
                    if key not in group[0].get("expect_deregistered", [])}
        now.processes = now.begin()
        now.settle()
        for case in group:
            playing.play(now.engine, case, now.settle)
            now.compare(check, case, left)
        now.stop(check)
        for one in consul(places[0][1]):
            places[0][1].put(f"/v1/agent/service/deregister/{one}", None)


def play_checks(options, folder, check, places):
    """Checks are registered with the Consul API, which runs them."""
    cases = [one for one in playing.cases(options.only) if one["rule"] == "check"]
    if not cases:
        return
    service = Service()
    now = Round(options, folder, "checked", [], places, address="127.0.0.1")
    now.processes = now.begin()
    # The service supports neither TLS nor gRPC and sends no heartbeats. Script checks are not registered.
    states = {
        "check http": "passing", "check http default interval": "passing", "check https": "critical",
        "check grpc": "critical", "check tcp": "passing", "check ttl": "critical",
        "check initial status and reaping": "passing"}
    for case in [playing.here(one, service.port) for one in cases]:
        playing.play(now.engine, case, now.settle)
        now.compare(check, case)

        def found():
            checks = places[0][1].get("/v1/agent/checks").values()
            return [one["Status"] for one in checks if one["ServiceID"] == case["expect"][0]["ID"]]

        wanted = [states[case["name"]]] if case["name"] in states else []
        got = until(found, wanted, 20)
        check(f"{case['name']} is run by Consul", got == wanted, got)
    now.stop(check)
    service.stop()


def play_absence(options, folder, check):
    """A registry that is not there yet, goes, and comes back with nothing."""
    engine = FakeEngine(f"{folder}/absence.sock")
    engine.put("a1", {
        "Name": "/web", "Config": {"Image": "web"}, "HostConfig": {"NetworkMode": "default"},
        "NetworkSettings": {"Ports": {"80/tcp": [{"HostIp": "0.0.0.0", "HostPort": "8000"}]}}})
    engine.start()
    first = Registry(options.regdns)
    port = first.fields["http"]
    first.stop()
    once = start(options.regdns, folder, engine, f"consul://{port}", "-retry-attempts", "1", "-retry-interval", "10")
    check("who may try again once gives up", once.wait(20) == 3)
    process = start(options.regdns, folder, engine, f"consul://{port}", "-retry-interval", "50")
    for what in ("that comes late", "that has lost everything"):
        registry = Registry(options.regdns, port)
        got = until(lambda: registry.address("web.skydns.local"), ADDRESS, 40)
        check(f"a registry {what} is told", got == ADDRESS, got)
        registry.stop(signal.SIGKILL)
        # It notices that when it has something to say.
        engine.put("b2", {**engine.containers["a1"], "Name": "/mail", "Config": {"Image": "mail"}})
        engine.say("start", "b2")
    check("registrator stops", stop([process]) == [0])
    engine.stop()


def play(options, folder, check):
    # A regdns shows what is written into it by any port, and so the last kind has its own.
    registry, other = Registry(options.regdns), Registry(options.regdns)
    places = [(kind, registry) for kind in KINDS] + [(REGDNS, other)]
    play_cases(options, folder, check, places)
    play_checks(options, folder, check, places)
    check("the registries stop", [registry.stop(), other.stop()] == [0, 0])
    if not options.only:
        play_absence(options, folder, check)
