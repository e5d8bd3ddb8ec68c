"""Probes of checks from the HTTP API and from catalog files. Every target is a loopback listener of this process."""

import contextlib
import json
import os
import socket
import subprocess
import threading
import unittest

from servers import wait_for
from support import HealthTest

# A proxied request does not count as local.
REMOTE = {"X-Forwarded-For": "127.0.0.9"}


class Listener:
    """Records each request, and sends the raw response that `respond` returns. Without one, it holds the connection."""

    def __init__(self, respond=None):
        self.respond, self.requests, self.held = respond, [], []
        self.socket = socket.create_server(("127.0.0.1", 0), backlog=1024)
        self.port = self.socket.getsockname()[1]
        self.endpoint = f"127.0.0.1:{self.port}"
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        with contextlib.suppress(OSError):
            while True:
                connection = self.socket.accept()[0]
                if not self.respond:
                    self.held.append(connection)
                    continue
                with connection, contextlib.suppress(OSError):
                    self.requests.append(connection.recv(65536).decode())
                    connection.sendall(self.respond(self.requests[-1]).encode())

    def open_connections(self):
        def is_open(connection):
            try:
                while connection.recv(65536, socket.MSG_DONTWAIT):
                    pass
            except OSError as error:
                return isinstance(error, BlockingIOError)
            return False

        return sum(map(is_open, list(self.held)))

    def close(self):
        with contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)
        for connection in [self.socket, *self.held]:
            connection.close()


def response(status, body="", location=None):
    """Returns a response whose body ends with the connection."""
    return f"HTTP/1.0 {status} Any\r\n" + (f"Location: {location}\r\n" if location else "") + f"\r\n{body}"


def registration(service, endpoint, *checks):
    return {"service_name": service, "endpoint": {"type": "tcp", "value": endpoint}, "checks": list(checks)}


class ProbeTest(HealthTest):
    def listener(self, respond=None):
        listener = Listener(respond)
        self.addCleanup(listener.close)
        return listener

    def first_result(self, server, instance_id):
        wait_for(lambda: server.health(instance_id)["checks"][0].get("output"), "the check has an output")
        return server.health(instance_id)["checks"][0]


class Probes(ProbeTest):
    def test_request_has_one_host_header_and_follows_a_redirect(self):
        def respond(request):
            is_final = request.startswith("GET /health/ ")
            return response(200, "queue 17") if is_final else response(302, location="http://web.example/health/")

        server, web = self.server(), self.listener(respond)
        check = {"type": "http", "path": "/health", "headers": {"Host": "web.example"}}
        result = self.first_result(server, server.register("web", web.endpoint, check))
        self.assertEqual(result["state"], "passing")
        self.assertEqual(result["output"], f"HTTP GET http://{web.endpoint}/health: 200 OK Output: queue 17")
        hosts = [line for request in web.requests for line in request.splitlines() if line.lower().startswith("host:")]
        self.assertEqual(hosts, ["Host: web.example"] * 2)

    def test_redirect_to_another_host_fails(self):
        server, other = self.server(), self.backend("127.0.0.2")
        web = self.listener(lambda _: response(302, location=f"http://{other.endpoint}/"))
        result = self.first_result(server, server.register("web", web.endpoint, {"type": "http"}))
        self.assertEqual(result["state"], "critical")
        self.assertIn("redirect to another host, 127.0.0.2, is not followed", result["output"])
        self.assertEqual(other.paths, [])

    def test_failures_are_readable(self):
        server, silent, plain = self.server(), self.listener(), self.listener(lambda _: response(200))
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            for endpoint, check, reason in (
                (f"127.0.0.1:{closed.getsockname()[1]}", {"type": "tcp"}, ": connection refused"),
                (silent.endpoint, {"type": "http", "timeout": "500ms"}, ": no response within 500ms"),
                (plain.endpoint, {"type": "http", "expected_status": 204}, ": 200 OK"),
            ):
                result = self.first_result(server, server.register("web", endpoint, check))
                self.assertEqual(result["state"], "critical")
                self.assertTrue(result["output"].endswith(reason), result)

    def test_sloppy_responses_are_judged_by_their_status(self):
        server = self.server()
        for text, ending in (
            ("HTTP/1.1 200 OK\nContent-Type: text/plain\n\nok\n", "200 OK Output: ok"),
            ("HTTP/1.1 200 OK\r\nX-Note: one\r\n two\r\nContent-Length: 0\r\n\r\n", "200 OK"),
            ("HTTP/1.1 200 OK\r\nContent-Length: 2\r\nContent-Length: 2\r\nX-A : b\r\n\r\nok", "200 OK Output: ok"),
            ("HTTP/1.1 200 OK\n", "200 OK"),
            ("HTTP/1.1 503\n\nsyncing", "503 Service Unavailable Output: syncing"),
            ("HTTP/1.1 302 Found\nLocation:\n /ok\n", "204 No Content"),
            ("ok\n", "the response is not valid HTTP"),
        ):
            web = self.listener(lambda request, text=text: response(204) if "/ok " in request else text)
            output = self.first_result(server, server.register("web", web.endpoint, {"type": "http"}))["output"]
            self.assertTrue(output.endswith(ending), (text, output))

    def test_redaction_does_not_search_its_own_result(self):
        server, web = self.server(), self.listener(lambda _: response(200, "[redacted]"))
        check = {"type": "http", "path": "/?" + "a=[redac&" * 3}
        result = self.first_result(server, server.register("web", web.endpoint, check))
        self.assertTrue(result["output"].endswith("Output: [redacted]ted]"), result)

    def test_tcp_probe_times_out_while_the_backlog_is_full(self):
        server = self.server()
        with socket.create_server(("127.0.0.1", 0), backlog=0) as full, socket.create_connection(full.getsockname()):
            check = {"type": "tcp", "interval": "200ms"}
            instance_id = server.register("web", f"127.0.0.1:{full.getsockname()[1]}", check)
            self.assertTrue(self.first_result(server, instance_id)["output"].endswith(": connection timed out"))
            full.listen(1024)
            wait_for(lambda: server.health(instance_id)["state"] == "passing", "the check passes")

    def test_localhost_is_resolved(self):
        server, web = self.server(), self.backend()
        result = self.first_result(server, server.register("web", f"localhost:{web.port}", {"type": "http"}))
        self.assertEqual(result["state"], "passing", result)

    def test_loopback_needs_a_local_client_or_check_targets(self):
        body = registration("web", self.backend().endpoint, {"type": "http"})
        status, error = self.server().request("POST", "/api/v1/instances", body, REMOTE)
        self.assertEqual(status, 400)
        self.assertIn("--check-targets", str(error))
        server = self.server("--check-targets", "127.0.0.1/32")
        instance_id = server.call("POST", "/api/v1/instances", body, REMOTE)["id"]
        self.assertEqual(self.first_result(server, instance_id)["state"], "passing")


class LongOutputs(HealthTest):
    """However long the outputs are, a failure is accepted and its reason is retained."""

    def assert_fails(self, server, path):
        self.assertEqual(server.addresses("web"), [])
        (failing,) = (check for check in server.call("GET", path) if check["Status"] == "critical")
        self.assertTrue(failing["Output"].startswith("y" * 4096), failing["Output"])

    def test_ttl_checks_of_a_service(self):
        checks = [{"CheckID": f"c{number}", "TTL": "1h", "Status": "passing"} for number in range(20)]
        for route in ("update", "fail"):
            server = self.server()
            server.call("PUT", "/v1/agent/service/register", {"Name": "web", "Address": "127.0.0.1", "Checks": checks})
            for number in range(1, 20):
                server.call("PUT", f"/v1/agent/check/update/c{number}", {"Status": "passing", "Output": "x" * 4096})
            report = {"Status": "critical", "Output": "y" * 5000}
            server.call("PUT", f"/v1/agent/check/{route}/c0?note={report['Output']}", report)
            self.assert_fails(server, "/v1/health/checks/web")

    def test_ttl_checks_of_a_node(self):
        server = self.server()
        server.call("PUT", "/v1/agent/service/register", {"Name": "web", "Address": "127.0.0.1"})
        # Together, these outputs almost fill the node's 1.5 MiB.
        for number, size in enumerate((0, 785_000, 785_000)):
            check = {"Name": f"c{number}", "TTL": "1h", "Status": "passing", "Output": "x" * size}
            server.call("PUT", "/v1/agent/check/register", check)
        server.call("PUT", "/v1/agent/check/update/c0", {"Status": "critical", "Output": "y" * 4096})
        self.assert_fails(server, f"/v1/health/node/{server.name}")

    def test_catalog_checks(self):
        server, node = self.server(), {"Node": "far", "Address": "127.0.0.1"}
        server.call("PUT", "/v1/catalog/register", {**node, "Service": {"Service": "web"}})
        check = {"CheckID": "c", "ServiceID": "web", "Status": "critical", "Output": "y" * 100_000}
        server.call("PUT", "/v1/catalog/register", {**node, "Check": check})
        self.assert_fails(server, "/v1/health/checks/web")


class Scheduling(ProbeTest):
    def test_few_slots_do_not_limit_the_rate(self):
        server, web = self.server("--check-concurrency", 4), self.listener(lambda _: "")
        for number in range(10):
            server.register(f"web{number}", web.endpoint, *[{"type": "tcp", "interval": "100ms"}] * 16)
        # Handing out the slots four times a second would take over a minute.
        wait_for(lambda: len(web.requests) >= 1500, "1,500 probes have arrived")

    def test_probes_end_with_their_instance(self):
        server, silent = self.server(), self.listener()
        instance_id = server.register("silent", silent.endpoint, *[{"type": "http", "timeout": "30s"}] * 16)
        wait_for(lambda: silent.open_connections() == 16, "every check has connected")
        server.call("DELETE", f"/api/v1/instances/{instance_id}")
        wait_for(lambda: silent.open_connections() == 0, "the connections are closed", seconds=10)
        self.assertEqual(server.metric("regdns_check_probes_in_flight"), 0)

    def test_hanging_checks_do_not_delay_another_tenant(self):
        server = self.server("--auth", "trusted", "--check-concurrency", 16)
        web, silent = self.backend(), self.listener()
        first, second = ({"Authorization": f"Bearer {tenant}"} for tenant in "ab")
        for number in range(4):
            body = registration(f"silent{number}", silent.endpoint, *[{"type": "http", "timeout": "30s"}] * 16)
            server.call("POST", "/api/v1/instances", body, first)
        wait_for(lambda: len(silent.held) >= 8, "the first tenant has used its slots")
        body = registration("web", web.endpoint, {"type": "http", "interval": "200ms", "timeout": "5s"})
        server.call("POST", "/api/v1/instances", body, second)

        def state():
            instances = server.call("GET", "/api/v1/instances?status=ALL", headers=second)["instances"]
            return instances[0]["health"]["state"]

        wait_for(lambda: state() == "passing", "the check passes", seconds=10)
        web.status = 500
        wait_for(lambda: state() == "critical", "the check fails", seconds=10)
        self.assertEqual(len(silent.held), 8)


class CatalogFiles(ProbeTest):
    def catalog(self, *instances):
        directory = self.directory()
        (directory / "default.json").write_text(json.dumps({"instances": instances}, indent=1))
        return directory

    def test_checks_decide_whether_an_instance_resolves(self):
        web = self.backend()
        entry = registration("web", web.endpoint, {"type": "http", "interval": "200ms", "timeout": "5s"})
        directory = self.catalog(entry)
        server = self.server("--catalog-files", directory, persistent=True)
        wait_for(lambda: server.addresses("web") == ["127.0.0.1"], "the instance resolves")
        instance_id = server.call("GET", "/api/v1/instances")["instances"][0]["id"]
        web.status = 503
        wait_for(lambda: not server.addresses("web"), "the instance stops resolving")
        health = server.health(instance_id)
        self.assertIn("503 Service Unavailable", health["reason"])

        # Neither an edit nor a restart resets the result.
        (directory / "default.json").write_text(json.dumps({"instances": [{**entry, "tags": ["new"]}]}))
        wait_for(lambda: "new" in server.instance(instance_id)["tags"], "the edit is applied")
        server.stop()
        server.start()
        self.assertEqual(server.health(instance_id)["checks"], health["checks"])
        web.status = 200
        wait_for(lambda: server.addresses("web") == ["127.0.0.1"], "the instance resolves again")

    def test_check_config_reports_an_invalid_check(self):
        def check_config(*flags):
            command = [os.environ["REGDNS"], "check-config", "--catalog-files", directory, "--forward", "off", *flags]
            return subprocess.run(command, capture_output=True, text=True, timeout=60)

        # check-config sends no probes.
        directory = self.catalog(registration("web", "192.0.2.1:80", {"type": "tcp", "host": "192.0.2.2"}))
        result = check_config()
        self.assertNotEqual(result.returncode, 0)
        self.assertIn('default.json:3:3: target of check tcp is "192.0.2.2"', result.stderr)
        self.assertEqual(check_config("--check-targets", "192.0.2.0/24").returncode, 0)


if __name__ == "__main__":
    unittest.main()
