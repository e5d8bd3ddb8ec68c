"""A realistic fleet that registered with $REGDNS_PREVIOUS resolves and renews after an upgrade to $REGDNS."""

import contextlib
import http.client
import os
import unittest
from unittest import mock

import fleet
from servers import ServerTest

# The registration and the renewal of each client. Each has one service.
CLIENTS = [
    (fleet.nomad_registration, fleet.nomad_registration),
    (fleet.nomad_catalog_registration, fleet.nomad_catalog_registration),
    (lambda n: fleet.native_registration(n, fleet.nomad_id(n)), lambda n: fleet.native_heartbeat(fleet.nomad_id(n))),
    (fleet.spring_consul_registration, fleet.spring_consul_report),
    (fleet.spring_eureka_registration, fleet.spring_eureka_renewal),
    (fleet.registrator_registration, fleet.etcd_refresh),
]
SIZE = fleet.INSTANCES_PER_SERVICE
REGISTER, RENEW = 0, 1


@unittest.skipUnless(os.environ.get("REGDNS_PREVIOUS"), "REGDNS_PREVIOUS does not name the binary of a release")
class FleetUpgradeTest(ServerTest):
    def send_all(self, server, step):
        for n in range(len(CLIENTS) * SIZE):
            method, path, body = CLIENTS[n // SIZE][step](n)
            address, kind = (server.etcd, "x-www-form-urlencoded") if path.startswith("/v2/") else (server.http, "json")
            with contextlib.closing(http.client.HTTPConnection(address, timeout=30)) as connection:
                connection.request(method, path, body, {"Content-Type": f"application/{kind}"})
                self.assertLess(connection.getresponse().status, 300, path)

    def addresses(self, server):
        services = [fleet.service(index * SIZE) for index in range(len(CLIENTS))]
        names = [service + tag for service in services for tag in ("", ".prod", ".traefik-enable-true")]
        return {name: sorted(server.addresses(name)) for name in names}

    def test_the_fleet_resolves_and_renews(self):
        with mock.patch.dict(os.environ, REGDNS=os.environ["REGDNS_PREVIOUS"]):
            server = self.server("--etcd", "127.0.0.1:0", persistent=True, node="n1")
        self.send_all(server, REGISTER)
        self.send_all(server, RENEW)
        before = self.addresses(server)
        self.assertEqual(len(set().union(*before.values())), len(CLIENTS) * SIZE)
        server.stop()
        self.assertEqual(self.addresses(server.start()), before)
        self.send_all(server, RENEW)
        self.assertEqual(self.addresses(server), before)
