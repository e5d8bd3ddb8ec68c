"""Adjusts generated request bodies for the rules that a schema cannot express."""
import copy

import schemathesis


def whole(value):
    if isinstance(value, float) and value.is_integer():
        return int(value)
    if isinstance(value, list):
        return [whole(part) for part in value]
    if isinstance(value, dict):
        return {name: whole(part) for name, part in value.items()}
    return value


@schemathesis.hook
def map_body(context, body):
    """JSON Schema accepts 1.0 as an integer, but Amalgam8's registry does not."""
    return whole(body)


@schemathesis.hook
def before_call(context, case, kwargs):
    """The schema cannot express that a ttl hides an invalid lease. Unlike map_body, this runs in every phase."""
    body = case.body
    if isinstance(body, dict) and "lease" in body and type(body.get("ttl")) is int and 0 < body["ttl"] < 2**32:
        case.body = {**body, "ttl": 0}
    if isinstance(body, dict) and isinstance(body.get("checks"), list):
        case.body = {**case.body, "checks": without_probes(body["checks"], case.meta.generation.mode.is_positive)}
    # An empty ID means "choose one", so inferred links must not use it in a path.
    if isinstance(body, dict) and body.get("instance_id") == "" and case.path == "/api/v1/instances":
        case.body = {name: value for name, value in case.body.items() if name != "instance_id"}
    # A bulk heartbeat has one holder for each ID.
    is_valid_heartbeat = case.path == "/api/v1/heartbeats" and case.meta.generation.mode.is_positive
    if is_valid_heartbeat and isinstance(body, dict) and isinstance(body.get("holders"), list):
        case.body = {**body, "holders": (body["holders"] + [""] * len(body["ids"]))[: len(body["ids"])]}
    # The service in a policy must match the path.
    if isinstance(body, dict) and case.path.startswith("/api/v1/policies/") and isinstance(body.get("service"), str):
        case.body = {name: value for name, value in body.items() if name != "service"}
    if isinstance(body, dict) and case.path == "/api/v1/apply":
        adjust_apply(case)


def adjust_apply(case):
    """Removes the probes from every batch, and makes a valid batch follow the rules that involve several fields."""
    is_valid = case.meta.generation.mode.is_positive
    body = case.body = copy.deepcopy(case.body)
    instances = body.get("instances")
    for instance in instances if isinstance(instances, list) else []:
        if not isinstance(instance, dict):
            continue
        if isinstance(instance.get("checks"), list):
            instance["checks"] = without_probes(instance["checks"], is_valid)
        # The server also reads an integer in quotes.
        for name in ("priority", "weight", "ttl_answer"):
            if isinstance(instance.get(name), str):
                instance[name] += "x"
    if not is_valid:
        return
    # The pattern of an address is only approximate, and no two entries may have the same ID or service.
    for index, instance in enumerate(instances or []):
        endpoint, address = instance["endpoint"], "10.0.0.1:%d" % (index + 1)
        if isinstance(endpoint, str):
            instance["endpoint"] = address
        elif endpoint.get("type") != "user":
            endpoint["value"] = address
        instance["instance_id"] = "%d-%s" % (index, (instance.get("instance_id") or "")[:250])
    for index, policy in enumerate(body.get("policies") or []):
        policy["service"] = "%d-%s" % (index, policy["service"][:120])
    if prune := body.get("prune"):
        for name in prune:
            prune[name] = prune[name] and ["old-%d" % index for index in range(len(prune[name]))]
        case.query = {"managed_by": "generated", **(case.query or {})}
    room = 256
    for owner in (body, body.get("prune") or {}):
        for name in ("instances", "policies"):
            if owner.get(name):
                owner[name] = owner[name][:room]
                room -= len(owner[name])


def without_probes(checks, is_valid):
    """Turns active checks into TTL checks, so that the server never probes a generated address.

    The schema cannot express which fields each type of check has, so valid lists are replaced entirely."""
    if is_valid:
        return [{"type": "ttl", "ttl": "30s"} for _ in checks]
    active = ("http", "https", "tcp", "grpc")
    return [{**one, "type": "ttl"} if isinstance(one, dict) and one.get("type") in active else one for one in checks]
