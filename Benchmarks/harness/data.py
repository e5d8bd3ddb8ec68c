"""The names of a run: as registrations for regdns, as a zone file for the peers, as questions for the load tool."""
import random
from collections.abc import Iterable
from dataclasses import dataclass
from itertools import chain
from pathlib import Path

DOMAIN = "skydns.local"
# The SOA that regdns makes up for its domain, so that negative answers carry equal data.
APEX = f"""$TTL 60
@ IN SOA ns.dns.{DOMAIN}. hostmaster.{DOMAIN}. 1 28800 7200 604800 60
@ IN NS ns.dns.{DOMAIN}.
ns.dns.{DOMAIN}. IN A 127.0.0.1
"""


@dataclass(frozen=True)
class Instance:
    """One registration: instance `number` of a service, with at most one tag."""
    number: int
    service: str
    tag: str | None

    @property
    def id(self) -> str:
        return f"i{self.number:06d}"

    @property
    def address(self) -> str:
        return f"10.{self.number >> 16 & 255}.{self.number >> 8 & 255}.{self.number & 255}"

    @property
    def port(self) -> int:
        return 1024 + self.number % 60_000

    @property
    def name(self) -> str:
        return ".".join(part for part in (self.id, self.service, self.tag, DOMAIN) if part)

    def registration(self, lease: int) -> str:
        tags = f',"tags":["{self.tag}"]' if self.tag else ""
        return (f'POST /api/v1/instances 201 {{"service_name":"{self.service}","instance_id":"{self.id}"{tags},'
                f'"endpoint":{{"type":"tcp","value":"{self.address}:{self.port}"}},"ttl":{lease}}}\n')

    @property
    def heartbeat(self) -> str:
        return f"PUT /api/v1/instances/{self.id}/heartbeat 200\n"

    @property
    def key(self) -> str:
        """The key at which clients of etcd write the same names, outermost label first."""
        labels = [self.id, self.service, *([self.tag] if self.tag else []), *DOMAIN.split(".")]
        return "/skydns/" + "/".join(reversed(labels))

    def value(self, mark: int = 0) -> str:
        """SkyDNS's JSON of it; another mark makes it another value."""
        return f'{{"host":"{self.address}","port":{1024 + (self.number + mark) % 60_000}}}'

    @property
    def removal(self) -> str:
        return f"DELETE /api/v1/instances/{self.id} 200\n"


def spread(count: int, first: int = 0) -> list[Instance]:
    """Names of 34 octets in text: ten instances a service, twenty services a tag."""
    return [Instance(k, f"s{k // 10:05d}", f"t{k // 200:04d}") for k in range(first, first + count)]


def single_service(count: int, first: int = 0, service: str = "s00000") -> list[Instance]:
    """Instances of one service, without a tag."""
    return [Instance(k, service, None) for k in range(first, first + count)]


def write(path: Path, lines) -> Path:
    with open(path, "w") as file:
        file.writelines(lines)
    return path


def zone_of(instances: list[Instance], path: Path, more: Iterable[str] = ()) -> Path:
    """Each instance's name with its address and an SRV record that points to itself, and more lines."""
    return write(path, chain([APEX], (
        f"{i.name}. IN A {i.address}\n{i.name}. IN SRV 10 100 {i.port} {i.name}.\n" for i in instances), more))


def records_of_service(name: str, instances: list[Instance]) -> list[str]:
    """A name with the addresses and SRV records of all; equal weights share 100, rounded down but never to 0."""
    weight = max(1, 100 // len(instances))
    return [f"{name}. IN A {i.address}\n{name}. IN SRV 10 {weight} {i.port} {i.name}.\n" for i in instances]


def missing(instances: list[Instance], chance: random.Random) -> str:
    """A name that does not exist: half of them beside existing ones, half below names that do not exist either."""
    number = chance.randrange(len(instances))
    if chance.random() < 0.5:
        return "x" + instances[number].name[1:]
    return f"x{number:06d}.y{number // 10:05d}.t0000.{DOMAIN}"


def mix(instances: list[Instance], count: int, path: Path, absent: float = 0.05) -> Path:
    """Questions at random: A and SRV alike, a part of them for missing names."""
    chance = random.Random(7)
    lines = []
    for _ in range(count):
        rrtype = "A" if chance.random() < 0.5 else "SRV"
        if chance.random() < absent:
            lines.append(f"{missing(instances, chance)} {rrtype} 3 0\n")
        else:
            lines.append(f"{instances[chance.randrange(len(instances))].name} {rrtype} 0 1\n")
    return write(path, lines)


def each_once(instances: list[Instance], path: Path) -> Path:
    """Every name, A and SRV."""
    return write(path, [f"{i.name} {rrtype} 0 1\n" for i in instances for rrtype in ("A", "SRV")])


ZONE_LOADED = "bench.example"


def zone_to_load(records: int, path: Path) -> Path:
    """A zone of so many records: hosts with A, AAAA, TXT and SRV. SOA and NS come on top."""
    lines = [f"$ORIGIN {ZONE_LOADED}.\n$TTL 300\n@ IN SOA ns hostmaster 1 28800 7200 604800 60\n@ IN NS ns\n"
             "ns IN A 127.0.0.1\n"]
    for k in range(records // 4):
        lines.append(f"h{k:06d} IN A 10.{k >> 16 & 255}.{k >> 8 & 255}.{k & 255}\n"
                     f"h{k:06d} IN AAAA 2001:db8::{k >> 16:x}:{k & 0xffff:x}\n"
                     f"h{k:06d} IN TXT \"host {k} of the benchmark\"\n"
                     f"_http._tcp.h{k:06d} IN SRV 10 100 {1024 + k % 60_000} h{k:06d}\n")
    return write(path, lines)
