"""Makes a short history of one instance, and reads it from the dashboard's list of changes."""

import datetime
import re
import time

from servers import wait_for

EVENTS = ["undrained", "drained", "check passed", "registered"]


def rows(server):
    """Returns the events and the time of each row."""
    found = re.findall(r"<tr data-key=.*?</tr>", server.call("GET", "/ui/changes"))
    return [
        (
            ", ".join(re.findall(r'class="status \w+">([^<]*)', row)),
            datetime.datetime.fromisoformat(re.search(r'datetime="([^"]*)', row)[1]).timestamp(),
        )
        for row in found
    ]


def make_history(server):
    """Returns a time after the registration's second, and before the other changes."""
    server.register("web", "10.0.0.1:80", {"type": "ttl", "ttl": "1h"}, instance_id="a", lease="never")
    start = int(time.time()) + 1
    wait_for(lambda: time.time() >= start, "the next second")
    server.call("PUT", "/api/v1/instances/a/checks/ttl", {"state": "passing"})
    wait_for(lambda: server.health("a")["state"] == "passing", "the check passes")
    server.call("PUT", "/api/v1/instances/a/drain")
    server.call("DELETE", "/api/v1/instances/a/drain")
    return start
