#!/usr/bin/env python3
"""DNS questions that are answered past the kernel's IP and UDP (`--dns-xdp`), beside everything else at the interface.

  xdp_check.py --regdns BINARY    the last line is `N passed, N failed`
  xdp_check.py --check            exit status 1, with the reason, where this machine cannot do it

Makes two network namespaces with a cable between them: clients live in one, servers in the other.
"""
import argparse
import json
import os
import re
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, ".."), os.path.join(HERE, "..", "lab")]
import dnsraw  # noqa: E402
from netns_lab import die_with_parent, enter  # noqa: E402

AF_XDP = 44
CAPABILITIES = {"CAP_NET_ADMIN": 12, "CAP_NET_RAW": 13, "CAP_BPF": 39}
CLIENTS, SERVERS = (f"regdns-xdp-{os.getpid()}-{side}" for side in ("clients", "servers"))
PLACES = ("10.78.0.1", "fd78::1")
counts = {True: 0, False: 0}


def obstacle():
    """Why nothing can be tried here; None when it can."""
    held = int(re.search(r"CapEff:\s*(\w+)", open("/proc/self/status", encoding="ascii").read())[1], 16)
    missing = [name for name, bit in CAPABILITIES.items() if not held >> bit & 1]
    if missing:
        return f"it needs {', '.join(missing)}"
    try:
        socket.socket(AF_XDP, socket.SOCK_RAW).close()
    except OSError as error:
        return f"the kernel gives no sockets of AF_XDP: {error.strerror}"
    made = subprocess.run(["ip", "netns", "add", CLIENTS], capture_output=True, text=True, check=False)
    subprocess.run(["ip", "netns", "del", CLIENTS], capture_output=True, check=False)
    return made.stderr.strip() or None


def check(name, passed, detail=""):
    counts[bool(passed)] += 1
    print("ok  " if passed else "FAIL", name, "" if passed else f": {detail}", flush=True)


def ip(*words):
    return subprocess.run(["ip", *words], check=True, capture_output=True, text=True).stdout


def cable():
    """Two queues at each end: clients' packets come by the one whose processor has sent them."""
    queues = ("numrxqueues", "2", "numtxqueues", "2")
    ip("-n", SERVERS, "link", "add", "s0", *queues, "type", "veth", "peer", "name", "c0", *queues, "netns", CLIENTS)
    for space, name, host in ((SERVERS, "s0", 1), (CLIENTS, "c0", 2)):
        ip("-n", space, "addr", "add", f"10.78.0.{host}/24", "dev", name)
        ip("-n", space, "addr", "add", f"fd78::{host}/64", "dev", name, "nodad")
        ip("-n", space, "link", "set", name, "up")


def program():
    """Whether a program is at the servers' interface."""
    return "xdp" in json.loads(ip("-n", SERVERS, "-j", "link", "show", "s0"))[0]


def at_clients(*kind):
    """A socket in the clients' namespace."""
    enter(spaces[CLIENTS])
    try:
        made = socket.socket(*kind)
    finally:
        enter(spaces[SERVERS])
    made.settimeout(2)
    return made


def family(address):
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def ask(asker, address, message, port=53):
    """The answer that comes from where it was asked; None when none does."""
    with asker:
        asker.connect((address, port))
        asker.send(message)
        try:
            return asker.recv(65535)
        except (TimeoutError, ConnectionRefusedError):
            return None


def ask_over(address, message):
    return ask(at_clients(family(address), socket.SOCK_DGRAM), address, message)


def ask_inside(address, message):
    return ask(socket.socket(family(address), socket.SOCK_DGRAM), address, message)


class Server:
    def __init__(self, regdns, *flags, dns="[::]:53"):
        self.log = tempfile.TemporaryFile()
        self.process = subprocess.Popen(
            [regdns, "serve", "--dns", dns, "--dns-threads", "2", "--http", "127.0.0.1:0",
             "--etcd", "off", *flags],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=self.log, text=True, preexec_fn=die_with_parent)
        self.line = self.process.stdout.readline()
        self.http = (re.search(r"http=(\S+)", self.line) or [None, None])[1]

    def get(self, path, body=None):
        request = urllib.request.Request(
            f"http://{self.http}{path}", json.dumps(body).encode() if body else None,
            {"Content-Type": "application/json", "Accept": "application/json"})
        with urllib.request.urlopen(request, timeout=5) as reply:
            return reply.read().decode()

    def figure(self, name):
        return int(re.search(rf"^regdns_dns_xdp_{name}_total (\d+)", self.get("/metrics"), re.M)[1])

    def end(self, how=signal.SIGTERM):
        self.process.send_signal(how)
        return self.process.wait(20)

    def said(self):
        return os.pread(self.log.fileno(), 1 << 20, 0).decode()


def register(server):
    for service, count in (("web", 1), ("many", 150)):
        for number in range(count):
            server.get("/api/v1/instances", {
                "service_name": service, "endpoint": {"type": "tcp", "value": f"192.0.2.{number + 1}:80"}, "ttl": 600})


def same_answers(server):
    """What comes past the kernel is what its sockets answer, octet by octet."""
    questions = [
        ("web.skydns.local", "A", None), ("web.skydns.local", "A", {"size": 1232}), ("web.skydns.local", "SRV", None),
        ("absent.skydns.local", "A", {"size": 1232}), ("skydns.local", "SOA", None), ("web.skydns.local", "TXT", None),
    ]
    for address in PLACES:
        before, differ = server.figure("queries"), []
        for name, kind, edns in questions:
            message = dnsraw.query(name, kind, ident=7, edns=edns)
            over, inside = ask_over(address, message), ask_inside(address, message)
            if over is None or over != inside:
                differ.append((name, kind, over, inside))
        check(f"{address}: the same answers as from ordinary sockets", not differ, differ)
        came = server.figure("queries") - before
        check(f"{address}: all questions of clients came by AF_XDP", came == len(questions), came)


def long_answers(server):
    message = dnsraw.query("many.skydns.local", "A", edns={"size": 4096})
    for address in PLACES:
        over = ask_over(address, message)
        check(f"{address}: what is long is cut, and marked so", over and len(over) <= 1232 and over[2] & 2, over)
        with at_clients(family(address), socket.SOCK_STREAM) as stream:
            stream.connect((address, 53))
            stream.sendall(struct.pack("!H", len(message)) + message)
            head = stream.recv(12, socket.MSG_WAITALL)
            check(f"{address}: TCP has all of it", struct.unpack("!H", head[8:10])[0] == 150, head)


def later_answers(upstream):
    """Names of others are asked for elsewhere; the client hears it from the address and port that it has asked."""
    def answer():
        while True:
            message, client = upstream.recvfrom(4096)
            end = message.index(b"\0", 12) + 5
            record = b"\xc0\x0c" + struct.pack("!HHIH", 1, 1, 60, 4) + bytes([198, 51, 100, 7])
            upstream.sendto(message[:2] + struct.pack("!5H", 0x8180, 1, 1, 0, 0) + message[12:end] + record, client)

    threading.Thread(target=answer, daemon=True).start()
    for address in PLACES:
        over = ask_over(address, dnsraw.query(f"n{len(address)}.example.org", "A"))
        check(f"{address}: an answer that comes later", over and bytes([198, 51, 100, 7]) in over, over)


def ordinary_ways(server):
    """Everything else at the interface is the kernel's, as ever."""
    message = dnsraw.query("web.skydns.local", "A", ident=7)
    padded = dnsraw.query("web.skydns.local", "A", edns={"size": 1232, "options": [(12, bytes(2000))]})
    before = server.figure("queries")
    optioned = at_clients(socket.AF_INET, socket.SOCK_DGRAM)
    optioned.setsockopt(socket.IPPROTO_IP, socket.IP_OPTIONS, b"\1\1\1\1")
    check("a question with IP options", ask(optioned, PLACES[0], message))
    for address in PLACES:
        check(f"{address}: a question in fragments", ask_over(address, padded))
        with socket.socket(family(address), socket.SOCK_DGRAM) as other:
            other.bind((address, 0))
            other.settimeout(2)
            with at_clients(family(address), socket.SOCK_DGRAM) as client:
                client.sendto(b"hello", other.getsockname()[:2])
            check(f"{address}: another port", other.recv(99) == b"hello")
    echo = struct.pack("!BBHHH", 8, 0, 0xFFFF - 0x0800 - 7, 0, 7)
    with at_clients(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP) as pinger:
        pinger.sendto(echo, (PLACES[0], 0))
        check("ping", pinger.recv(99)[20:22] == b"\0\0")
    check("none of this came by AF_XDP", server.figure("queries") == before)


def internet_sum(octets):
    total = sum(struct.unpack(f"!{len(octets) // 2}H", octets))
    while total >> 16:
        total = (total & 0xFFFF) + (total >> 16)
    return total


def frame(message, ports=(4000, 53), source="10.78.0.2", cut=0, **fields):
    """A question as it is on the wire, with some fields changed."""
    message += bytes(len(message) % 2)
    length = len(message) + 8
    ends = socket.inet_aton(source) + socket.inet_aton(PLACES[0])
    udp = struct.pack("!HHH", *ports, fields.get("datagram", length))
    check_sum = 0xFFFF - internet_sum(ends + struct.pack("!HH", 17, length) + udp + message)
    ip_head = struct.pack("!BBHHHBB", 0x45, 0, fields.get("packet", length + 20), 0, 0, 64, 17)
    ip_sum = 0xFFFF - internet_sum(ip_head + ends)
    packet = ip_head + struct.pack("!H", ip_sum ^ fields.get("ip_error", 0)) + ends + udp
    packet += struct.pack("!H", check_sum ^ fields.get("udp_error", 0)) + message
    return macs + b"\x08\0" + packet[:len(packet) - cut]


def bad_packets(server):
    """What the kernel would not have taken is not answered either, and hurts nobody."""
    message = dnsraw.query("web.skydns.local", "A", ident=7)
    bad = [
        frame(message, udp_error=1), frame(message, ip_error=1), frame(message, datagram=7), frame(message, datagram=0),
        frame(message, datagram=9000), frame(message, packet=9000), frame(message, packet=21), frame(message, cut=9),
        frame(message, ports=(0, 53)), frame(message, source="127.0.0.1"), frame(message, source="224.0.0.1"),
    ]
    answered = server.get("/metrics")
    lost, taken = server.figure("lost"), server.figure("queries")
    with at_clients(socket.AF_PACKET, socket.SOCK_RAW) as wire:
        wire.bind(("c0", 0))
        for packet in bad:
            wire.send(packet)
        check("a good packet of the same make", ask_over(PLACES[0], message), answered)
        wire.send(frame(message))
    wanted, got, end = (len(bad), 2), None, time.monotonic() + 5
    while got != wanted and time.monotonic() < end:
        time.sleep(0.02)
        got = server.figure("lost") - lost, server.figure("queries") - taken
    check("bad packets are counted and not answered", got == wanted, got)


def rate_limit(server):
    """With --rate-limit 1 and --rate-limit-slip 1, only a valid cookie avoids truncation."""
    def send(address, cookie):
        return dnsraw.parse(ask_over(address, dnsraw.query("skydns.local", "SOA", edns={"options": [(10, cookie)]})))

    for address in PLACES:
        limited = [send(address, bytes(8)) for _ in range(10)]
        check(f"{address}: responses over the limit are truncated", any(each["tc"] for each in limited), limited)
        exempt = [send(address, dict(limited[-1]["edns"]["options"])[10]) for _ in range(10)]
        check(f"{address}: a valid cookie is exempt", all(each["an"] for each in exempt), exempt)
    check("the limited queries used AF_XDP", server.figure("queries") == 20 * len(PLACES))


def mac_addresses():
    def of(space, name):
        return bytes.fromhex(json.loads(ip("-n", space, "-j", "link", "show", name))[0]["address"].replace(":", ""))
    return of(SERVERS, "s0") + of(CLIENTS, "c0")


def replaced_interface():
    """An interface that is made anew is answered again, after ordinary sockets have done so."""
    ip("-n", SERVERS, "link", "del", "s0")
    cable()
    message = dnsraw.query("web.skydns.local", "A")
    end = time.monotonic() + 10
    while not program() and time.monotonic() < end:
        time.sleep(0.05)
    check("an interface that is made anew", program() and ask_over(PLACES[0], message))


def refused(regdns, name, interface, words, dns="[::]:54"):
    """A start that ends with one line."""
    server = Server(regdns, "--dns-xdp", interface, dns=dns)
    status, said = server.process.wait(20), server.said().strip().splitlines()
    fits = status == 2 and said and said[-1].startswith("regdns: --dns-xdp") and words in said[-1]
    check(name, fits, (status, said))


def main(regdns):
    global macs
    macs = mac_addresses()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as upstream:
        upstream.bind(("127.0.0.1", 0))
        server = Server(regdns, "--dns-xdp", "s0", "--forward", "127.0.0.1:%d" % upstream.getsockname()[1])
        if not server.http:
            check("the server starts", False, server.said())
            return
        register(server)
        check("status names the interface", "s0 (native mode" in server.get("/api/v1/status"))
        check("each queue has a thread", 'queues="2 of 2"' in server.said(), server.said())
        same_answers(server)
        long_answers(server)
        later_answers(upstream)
        ordinary_ways(server)
        bad_packets(server)
        refused(regdns, "an interface that another server has", "s0", "busy")
        refused(regdns, "an interface that is not there", "s9", "No such device")
        replaced_interface()
        server.end(signal.SIGKILL)
        check("kill -9 leaves nothing at the interface", not program())
        refused(regdns, "loopback alone", "s0", "reachable from the network", dns="127.0.0.1:54")
        server = Server(regdns, "--dns-xdp", "s0", "--forward", "off", "--rate-limit", "1", "--rate-limit-slip", "1")
        check("there is a program", program())
        rate_limit(server)
        check("it ends well", server.end() == 0, server.said())
        check("and leaves nothing at the interface", not program())


parser = argparse.ArgumentParser()
parser.add_argument("--regdns")
parser.add_argument("--check", action="store_true")
options = parser.parse_args()
if options.check:
    sys.exit(obstacle())
spaces = {}
try:
    for new in (CLIENTS, SERVERS):
        ip("netns", "add", new)
        ip("-n", new, "link", "set", "lo", "up")
        spaces[new] = os.open(f"/run/netns/{new}", os.O_RDONLY | os.O_CLOEXEC)
    cable()
    enter(spaces[SERVERS])
    main(options.regdns)
finally:
    for old in spaces:
        subprocess.run(["ip", "netns", "del", old], check=False)
print(f"{counts[True]} passed, {counts[False]} failed")
sys.exit(counts[False] > 0)
