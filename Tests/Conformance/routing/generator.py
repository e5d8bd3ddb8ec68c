"""Random scenarios, which go through every combination of policy options in turn."""

import itertools
import random
from dataclasses import replace

from model import FORMS, HOME, NETWORKS, PEERS, Instance, Policy, Scenario, State, View
from ranking import Ranking

OPTIONS = {
    "site_failover": [("west",), ("west", "south"), ("south", "west"), (HOME, "south", "west")],
    "fail_open": [34, 50, 50, 75, 100, 100],
    "failover": [True],
    "prefer_local": [True],
    "min_local": [34, 50, 51, 75, 100],
    "weighted": [True],
    "max_answers": [1, 1, 2, 3],
}
SOURCES = ("http", "consul", "eureka", "etcd", "catalog")
# The sources through which each property can be set.
WITH_CHECKS = ("http", "consul", "catalog")
WITH_STATUS = ("http", "eureka", "catalog")
WITH_LEASE = ("http", "eureka", "etcd")
WITH_OWN_TTL = ("http", "etcd", "catalog")
WRITABLE = ("http", "consul", "eureka")
ZONES = ("eu/a", "eu/a", "eu/b", "us/c")
WEIGHTS = (0, 0, 10, 100, 100, 100)
# These outlast the time limit of the suite, so that a slow run changes no state.
LEASES, CHECK_TTLS = (1000, 1500), (1200, 1800, 3600)
# Independent failures rarely take out exactly one zone, priority, family or tag.
OUTAGES = (
    lambda each: True,
    lambda each: not each.tagged,
    lambda each: not each.tagged,
    lambda each: each.locality == "eu/a",
    lambda each: each.priority == 10,
    lambda each: each.family == 4,
)


def scenarios(seed, changes):
    """Yields scenarios without end. The bits of the index select the options of the first policy."""
    for index in itertools.count():
        yield scenario(random.Random(f"{seed}/{index}"), index, changes)


def scenario(rng, index, changes):
    options = {name: rng.choice(values) for bit, (name, values) in enumerate(OPTIONS.items()) if index >> bit & 1}
    sites = [HOME] * rng.choice([0, 1, 2, 3, 4, 4, 5, 5, 6, 6, 7, 8])
    # Without the option, a few remote instances show that nothing fails over.
    sizes = [0, 1, 2, 4] if "site_failover" in options else [0, 0, 0, 1]
    sites += [site for site in PEERS for _ in range(rng.choice(sizes))]
    rates = {"failing": rng.choice([0.15, 0.4, 0.7]), "ipv6": rng.choice([0, 0.3, 0.5])}
    rates["lapsed"] = rng.choice([0, 0, 0.3, 0.7])
    instances = tuple(instance(rng, number, site, **rates) for number, site in enumerate(sites, 1))
    if {"site_failover", "fail_open"} <= {*options} and rng.random() < 0.3:
        instances = with_healthy_tag(instances)
    if "failover" in options and rng.random() < 0.15:
        instances = with_failed_primary(rng, instances)
    if "site_failover" in options and rng.random() < 0.1:
        instances = with_nothing_healthy(instances)
    states = [State(Policy(**options), instances, tuple(site for site in PEERS if rng.random() < 0.4))]
    for _ in range(changes):
        states.append(changed(rng, states[-1]))
    return Scenario(tuple(states), views(rng))


def instance(rng, number, site, failing, ipv6, lapsed):
    source = rng.choices(SOURCES, [4, 2, 1, 1, 2])[0]
    fields = {"family": 6 if rng.random() < ipv6 else 4, "priority": rng.choice([10, 10, 10, 20, 20, 30])}
    fields["weight"] = rng.choice(WEIGHTS) or (0 if source in WRITABLE else 100)
    fields["drained"] = rng.random() < 0.08
    fields["network"] = rng.choice(ZONES) if rng.random() < 0.35 else None
    if source != "etcd":
        fields["stated_locality"] = rng.choice([*ZONES, *ZONES, "eu/", "eu/", "us/", None, None, None, None, None])
        fields["tagged"] = rng.random() < 0.6
    if source in WITH_CHECKS and rng.random() < 0.9:
        others = ["passing"] * 5 + ["warning", "warning", "pending"]
        fields["check"] = "critical" if rng.random() < failing else rng.choice(others)
        fields["check_ttl"] = rng.choice(CHECK_TTLS)
    if source in WITH_STATUS and rng.random() < 0.1:
        fields["status"] = rng.choice(["STARTING", "OUT_OF_SERVICE"])
    if source in WITH_LEASE:
        fields["lease"] = rng.choice(LEASES if source == "eureka" else [*LEASES, None])
        fields["lapsed"] = rng.random() < lapsed
    if source in WITH_OWN_TTL:
        fields["own_ttl"] = rng.choice([7, 1350, None, None])
    return Instance(number, site, source, **fields)


def with_healthy_tag(instances):
    """Makes the service likely to fail open while its tag is healthy at two sites, which chance rarely does."""
    checks = {True: "passing", False: "critical"}
    kept = [replace(each, check=checks[each.tagged]) if each.check else each for each in instances]
    added = [{"tagged": True}, {"tagged": True, "site": "west"}, *[{"check": "critical"}] * 3]
    return extended(kept, added)


def with_failed_primary(rng, instances):
    """Adds a priority that is better than all others and has nothing healthy, and a standby for it."""
    added = [{"priority": 5, **rng.choice([{"check": "critical"}, {"lapsed": True}])} for _ in range(3)]
    added = [{**fields, "tagged": True, "stated_locality": rng.choice(ZONES)} for fields in [*added, {}]]
    return extended(instances, added)


def with_nothing_healthy(instances):
    """Leaves only preserved instances at the peers, and only failing ones at home."""
    failing = [replace(each, check="critical") for each in instances if each.site == HOME and each.check]
    preserved = [replace(each, lapsed=True) for each in instances if each.site != HOME and each.source in WITH_LEASE]
    return tuple(replace(each, number=number) for number, each in enumerate(failing + preserved, 1))


def extended(instances, added):
    return (*instances, *(Instance(number, **fields) for number, fields in enumerate(added, len(instances) + 1)))


def changed(rng, state):
    """Changes one kind of thing at one site, because any other change could clear a stale response too."""
    kind = rng.choice(["policy", "policy", "instance", "instance", "outage", "outage", "peer", "peer policy"])
    site = rng.choice(PEERS) if kind.startswith("peer") else HOME
    if state.policy.site_failover and rng.random() < 0.6:
        kind, site = aimed_at_sites(rng, state)
    if kind == "peer policy" and state.policy.site_failover:
        return replace(state, peer_failover=tuple(sorted({*state.peer_failover} ^ {site})))
    if kind.endswith("policy") or not state.at(site):
        name = rng.choice(list(OPTIONS))
        value = getattr(Policy, name) if getattr(state.policy, name) else rng.choice(OPTIONS[name])
        return replace(state, policy=replace(state.policy, **{name: value}))
    if kind == "instance" or (kind == "peer" and rng.random() < 0.5):
        old = rng.choice(state.at(site))
        new = {old: changed_instance(rng, old)}
    else:
        is_affected = rng.choice(OUTAGES[:3] if state.policy.site_failover else OUTAGES)
        lapses = rng.random() < 0.4
        new = {each: after_outage(each, is_affected(each), lapses) for each in state.at(site)}
    return replace(state, instances=tuple(new.get(each, each) for each in state.instances))


def after_outage(old, is_affected, lapses):
    """An outage fails checks. If it `lapses`, the instances that send heartbeats stop those instead."""
    lapsed = is_affected and lapses and old.source in WITH_LEASE
    return replace(old, lapsed=lapsed, check=old.check and ("critical" if is_affected and not lapsed else "passing"))


def aimed_at_sites(rng, state):
    """A change at a peer shows only while a name has failed over to it."""
    site = Ranking(state, View("plain", None)).site
    return ("outage", HOME) if site == HOME else (rng.choice(["peer", "peer", "peer policy"]), site)


def changed_instance(rng, old):
    changes = [{"drained": not old.drained}]
    if old.check:
        changes += [{"check": check} for check in ("passing", "warning", "critical") if check != old.check]
    if old.source in WITH_LEASE:
        changes += [{"lapsed": not old.lapsed}] * 2
    if old.source in WRITABLE:
        changes += [{"weight": 0 if old.weight else 100}, {"priority": 20 if old.priority == 10 else 10}]
    if old.source in WRITABLE and old.source in WITH_STATUS:
        changes.append({"status": "OUT_OF_SERVICE" if old.status == "UP" else "UP"})
    return replace(old, **rng.choice(changes))


def views(rng):
    """Several clients query the plain name, so that one of them could get the cached response of another."""
    clients = [*ZONES, *NETWORKS]
    plain = [View("plain", client) for client in ("eu/a", "us/c", rng.choice([None, "eu/b", "eu/x", "ap/z"]))]
    others = [View(form, rng.choice(clients)) for form in FORMS if form != "plain"]
    return tuple(rng.sample(plain + others, len(plain + others)))
