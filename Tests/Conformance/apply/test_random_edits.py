"""Two teams apply random edits of their files to three gossip nodes, beside clients that register.

After each run, every node matches the files, the clients' entries are untouched, and an undo restores the state before,
including the owners. $REGDNS_SEED selects the edits, and $APPLY_ROUNDS their number.
"""

import copy
import json
import os
import random
import threading
from concurrent.futures import ThreadPoolExecutor

import yaml
from servers import wait_for
from support import TTL_CHECK, ApplyTest, content, instances, offers, policies

SEED, ROUNDS = int(os.environ.get("REGDNS_SEED", 1)), int(os.environ.get("APPLY_ROUNDS", 30))
TEAMS = ("red", "blue")
# The teams and the clients share these services.
SERVICES = ("web", "db", "cache", "queue")
FIELDS = {
    "weight": [0, 1, 50, 65535],
    "priority": [0, 1, 20],
    "tags": [["a"], ["a", "b"], ["true", "1.10"]],
    "metadata": [{"version": 2}, {"a": {"b": [1, None]}, "é": "x: y"}],
    "text": ["hello", "two\nlines"],
    "ttl_answer": [5, 300],
    "locality": ["eu/a", "us/b"],
    "status": ["STARTING", "OUT_OF_SERVICE", "DOWN"],
    "checks": [[{"id": "ttl", **TTL_CHECK}], [{"id": "disk", "type": "ttl", "ttl": "2h"}]],
}
OPTIONS = {"failover": [True], "weighted": [True], "max_answers": [1, 3], "fail_open": [50]}
CLIENT_POLICY = {"client": {"failover": True}}


def as_entry(instance):
    """Converts an instance of the HTTP API to a file's entry. A derived ID is omitted."""
    found = {name: instance[name] for name in ("service_name", "ttl", *FIELDS) if name in instance}
    found |= {name: 0 for name in ("weight", "priority") if instance.get(f"zero_{name}")}
    found |= {"endpoint": instance["endpoint"]["value"], "status": instance.get("owner_status", instance["status"])}
    # Without a ttl_answer, the server derives this one from the TTL checks.
    if "checks" in found and found.get("ttl_answer") == 3600:
        del found["ttl_answer"]
    if instance["id"].startswith("id-"):
        found["instance_id"] = instance["id"]
    return {name: value for name, value in found.items() if (name, value) != ("status", "UP")}


def key(entry):
    return entry.get("instance_id") or f"{entry['service_name']} {entry['endpoint']}"


class Model:
    """The entries of each team's files, by a key that identifies the instance or the policy."""

    def __init__(self, generator):
        self.random, self.serial = generator, 0
        self.entries = {team: {} for team in TEAMS}

    def address(self):
        self.serial += 1
        return f"10.0.{self.serial // 250}.{self.serial % 250 + 1}:80"

    def sample(self, choices):
        names = self.random.sample(list(choices), self.random.randint(1, 3))
        return {name: self.random.choice(choices[name]) for name in names}

    def edit(self, team):
        """Makes one random edit. Returns whether it moved an entry from the other team."""
        own, other = self.entries[team], self.entries[TEAMS[team == TEAMS[0]]]
        action = self.random.choice(["add", "add", "add", "set", "set", "unset", "move", "remove", "policy", "take"])
        service, listed = self.random.choice(SERVICES), [name for name in own if not name.startswith("policy ")]
        if action == "policy" and f"policy {service}" not in other:
            own[f"policy {service}"] = {"service": service, **self.sample(OPTIONS)}
        elif action == "take" and other:
            name = self.random.choice(list(other))
            own[name] = other.pop(name)
            return True
        elif action == "remove" and own:
            del own[self.random.choice(list(own))]
        elif action in ("set", "unset", "move") and listed:
            entry = own.pop(self.random.choice(listed))
            if action == "set":
                entry |= self.sample(FIELDS)
            elif action == "unset":
                removed = self.sample({name: [None] for name in FIELDS})
                entry = {name: value for name, value in entry.items() if name not in removed}
            else:
                entry |= {"service_name": service, "endpoint": self.address()}
            own[key(entry)] = entry
        else:
            entry = {"service_name": service, "endpoint": self.address(), **self.sample(FIELDS)}
            if self.random.random() < 0.5:
                entry["instance_id"] = f"id-{self.serial}"
            own[key(entry)] = entry
        return False

    def files(self, team):
        """Distributes a team's entries randomly over YAML and JSON files. In YAML, shared values get anchors."""
        documents = {name: {"instances": [], "policies": []} for name in ("a.yaml", "b.json", "eu/c.yml")}
        entries = list(self.entries[team].values())
        for entry in self.random.sample(entries, len(entries)):
            document = self.random.choice(list(documents.values()))
            document["policies" if "service" in entry else "instances"].append(entry)
        return {name: (json.dumps if "json" in name else yaml.safe_dump)(each) for name, each in documents.items()}

    def everything(self):
        return self.entries[TEAMS[0]] | self.entries[TEAMS[1]]


class Clients:
    """Registers leased and permanent instances on all nodes, and renews the leases."""

    def __init__(self, nodes):
        self.nodes, self.registered = nodes, {}

    def register_until(self, is_done):
        """Registers a few instances, and then sends heartbeats until the event is set."""
        for _ in range(3):
            number = len(self.registered)
            node, service = self.nodes[number % 3], SERVICES[number % 4]
            address, lease = f"10.1.{number // 250}.{number % 250 + 1}:80", 600 if number % 2 else "never"
            node.register(service, address, instance_id=f"client-{number}", lease=lease, tags=["client"])
            fields = {"service_name": service, "endpoint": address, "tags": ["client"]}
            self.registered[f"client-{number}"] = fields | ({"ttl": lease} if number % 2 else {})
            if number % 2:
                leased = node, f"client-{number}"
            is_done.wait(0.03)
        while True:
            leased[0].call("PUT", f"/api/v1/instances/{leased[1]}/heartbeat")
            if is_done.wait(0.05):
                return


class RandomEdits(ApplyTest):
    def setUp(self):
        self.nodes, self.random = self.cluster(3), random.Random(SEED)
        self.model, self.clients = Model(self.random), Clients(self.nodes)
        self.nodes[0].call("PUT", "/api/v1/policies/client", CLIENT_POLICY["client"])

    def beside_clients(self, action):
        is_done = threading.Event()
        with ThreadPoolExecutor(1) as pool:
            clients = pool.submit(self.clients.register_until, is_done)
            try:
                return action()
            finally:
                is_done.set()
                clients.result()

    def expect(self, read, expected):
        """Waits until `read` returns the expected value for every node, and otherwise shows the difference."""
        for node in self.nodes:
            try:
                wait_for(lambda node=node: read(node) == expected, "the node has the expected state")
            except AssertionError:
                self.assertEqual(read(node), expected, node.name)

    def expect_files(self, entries):
        def read(node):
            found, rules = instances(node), policies(node)
            clients = {name: as_entry(found.pop(name)) for name in list(found) if name.startswith("client-")}
            client_policy = {name: rules.pop(name) for name in CLIENT_POLICY if name in rules}
            applied = {key(entry): entry for entry in map(as_entry, found.values())}
            applied |= {f"policy {service}": {"service": service, **rule} for service, rule in rules.items()}
            return applied, len(found) + len(rules), clients, client_policy

        self.expect(read, (entries, len(entries), self.clients.registered, CLIENT_POLICY))

    def applied(self, node):
        """Returns the stored form of the teams' entries, which includes their owners."""
        return [line for line in content(node) if '"instance_id":"client-' not in line]

    def play_round(self):
        team, (node, other) = self.random.choice(TEAMS), self.random.sample(self.nodes, 2)
        before, stored = copy.deepcopy(self.model.entries), self.applied(node)
        self.expect(self.applied, stored)
        old = before[TEAMS[0]] | before[TEAMS[1]]
        takes_over = any([self.model.edit(team) for _ in range(self.random.randint(1, 5))])
        wanted = self.model.entries[team]
        # An entry that the team took and then removed or renamed in the same round still belongs to the other team.
        for owner in set(TEAMS) - {team}:
            self.model.entries[owner] = {name: entry for name, entry in before[owner].items() if name not in wanted}
        expected = {
            "created": sum(name not in old for name in wanted),
            "changed": sum(name in old and before[team].get(name) != entry for name, entry in wanted.items()),
            "deleted": sum(name not in wanted for name in before[team]),
            "unchanged": sum(before[team].get(name) == entry for name, entry in wanted.items()),
        }
        words = (self.tree(self.model.files(team)), "--managed-by", team, "--prune", "--allow-empty")
        flags = ["--take-over"] if takes_over else []

        def apply(target):
            result = self.beside_clients(lambda: self.apply(target, *words, *flags, **expected))
            self.expect_files(self.model.everything())
            self.expect(self.applied, self.applied(target))
            return result

        result = apply(node)
        if wanted == before[team]:
            self.assertEqual(offers(result), [])
            return
        self.beside_clients(lambda: self.undo(result))
        self.expect_files(old)
        self.expect(self.applied, stored)
        apply(other)
        self.apply(node, *words, "--check", unchanged=len(wanted))

    def test_random_edits(self):
        self.expect_files({})
        for number in range(ROUNDS):
            try:
                self.play_round()
            except AssertionError as error:
                error.add_note(f"in round {number} of REGDNS_SEED={SEED}")
                raise
        for team in TEAMS:
            self.sync(self.random.choice(self.nodes), team, deleted=len(self.model.entries[team]))
        self.expect_files({})
