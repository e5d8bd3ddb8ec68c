"""Podman's differences from Docker, network changes and dual stack, on the fake engine.

Tests/Conformance/peers/test_podman.py tests the same behaviour with the real Podman.
"""

import os
from unittest import mock

from fake_engine import FakeEngine
from following import Server, until
from wellness import Service


def container(name, mode="pasta", networks=None, env=(), **state):
    """A container that publishes port 80 as 8000."""
    return {
        "Name": f"/{name}",
        "State": state,
        "HostConfig": {"NetworkMode": mode},
        "Config": {"Image": name, "ExposedPorts": {"80/tcp": {}}, "Env": list(env)},
        "NetworkSettings": {"Ports": {"80/tcp": [{"HostIp": "0.0.0.0", "HostPort": "8000"}]}, "Networks": networks},
    }


def expect(check, server, what, *expected):
    """Waits until the server has exactly these instances, each as `SERVICE ENDPOINT STATUS`."""

    def instances():
        return sorted(
            f"{one['service_name']} {one['endpoint']['value']} {one['status']}" for one in server.instances() or []
        )

    actual = until(instances, sorted(expected))
    check(what, actual == sorted(expected), actual)


def run_podman(binary, folder, check):
    engine = FakeEngine(f"{folder}/podman.sock", is_podman=True)
    engine.put("a1", container("web"))
    engine.put("b2", container("idle", Paused=True))
    engine.start()
    with mock.patch.dict(os.environ, DOCKER_HOST="", CONTAINER_HOST=f"unix://{engine.place}"):
        server = Server(
            binary,
            folder,
            "auto",
            "--catalog-docker-host-address",
            "10.0.0.5",
            "--catalog-docker-deregister",
            "on-success",
        )
    web, idle = "web 10.0.0.5:8000 UP", "idle 10.0.0.5:8000 OUT_OF_SERVICE"
    expect(check, server, "Podman: running and paused containers are listed with on-success", web, idle)

    engine.drop("b2")
    engine.say("remove", "b2")
    expect(check, server, "Podman: a remove event deregisters the container", web)

    engine.answers["/containers/a1/json"] = (500, {"message": "container is being removed"})
    engine.drop("a1")
    engine.say("die", "a1")
    check("Podman: a failed inspection is reported", until(lambda: bool(server.source()["complaints"]), True))
    del engine.answers["/containers/a1/json"]
    expect(check, server, "Podman: a failed inspection is retried without an event")
    check("Podman: all requests were valid", not engine.violations, engine.violations)
    check("the server stops", server.stop() == 0)
    engine.stop()


def run_network_changes(binary, folder, check, name):
    engine = FakeEngine(f"{folder}/{name}-networks.sock", is_podman=name == "Podman")
    engine.put("a1", container("web", "bridge", {"old": {"IPAddress": "10.89.0.2"}}))
    engine.put("b2", container("side", "container:a1"))
    engine.put("c3", container("chained", "container:b2"))
    engine.start()
    server = Server(binary, folder, f"unix://{engine.place}", "--catalog-docker-internal", "true")
    services = ("web", "side", "chained")
    expect(check, server, f"{name}: containers share a network stack", *(f"{s} 10.89.0.2:80 UP" for s in services))
    engine.put("a1", container("web", "bridge", {"new": {"IPAddress": "10.89.1.2"}}))
    engine.say("connect", "a1")
    expect(check, server, f"{name}: all of them follow a network change", *(f"{s} 10.89.1.2:80 UP" for s in services))
    check("the server stops", server.stop() == 0)
    engine.stop()


def run_dual_stack(binary, folder, check):
    service, engine = Service(), FakeEngine(f"{folder}/dual-stack.sock")
    networks = {"net": {"IPAddress": "127.0.0.1", "GlobalIPv6Address": "::1"}}
    engine.put("a1", container("web", "net", networks, ["SERVICE_ID=web", "SERVICE_CHECK_TTL=60s"]))
    engine.start()
    server = Server(binary, folder, f"unix://{engine.place}", "--catalog-docker-internal", "true")
    expect(check, server, "dual stack: there are two instances", "web 127.0.0.1:80 DOWN", "web [::1]:80 DOWN")
    server.put("/v1/agent/check/pass/service:web")
    expect(check, server, "dual stack: one heartbeat covers both", "web 127.0.0.1:80 UP", "web [::1]:80 UP")

    probed = container("web", "net", networks, ["SERVICE_CHECK_HTTP=/health"])
    probed["Config"]["ExposedPorts"], probed["NetworkSettings"]["Ports"] = ({f"{service.port}/tcp": {}}, {})
    engine.put("a1", probed)
    engine.say("start", "a1")
    expect(
        check,
        server,
        "dual stack: a service that listens only on IPv4 resolves only there",
        f"web 127.0.0.1:{service.port} UP",
        f"web [::1]:{service.port} DOWN",
    )
    check("the server stops", server.stop() == 0)
    engine.stop()
    service.stop()


def run(binary, folder, check):
    run_podman(binary, folder, check)
    for name in ("Docker", "Podman"):
        run_network_changes(binary, folder, check, name)
    run_dual_stack(binary, folder, check)
