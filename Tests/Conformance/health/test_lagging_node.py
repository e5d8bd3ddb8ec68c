"""A request that changes nothing in a node's outdated copy of etcd or Redis must still change the store."""

import socket
import sys
import threading
import time

import test_stores
from servers import enter_private_network, wait_for
from support import HealthTest

DELAY_SECONDS = 0.3
SERVICE = {"Name": "web", "ID": "a", "Address": "10.77.0.2", "Port": 80}


def setUpModule():
    enter_private_network()


class SlowProxy:
    """Forwards TCP connections to a local port, and delays what the server sends."""

    def __init__(self, port):
        self.target, self.listener = ("127.0.0.1", port), socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            client, server = self.listener.accept()[0], socket.create_connection(self.target)
            for arguments in ((client, server, 0), (server, client, DELAY_SECONDS)):
                threading.Thread(target=self.copy, args=arguments, daemon=True).start()

    @staticmethod
    def copy(source, destination, delay_seconds):
        with source:
            try:
                while source.recv(1, socket.MSG_PEEK):
                    time.sleep(delay_seconds)
                    destination.sendall(source.recv(1 << 20))
            except OSError:
                pass


class LaggingCases:
    spawn = test_stores.StoreCases.spawn

    def setUp(self):
        ports = test_stores.output(sys.executable, test_stores.REPOSITORY / "scripts/free-ports.py", "2").split()
        flags, proxy = self.start_store(*ports), SlowProxy(int(ports[0]))
        self.current = self.server(*flags, node="current")
        self.lagging = self.server(*(str(flag).replace(f":{ports[0]}", f":{proxy.port}") for flag in flags), node="lag")

    def expect(self, *addresses):
        for node in (self.current, self.lagging):
            wait_for(lambda node=node: node.addresses("web") == list(addresses), f"{node.name} resolves {addresses}")

    def test_undrain_ends_a_drain_that_has_not_arrived(self):
        self.current.call("PUT", "/api/v1/hosts/10.77.0.2/drain")
        self.lagging.call("DELETE", "/api/v1/hosts/10.77.0.2/drain")
        wait_for(lambda: not self.current.call("GET", "/api/v1/drains")["drains"], "the drain has ended")

    def test_deregistration_removes_a_service_that_has_not_arrived(self):
        self.current.call("PUT", "/v1/agent/service/register", SERVICE)
        self.lagging.call("PUT", "/v1/catalog/deregister", {"Node": "current", "ServiceID": "a"})
        self.expect()

    def test_a_repeated_registration_overrides_a_deregistration_that_has_not_arrived(self):
        self.lagging.call("PUT", "/v1/agent/service/register", SERVICE)
        self.expect(SERVICE["Address"])
        self.current.call("PUT", "/v1/catalog/deregister", {"Node": "lag", "ServiceID": "a"})
        self.lagging.call("PUT", "/v1/agent/service/register", SERVICE)
        self.expect(SERVICE["Address"])


class EtcdTest(LaggingCases, HealthTest):
    start_store, etcdctl = test_stores.EtcdTest.start_store, test_stores.EtcdTest.etcdctl


class RedisTest(LaggingCases, HealthTest):
    start_store, redis = test_stores.RedisTest.start_store, test_stores.RedisTest.redis
