"""CPU time per query with one socket per query, next to the servers that users would otherwise run."""
import contextlib
import json
import random
import shutil
import urllib.request
from collections.abc import Mapping
from pathlib import Path

from . import data, peers, picture, rounds
from .context import Context
from .filling import register
from .process import BenchError, Server, free_port
from .report import Spread
from .starter import Starter

SERVICES = 1000
TTL = 3600
# Consul serves NAME.service.DOMAIN. With this tag, regdns serves the same names.
TAG = "service"
VARIANT = "one socket per query"


def alternatives(context: Context) -> None:
    """Section `alternatives`. Consul and CoreDNS take part if they are on PATH."""
    title = f"{SERVICES:,} services"
    instances = [data.Instance(number, f"s{number:05d}", TAG) for number in range(SERVICES)]
    lines = [f"{service_name(instance)} A 0 1\n" for instance in instances]
    random.Random(7).shuffle(lines)
    queries = data.write(context.file("alternatives"), lines)
    with contextlib.ExitStack() as stack:
        servers = start_servers(context, stack, instances)
        for name, server in servers.items():
            check_answers(name, server, instances)
        variants = [rounds.Variant(VARIANT, queries, (*rounds.OWN_SOCKETS, *rounds.EDNS))]
        bursts = rounds.measure(context, title, servers, variants)
    rounds.write_table(context, title, variants, bursts)
    medians = {name: Spread.of([rounds.cost(burst) for burst in each]).median for name, each in bursts[VARIANT].items()}
    chart = context.report.picture.with_suffix(".alternatives.svg")
    picture.write(chart, "CPU time per query in microseconds (lower is better)", {title: medians})
    context.report.paragraph(f"Chart: {chart}")


def service_name(instance: data.Instance) -> str:
    return f"{instance.service}.{TAG}.{data.DOMAIN}"


def start_servers(context: Context, stack: contextlib.ExitStack, instances: list[data.Instance]) -> dict[str, Server]:
    """Starts every available server with the same services, and returns them by display name."""
    records = [f"{service_name(instance)}. {TTL} IN A {instance.address}\n" for instance in instances]
    zone = data.write(context.file("alternatives.zone"), [data.APEX, *records])
    servers = {"regdns": stack.enter_context(context.starter.regdns()),
               "Knot": stack.enter_context(peers.knot(context.starter, data.DOMAIN, zone))}
    register(context, servers["regdns"], instances)
    if shutil.which("coredns"):
        servers["CoreDNS"] = stack.enter_context(start_coredns(context.starter, zone))
    if shutil.which("consul"):
        servers["Consul"] = stack.enter_context(start_consul(context.starter))
        register_with_consul(servers["Consul"], instances)
    for name in ("CoreDNS", "Consul"):
        if name not in servers:
            context.report.paragraph(f"{name} was skipped because `{name.lower()}` is not on PATH.")
    for server in servers.values():
        server.wait_until_it_answers(data.DOMAIN)
    return servers


def start_coredns(starter: Starter, zone: Path) -> Server:
    """Serves a zone file through the cache plugin, which is CoreDNS's cheapest way to answer."""
    directory, port = starter.room("coredns"), free_port()
    corefile = directory / "Corefile"
    corefile.write_text(f"{data.DOMAIN}:{port} {{\n  bind 127.0.0.1\n  cache {TTL}\n  file {zone}\n}}\n")
    return Server("coredns", starter.spawn(["coredns", "-conf", corefile], directory), directory / "log", port)


def start_consul(starter: Starter, binary: str = "consul", settings: Mapping[str, object] | None = None,
                 seconds: float = 30, dev: bool = True) -> Server:
    """Starts a single Consul server that uses only loopback and does not check for updates.

    With `dev`, it stores nothing, but indents its JSON responses.
    """
    directory = starter.room("consul")
    ports = {name: free_port() for name in ("dns", "http", "server", "serf_lan")}
    config = directory / "config.json"
    config.write_text(json.dumps({
        "bind_addr": "127.0.0.1", "client_addr": "127.0.0.1", "ports": {**ports, "serf_wan": -1, "grpc": -1},
        "domain": data.DOMAIN, "disable_update_check": True, "connect": {"enabled": False}, "log_level": "err",
        "dns_config": {"service_ttl": {"*": f"{TTL}s"}}, **(settings or {})}))
    mode = ["-dev"] if dev else ["-server", "-bootstrap", "-data-dir", str(directory / "data")]
    process = starter.spawn([binary, "agent", *mode, "-config-file", config], directory)
    server = Server("consul", process, directory / "log", ports["dns"], ports["http"])

    def has_leader() -> bool:
        with urllib.request.urlopen(f"http://127.0.0.1:{server.http}/v1/status/leader", timeout=1) as response:
            return bool(json.load(response))
    return peers.started(server, has_leader, seconds)


def register_with_consul(server: Server, instances: list[data.Instance]) -> None:
    for instance in instances:
        body = {"Node": instance.id, "Address": instance.address,
                "Service": {"Service": instance.service, "Port": instance.port}}
        request = urllib.request.Request(
            f"http://127.0.0.1:{server.http}/v1/catalog/register", json.dumps(body).encode(), method="PUT")
        urllib.request.urlopen(request, timeout=10).close()


def check_answers(name: str, server: Server, instances: list[data.Instance]) -> None:
    """Checks the address of every service, which also fills the server's cache."""
    for instance in instances:
        addresses = [".".join(map(str, record.data)) for record in server.ask(service_name(instance), "A").answers]
        if addresses != [instance.address]:
            raise BenchError(f"{name} resolves {service_name(instance)} to {addresses}, expected {instance.address}")
