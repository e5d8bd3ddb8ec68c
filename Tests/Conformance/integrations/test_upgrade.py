"""Long Consul keys and many tags in a cluster with a node of a release, whose binary is $REGDNS_RECENT."""

from servers import wait_for
from support import GOSSIP, IntegrationTest, needs_release, released_binary
from test_long_keys import DEEP, NAMES, fill, listed, path


@needs_release
class ReleasedNode(IntegrationTest):
    def test_it_syncs_long_keys_their_tombstones_and_many_tags(self):
        new = self.server(*GOSSIP, node="new")
        with released_binary():
            old = self.server(*GOSSIP, "--join", new.gossip, persistent=True, node="old")
        fill(new, names=NAMES[::2])
        wait_for(lambda: len(old.request("GET", path("", "keys"))[1]) == len(NAMES[::2]), "the keys are replicated")
        old.stop()
        fill(new)
        new.call("DELETE", path(DEEP + "a"))
        new.call("DELETE", path(DEEP + "unseen"))
        for prefix in (DEEP + "d/", DEEP[:490] + "unseen/", DEEP + "unseen/"):
            new.call("DELETE", path(prefix, "recurse"))
        tags = [f"t{number}" for number in range(500)]
        new.call("PUT", "/v1/agent/service/register", {"Name": "web", "Address": "10.0.0.1", "Tags": tags})
        with released_binary():
            old.start("--node", "old")
        wait_for(lambda: old.addresses("web.t499") == ["10.0.0.1"], "the old node has synced")
        self.assertEqual(old.request("GET", "/readyz")[0], 200)

        wanted, backup = listed(new), self.directory() / "backup"
        new.stop()
        with released_binary():
            self.regdns(old, "backup", backup)
        successor = self.server(*GOSSIP, "--join", old.gossip, node="next")
        wait_for(lambda: listed(successor) == wanted, "a new node gets the keys from the old one")
        restored = self.server()
        self.regdns(restored, "restore", backup)
        self.assertEqual(listed(restored), wanted)
