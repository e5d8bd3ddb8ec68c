"""Cluster DNS on a real kube-apiserver: CPU time per query and memory, next to CoreDNS."""
import contextlib
import importlib
import ipaddress
import os
import random
import socket
import struct
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from . import data, rounds, wire
from .context import Context
from .process import BenchError, Server, free_port
from .report import Spread, Target

ROOT = Path(__file__).resolve().parents[2]
DOMAIN = "cluster.local"
SERVICES, QUICK_SERVICES, NAMESPACES, ENDPOINTS = 10_000, 200, 100, 3
SERVICE_PORT, POD_PORT = 80, 8080
MAX_CPU_RATIO = Target(limit=0.5, goal=0.5)
MAX_MEMORY_RATIO = Target(limit=1, goal=1)
NXDOMAIN = 3
# kubeadm's Corefile, with loopback addresses and a kubeconfig in place of the pod's service account.
COREFILE = """.:{port} {{
    bind 127.0.0.1
    errors
    health 127.0.0.1:{health} {{
        lameduck 5s
    }}
    ready 127.0.0.1:{ready}
    kubernetes {domain} in-addr.arpa ip6.arpa {{
        kubeconfig {kubeconfig} test
        pods insecure
        fallthrough in-addr.arpa ip6.arpa
        ttl 30
    }}
    prometheus 127.0.0.1:{metrics}
    forward . {upstream} {{
        max_concurrent 1000
    }}
    cache 30
    loop
    reload
    loadbalance
}}
"""


@dataclass(frozen=True)
class Query:
    name: str
    type: str
    # The data of each record. SRV records have no priority and weight here, because the servers choose them.
    expected: frozenset[bytes]


def kubernetes(context: Context) -> None:
    """Section `kubernetes`. The process stays in a private network namespace afterwards."""
    count = QUICK_SERVICES if context.quick else SERVICES
    title = f"Kubernetes, {count:,} services"
    with contextlib.ExitStack() as stack:
        cluster, coredns = start_cluster(context, stack)
        # The API server closes this thread's connection while the objects are created.
        kubeconfig = cluster.account("dns", "services", "endpointslices", "namespaces")
        context.say(f"{title}: creating the objects")
        queries = create_services(cluster, count)
        servers = start_servers(context, stack, kubeconfig, coredns)
        for name, server in servers.items():
            context.say(f"{title}: checking {len(queries):,} responses of {name}")
            check_responses(server, queries)
        variants = write_variants(context, queries)
        bursts = rounds.measure(context, title, servers, variants)
        memory = {name: (server.rss_kib(), server.rss_kib("VmHWM")) for name, server in servers.items()}
    rounds.write_table(context, title, variants, bursts)
    context.report.table(f"{title}: memory, MiB", ["server", "resident", "peak"],
                         [[name, *(f"{kib / 1024:.1f}" for kib in sizes)] for name, sizes in memory.items()])
    context.report.check(f"{title}: resident memory over CoreDNS",
                         Spread.ratio([memory["regdns"][0]], [memory["CoreDNS"][0]]), MAX_MEMORY_RATIO)
    version = subprocess.run([coredns, "-version"], capture_output=True, text=True, timeout=10).stdout.split()[0]
    context.report.paragraph(f"{title}: {len(queries):,} names and types, next to {version}.")


def start_cluster(context: Context, stack: contextlib.ExitStack) -> tuple[Any, str]:
    """Returns the cluster fixture of the peer tests, and the path of CoreDNS."""
    sys.path += [str(ROOT / "Tests/Conformance"), str(ROOT / "Tests/Conformance/peers")]
    programs = importlib.import_module("programs")
    if "REGDNS_PEERS" not in os.environ and subprocess.run([ROOT / "scripts/install-peers.sh"]).returncode:
        raise BenchError("scripts/install-peers.sh could not install kube-apiserver, etcd and CoreDNS")
    importlib.import_module("servers").enter_private_network()
    cluster = importlib.import_module("kubernetes_cluster").Cluster(context.starter.room("kubernetes"))
    stack.callback(cluster.stop)
    return cluster.start(), programs.path("coredns")


def create_services(cluster: Any, count: int) -> list[Query]:
    """Creates the services, and returns a query for each of their names."""
    for number in range(NAMESPACES):
        cluster.namespace(f"team-{number}")
    pool = ThreadPoolExecutor(8)
    try:
        services = pool.map(lambda number: create_service(cluster, number), range(count))
        return [query for queries in services for query in queries]
    finally:
        pool.shutdown(cancel_futures=True)


def create_service(cluster: Any, number: int) -> list[Query]:
    namespace, service, is_headless = f"team-{number // 5 % NAMESPACES}", f"service-{number}", number % 5 == 0
    name = f"{service}.{namespace}.svc.{DOMAIN}"
    first = ipaddress.IPv4Address("10.244.0.1") + number * ENDPOINTS
    pods = {f"{service}-{index}": str(first + index) for index in range(ENDPOINTS)}
    created = cluster.service(namespace, service, [{"name": "http", "port": SERVICE_PORT, "targetPort": POD_PORT}],
                              **({"clusterIP": "None"} if is_headless else {}))
    endpoints = [{"addresses": [address], "conditions": {"ready": True}, "targetRef": {"kind": "Pod", "name": pod},
                  **({"hostname": pod} if is_headless else {})} for pod, address in pods.items()]
    cluster.slice(namespace, service, endpoints, [{"name": "http", "port": POD_PORT}], headless=is_headless)

    hosts = {f"{pod}.{name}": address for pod, address in pods.items()}
    if not is_headless:
        hosts = {name: created["spec"]["clusterIP"]}
    port = struct.pack(">H", POD_PORT if is_headless else SERVICE_PORT)
    queries = [Query(name, "A", frozenset(map(socket.inet_aton, hosts.values()))),
               Query(f"_http._tcp.{name}", "SRV", frozenset(port + wire.encoded(host) for host in hosts))]
    for host, address in hosts.items():
        queries.append(Query(ipaddress.ip_address(address).reverse_pointer, "PTR", frozenset([wire.encoded(host)])))
        if is_headless:
            queries.append(Query(host, "A", frozenset([socket.inet_aton(address)])))
    return queries


def start_servers(context: Context, stack: contextlib.ExitStack, kubeconfig: Path, coredns: str) -> dict[str, Server]:
    """Starts both servers with the same permissions, and an upstream that refuses every query."""
    starter = context.starter
    upstream = f"127.0.0.1:{stack.enter_context(starter.regdns()).dns}"
    regdns = stack.enter_context(starter.regdns(
        "--kubernetes-dns", DOMAIN, "--kubernetes-dns-server", str(kubeconfig), "--kubernetes-dns-ttl", "30s",
        forward=upstream))
    directory, ports = starter.room("coredns"), {name: free_port() for name in ("port", "health", "ready", "metrics")}
    corefile = directory / "Corefile"
    corefile.write_text(COREFILE.format(domain=DOMAIN, kubeconfig=kubeconfig, upstream=upstream, **ports))
    process = starter.spawn([coredns, "-conf", corefile], directory)
    servers = {"regdns": regdns,
               "CoreDNS": stack.enter_context(Server("coredns", process, directory / "log", ports["port"]))}
    for server in servers.values():
        server.wait_until_it_answers(DOMAIN)
    return servers


def records(server: Server, query: Query) -> set[bytes]:
    start = 4 if query.type == "SRV" else 0
    return {record.data[start:] for record in server.ask(query.name, query.type).answers}


def check_responses(server: Server, queries: list[Query]) -> None:
    """Compares every response with the objects. A server may still be listing them during the first minute."""
    deadline = time.monotonic() + 60
    for query in queries:
        while (found := records(server, query)) != query.expected:
            if time.monotonic() > deadline:
                raise BenchError(
                    f"{server.kind} resolves {query.name} {query.type} to {found}, expected {set(query.expected)}")
            time.sleep(0.2)


def write_variants(context: Context, queries: list[Query]) -> list[rounds.Variant]:
    """Writes the query files of the load generator."""
    existing, missing = [], []
    for query in queries:
        is_single_address = query.type == "A" and len(query.expected) == 1
        address = socket.inet_ntoa(min(query.expected)) if is_single_address else ""
        existing.append(f"{query.name} {wire.TYPES[query.type]} 0 {len(query.expected)} {address}\n")
        if query.type == "A":
            missing.append(f"{query.name}.default.svc.{DOMAIN} A {NXDOMAIN} 0\n")
    for lines in (existing, missing):
        random.Random(7).shuffle(lines)
    names = data.write(context.file("kubernetes"), existing)
    misses = data.write(context.file("kubernetes-missing"), missing)
    targets = {"CoreDNS": MAX_CPU_RATIO}
    return [rounds.Variant("all names, one socket per query", names, (*rounds.OWN_SOCKETS, *rounds.EDNS),
                           targets=targets),
            rounds.Variant("all names, 12 sockets", names, (*rounds.FEW_SOCKETS, *rounds.EDNS), targets=targets),
            rounds.Variant("search list misses, one socket per query", misses, (*rounds.OWN_SOCKETS, *rounds.EDNS))]
