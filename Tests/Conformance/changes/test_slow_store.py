"""An expiry is not taken for a deregistration because etcd was slow to confirm the lease."""

from types import SimpleNamespace

from changes.support import down
from memory.ballast import start_store
from servers import wait_for
from sites.linked import SiteTest


class SlowStore(SiteTest):
    def test_a_service_is_down_after_a_slow_registration_or_heartbeat(self):
        *flags, url = start_store(self, "etcd")
        link = self.link(SimpleNamespace(http=url.removeprefix("http://")))
        node = self.server(*flags, f"http://{link.http}", "--lease-min", "1s")
        node.register("renewed", "10.0.0.1:80", instance_id="r", ttl=8)
        link.delay = 0.6
        node.register("registered", "10.0.0.1:80", ttl=8)
        link.delay = 1.2
        node.call("PUT", "/api/v1/instances/r/heartbeat")
        link.delay = 0
        wait_for(lambda: not node.call("GET", "/api/v1/instances")["instances"], "the leases have expired")
        wait_for(lambda: len(down(node)) == 2, "both services are down")
