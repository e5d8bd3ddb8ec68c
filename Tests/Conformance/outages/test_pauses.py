"""A gossip node that resumes with heartbeats waiting in its sockets."""

import http.client
import json
import signal

from servers import ServerTest, wait_for


class PauseTest(ServerTest):
    def send(self, node, method, path, body=None):
        """Returns the connection without waiting for the response."""
        connection = http.client.HTTPConnection(node.http, timeout=60)
        self.addCleanup(connection.close)
        connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
        return connection

    def test_heartbeats_from_the_pause_revive_nothing(self):
        nodes = paused, other, _ = self.cluster(3, "--lease-min", "1s")
        owners = {"own": paused, "foreign": other, "forwarded": paused}
        for name, node in owners.items():
            node.register(name, "10.0.0.1:80", instance_id=name, ttl=10)
        wait_for(lambda: all(node.instance(name) for node in nodes for name in owners), "they have arrived")
        paused.freeze()
        waiting = [self.send(paused, "PUT", f"/api/v1/instances/{name}/heartbeat") for name in ("own", "foreign")]
        other.call("PUT", "/api/v1/instances/forwarded/heartbeat")
        wait_for(lambda: not any(other.instance(name) for name in owners), "they have expired", 90)
        paused.process.send_signal(signal.SIGCONT)
        for connection in waiting:
            self.assertIn(connection.getresponse().status, (410, 503))
        wait_for(lambda: not any(paused.instance(name) for name in owners), "the expiries have arrived", 8)
        paused.register("fresh", "10.0.0.2:80", instance_id="fresh", ttl=10)
        wait_for(lambda: paused.request("PUT", "/api/v1/instances/fresh/heartbeat")[0] == 200, "it accepts heartbeats")
        wait_for(lambda: other.instance("fresh"), "it replicates again")
        self.assertEqual([name for name in owners if other.instance(name)], [])
