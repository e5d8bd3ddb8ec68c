"""Collects the metrics of regdns for describe-program.py, from four servers that together have every feature on."""

import contextlib
import dataclasses
import http.client
import re
import select
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

TIMEOUT = 30
# regdns treats a zone as pre-signed if its SOA record has a signature, and does not verify it.
SIGNED_ZONE = """$TTL 60
@ SOA ns hostmaster 1 60 60 60 60
@ NS ns.example.
@ RRSIG SOA 13 2 60 20900101000000 20200101000000 1 signed.test. AAAA
"""
# The flags of the servers. Paths are relative to their temporary directory, and {...} is an address on loopback.
PLAIN = "--node plain --gossip 127.0.0.1:0 --gossip-profile fast --etcd 127.0.0.1:0 --site a --export web"
FULL = """
    --node full --gossip 127.0.0.1:0 --gossip-profile fast --join {gossip} --data-dir data --memory-limit 1GiB
    --etcd 127.0.0.1:0 --metrics 127.0.0.1:0 --dns-tls 127.0.0.1:0 --dns-https 127.0.0.1:0
    --tls-cert cert.pem --tls-key key.pem --auth jwt --jwt-secret-file secret --namespace-rate 100
    --forward {dns} --hosts hosts --blocklist blocklist --allowlist allowlist
    --zone signed.test=zone --dnssec-key dnssec
    --tsig-key-file tsig --update-policy tsig-key=skydns.local --transfer tsig-key --notify {dns}
    --consul-config-dir empty --catalog-files empty --query-log all --dnstap dnstap
"""
# The etcd port of the plain server is the store.
ETCD_STORE = "--store etcd --store-address {etcd} --etcd 127.0.0.1:0"
FOLLOWER = "--site b --peer-site a=http://{http}"
# These features export their metrics even if their peer never responds.
WAITING = """
    --http {http} --store redis --store-address redis://{silent} --traces http://{silent}
    --webhook http://{silent}
    --kubernetes-dns cluster.local --kubernetes-dns-server http://{silent} --catalog-docker tcp://{silent}
    --catalog-ssdp lo --catalog-ssdp-urns rackhd --catalog-ssdp-search 0s
"""
# Metrics are declared with their full name, or with the end of their name in front of their help text.
FULL_NAME = re.compile(r'"((?:regdns|process)_\w+)(?<!_)",')
NAME_END = re.compile(r'\(\s*"([a-z][a-z0-9_]*)",[^"\n]*\s*(?:[^"\n]*help: )?"[A-Z1][^"]* [^"]*(?:\."|"\s*\+)')
DESCRIPTOR = re.compile(r'(?:\.counter|\.gauge|AtomicCounter)\(\s*"(?:\\\(prefix\))?([a-z][a-z0-9_]*)",')


@dataclasses.dataclass
class Metric:
    name: str
    help: str
    type: str
    # The values of each label, in the order of the samples.
    labels: dict[str, list[str]]
    # The --store of the server that exported it.
    store: str


class Servers(contextlib.ExitStack):
    """Runs regdns in a temporary directory, and kills the servers on exit."""

    def __init__(self, binary: Path) -> None:
        super().__init__()
        self.binary = binary
        self.directory = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="regdns-describe-")))
        # The caller's variables could change settings, or name a collector or a Docker engine.
        self.environment = {"XDG_STATE_HOME": str(self.directory)}

    def run(self, arguments: str) -> None:
        command = [str(self.binary), *arguments.split()]
        subprocess.run(command, cwd=self.directory, env=self.environment, capture_output=True, timeout=TIMEOUT)

    def launch(self, flags: str) -> subprocess.Popen[str]:
        words = flags.split()
        defaults = {"--dns": "127.0.0.1:0", "--http": "127.0.0.1:0", "--etcd": "off", "--forward": "off"}
        words += [word for flag in defaults.items() if flag[0] not in words for word in flag]
        with open(self.directory / "log", "a") as log:
            command = [str(self.binary), "serve", *words]
            server = subprocess.Popen(
                command, cwd=self.directory, env=self.environment, stdout=subprocess.PIPE, stderr=log, text=True
            )
        self.enter_context(server)
        self.callback(server.kill)
        return server

    def addresses(self, server: subprocess.Popen[str]) -> dict[str, str]:
        """Waits for the ready line, and returns its fields."""
        assert server.stdout
        line = server.stdout.readline() if select.select([server.stdout], [], [], TIMEOUT)[0] else ""
        if not line.startswith("regdns ready "):
            raise SystemExit(f"a server did not become ready:\n{(self.directory / 'log').read_text()}")
        return dict(re.findall(r"(\w+)=(\S+)", line))

    def write_files(self) -> None:
        (self.directory / "empty").mkdir()
        (self.directory / "hosts").write_text("192.0.2.1 host.test\n")
        (self.directory / "blocklist").write_text("ads.test\n")
        (self.directory / "allowlist").write_text("good.ads.test\n")
        (self.directory / "zone").write_text(SIGNED_ZONE)
        for arguments in ("token --out secret", "tsig --out tsig", "dnssec --out dnssec"):
            self.run(f"keygen {arguments}")
        openssl = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=regdns"
        # Some metrics describe only a certificate that expires soon.
        command = f"{openssl} -days 10 -keyout key.pem -out cert.pem".split()
        subprocess.run(command, cwd=self.directory, check=True, capture_output=True, timeout=TIMEOUT)


def address_of(listener: socket.socket) -> str:
    return f"127.0.0.1:{listener.getsockname()[1]}"


def request(address: str, path: str, method: str = "GET") -> str:
    with contextlib.closing(http.client.HTTPConnection(address, timeout=TIMEOUT)) as connection:
        connection.request(method, path)
        return connection.getresponse().read().decode()


def scrape(address: str, store: str) -> Iterator[Metric]:
    """Omits the metrics that have no samples, because their labels are unknown."""
    for family in ("\n" + request(address, "/metrics")).split("\n# HELP ")[1:]:
        help_line, type_line, *samples = family.splitlines()
        labels: dict[str, list[str]] = {}
        for label, value in re.findall(r'(\w+)="((?:[^"\\]|\\.)*)"', "\n".join(samples)):
            if label != "le" and value not in labels.setdefault(label, []):
                labels[label].append(value)
        name, text = help_line.split(" ", 1)
        if samples:
            yield Metric(name, text, type_line.split()[-1], labels, store)


def declared_names(sources: Path) -> set[str]:
    texts = [path.read_text() for path in sources.rglob("*.swift")]
    return {name for text in texts for pattern in (FULL_NAME, NAME_END, DESCRIPTOR) for name in pattern.findall(text)}


def spellings(name: str) -> set[str]:
    """The ways in which the source can declare a name: in full, or without its first words and its `_total`."""
    words = name.split("_")
    ends = {"_".join(words[start:]) for start in range(len(words))}
    return ends | {end.removesuffix("_total") for end in ends}


def scrape_until_complete(stores: dict[str, str], declared: set[str]) -> list[Metric]:
    """Scrapes the servers, given as address and store, until each declared metric has had a sample on one of them."""
    found: dict[tuple[str, str], Metric] = {}
    deadline = time.monotonic() + TIMEOUT
    while True:
        for address, store in stores.items():
            with contextlib.suppress(ConnectionRefusedError):
                # The two external stores use some of the same names with different help.
                found |= {(metric.name, metric.help): metric for metric in scrape(address, store)}
        missing = declared.difference(*(spellings(name) for name, _ in found))
        if not missing:
            return list(found.values())
        if time.monotonic() > deadline:
            raise SystemExit(f"the source declares metrics that had no sample: {sorted(missing)}; update {__file__}")
        time.sleep(0.1)


def collect(binary: Path, sources: Path) -> list[Metric]:
    """Returns every metric. Fails unless they are exactly the ones that the source declares."""
    declared = declared_names(sources)
    with Servers(binary) as servers:
        silent = servers.enter_context(socket.create_server(("127.0.0.1", 0)))
        # The waiting server prints no ready line, so its port must be known in advance.
        with socket.create_server(("127.0.0.1", 0)) as unused:
            waiting = address_of(unused)
        servers.launch(WAITING.format(http=waiting, silent=address_of(silent)))
        launched = servers.launch(PLAIN)
        servers.write_files()
        plain = servers.addresses(launched)
        launched = servers.launch(FULL.format(**plain))
        etcd = servers.addresses(servers.launch(ETCD_STORE.format(**plain)))
        follower = servers.addresses(servers.launch(FOLLOWER.format(**plain)))
        full = servers.addresses(launched)

        # Some metrics have no samples until something has happened.
        servers.run(f"add web 192.0.2.1:80 --lease never --server {plain['http']}")
        for service in ("web", "missing"):
            servers.run(f"policy {service} --site-failover a --server {follower['http']}")
        servers.run(f"lookup external.test --dns {full['dns']}")
        request(plain["etcd"], "/v2/keys/skydns/local/skydns/invalid?value=invalid", "PUT")
        servers.run(f"status --server {full['etcd']}")  # The TLS handshake fails: the certificate is self-signed.

        stores = {full["metrics"]: "memory", plain["http"]: "memory", etcd["http"]: "etcd", waiting: "redis"}
        stores[follower["http"]] = "memory"
        metrics = scrape_until_complete(stores, declared)
        if unknown := sorted(metric.name for metric in metrics if not spellings(metric.name) & declared):
            raise SystemExit(f"cannot find the declarations of {unknown}; update the patterns in {__file__}")
        return metrics
