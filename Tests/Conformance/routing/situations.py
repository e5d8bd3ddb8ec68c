"""The situations that scenarios put the server in. A run has each of them, whatever its seed."""

import collections
import itertools

from generator import OPTIONS, SOURCES
from judge import ttl_limits
from model import FAMILIES, FORMS, HOME, NETWORKS, settings
from ranking import EVERYWHERE, Ranking, region_of

HEALTH = ("passing", "warning", "preserved", "critical", "pending", "drained", "not UP")
MINIMUM = 2
MAX_DRAWS = 10_000


def covering(scenarios, size):
    """Takes `size` scenarios, and then those that have a situation which fewer than MINIMUM have."""
    chosen = list(itertools.islice(scenarios, size))
    counts = count(chosen)
    for scenario in itertools.islice(scenarios, MAX_DRAWS):
        rare = [name for name, total in counts.items() if total < MINIMUM]
        if not rare:
            return chosen
        found = count([scenario])
        if any(found[name] for name in rare):
            chosen.append(scenario)
            counts.update(found)
    raise AssertionError(f"the generator no longer produces these situations: {rare}")


def count(scenarios):
    """Returns the number of scenarios that have each situation. One that none has is present with 0."""
    counts = collections.Counter()
    for scenario in scenarios:
        found = collections.defaultdict(bool)
        for name, occurs in situations(scenario):
            found[name] |= bool(occurs)
        for name, occurs in found.items():
            counts[name] += occurs
    return counts


def situations(scenario):
    rankings = [[Ranking(state, view) for view in scenario.views] for state in scenario.states]
    for state, row in zip(scenario.states, rankings, strict=True):
        yield from crossings(state)
        yield "two names of a service choose different sites", len({ranking.site for ranking in row}) > 1
        for view, ranking in zip(scenario.views, row, strict=True):
            yield from decisions(ranking)
            yield f"a {view.form} name fails over to a site", ranking.site != HOME
            yield f"a {view.form} name fails open", ranking.failing
    for form in FORMS:
        yield f"a {form} name is queried", any(view.form == form for view in scenario.views)
    for client in (*NETWORKS, None):
        yield f"a client is in {client or 'no network'}", any(view.client == client for view in scenario.views)
    for (old, before), (new, after) in itertools.pairwise(zip(scenario.states, rankings, strict=True)):
        differs = any(a.selection("SRV") != b.selection("SRV") for a, b in zip(before, after, strict=True))
        yield "a new policy changes a queried name", differs and old.policy != new.policy
        yield "a local change affects a queried name", differs and old.at(HOME) != new.at(HOME)
        is_remote = (old.policy, old.at(HOME)) == (new.policy, new.at(HOME))
        yield "a remote change affects a queried name", differs and is_remote
        yield "a name returns from a site", any(a.site != HOME == b.site for a, b in zip(before, after, strict=True))


def crossings(state):
    """Each option meets each kind of instance."""
    local, options = state.at(HOME), settings(state.policy)
    traits = {f"a {health} instance": any(each.health == health for each in local) for health in HEALTH}
    traits |= {f"the source {source}": any(each.source == source for each in local) for source in SOURCES}
    traits |= {
        "weight 0": any(each.weight == 0 for each in local),
        "several priorities": len({each.priority for each in local}) > 1,
        "both families": len({each.family for each in local}) > 1,
        "no locality": any(not each.locality for each in local),
        "only a region": any(each.locality == region_of(each.locality) for each in local if each.locality),
        "a locality from a network": any(each.network and not each.stated_locality for each in local),
    }
    for option, (trait, occurs) in itertools.product(OPTIONS, traits.items()):
        yield f"{option} with {trait}", option in options and occurs


def decisions(ranking):
    """Each rule decides a result."""
    policy, is_remote, has_healthy = ranking.policy, ranking.site != HOME, ranking.healthy_at(HOME)
    yield "a name without a healthy instance fails over", is_remote and not has_healthy
    yield "a name with a healthy instance fails over below the threshold", is_remote and has_healthy
    yield "a listed site is passed over", is_remote and ranking.site != ranking.listed_sites[0]
    yield "two listed sites are healthy", is_remote and len(ranking.healthy_sites) > 1
    yield "a name fails open because no listed site is healthy", ranking.listed_sites and ranking.failing
    could_fail_over = ranking.is_open and ranking.healthy_sites
    yield "a name stays local although its service fails open", could_fail_over and not is_remote
    yield "only failing instances are left", ranking.failing and not ranking.healthy
    yield "nothing resolves", ranking.members and not ranking.voters
    only_preserved = ranking.preserved and not ranking.healthy
    yield "a name with preserved instances fails over", is_remote and ranking.preserved_at(HOME)
    yield "a preserved instance stays beside a healthy one", ranking.preserved and ranking.healthy
    has_failing = any(each.is_failing for each in ranking.local)
    yield "preserved instances are chosen before failing ones", only_preserved and policy.fail_open and has_failing
    yield "only a peer site has preserved instances", only_preserved and is_remote
    is_closed = policy.fail_open and not ranking.is_open
    yield "a critical instance is above the threshold", is_closed and has_failing
    standbys = [each for each in ranking.healthy + ranking.preserved + ranking.failing if each not in ranking.pool]
    yield "the policy of a peer omits a standby", standbys and not policy.failover
    better = {each.health for each in standbys if each.priority < ranking.priority}
    for health in ("critical", "preserved"):
        yield f"a better priority with a {health} instance is passed over", health in better
    families = {each.family for each in ranking.voters if each in ranking.pool}
    yield "only a standby has one family", any(each.is_healthy and each.family not in families for each in standbys)
    areas = {kind: ranking.area(kind) for kind in FAMILIES}
    yield "the families have different areas", len(families) > 1 and areas["A"] != areas["AAAA"]
    for kind, area in areas.items():
        selection = ranking.selection(kind)
        selected = [each for each in ranking.members if each.number in selection]
        yield "the zone is chosen", area == ranking.client
        yield "the region is chosen", area == region_of(ranking.client)
        yield "no area is eligible", ranking.prefers_local and selected and area == EVERYWHERE
        yield "an area is chosen at a peer site", is_remote and area != EVERYWHERE
        yield "fail-open adds to an area", area and ranking.healthy and any(each.is_failing for each in selected)
        yield "max-answers samples", len(selected) > (policy.max_answers or len(selected))
        yield "weighted orders weight 0", policy.weighted and len({bool(each.weight) for each in selected}) > 1
        for name, flags in {
            "failing instances would make an area eligible": {"failing_vote": True},
            "preserved instances would make an area eligible": {"preserved_vote": True},
            "weight 0 would make an area eligible": {"weights": False},
            "instances without a zone widen an area": {"unlabelled": False},
        }.items():
            yield name, ranking.prefers_local and ranking.healthy and selection != ranking.selection(kind, **flags)
        tightest = {min(limits, key=limits.get) for limits in map(ttl_limits, selected) if limits}
        for limit in ("lease", "check", "own TTL", "--ttl", "remote TTL", "preserved TTL"):
            yield f"a TTL is limited by the {limit}", limit in tightest
