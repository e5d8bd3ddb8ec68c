"""One `regdns undo` reverts a whole `import`, `restore`, `drain`, `undrain`, `set` or `delete`."""

import json
import os
import pty
import random
import re
import shlex
import subprocess
from types import SimpleNamespace

from memory.ballast import start_store
from servers import wait_for
from support import ChangeTest, command, etcdctl, eureka_instance, history, output, run

HEADER = {"format": "regdns registrations", "version": 1}
# This limit leaves about 370 KiB of the history for one entry.
SMALL_HISTORY = ("--memory-limit", "128MiB")
NOT_UNDOABLE = "cannot be undone as a whole"
NOT_COVERED = "an undo will not revert"
TICKET = "X-Regdns-History-Ticket"


def instances(count, service="web", port=80, **fields):
    """Returns the lines of an export for permanent instances with the IDs web0, web1 and so on."""
    fields = {"service_name": service, "lease": "never", **fields}
    endpoints = [{"type": "tcp", "value": f"10.0.{n // 250}.{n % 250 + 1}:{port}"} for n in range(count)]
    return [{"instance": {"instance_id": f"{service}{n}", "endpoint": endpoints[n], **fields}} for n in range(count)]


def padding(size):
    return random.Random(size).randbytes(size // 2).hex()


def large_instances(count):
    """Returns instances that take about 4 KiB of the history each."""
    return instances(count, metadata={"padding": padding(4000)})


def json_lines(lines):
    return "".join(json.dumps(line) + "\n" for line in lines)


def load(node, lines, *flags):
    """Runs `regdns import` with the lines in a pipe."""
    words, text = command(node, "import", *flags), json_lines([HEADER, *lines])
    return subprocess.run(words, input=text, capture_output=True, text=True, timeout=60, check=False)


def content(node, headers=None):
    return sorted(node.call("GET", "/api/v1/export", None, headers).splitlines())


def offers(result):
    """Returns the arguments of each undo that a command printed."""
    return [shlex.split(words) for words in re.findall("^To undo.*: regdns (undo .*)", result.stderr, re.MULTILINE)]


def consul_node(address):
    check = {"Name": "disk", "Status": "critical"}
    return {"Node": "x", "Address": address, "NodeMeta": {"rack": "7"}, "Service": {"Service": "db"}, "Check": check}


class CommandTest(ChangeTest):
    maxDiff = None

    def backup(self, node, *flags):
        path = self.directory() / "backup"
        output(node, "backup", path, *flags)
        return path

    def operator_flags(self):
        """Returns the flags of a server with namespaces, and the flags of its operator's commands."""
        token = self.directory() / "token"
        token.write_text(padding(40))
        return ("--auth", "trusted", "--operator-token-file", token), ("--token-file", token)

    def seed(self, node, lines, *flags):
        result = load(node, lines, *flags)
        self.assertEqual(result.returncode, 0, result.stderr)

    def undo(self, result, count=1):
        """Runs each undo exactly as the command printed it. None may need `--skip-changed`."""
        self.assertEqual(len(offers(result)), count, result.stderr)
        for words in offers(result):
            self.assertNotIn("--skip-changed", words, result.stderr)
            undone = subprocess.run([os.environ["REGDNS"], *words], capture_output=True, text=True, timeout=60)
            self.assertEqual(undone.returncode, 0, undone.stderr)

    def assert_reverted_or_warned(self, node, before, result, warning):
        """Checks that the command printed the warning, or else that its undo restores `before`."""
        self.assertEqual(result.returncode, 0, result.stderr)
        if not re.search(warning, result.stderr):
            self.undo(result)
            self.assertEqual(content(node), before)


class Stores(CommandTest):
    def check_commands(self, node):
        node.register("web", "10.1.0.1:80", {"type": "ttl", "ttl": "5m"}, instance_id="web0", tags=["t"], ttl=500)
        node.register("web", "10.1.0.2:80", instance_id="web1", tags=["t"], lease="never")
        node.call("POST", "/eureka/apps/ORDERS", eureka_instance("ORDERS", lease=500))
        output(node, "policy", "web", "--failover")
        output(node, "drain", "web/web0", "--reason", "corrupt disk")
        backup = self.backup(node)

        def check(name, action):
            with self.subTest(name):
                before, addresses, latest = content(node), node.addresses("web"), history(node)[0]["id"]
                result = action()
                self.assertEqual(result.returncode, 0, result.stderr)
                self.assertNotEqual(content(node), before)
                self.assertEqual(history(node)[1]["id"], latest, "the command must make one entry")
                self.undo(result)
                self.assertEqual(content(node), before)
                self.assertCountEqual(node.addresses("web"), addresses)

        lines = [*instances(3), {"policy": "web", "value": {"max_answers": 2}}, {"drain": {"host": "10.0.0.3"}}]
        check("import", lambda: load(node, lines))
        check("drain", lambda: run(node, "drain", "web", "--reason", "deploy"))
        check("set", lambda: run(node, "set", "web", "--with-tag", "t", "--weight", 3))
        check("delete", lambda: run(node, "delete", "web"))
        output(node, "drain", "web/web1")
        check("undrain", lambda: run(node, "undrain", "web"))
        # A restore sends at most 256 entries in one request.
        self.seed(node, instances(260, "extra"))
        check("restore", lambda: run(node, "restore", backup, "--prune", "--yes"))

    def test_memory(self):
        self.check_commands(self.server())

    def test_data_directory(self):
        self.check_commands(self.server(persistent=True))

    def test_etcd(self):
        self.check_commands(self.server(*start_store(self, "etcd")))

    def test_redis(self):
        self.check_commands(self.server(*start_store(self, "redis")))


class Import(CommandTest):
    def test_refused_lines_and_leases_with_an_undo_of_the_undo(self):
        node = self.server()
        empty = content(node)
        result = load(node, [*instances(2), {"unknown": 1}, *instances(1, "db", lease=None, ttl=500)])
        report, imported = json.loads(result.stdout), content(node)
        self.assertEqual((result.returncode, report["new"], report["refused"]), (1, 3, 1))
        self.assertEqual(node.instance("db0")["ttl"], 500)
        self.undo(result)
        self.assertEqual(content(node), empty)
        output(node, "undo", history(node)[0]["id"])
        self.assertEqual(content(node), imported)

    def test_a_pipe_with_more_data_than_its_buffer(self):
        node = self.server()
        before = content(node)
        result = load(node, large_instances(50))
        self.assertEqual((len(node.call("GET", "/api/v1/instances")["instances"]), len(history(node))), (50, 1))
        self.undo(result)
        self.assertEqual(content(node), before)

    def test_an_undo_after_a_restart(self):
        node = self.server(persistent=True)
        result = load(node, instances(3))
        node.stop()
        node.start("--http", node.http)
        self.undo(result)
        self.assertEqual(node.addresses("web"), [])

    def test_a_later_change_refuses_the_whole_undo(self):
        node = self.server()
        self.seed(node, instances(3))
        entry = history(node)[0]["id"]
        output(node, "set", "web/web1", "--weight", 5)
        before = content(node)
        self.assertEqual((run(node, "undo", entry).returncode, content(node)), (1, before))
        output(node, "undo", entry, "--skip-changed")
        self.assertEqual(node.addresses("web"), ["10.0.0.2"])

    def test_shared_etcd_keys(self):
        flags = start_store(self, "etcd")
        node, store = self.server(*flags), SimpleNamespace(etcd=flags[-1].removeprefix("http://"))
        etcdctl(store, "put", "/other/key", "current")
        path = self.directory() / "export"
        path.write_text(json_lines([HEADER, *instances(1), {"key": "/other/key", "value": "stale"}]))

        def state():
            return etcdctl(store, "get", "/other/key", "--print-value-only").strip(), node.addresses("web")

        def on_terminal(*flags):
            """Answers a prompt with no."""
            keyboard, terminal = pty.openpty()
            self.addCleanup(os.close, keyboard)
            self.addCleanup(os.close, terminal)
            os.write(keyboard, b"n\n")
            words = command(node, "import", path, *flags)
            return subprocess.run(words, stdin=terminal, stdout=terminal, stderr=terminal, timeout=60).returncode

        self.assertIn("--skip-shared-keys", run(node, "import", path, "--dry-run").stderr)
        self.assertEqual((on_terminal(), state()), (1, ("current", [])))
        self.assertEqual((on_terminal("--skip-shared-keys"), state()), (0, ("current", ["10.0.0.1"])))
        self.assertEqual((on_terminal("--yes"), state()), (0, ("stale", ["10.0.0.1"])))


class Coverage(CommandTest):
    """The undo reverts every change, except for those that the command named beforehand."""

    def test_plain_keys_and_definitions(self):
        node = self.server()
        lines = [*instances(1), {"key": "/app/color", "value": "blue"}, {"definition": "web", "value": {"a": 1}}]
        warning = f"1 definition and 1 plain key, which {NOT_COVERED}"
        self.assertIn(warning, load(node, lines, "--dry-run").stderr)
        result = load(node, lines)
        self.assertIn(warning, result.stderr)
        target, backup = self.server(), self.backup(node)
        self.assertIn(warning, run(target, "restore", backup, "--dry-run").stderr)
        self.undo(result)
        self.assertEqual((node.addresses("web"), node.call("GET", "/api/v1/definitions/web")), ([], {"a": 1}))

    def test_an_import_of_a_skydns_key_that_is_not_an_instance(self):
        node = self.server()
        for key in ("arpa/in-addr/10/0/0/1", "com/example/a", "local/skydns/dns/ns/a"):
            with self.subTest(key):
                self.seed(node, [{"key": f"/skydns/{key}", "value": '{"host":"good.example"}'}])
                before = content(node)
                result = load(node, [*instances(1), {"key": f"/skydns/{key}", "value": '{"host":"bad.example"}'}])
                self.assert_reverted_or_warned(node, before, result, NOT_COVERED)

    def test_a_pruned_skydns_key_that_is_not_an_instance(self):
        node = self.server()
        self.seed(node, instances(1))
        backup = self.backup(node)
        self.seed(node, [*instances(2), {"key": "/skydns/arpa/in-addr/10/0/0/1", "value": '{"host":"a.example"}'}])
        before = content(node)
        self.assert_reverted_or_warned(node, before, run(node, "restore", backup, "--prune", "--yes"), NOT_COVERED)

    def test_an_instance_that_replaces_a_plain_key(self):
        node, key = self.server(), "/skydns/local/skydns/web/a"
        self.seed(node, [{"key": key, "value": "plain"}])
        before = content(node)
        result = load(node, [{"key": key, "value": '{"host":"10.0.0.1"}'}])
        self.assert_reverted_or_warned(node, before, result, NOT_COVERED)

    def test_a_pruned_consul_node_returns_with_its_checks(self):
        node = self.server()
        self.seed(node, instances(1))
        backup = self.backup(node)
        node.call("PUT", "/v1/catalog/register", consul_node("10.0.0.1"))
        before = content(node)
        self.undo(run(node, "restore", backup, "--prune", "--yes"))
        self.assertEqual((node.addresses("db"), content(node)), ([], before))

    def test_an_instance_whose_consul_node_moves(self):
        node = self.server()
        node.call("PUT", "/v1/catalog/register", consul_node("10.0.0.1"))
        backup = self.backup(node)
        node.call("PUT", "/v1/catalog/register", consul_node("10.0.0.2"))
        if not re.search(f"{NOT_UNDOABLE}|(instance|db).*undo", run(node, "restore", backup, "--dry-run").stderr):
            self.undo(run(node, "restore", backup))
            self.assertEqual(node.instance("x:db")["endpoint"]["value"], "10.0.0.2")

    def test_an_import_of_a_consul_check_result(self):
        node = self.server()
        service = {"Name": "db", "Address": "10.0.0.1", "Check": {"TTL": "1h", "Status": "passing"}}
        node.call("PUT", "/v1/agent/service/register", service)
        path = self.directory() / "export"
        self.assertEqual(run(node, "export", path).returncode, 0)
        node.call("PUT", "/v1/agent/check/fail/service:db")
        if "undo" not in run(node, "import", path, "--dry-run").stderr:
            self.undo(run(node, "import", path))
            self.assertEqual(node.addresses("db"), [])

    def test_a_pruned_loopback_check_of_another_node(self):
        first, second = self.pair("gossip")
        self.seed(first, instances(1))
        backup = self.backup(first)
        second.register("db", second.http, {"type": "tcp"}, instance_id="db0", lease="never")
        wait_for(lambda: first.instance("db0"), "the instance has replicated")
        result = run(first, "restore", backup, "--prune", "--yes")
        self.assertEqual(offers(result), [])
        entry = re.search("has the history ID (\\w+), but .*loopback check", result.stderr)[1]
        skipped = output(first, "undo", entry, "--skip-changed")["changes"]
        self.assertEqual([change["status"] for change in skipped], ["conflict"])
        output(second, "undo", entry)
        self.assertTrue(second.instance("db0"))

    def test_an_imported_lease_that_has_expired(self):
        node = self.server("--lease-min", "1s")
        self.seed(node, instances(2))
        before = content(node)
        result = load(node, instances(2, port=81, lease=2))
        wait_for(lambda: not node.addresses("web"), "the leases have expired")
        self.undo(result)
        self.assertEqual(content(node), before)


class Limits(CommandTest):
    def test_a_change_that_is_too_large(self):
        node = self.server(*SMALL_HISTORY)
        self.assertIn(NOT_UNDOABLE, load(node, large_instances(120), "--dry-run").stderr)
        for result in (load(node, large_instances(120)), run(node, "delete", "web")):
            self.assertEqual((result.returncode, offers(result)), (0, []))
            self.assertIn(NOT_UNDOABLE, result.stderr)

    def test_the_largest_import_without_a_warning(self):
        node, fits, too_large = self.server(*SMALL_HISTORY), 1, 128
        before = content(node)
        while too_large - fits > 1:
            count = (fits + too_large) // 2
            is_too_large = NOT_UNDOABLE in load(node, large_instances(count), "--dry-run").stderr
            fits, too_large = (fits, count) if is_too_large else (count, too_large)
        self.undo(load(node, large_instances(fits)))
        self.assertEqual(content(node), before)

    def test_a_drain_that_replaces_long_reasons(self):
        node, reason = self.server(*SMALL_HISTORY), padding(1024)
        drains = [{"drain": {"instance": f"web{n}", "service": "web", "reason": reason}} for n in range(450)]
        self.seed(node, [*instances(450), *drains])
        before = content(node)
        self.assert_reverted_or_warned(node, before, run(node, "drain", "web", "--reason", "deploy"), NOT_UNDOABLE)

    def test_namespaces_that_fit_in_the_history_only_separately(self):
        flags, operator = self.operator_flags()
        source, node = self.server(*flags), self.server(*flags, *SMALL_HISTORY)
        for namespace in "abc":
            self.seed(source, large_instances(60), "--namespace", namespace)
        result = run(node, "restore", self.backup(source, *operator), *operator)
        self.assertEqual(result.returncode, 0, result.stderr)
        if NOT_UNDOABLE not in result.stderr:
            self.undo(result, count=3)
        self.assertNotIn("turns out", result.stderr)

    def test_history_off(self):
        node = self.server("--history-size", "off")
        results = [load(node, instances(2), "--dry-run"), load(node, instances(2))]
        backup = self.backup(node)
        results += [run(node, name, "web") for name in ("drain", "undrain", "delete")] + [run(node, "restore", backup)]
        for result in results:
            self.assertEqual((result.returncode, offers(result)), (0, []))
            self.assertRegex(result.stderr, f"{NOT_UNDOABLE}: .*--history-size off")

    def test_a_full_namespace_refuses_the_whole_undo(self):
        node = self.server("--namespace-capacity", 10)
        self.seed(node, instances(1, "db"))
        backup = self.backup(node)
        self.seed(node, instances(9))
        result = run(node, "restore", backup, "--prune", "--yes")
        node.register("cache", "10.1.0.1:80", lease="never")
        refused = run(node, "undo", history(node)[1]["id"])
        self.assertEqual((refused.returncode, node.addresses("web")), (1, []))
        self.assertIn("--skip-changed", refused.stderr)
        output(node, "delete", "cache")
        self.undo(result)
        self.assertEqual(len(node.addresses("web")), 9)


class Nodes(CommandTest):
    def test_an_undo_through_another_node(self):
        for store in ("gossip", "etcd"):
            with self.subTest(store):
                first, second = self.pair(store)
                result = load(first, instances(5))
                self.assertEqual(len(offers(result)), 1, result.stderr)
                wait_for(lambda node=second: len(node.addresses("web")) == 5, "the import has replicated")
                servers = () if store == "gossip" else ("--server", f"http://{first.http}")
                output(second, "undo", offers(result)[0][1], *servers)
                wait_for(lambda node=second: not node.addresses("web"), "the undo has replicated")

    def test_the_ticket_of_another_node(self):
        first, second = self.pair("gossip")
        entry = first.call("POST", "/api/v1/history", {"changes": 3, "bytes": 600})
        headers = {TICKET: entry["ticket"]}
        for number, node in enumerate((first, first, second)):
            node.call("PUT", f"/api/v1/hosts/10.0.0.{number}/drain", {}, headers)
        changes = [len(each["changes"]) for each in history(first) if each["id"] == entry["id"]]
        path = f"/api/v1/history/{entry['id']}/undo?dry_run=true"
        statuses = [node.request("POST", path, None, headers)[0] for node in (first, second)]
        self.assertEqual((changes, statuses), ([2], [200, 409]))

    def test_each_namespace_has_its_own_undo(self):
        flags, operator = self.operator_flags()
        node = self.server(*flags)
        tenants = [{"Authorization": f"Bearer {namespace}"} for namespace in "ab"]
        for namespace in "ab":
            self.seed(node, instances(2), "--namespace", namespace)
        backup = self.backup(node, *operator)
        for namespace in "ab":
            self.seed(node, instances(3, port=81), "--namespace", namespace)
        before = [content(node, tenant) for tenant in tenants]
        self.undo(run(node, "restore", backup, "--prune", "--yes", *operator), count=2)
        self.assertEqual([content(node, tenant) for tenant in tenants], before)
