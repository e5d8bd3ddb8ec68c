"""The Docker source with the real Podman, rootful and rootless."""

import os
import socket
import tempfile
from unittest import mock

import podman_engine
import programs
import servers
from podman_engine import HOST_ADDRESS


def setUpModule():
    podman_engine.isolate()


class PodmanTest(servers.ServerTest):
    """Starts one Podman for the class, and removes its containers after each test."""

    is_rootless = False
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        # /run is a private tmpfs, so the directory disappears with this process.
        cls.podman = podman_engine.Podman(tempfile.mkdtemp(prefix="regdns-podman-", dir="/run"), cls.is_rootless)
        cls.addClassCleanup(cls.podman.stop)
        cls.podman.start()

    def setUp(self):
        self.addCleanup(self.podman.remove_all)

    def watch(self, *flags, **variables):
        """Starts a server that finds Podman through `variables`, or else in $XDG_RUNTIME_DIR."""
        runtime_directory = "" if variables else str(self.podman.runtime_directory)
        variables = {"DOCKER_HOST": "", "CONTAINER_HOST": "", "XDG_RUNTIME_DIR": runtime_directory, **variables}
        with mock.patch.dict(os.environ, variables):
            return self.server("--catalog-docker", "auto", "--catalog-docker-host-address", HOST_ADDRESS, *flags)

    def expect(self, server, *expected):
        """Waits until the server has exactly these instances: `SERVICE ENDPOINT`, and the status unless it is UP."""

        def instances():
            listed = server.call("GET", "/api/v1/instances?status=ALL")["instances"] or []
            lines = (f"{one['service_name']} {one['endpoint']['value']} {one['status']}" for one in listed)
            return sorted(line.removesuffix(" UP") for line in lines)

        try:
            servers.wait_for(lambda: instances() == sorted(expected), "the instances match", seconds=10)
        except AssertionError:
            self.assertEqual(instances(), sorted(expected), server.log())

    def assert_serves(self, server, service):
        """Checks that the container responds at the address and port that the DNS returns."""
        servers.wait_for(lambda: server.addresses(service), f"{service} resolves")
        port = server.records(service, "SRV")[0][4][2]
        url = f"http://{server.addresses(service)[0]}:{port}/"
        servers.wait_for(lambda: programs.fetch(url)[0], f"{url} responds")


class CommonTests:
    """The tests that run in both modes, on the default network: a bridge if rootful, and pasta if rootless."""

    def test_lifecycle(self):
        self.podman.run("old", "-p", "8000:80")
        server = self.watch()
        self.podman.run("web", "-p", "8001:80", "--expose", "81")
        old, web = f"old {HOST_ADDRESS}:8000", f"web {HOST_ADDRESS}:8001"
        self.expect(server, old, web)
        self.assert_serves(server, "web")
        self.podman.command("stop", "web")
        self.expect(server, old)
        self.podman.command("start", "web")
        self.expect(server, old, web)
        self.podman.command("rename", "web", "renamed")
        servers.wait_for(lambda: server.instance(f"{socket.gethostname()}:renamed:80"), "the ID has the new name")

    def test_forced_removal(self):
        server = self.watch(CONTAINER_HOST=f"unix://{self.podman.socket}")
        for port in range(8000, 8004):
            self.podman.run(f"web{port}", "-p", f"{port}:80")
        self.expect(server, *(f"web{port} {HOST_ADDRESS}:{port}" for port in range(8000, 8004)))
        self.podman.command("rm", "--force", "--all")
        self.expect(server)

    def test_health_status(self):
        server, web = self.watch(), f"web {HOST_ADDRESS}:8000"
        check = '["/busybox", "test", "!", "-e", "/broken"]'
        self.podman.run("web", "-p", "8000:80", "--health-cmd", check, "--health-retries", "1")
        self.expect(server, web)
        for command, expected in (("touch", f"{web} OUT_OF_SERVICE"), ("rm", web)):
            self.podman.command("exec", "web", "/busybox", command, "/broken")
            # Without systemd, Podman does not schedule health checks.
            self.podman.command("healthcheck", "run", "web", check=False)
            self.expect(server, expected)

    def test_service_check(self):
        server = self.watch()
        self.podman.run("web", "-p", "8000:80", "-e", "SERVICE_CHECK_TCP=true", "-e", "SERVICE_CHECK_INTERVAL=1s")
        self.expect(server, f"web {HOST_ADDRESS}:8000")

    def test_on_success(self):
        flags = ("--catalog-docker-deregister", "on-success", "--data-dir", self.directory() / "data")
        server, job = self.watch(*flags), f"job {HOST_ADDRESS}:8000"
        self.podman.run("job", "-p", "8000:80", command=("sh", "-c", "trap 'exit 1' USR1; /busybox sleep 600 & wait"))
        self.expect(server, job)
        self.podman.command("kill", "--signal", "USR1", "job")
        self.assertEqual(self.podman.command("wait", "job").stdout.strip(), "1")
        server.stop()
        server = self.watch(*flags)
        self.expect(server, job)
        self.podman.command("rm", "job")
        self.expect(server)

    def test_pod(self):
        server = self.watch()
        self.podman.create_pod("shop", "-p", "8000:80", "-p", "8001:81")
        self.podman.run("web", "--pod", "shop", "--expose", "80")
        self.podman.run("api", "--pod", "shop", "-e", "SERVICE_81_NAME=admin", command=("httpd", "-f", "-p", "81"))
        self.podman.run("db", "--pod", "shop", "--expose", "5432", command=("sleep", "600"))
        self.expect(server, f"web {HOST_ADDRESS}:8000", f"admin {HOST_ADDRESS}:8001")
        for service in ("web", "admin"):
            self.assert_serves(server, service)
        self.assertEqual(server.call("GET", "/api/v1/sources")["sources"][0]["complaints"], [])
        self.podman.command("pod", "rm", "--force", "shop")
        self.expect(server)

    def test_pod_labels(self):
        server = self.watch()
        self.podman.create_pod("shop", "-p", "8000:80", "--label", "SERVICE_NAME=shop")
        self.podman.run("web", "--pod", "shop", "-e", "SERVICE_IGNORE=1")
        self.expect(server, f"shop {HOST_ADDRESS}:8000")

    def test_shared_network(self):
        server = self.watch("--catalog-docker-ip", "10.77.0.9")
        self.podman.run("owner", "-p", "8000:80", "-e", "SERVICE_IGNORE=1", command=("sleep", "600"))
        self.podman.run("web", "--network", "container:owner")
        self.expect(server, "web 10.77.0.9:8000")

    def test_host_and_no_network(self):
        server = self.watch()
        self.podman.run("alone", "--network", "none", "--expose", "80")
        self.podman.run("web", "--network", "host", "--expose", "8000", command=("httpd", "-f", "-p", "8000"))
        self.expect(server, f"web {HOST_ADDRESS}:8000")
        self.assert_serves(server, "web")

    def test_slirp4netns(self):
        self.podman.require("--network", "slirp4netns")
        self.podman.run("web", "--network", "slirp4netns", "-p", "8000:80")
        for server in (self.watch(), self.watch("--catalog-docker-internal", "true")):
            self.expect(server, f"web {HOST_ADDRESS}:8000")
            self.assert_serves(server, "web")

    def test_networks_and_ipv6(self):
        for name, *subnets in (
            ("four", "10.89.4.0/24"),
            ("six", "fd00:6::/64"),
            ("both", "10.89.5.0/24", "fd00:5::/64"),
        ):
            self.podman.command("network", "create", "--disable-dns", *(f"--subnet={one}" for one in subnets), name)
        server = self.watch("--catalog-docker-internal", "true")
        network_id = self.podman.command("network", "inspect", "--format", "{{.ID}}", "four").stdout.strip()
        self.podman.run("web", "--network", network_id, "--ip", "10.89.4.7", "--expose", "80")
        self.podman.run("side", "--network", "container:web", "--expose", "81", command=("sleep", "600"))
        self.podman.run("only", "--network", "six", "--ip6", "fd00:6::7", "--expose", "80")
        self.expect(server, "web 10.89.4.7:80", "side 10.89.4.7:81", "only [fd00:6::7]:80")

        self.podman.command("network", "connect", "--ip", "10.89.5.7", "--ip6", "fd00:5::7", "both", "web")
        self.podman.command("network", "disconnect", "four", "web")
        moved = ("web 10.89.5.7:80", "web [fd00:5::7]:80", "side 10.89.5.7:81", "side [fd00:5::7]:81")
        self.expect(server, *moved, "only [fd00:6::7]:80")
        servers.wait_for(lambda: server.addresses("web") == ["10.89.5.7"], "the A record has changed")
        records = [socket.inet_ntop(socket.AF_INET6, record[4]) for record in server.records("web", "AAAA")]
        self.assertEqual(records, ["fd00:5::7"])

    def test_service_restart(self):
        self.podman.run("old", "-p", "8000:80")
        server = self.watch()
        self.podman.service.stop()
        self.podman.socket.unlink(missing_ok=True)
        self.podman.command("rm", "--force", "old")
        self.podman.run("new", "-p", "8001:80")
        self.expect(server, f"old {HOST_ADDRESS}:8000")
        self.podman.start_service()
        self.expect(server, f"new {HOST_ADDRESS}:8001")


class RootfulTests(CommonTests, PodmanTest):
    def test_pause(self):
        # Rootless Podman cannot pause a container without a cgroup of its own.
        web = f"web {HOST_ADDRESS}:8000"
        running = self.watch()
        self.podman.run("web", "-p", "8000:80")
        self.podman.command("pause", "web")
        started_later = self.watch()
        for server in (running, started_later):
            self.expect(server, f"{web} OUT_OF_SERVICE")
        self.podman.command("unpause", "web")
        self.expect(started_later, web)


class RootlessTests(CommonTests, PodmanTest):
    is_rootless = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.podman.require("--network", "pasta")

    def test_engine_is_rootless(self):
        self.assertEqual(self.podman.command("info", "--format", "{{.Host.Security.Rootless}}").stdout.strip(), "true")

    def test_bridge(self):
        server = self.watch()
        self.podman.run("web", "--network", "podman", "-p", "8000:80")
        self.expect(server, f"web {HOST_ADDRESS}:8000")
        self.assert_serves(server, "web")


class MissingEngineTests(servers.ServerTest):
    def test_error_lists_the_sockets(self):
        variables = {"DOCKER_HOST": "", "CONTAINER_HOST": "", "XDG_RUNTIME_DIR": "/run/missing"}
        error = "found no Docker or Podman engine.* /run/missing/podman/podman.sock"
        with mock.patch.dict(os.environ, variables), self.assertRaisesRegex(AssertionError, error):
            self.server("--catalog-docker", "auto")
