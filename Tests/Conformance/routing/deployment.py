"""Three real sites, and the requests that bring a service into a state."""

import json
from urllib.parse import quote, urlencode

from model import HOME, LAPSED_LEASE, NETWORKS, NODE_LOCALITY, PEERS, SERVER_TTL, TAG, settings
from servers import wait_for
from sites.linked import following

MARKER, BALLAST = "marker", "ballast"
SITES = (*PEERS, HOME)
OVERDUE = "regdns_replication_leases_overdue"
PRESERVATION = ("--gossip", "127.0.0.1:0", "--preservation", "on", "--lease-min", "1s")


def endpoint(instance):
    host = instance.address if instance.family == 4 else f"[{instance.address}]"
    return f"{host}:{instance.number}"


def service_of(listed):
    """Eureka's names are in upper case."""
    return listed["service_name"].lower()


def number_of(listed):
    """Returns the number of an instance that the HTTP API lists."""
    return int(listed["endpoint"]["value"].rpartition(":")[2])


def lease_of(instance):
    return LAPSED_LEASE if instance.lapsed else instance.lease


def is_overdue(instance):
    """As in Amalgam8, an instance that the HTTP API registers as OUT_OF_SERVICE does not expire."""
    return instance.lapsed and (instance.source, instance.status) != ("http", "OUT_OF_SERVICE")


def registration(service, instance):
    """Returns the fields that the HTTP API and catalog files share."""
    fields = {
        "service_name": service,
        "endpoint": {"type": "tcp", "value": endpoint(instance)},
        "status": instance.status,
        "priority": instance.priority,
        "weight": instance.weight or 1,
        "zero_weight": instance.weight == 0,
        "locality": instance.stated_locality,
        "tags": [TAG] * instance.tagged,
        "checks": instance.check and [{"id": "c", "type": "ttl", "ttl": f"{instance.check_ttl}s"}],
        "ttl_answer": instance.own_ttl,
    }
    return {name: value for name, value in fields.items() if value}


def register_http(node, service, instance):
    body = {**registration(service, instance), "lease": lease_of(instance) or "never"}
    node.call("POST", "/api/v1/instances", body)


def register_consul(node, service, instance):
    body = {"ID": f"{service}-{instance.number}", "Name": service, "Address": instance.address, "Port": instance.number}
    body["Tags"] = [TAG] * instance.tagged
    if instance.stated_locality:
        body["Locality"] = dict(zip(("Region", "Zone"), instance.stated_locality.split("/"), strict=True))
    if instance.check:
        body["Check"] = {"TTL": f"{instance.check_ttl}s"}
    node.call("PUT", "/v1/agent/service/register", body)


def register_eureka(node, service, instance):
    metadata = {"zone": instance.stated_locality, "amalgam8.tags": instance.tagged and TAG}
    fields = {
        "instanceId": f"e{instance.number}",
        "app": service.upper(),
        "hostName": "host",
        "ipAddr": instance.address,
        "port": {"$": instance.number, "@enabled": "true"},
        "status": instance.status,
        "dataCenterInfo": {"name": "MyOwn"},
        "leaseInfo": {"durationInSecs": lease_of(instance) or 1800},
        "metadata": {name: value for name, value in metadata.items() if value},
    }
    node.call("POST", f"/eureka/apps/{service.upper()}", {"instance": fields})


def register_etcd(node, service, instance):
    value = {"host": instance.address, "port": instance.number, "priority": instance.priority}
    value |= {"weight": instance.weight, "ttl": instance.own_ttl or 0}
    lease = lease_of(instance)
    body = urlencode({"value": json.dumps(value), **({"ttl": lease} if lease else {})})
    path = f"/v2/keys/skydns/local/skydns/{service}/k{instance.number}"
    node.call("PUT", path, body, {"Content-Type": "application/x-www-form-urlencoded"})


REGISTER = {"http": register_http, "consul": register_consul, "eureka": register_eureka, "etcd": register_etcd}


def home_flags(peers):
    flags = ["--locality", NODE_LOCALITY, "--consul-domain", "consul", "--transfer", "127.0.0.1/32"]
    for locality, number in NETWORKS.items():
        for network in (f"127.{number}.0.0/16", f"10.{number}.0.0/16", f"fd00:{number}::/32"):
            flags += ["--locality-network", f"{network}={locality}"]
    return flags + following(**{site: [node] for site, node in peers.items()})


class Deployment:
    """Starts the sites with the servers of a `ServerTest`. `states` has the first state of each service."""

    def __init__(self, test, states):
        self.nodes, self.ballast, self.paths, self.states, self.marks = {}, {}, {}, {}, 0
        instances = {site: [(name, each) for name in states for each in states[name].at(site)] for site in SITES}
        for site in SITES:
            self.start(test, site, instances[site])
        for site in SITES:
            self.wait_for_preservation(site)
            self.register(site, instances[site])
        self.home = self.nodes[HOME]
        self.change(states)

    def start(self, test, site, instances):
        catalog = test.directory()
        entries = [registration(service, each) for service, each in instances if each.source == "catalog"]
        (catalog / "default.json").write_text(json.dumps({"instances": entries}))
        flags = home_flags(self.nodes) if site == HOME else ["--export", "*"]
        flags += ["--site", site, "--ttl", SERVER_TTL, "--catalog-files", catalog, "--etcd", "127.0.0.1:0"]
        flags += ["--log-level", "warning", "--history-size", "off", "--lease-max", "1h"]
        node = self.nodes[site] = test.server(*flags, *PRESERVATION, node=f"{site}-1")
        # Preservation lasts only while more than 15% of the leases have expired.
        for port in range(1, 17 + len(instances) // 3):
            node.register(BALLAST, f"10.98.0.1:{port}", lease=LAPSED_LEASE, status="STARTING")

    def wait_for_preservation(self, site):
        """Some of the ballast is removed before preservation starts."""
        node = self.nodes[site]

        def is_preserved():
            listed = node.call("GET", f"/api/v1/instances?status=ALL&service_name={BALLAST}&fields=id")["instances"]
            self.ballast[site] = len(listed)
            return node.metric("regdns_replication_preserving") and node.metric(OVERDUE) == len(listed)

        wait_for(is_preserved, f"{site} preserves leases")

    def register(self, site, instances):
        node = self.nodes[site]
        # A Eureka instance joins a service with a lowercase name only if that service exists when it registers.
        for service, each in sorted(instances, key=lambda pair: pair[1].source == "eureka"):
            if each.source != "catalog":
                REGISTER[each.source](node, service, each)

        def is_complete():
            listed = node.call("GET", "/api/v1/instances?status=ALL&fields=service_name")["instances"] or []
            for each in listed:
                self.paths[service_of(each), number_of(each)] = f"/api/v1/instances/{quote(each['id'], safe='')}"
            return len(listed) == len(instances) + self.ballast[site]

        wait_for(is_complete, f"{site} lists every instance")

    def change(self, states):
        """Sends only the differences from the previous states, and waits until the DNS of the home site has them."""
        for service, new in states.items():
            old = self.states.get(service)
            for index, instance in enumerate(new.instances):
                self.change_instance(service, old and old.instances[index], instance)
            if not old or old.policy != new.policy:
                self.set_policy(HOME, service, settings(new.policy))
            for site in {*new.peer_failover} ^ {*(old.peer_failover if old else ())}:
                self.set_policy(site, service, {"failover": True} if site in new.peer_failover else {})
            self.states[service] = new
        for site, node in self.nodes.items():
            instances = [each for state in self.states.values() for each in state.at(site)]
            count = self.ballast[site] + sum(map(is_overdue, instances))
            wait_for(lambda n=node, c=count: n.metric(OVERDUE) == c, f"{site} preserves {count} leases")
        # The first marker may overtake changes that are sent with it, but the second is sent after them.
        for _ in range(2):
            for site in SITES:
                address = self.mark(site)
                wait_for(lambda s=site, a=address: self.home.addresses(f"{s}._site.{MARKER}") == [a], f"{site} is read")

    def change_instance(self, service, old, new):
        """`old` is None for an instance that has only been registered."""
        node, path = self.nodes[new.site], self.paths[service, new.number]
        registers_again = old and (old.status, old.lapsed) != (new.status, new.lapsed)
        if registers_again:
            REGISTER[new.source](node, service, new)
        lacks_rank = new.source in ("consul", "eureka") and (not old or registers_again)
        if lacks_rank or (old and (old.weight, old.priority) != (new.weight, new.priority)):
            node.call("PATCH", path, {"weight": new.weight, "priority": new.priority})
        check = old.check if old else "pending"
        if new.check and new.check != check:
            # A check is pending until it has passed.
            for state in dict.fromkeys(["passing", new.check] if check == "pending" else [new.check]):
                if new.source == "consul":
                    node.call("PUT", f"/v1/agent/check/update/service:{service}-{new.number}", {"Status": state})
                else:
                    node.call("PUT", f"{path}/checks/c", {"state": state})
        if new.drained != bool(old and old.drained):
            node.call("PUT" if new.drained else "DELETE", f"{path}/drain")

    def set_policy(self, site, service, options):
        if options:
            self.nodes[site].call("PUT", f"/api/v1/policies/{service}", options)
        else:
            self.nodes[site].request("DELETE", f"/api/v1/policies/{service}")

    def mark(self, site):
        """Gives the marker service a new address and returns it. A copy that has it has all earlier changes."""
        self.marks += 1
        address = f"10.99.0.{self.marks}"
        self.nodes[site].register(MARKER, f"{address}:80", instance_id=MARKER, lease="never")
        return address

    def stop(self):
        for node in self.nodes.values():
            node.kill()
