"""Exporting nodes that are cut off from their cluster or their store, but still respond."""

import itertools
import re
import urllib.request
from types import SimpleNamespace

from linked import SiteTest, peer, result, until
from memory.ballast import start_store
from outages.stores import dropping
from servers import enter_private_network, wait_for


def setUpModule():
    enter_private_network()


def move(node, address):
    node.register("web", f"{address}:80", instance_id="w", lease="never")


def refusals(node):
    found = re.search(r'regdns_http_requests_total\{.*"FollowSite".*"503".*\} (\d+)', node.call("GET", "/metrics"))
    return int(found[1]) if found else 0


class Isolation(SiteTest):
    def wait_for_state(self, node, state):
        wait_for(lambda: peer(node)["state"] == state, f"the link is {state}", 60)

    def three_nodes(self, *flags):
        flags = (*flags, "--gossip-profile", "local", "--insecure", "--gossip")
        first = self.site("west", *flags, "10.77.0.1:0", "--node", "n1")
        flags = ("--join", first.gossip, *flags)
        others = [self.site("west", *flags, f"10.77.0.{n}:0", "--node", f"n{n}") for n in (2, 3)]
        wait_for(lambda: "3 alive" in str(first.call("GET", "/healthz")), "it has joined")
        return first, others

    def test_the_expiries_of_a_returning_node_remove_no_live_instance(self):
        first, others = self.three_nodes()
        owners = {node.register("web", f"10.2.0.{n}:80", ttl=10): node for n, node in enumerate(others, 1)}

        def renew_until(expected):
            def has_arrived():
                for instance_id, node in owners.items():
                    node.call("PUT", f"/api/v1/instances/{instance_id}/heartbeat")
                return result(first, "web") == expected

            wait_for(has_arrived, f"the first node returns {expected}", 90)

        renew_until("10.2.0.1 10.2.0.2")
        streams = [urllib.request.urlopen(f"http://{node.http}/api/v1/events", timeout=30) for node in others]
        with dropping("10.77.0.1"):
            renew_until("NXDOMAIN")
        renew_until("10.2.0.1 10.2.0.2")
        move(first, "10.2.0.9")
        for stream in streams:
            with stream:
                events = b"".join(itertools.takewhile(lambda line: b"10.2.0.9" not in line, stream))
            self.assertNotIn(b"expired", events)

    def test_a_node_that_loses_its_cluster_is_left(self):
        first, others = self.three_nodes()
        move(others[0], "10.2.0.1")
        east = self.site("east", west=[first, *others])
        until(east, "west._site.web", "10.2.0.1")
        self.assertEqual(peer(east)["url"], f"http://{first.http}")
        with dropping("10.77.0.1"):
            move(others[0], "10.2.0.2")
            until(east, "west._site.web", "10.2.0.2")
            self.assertEqual(result(first, "web"), "10.2.0.1")

    def test_the_last_node_of_a_site_is_followed(self):
        last, other = self.cluster(2, "--site", "west", "--export", "*")
        east = self.site("east", west=[last, other])
        other.kill()
        self.wait_for_state(east, "degraded")
        self.assertIn("sees only 1 of 2 nodes", peer(east)["problem"])
        move(last, "10.2.0.1")
        until(east, "west._site.web", "10.2.0.1")
        other.start("--node", other.name)
        self.wait_for_state(east, "connected")

    def test_a_node_that_has_restarted_without_seeds_or_data_is_passed_over(self):
        others = self.cluster(2, "--site", "west", "--export", "*")
        move(others[0], "10.2.0.1")
        empty = self.site("west", "--gossip", "127.0.0.1:0")
        east = self.site("east", west=[empty, *others])
        self.wait_for_state(east, "connected")
        self.expect(east, "west._site.web", "10.2.0.1")

    def test_a_seed_that_restarts_empty_does_not_replace_the_copy(self):
        seed = self.site("west", "--gossip", "10.77.0.1:7946", "--insecure", "--http", "127.0.0.1:8080", "--node", "n1")
        other = self.site("west", "--gossip", "10.77.0.2:0", "--insecure", "--join", seed.gossip, "--node", "n2")
        move(other, "10.2.0.1")
        east = self.site("east", west=[seed])
        until(east, "west._site.web", "10.2.0.1")
        self.wait_for_state(east, "connected")
        with dropping("10.77.0.2"):
            seed.kill()
            seed.start()
            # Every second request of the follower accepts an isolated node.
            wait_for(lambda: peer(east)["state"] == "degraded" or refusals(seed) >= 3, "the follower has tried", 60)
            self.expect(east, "west._site.web", "10.2.0.1")
        self.wait_for_state(east, "connected")
        self.expect(east, "west._site.web", "10.2.0.1")

    def test_a_node_that_loses_its_store_is_left(self):
        for store in ("etcd", "redis"):
            *flags, url = start_store(self, store)
            scheme, address = url.split("://")
            link = self.link(SimpleNamespace(http=address))
            first = self.site("west", *flags, f"{scheme}://{link.http}", "--node", "n1")
            second = self.site("west", *flags, url, "--node", "n2")
            move(second, "10.2.0.1")
            east = self.site("east", west=[first, second])
            until(east, "west._site.web", "10.2.0.1")
            link.is_cut = True
            move(second, "10.2.0.2")
            until(east, "west._site.web", "10.2.0.2")

    def test_an_isolated_node_replaces_a_newer_copy_only_after_it_expires(self):
        *flags, url = start_store(self, "redis")
        link = self.link(SimpleNamespace(http=url.split("://")[1]))
        first = self.site("west", *flags, f"redis://{link.http}", "--node", "n1")
        second = self.site("west", *flags, url, "--node", "n2")
        move(second, "10.2.0.1")
        east = self.site("east", "--peer-site-max-stale", "10s", west=[first, second])
        until(east, "west._site.web", "10.2.0.1")
        link.is_cut = True
        move(second, "10.2.0.2")
        until(east, "west._site.web", "10.2.0.2")
        wait_for(lambda: first.metric("regdns_store_stale_seconds") > 5, "the first node is outdated")
        second.kill()
        wait_for(lambda: peer(east).get("lag_ms", 0) > 5000 or peer(east)["state"] == "degraded", "it has tried both")
        self.expect(east, "west._site.web", "10.2.0.2")
        self.wait_for_state(east, "degraded")
        self.expect(east, "west._site.web", "10.2.0.1")
