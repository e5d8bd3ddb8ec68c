"""A gossip node that cannot hold the cluster's data still runs its checks."""

import contextlib
import threading

from machines import BACKENDS, MachinesTest, enter_network
from servers import wait_for
from test_confirmation import CHECK, FAILURES


def setUpModule():
    enter_network()


class FullNodeTest(MachinesTest):
    # The node must restart before its peer declares it failed and takes over its checks.
    gossip_profile = "wan"

    def setUp(self):
        super().setUp()
        self.full, self.peer = self.member(1, "--memory-limit", "64MiB"), self.member(2, "--memory-limit", "off")
        self.web = self.backend("10.77.0.2")
        self.full.register("web", self.web.endpoint, CHECK, instance_id="a")
        self.full.register("job", "10.77.0.3:80", {"type": "ttl", "ttl": "3s"}, instance_id="job", ttl=600)
        self.expect("web", self.web.host)
        for number in range(40):
            self.peer.call("PUT", f"/api/v1/definitions/large{number}", {"padding": "x" * 500_000})
        wait_for(self.lacks_room, "the node lacks room")

    def lacks_room(self):
        with contextlib.suppress(OSError):
            return "does not fit" in str(self.full.request("GET", "/readyz"))
        return False

    def assert_expires_ttl_check(self):
        self.peer.call("PUT", "/api/v1/instances/job/checks/ttl")
        self.expect("job", "10.77.0.3", nodes=[self.peer])
        self.expect("job", nodes=[self.peer])

    def assert_asks_for_confirmation(self):
        failures = self.peer.metric(FAILURES)
        self.full.lose(BACKENDS)
        self.expect_runner("a", "n2", nodes=[self.peer])
        self.assertEqual(self.peer.metric(FAILURES), failures)

    def test_checks_expire_move_and_return(self):
        self.assert_expires_ttl_check()
        self.assert_asks_for_confirmation()
        self.peer.lose(BACKENDS)
        self.expect("web", nodes=[self.peer])
        self.full.repair()
        self.expect("web", self.web.host, nodes=[self.peer])

    def test_checks_take_effect_when_it_cannot_finish_loading(self):
        def start():
            with contextlib.suppress(AssertionError, ValueError):
                self.full.start()

        self.full.kill()
        threading.Thread(target=start, daemon=True).start()
        wait_for(self.lacks_room, "the node has restarted")
        self.assertEqual({self.peer.health(instance_id)["node"] for instance_id in ("a", "job")}, {"n1"})
        self.assert_expires_ttl_check()
        self.assert_asks_for_confirmation()
