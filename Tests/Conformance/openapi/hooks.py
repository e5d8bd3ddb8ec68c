"""What a schema cannot say of this API's bodies."""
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
    """To a schema 1.0 is a whole number, and to Amalgam8's registry it is none."""
    return whole(body)


@schemathesis.hook
def before_call(context, case, kwargs):
    """The schema cannot express that a ttl hides an invalid lease. Unlike map_body, this runs in every phase."""
    body = case.body
    if isinstance(body, dict) and "lease" in body and type(body.get("ttl")) is int and 0 < body["ttl"] < 2**32:
        case.body = {**body, "ttl": 0}
