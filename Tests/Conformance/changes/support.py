"""What the tests of this suite share."""

import json
import os
import re
import subprocess
from unittest import mock

from memory.ballast import start_store
from servers import ServerTest, wait_for


def command(node, name, *arguments):
    return [os.environ["REGDNS"], name, "--server", f"http://{node.http}", *map(str, arguments)]


def run(node, *arguments):
    return subprocess.run(
        command(node, *arguments), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, check=False
    )


def output(node, *arguments):
    """Returns the JSON output of a command that must succeed."""
    result = run(node, *arguments, "--output", "json")
    if result.returncode != 0:
        raise AssertionError(f"{arguments} exited with {result.returncode}: {result.stderr}")
    return json.loads(result.stdout)


def token(secret, namespace, *scope):
    arguments = [os.environ["REGDNS"], "token", "--jwt-secret-file", secret, "--namespace", namespace, *scope]
    return subprocess.check_output(arguments, text=True, timeout=60).strip()


def srv(node, service):
    """Returns the priority and the weight of each SRV record, by its port."""
    fields = [record[4][:3] for record in node.records(service, "SRV")]
    return {port: (priority, weight) for priority, weight, port in fields}


def down(node, headers=None):
    """Returns the cause for each service that is down."""
    services = node.call("GET", "/api/v1/down-services", None, headers)["services"]
    return {service["service_name"]: service["cause"] for service in services}


def expire(node, service):
    """Lets the only instance of a new service expire. The node needs a low `--lease-min`."""
    node.register(service, "10.0.0.1:80", instance_id=f"{service}-1", ttl=1)
    wait_for(lambda: service in down(node), f"{service} is down")


def history(node, query="", headers=None):
    return node.call("GET", f"/api/v1/history?{query}", None, headers)["entries"]


def events(entries):
    """Returns a line such as `web/w1 registered` for each event, oldest first."""
    return [
        f"{change['name']} {event['type']}" + (f": {event['detail']}" if "detail" in event else "")
        for entry in reversed(entries)
        for change in entry["changes"]
        for event in change["events"]
    ]


def etcdctl(node, *arguments):
    words = ["etcdctl", "--endpoints", f"http://{node.etcd}", *arguments]
    return subprocess.check_output(words, env={**os.environ, "ETCDCTL_API": "3"}, text=True, timeout=60)


def page(node, path):
    """Returns the text of a dashboard page."""
    return " ".join(re.sub("<[^>]*>", " ", node.call("GET", path)).split())


def eureka_instance(app, lease=90):
    fields = {"instanceId": "e1", "hostName": "e1", "app": app, "ipAddr": "10.0.0.5", "vipAddress": app.lower()}
    fields |= {"status": "UP", "port": {"$": 80, "@enabled": "true"}, "dataCenterInfo": {"name": "MyOwn"}}
    return {"instance": {**fields, "leaseInfo": {"durationInSecs": lease}}}


class ChangeTest(ServerTest):
    def pair(self, store, *flags):
        """Starts two nodes that share their data by `gossip`, or through `etcd` or `redis`."""
        if store == "gossip":
            return self.cluster(2, *flags)
        flags = (*start_store(self, store), *flags)
        return [self.server(*flags, node=name) for name in ("n1", "n2")]

    def tenants(self, *flags):
        """Returns a server with JWTs, and a function that takes the arguments of `token` and returns headers."""
        secret = self.directory() / "secret"
        secret.write_text("a secret of more than thirty-two bytes")
        node = self.server("--auth", "jwt", "--jwt-secret-file", secret, *flags)
        return node, lambda *arguments: {"Authorization": "Bearer " + token(secret, *arguments)}

    def released(self, variable="REGDNS_LATEST"):
        """Returns a context in which servers start with the binary that `variable` names, by default that of 0.3.0."""
        if variable not in os.environ:
            self.skipTest(f"{variable} does not name the binary of a release")
        return mock.patch.dict(os.environ, REGDNS=os.environ[variable])
