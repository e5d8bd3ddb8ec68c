"""The description of a service, of its changes, and of the names that clients query."""

from dataclasses import dataclass, fields, replace
from typing import NamedTuple

HOME, PEERS = "east", ("west", "south")
TAG = "v1"
SERVER_TTL = 2700
LAPSED_LEASE = 1
NODE_LOCALITY = "eu/b"
# The clients of network N are in 127.N.0.0/16, and its instances in 10.N.0.0/16 and fd00:N::/32.
NETWORKS = {"eu/a": 1, "eu/b": 2, "us/c": 3, "eu/x": 4, "ap/z": 5}
UNLISTED_NETWORK = 9
FAMILIES = {"A": (4,), "AAAA": (6,), "SRV": (4, 6)}
FORMS = {
    "plain": "{service}.skydns.local",
    "tag": "{service}.{tag}.skydns.local",
    "_zone": "{zone}._zone.{service}.skydns.local",
    "_zone tag": "{zone}._zone.{service}.{tag}.skydns.local",
    "RFC 2782": "_{service}._tcp.skydns.local",
    "Consul": "{service}.service.consul",
    "Consul tag": "{tag}.{service}.service.consul",
    "Consul RFC 2782 tag": "_{service}._{tag}.service.consul",
}


def settings(value):
    """Returns the fields of a dataclass that differ from their defaults."""
    return {each.name: getattr(value, each.name) for each in fields(value) if getattr(value, each.name) != each.default}


def spell(value):
    return " ".join(f"{name}={setting}" for name, setting in settings(value).items())


@dataclass(frozen=True)
class Instance:
    """`number` is unique in the service across all sites, and is both the port and the end of the address.

    A `lapsed` instance has a lease of LAPSED_LEASE instead of `lease`, which has expired and is preserved.
    """

    number: int
    site: str = HOME
    source: str = "http"
    family: int = 4
    check: str | None = None
    drained: bool = False
    status: str = "UP"
    priority: int = 10
    weight: int = 100
    stated_locality: str | None = None
    network: str | None = None
    tagged: bool = False
    lease: int | None = None
    lapsed: bool = False
    check_ttl: int = 3600
    own_ttl: int | None = None

    @property
    def address(self):
        network = NETWORKS.get(self.network, UNLISTED_NETWORK)
        return f"10.{network}.0.{self.number}" if self.family == 4 else f"fd00:{network}::{self.number}"

    @property
    def locality(self):
        return self.stated_locality or self.network

    @property
    def health(self):
        health = "drained" if self.drained else "not UP" if self.status != "UP" else self.check or "passing"
        return "preserved" if self.lapsed and health in ("passing", "warning") else health

    @property
    def is_healthy(self):
        return self.health in ("passing", "warning")

    @property
    def is_preserved(self):
        return self.health == "preserved"

    @property
    def is_failing(self):
        return self.health == "critical"


@dataclass(frozen=True)
class Policy:
    """The fields are those of the HTTP API."""

    site_failover: tuple = ()
    fail_open: int | None = None
    failover: bool = False
    prefer_local: bool = False
    min_local: int | None = None
    weighted: bool = False
    max_answers: int | None = None


@dataclass(frozen=True)
class State:
    """A service at one time. `peer_failover` has the peer sites whose own policy for it is failover."""

    policy: Policy
    instances: tuple
    peer_failover: tuple = ()

    def at(self, site):
        return [instance for instance in self.instances if instance.site == site]

    def before_expiry(self):
        """Returns the state as a zone transfer has it, where a preserved lease looks like any other."""
        renewed = {each: replace(each, lapsed=False, lease=LAPSED_LEASE) for each in self.instances if each.lapsed}
        return replace(self, instances=tuple(renewed.get(each, each) for each in self.instances))


class View(NamedTuple):
    """A form of name, and the locality of the client or of the `_zone` label. None is outside all networks."""

    form: str
    client: str | None

    @property
    def names_zone(self):
        return self.form.startswith("_zone")

    def name(self, service):
        return FORMS[self.form].format(service=service, tag=TAG, zone=(self.client or "").partition("/")[2])

    def describe(self):
        return f"{self.name('web')} for a client in {self.client or 'no network'}"

    def covers(self, instance):
        """An etcd key states no protocol, so it has no RFC 2782 name."""
        if self.form == "RFC 2782":
            return instance.source != "etcd"
        return instance.tagged or not self.form.endswith("tag")


@dataclass(frozen=True)
class Scenario:
    """The states that one service goes through, and the views that are queried in each."""

    states: tuple
    views: tuple

    def describe(self):
        lines, previous = [], ()
        for state in self.states:
            lines.append(f"{'then, after queries, ' if lines else ''}policy: {spell(state.policy) or 'none'}")
            lines += [f"  policy at {site}: failover=True" for site in state.peer_failover]
            lines += [f"  {each.address}: {spell(each)}" for each in state.instances if each not in previous]
            previous = state.instances
        return "\n".join(lines)
