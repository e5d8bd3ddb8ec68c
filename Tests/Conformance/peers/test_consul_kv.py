"""Compares KV keys, transactions, sessions and locks with a real Consul."""

import base64
import time
from concurrent.futures import ThreadPoolExecutor

from differential import DifferentialTest, send
from servers import enter_private_network

UNKNOWN = "11111111-1111-1111-1111-111111111111"


def setUpModule():
    enter_private_network()


def operation(verb, key="", value=None, **fields):
    if value is not None:
        fields["Value"] = base64.b64encode(value.encode()).decode()
    return {"KV": {"Verb": verb, "Key": key, **fields}}


class KeyValueTest(DifferentialTest):
    def session(self, **fields):
        """Without a lock delay by default, because a delay would outlast the test."""
        return self.put("/v1/session/create", {"LockDelay": "0s", **fields})["ID"]

    def txn(self, *operations, **options):
        return self.put("/v1/txn", list(operations), **options)

    def modify_index(self, key):
        return self.get(f"/v1/kv/{key}")[0]["ModifyIndex"]

    def assert_moved(self, before, after, has_moved):
        self.assertEqual((after.consul > before.consul, after.regdns > before.regdns), (has_moved, has_moved))

    def check(self, name, status="passing", node="ext", **fields):
        check = {"CheckID": name, "Name": name, "Status": status, **fields}
        self.put("/v1/catalog/register", {"Node": node, "Address": "10.0.0.9", "Check": check})

    def assert_ended(self, session, has_ended=True, **options):
        self.assertEqual(self.get("/v1/session/info/{}", session, **options).regdns == [], has_ended)


class KeyTest(KeyValueTest):
    def test_values(self):
        for value in (b"", b"text", bytes(range(256)), b"x" * (512 << 10)):
            self.put("/v1/kv/a", value)
            self.get("/v1/kv/a")

    def test_raw(self):
        for value in (b"", b"text"):
            self.put("/v1/kv/a", value)
            self.get("/v1/kv/a?raw")
        self.put("/v1/kv/a", "<html>")
        # Consul 1.7 guesses the type, which later versions stopped doing for security.
        self.get("/v1/kv/a?raw", differs="header.Content-Type")
        for query in ("none?raw", "a?raw&recurse", "a?raw&keys"):
            self.get(f"/v1/kv/{query}")

    def test_value_too_large(self):
        # Consul's text adds a link to its settings.
        self.put("/v1/kv/a", b"x" * (512 << 10) + b"x", differs="body")
        self.get("/v1/kv/a")

    def test_flags(self):
        for flags in ("?flags=7", "?flags=18446744073709551615", "?flags=0", "?flags=007", ""):
            self.put(f"/v1/kv/a{flags}", "1")
            self.get("/v1/kv/a")

    def test_invalid_numbers(self):
        for text in ("", "x", "-1", "%2B1", "1.0", "18446744073709551616"):
            self.put(f"/v1/kv/a?flags={text}", "1")
            self.put(f"/v1/kv/a?cas={text}", "1")
            self.delete(f"/v1/kv/a?cas={text}")
        self.get("/v1/kv/a")

    def test_conflicting_flags(self):
        for query in ("cas=0&acquire=x", "acquire=x&release=x", "release=x&cas=1"):
            self.put(f"/v1/kv/a?{query}", "1")
        self.delete("/v1/kv/a?cas=1&recurse")

    def test_missing_key_name(self):
        self.get("/v1/kv/")
        self.put("/v1/kv/", "1")
        self.delete("/v1/kv/")

    def test_empty_store(self):
        for query in ("?recurse", "a?keys", "a/?recurse", "a"):
            self.get(f"/v1/kv/{query}")
        # Consul responds with an empty list only here. Clients treat both as no keys.
        self.get("/v1/kv/?keys", differs=("status", "body", "header.Content-Type"))

    def test_listings(self):
        for key in ("a", "a/", "a/b", "a/b/c", "a/B", "a-b", "ab", "b::c::d", "%C3%A4"):
            self.put(f"/v1/kv/{key}", key)
        for query in ("?recurse", "a?recurse", "a/?recurse=false", "?keys", "a?keys&recurse"):
            self.get(f"/v1/kv/{query}")
        for query in ("?keys&separator=/", "a/?keys&separator=/", "a?keys&seperator=/", "?keys&separator=::"):
            self.get(f"/v1/kv/{query}")

    def test_odd_names(self):
        for key in ("a%20b", "a+b", "a%3Fb", "a%25b", "a%2Fb", "%F0%9F%99%82", "a%22b", "a.b", "A"):
            self.put(f"/v1/kv/{key}", "1")
            self.get(f"/v1/kv/{key}")
        self.get("/v1/kv/?keys")

    def test_unclean_paths_redirect(self):
        self.put("/v1/kv//a", "1")
        for path in ("/v1/kv/a//b?raw", "/v1/kv/a/../b", "/v1/kv"):
            self.get(path)

    def test_unchanged_value_keeps_its_index(self):
        self.put("/v1/kv/a", "1")
        first = self.modify_index("a")
        self.put("/v1/kv/a", "1")
        self.put("/v1/kv/a?cas={}", "1", first)
        self.assert_moved(first, self.modify_index("a"), False)
        self.put("/v1/kv/a?flags=1", "1")
        self.assert_moved(first, self.modify_index("a"), True)

    def test_compare_and_set(self):
        for query in ("cas=5", "cas=0", "cas=0"):
            self.put(f"/v1/kv/a?{query}", query)
        index = self.modify_index("a")
        for value in ("2", "3"):
            self.put("/v1/kv/a?cas={}", value, index)
        self.put("/v1/kv/a?cas=18446744073709551615", "4")
        self.get("/v1/kv/a")

    def test_compare_and_delete(self):
        self.delete("/v1/kv/a?cas=5")
        self.put("/v1/kv/a", "1")
        self.delete("/v1/kv/a?cas=0")
        self.delete("/v1/kv/a?cas={}", self.modify_index("a"))
        self.get("/v1/kv/a")

    def test_delete_prefix(self):
        for key in ("a", "a/b", "ab", "b"):
            self.put(f"/v1/kv/{key}?flags=3", "1")
        for prefix in ("a/", "a", "none"):
            self.delete(f"/v1/kv/{prefix}?recurse")
            self.get("/v1/kv/?recurse")
        self.put("/v1/kv/a", "1")
        self.get("/v1/kv/a")


class TransactionTest(KeyValueTest):
    def test_reads_see_earlier_writes(self):
        self.txn(operation("set", "a", "1", Flags=3), operation("get", "a"), operation("set", "a", "2"))
        self.txn(operation("delete", "a"), operation("check-not-exists", "a"), operation("cas", "a", "3", Index=0))
        self.get("/v1/kv/a")

    def test_results_have_the_committed_index(self):
        result = self.txn(operation("set", "a", "1"), operation("set", "b", "1"))["Results"][0]["KV"]["ModifyIndex"]
        for key in "ab":
            self.assertEqual(self.modify_index(key), result)
        repeated = self.txn(operation("set", "a", "1"), operation("set", "b", "2"))["Results"]
        self.assert_moved(result, self.modify_index("a"), False)
        # For an unchanged key, Consul 1.7 reports an index that it does not store. Later versions have fixed that.
        self.assertEqual(repeated.regdns[0]["KV"]["ModifyIndex"], result.regdns)
        self.assert_moved(result, repeated[1]["KV"]["ModifyIndex"], True)

    def test_a_failure_changes_nothing(self):
        self.put("/v1/kv/a", "1")
        self.txn(operation("delete", "a"), operation("set", "b", "1"), operation("get", "a"), operation("get", "c"))
        self.get("/v1/kv/?recurse")

    def test_read_only(self):
        self.put("/v1/kv/a", "1")
        self.txn(operation("get", "a"), operation("check-not-exists", "b"), operation("check-session", "a"))
        self.txn(operation("get", "b"), operation("check-not-exists", "a"))
        for query in ("stale", "consistent", "stale&consistent"):
            self.put(f"/v1/txn?{query}", [operation("get", "a")])

    def test_trees(self):
        for key in ("t/a", "t/c", "u"):
            self.put(f"/v1/kv/{key}?flags=1", "1")
        self.txn(operation("set", "t/b", "2"), operation("delete", "t/c"), operation("get-tree", "t/"))
        self.txn(operation("delete-tree", "t"), operation("set", "t/a", "3"), operation("get-tree", "t"))
        self.get("/v1/kv/?recurse")
        self.txn(operation("set", "v", "1"), operation("delete-tree"), operation("get-tree", "v"))
        self.get("/v1/kv/?recurse")

    def test_indexes(self):
        self.put("/v1/kv/a", "1")
        index = self.modify_index("a")
        self.txn(operation("check-index", "a", Index=index), operation("cas", "a", "2", Index=index))
        self.txn(operation("cas", "a", "3", Index=index), operation("delete-cas", "a", Index=index))
        # The text has each server's own indexes.
        self.txn(operation("check-index", "a", Index=index), differs="body.Errors.0.What")
        self.txn(operation("check-index", "none", Index=3))
        self.txn(operation("delete-cas", "a", Index=self.modify_index("a")), operation("delete-cas", "b", Index=9))

    def test_locks(self):
        first, second = self.session(), self.session()
        self.txn(operation("lock", "a", "1", Session=first), operation("check-session", "a", Session=first))
        self.txn(*(operation(verb, "a", Session=second) for verb in ("lock", "unlock", "check-session")))
        self.txn(operation("unlock", "a", "2", Session=first), operation("lock", "a", "3", Session=second))
        self.get("/v1/kv/a")

    def test_invalid_sessions(self):
        self.txn(*(operation("lock", "a", Session=session) for session in ("", "x", UNKNOWN)))
        self.txn(operation("unlock", "a"), operation("check-session", "a", Session=UNKNOWN))

    def test_invalid_operations(self):
        self.txn(operation("other", "a"))
        self.txn(operation("set", "a"), operation("get", "none"), operation("delete"), operation("get-tree"))

    def test_empty_transactions(self):
        for body in ("[]", "null", "[{}]", "", '[{"KV":null}]'):
            self.put("/v1/txn", body)

    def test_go_decoding(self):
        self.put("/v1/txn", [{"kv": {"verb": "set", "KEY": "a", "value": [97], "Flags": None}, "Node": None}])
        self.put("/v1/txn", [operation("set", "b", Value="Y\nQ=="), operation("set", "c", Value=None)])
        self.get("/v1/kv/?recurse")
        self.txn(operation("set", "a", Other=1))

    def test_malformed_bodies(self):
        # regdns names the field and what it expected, where Consul names a Go type.
        for body in ("{}", "[1]", "[", [operation("set", "a", Value="!")], [operation("set", "a", Flags=-1)]):
            self.put("/v1/txn", body, differs="body")

    def test_limits(self):
        self.txn(*(operation("set", f"k/{number}", "1") for number in range(64)))
        # regdns has the limit of current Consul versions, 128.
        self.txn(*[operation("get", "k/1")] * 129, differs="body")
        # Consul's text adds a link to its settings.
        self.txn(operation("set", "a", "x" * 400_000), differs="body")

    def test_key_with_leading_slash(self):
        self.txn(operation("set", "/a", "1"), operation("get", "/a"))
        self.get("/v1/kv/?keys")


class SessionTest(KeyValueTest):
    def create(self, *bodies, **options):
        for body in bodies:
            created = self.put("/v1/session/create", body, **options)
            if created.status.consul == 200:
                self.get("/v1/session/info/{}", created["ID"])

    def test_defaults(self):
        self.create(None, "{}", "null", {"name": "a", "Other": 1, "ID": UNKNOWN})

    def test_check_fields(self):
        self.put("/v1/agent/service/register", {"Name": "web", "Check": {"TTL": "1h", "Status": "warning"}})
        self.put("/v1/agent/check/register", {"Name": "c", "TTL": "1h", "Status": "passing"})
        self.put("/v1/session/create", {"Checks": ["c", "service:web"]}, settle=10)
        self.create(*({"Checks": value} for value in ([], None, ["serfHealth"], ["c"], ["C", "serfHealth"])))
        self.create(*({"NodeChecks": value} for value in ([], None, ["c"])))
        self.create({"ServiceChecks": []}, {"ServiceChecks": [{"ID": "service:web"}]})

    def test_missing_and_critical_checks(self):
        self.check("down", "critical")
        self.create({"Checks": ["typo"]}, {"Checks": [""]}, {"Node": "ext", "NodeChecks": ["down"]})

    def test_nodes(self):
        self.check("c")
        self.create({"Node": "ext"}, {"Node": "EXT", "Checks": []}, {"Node": "N1"}, {"Node": "none"}, {"Node": ""})
        for node in ("ext", "n1", "none", ""):
            self.get(f"/v1/session/node/{node}")

    def test_ttls(self):
        self.create(*({"TTL": ttl} for ttl in ("10s", "11.0s", "1h30m", "24h", "0s", "")))
        self.create(*({"TTL": ttl} for ttl in ("5s", "25h", "-5s", "x", "10")))

    def test_lock_delays(self):
        self.create(*({"LockDelay": delay} for delay in (0, 5, 1.5, 1000, 2_000_000_000, "0s", "1ms", "0.5s", "2m")))

    def test_behaviors(self):
        self.create(*({"Behavior": behavior} for behavior in ("release", "delete", "", "Delete")))

    def test_malformed_bodies(self):
        bodies = ("{", "[]", {"TTL": 15}, {"Name": 3}, {"LockDelay": "x"}, {"ServiceChecks": ["a"]}, {"Checks": "a"})
        # regdns names the field and what it expected, where Consul names a Go type.
        self.create(*bodies, differs="body")

    def test_unknown_ids(self):
        for session in ("", "none", UNKNOWN):
            # Consul sends placeholder values in these headers with an error.
            self.get(f"/v1/session/info/{session}", differs="header.X-Consul-*" if session == "none" else ())
            self.put(f"/v1/session/renew/{session}")
            self.put(f"/v1/session/destroy/{session}")
            self.put(f"/v1/kv/a?acquire={session}")
            self.put(f"/v1/kv/a?release={session}")

    def test_renew_and_destroy(self):
        for fields in ({"TTL": "30s"}, {}):
            session = self.session(**fields)
            self.put("/v1/session/renew/{}", None, session)
            self.get("/v1/session/info/{}", session.map(str.upper))
            self.get("/v1/session/list")
            for action in ("destroy", "destroy", "renew"):
                self.put(f"/v1/session/{action}/{{}}", None, session)

    def test_blocking_read(self):
        session = self.session()
        index = self.get("/v1/session/info/{}", session).index
        for side in ("consul", "regdns"):
            address, name = getattr(self, side).http, getattr(session, side)
            with ThreadPoolExecutor() as pool:
                query = pool.submit(send, address, "GET", f"/v1/session/info/{name}?index={getattr(index, side)}")
                time.sleep(0.3)
                self.assertFalse(query.done())
                send(address, "PUT", f"/v1/session/destroy/{name}")
                self.assertEqual(query.result()[2], [])

    def test_critical_check_invalidates(self):
        self.check("c")
        session = self.session(Node="ext", NodeChecks=["c"])
        self.put("/v1/kv/a?acquire={}", "1", session)
        self.check("c", "warning")
        self.assert_ended(session, False)
        self.check("c", "critical")
        self.check("c")
        self.assert_ended(session)
        self.get("/v1/kv/a")

    def test_removals_invalidate(self):
        service = {"Node": "ext", "Address": "10.0.0.9", "Service": {"Service": "web"}}
        for removal in ({"CheckID": "c"}, {"ServiceID": "web"}, {}):
            self.put("/v1/catalog/register", service)
            self.check("c", ServiceID="web")
            tied = self.session(Node="ext", NodeChecks=[], ServiceChecks=[{"ID": "c"}])
            free = self.session(Node="ext", Checks=[])
            self.put("/v1/catalog/deregister", {"Node": "ext", **removal})
            self.assert_ended(tied)
            self.assert_ended(free, not removal)

    def test_agent_check_invalidates(self):
        self.put("/v1/agent/check/register", {"Name": "c", "TTL": "1h", "Status": "passing"})
        session = self.put("/v1/session/create", {"Checks": ["c"], "LockDelay": "0s"}, settle=10)["ID"]
        self.put("/v1/agent/check/fail/c")
        self.assert_ended(session, settle=10)


class LockTest(KeyValueTest):
    def test_acquire_and_release(self):
        first, second = self.session(), self.session()
        steps = (("acquire", first), ("acquire", second), ("release", second), ("acquire", first), ("release", first))
        for number, (action, session) in enumerate((*steps, ("release", first), ("acquire", second))):
            self.put(f"/v1/kv/a?flags={number}&{action}={{}}", str(number), session)
            self.get("/v1/kv/a")

    def test_repeated_acquire_keeps_the_index(self):
        session = self.session()
        self.put("/v1/kv/a?acquire={}", "1", session)
        before = self.modify_index("a")
        self.put("/v1/kv/a?acquire={}", "1", session)
        self.assert_moved(before, self.modify_index("a"), False)

    def test_locks_are_advisory(self):
        first, second = self.session(), self.session()
        self.put("/v1/kv/a?acquire={}", "1", first)
        self.put("/v1/kv/a", "2")
        self.get("/v1/kv/a")
        self.delete("/v1/kv/a")
        self.put("/v1/kv/a?acquire={}", "3", second)
        self.put("/v1/session/destroy/{}", None, first)
        self.get("/v1/kv/a")

    def test_end_of_session_releases(self):
        session = self.session()
        for key in "ab":
            self.put(f"/v1/kv/{key}?flags=7&acquire={{}}", "1", session)
        before = self.modify_index("a")
        self.put("/v1/session/destroy/{}", None, session)
        self.assert_moved(before, self.modify_index("a"), True)
        self.get("/v1/kv/?recurse")

    def test_end_of_session_deletes(self):
        session = self.session(Behavior="delete")
        for key in "ab":
            self.put(f"/v1/kv/{key}?acquire={{}}", "1", session)
        self.put("/v1/kv/b?release={}", "2", session)
        self.put("/v1/session/destroy/{}", None, session)
        self.get("/v1/kv/?recurse")

    def test_lock_delay(self):
        first, second = self.session(LockDelay="3s"), self.session()
        for key in ("delayed", "released"):
            self.put(f"/v1/kv/{key}?acquire={{}}", "1", first)
        self.put("/v1/kv/released?release={}", "1", first)
        self.put("/v1/session/destroy/{}", None, first)
        self.put("/v1/kv/released?acquire={}", "2", second)
        self.txn(operation("lock", "delayed", Session=second))
        self.delete("/v1/kv/delayed")
        self.assertFalse(self.put("/v1/kv/delayed?acquire={}", "2", second).regdns)
        time.sleep(3.1)
        self.assertTrue(self.put("/v1/kv/delayed?acquire={}", "2", second).regdns)
