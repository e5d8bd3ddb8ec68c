"""The Consul API's checks with real backends, and its agents in a real cluster."""

import socket

from servers import enter_private_network, wait_for
from support import HealthTest


def setUpModule():
    # An agent restarts on the same port, which the connections of other test files could take meanwhile.
    enter_private_network()


def register(server, name, **fields):
    server.call("PUT", "/v1/agent/service/register", {"Name": name, "Address": "127.0.0.1", **fields})


def http_check(backend, **options):
    return {"HTTP": f"http://{backend.endpoint}/health", "Interval": "1s", **options}


def checks(server, name):
    """Returns the status of each check of a service's first instance, or None if it has no instance."""
    instances = server.call("GET", f"/v1/health/service/{name}")
    return {check["CheckID"]: check["Status"] for check in instances[0]["Checks"]} if instances else None


class ProbeTest(HealthTest):
    def listener(self):
        """Returns a socket that accepts connections and never responds, and its address."""
        listener = socket.create_server(("127.0.0.1", 0), backlog=1024)
        listener.settimeout(20)
        self.addCleanup(listener.close)
        return listener, f"127.0.0.1:{listener.getsockname()[1]}"

    def accept(self, listener):
        connection = listener.accept()[0]
        connection.settimeout(20)
        self.addCleanup(connection.close)
        return connection

    def test_request_redirect_and_output(self):
        server, (listener, address) = self.server(), self.listener()
        check = {"HTTP": f"http://ops:sesame@{address}/a", "Interval": "1m", "Header": {"Host": ["blog.example"]}}
        register(server, "web", Check=check)
        for path, status in (("/a", "302 Found\r\nLocation: /b"), ("/b", "200 OK")):
            connection = self.accept(listener)
            lines = connection.recv(9999).decode().split("\r\n")
            self.assertEqual(lines[0], f"GET {path} HTTP/1.1")
            self.assertEqual([line[6:] for line in lines if line.lower().startswith("host:")], ["blog.example"])
            self.assertTrue(any(line.endswith(": Basic b3BzOnNlc2FtZQ==") for line in lines), lines)
            connection.sendall(f"HTTP/1.1 {status}\r\nConnection: close\r\nContent-Length: 8\r\n\r\nqueue 17".encode())
        wait_for(lambda: server.addresses("web"), "the check passes")
        self.assertIn("queue 17", server.call("GET", "/v1/agent/checks")["service:web"]["Output"])
        self.assertEqual(server.metric("regdns_consul_checks"), 1)

    def test_hanging_probes_delay_no_others_and_end_with_their_service(self):
        server, web, (listener, address) = self.server(), self.backend(), self.listener()
        register(server, "mute", Checks=[{"HTTP": f"http://{address}/", "Interval": "1s", "Timeout": "1000h"}] * 70)
        connections = [self.accept(listener) for _ in range(20)]
        register(server, "web", Check=http_check(web))
        wait_for(lambda: server.addresses("web"), "the other service passes")
        server.call("PUT", "/v1/agent/service/deregister/mute")
        for connection in connections:
            try:
                while connection.recv(9999):
                    pass
            except ConnectionResetError:
                pass

    def test_renamed_node_runs_its_checks(self):
        server, web = self.server(persistent=True, node="old"), self.backend()
        register(server, "web", Check=http_check(web))
        wait_for(lambda: server.addresses("web"), "the check passes")
        server.stop()
        web.stop()
        server.start("--node", "new")
        wait_for(lambda: server.health("new:web").get("state") == "critical", "the adopted check fails")
        server.call("PUT", "/v1/agent/service/deregister/web")
        self.assertIsNone(checks(server, "web"))


class ClusterTest(HealthTest):
    def setUp(self):
        self.peer, self.agent = self.cluster(2, persistent=True)
        # Peers accept a killed node at another address only after its old entry has expired.
        self.agent.flags[self.agent.flags.index("--gossip") + 1] = self.agent.gossip
        register(self.agent, "web", Check=http_check(self.backend()))
        register(self.agent, "plain")
        register(self.agent, "retired")
        external = {"Node": "printer", "Address": "192.0.2.1", "Service": {"Service": "ipp"}}
        self.agent.call("PUT", "/v1/catalog/register", external)
        wait_for(lambda: all(map(self.peer.addresses, ("web", "plain", "retired", "ipp"))), "the services resolve")

    def assert_recovers(self):
        """The agent restarts after a client has deregistered one of its services at the other node."""
        self.assertTrue(self.peer.addresses("ipp"))
        self.peer.call("PUT", "/v1/catalog/deregister", {"Node": "n2", "ServiceID": "retired"})
        self.agent.start("--node", "n2")
        passing = {"serfHealth": "passing", "service:web": "passing"}
        for node in (self.peer, self.agent):
            wait_for(lambda node=node: node.addresses("web") and node.addresses("plain"), "the services are back")
            try:
                wait_for(lambda node=node: checks(node, "web") == passing, "the agent is listed as alive")
            except AssertionError as error:
                members = {member["Name"]: member["Status"] for member in node.call("GET", "/v1/agent/members")}
                error.add_note(f"{node.name}: {checks(node, 'web')}, {members}\n{self.peer.log()}\n{self.agent.log()}")
                raise
            wait_for(lambda node=node: checks(node, "retired") is None, "the deregistration has arrived")

    def test_failed_agent(self):
        self.agent.kill()
        wait_for(lambda: not self.peer.addresses("web") and not self.peer.addresses("plain"), "both are out", 40)
        self.assertEqual(checks(self.peer, "plain"), {"serfHealth": "critical"})
        self.assertIn("Agent not live", self.peer.health("n2:plain")["reason"])
        self.assert_recovers()

    def test_agent_that_left(self):
        self.agent.stop()
        wait_for(lambda: all(checks(self.peer, name) is None for name in ("web", "plain", "retired")), "all are gone")
        self.assert_recovers()

    def test_agent_that_stops_again_before_it_has_restored_its_services(self):
        self.agent.stop()
        wait_for(lambda: all(checks(self.peer, name) is None for name in ("web", "plain", "retired")), "all are gone")
        self.agent.start("--node", "n2")
        wait_for(lambda: checks(self.agent, "plain") is None, "the removal has arrived")
        self.agent.stop()
        self.assert_recovers()
