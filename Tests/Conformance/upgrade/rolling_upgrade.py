#!/usr/bin/env python3
"""Upgrades a three-node cluster from $REGDNS_OLD to $REGDNS under load, and compares the nodes after each step."""

import json
import os
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[2] / "Released"))
import kit  # noqa: E402
from workload import APIS, LEASE_SECONDS, Instance, Workload  # noqa: E402

NODES = ("n1", "n2", "n3")
DOWNTIME_SECONDS = 2
CONVERGENCE_TIMEOUT_SECONDS = 20
TIME_LIMIT_SECONDS = 400

# What one node returns, by listing or DNS query.
Snapshot = dict[str, Any]


def start_node(binary: str, name: str, folder: Path, peers: list[str], gossip: str = "127.0.0.1:0") -> kit.Server:
    flags = ["--node", name, "--data-dir", str(folder / name), "--gossip", gossip, "--lease-min", "1s"]
    for peer in peers:
        flags += ["--join", peer]
    server = kit.Program(binary, "serve", *flags).wait_ready()
    if not kit.until(lambda: kit.http_call(server.http, "GET", "/readyz")[0] == 200, 30):
        raise RuntimeError(f"{name} is not ready: {server.errors()[-1000:]}")
    return server


def get(address: str, path: str) -> Any:
    status, _, body = kit.http_call(address, "GET", path, headers={"Accept": "application/json"})
    if status != 200:
        raise RuntimeError(f"GET {path} returned {status}: {body[:200]!r}")
    return json.loads(body)


def listings(server: kit.Server) -> Snapshot:
    """Each API's listing by instance ID, without the fields that change with every heartbeat."""
    fields = "service_name,endpoint,status,tags,ttl,source"
    instances = get(server.http, f"/api/v1/instances?status=ALL&fields={fields}")["instances"]
    eureka = get(server.http, "/eureka/apps/EUREKA")["application"]["instance"]
    # Earlier releases list neither the nodes as instances of this service nor a passing serfHealth check.
    consul = [row for row in get(server.http, "/v1/health/service/consul") if row["Service"]["ID"] != "consul"]
    etcd = get(server.etcd, "/v2/keys/skydns/local/skydns/etcd")["node"]["nodes"]
    return {
        "all instances": {row["id"]: row for row in instances},
        "http": {row["id"]: row["endpoint"] for row in get(server.http, "/api/v1/services/http")["instances"]},
        "eureka": {row["instanceId"]: [row["ipAddr"], row["port"], row["status"]] for row in eureka},
        "consul": {
            row["Service"]["ID"]: [
                row["Node"]["Node"],
                row["Service"]["Address"],
                row["Service"]["Port"],
                sorted((check["CheckID"], check["Status"]) for check in row["Checks"] if check["ServiceID"]),
            ]
            for row in consul
        },
        "etcd": {row["key"].rsplit("/", 1)[1]: row["value"] for row in etcd},
    }


def dns_name(instance: Instance) -> str:
    prefix = {"eureka": "eureka-", "consul": f"{instance.node}-"}.get(instance.api, "")
    return f"{prefix}{instance.id}.{instance.api}.skydns.local"


def resolve(server: kit.Server, name: str, record_type: str) -> list[str]:
    """The sorted answers, or the response code. TTLs count down, and SRV weights differ between releases."""
    response = kit.answer(kit.ask(server.dns, name, record_type, tcp=record_type == "SRV"))
    answers = [row[3].split() for row in response["answer"]]
    return sorted(" ".join(words[:1] + words[2:]) for words in answers) or [response["rcode"]]


def expected_addresses(workload: Workload) -> dict[str, list[str]]:
    expected = {dns_name(instance): ["NXDOMAIN"] for instance in workload.removed}
    for api, instances in workload.live.items():
        expected[f"{api}.skydns.local"] = sorted(instance.address for instance in instances)
        expected |= {dns_name(instance): [instance.address] for instance in instances}
    return expected


def differences(workload: Workload) -> list[str]:
    """Compares every node with the acknowledged writes and with the first node."""
    found: list[str] = []
    addresses = expected_addresses(workload)
    snapshots: dict[str, Snapshot] = {}
    for node, server in sorted(workload.servers.items()):
        snapshot = snapshots[node] = listings(server)
        snapshot["SRV"] = {api: resolve(server, f"{api}.skydns.local", "SRV") for api in APIS}
        for api, instances in workload.live.items():
            if wrong := snapshot[api].keys() ^ {instance.id for instance in instances}:
                found.append(f"{node}: missing or unexpected in the {api} listing: {sorted(wrong)}")
        for name, expected in addresses.items():
            if (actual := resolve(server, name, "A")) != expected:
                found.append(f"{node}: {name} resolves to {actual}, expected {expected}")
        for title, rows in snapshot.items():
            reference = snapshots[NODES[0]][title]
            found += [
                f"{title}, {key}: {NODES[0]} has {reference.get(key)}, {node} has {rows.get(key)}"
                for key in sorted(rows.keys() | reference.keys())
                if rows.get(key) != reference.get(key)
            ]
    return found


def check_step(title: str, workload: Workload) -> bool:
    """Writes for longer than a lease, so that lost heartbeats show, then waits for the nodes to agree."""
    time.sleep(LEASE_SECONDS + 2)
    with workload.lock:
        workload.heartbeats_only = True
    started = time.monotonic()
    while (problems := differences(workload)) and time.monotonic() < started + CONVERGENCE_TIMEOUT_SECONDS:
        time.sleep(0.2)
    with workload.lock:
        problems += workload.errors
        workload.errors = []
        if not workload.is_alive():
            problems.append("the workload has stopped")
        live = sum(map(len, workload.live.values()))
        summary = f"{live} live and {len(workload.removed)} removed instances, {time.monotonic() - started:.1f} s"
        workload.heartbeats_only = False
    print(f"{'FAIL' if problems else 'ok  '} {title}: {summary}", *problems[:10], sep="\n     ", flush=True)
    return not problems


def replace_node(name: str, binary: str, folder: Path, workload: Workload) -> None:
    with workload.lock:
        workload.abandon_instances(name)
        old = workload.servers.pop(name)
    if status := old.stop():
        raise RuntimeError(f"{name} exited with status {status}: {old.errors()[-1000:]}")
    time.sleep(DOWNTIME_SECONDS)
    new = start_node(binary, name, folder, [peer.gossip for peer in workload.servers.values()], old.gossip)
    with workload.lock:
        workload.servers[name] = new


def upgrade(old_binary: str, new_binary: str, folder: Path) -> list[bool]:
    servers: dict[str, kit.Server] = {}
    for name in NODES:
        servers[name] = start_node(old_binary, name, folder, [peer.gossip for peer in servers.values()])
    workload = Workload(servers, seed=int(os.environ.get("REGDNS_SEED", "1")))
    workload.start()
    try:
        results = [check_step("before the upgrade", workload)]
        for name in NODES:
            replace_node(name, new_binary, folder, workload)
            results.append(check_step(f"{name} upgraded", workload))
    finally:
        workload.stopped.set()
        workload.join()
    print(", ".join(f"{count} {kind}" for kind, count in workload.counts.items()))
    return results


def main() -> int:
    old_binary, new_binary = os.environ.get("REGDNS_OLD"), os.environ.get("REGDNS")
    if not old_binary or not new_binary:
        print("Set REGDNS_OLD to the binary to upgrade from, and REGDNS to the new one.", file=sys.stderr)
        return 2
    kit.guard(TIME_LIMIT_SECONDS)
    with tempfile.TemporaryDirectory(prefix="regdns-upgrade-") as folder:
        try:
            results = upgrade(old_binary, new_binary, Path(folder))
        finally:
            kit.stop_all()
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
