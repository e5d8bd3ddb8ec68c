"""Blocking queries, common query options, methods and paths, compared with a real Consul."""

import threading
import time

from differential import DifferentialTest, Pair, send
from servers import enter_private_network

WEB = {"Name": "web", "ID": "a", "Port": 1, "Check": {"TTL": "10m", "Status": "passing"}}
REGISTER = "/v1/agent/service/register"
# regdns sends a content type with every response, and explains a 404 as later versions of Consul do.
UNKNOWN_PATH = ("header.Content-Type", "body")
# On some endpoints, Consul adds the headers of a blocking query to an error.
QUERY_HEADERS = "header.X-Consul-*"


def setUpModule():
    enter_private_network()


class IndexTest(DifferentialTest):
    def both(self, action):
        return Pair(action(self.consul.http), action(self.regdns.http))

    def write(self, path, body=None, method="PUT"):
        """Writes to both servers without comparing the responses, which other test files do."""
        self.both(lambda address: self.assertEqual(send(address, method, path, body)[0], 200, path))

    def assert_same(self, pair, expected):
        self.assertEqual((pair.consul, pair.regdns), (expected, expected), "(Consul, regdns)")

    def header(self, path, name):
        return self.both(lambda address: send(address, "GET", path)[1].get(name))

    def index(self, path):
        return self.header(path, "X-Consul-Index").map(int)

    def outcome(self, path, index=None, change=None, parameter="index"):
        """Returns whether a blocking query is `immediate`, `woken` by the request `change`, or ends by `timeout`."""
        index, results = index or self.index(path), {}

        def block(side):
            address, start = getattr(self, side).http, time.monotonic()
            target = f"{path}{'&' if '?' in path else '?'}{parameter}={getattr(index, side)}&wait=1500ms"
            timer = threading.Timer(0.5, send, (address, *change)) if change else threading.Timer(0, int)
            timer.start()
            send(address, "GET", target)
            elapsed = time.monotonic() - start
            results[side] = "immediate" if elapsed < 0.5 else "woken" if elapsed < 1.5 else "timeout"
            timer.join()

        threads = [threading.Thread(target=block, args=(side,)) for side in ("consul", "regdns")]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        return Pair(**results)


class KeyBlockingTest(IndexTest):
    def setUp(self):
        self.write("/v1/kv/dir/a", "1")
        self.write("/v1/kv/dir/b", "1")

    def test_the_index_of_a_key_is_its_modify_index(self):
        key = self.get("/v1/kv/dir/a")
        self.assertEqual(key.index, key[0]["ModifyIndex"])
        self.assertEqual(self.index("/v1/kv/dir/a?raw"), key.index)

    def test_the_index_of_a_prefix_is_its_greatest_modify_index(self):
        self.assertEqual(self.index("/v1/kv/dir/?recurse"), self.index("/v1/kv/dir/b"))

    def test_a_write_wakes(self):
        self.assert_same(self.outcome("/v1/kv/dir/a", change=("PUT", "/v1/kv/dir/a", "2")), "woken")

    def test_a_deletion_wakes(self):
        self.assert_same(self.outcome("/v1/kv/dir/a", change=("DELETE", "/v1/kv/dir/a")), "woken")

    def test_a_creation_wakes(self):
        self.assert_same(self.outcome("/v1/kv/new", change=("PUT", "/v1/kv/new", "1")), "woken")

    def test_another_key_does_not_wake(self):
        self.assert_same(self.outcome("/v1/kv/dir/a", change=("PUT", "/v1/kv/dir/b", "2")), "timeout")

    def test_an_equal_write_does_not_wake(self):
        self.assert_same(self.outcome("/v1/kv/dir/a", change=("PUT", "/v1/kv/dir/a", "1")), "timeout")

    def test_a_key_waits_with_the_index_of_its_folder(self):
        self.assert_same(self.outcome("/v1/kv/dir/a", self.index("/v1/kv/dir/?recurse")), "timeout")

    def test_a_prefix_waits_with_the_index_of_its_last_write(self):
        self.assert_same(self.outcome("/v1/kv/dir/a?recurse", self.index("/v1/kv/dir/b")), "timeout")

    def test_an_older_index(self):
        self.assert_same(self.outcome("/v1/kv/dir/b", self.index("/v1/kv/dir/a")), "immediate")

    def test_index_zero(self):
        self.assert_same(self.outcome("/v1/kv/dir/a", Pair(0, 0)), "immediate")

    def test_an_index_from_the_future(self):
        self.assert_same(self.outcome("/v1/kv/dir/a", self.index("/v1/kv/dir/a").map(lambda n: n + 1000)), "timeout")

    def test_the_greatest_index(self):
        self.assert_same(self.outcome("/v1/kv/dir/a", Pair(2**64 - 1, 2**64 - 1)), "timeout")

    def test_a_deletion_outdates_the_index_of_a_prefix(self):
        index = self.index("/v1/kv/dir/?recurse")
        self.write("/v1/kv/dir/a", method="DELETE")
        self.assert_same(self.outcome("/v1/kv/dir/?recurse", index), "immediate")

    def test_a_value_wakes_a_list_of_keys(self):
        self.assert_same(self.outcome("/v1/kv/dir?keys", change=("PUT", "/v1/kv/dir/a", "2")), "woken")

    def test_a_session_wakes_the_list_of_sessions(self):
        self.write("/v1/session/create")
        self.assert_same(self.outcome("/v1/session/list", change=("PUT", "/v1/session/create")), "woken")


class CatalogBlockingTest(IndexTest):
    def setUp(self):
        self.write(REGISTER, WEB)

    def test_a_second_instance_wakes_the_services(self):
        self.assert_same(self.outcome("/v1/catalog/services", change=("PUT", REGISTER, {**WEB, "ID": "b"})), "woken")

    def test_a_new_port_wakes_the_services(self):
        self.assert_same(self.outcome("/v1/catalog/services", change=("PUT", REGISTER, {**WEB, "Port": 2})), "woken")

    def test_a_check_does_not_wake_the_services(self):
        change = ("PUT", "/v1/agent/check/fail/service:a")
        self.assert_same(self.outcome("/v1/catalog/services", change=change), "timeout")

    def test_a_check_wakes_the_health_of_its_service(self):
        change = ("PUT", "/v1/agent/check/fail/service:a")
        self.assert_same(self.outcome("/v1/health/service/web?passing", change=change), "woken")

    def test_a_heartbeat_does_not_wake(self):
        change = ("PUT", "/v1/agent/check/pass/service:a")
        self.assert_same(self.outcome("/v1/health/state/any", change=change), "timeout")

    def test_another_service_does_not_wake(self):
        self.assert_same(self.outcome("/v1/health/service/web", change=("PUT", REGISTER, {"Name": "db"})), "timeout")

    def test_a_service_does_not_wake_the_nodes(self):
        self.assert_same(self.outcome("/v1/catalog/nodes", change=("PUT", REGISTER, {"Name": "db"})), "timeout")

    def test_a_service_waits_with_a_later_index(self):
        self.write("/v1/kv/later", "1")
        self.assert_same(self.outcome("/v1/health/service/web", self.index("/v1/kv/later")), "timeout")

    def test_a_cached_query_blocks(self):
        self.write(REGISTER, {"Name": "cached"})
        change = ("PUT", REGISTER, {"Name": "cached", "Port": 2})
        self.assert_same(self.outcome("/v1/health/service/cached?cached", change=change), "woken")

    def test_the_hash_of_a_service(self):
        path = "/v1/agent/service/a"
        known = self.header(path, "X-Consul-ContentHash")
        self.assert_same(self.outcome(path, known, ("PUT", "/v1/agent/check/fail/service:a"), "hash"), "timeout")
        self.assert_same(self.outcome(path, known, ("PUT", REGISTER, {**WEB, "Port": 2}), "hash"), "woken")
        self.assert_same(self.outcome(path, known, parameter="hash"), "immediate")


class OptionTest(IndexTest):
    def setUp(self):
        self.write("/v1/kv/a", "1")

    def queries(self, text):
        for query in text.split():
            self.get(f"/v1/kv/a?{query}")

    def test_valid_wait_times(self):
        self.queries("wait=0 wait=-1s wait= wait=1.5h wait=%2B1s wait=1us wait=.5s wait=1h1m")

    def test_invalid_wait_times(self):
        self.queries("wait=x wait=5 wait=1d wait=9999999h wait=--1s index=x&wait=x dc=x&wait=x")

    def test_invalid_indexes(self):
        self.queries("index=-1 index=-0 index=%2B1 index=x index= index=1.5 index=1e3 index=18446744073709551616")

    def test_consistency_modes(self):
        self.queries("stale stale=false consistent leader stale&consistent cached&consistent cached&stale")

    def test_max_stale(self):
        self.queries("max_stale=1s max_stale=x max_stale=1s&consistent max_stale=0s&consistent max_stale=")

    def test_effective_consistency(self):
        for query, mode in {"": "leader", "stale": "stale", "consistent": "consistent"}.items():
            self.assert_same(self.header(f"/v1/catalog/nodes?{query}", "X-Consul-Effective-Consistency"), mode)
        self.assert_same(self.header("/v1/kv/a", "X-Consul-Effective-Consistency"), None)

    def test_cache_headers(self):
        for result in ("MISS", "HIT"):
            self.assert_same(self.header("/v1/catalog/service/none?cached", "X-Cache"), result)
        self.assert_same(self.header("/v1/catalog/service/none?cached", "Age"), "0")
        self.assert_same(self.header("/v1/kv/a?cached", "X-Cache"), None)

    def test_cache_control(self):
        for value in ("max-age=0", "no-cache", "max-age=x", "max-age=3, stale-if-error=5", "MAX-AGE=1.5", "max-age="):
            self.get("/v1/kv/a", headers={"Cache-Control": value})

    def test_datacenters(self):
        self.queries("dc=dc1 dc=DC1 dc=x dc=")
        self.put("/v1/kv/a?dc=x", "2")
        self.get("/v1/catalog/services?dc=x", differs=QUERY_HEADERS)
        self.get("/v1/catalog/datacenters?dc=x&wait=x")

    def test_the_agent_ignores_the_options_of_queries(self):
        self.get("/v1/agent/services?dc=x&wait=x&index=x&stale&consistent")
        self.get("/v1/agent/service/none?wait=x")

    def test_namespaces(self):
        self.queries("ns=default ns=x ns= partition=default")
        self.get("/v1/kv/a", headers={"X-Consul-Namespace": "x"})
        self.put("/v1/session/create?ns=x")
        self.get("/v1/agent/checks?ns=x")

    def test_tokens_are_ignored_without_authentication(self):
        self.queries("token=x")
        for header in ({"X-Consul-Token": "x"}, {"Authorization": "Bearer x"}, {"Authorization": "Basic eDp5"}):
            self.get("/v1/kv/a", headers=header)

    def test_pretty(self):
        for method, query in (("GET", "keys&pretty"), ("GET", "raw&pretty"), ("PUT", "pretty")):
            path = f"/v1/kv/a?{query}"
            lengths = self.both(lambda address, request=(method, path): send(address, *request)[1]["Content-Length"])
            self.assertEqual(lengths.consul, lengths.regdns, path)

    def test_methods(self):
        for path in ("kv/a", "catalog/services", "agent/service/register", "agent/service/a", "session/create", "txn"):
            for method in ("POST", "OPTIONS", "HEAD", "PATCH"):
                self.request(method, f"/v1/{path}")

    def test_unclean_paths(self):
        for path in ("kv//a", "kv//a?raw&x=%2f", "kv/a/../b", "kv/./a", "kv/a//", "kv/%2Fa", "/kv/a"):
            self.get(f"/v1/{path}")
        self.get("/v1/kv//a%20:@!%C3%A4")
        self.get("//v1/kv/a")

    def test_writes_to_unclean_paths(self):
        for method in ("PUT", "DELETE", "POST"):
            self.request(method, "/v1/kv//a")
        self.get("/v1/kv/?recurse")

    def test_a_missing_final_slash(self):
        for path in ("kv", "kv?recurse", "catalog/service", "health/state", "session/info", "agent/check/pass"):
            self.get(f"/v1/{path}")

    def test_unknown_paths(self):
        for path in ("", "nothing", "catalog/services/", "KV/a"):
            self.get(f"/v1/{path}", differs=UNKNOWN_PATH)
