"""The properties of what the HTTP API claims about DNS. Each function yields a violated property and the details."""

import math

from model import HOME, View
from ranking import Ranking


def fields(state, listed):
    """Judges `dns`, `standby` and `share`, which describe the plain name."""
    ranking = Ranking(state, View("plain", None))
    for instance in state.at(HOME):
        claims = {name: listed[instance.number].get(name) for name in ("dns", "standby", "share")}
        found = f"{instance.number} has {claims}"
        resolves = instance.is_healthy or instance.is_preserved or (instance.is_failing and ranking.is_open)
        if claims["dns"] != resolves:
            yield "`dns` is true for the instances that resolve", found
        if bool(claims["standby"]) != (resolves and instance not in ranking.pool):
            yield "`standby` marks the instances that failover or site failover omits", found
        if claims["share"] is not None or state.policy.weighted:
            expected = shares(state, instance)
            if not any(math.isclose(claims["share"] or 0, share, abs_tol=0.001) for share in expected):
                yield "`share` is the fraction of responses that start with the instance", f"{found}, not {expected}"


def shares(state, instance):
    """Returns the acceptable shares, which are for clients in the instance's own zone."""
    view = View("plain", instance.locality)
    ranking = Ranking(state, view, prefer_local=state.policy.prefer_local and bool(instance.locality))
    kind, results = "A" if instance.family == 4 else "AAAA", set()
    for selection in ranking.acceptable_selections(kind):
        weights = {each.number: served_weight(each) for each in ranking.members if each.number in selection}
        if not state.policy.weighted or not any(weights.values()):
            weights = dict.fromkeys(weights, 1)
        results.add(weights.get(instance.number, 0) / (sum(weights.values()) or 1))
    return results


def served_weight(instance):
    """As in Consul, `Weights.Warning` applies during a warning, and is 1 by default."""
    return min(instance.weight, 1) if (instance.source, instance.check) == ("consul", "warning") else instance.weight


def nearest(state, locality, listed):
    """Judges `?locality=`, which selects among the local instances of both families."""
    ranking = Ranking(state, View("plain", locality), local_only=True, prefer_local=True)
    if {*listed} not in ranking.acceptable_selections("SRV"):
        details = f"?locality={locality} lists {sorted(listed)}, expected {sorted(ranking.selection('SRV'))}"
        yield "`?locality=` selects as DNS does", details


def explanation(lookup, response):
    """Compares `/api/v1/lookup` with the SRV response that the same client got from DNS."""
    answers, expected = sorted(int(each["data"].split()[2]) for each in lookup["answers"]), sorted(response.numbers)
    if answers != expected:
        yield "`lookup` has the answer of DNS", f"`lookup` has {answers}, and DNS has {expected}"
    included = [each["text"] for each in lookup["why"] if each["what"] == "instance"]
    if len(included) != len(answers):
        yield "`lookup` explains each instance of its answer, and no other", f"{answers} is explained as {included}"
