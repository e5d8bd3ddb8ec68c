"""The properties of DNS responses. Each function yields the name of a violated property and the details.

`responses` has one response for each type, all for the same name and client.
"""

from model import FAMILIES, HOME, SERVER_TTL

REMOTE_TTL = PRESERVED_TTL = 5


def selections(ranking, responses):
    """Judges responses that max-answers has not sampled."""
    members = {each.number: each for each in ranking.members}
    for kind, response in responses.items():
        known = {number for number, each in members.items() if each.family in FAMILIES[kind]}
        is_valid = known >= {*response.numbers} and len({*response.numbers}) == len(response.numbers)
        if response.code not in ("NOERROR", "NXDOMAIN") or not is_valid:
            yield "a response has only instances of its name, once each", f"{kind}: {response}"
            return
    selected = {kind: [members[number] for number in response.numbers] for kind, response in responses.items()}
    yield from client_needs(ranking, selected)
    for kind, instances in selected.items():
        if rule := broken_rule(ranking, kind, instances):
            found, expected = sorted(each.number for each in instances), sorted(ranking.selection(kind))
            yield rule, f"{kind} has {found} ({responses[kind].code}), expected {expected}"


def client_needs(ranking, selected):
    """These hold whichever site, priority and area are chosen."""
    both = selected["A"] + selected["AAAA"]
    has_healthy = ranking.healthy_at(HOME) or ranking.healthy_sites
    has_preserved = any(map(ranking.preserved_at, [HOME, *ranking.listed_sites]))
    for kind, instances in {"A with AAAA": both, "SRV": selected["SRV"]}.items():
        found = f"{kind} has {sorted(each.number for each in instances)}"
        has_failing = any(each.is_failing for each in instances)
        if has_healthy and not any(each.is_healthy for each in instances):
            yield "a healthy instance is selected whenever one exists", found
        if has_preserved and not has_healthy and not any(each.is_preserved for each in instances):
            yield "without a healthy instance, a preserved one is selected whenever one exists", found
        if not all(each.is_healthy or each.is_preserved or each.is_failing for each in instances):
            yield "no drained, pending or not-UP instance is selected", found
        if has_failing and not ranking.is_open:
            yield "a critical instance is selected only below the fail-open threshold", found
        if has_failing and ranking.healthy_sites:
            yield "no critical instance is selected while a listed site is healthy", found
    everything = both + selected["SRV"]
    found = ", ".join(f"{kind} has {sorted(each.number for each in instances)}" for kind, instances in selected.items())
    if len({each.site for each in everything}) > 1:
        yield "all types have one site", found
    if ranking.policy.failover and len({each.priority for each in everything}) > 1:
        yield "failover chooses one priority for both families", found


def broken_rule(ranking, kind, instances):
    """Names the first step of the ranking that a selection contradicts."""
    found, expected = {each.number for each in instances}, ranking.selection(kind)
    if found == expected or found in ranking.acceptable_selections(kind):
        return None
    if any(each.site != ranking.site for each in instances) or (ranking.site != HOME and not found):
        return "a name that is down or fails open goes to the first healthy site, and no other name does"
    if any(each not in ranking.pool for each in instances):
        return "the priority is chosen among the healthy instances"
    for rule, flags in {
        "failing instances do not make an area eligible": {"failing_vote": True},
        "preserved instances do not make an area eligible": {"preserved_vote": True},
        "weight 0 does not make an area eligible": {"weights": False},
        "instances without a zone count toward min-local": {"unlabelled": False},
    }.items():
        if found == ranking.selection(kind, **flags):
            return rule
    if found < expected and expected - found <= {each.number for each in ranking.failing}:
        return "fail-open adds the failing instances of the chosen priority and area"
    return "the selection is the nearest eligible area of the chosen priority"


def samples(ranking, responses, unsampled):
    """Compares responses under the whole policy with those that the server gives without max-answers."""
    weights = {each.number: each.weight for each in ranking.members}
    for kind, response in responses.items():
        sample, selection = response.numbers, unsampled[kind].numbers
        found = f"{kind} has {sample} of {sorted(selection)}"
        size = min(len(selection), ranking.policy.max_answers or len(selection))
        if not {*sample} <= {*selection} or not len(sample) == len({*sample}) == size:
            yield "a response is the selection, or max-answers of its instances", found
        elif ranking.policy.weighted and kind != "SRV":
            order = [bool(weights.get(number)) for number in sample + [*{*selection} - {*sample}]]
            if any(order[index] < max(order[index:]) for index in range(len(sample))):
                yield "weighted puts weight 0 last", found


def ttl_limits(instance):
    """Returns each limit of an instance's TTL. Its own TTL replaces those of its check and of the server."""
    limits = {"lease": instance.lease, "own TTL": instance.own_ttl, "remote TTL": instance.site != HOME and REMOTE_TTL}
    limits["preserved TTL"] = instance.lapsed and PRESERVED_TTL
    if not instance.own_ttl:
        limits["check"] = instance.check and instance.check_ttl
        limits["--ttl"] = SERVER_TTL
    return {name: seconds for name, seconds in limits.items() if seconds}


def ttls(ranking, responses):
    members = {each.number: each for each in ranking.members}
    for kind, response in responses.items():
        for number, ttl in response.answers + response.additional:
            for limit, seconds in ttl_limits(members[number]).items() if number in members else ():
                if ttl > seconds:
                    details = f"{kind} gives {number} the TTL {ttl}, but its {limit} is {seconds}"
                    yield "no TTL exceeds the lease, the check or the configured value", details
