"""A node of 0.4.0, whose binary is $REGDNS_PREVIOUS, serves and retains applied entries and their owners."""

from changes.support import srv
from memory.ballast import start_store
from servers import wait_for
from support import ApplyTest, entry, policies

GOSSIP = ("--gossip", "127.0.0.1:0", "--gossip-profile", "local")
ENTRIES = [entry("web-1", "10.0.0.1:81", weight=0, locality="eu/a"), entry("web-2", "10.0.0.2:82", priority=20)]
POLICIES = [{"service": "web", "failover": True}]


class Previous(ApplyTest):
    def old(self):
        return self.released("REGDNS_PREVIOUS")

    def wait_until_served(self, node):
        def is_served():
            return policies(node) == {"web": {"failover": True}} and node.instance("web-2") and node.addresses("web")

        wait_for(lambda: is_served() == ["10.0.0.1"], "the node serves the instances with their policy")
        self.assertEqual(srv(node, "web")[81], (10, 0))

    def assert_retained(self, node):
        wait_for(lambda: self.owned(node, "team") == {"web-1", "web-2", "policy web"}, "the node has the owners")
        self.sync(node, "team", ENTRIES, POLICIES, unchanged=3)

    def check_cluster(self, new, old, start_another):
        self.sync(new, "team", ENTRIES, POLICIES, created=3)
        self.wait_until_served(old)
        self.succeed(old, "set", "web/web-2", "--weight", 5)
        wait_for(lambda: new.instance("web-2").get("weight") == 5, "the old node's edit has replicated")
        self.sync(new, "team", ENTRIES, POLICIES, changed=1, unchanged=2)
        wait_for(lambda: "weight" not in old.instance("web-2"), "the change has replicated")
        new.stop()
        another = start_another()
        self.assert_retained(another)
        self.sync(another, "team", deleted=3)
        wait_for(lambda: not old.addresses("web") and not policies(old), "the deletions have replicated")

    def test_gossip(self):
        with self.old():
            old = self.server(*GOSSIP, node="old")
        flags = (*GOSSIP, "--join", old.gossip)
        self.check_cluster(self.server(*flags, node="n1"), old, lambda: self.server(*flags, node="n2"))

    def check_store(self, store):
        flags = start_store(self, store)
        with self.old():
            old = self.server(*flags, node="old")
        self.check_cluster(self.server(*flags, node="n1"), old, lambda: self.server(*flags, node="n2"))

    def test_etcd(self):
        self.check_store("etcd")

    def test_redis(self):
        self.check_store("redis")

    def test_a_rollback(self):
        node = self.server(persistent=True)
        self.sync(node, "team", ENTRIES, POLICIES, created=3)
        node.stop()
        with self.old():
            self.wait_until_served(node.start())
        node.stop()
        self.assert_retained(node.start())

    def test_a_backup_of_the_old_release(self):
        node, backup = self.server(persistent=True), self.directory() / "backup"
        self.sync(node, "team", ENTRIES, POLICIES, created=3)
        node.stop()
        with self.old():
            self.succeed(node.start(), "backup", backup)
        other = self.server()
        self.succeed(other, "restore", backup)
        # The old release does not save the manager of a policy, which must then be taken over again.
        self.assertEqual(self.owned(other, "team"), {"web-1", "web-2"})
        self.sync(other, "team", ENTRIES, POLICIES, "--take-over", changed=1, unchanged=2)

    def test_the_command_against_an_old_server(self):
        with self.old():
            old = self.server()
        for flags in ((), ("--dry-run",), ("--managed-by", "team", "--prune")):
            self.assert_fails(old, 1, self.catalog(ENTRIES), *flags, naming=["earlier release"])
