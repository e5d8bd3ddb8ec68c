#!/usr/bin/env python3
"""What regdns registers of containers, beside what Registrator registered of the same ones (cases.json).

  run_cases.py --regdns BINARY

The engine is a small one in this process; no container runs. The last line is `N passed, N failed`.
"""
import argparse
import itertools
import os
import shutil
import sys
import tempfile

import network_cases
import playing
import registrator_cases
from fake_engine import FakeEngine, context
from following import Server, line, until
from wellness import Service

here = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(here, "..", "..", "Released"))
import tls  # noqa: E402

parser = argparse.ArgumentParser()
parser.add_argument("--regdns", required=True)
parser.add_argument("--only", default="")
options = parser.parse_args()
work = tempfile.mkdtemp(prefix="regdns-docker-")
passed = failed = 0
names = {"-useIpFromLabel": "-use-ip-from-label"}
switches = {"-internal", "-explicit", "-cleanup"}


def check(what, is_so, evidence=""):
    global passed, failed
    print(("ok   " if is_so else "FAIL ") + what + ("" if is_so else f": {evidence}"), flush=True)
    passed, failed = passed + bool(is_so), failed + (not is_so)


def flags(case):
    arguments, result = iter(case["args"]), []
    for flag in arguments:
        value = "true" if flag in switches else next(arguments)
        result += ["--catalog-docker" + names.get(flag, flag), value]
    host = case.get("hostname", "testhost")
    result += ["--catalog-docker-hostname", host]
    return result + (["--catalog-docker-host-address", "192.168.1.102"] if host == "testhost" else [])


def mark(engine, server):
    """Waits until the server has heard all that was said so far."""
    name = playing.mark(engine)
    until(lambda: name in [one["id"] for one in server.instances()], True)


def play(case, engine, server):
    left = case.get("existing_agent_services", [])
    for service in left:
        server.put("/v1/agent/service/register", playing.consul_registration(service))
    wanted = {
        one["ID"]: line(one["ID"], one["Service"], f"{one['Address']}:{one['Port']}", one["Tags"], {}) for one in left}
    for what, item in case.get("expect_sequence", []):
        if what == "deregister":
            wanted.pop(item, None)
    # Of several with one id the first one counts.
    wanted |= {item["ID"]: playing.described(item) for item in reversed(playing.outcome(case))}
    playing.play(engine, case, lambda: mark(engine, server))
    got = until(server.lines, sorted(wanted.values()))
    check(case["name"], got == sorted(wanted.values()), f"\n  got      {got}\n  expected {sorted(wanted.values())}")


def kind(case):
    return "existing_agent_services" in case, flags(case)


def play_all():
    # Checks ask the services, and so have a round of their own.
    cases = [one for one in playing.cases(options.only) if one["rule"] != "check"]
    # Those that begin with registrations of others have a server of their own.
    groups = itertools.groupby(sorted(cases, key=kind), key=kind)
    for place, ((_, given), group) in enumerate(groups):
        engine = FakeEngine(f"{work}/engine{place}.sock")
        engine.start()
        server = Server(options.regdns, work, f"unix://{engine.place}", *given)
        for case in group:
            play(case, engine, server)
        check("the engine was asked as it should be", not engine.violations, engine.violations)
        check("the server stops", server.stop() == 0)
        engine.stop()


def play_checks():
    """An unhealthy container stops resolving."""
    service, engine = Service(), FakeEngine(f"{work}/checks.sock")
    engine.start()
    server = Server(
        options.regdns, work, f"unix://{engine.place}", "--catalog-docker-hostname", "testhost",
        "--catalog-docker-host-address", "127.0.0.1")
    # The service supports neither TLS nor gRPC, nobody sends heartbeats, and script checks are ignored.
    critical = {"check https", "check grpc", "check ttl"}
    for case in [playing.here(one, service.port) for one in playing.cases(options.only) if one["rule"] == "check"]:
        playing.play(engine, case, lambda: mark(engine, server))
        state = " DOWN" if case["name"] in critical else ""
        wanted = [playing.described(item) + state for item in case["expect"]]
        got = until(server.lines, wanted)
        check(f"{case['name']}: is run as it says", got == wanted, f"\n  got      {got}\n  expected {wanted}")

    def start(*words):
        engine.put("a1", {
            **container("web", service.port),
            "Config": {"Image": "web", "Env": [f"SERVICE_CHECK_{one}" for one in words]}})
        engine.say("start", "a1")

    def answers(address):
        return until(lambda: server.address("web.skydns.local"), address) == address

    start("HTTP=/health", "INTERVAL=1s")
    check("a container that says it is well is answered", answers("127.0.0.1"), server.lines())
    service.status = 500
    check("one that is ill is not", answers(""), server.lines())
    service.status = 200
    check("until it is well again", answers("127.0.0.1"), server.lines())
    for minute, status, expected in ((1, 200, "127.0.0.1"), (2, 500, "")):
        service.status = status
        engine.put("a1", {
            **container("web", service.port, StartedAt=f"2026-01-01T00:0{minute}:00Z", Health={"Status": "starting"}),
            "Config": {"Image": "web", "Env": ["SERVICE_CHECK_HTTP=/health", "SERVICE_CHECK_INTERVAL=1h"]}})
        engine.say("start", "a1")
        mark(engine, server)
        check(f"a starting container is probed again and responds with {status}", answers(expected), server.lines())
    start("TTL=1s")
    check("who has to send heartbeats and sends none is ill", answers(""), server.lines())
    check("a heartbeat is taken", server.put("/v1/agent/check/pass/service:testhost:web:80") == 200)
    check("and counts", answers("127.0.0.1"), server.lines())
    check("as long as it says", answers(""), server.lines())
    check("a heartbeat for nobody is refused", server.put("/v1/agent/check/pass/service:testhost:gone:80") == 404)
    start("TTL=60s")
    mark(engine, server)
    update = {"Status": "warning", "Output": "slow"}
    check("by another call as well", server.put("/v1/agent/check/update/service:testhost:web:80", update) == 200)
    check("which counts, too", answers("127.0.0.1"), server.lines())
    start("SCRIPT=touch /tmp/never")
    got = until(lambda: "SERVICE_CHECK_SCRIPT is ignored" in " ".join(server.source()["complaints"]), True)
    check("a program is told of", got, server.source())
    check("the server stops", server.stop() == 0)
    engine.stop()
    service.stop()


def play_restart():
    """What has failed stays over a restart of the server, where that is asked for."""
    engine = FakeEngine(f"{work}/restart.sock")
    engine.put("a1", container("web", 8000))
    engine.put("b2", container("old", 8001, Running=False, ExitCode=1))
    engine.start()
    given = [
        "--data-dir", f"{work}/data", "--catalog-docker-ip", "10.9.8.7", "--catalog-docker-deregister", "on-success"]
    server = Server(options.regdns, work, f"unix://{engine.place}", *given)
    check("what failed before there was a server is not registered", services(server) == ["web"], services(server))
    # An engine that runs a container no more tells nothing of its ports.
    ended = {**container("web", 8000, Running=False, ExitCode=1), "NetworkSettings": {"Ports": {}}}
    ended["Config"]["ExposedPorts"] = {"80/tcp": {}}
    engine.put("a1", ended)
    engine.say("die", "a1")
    engine.put("c3", container("mark", 1))
    engine.say("start", "c3")
    until(lambda: services(server), ["mark", "web"])
    check("the server stops", server.stop() == 0)
    server = Server(options.regdns, work, f"unix://{engine.place}", *given)
    check("one that starts again keeps it", services(server) == ["mark", "web"], services(server))
    check("in the DNS as well", server.address("web.skydns.local") == "10.9.8.7")
    engine.drop("a1")
    engine.say("destroy", "a1")
    got = until(lambda: services(server), ["mark"])
    check("until it is removed", got == ["mark"], got)
    check("the engine was asked as it should be", not engine.violations, engine.violations)
    check("the server stops", server.stop() == 0)
    engine.stop()


def container(name, port, *, network="default", **state):
    return {
        "Name": f"/{name}", "Config": {"Image": name}, "State": state, "HostConfig": {"NetworkMode": network},
        "NetworkSettings": {"Ports": {"80/tcp": [{"HostIp": "0.0.0.0", "HostPort": str(port)}]}}}


def services(server):
    return sorted(one["service_name"] for one in server.instances())


def play_trouble():
    """An engine that breaks off, goes, comes back, and says what nobody understands."""
    engine = FakeEngine(f"{work}/trouble.sock")
    engine.put("a1", container("web", 8000))
    engine.start()
    server = Server(options.regdns, work, f"unix://{engine.place}", "--catalog-docker-ip", "10.9.8.7")
    check("what runs is there when the server is ready", services(server) == ["web"], services(server))
    check("and in the DNS", server.address("web.skydns.local") == "10.9.8.7", server.address("web.skydns.local"))
    engine.put("a1", container("web", 8000, Paused=True))
    engine.say("pause", "a1")
    check("what is paused is not answered", until(lambda: server.address("web.skydns.local"), "") == "")
    check("and stays registered", server.lines()[0].endswith("OUT_OF_SERVICE"), server.lines())
    engine.put("a1", container("web", 8000, Health={"Status": "healthy"}))
    engine.say("health_status: healthy", "a1")
    check("what is well again is", until(lambda: server.address("web.skydns.local"), "10.9.8.7") == "10.9.8.7")

    engine.put("b2", container("mail", 25))
    engine.cut()
    got = until(lambda: services(server), ["mail", "web"])
    check("what nobody told of is found after a break", got == ["mail", "web"], got)
    engine.stop()
    os.unlink(engine.place)
    check("an engine that goes is told of", until(lambda: server.source()["state"], "lost") == "lost", server.source())
    problem = until(lambda: "no such socket" in server.source()["problem"], True)
    check("and why", problem, server.source())
    check("its containers stay", services(server) == ["mail", "web"], services(server))
    engine.drop("a1")
    engine.start()
    got = until(lambda: services(server), ["mail"], 40)
    check("when it is back, what ended meanwhile goes", got == ["mail"], got)

    engine.answers["/containers/b2/json"] = (500, {"message": "no idea"})
    engine.put("c3", container("db", 5432))
    engine.cut()
    got = until(lambda: services(server), ["db", "mail"])
    check("a container that cannot be read takes nothing with it", got == ["db", "mail"], got)
    complaints = server.source()["complaints"]
    check("and is named", complaints == [
        f"container b2: unix://{engine.place} failed to inspect the container (status 500): 'no idea'"], complaints)
    for answer in [(200, b"{"), (200, b"[[]"), (200, {"Id": "b2"}), (403, b"")]:
        engine.answers["/containers/json"] = answer
        engine.cut()
        state = until(lambda: server.source()["state"], "lost")
        check(f"a list like {answer} is told of", state == "lost", state)
    check("and nothing goes", services(server) == ["db", "mail"], services(server))
    check("the engine was asked as it should be", not engine.violations, engine.violations)
    check("the server stops", server.stop() == 0)
    engine.stop()


def play_tls():
    tls.make(work)
    engine = FakeEngine(0, context(f"{work}/server.pem", f"{work}/server.key", f"{work}/ca.pem"))
    engine.put("a1", container("web", 8000))
    engine.start()
    port = engine.server.server_address[1]
    server = Server(
        options.regdns, work, f"tcp://127.0.0.1:{port}", "--catalog-docker-ca", f"{work}/ca.pem",
        "--catalog-docker-cert", f"{work}/client.pem", "--catalog-docker-key", f"{work}/client.key")
    check("an engine over TLS is asked", services(server) == ["web"], server.source())
    check("the server stops", server.stop() == 0)
    engine.stop()


try:
    play_all()
    play_checks()
    registrator_cases.play(options, work, check)
    if not options.only:
        play_restart()
        play_trouble()
        play_tls()
        network_cases.run(options.regdns, work, check)
finally:
    if failed:
        with open(f"{work}/regdns.log", encoding="utf-8") as last:
            print("".join(last.readlines()[-20:]))
    shutil.rmtree(work, ignore_errors=True)
print(f"{passed} passed, {failed} failed")
sys.exit(1 if failed else 0)
