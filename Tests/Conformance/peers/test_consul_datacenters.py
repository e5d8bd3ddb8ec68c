"""Reads with `?dc=`: two sites respond as two federated Consul datacenters do. Writes go to dc2, and reads to dc1."""

import shutil
import tempfile
import threading
import urllib.parse
from pathlib import Path

import programs
import test_consul_dns
from differential import NODE, Consul, DifferentialTest, Pair, send
from servers import Server, enter_private_network, wait_for
from test_consul_catalog import ADDITIONS, check

READS = ("catalog/service/mail", "health/service/mail", "health/checks/mail")


def setUpModule():
    enter_private_network()


class DatacenterTest(DifferentialTest):
    @classmethod
    def setUpClass(cls):
        directory = Path(tempfile.mkdtemp(prefix="regdns-test-"))
        cls.addClassCleanup(shutil.rmtree, directory, ignore_errors=True)
        local_port, remote_port = programs.free_ports(2)
        cls.remote = Pair(
            Consul(directory, wan_port=remote_port, datacenter="dc2"),
            Server(directory, "--node", NODE, "--site", "dc2", "--export", "*"),
        )
        cls.addClassCleanup(cls.remote.consul.program.kill)
        cls.addClassCleanup(cls.remote.regdns.kill)
        cls.remote.regdns.start()
        cls.remote.consul.wait_until_ready()
        cls.consul_settings = {"wan_port": local_port, "retry_join_wan": [f"127.0.0.1:{remote_port}"]}
        cls.regdns_flags = ("--site", "dc1", "--peer-site", f"dc2=http://{cls.remote.regdns.http}")
        super().setUpClass()
        for address in (cls.consul.http, cls.regdns.http):
            wait_for(lambda at=address: send(at, "GET", "/v1/catalog/services?dc=dc2")[0] == 200, "dc2 is known", 60)

    def tearDown(self):
        self.remote.map(lambda server: self.empty(server.http))
        super().tearDown()

    def write(self, path, body=None):
        statuses = self.remote.map(lambda server: send(server.http, "PUT", f"/v1/{path}", body)[0])
        self.assertEqual(statuses, Pair(200, 200))

    def read(self, path, query="", differs=()):
        return self.get(f"/v1/{path}?dc=dc2&{query}", differs=(*ADDITIONS, *differs), settle=10)

    @staticmethod
    def node(number, **fields):
        return {
            "Node": ["north", "South", "west"][number],
            "ID": f"{number + 1:08x}-2222-3333-4444-555555555555",
            "Address": f"10.0.0.{number + 1}",
            "TaggedAddresses": {"wan": "192.0.2.1"},
            "NodeMeta": {"rack": f"r{number}"},
            **fields,
        }

    def mail(self):
        plain = {"Service": "mail", "Tags": ["Live"], "Port": 25, "Weights": {"Passing": 7, "Warning": 2}}
        full = {**plain, "ID": "a", "Address": "10.1.0.1", "Meta": {"team": "a"}, "EnableTagOverride": True}
        full["TaggedAddresses"] = {"wan": {"Address": "192.0.2.9", "Port": 2525}}
        for node in (
            self.node(0, Service=plain, Checks=[check("smtp", "passing", "mail"), check("disk")]),
            self.node(0, Service=full, Checks=[{**check("tls", "warning", "a"), "Notes": "see the wiki"}]),
            self.node(1, Service={"Service": "mail"}, Checks=[check("smtp", "critical", "mail")]),
            self.node(2, Service=plain, Checks=[check("power", "critical")]),
            self.node(2, Service={"Service": "Chat room"}),
        ):
            self.write("catalog/register", node)
        self.assertEqual(len(self.read("catalog/service/chat%20room").regdns), 1)

    def test_datacenters(self):
        self.assertEqual(self.get("/v1/catalog/datacenters").regdns, ["dc1", "dc2"])
        for name in ("dc3", "DC2"):
            self.assertEqual(self.get(f"/v1/health/service/mail?dc={name}", differs="header.X-*").status.regdns, 500)

    def test_reads_of_a_service(self):
        self.mail()
        for path in READS:
            for query in ("", "passing", "tag=live", "tag=live&tag=x", "node-meta=rack:r0", "near=west", "consistent"):
                self.read(path, query)
            self.read(path.replace("mail", "missing"))
            self.read(path.replace("mail", ""))
            self.assertEqual(self.get(f"/v1/{path}?dc=dc1").regdns, [])
        filters = ("ServiceTaggedAddresses.wan.Port == 2525", 'Service.Meta.team == "a"', 'Status == "warning"')
        for path, text in zip(READS, filters, strict=True):
            self.assertEqual(len(self.read(path, "filter=" + urllib.parse.quote(text)).regdns), 1)

    def test_the_list_of_services(self):
        self.mail()
        # A site does not export its own nodes as a service.
        self.assertEqual(self.read("catalog/services", "", ["body.consul"]).regdns, {"Chat room": [], "mail": ["Live"]})
        self.assertEqual(self.read("catalog/services", "node-meta=rack:r1").regdns, {"mail": []})

    def test_checks_by_state(self):
        self.mail()
        # Only the nodes of exported instances are known.
        self.write("agent/service/register", {"Name": "web"})
        for state in ("any", "passing", "warning", "critical"):
            self.assertTrue(self.read(f"health/state/{state}").regdns)
        self.read("health/state/any", "node-meta=rack:r2")
        self.read("health/state/")

    def test_a_service_of_an_agent(self):
        for path, body, passing in (
            ("service/register", {"Name": "mail", "Address": "10.1.0.1", "Port": 25, "Check": {"TTL": "1h"}}, 0),
            ("check/pass/service:mail", None, 1),
            ("maintenance?enable=true&reason=disk", None, 0),
            ("maintenance?enable=false", None, 1),
            ("service/maintenance/mail?enable=true&reason=upgrade", None, 0),
        ):
            self.write(f"agent/{path}", body)
            wait_for(lambda: self.read(READS[1]).regdns, "it is listed")
            wait_for(lambda count=passing: len(self.read(READS[1], "passing").regdns) == count, path)
            for each in READS:
                self.read(each)

    def test_blocking_queries(self):
        self.mail()
        for path, change in (
            (READS[0], self.node(0, NodeMeta={"rack": "new"})),
            (READS[0], self.node(0, Address="10.0.0.9")),
            (READS[1], self.node(2, Checks=[check("power", "warning")])),
            (READS[2], self.node(1, Checks=[check("smtp", "passing", "mail")])),
            ("health/service/new", self.node(1, Service={"Service": "new"})),
            ("catalog/services", self.node(2, Service={"Service": "new"})),
        ):
            before = self.read(path, "", ["body.consul"]).index
            timer = threading.Timer(0.1, self.write, ("catalog/register", change))
            timer.start()
            after = self.get(f"/v1/{path}?dc=dc2&wait=20s&index={{}}", before, differs="body*").index
            timer.join()
            self.assertTrue(after.consul > before.consul and after.regdns > before.regdns, path)
            self.read(path, "", ["body.consul"])

    def test_dns(self):
        self.mail()
        tagged = {"lan_ipv6": {"Address": "2001:db8::1", "Port": 80}}
        dual = {"Service": "web", "Address": "10.1.0.2", "TaggedAddresses": tagged}
        self.write("catalog/register", self.node(0, Address="10.0.0.9", Checks=[check("disk", "warning")]))
        self.write("catalog/register", self.node(1, Service=dual))
        self.read("health/service/web")
        for name, kind in (("mail", "A"), ("live.mail", "A"), ("web", "A"), ("web", "AAAA"), ("mail", "SRV")):
            consul, regdns = (
                test_consul_dns.values(test_consul_dns.resolve(server, f"{name}.service.dc2.consul", kind))
                for server in (self.consul, self.regdns)
            )
            self.assertTrue(consul)
            # Remote nodes have no names.
            self.assertCountEqual(regdns, [text.replace("north.node", "0a000009.addr") for text in consul])
