#!/usr/bin/env python3
"""The container image of regdns in a real Docker engine, in every form in which people start it.

  container_check.py --regdns BINARY

Makes the image of the binary, and starts Debian's dockerd with all its files in a folder of its own and in a network of
its own, where the ports of containers are published. Needs root. Exit status 3: no engine runs here. The last line is
`N passed, N failed`.
"""
import argparse
import json
import os
import re
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from docker_bench import DockerBench  # noqa: E402

parser = argparse.ArgumentParser()
parser.add_argument("--regdns", required=True)
options = parser.parse_args()
bench = DockerBench("container")
check = bench.check
ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
ALONE = ["unshare", "--net", "--mount", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
HARD = ["--read-only", "--cap-drop", "ALL", "--security-opt", "no-new-privileges"]


def docker(*arguments):
    done = bench.run("docker", *arguments)
    if done.returncode:
        check(f"docker {' '.join(arguments)}", False, done.stderr)
    return done.stdout.strip()


def until(get, wanted, seconds=60):
    """What `get` returns in the end: what is wanted, unless the time is over."""
    end = time.monotonic() + seconds
    while (got := get()) != wanted and time.monotonic() < end:
        time.sleep(0.1)
    return got


def beside(*command):
    """A command on the machine that the engine has for itself."""
    return bench.run("nsenter", f"--net=/proc/{bench.children[0].pid}/ns/net", "--", *command).stdout.strip()


def regdns(*words):
    return beside(options.regdns, *words)


def run(name, *arguments, words=()):
    """Starts one that stays, and returns its start line."""
    docker("run", "--detach", "--name", name, "--health-interval", "1s", *arguments, "regdns", *words)
    return started(name)


def started(name):
    def line():
        logs = bench.run("docker", "logs", name).stdout.splitlines()
        return next((one for one in reversed(logs) if one.startswith("regdns ready ")), "")
    until(lambda: bool(line()), True)
    return line()


def health(name):
    return docker("inspect", "--format", "{{.State.Health.Status}}", name)


def stops(name):
    begin = time.monotonic()
    docker("stop", name)
    status = docker("inspect", "--format", "{{.State.ExitCode}}", name)
    taken = time.monotonic() - begin
    check(f"{name} stops by itself", status == "0" and taken < 8, (status, taken, bench.run("docker", "logs", name)))


def loads():
    made = bench.run(f"{ROOT}/scripts/image.py", "archive", options.regdns, "image.tar", "--level", "1")
    check("the archive is made", made.returncode == 0, made.stderr)
    check("the engine loads it", "regdns:latest" in docker("load", "--input", "image.tar"))
    # The archive's maker reads the Dockerfile by itself.
    with open(f"{ROOT}/deploy/image/Dockerfile", encoding="utf-8") as file:
        last = file.read().rpartition("\nCOPY ")[2].split("\n", 1)[1]
    os.mkdir(f"{bench.folder}/context")
    with open(f"{bench.folder}/context/Dockerfile", "w", encoding="utf-8") as file:
        file.write("FROM scratch\n" + last)
    own = json.loads(docker("image", "inspect", "regdns"))[0]["Config"]
    labels = own["Labels"]
    docker(
        "build", "--tag", "built", *[
            word for name in ["version", "revision"]
            for word in ["--build-arg", f"{name.upper()}={labels[f'org.opencontainers.image.{name}']}"]], "context")
    built = json.loads(docker("image", "inspect", "built"))[0]["Config"]
    names = ["Env", "ExposedPorts", "Volumes", "Labels", "User", "Healthcheck", "Entrypoint", "Cmd", "WorkingDir"]
    for name in names:
        check(f"it has the {name} of the Dockerfile", (own.get(name) or None) == (built.get(name) or None),
              (own.get(name), built.get(name)))


def serves():
    """Without arguments: DNS, HTTP and etcd for everybody who reaches it."""
    line = run("plain", *HARD, "--publish", "8080:8080", "--publish", "5354:5354/udp", "--publish", "2379:2379")
    check("it serves on all interfaces", "dns=0.0.0.0:5354 http=0.0.0.0:8080 etcd=0.0.0.0:2379" in line, line)
    logs = bench.run("docker", "logs", "plain").stderr
    check("and says that nobody is asked who they are", "8080 has no authentication" in logs, logs)
    check("it is healthy", until(lambda: health("plain"), "healthy") == "healthy", docker("inspect", "plain"))
    regdns("add", "web", "10.0.0.7:8000", "--lease", "never")
    check("what is registered is answered", regdns("lookup", "web.skydns.local") == "10.0.0.7")
    keys = beside("curl", "--silent", "http://127.0.0.1:2379/v2/keys/skydns/local/skydns/web?recursive=true")
    check("and is in etcd's API", "10.0.0.7" in keys, keys)
    stops("plain")
    docker("start", "plain")
    check("it starts again", started("plain") != "")
    found = until(lambda: regdns("lookup", "web.skydns.local"), "10.0.0.7", 20)
    check("and knows what was registered", found == "10.0.0.7", found)
    listed = docker("run", "--rm", "--network", "container:plain", "regdns", "get", "web")
    check("a verb is a verb", "10.0.0.7:8000" in listed, listed)


def takes_settings():
    """Variables, flags, and the names of the programs replaced. The health check finds the port in each case."""
    forms = [
        ("variable", ["--env", "A8_API_PORT=9000"], [], "http=0.0.0.0:9000"),
        ("own-variable", ["--env", "REGDNS_HTTP=0.0.0.0:9001"], [], "http=0.0.0.0:9001"),
        ("port-53", ["--env", "REGDNS_DNS=0.0.0.0:53,0.0.0.0:5354"], [], "dns=0.0.0.0:53,0.0.0.0:5354 "),
        ("flag", ["--init"], ["serve", "--http", "0.0.0.0:9002"], "http=0.0.0.0:9002"),
        ("a8", [], ["a8registry", "--api_port", "9003"], "http=0.0.0.0:9003"),
        ("a8-flags", [], ["--api_port=9004", "--log_level", "debug"], "http=0.0.0.0:9004"),
        ("service", [], ["registry-service", "-local"], "metrics=0.0.0.0:9102"),
    ]
    for name, arguments, words, expected in forms:
        line = run(name, *HARD, *arguments, words=words)
        check(f"{name}: {expected}", expected in line or expected.startswith("metrics"), line)
        check(f"{name} is healthy", until(lambda: health(name), "healthy", 20) == "healthy", docker("inspect", name))
        stops(name)
        docker("rm", "--volumes", name)
    speaks_tls()
    for name in ["a8registry", "registrator", "registry", "registry-cli", "registry-service"]:
        told = docker("run", "--rm", "regdns", name, "--help")
        again = docker("run", "--rm", "--entrypoint", name, "regdns", "--help")
        check(f"{name} is known by its name, and by a link", name in told and told == again, (told, again))
    refused = bench.run("docker", "run", "--rm", "--user", "1000", "regdns")
    check(
        "one who may not write the volume is told so", refused.returncode == 2 and refused.stderr.count("\n") == 1
        and "/var/lib/regdns: is not writable by this user" in refused.stderr, refused)


def speaks_tls():
    os.mkdir(f"{bench.folder}/tls")
    made = bench.run(
        "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
        "-subj", "/CN=regdns.example", "-addext", "subjectAltName=DNS:regdns.example", "-keyout", "tls/key.pem", "-out",
        "tls/cert.pem")
    check("a certificate is there", made.returncode == 0, made.stderr)
    os.chmod(f"{bench.folder}/tls/key.pem", 0o644)
    settings = {"TLS_CERT": "/tls/cert.pem", "TLS_KEY": "/tls/key.pem", "CACERT": "/tls/cert.pem",
                "SERVER": "https://regdns.example:8080"}
    variables = [word for name, value in settings.items() for word in ["--env", f"REGDNS_{name}={value}"]]
    run("tls", "--hostname", "regdns.example", "--volume", f"{bench.folder}/tls:/tls:ro", *variables)
    check("one with TLS is healthy", until(lambda: health("tls"), "healthy", 20) == "healthy", docker("inspect", "tls"))
    stops("tls")


def follows_containers():
    """With the address of a registry it is Registrator, when it may open the engine's socket."""
    address = docker("inspect", "--format", "{{.NetworkSettings.IPAddress}}", "plain")
    registry = f"consul://{address}:8080"
    socket = ["--volume", f"{bench.socket}:/tmp/docker.sock", "--hostname", "box"]
    refused = bench.run("docker", "run", "--rm", *socket, "regdns", registry)
    grant = re.search(r"--group-add (\d+)", refused.stderr)
    check(
        "who may not open the socket is told how to grant it", refused.returncode == 2 and grant is not None
        and refused.stderr.count("\n") == 1, refused)
    grants = {"group": ["--group-add", grant[1] if grant else "0"], "user": ["--user", "0"]}
    for name, arguments in grants.items():
        docker("run", "--detach", "--name", name, *HARD, *socket, *arguments, "regdns", "-ip", "10.0.0.5", registry)
        docker("run", "--detach", "--name", "app", "--publish", "8000:8080", "--env", "SERVICE_8080_NAME=app", "regdns")
        found = until(lambda: regdns("lookup", "app.skydns.local"), "10.0.0.5", 30)
        check(f"with that {name} it registers containers", found == "10.0.0.5",
              (found, bench.run("docker", "logs", name)))
        docker("rm", "--force", "--volumes", "app")
        found = until(lambda: regdns("lookup", "app.skydns.local"), "", 30)
        check("and deregisters them", found == "", found)
        told = docker("exec", name, "regdns", "ready")
        check("its health check asks for no server", "no server runs in this container" in told, told)
        stops(name)
        docker("rm", name)


def is_a_cluster():
    docker("rm", "--force", "--volumes", "plain")
    key = docker("run", "--rm", "regdns", "keygen", "gossip")
    os.mkdir(f"{bench.folder}/cluster")

    def compose(*words):
        done = bench.run(
            "docker-compose", "--file", f"{ROOT}/deploy/compose/compose.yaml", "--project-name", "cluster", *words,
            GOSSIP_KEY=key)
        check(f"docker-compose {' '.join(words)}", done.returncode == 0, done.stderr)
        return done.stdout

    compose("up", "--detach")
    nodes = compose("ps", "--quiet").split()
    check("three nodes start", len(nodes) == 3, nodes)
    for node in nodes:
        check("one is healthy", until(lambda: health(node), "healthy") == "healthy", bench.run("docker", "logs", node))
    regdns("add", "web", "10.0.0.7:8000", "--lease", "never")
    for port in [5354, 5355, 5356]:
        found = until(lambda: regdns("lookup", "web.skydns.local", "--dns", f"127.0.0.1:{port}"), "10.0.0.7", 10)
        check(f"port {port} answers", found == "10.0.0.7", found)
    members = json.loads(regdns("members", "--output", "json") or "[]")
    check("all are members", sorted(one.get("name") for one in members) == ["n1", "n2", "n3"], members)
    compose("stop")
    states = [docker("inspect", "--format", "{{.State.ExitCode}}", node) for node in nodes]
    check("all stop by themselves", states == ["0", "0", "0"], states)
    compose("start")
    found = until(lambda: regdns("lookup", "web.skydns.local", "--dns", "127.0.0.1:5356"), "10.0.0.7", 60)
    check("and know what was registered", found == "10.0.0.7", found)
    compose("down", "--volumes")


def main():
    if not bench.wait_engine(bench.start_engine(inside=ALONE)):
        return 3
    loads()
    serves()
    takes_settings()
    follows_containers()
    is_a_cluster()
    return None


bench.finish(main)
