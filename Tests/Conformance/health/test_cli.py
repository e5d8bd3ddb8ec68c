"""The commands for checks, drains and policies, and `regdns run` with real signals and a real HAProxy."""

import collections
import contextlib
import http.client
import http.server
import json
import os
import pty
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

from servers import DOMAIN, wait_for
from support import HealthTest

FAST = ("--check-interval", "200ms", "--check-fall", "1")

# Prints its process ID, and then the name of each signal. It exits on SIGTERM unless it is told to ignore it.
SIGNAL_PRINTER = """
import os, signal, sys
numbers = [getattr(signal, "SIG" + name) for name in "HUP INT QUIT USR1 USR2 WINCH TERM".split()]
signal.pthread_sigmask(signal.SIG_BLOCK, numbers)
print(os.getpid(), flush=True)
while info := signal.sigtimedwait(numbers, 60):
    print(signal.Signals(info.si_signo).name, flush=True)
    if info.si_signo == signal.SIGTERM and "ignore" not in sys.argv:
        sys.exit(7)
"""

# Starts slowly and dies abruptly on SIGTERM, so any request that reaches it too early or too late fails.
WEB_SERVER = """
import socket, sys, time
name, host, port = sys.argv[1:]
time.sleep(0.5)
listener = socket.create_server((host, int(port)), reuse_port=True)
while True:
    connection, _ = listener.accept()
    with connection:
        try:
            connection.recv(65536)
            connection.sendall(f"HTTP/1.0 200 OK\\r\\nContent-Length: {len(name)}\\r\\n\\r\\n{name}".encode())
        except OSError:
            pass
"""

# Without retries and health checks of its own, HAProxy hides no mistake of the registry.
HAPROXY_CONFIG = """
global
    maxconn 100
    nbthread 1
defaults
    mode http
    retries 0
    timeout connect 10s
    timeout client 10s
    timeout server 10s
resolvers regdns
    nameserver one {dns}
    timeout resolve 200ms
    hold valid 200ms
frontend web
    bind fd@{listener}
    default_backend web
backend web
    balance roundrobin
    server-template web 4 _web._tcp.{domain} resolvers regdns resolve-prefer ipv4 init-addr none
"""


def command(server, *arguments):
    """Returns a command line for the server. `--server` goes first, because `run` ends with the program's."""
    return [os.environ["REGDNS"], arguments[0], "--server", f"http://{server.http}", *map(str, arguments[1:])]


def is_running(pid):
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    return False


class FakeRegistry:
    """Responds with `respond(method, path)`, which returns a status and a document, and records the `requests`."""

    def __init__(self, respond):
        self.requests = requests = []

        class Handler(http.server.BaseHTTPRequestHandler):
            def handle_request(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                requests.append(f"{self.command} {self.path}")
                status, document = respond(self.command, self.path)
                body = json.dumps(document).encode()
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            do_GET = do_POST = do_PUT = do_DELETE = handle_request

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.http = f"127.0.0.1:{self.server.server_address[1]}"
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()

    def stop(self):
        self.server.shutdown()
        self.server.server_close()


class Background:
    """A process whose output goes to files."""

    def __init__(self, directory, arguments, **options):
        self.stdout, self.stderr = directory / "stdout", directory / "stderr"
        with open(self.stdout, "wb") as stdout, open(self.stderr, "wb") as stderr:
            options = {"stdin": subprocess.DEVNULL, "start_new_session": True, **options}
            self.process = subprocess.Popen(arguments, stdout=stdout, stderr=stderr, **options)

    def lines(self):
        return self.stdout.read_text().splitlines()

    def errors(self):
        return self.stderr.read_text()

    def program_pid(self):
        return int(wait_for(self.lines, "the program has started")[0])

    def signal(self, number):
        self.process.send_signal(number)

    def wait(self):
        return self.process.wait(30)

    def stop(self):
        """Repeats SIGTERM, which makes `regdns run` kill its program too."""
        for _ in range(200):
            self.process.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.process.wait(0.1)
                return
        self.process.kill()
        self.process.wait()


class CommandTest(HealthTest):
    def regdns(self, server, *arguments, status=0, **options):
        options = options if "input" in options else {"stdin": subprocess.DEVNULL, **options}
        result = subprocess.run(command(server, *arguments), capture_output=True, text=True, timeout=60, **options)
        self.assertEqual(result.returncode, status, result)
        return result

    def document(self, server, *arguments, status=0):
        return json.loads(self.regdns(server, *arguments, "--output", "json", status=status).stdout)

    def table(self, server, *arguments):
        return self.regdns(server, *arguments, "--output", "table").stdout

    def background(self, arguments, **options):
        process = Background(self.directory(), arguments, **options)
        self.addCleanup(process.stop)
        return process

    def fake(self, respond):
        registry = FakeRegistry(respond)
        self.addCleanup(registry.stop)
        return registry

    def reserved_port(self, host):
        """Returns a port that refuses connections until a program listens on it with SO_REUSEPORT."""
        holder = self.enterContext(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
        holder.bind((host, 0))
        return holder.getsockname()[1]


class Checks(CommandTest):
    def test_a_checked_instance_resolves_while_its_check_passes(self):
        server, backend = self.server(), self.backend()
        backend.status = 503
        added = self.regdns(server, "add", "web", backend.endpoint, "--id", "one", "--check", "http:/healthz", *FAST)
        self.assertEqual(added.stdout, "one\n")
        self.assertIn("resolves after its first successful check", added.stderr)
        self.assertIn("does not expire", added.stderr)
        wait_for(lambda: "503" in self.table(server, "get", "web"), "get shows the output of the check")
        self.assertEqual(server.addresses("web"), [])
        self.assertEqual(self.document(server, "list")[0]["health"], "critical")
        backend.status = 200
        wait_for(lambda: server.addresses("web") == ["127.0.0.1"], "the instance resolves")
        self.assertEqual(set(backend.paths), {"/healthz"})
        self.assertRegex(self.table(server, "get", "web"), r"one +http +passing")

    def test_options_apply_to_the_checks_that_support_them(self):
        server, backend = self.server(), self.backend()
        options = f"""--check tcp --check https:/a?b --check grpc:shop.Cart --check ttl:30s --check-interval 1m
            --check-timeout 3s --check-rise 2 --check-fall 3 --check-status 200,301-308 --check-header X-Probe:yes
            --check-port {backend.port} --check-tls --check-tls-server-name web.test --check-tls-skip-verify"""
        self.regdns(server, "add", "web", "127.0.0.1:1", *options.split())
        probe = {"port": backend.port, "interval": "1m", "timeout": "3s", "rise": 2, "fall": 3}
        tls = {**probe, "tls_server_name": "web.test", "tls_skip_verify": True}
        request = {"path": "/a?b", "headers": {"X-Probe": "yes"}, "expected_status": [200, "301-308"]}
        self.assertEqual(
            self.document(server, "get", "web")[0]["checks"],
            [
                {"id": "tcp", "type": "tcp", **probe},
                {"id": "https", "type": "https", **request, **tls},
                {"id": "grpc", "type": "grpc", "service": "shop.Cart", "tls": True, **tls},
                {"id": "ttl", "type": "ttl", "ttl": "30s"},
            ],
        )

    def test_a_checked_instance_has_a_lease_only_on_request(self):
        server, backend = self.server(), self.backend()
        add = ("add", "web", backend.endpoint, "--check", "tcp")
        self.assertNotIn("ttl", self.document(server, *add))
        self.assertEqual(self.document(server, *add, "--lease", "1m")["ttl"], 60)
        keeper = self.background(command(server, *add, "--keep", "--output", "json"))
        self.assertEqual(json.loads(wait_for(keeper.lines, "the instance is registered")[0])["ttl"], 30)

    def test_keep_deregisters_after_a_signal_during_the_registration(self):
        signalled = threading.Event()

        def respond(method, _):
            signalled.wait(30)
            return (201, {"id": "1", "ttl": 30}) if method == "POST" else (200, {})

        registry = self.fake(respond)
        keeper = self.background(command(registry, "add", "web", "10.0.0.7:80", "--keep"))
        wait_for(lambda: registry.requests, "the registration has arrived")
        keeper.signal(signal.SIGTERM)
        signalled.set()
        self.assertEqual(keeper.wait(), 0, keeper.errors())
        self.assertEqual(registry.requests[-1], "DELETE /api/v1/instances/1")

    def test_usage_errors_name_the_option_and_send_nothing(self):
        registry = self.fake(lambda *_: (500, {}))
        for line, message in {
            "add a b --check-interval 2s": "--check-interval: has no effect without --check",
            "add a b --check-tls": "--check-tls: has no effect without --check",
            "add a b --check udp": "--check: 'udp' is not a valid check",
            "add a b --check http://b/healthz": "--check: 'http://b/healthz' is not a valid check",
            "add a b --check http:healthz": "--check: 'healthz' is not valid",
            "add a b --check tcp --check-status 200": "--check-status: applies only to http and https checks",
            "add a b --check grpc --check-tls-skip-verify": "--check-tls-skip-verify: applies only to",
            "add a b --check http --check-status 700": "--check-status: '700' is not valid",
            "add a b --check http --check-header X": "--check-header: 'X' has no colon",
            "add a b --check tcp --check-interval 1ms": "--check-interval: '1ms' is not valid",
            "add a b --check tcp --check-fall 0": "--check-fall: '0' is not valid",
            "drain a/b --host c": "--host: cannot be combined",
            "drain --reason why": "--reason: has no effect without a target",
            "drain a/": "'a/': is not a service or instance",
            "undrain": "command line: names nothing to undrain",
            "policy --weighted": "command line: names no service",
            "policy a --fail-open 101": "--fail-open: '101' is not valid",
            "policy a --delete --weighted": "--delete: cannot be combined",
            "run a b": "command line: names no program to run",
            "run a b --lease never -- true": "--lease: cannot be 'never'",
            "run a b --ttl 0 -- true": "--ttl: cannot be 0",
            "run a b --stop-timeout soon -- true": "--stop-timeout: 'soon' is not a duration",
        }.items():
            with self.subTest(line):
                self.assertIn(f"regdns: {message}", self.regdns(registry, *line.split(), status=2).stderr)
        self.assertEqual(registry.requests, [])

    def test_an_older_server_is_reported_and_the_instance_removed(self):
        path = "/api/v1/instances"
        registry = self.fake(lambda _, asked: (200, {"id": "one"}) if asked in (path, path + "/one") else (404, {}))
        result = self.regdns(registry, "add", "web", "127.0.0.1:1", "--check", "tcp", status=1)
        self.assertRegex(result.stderr, "ignored the health checks.*deregistered; upgrade the server")
        self.assertEqual((result.stdout, registry.requests[-1]), ("", f"DELETE {path}/one"))
        for line in ("drain", "drain --host 10.0.0.1", "undrain web/one", "policy web", "policy web --delete"):
            self.assertIn("upgrade the server", self.regdns(registry, *line.split(), status=1).stderr)

    def test_outputs_and_reasons_cannot_control_the_terminal(self):
        server, text = self.server(), "full\x1b[2J\x9b\r\nnext"
        watch = self.background(command(server, "watch", "--output", "table"))
        server.register("web", "10.0.0.1:80", {"type": "ttl", "ttl": "1m"}, instance_id="one")
        server.register("db", "10.0.0.2:80", instance_id="two")
        server.call("PUT", "/api/v1/instances/one/checks/ttl")
        server.call("PUT", "/api/v1/instances/one/checks/ttl", {"state": "critical", "output": text})
        self.regdns(server, "drain", "db/two", "--reason", text)
        wait_for(lambda: "full" in self.table(server, "get", "web"), "the report is stored")
        lines = ("get web", "get db", "list", "list --instances", "top", "drain")
        outputs = [self.table(server, *line.split()) for line in lines]

        def watched():
            # `watch` may have connected after the first changes.
            server.call("PUT", "/api/v1/instances/two/drain", {"reason": f"{text} {time.monotonic()}"})
            return "maintenance: full" in watch.stdout.read_text()

        wait_for(watched, "watch shows the reason")
        for output in [*outputs, watch.stdout.read_text()]:
            self.assertIn("full", output)
            self.assertNotRegex(output, "[\x1b\x9b\r]|\nnext")


class Drains(CommandTest):
    def setUp(self):
        self.node = self.server()
        for name, host in (("one", "10.0.0.1"), ("two", "10.0.0.2")):
            self.node.register("web", f"{host}:80", instance_id=name)

    def test_an_instance_is_drained_until_it_is_undrained(self):
        server = self.node
        self.assertEqual(self.table(server, "drain", "web/one", "--reason", "new disk"), "drained web/one\n")
        self.assertEqual(server.addresses("web"), ["10.0.0.2"])
        self.assertRegex(self.table(server, "get", "web"), r"one +\(drain\) +maintenance .* new disk")
        self.assertRegex(self.table(server, "drain"), r"web/one .* new disk")
        self.assertEqual(self.document(server, "drain")[0]["instance"], "one")
        self.assertIn("is drained: new disk", self.regdns(server, "add", "web", "10.0.0.1:80", "--id", "one").stderr)
        self.assertEqual(self.document(server, "undrain", "web/one"), {"undrained": ["one"]})
        self.assertEqual(sorted(server.addresses("web")), ["10.0.0.1", "10.0.0.2"])
        self.assertIn("is not drained", self.regdns(server, "undrain", "web/one", status=1).stderr)

    def test_targets_work_as_in_delete(self):
        server = self.node
        self.assertIn("did you mean 'web/one'?", self.regdns(server, "drain", "web/onr", status=1).stderr)
        self.assertEqual(self.document(server, "drain", "db/one", status=1), {"drained": []})
        self.assertEqual(sorted(self.document(server, "drain", "web")["drained"]), ["one", "two"])
        self.regdns(server, "undrain", "db/one", status=1)
        self.assertEqual(sorted(self.document(server, "undrain", "web")["undrained"]), ["one", "two"])

    def test_undrain_works_after_the_instance_is_gone(self):
        server = self.node
        self.regdns(server, "drain", "web/one")
        self.regdns(server, "delete", "web/one")
        self.assertIn("one (not registered)", self.table(server, "drain"))
        self.assertEqual(self.table(server, "undrain", "web/one"), "undrained web/one\n")
        self.assertEqual(self.document(server, "drain"), [])

    def test_a_host_drain_reports_only_the_instances_that_it_has_drained(self):
        eureka = {"instanceId": "e", "app": "shop", "hostName": "shop.test", "ipAddr": "10.0.0.5", "status": "UP"}
        self.node.call("POST", "/eureka/apps/shop", {"instance": {**eureka, "dataCenterInfo": {"name": "MyOwn"}}})
        self.assertEqual(self.document(self.node, "drain", "--host", "shop.test")["drained"], [])
        self.assertEqual(len(self.document(self.node, "drain", "--host", "10.0.0.5")["drained"]), 1)

    def test_instance_and_host_drains_are_separate(self):
        server = self.node
        self.assertEqual(self.document(server, "drain", "--host", "10.0.0.1"), {"drained": ["one"], "host": "10.0.0.1"})
        self.regdns(server, "drain", "web/one")
        self.assertIn("because host 10.0.0.1 is drained", self.regdns(server, "undrain", "web/one").stderr)
        self.assertIn("because host 10.0.0.1 is drained", self.regdns(server, "undrain", "web/one", status=1).stderr)
        self.regdns(server, "drain", "web/one")
        self.assertIn("has its own drain", self.regdns(server, "undrain", "--host", "10.0.0.1").stderr)
        self.regdns(server, "undrain", "--host", "10.0.0.1", status=1)
        self.assertIn("has no instances", self.regdns(server, "drain", "--host", "10.0.0.9").stderr)


class Policies(CommandTest):
    def test_options_change_a_policy_one_at_a_time(self):
        server = self.server()
        self.regdns(server, "policy", "web", status=1)
        for options, policy in (
            ("--weighted --max-answers 2", {"weighted": True, "max_answers": 2}),
            ("--fail-open 50% --failover", {"weighted": True, "max_answers": 2, "fail_open": 50, "failover": True}),
            ("--no-weighted --max-answers off", {"fail_open": 50, "failover": True}),
            ("", {"fail_open": 50, "failover": True}),
        ):
            self.assertEqual(self.document(server, "policy", "web", *options.split()), {"service": "web", **policy})
            self.assertEqual(server.call("GET", "/api/v1/policies/web"), {"service": "web", **policy})
        self.assertRegex(self.table(server, "policy"), r"web +50% +on +off +off")
        self.regdns(server, "policy", "web", "--no-failover", "--fail-open", "off")
        self.assertEqual(self.document(server, "policy"), [])
        self.regdns(server, "policy", "web", "--weighted")
        self.assertEqual(self.document(server, "policy", "web", "--delete"), {"deleted": ["web"]})
        self.regdns(server, "policy", "web", "--delete", status=1)


class Run(CommandTest):
    def run_printer(self, server, *options, ignores_sigterm=False):
        program = [sys.executable, "-c", SIGNAL_PRINTER, *(["ignore"] if ignores_sigterm else [])]
        return self.background(command(server, "run", "web", "10.0.0.1:80", "--id", "one", *options, "--", *program))

    def run_shell(self, server, script, **options):
        return self.regdns(server, "run", "web", "10.0.0.1:80", "--", "sh", "-c", script, **options)

    def test_the_exit_status_is_passed_on_after_deregistering(self):
        server = self.server()
        for script, status in (("exit 0", 0), ("exit 42", 42), ("kill -KILL $$", 137), ("kill -PIPE $$", 141)):
            self.run_shell(server, script, status=status)
            self.assertEqual(server.addresses("web"), [])

    def test_a_program_that_cannot_start(self):
        server, directory = self.server(), self.directory()
        (directory / "text").touch()
        (directory / "broken").touch(0o755)
        for program, status in (("no-such-program", 127), (directory, 126), ("./text", 126), ("./broken", 126)):
            result = self.regdns(server, "run", "web", "10.0.0.1:80", "--", program, status=status, cwd=directory)
            self.assertIn("cannot be started", result.stderr)
            self.assertEqual(server.addresses("web"), [])

    def test_the_program_inherits_streams_and_environment_but_no_connections(self):
        script = 'cat; echo "$COLOUR" --help; echo problem >&2; ls /proc/$$/fd'
        result = self.run_shell(self.server(), script, input="in\n", env={**os.environ, "COLOUR": "red"})
        self.assertEqual(result.stdout.split(), ["in", "red", "--help", "0", "1", "2"])
        self.assertIn("problem\n", result.stderr)

    def test_the_program_starts_with_the_inherited_ignored_signals_and_none_blocked(self):
        def disable_signals():
            signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM])
            for number in (signal.SIGINT, signal.SIGHUP, signal.SIGCHLD):
                signal.signal(number, signal.SIG_IGN)

        program = ("grep", "-E", "^Sig(Blk|Ign)", "/proc/self/status")
        result = self.regdns(self.server(), "run", "web", "10.0.0.1:80", "--", *program, preexec_fn=disable_signals)
        self.assertEqual(result.stdout.split(), ["SigBlk:", "0" * 16, "SigIgn:", "0" * 15 + "3"])

    def test_the_program_can_read_the_terminal(self):
        controller, terminal = pty.openpty()
        self.addCleanup(os.close, controller)
        self.addCleanup(os.close, terminal)
        arguments = command(self.server(), "run", "web", "10.0.0.1:80", "--", "head", "-n", "1")
        run = self.background(["setsid", "--ctty", *arguments], stdin=terminal, start_new_session=False)
        os.write(controller, b"typed\n")
        self.assertEqual((run.wait(), run.lines()), (0, ["typed"]))

    def test_signals_are_passed_on(self):
        server = self.server()
        run = self.run_printer(server)
        run.program_pid()
        instance = wait_for(lambda: server.instance("one"), "the instance is registered")
        self.assertEqual((instance["ttl"], instance["ttl_answer"]), (30, 5))
        for name in ("SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2", "SIGWINCH"):
            run.signal(getattr(signal, name))
            wait_for(lambda name=name: run.lines()[-1] == name, f"the program has received {name}")
        self.assertEqual(server.addresses("web"), ["10.0.0.1"])

    def test_a_stop_signal_deregisters_and_waits_for_the_ttl(self):
        server = self.server()
        for number in (signal.SIGTERM, signal.SIGINT):
            run = self.run_printer(server, "--ttl", "1")
            run.program_pid()
            wait_for(lambda: server.addresses("web"), "the instance resolves")
            start = time.monotonic()
            # A signal to the whole process group must not reach the program early.
            os.killpg(run.process.pid, number)
            wait_for(lambda run=run: len(run.lines()) > 1, "the program has received a signal")
            self.assertGreaterEqual(time.monotonic() - start, 1)
            self.assertEqual(server.addresses("web"), [])
            self.assertEqual((run.wait(), run.lines()[1:]), (7, ["SIGTERM"]))

    def test_further_signals_skip_the_wait_and_then_kill(self):
        server = self.server()
        run = self.run_printer(server, "--ttl", "1h", "--stop-timeout", "1h", ignores_sigterm=True)
        run.program_pid()
        wait_for(lambda: server.addresses("web"), "the instance resolves")
        run.signal(signal.SIGTERM)
        wait_for(lambda: "waiting 1h" in run.errors(), "the command waits")
        self.assertEqual((server.addresses("web"), run.lines()[1:]), ([], []))
        run.signal(signal.SIGTERM)
        wait_for(lambda: run.lines()[1:] == ["SIGTERM"], "the program has received SIGTERM")
        run.signal(signal.SIGTERM)
        self.assertEqual(run.wait(), 137)

    def test_the_stop_timeout_kills_the_program_and_its_children(self):
        script = "trap '' TERM; sleep 60 & echo $!; wait"
        options = ("--ttl", "1", "--stop-timeout", "200ms")
        run = self.background(command(self.server(), "run", "web", "10.0.0.1:80", *options, "--", "sh", "-c", script))
        child = run.program_pid()
        run.signal(signal.SIGTERM)
        self.assertEqual(run.wait(), 137)
        self.assertIn("did not exit within 200ms", run.errors())
        wait_for(lambda: not is_running(child), "the program's child has exited")

    def test_an_invalid_registration_is_reported_and_nothing_runs(self):
        result = self.regdns(self.server(), "run", "web", "10.0.0.1:80", "--type", "odd", "--", "sleep", 600, status=1)
        self.assertIn("Endpoint type is invalid", result.stderr)

    def test_a_rejection_after_an_outage_stops_the_program(self):
        statuses = [503]
        run = self.run_printer(self.fake(lambda *_: (statuses[-1], {"Error": "not allowed"})))
        pid = run.program_pid()
        statuses.append(403)
        self.assertEqual(run.wait(), 1)
        self.assertFalse(is_running(pid))

    def test_the_program_outlives_registry_outages(self):
        server = self.server("--lease-min", "1s")
        server.kill()
        run = self.run_printer(server, "--lease", "2s")
        pid = run.program_pid()
        for _ in range(2):
            server.start("--http", server.http)
            wait_for(lambda: server.addresses("web"), "the instance is registered")
            server.kill()
        self.assertEqual((is_running(pid), run.lines()[1:]), (True, []))

    def test_a_registration_in_flight_does_not_undo_the_deregistration(self):
        release, completed = threading.Event(), []
        self.addCleanup(release.set)

        def respond(method, _):
            if method == "POST" and completed:
                release.wait(30)
            completed.append(method)
            return (410, {}) if method == "PUT" else (200, {"id": "one", "ttl": 3})

        registry = self.fake(respond)
        run = self.run_printer(registry, "--ttl", "1")
        run.program_pid()
        wait_for(lambda: registry.requests.count("POST /api/v1/instances") == 2, "the instance is registered again")
        run.signal(signal.SIGTERM)
        # Give a premature DELETE the time to arrive.
        time.sleep(0.3)
        release.set()
        self.assertEqual(run.wait(), 7)
        self.assertEqual(completed[-2:], ["POST", "DELETE"])


class RollingRestart(CommandTest):
    def start_haproxy(self, server):
        """Returns the address of a load balancer that discovers its backends through SRV records."""
        binary = shutil.which("haproxy", path=os.environ["PATH"] + ":/usr/sbin")
        self.assertIsNotNone(binary, "haproxy is missing; run scripts/install-test.sh")
        config = self.directory() / "haproxy.cfg"
        with socket.create_server(("127.0.0.1", 0)) as listener:
            config.write_text(HAPROXY_CONFIG.format(dns=server.dns, listener=listener.fileno(), domain=DOMAIN))
            self.haproxy = self.background([binary, "-db", "-f", config], pass_fds=[listener.fileno()])
            return listener.getsockname()

    @staticmethod
    def fetch(address):
        """Returns the name of the backend that responded, or a description of the failure."""
        with contextlib.closing(http.client.HTTPConnection(*address, timeout=20)) as connection:
            try:
                connection.request("GET", "/")
                response = connection.getresponse()
                return response.read().decode() if response.status == 200 else f"status {response.status}"
            except (OSError, http.client.HTTPException) as error:
                return repr(error)

    def test_no_request_fails_behind_haproxy(self):
        server = self.server()
        ports = {host: self.reserved_port(host) for host in ("127.0.0.2", "127.0.0.3")}

        def start(name, host):
            options = (f"{host}:{ports[host]}", "--check", "tcp", "--check-interval", "200ms", "--check-timeout", "5s")
            program = (sys.executable, "-c", WEB_SERVER, name, host, ports[host])
            return self.background(command(server, "run", "web", *options, "--ttl", "2", "--", *program))

        runs = {host: start(f"old {host}", host) for host in ports}
        wait_for(lambda: len(server.addresses("web")) == 2, "both backends resolve")
        proxy = self.start_haproxy(server)
        for host in ports:
            wait_for(lambda host=host: self.fetch(proxy) == f"old {host}", f"HAProxy uses {host}")
        results, done = collections.Counter(), threading.Event()

        def send_requests():
            while not done.wait(0.005):
                results[self.fetch(proxy)] += 1

        client = threading.Thread(target=send_requests)
        client.start()
        try:
            for host, run in runs.items():
                run.signal(signal.SIGTERM)
                self.assertEqual(run.wait(), 143)
                start(f"new {host}", host)
                wait_for(lambda host=host: results[f"new {host}"] >= 10, f"HAProxy uses the new backend on {host}")
        finally:
            done.set()
            client.join()
        expected = {f"{age} {host}" for age in ("old", "new") for host in ports}
        self.assertEqual({text: n for text, n in results.items() if text not in expected}, {}, self.haproxy.errors())
        self.assertGreater(results.total(), 50)
