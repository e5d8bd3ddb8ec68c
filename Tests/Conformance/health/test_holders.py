"""Who renews and removes an instance: `run`, `add --keep` and holders. Set $REGDNS_RECENT to test against a release."""

import os
import signal
import subprocess
import sys
import time
import unittest
from pathlib import Path
from unittest import mock

from holder_cases import PATH, HolderCases, body, heartbeat, hold, release
from servers import wait_for
from support import HealthTest
from test_cli import SIGNAL_PRINTER, CommandTest, command, is_running


class Gossip(HolderCases, HealthTest):
    def setUp(self):
        self.nodes = self.cluster(2)


class OneNode(HealthTest):
    def setUp(self):
        self.node = self.server("--lease-min", "1s")

    def test_a_silent_holder_expires_even_while_others_come_and_go(self):
        hold(self.node, "killed", ttl=2)
        wait_for(lambda: hold(self.node, "b", ttl=2) and release(self.node, "b")[1] == {"holders": []}, "it expires")
        self.assertEqual(self.node.instance("one"), {})

    def test_heartbeats_keep_a_holder_in_a_shared_instance(self):
        for name in ("a", "b", "killed"):
            hold(self.node, name, ttl=3)

        def is_dropped():
            return heartbeat(self.node, "a") == 200 and "killed" not in hold(self.node, "b", ttl=3)["holders"]

        wait_for(is_dropped, "the silent holder is dropped")
        self.assertEqual(release(self.node, "b"), (200, {"holders": ["a"]}))

    def test_the_last_holder_restores_what_another_one_changed(self):
        hold(self.node, "a", ttl=60, tags=["old"])
        self.assertEqual(hold(self.node, "b", ttl=1, tags=["new"])["ttl"], 60)
        self.assertEqual((heartbeat(self.node, "a"), self.node.instance("one")["tags"]), (200, ["new"]))
        release(self.node, "b")
        self.assertEqual(heartbeat(self.node, "a"), 410)
        hold(self.node, "a", ttl=60, tags=["old"], replace=False)
        self.assertEqual((heartbeat(self.node, "a"), self.node.instance("one")["tags"]), (200, ["old"]))

    def test_holders_survive_changes_by_other_clients_and_a_restart(self):
        node = self.server(persistent=True)
        hold(node, "a")
        self.assertNotIn("holders", hold(node, None, tags=["x"]))
        node.call("PUT", PATH, body(None, status="STARTING"))
        node.call("PUT", f"{PATH}/drain")
        node.stop()
        self.assertEqual(heartbeat(node.start(), "a"), 200)

    def test_only_a_holder_changes_the_endpoint_without_replacing(self):
        hold(self.node, "a")
        self.assertNotIn("replaced", hold(self.node, "a", endpoint="10.77.0.9:80", replace=False))
        self.assertEqual(self.node.request("POST", "/api/v1/instances", body("b", replace=False))[0], 409)
        self.assertEqual((hold(self.node, "b")["holders"], heartbeat(self.node, "a")), (["b"], 410))

    def test_the_oldest_holder_is_dropped_at_the_limit(self):
        holders = [hold(self.node, f"h{number}")["holders"] for number in range(33)]
        self.assertEqual(holders[-1], [f"h{number}" for number in range(1, 33)])

    def test_invalid_holders_are_rejected(self):
        hold(self.node, "a")
        for name in ("x" * 65, "a/b", "%zz"):
            self.assertEqual(self.node.request("POST", "/api/v1/instances", body(name))[0], 400)
            self.assertEqual((heartbeat(self.node, name), release(self.node, name)[0]), (400, 400))
        self.assertEqual(self.node.request("POST", "/api/v1/heartbeats", {"ids": ["one"], "holders": []})[0], 400)

    def test_replacements_through_every_api_are_logged(self):
        node = self.node
        hold(node, None)
        self.assertEqual(node.call("PUT", PATH, body(None, "renamed"))["replaced"]["service_name"], "web")
        for name in ("first", "second"):
            node.call("PUT", "/v1/agent/service/register", {"ID": "same", "Name": name, "Address": "10.0.0.1"})
        node.register("native", "10.0.0.2:80", instance_id="APP:host")
        eureka = {"hostName": "host", "app": "APP", "ipAddr": "10.0.0.3", "vipAddress": "app", "status": "UP"}
        node.call("POST", "/eureka/apps/APP", {"instance": {**eureka, "dataCenterInfo": {"name": "MyOwn"}}})
        for name in ("web", "first", "native"):
            wait_for(lambda name=name: f"replaced_service={name}" in node.log(), f"the loss of {name} is logged")


class CopyTest(CommandTest):
    def keep(self, server, service="web", endpoint="10.0.0.1:80", *options):
        process = self.background(command(server, "add", service, endpoint, "--id", "one", "--keep", *options))
        wait_for(lambda: "stays registered" in process.errors(), "the instance is registered")
        return process

    def run_program(self, server, *program, options=()):
        program = program or (sys.executable, "-c", SIGNAL_PRINTER)
        arguments = ("run", "web", "10.0.0.1:80", "--id", "one", "--ttl", "1", *options, "--", *program)
        run = self.background(command(server, *arguments))
        run.program_pid()
        return run

    def stop(self, process, status=0):
        process.signal(signal.SIGTERM)
        self.assertEqual(process.wait(), status, process.errors())


class Leases(CopyTest):
    def test_a_long_ttl_check_does_not_lengthen_the_lease_of_a_client_that_sends_heartbeats(self):
        check = ("--check", "ttl:10m")
        run, keep, asked = self.server(), self.server(), self.server()
        self.run_program(run, options=check)
        self.keep(keep, "web", "10.0.0.1:80", *check)
        self.keep(asked, "web", "10.0.0.1:80", "--lease", "15m", *check)
        self.regdns(keep, "add", "web", "10.0.0.2:80", "--id", "reporting", *check)
        wait_for(lambda: run.instance("one"), "the program is registered")
        self.assertEqual([server.instance("one")["ttl"] for server in (run, keep, asked)], [30, 30, 900])
        self.assertEqual(keep.instance("reporting")["ttl"], 1200)


class Copies(CopyTest):
    def test_a_copy_that_fails_leaves_the_instance(self):
        server = self.server()
        first = self.run_program(server)
        wait_for(lambda: server.addresses("web"), "the instance resolves")
        second = self.regdns(server, "run", "web", "10.0.0.1:80", "--id", "one", "--ttl", "1", "--", "false", status=1)
        self.assertEqual(server.addresses("web"), ["10.0.0.1"])
        self.assertIn("another copy shares it", second.stderr)
        self.stop(first, 7)
        self.assertEqual(server.addresses("web"), [])

    def test_the_older_copy_may_leave_first(self):
        server = self.server()
        old, new = self.keep(server), self.keep(server)
        self.stop(old)
        self.assertEqual(server.addresses("web"), ["10.0.0.1"])
        self.stop(new)
        self.assertEqual(server.addresses("web"), [])

    def test_a_killed_copy_on_this_machine_does_not_keep_the_instance(self):
        server = self.server()
        for options in (0, os.WNOWAIT):  # With WNOWAIT, the copy remains a zombie.
            killed = self.keep(server)
            killed.signal(signal.SIGKILL)
            os.waitid(os.P_PID, killed.process.pid, os.WEXITED | options)
            self.stop(self.keep(server))
            self.assertEqual(server.addresses("web"), [])

    def test_a_command_whose_id_was_taken_says_so_and_waits(self):
        server = self.server("--lease-min", "1s")
        web = self.keep(server, "web", "10.0.0.1:80", "--lease", "3s")
        api = self.keep(server, "api", "10.0.0.2:81")
        self.assertIn("replaced the instance of web at 10.0.0.1:80", api.errors())
        wait_for(lambda: "api at 10.0.0.2:81); waiting until the ID is free" in web.errors(), "the command says so")
        self.assertEqual((server.addresses("web"), server.addresses("api")), ([], ["10.0.0.2"]))
        self.stop(api)
        wait_for(lambda: "is registered again" in web.errors(), "the command has the ID again")
        self.assertEqual((server.addresses("web"), web.errors().count("waiting until")), (["10.0.0.1"], 1))

    def test_a_command_neither_renews_nor_removes_another_instance(self):
        server = self.server("--lease-min", "1s")
        web = self.keep(server, "web", "10.0.0.1:80", "--lease", "1s")
        server.register("api", "10.0.0.2:81", instance_id="one", ttl=2)
        wait_for(lambda: server.addresses("web"), "the other instance has expired")
        server.register("web", "10.0.0.3:80", instance_id="one")
        self.stop(web)
        self.assertEqual(server.addresses("web"), ["10.0.0.3"])

    def test_a_restored_instance_keeps_its_holder(self):
        server, file = self.server(), self.directory() / "saved"
        hold(server, "a", lease="never")
        file.write_text(self.regdns(server, "export").stdout)
        self.regdns(server, "backup", f"{file}.backup")
        for arguments in (("import", file), ("restore", f"{file}.backup")):
            other = self.server()
            self.regdns(other, *arguments)
            self.assertEqual(heartbeat(other, "a"), 200)

    def test_add_names_what_it_replaced(self):
        server = self.server()
        for _ in range(2):
            self.assertNotIn("replaced", self.regdns(server, "add", "nas", "10.0.0.1", "--id", "eth0").stderr)
        added = self.document(server, "add", "printer", "10.0.0.2", "--id", "eth0")
        self.assertEqual(added["replaced"], {"service_name": "nas", "endpoint": "10.0.0.1"})


class KilledRun(CopyTest):
    def started(self, run):
        pid = run.program_pid()
        self.addCleanup(lambda: is_running(pid) and os.kill(pid, signal.SIGKILL))
        return pid

    def test_the_program_gets_sigterm(self):
        server = self.server()
        for kill in (os.kill, os.killpg):
            run = self.run_program(server, options=("--stop-timeout", "1h"))
            pid = self.started(run)
            kill(run.process.pid, signal.SIGKILL)
            wait_for(lambda pid=pid: not is_running(pid), "the program has exited")
            self.assertEqual(run.lines()[1:], ["SIGTERM"])

    def test_a_child_that_ignores_sigterm_is_killed(self):
        script = "(trap '' TERM; exec sh -c 'echo $$; exec sleep 60') & wait"
        run = self.run_program(self.server(), "sh", "-c", script, options=("--stop-timeout", "200ms"))
        pid = self.started(run)
        run.signal(signal.SIGKILL)
        wait_for(lambda: not is_running(pid), "the program's child has exited")

    def test_the_children_of_a_killed_wrapper_are_stopped(self):
        server = self.server()
        script = "(trap '' TERM; exec sh -c 'echo $$; exec sleep 60') & wait"
        run = self.run_program(server, "sh", "-c", script, options=("--stop-timeout", "200ms"))
        pid = self.started(run)
        run.signal(signal.SIGHUP)
        self.assertEqual((run.wait(), server.addresses("web")), (129, []))
        wait_for(lambda: not is_running(pid), "the program's child has exited")

    def test_the_children_of_a_wrapper_that_exits_during_the_drain_are_stopped(self):
        server = self.server()
        script = "trap 'exit 3' USR1; sleep 60 & echo $!; wait"
        run = self.background(command(server, "run", "web", "10.0.0.1:80", "--ttl", "3600", "--", "sh", "-c", script))
        pid = self.started(run)
        run.signal(signal.SIGTERM)
        wait_for(lambda: "waiting" in run.errors(), "the drain has begun")
        wrapper = int(Path(f"/proc/{pid}/stat").read_text().split()[3])
        run.signal(signal.SIGUSR1)
        wait_for(lambda: not is_running(wrapper), "the wrapper has exited")
        # The child keeps serving for the rest of the drain, which the next signal ends.
        self.assertRaises(subprocess.TimeoutExpired, run.process.wait, 0.5)
        self.assertTrue(is_running(pid))
        run.signal(signal.SIGTERM)
        self.assertEqual((run.wait(), is_running(pid)), (3, False))

    def test_a_normal_exit_leaves_the_programs_children_alone(self):
        run = self.run_program(self.server(), "sh", "-c", "sleep 60 & echo $!")
        pid = self.started(run)
        self.assertEqual((run.wait(), is_running(pid)), (0, True))


class Stopping(CopyTest):
    def test_a_deregistration_is_repeated_while_the_server_is_unavailable_or_busy(self):
        for start, status in ((self.keep, 0), (self.run_program, 7)):
            failures = [503, 429]

            def respond(method, _, failures=failures):
                return failures.pop() if method == "DELETE" and failures else 200, {"id": "one", "ttl": 30}

            registry = self.fake(respond)
            process = start(registry)
            self.stop(process, status)
            self.assertEqual(registry.requests.count("DELETE /api/v1/instances/one"), 3)
            self.assertNotIn("lease expires", process.errors())

    def test_the_stop_timeout_applies_to_the_child_of_a_wrapper(self):
        script = "(trap '' TERM; exec sh -c 'echo $$; exec sleep 60') & wait"
        run = self.run_program(self.server(), "sh", "-c", script, options=("--stop-timeout", "200ms"))
        self.stop(run, 143)
        self.assertIn("did not exit within 200ms", run.errors())
        wait_for(lambda: not is_running(run.program_pid()), "the program's child has exited")


class Limits(CommandTest):
    def test_commands_with_many_requests_wait_for_the_rate_limit(self):
        server = self.server(persistent=True)
        for number in range(1, 21):
            server.register("web", f"10.0.0.{number}:80", lease="never")
        server.stop()
        server.start("--namespace-rate", "10")
        for action, count in (("drain", 0), ("undrain", 20), ("delete", 0)):
            self.regdns(server, action, "web")
            self.assertEqual(len(server.addresses("web")), count)

    def test_a_full_namespace_is_not_blamed_on_the_token(self):
        server = self.server("--namespace-capacity", "1")
        server.register("web", "10.0.0.1:80")
        self.assertIn("raise the server's limit", self.regdns(server, "add", "api", "10.0.0.2:80", status=1).stderr)
        self.regdns(server, "policy", "web", "--failover")
        self.assertIn("raise the server's limit", self.regdns(server, "policy", "api", "--failover", status=1).stderr)


class DrainWait(CommandTest):
    def test_the_time_is_the_longest_ttl(self):
        server, hosts = self.server("--ttl", "700"), iter(range(1, 255))
        for fields, seconds in (
            ({"lease": "never"}, 700),
            ({"lease": "never", "ttl_answer": 900}, 900),
            ({"lease": 40}, 40),
            ({"lease": 40, "ttl_answer": 900}, 40),
            ({"checks": [{"type": "ttl", "ttl": "20s"}]}, 20),
        ):
            instance_id = server.register("web", f"10.0.1.{next(hosts)}:80", **fields)
            self.assertEqual(server.call("PUT", f"/api/v1/instances/{instance_id}/drain")["cache_seconds"], seconds)
            self.regdns(server, "undrain", f"web/{instance_id}")
        server.register("db", "10.0.0.1:81", lease=120)
        server.register("db", "10.0.0.2:81", lease="never")
        result = self.regdns(server, "drain", "--host", "10.0.0.1")
        self.assertRegex(result.stderr, "may stay in DNS caches for (2m|1m59s);")

    def test_wait_lasts_until_the_ttl_has_passed_since_the_drain(self):
        server = self.server()
        server.register("web", "10.0.0.1:80", ttl_answer=2)
        start = time.monotonic()
        self.regdns(server, "drain", "web", "--wait")
        self.assertGreaterEqual(time.monotonic() - start, 2 + 2)
        self.assertIn("no longer in DNS caches", self.regdns(server, "drain", "web", "--wait").stderr)
        self.assertIn("--wait: has no effect", self.regdns(server, "drain", "--wait", status=2).stderr)


@unittest.skipUnless(os.environ.get("REGDNS_RECENT"), "needs the binary of 411651c in $REGDNS_RECENT")
class Released(CopyTest):
    def released(self):
        return mock.patch.dict(os.environ, REGDNS=os.environ["REGDNS_RECENT"])

    def renew_and_stop(self, server, keeper):
        before = server.instance("one")["last_heartbeat"]
        wait_for(lambda: server.instance("one")["last_heartbeat"] != before, "a heartbeat has arrived")
        self.stop(keeper)
        self.assertEqual((server.instance("one"), "lost" in keeper.errors()), ({}, False))

    def test_a_released_server(self):
        with self.released():
            server = self.server("--lease-min", "1s")
        self.renew_and_stop(server, self.keep(server, "web", "10.0.0.1:80", "--lease", "3s"))
        server.register("web", "10.0.0.1:80", ttl=40)
        self.assertIn("in DNS caches for 40s", self.regdns(server, "drain", "web").stderr)

    def test_a_released_node_preserves_holders(self):
        gossip = ("--gossip", "127.0.0.1:0", "--gossip-profile", "local")
        new = self.server(*gossip, node="new")
        with self.released():
            old = self.server(*gossip, "--join", new.gossip, node="old")
        for name in ("a", "b"):
            hold(new, name)
        wait_for(lambda: old.addresses("web"), "the released node resolves the instance")
        old.call("PUT", f"{PATH}/drain")
        wait_for(lambda: not new.addresses("web"), "the drain has arrived")
        self.assertEqual(heartbeat(new, "a"), 200)

    def test_a_released_client(self):
        server = self.server("--lease-min", "1s")
        with self.released():
            keeper = self.keep(server, "web", "10.0.0.1:80", "--lease", "3s")
        self.renew_and_stop(server, keeper)
