"""Two scoped clients use each other's names as tags, directories and VIP addresses, and restart all the time."""

import json
import os
import random
import urllib.parse
from dataclasses import dataclass, field

from test_ownership import OwnershipTest, at
from test_scopes import FORM, SKY, b64, eureka


@dataclass
class Client:
    service: str
    token: str
    network: str
    # Until a service's first registration, its name is only a tag.
    has_registered: bool = False
    # The request that removes each instance or key, by the DNS name that it has to itself.
    stops: dict = field(default_factory=dict)


class Interleaved(OwnershipTest):
    def act(self, rng, client, other, address):
        own = client.service
        name, tag = f"{own}{rng.randrange(3)}", rng.choice([other, other.upper(), f"{other}0", "v1"])
        directories = rng.choices([other, f"{other}1", "x1", "v1"], k=rng.randrange(3))
        path = "/".join([*directories, own, f"x{rng.randrange(3)}"])
        vip = rng.choice([own, other, f"{other}.corp", f"{own}.corp"])
        native = at(own, name, address, tags=[tag])
        service = {"Name": own, "ID": name, "Address": address, "Port": 80, "Tags": [tag]}
        document = eureka(own.upper(), instanceId=name, ipAddr=address, hostName=address, vipAddress=vip)
        value = urllib.parse.urlencode({"value": json.dumps({"host": address})})
        delete_key = ("POST", "/v3/kv/deleterange", {"key": b64(f"{SKY}/{path}")})
        key_name, app = ".".join(reversed(path.split("/"))), f"/eureka/apps/{own.upper()}"
        dns_name, start, stop = rng.choice([
            (f"{name}.{own}", ("POST", "/api/v1/instances", native), ("DELETE", f"/api/v1/instances/{name}")),
            (f"n1-{name}.{own}", ("PUT", "/v1/agent/service/register", service),
                ("PUT", f"/v1/agent/service/deregister/{name}")),
            (f"{own}-{name}.{own}", ("POST", app, document), ("DELETE", f"{app}/{name}")),
            (key_name, ("PUT", f"/v2/keys{SKY}/{path}", value, FORM), delete_key),
            (key_name, ("POST", "/v3/kv/put", self.put(path, address)), delete_key),
        ])  # fmt: skip
        if rng.random() < 0.25:
            while client.stops:
                self.ok(client.token, *client.stops.popitem()[1])
        elif self.send(client.token, *start)[0] < 300:
            client.stops[dns_name] = stop
            client.has_registered |= dns_name.count(".") == 1

    def answers(self, client):
        """What the names of a client's service and instances return."""
        names = [*client.stops, *([client.service, f"{client.service}.v1"] if client.has_registered else [])]
        return {name: sorted(self.node.addresses(name)) for name in names}

    def check(self, client):
        for name, addresses in self.answers(client).items():
            self.assertEqual([each for each in addresses if not each.startswith(f"{client.network}.")], [], name)
            self.assertTrue(addresses or name not in client.stops, f"{name} does not resolve")
        for vip in (client.service, f"{client.service}.corp"):
            status, text = self.send(client.token, "GET", f"/eureka/vips/{vip}")
            self.assertEqual(status, 200, text)
            apps = {app["name"] for app in json.loads(text)["applications"]["application"]}
            self.assertLessEqual(len(apps), 1, f"the VIP address {vip} is shared")

    def interleave(self, seed):
        self.node.kill()
        self.node = self.server(*self.auth, node="n1")
        rng, clients = random.Random(seed), [Client("pay", self.pay, "10.0"), Client("shop", self.shop, "10.6")]
        for step in range(300):
            client, other = rng.sample(clients, 2)
            try:
                before = self.answers(other)
                self.act(rng, client, other.service, f"{client.network}.{step >> 8}.{step & 255}")
                self.assertEqual(self.answers(other), before)
                self.check(client)
            except AssertionError as error:
                error.add_note(f"at step {step}, with {[list(each.stops) for each in (client, other)]}")
                raise

    def test_neither_changes_the_names_of_the_other(self):
        first = int(os.environ.get("REGDNS_SEED", "1"))
        for seed in range(first, first + 8):
            with self.subTest(seed=seed):
                self.interleave(seed)
