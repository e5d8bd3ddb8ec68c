"""Servers whose content is copied with the CLI, and what their APIs show."""

import base64
import json
import os
import subprocess

import dns.tsig
from servers import DOMAIN, ServerTest, wait_for
from workload import encode, part, send

SECRET = encode("k" * 32)
KEY = dns.tsig.Key("k", SECRET)
NAME_FIELDS = ("id", "key", "Key", "Node", "CheckID", "instanceId")
# Revisions, times and running leases, which every server has of its own.
LOCAL_FIELDS = {
    *("CreateIndex", "ModifyIndex", "createdIndex", "modifiedIndex", "create_revision", "mod_revision", "version"),
    *("header", "revision", "expiration", "last_heartbeat", "registered_at", "expires_in", "leaseInfo"),
    *("lastUpdatedTimestamp", "lastDirtyTimestamp", "versions__delta"),
}
# When a result began, and the server that received the registration together with its first result. An instance has a
# copy of the output of its node's checks, which is as old as their last change of state.
LOCAL_HEALTH_FIELDS = {"since", "pending", "node", "output"}


def flatten(value, path):
    """Yields the path and value of each leaf."""
    if isinstance(value, dict):
        for name, field in value.items():
            if name not in LOCAL_FIELDS and not (".health" in path and name in LOCAL_HEALTH_FIELDS):
                yield from flatten(field, f"{path}.{name}")
    elif isinstance(value, list) and path.count("[") < 20:
        for index, item in enumerate(value):
            name = [item[field] for field in NAME_FIELDS if field in item] if isinstance(item, dict) else None
            yield from flatten(item, f"{path}[{name or index}]")
    elif isinstance(value, str) and path.startswith((".v2", ".v3")) and '"origin":' in value:
        # The store's encoding of an instance. Its health is compared where the other APIs show it.
        stored = json.loads(value)
        for name in ("_regdns", "Agent"):
            stored.get("extra", {}).pop(name, None)
        yield from flatten(stored, path)
    elif path.endswith(".health.reason"):
        # The reason repeats the field "pending".
        yield path, value.replace(" has not passed yet", " is critical")
    elif not (path.startswith(".v2") and path.endswith(".ttl")):
        yield path, value


def content(server, tenant):
    """Returns what the read routes of all APIs show to a tenant. None of them uses the code of backups or exports."""

    def get(path):
        status, body = send(server.http, "GET", path, tenant=tenant)
        if status not in (200, 404):
            raise AssertionError(f"GET {path} returned {status}: {body}")
        return body

    def instances():
        return json.loads(get("/api/v1/instances?status=ALL"))["instances"] or []

    def results():
        return [(each["id"], check) for each in instances() for check in each.get("health", {}).get("checks", [])]

    # The results of native checks are not copied, so give each server the same ones.
    for name in {name for name, check in results() if check["id"] == "c0"}:
        send(server.http, "PUT", f"/api/v1/instances/{part(name)}/checks/c0", {"state": "passing"}, tenant)
    wait_for(lambda: all(check["state"] == "passing" for _, check in results() if check["id"] == "tcp"), "probes pass")

    found = {"instances": instances()}
    for name in json.loads(get("/api/v1/definitions"))["definitions"]:
        found[f"definition {name}"] = get(f"/api/v1/definitions/{part(name)}")
    for path in ("policies", "drains", "records"):
        found[path] = json.loads(get(f"/api/v1/{path}"))
    for path in ("catalog/nodes", "agent/services", "health/state/any", "kv/?recurse", "session/list"):
        found[path] = json.loads(get(f"/v1/{path}") or "[]")
    found["eureka"] = json.loads(get("/eureka/apps"))
    found["v2"] = json.loads(get("/v2/keys/?recursive=true&sorted=true"))
    everything = {"key": encode("\0"), "range_end": encode("\0")}
    for pair in json.loads(send(server.etcd, "POST", "/v3/kv/range", everything, tenant)[1]).get("kvs", []):
        found[f"v3 {base64.b64decode(pair['key'])}"] = base64.b64decode(pair.get("value", "")).decode(
            errors="surrogateescape"
        )
    return dict(flatten(found, ""))


class CopyTest(ServerTest):
    def setUp(self):
        self.folder = self.directory()
        (self.folder / "operator").write_text("o" * 48)
        (self.folder / "k.key").write_text(f'key "k" {{ algorithm hmac-sha256; secret "{SECRET}"; }};\n')

    def node(self, *flags):
        """Starts a server for which a token is the name of a tenant."""
        access = ["--auth", "trusted", "--operator-token-file", self.folder / "operator"]
        updates = ["--tsig-key-file", self.folder / "k.key", "--update-policy", f"k={DOMAIN}"]
        return self.server(*access, *updates, "--etcd", "127.0.0.1:0", *flags, node="n")

    def cli(self, server, *arguments, status=0):
        """Runs a command as the operator, in the test's folder, and returns all its output."""
        command = [os.environ["REGDNS"], *arguments, "--server", server.http, "--token-file", "operator"]
        result = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, timeout=300)
        self.assertEqual(result.returncode, status, f"{arguments}: {result.stderr[-3000:]}")
        return result.stdout + result.stderr

    def entries(self, server):
        """Returns a hash of each line of a backup, without its header and trailer."""
        self.cli(server, "backup", "compared")
        return [hash(line) for line in (self.folder / "compared").read_bytes().split(b"\n")[1:-2]]

    def assert_same(self, original, copy, tenant):
        left, right = content(original, tenant), content(copy, tenant)
        differences = [
            f"{path[:60]!a}…{path[-60:]!a}: {left.get(path)!a:.300} became {right.get(path)!a:.300}"
            for path in sorted(left.keys() | right.keys())
            if left.get(path) != right.get(path)
        ]
        if differences:
            self.fail(f"{len(differences)} differences for {tenant}:\n" + "\n".join(differences[:20]))
