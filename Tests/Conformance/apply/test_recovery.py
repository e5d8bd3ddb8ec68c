"""An undo reverts a whole `regdns apply`, and the next run finishes one that failed or was interrupted."""

import http.client
import json
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from changes.support import command, history
from support import ApplyTest, content, entry, fleet, instances, policies, run

FLAGS = ("--managed-by", "team", "--prune")
POLICY = {"service": "web", "weighted": True}
# One request has at most 256 entries.
MANY = 300


class Proxy(ThreadingHTTPServer):
    """Forwards requests to a node. Before each apply that is not a dry run, it calls `hook` with the number of earlier
    ones and the body, and responds with 503 instead if that returns true."""

    class Handler(BaseHTTPRequestHandler):
        def forward(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            if self.path.startswith("/api/v1/apply") and "dry_run=true" not in self.path:
                self.server.writes += 1
                if self.server.hook(self.server.writes - 1, json.loads(body)):
                    return self.respond(503, {"Content-Type": "application/json"}, b'{"Error":"Unavailable"}')
            connection = http.client.HTTPConnection(self.server.node.http, timeout=60)
            try:
                connection.request(self.command, self.path, body, dict(self.headers))
                response = connection.getresponse()
                self.respond(response.status, response.headers, response.read())
            finally:
                connection.close()

        do_GET = do_POST = do_PUT = do_DELETE = forward

        def respond(self, status, headers, body):
            self.send_response_only(status)
            for name, value in headers.items():
                if name.lower() not in ("connection", "content-length", "transfer-encoding"):
                    self.send_header(name, value)
            self.send_header("Content-Length", str(len(body)))
            self.send_header("Connection", "close")
            self.end_headers()
            self.wfile.write(body)

    def __init__(self, test, node, hook):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.node, self.hook, self.writes, self.http = node, hook, 0, f"127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)


class Undo(ApplyTest):
    def test_a_run_of_several_requests_is_one_entry(self):
        node = self.server()
        self.sync(node, "team", [*fleet(2), entry("old-1")], [POLICY, POLICY | {"service": "old"}])
        before, entries = content(node), len(history(node))
        wanted = (fleet(MANY, weight=0), [POLICY | {"max_answers": 2}, POLICY | {"service": "new"}])
        result = self.sync(node, "team", *wanted, created=MANY - 1, changed=3, deleted=2)
        self.assertEqual(len(history(node)), entries + 1)
        self.undo(result)
        self.assertEqual(content(node), before)
        self.succeed(node, "undo", history(node)[0]["id"])
        self.sync(node, "team", *wanted, unchanged=MANY + 2)

    def test_a_policy_is_listed_once(self):
        node = self.server()
        self.sync(node, "team", (), [POLICY])
        result = self.succeed(node, "undo", history(node)[0]["id"], "--output", "table")
        self.assertEqual(result.stdout, "deleted the policy of web\n")

    def test_a_policy_whose_parts_were_exchanged_is_reverted(self):
        node = self.server()
        self.sync(node, "team", (), [{"service": "web", "site_failover": ["west"]}])
        self.sync(node, "team", (), [{"service": "web", "weighted": True, "max_answers": 2}])
        result = self.succeed(node, "undo", history(node)[0]["id"], "--dry-run", "--output", "table")
        self.assertEqual(result.stdout, "would revert the policy of web\n")

    def test_a_later_change_refuses_the_whole_undo(self):
        node = self.server()
        self.sync(node, "team", fleet(3))
        applied = history(node)[0]["id"]
        self.sync(node, "other", fleet(1), (), "--take-over", changed=1)
        before = content(node)
        self.assertEqual((run(node, "undo", applied).returncode, content(node)), (1, before))

    def test_history_off(self):
        node = self.server("--history-size", "off")
        for flags in (["--dry-run"], []):
            result = self.sync(node, "team", fleet(1), (), *flags, created=1)
            self.assertIn("--history-size off", result.stderr)
            self.assertNotIn("To undo", result.stderr)


class FullNamespace(ApplyTest):
    def setUp(self):
        self.node = self.server("--namespace-capacity", 3)
        self.sync(self.node, "team", fleet(2, "old"))

    def test_nothing_is_pruned_if_an_instance_does_not_fit(self):
        self.node.register("client", "10.1.0.1:80", lease="never")
        result = run(self.node, "apply", self.catalog(fleet(3)), *FLAGS)
        self.assertEqual(result.returncode, 1)
        self.assertRegex(result.stderr, "(?i)capacity|quota|full")
        self.assertEqual(len(self.node.addresses("old")), 2)

    def test_the_next_run_finishes_once_there_is_room(self):
        self.assertEqual(run(self.node, "apply", self.catalog(fleet(2)), *FLAGS).returncode, 1)
        self.assertEqual(len(self.node.addresses("old")), 2)
        self.succeed(self.node, "delete", "old/old-0")
        self.sync(self.node, "team", fleet(2))
        self.assertEqual(set(instances(self.node)), {"web-0", "web-1"})

    def test_changes_and_deletions_need_no_room(self):
        self.sync(self.node, "team", fleet(3, "old"), created=1, unchanged=2)
        self.sync(self.node, "team", fleet(2, "old", weight=5), [POLICY], created=1, changed=2, deleted=1)


class Interruptions(ApplyTest):
    def setUp(self):
        self.node = self.server(persistent=True)
        self.sync(self.node, "team", fleet(2, "old"), [POLICY | {"service": "old"}])

    def assert_finished_by_the_next_run(self, path):
        """The first request of the run has succeeded, and no other."""
        written = len(instances(self.node)) - 2
        self.assertIn(written, range(1, MANY))
        self.assertEqual((len(self.node.addresses("old")), "old" in policies(self.node)), (2, True))
        self.apply(self.node, path, *FLAGS, created=MANY - written, deleted=3, unchanged=written)
        self.assertEqual(self.owned(self.node, "team"), {each["instance_id"] for each in fleet(MANY)})

    def test_the_command_is_killed_and_the_server_restarts(self):
        path, is_reached, is_killed = self.catalog(fleet(MANY)), threading.Event(), threading.Event()

        def hold(number, _):
            if number > 0:
                is_reached.set()
                is_killed.wait(60)
            return number > 0

        proxy = Proxy(self, self.node, hold)
        proxy.handle_error = lambda *_: None  # The response to the killed command cannot be sent.
        words = command(proxy, "apply", path, *FLAGS)
        with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            is_reached.wait(60)
            process.kill()
        is_killed.set()
        self.node.stop()
        self.node.start()
        self.assert_finished_by_the_next_run(path)

    def test_a_request_fails(self):
        path, proxy = self.catalog(fleet(MANY)), Proxy(self, self.node, lambda number, _: number > 0)
        self.assertEqual(run(proxy, "apply", path, *FLAGS).returncode, 1)
        self.assert_finished_by_the_next_run(path)

    def test_the_part_before_a_failure_can_be_undone(self):
        before, proxy = content(self.node), Proxy(self, self.node, lambda number, _: number > 0)
        self.undo(run(proxy, "apply", self.catalog(fleet(MANY)), *FLAGS))
        self.assertEqual(content(self.node), before)

    def test_a_client_registers_between_the_plan_and_the_write(self):
        def register(*_):
            self.node.register("web", "10.1.0.1:80", instance_id="web-1", lease="never")

        result = run(Proxy(self, self.node, register), "apply", self.catalog([entry("web-1")]), *FLAGS)
        self.assertEqual((result.returncode, self.node.addresses("web")), (1, ["10.1.0.1"]))
        self.assertEqual(self.owned(self.node, "team"), {"old-0", "old-1", "policy old"})

    def test_a_client_registers_between_the_plan_and_the_deletion(self):
        def register(_, body):
            if "old-1" in body.get("prune", {}).get("instances", []):
                self.node.register("old", "10.1.0.1:80", instance_id="old-1", lease="never")

        run(Proxy(self, self.node, register), "apply", self.catalog([entry("web-1")]), *FLAGS)
        self.assertEqual(self.node.addresses("old"), ["10.1.0.1"])
