"""A service that `--catalog-consul` mirrors from a real Consul looks the same to Consul clients."""

from differential import Consul, send
from servers import ServerTest, enter_private_network, wait_for


def setUpModule():
    enter_private_network()


def summary(instance):
    node, service = instance["Node"], instance["Service"]
    checks = [[check[name] for name in ("CheckID", "Status", "Output", "ServiceID")] for check in instance["Checks"]]
    return (
        [node[name] for name in ("ID", "Node", "Address", "Meta", "TaggedAddresses")],
        [service[name] for name in ("ID", "Address", "Port", "Tags", "Weights", "TaggedAddresses")],
        sorted(checks),
    )


class MirrorTest(ServerTest):
    def test_the_health_of_a_service(self):
        consul = Consul(self.directory(), node_meta={"rack": "r1"})
        self.addCleanup(consul.program.kill)
        consul.wait_until_ready()
        service = {"Name": "web", "Port": 80, "Tags": [f"t{number}" for number in range(70)], "Check": {"TTL": "1h"}}
        service["Weights"] = {"Passing": 9, "Warning": 3}
        service["TaggedAddresses"] = {"wan": {"Address": "10.0.0.1", "Port": 1}}
        self.assertEqual(send(consul.http, "PUT", "/v1/agent/service/register", service)[0], 200)
        mirror = self.server("--catalog-consul", f"http://{consul.http}", node="mirror")

        def read(address):
            return [summary(instance) for instance in send(address, "GET", "/v1/health/service/web")[2]]

        for verb, status in (("pass", "passing"), ("warn", "warning"), ("fail", "critical")):
            send(consul.http, "PUT", f"/v1/agent/check/{verb}/service:web?note={verb}")
            check = ["service:web", status, verb, "web"]
            wait_for(lambda check=check: any(check in found[2] for found in read(consul.http)), f"Consul has {check}")
            wait_for(lambda: read(mirror.http) == read(consul.http), f"the {status} instance is mirrored")
