#!/usr/bin/env python3
"""What regdns makes of devices that GSSDP and minidlna announce.

  ssdp_check.py --regdns BINARY

Makes two network namespaces: devices live in one, servers in the other, and no datagram leaves them. Needs root, GSSDP
and minidlna. The last line is `N passed, N failed`.
"""
import argparse
import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lab"))
from netns_lab import enter  # noqa: E402

HERE = os.path.dirname(os.path.abspath(__file__))
API = "urn:schemas-upnp-org:service:api:2.0"
MEDIA = "urn:schemas-upnp-org:device:MediaServer:1"
URNS = "/api/v1/sources/ssdp/urns"
NAME = "RackHD-service:api:2.0"
DEVICES, SERVERS = (f"regdns-ssdp-{os.getpid()}-{side}" for side in ("devices", "servers"))

parser = argparse.ArgumentParser()
parser.add_argument("--regdns", required=True)
options = parser.parse_args()
work = tempfile.TemporaryDirectory()
children, counts = [], {True: 0, False: 0}


def check(name, passed, detail=""):
    counts[bool(passed)] += 1
    print("ok  " if passed else "FAIL", name, "" if passed else f": {detail}", flush=True)


def ip(*words):
    subprocess.run(["ip", *words], check=True)


def until(ask, wanted, seconds=20):
    """What `ask` says when it is what is wanted, or when the time is over."""
    end = time.monotonic() + seconds
    while (got := ask()) != wanted and time.monotonic() < end:
        time.sleep(0.05)
    return got


def expect(name, ask, wanted, seconds=20):
    got = until(ask, wanted, seconds)
    check(name, got == wanted, got)


def start(*command, **more):
    child = subprocess.Popen(command, stdin=subprocess.DEVNULL, **more)
    children.append(child)
    return child


def end(child, how=signal.SIGTERM):
    child.send_signal(how)
    child.wait(20)


# -- The network

def link(number):
    """A cable: d0 is at the devices, s0 at the servers."""
    ip("-n", DEVICES, "link", "add", f"d{number}", "type", "veth", "peer", "name", f"s{number}", "netns", SERVERS)
    for space, name, host in ((DEVICES, f"d{number}", 1), (SERVERS, f"s{number}", 2)):
        ip("-n", space, "addr", "add", f"10.77.{number}.{host}/24", "dev", name)
        ip("-n", space, "link", "set", name, "up")


def device(number, name, max_age=1800, port=9090):
    """A device with RackHD's API at one cable."""
    return start(
        "ip", "netns", "exec", DEVICES, "/usr/bin/python3", f"{HERE}/announce.py", f"d{number}", str(max_age),
        f"http://10.77.{number}.1:{port}/desc.xml", f"{API}=uuid:{name}::{API}")


def say(kind, name, location):
    """One datagram by IPv6, to the group of the link."""
    text = (
        f"NOTIFY * HTTP/1.1\r\nHOST: [FF02::C]:1900\r\nNT: {API}\r\nNTS: ssdp:{kind}\r\nUSN: uuid:{name}::{API}\r\n"
        f"LOCATION: {location}\r\nCACHE-CONTROL: max-age=60\r\n\r\n")
    code = (
        "import socket, sys; s = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM); "
        "s.sendto(sys.argv[1].encode(), ('ff02::c', 1900, 0, socket.if_nametoindex('d0')))")
    subprocess.run(["ip", "netns", "exec", DEVICES, sys.executable, "-c", code, text], check=True)


def media_server(name):
    """minidlna, which announces itself every five seconds."""
    folder = f"{work.name}/minidlna"
    os.makedirs(f"{folder}/media")
    with open(f"{folder}/conf", "w", encoding="utf-8") as conf:
        conf.write(
            f"network_interface=d0\nport=8200\nuuid={name}\nnotify_interval=5\nmedia_dir={folder}/media\n"
            f"db_dir={folder}\nlog_dir={folder}\ninotify=no\nfriendly_name=box\n")
    return start("ip", "netns", "exec", DEVICES, "minidlnad", "-S", "-f", f"{folder}/conf", "-P", f"{folder}/pid")


# -- The servers

class Server:
    def __init__(self, name, *flags, program=("serve",), line="regdns ready ", variables=None):
        command = [options.regdns, *program]
        if program == ("serve",):
            command += ["--node", name, "--dns", "127.0.0.1:0", "--http", "127.0.0.1:0", "--etcd", "off",
                        "--forward", "off"]
        self.log = open(f"{work.name}/{name}.log", "ab")
        self.process = start(
            *command, *flags, stdout=subprocess.PIPE, stderr=self.log, text=True, cwd=work.name,
            env={**os.environ, **(variables or {})})
        self.first = next((text for text in self.process.stdout if text.startswith(line)), "")
        self.fields = dict(word.split("=", 1) for word in self.first.split() if "=" in word)

    def ask(self, path, method="GET", body=None):
        request = urllib.request.Request(
            f"http://{self.fields['http']}{path}", method=method, data=json.dumps(body).encode() if body else None,
            headers={"Content-Type": "application/json"})
        try:
            with urllib.request.urlopen(request, timeout=10) as reply:
                return json.loads(reply.read() or b"null")
        except urllib.error.HTTPError as error:
            return error.code

    def places(self, service=NAME):
        """Nodes and addresses of a service, as clients of Consul see them."""
        return sorted(
            f"{one['Node']} {one['ServiceAddress']}:{one['ServicePort']}"
            for one in self.ask(f"/v1/catalog/service/{service}"))

    def lookup(self, name):
        return subprocess.run(
            [options.regdns, "lookup", "--dns", self.fields["dns"], name], capture_output=True, text=True, timeout=20,
            check=False).stdout.split()


def urns(**tags):
    return {"ssdp": {"tags": tags}}


def one_server(file):
    flags = ["--catalog-ssdp", "s0", "--catalog-ssdp-urns", file, "--data-dir", f"{work.name}/data"]
    early = device(0, "early")
    time.sleep(1)
    server = Server("one", *flags)
    expect("a device that was there before is found by a search", server.places, ["early 10.77.0.1:9090"])
    listed = server.ask(f"/v1/catalog/service/{NAME}")[0]
    check("Consul's clients see a node", (listed["Address"], listed["ServiceID"]) == ("10.77.0.1", NAME), listed)
    names = ["rackhd-service-api-2-0.skydns.local"]
    expect("it has a name that hosts can have", lambda: server.lookup(names[0]), ["10.77.0.1"])

    late = device(0, "late", port=9191)
    both = ["early 10.77.0.1:9090", "late 10.77.0.1:9191"]
    expect("one that comes is heard", server.places, both)
    end(late)
    expect("its farewell takes it out", server.places, both[:1])
    brief = device(0, "late", max_age=4, port=9191)
    expect("one with a short max-age comes", server.places, both)
    end(brief, signal.SIGKILL)
    check("it stays when it falls silent", server.places() == both, server.places())
    expect("and goes when its max-age is over", server.places, both[:1], 10)

    dead = device(0, "late", port=9191)
    expect("another one comes", server.places, both)
    end(dead, signal.SIGKILL)
    end(server.process)
    server = Server("one", *flags)
    check("after a restart all are there at once", server.places() == both, server.places())
    expect("until the search has found who is gone", server.places, both[:1], 30)

    media = media_server("4d696e69-444c-164e-9d41-000000000001")
    check("what is not listed is not there", server.places("Media-device:MediaServer:1") == [])
    server.ask(URNS, "POST", urns(Media=[MEDIA]))
    there = ["4d696e69-444c-164e-9d41-000000000001 10.77.0.1:8200"]
    expect("a URN that is added is searched", lambda: server.places("Media-device:MediaServer:1"), there)
    server.ask(f"{URNS}/{MEDIA}", "DELETE")
    expect("one that is removed takes its devices along", lambda: server.places("Media-device:MediaServer:1"), [])
    server.ask(URNS, "POST", urns(Media=[MEDIA]))
    expect("and brings them back", lambda: server.places("Media-device:MediaServer:1"), there)
    end(media)
    expect("minidlna's farewell is heard", lambda: server.places("Media-device:MediaServer:1"), [])

    say("alive", "six", "http://[fd00:77::1]:80/")
    expect("IPv6 is heard", server.places, both[:1] + ["six fd00:77::1:80"])
    say("byebye", "six", "")
    expect("farewells by it as well", server.places, both[:1])

    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as other:
        other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        other.bind(("", 1900))
        check("others may use the port as well", True)
    end(early)
    end(server.process)
    check("the server ends well", server.process.returncode == 0, server.process.returncode)


def two_servers(file):
    """One device at two cables, of which each server hears one."""
    flags = ["--catalog-ssdp-urns", file, "--gossip", "127.0.0.1:0"]
    first = Server("first", "--catalog-ssdp", "s0", *flags)
    second = Server("second", "--catalog-ssdp", "s1", "--join", first.fields["gossip"], *flags)
    ends = [device(0, "both")]
    expect("another node knows what one hears", second.places, ["both 10.77.0.1:9090"])
    link(1)
    ends.append(device(1, "both"))
    expect("an interface that comes later is used", second.places, ["both 10.77.1.1:9090"])

    def witnesses():
        return [server.ask("/api/v1/sources")["sources"][0]["entries"] for server in (first, second)]

    expect("both hear the device", witnesses, [1, 1])
    end(ends[0])
    expect("one node does not hear it any more", witnesses, [0, 1])
    check("the device stays", len(first.places()) == 1, first.places())
    end(ends[1])
    expect("until neither does", first.places, [])
    for server in (second, first):
        end(server.process)


def programs():
    """RackHD's program, as its users type it."""
    thing = device(0, "typed")
    home = {"HOME": work.name}
    registry = Server("registry", program=("registry",), variables=home)
    check("without a Consul it is one", registry.fields.get("http") == "127.0.0.1:8500", registry.first)
    expect("and has the devices", registry.places, ["typed 10.77.0.1:9090"])
    end(registry.process)
    consul = Server("consul")
    writer = Server(
        "writer", "-address", consul.fields["http"], program=("registry",), line="registry: registering",
        variables=home)
    expect("with one it writes there, for a node and for the agent", lambda: len(consul.places()), 2)
    check("the device is a node", "typed 10.77.0.1:9090" in consul.places(), consul.places())
    end(thing)
    expect("what goes is taken out", consul.places, [])
    end(writer.process)
    end(consul.process)


def main():
    file = f"{work.name}/registry.json"
    with open(file, "w", encoding="utf-8") as list_of_urns:
        json.dump(urns(RackHD=[API]), list_of_urns)
    ip("netns", "add", DEVICES)
    ip("netns", "add", SERVERS)
    for space in (DEVICES, SERVERS):
        ip("-n", space, "link", "set", "lo", "up")
    link(0)
    with open(f"/run/netns/{SERVERS}", "rb") as space:
        enter(space.fileno())
    one_server(file)
    two_servers(file)
    programs()


try:
    main()
finally:
    for running in children:
        if running.poll() is None:
            running.kill()
    for namespace in (DEVICES, SERVERS):
        subprocess.run(["ip", "netns", "del", namespace], check=False)
    if counts[False]:
        for log in sorted(name for name in os.listdir(work.name) if name.endswith(".log")):
            print(f"-- {log}", open(f"{work.name}/{log}", encoding="utf-8").read()[-4000:])
    work.cleanup()
print(f"{counts[True]} passed, {counts[False]} failed")
sys.exit(counts[False] > 0)
