"""The drills. Each is a function that performs one routine operation; README.md describes them."""

import itertools
import shutil

from api_resources import HTTP_PORT, Request, json_request
from chaos_cluster import Etcd, Redis
from drill_history import CRASH, STALL, START, STORE_OUTAGE
from drill_judge import PROPAGATION_SECONDS
from drill_machines import (
    REPLICA,
    SENTINEL,
    STORE,
    Sentinel,
    etcd_settings,
    pod_settings,
    redis_cli,
    sentinel_settings,
    server_settings,
    wildcard_settings,
)

# From the start of a killed node until it must be ready. It includes the default `--join-timeout` of 10 s.
READY_SECONDS = 15
# From the return of a store until a node must accept writes.
RECONNECT_SECONDS = 5
DRILLS = {}


def scenario(function):
    DRILLS[function.__name__.replace("_", "-")] = function
    return function


@scenario
def rolling_restart(drill):
    for node in drill.begin(server_settings):
        drill.stop(node)
        drill.sleep(3)
        drill.start(node)


@scenario
def firewalled_replacement(drill):
    *others, node = drill.begin(server_settings)
    drill.stop(node)
    node.erase_data()
    drill.firewalled.add(node)
    drill.lab.put([pair for other in others for pair in itertools.permutations((node.number, other.number))], block=1)
    with drill.alone(node):
        drill.start(node)
        drill.sleep(15)
        drill.lab.heal()
        drill.wait_until(lambda: node.send(Request("GET", "/api/v1/services"))[0] == 200, "n3 has the registry")
    drill.firewalled.clear()
    drill.end_absence(node)


@scenario
def spread_heartbeats(drill):
    nodes = drill.begin(server_settings)
    ids = [f"fleet-{number}" for number in range(1000)]
    for number, name in enumerate(ids):
        endpoint = {"type": "tcp", "value": f"10.79.{number // 250}.{number % 250}:80"}
        body = {"service_name": f"fleet{number % 50}", "instance_id": name, "endpoint": endpoint, "ttl": 120}
        drill.expect(nodes[0].send(json_request("POST", "/api/v1/instances", body))[0] == 201, f"{name} was refused")
    drill.sleep(PROPAGATION_SECONDS)
    for node in nodes[1:] * 6:
        body = node.send(json_request("POST", "/api/v1/heartbeats", {"ids": ids}))[1]
        drill.expect(b'"renewed":1000' in body, f"n{node.number} responded with {body[:100]}")
        drill.sleep(3)
    for node in nodes:
        metrics = node.send(Request("GET", "/metrics"))[1]
        drill.expect(b"\nregdns_replication_leases_adopted_total 0\n" in metrics, f"n{node.number} took leases over")


@scenario
def pod_rollout(drill):
    for node in reversed(drill.begin(pod_settings)):
        drill.stop(node)
        drill.readdress({node: 10 + node.number})
        drill.start(node)


@scenario
def killed_pod(drill, keeps_volume=True):
    node = drill.begin(pod_settings)[2]
    drill.kill(node)
    if not keeps_volume:
        node.erase_data()
    drill.readdress({node: 13})
    start_in_time(drill, node)
    drill.sleep(10)


@scenario
def killed_pod_empty(drill):
    killed_pod(drill, keeps_volume=False)


def start_in_time(drill, *nodes):
    start = drill.now()
    drill.start(*nodes)
    seconds = drill.now() - start
    drill.expect(seconds <= READY_SECONDS, f"ready after {seconds:.1f} s, but the limit is {READY_SECONDS} s")


@scenario
def failed_seed_lookup(drill):
    node = drill.begin(pod_settings)[2]
    # The nodes of a new cluster repeat their lookup after 30 s, and would find the new pod first.
    drill.sleep(20)
    drill.stop(node)
    node.erase_data()
    drill.readdress({node: 13})
    drill.clients.is_dns_down = True
    with drill.disruption(START, node):
        drill.launch(node)
        drill.wait_until(lambda: drill.clients.failed_lookups, "a seed lookup has failed")
        drill.sleep(3)
        drill.clients.is_dns_down = False
        drill.wait_until_ready(node)


@scenario
def cloned_disk(drill):
    original = drill.begin(server_settings)[0]
    clone = drill.spares[0]
    drill.log("copy the disk of n1")
    original.copy_disk()
    shutil.move(original.folder / "copy", clone.folder / "copy")
    clone.restore_disk()
    drill.sleep(12)
    drill.start(clone)


@scenario
def sentinel_failover(drill):
    master, replica = (drill.start_machine(Redis, number) for number in (STORE, REPLICA))
    for server in (master, replica):
        redis_cli(server, "config", "set", "notify-keyspace-events", "Exg$")
        redis_cli(server, "config", "set", "repl-diskless-sync-delay", "0")
    redis_cli(replica, "replicaof", master.address, str(master.port))
    drill.wait_until(lambda: "master_link_status:up" in redis_cli(replica, "info"), "the replica has synced")
    sentinel = drill.start_machine(Sentinel, SENTINEL)

    def names_replica(subcommand):
        return replica.address in redis_cli(sentinel, "sentinel", subcommand, "main")

    drill.wait_until(lambda: names_replica("replicas"), "Sentinel knows the replica")
    drill.begin(sentinel_settings)
    with drill.outage(RECONNECT_SECONDS):
        with drill.replicated():
            drill.log("kill the master")
            master.kill()
        with drill.disruption(STORE_OUTAGE):
            drill.wait_until(lambda: names_replica("get-master-addr-by-name"), "the replica is the master")


@scenario
def wrong_clock(drill):
    _, stopped, skewed = drill.begin(server_settings)
    with drill.disruption(CRASH, skewed):
        drill.log("set the clock of n3 ahead by 8 s")
        skewed.set_clock(8)
    drill.sleep(12)
    drill.stop(stopped)
    # Nodes measure skew over the last minute, which ends during the cool-down.
    drill.sleep(50)


@scenario
def autoscaling(drill):
    members = drill.begin(pod_settings)
    drill.start(*drill.spares)
    drill.redirects = {member.number: spare.number for member, spare in zip(members, drill.spares, strict=False)}
    drill.sleep(12)
    # One original node and one new node go, so both kinds hand over their leases and checks.
    drill.stop(drill.spares[1])
    drill.stop(members[0])


@scenario
def swapped_addresses(drill):
    _, second, third = drill.begin(server_settings)
    drill.kill(second, third)
    drill.readdress({second: third.number, third: second.number})
    start_in_time(drill, second, third)
    drill.sleep(10)


@scenario
def changed_address(drill):
    node = drill.begin(wildcard_settings)[2]
    with drill.replicated(), drill.disruption(CRASH, node):
        drill.readdress({node: 13})
    drill.sleep(25)
    # The node may follow its address, or leave that to a supervisor by exiting or by reporting that it is not ready.
    if not node.is_ready():
        if node.is_running:
            drill.stop(node)
        start_in_time(drill, node)


@scenario
def power_loss(drill):
    first, *others = drill.begin(server_settings)
    with drill.outage(READY_SECONDS):
        drill.kill(first, *others)
        # A machine without power does not refuse connections.
        drill.lab.put([(first.number, node.number) for node in others], block=1)
        drill.sleep(5)
    with drill.alone(first):
        start_in_time(drill, first)
        drill.sleep(8)
        drill.lab.heal()
        drill.start(*others)


@scenario
def hung_disk(drill):
    node = drill.begin(server_settings)[2]
    with drill.disruption(STALL, node):
        drill.log("the disk of n3 hangs")
        node.hung_disk_file.touch()
        drill.sleep(25)
        drill.expect(node.hung_disk_file.read_bytes(), "the hung disk blocked no write")
        node.hung_disk_file.unlink()
        drill.log("the disk recovers")


@scenario
def key_rotation(drill):
    node = drill.begin(server_settings)[2]
    key = drill.new_key("second.key")
    rotate_key(drill, key)
    drill.sleep(10)
    drill.stop(node)
    drill.start(node)
    expect_key(drill, key)


@scenario
def key_rotation_stopped_node(drill):
    node = drill.begin(server_settings)[2]
    key = drill.new_key("second.key")
    drill.stop(node)
    drill.sleep(2)
    result = rotate_key(drill, key)
    drill.expect("n3" in result.stdout, "`keys rotate` did not name the absent member")
    if result.returncode:
        drill.start(node)
        rotate_key(drill, key)
    else:
        drill.launch(node)
        drill.sleep(20)
        drill.stop(node)
        drill.log("give n3 the new key")
        shutil.copy(key, node.key_file)
        drill.start(node)
    expect_key(drill, key)


def rotate_key(drill, key):
    server = f"http://{drill.members[0].address}:{HTTP_PORT}"
    result = drill.regdns("keys", "rotate", "--server", server, "--old", drill.key_file, "--new", key)
    drill.log(f"`keys rotate` exits with status {result.returncode}: {' '.join(result.stdout.split())}")
    return result


def expect_key(drill, key):
    old, new = (path.read_text().strip() for path in (drill.key_file, key))
    for node in drill.members:
        keys = node.key_file.read_text()
        drill.expect(new in keys and old not in keys, f"the key of n{node.number} was not replaced")


@scenario
def etcd_outage(drill):
    etcd = drill.start_machine(Etcd, STORE)
    drill.begin(etcd_settings)
    with drill.outage(RECONNECT_SECONDS), drill.disruption(STORE_OUTAGE):
        drill.log("kill etcd")
        etcd.kill()
        drill.sleep(25)
        etcd.start()
        drill.wait_until(lambda: etcd.send(Request("GET", "/health", port=etcd.port))[0] == 200, "etcd is healthy")


@scenario
def upgrade(drill):
    """Follows docs/guides/upgrades.md, in which a rollback restores the copy of the data directory."""
    for node in drill.members:
        node.binary = drill.options.old
    for node in drill.begin(server_settings):
        drill.stop(node)
        shutil.copytree(node.data, node.folder / "copy")
        node.binary = drill.options.regdns
        drill.start(node)
        drill.sleep(4)
    drill.log("roll back")
    for node in drill.members:
        drill.stop(node)
        node.restore_disk()
        node.binary = drill.options.old
        drill.start(node)
        drill.sleep(4)
