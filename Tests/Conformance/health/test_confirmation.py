"""A node that gets no response from a backend asks the others, with gossip, etcd and Redis."""

import itertools
import os
import socket
import sys
import time
import unittest

import test_stores
from machines import BACKENDS, MachinesTest, enter_network
from servers import DOMAIN, wait_for

CHECK = {"type": "http", "interval": "500ms", "timeout": "500ms", "fall": 2}
FAILURES = 'regdns_health_transitions_total{state="critical"}'


def setUpModule():
    enter_network()


class ConfirmationCases:
    def test_a_blind_node_hands_over_its_checks_and_takes_them_back(self):
        home, *others = self.start()
        healthy, dying = self.backend("10.77.0.2"), self.backend("10.77.0.3")
        home.register("web", healthy.endpoint, CHECK, instance_id="a")
        home.register("web", dying.endpoint, CHECK, instance_id="b")
        self.expect("web", healthy.host, dying.host)
        failures = others[0].metric(FAILURES)

        home.lose(BACKENDS)
        for instance_id in "ab":
            self.expect_runner(instance_id, "n2", "n3")
        wait_for(home.is_degraded, "the node reports its fault")
        self.assertIn("cannot reach instances that other nodes can", home.log())
        self.assertEqual(others[0].metric(FAILURES), failures)
        health = others[0].health("a")
        self.assertEqual((health["home"], health["move_reason"]), ("n1", "n1 got no response"))
        move = f"moved from their home n1 to {health['node']}, because n1 got no response"
        self.assertIn(f"The checks of a {move}.", home.table("get", "web"))
        self.assertIn(f"The checks of web/a {move}.", str(home.call("GET", f"/api/v1/lookup?name=web.{DOMAIN}")))
        self.assertIn(f"Checks {move}", home.call("GET", "/ui/instances?status=checks-moved"))

        dying.stop()
        self.expect("web", healthy.host)
        home.repair()
        self.expect_runner("a", "n1")
        wait_for(lambda: not home.is_degraded(), "the node has recovered")
        self.assertEqual(others[0].metric(FAILURES), failures + 1)

    def test_a_node_whose_probes_stall_hands_over_its_checks(self):
        home, *others = self.start()
        backend = self.backend("10.77.0.2")
        home.register("web", backend.endpoint, CHECK, instance_id="a")
        self.expect("web", backend.host)
        failures = others[0].metric(FAILURES)
        backend.ignored.add(home.address)
        self.expect_runner("a", "n2", "n3")
        self.assertEqual(others[0].metric(FAILURES), failures)
        backend.ignored.update(node.address for node in others)
        self.expect("web")


class ManyBackendsCases:
    def test_many_backends_that_die_at_once_leave_dns(self):
        nodes, check = self.start(), {"type": "tcp", "interval": "1s", "timeout": "1s", "fall": 2}
        for how in ("refuse connections", "drop packets"):
            with self.subTest(how), socket.create_server(("0.0.0.0", 0), backlog=65535) as listener:
                service, port = how.split()[0], listener.getsockname()[1]
                for number in range(200):
                    nodes[0].register(service, f"10.77.0.{number + 2}:{port}", check)

                def counts(service=service):
                    return {len(node.query(f"{service}.{DOMAIN}", tcp=True)["an"]) for node in nodes}

                wait_for(lambda: counts() == {200}, "all backends resolve")
                killed = time.monotonic()
                if service == "refuse":
                    listener.close()
                else:
                    for node in nodes:
                        node.lose(BACKENDS)
                wait_for(lambda: counts() == {0}, "no backend resolves")
                print(f"measured: 200 backends that {how} left DNS after {time.monotonic() - killed:.1f} s")


class GossipTest(ConfirmationCases, ManyBackendsCases, MachinesTest):
    def start(self):
        return [self.member(number) for number in (1, 2, 3)]

    def test_a_flapping_backend_turns_critical(self):
        home, witness = self.member(1), self.member(2)
        backend, statuses = self.backend("10.77.0.2"), itertools.cycle([200, 500])
        home.register("web", backend.endpoint, CHECK, instance_id="a")
        self.expect("web", backend.host)
        home.lose(BACKENDS)
        backend.next_status = lambda: next(statuses)
        self.expect("web")
        self.assertEqual(witness.health("a")["node"], "n1")

    def test_a_node_that_may_not_probe_the_target_confirms_nothing(self):
        home, witness = self.member(1, "--check-targets", BACKENDS), self.member(2)
        backend = self.backend("10.77.0.2")
        home.register("web", "10.77.0.3:80", {**CHECK, "host": backend.host, "port": backend.port}, instance_id="a")
        self.expect("web", "10.77.0.3")
        home.lose(BACKENDS)
        self.expect("web")
        self.assertEqual(witness.health("a")["node"], "n1")

    def test_registering_elsewhere_moves_the_home_of_a_failing_check_only(self):
        first, second = self.member(1), self.member(2)
        backend = self.backend("10.77.0.2")
        first.register("web", backend.endpoint, CHECK, instance_id="a")
        self.expect("web", backend.host)
        second.register("web", backend.endpoint, CHECK, instance_id="a")
        self.assertEqual(second.health("a")["node"], "n1")
        backend.status = 500
        self.expect("web")
        second.register("web", backend.endpoint, CHECK, instance_id="a")
        self.expect_runner("a", "n2")

    @unittest.skipUnless(os.environ.get("REGDNS_RECENT"), "needs the binary of 411651c in $REGDNS_RECENT")
    def test_a_released_node_does_not_prevent_a_verdict(self):
        home, _, _ = self.member(1), self.member(2, binary=os.environ["REGDNS_RECENT"]), self.member(3)
        backend = self.backend("10.77.0.2")
        home.register("web", backend.endpoint, CHECK, instance_id="a")
        self.expect("web", backend.host)
        home.lose(BACKENDS)
        self.expect_runner("a", "n3")
        self.expect("web", backend.host)
        backend.stop()
        self.expect("web")


class StoreCases(ConfirmationCases):
    spawn = test_stores.StoreCases.spawn

    def start(self):
        ports = test_stores.output(sys.executable, test_stores.REPOSITORY / "scripts/free-ports.py", "2").split()
        flags = self.start_store(*ports)
        nodes = [self.machine(number, *flags) for number in (1, 2, 3)]
        # Nodes announce themselves through the store only while checks exist, and trust that list after a while.
        backend = self.backend("10.77.0.9")
        nodes[0].register("first", backend.endpoint, CHECK, instance_id="first")
        self.expect("first", backend.host)
        return nodes

    def test_the_probing_node_omits_a_failing_backend_while_the_store_is_down(self):
        home = self.start()[0]
        healthy, dying = self.backend("10.77.0.2"), self.backend("10.77.0.3")
        home.register("web", healthy.endpoint, CHECK)
        home.register("web", dying.endpoint, CHECK, instance_id="dying")
        self.expect("web", healthy.host, dying.host)
        self.store.kill()
        dying.stop()
        self.expect("web", healthy.host, nodes=[home])
        listed = home.call("GET", "/api/v1/instances?id=dying&fields=dns")["instances"]
        self.assertIn("fails a check on this node", listed[0]["dns_reason"])
        self.assertEqual(home.metric('regdns_registry_service_healthy_instances{namespace="default",service="web"}'), 1)
        for page in ("/ui/", "/ui/hosts", "/ui/service?name=web"):
            self.assertIn("connection refused", home.call("GET", page))
        dying.start()
        self.expect("web", healthy.host, dying.host)


class EtcdTest(StoreCases, ManyBackendsCases, MachinesTest):
    start_store, etcdctl = test_stores.EtcdTest.start_store, test_stores.EtcdTest.etcdctl


class RedisTest(StoreCases, MachinesTest):
    start_store, redis = test_stores.RedisTest.start_store, test_stores.RedisTest.redis


class PolledRedisTest(MachinesTest):
    spawn, start, redis = StoreCases.spawn, StoreCases.start, RedisTest.redis

    def start_store(self, *ports):
        flags = RedisTest.start_store(self, *ports)
        self.redis("config", "set", "notify-keyspace-events", "")
        return flags

    def test_a_failure_waits_for_nodes_that_poll_the_store(self):
        home, *_ = self.start()
        backends = [self.backend(f"10.77.0.{number}") for number in range(10, 30)]
        # With different intervals, the failures begin at different points between two polls.
        for index, backend in enumerate(backends):
            check = {**CHECK, "interval": f"{1000 + 150 * index}ms", "fall": 1}
            home.register("web", backend.endpoint, check, instance_id=backend.host)
        self.expect("web", *(backend.host for backend in backends))
        failures = home.metric(FAILURES)
        home.lose(BACKENDS)
        for backend in backends:
            self.expect_runner(backend.host, "n2", "n3", nodes=[home])
        self.assertEqual(home.metric(FAILURES), failures)
