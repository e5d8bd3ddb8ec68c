#!/usr/bin/env python3
"""What /api/v1/lookup says beside what dig gets, for names of all kinds, and the reasons that it gives.

  lookup_check.py HTTP DNS UPSTREAM     (each HOST:PORT; the server forwards to UPSTREAM, where this script answers, and
                                         serves the zone example.test of this folder and --consul-domain consul)

Ends with `N passed, N failed`.
"""
import json
import re
import socketserver
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.parse
import urllib.request

import dns.flags
import dns.message
import dns.rcode
import dns.rdata
import dns.rdataclass
import dns.rdatatype
import dns.rrset

HTTP, DNS, UPSTREAM = sys.argv[1:4]
D = "skydns.local"


def instance(service, value, **more):
    kind = more.pop("type", "http")
    return {"service_name": service, "instance_id": more.pop("id", service), "endpoint": {"type": kind, "value": value}, **more}


INSTANCES = [
    instance("web", "10.0.0.1:8001", id="web-1", tags=["v1"], weight=10),
    instance("web", "10.0.0.2:8002", id="web-2", tags=["v1", "blue"], weight=30, ttl_answer=7),
    instance("web", "10.0.0.3:8003", id="web-3", priority=20),
    instance("web", "10.0.0.4:8004", id="web-4", status="OUT_OF_SERVICE"),
    instance("web", "[2001:db8::5]:8005", id="web-5"),
    instance("web", "what is this?", id="web-6"),
    instance("My_App.x", "10.0.1.1:80", id="My One"),
    instance("chat", "10.0.1.2:5000", type="udp"),
    instance("alias", "web.skydns.local:80"),
    instance("away", "www.elsewhere.test:80"),
    instance("stays", "10.0.1.3", lease="never"),
    instance("note", "nothing at all", text="just a text"),
    instance("down", "10.0.1.4", status="STARTING"),
]
KEYS = {
    "east/one": {"host": "10.0.2.1", "port": 1, "group": "g1"},
    "east/two": {"host": "10.0.2.2", "port": 2, "group": "g1"},
    "east/deep/three": {"host": "10.0.2.3", "port": 3, "group": "g2"},
    "same/a": {"host": "10.0.2.4"},
    "same/b": {"host": "10.0.2.4"},
    "post/in": {"host": "10.0.2.5", "mail": True, "priority": 5},
    "dns/ns/one": {"host": "10.0.2.53"},
}
# Names and types, and words that stand in the reasons.
QUESTIONS = [
    ("web." + D, "A", ["instance of the service", "status is OUT_OF_SERVICE", "IPv6 address", "endpoint value"]),
    ("web." + D, "AAAA", ["web/web-5 matches"]),
    ("web." + D, "SRV", ["priority 20 (a fallback", "weight", "weight 10 (as registered", "server default"]),
    ("web." + D, "TXT", ["has no text", "exists but has no TXT records"]),
    ("web." + D, "ANY", ["web/web-1"]),
    ("WEB." + D, "A", ["web/web-1"]),
    ("web-2.web." + D, "A", ["by its own name", "7 s is set on the instance"]),
    ("v1." + D, "A", ["by its tag v1"]),
    ("web.v1." + D, "A", ["with the tag v1"]),
    ("web-4.web." + D, "A", ["only UP instances resolve", "does not exist"]),
    ("down." + D, "A", ["status is STARTING"]),
    ("my-one.my_app-x." + D, "A", ["is the DNS-safe name for"]),
    ("my_app-x." + D, "SRV", ["is the DNS-safe name for My_App.x"]),
    ("_web._tcp." + D, "SRV", ["endpoint type is tcp"]),
    ("_web._tcp." + D, "PTR", ["web/web-1"]),
    ("web-1._web._tcp." + D, "SRV", ["selects the instance"]),
    ("_chat._udp." + D, "SRV", ["chat/chat"]),
    ("_chat._tcp." + D, "SRV", []),
    ("_services._dns-sd._udp." + D, "PTR", ["lists the services"]),
    ("*.web." + D, "A", ["* = web-1"]),
    ("any.v1." + D, "A", ["any = web"]),
    ("one.east." + D, "A", ["by its own name"]),
    ("east." + D, "A", ["its group \"g2\" differs from \"g1\""]),
    ("same." + D, "A", ["already provides an identical record"]),
    ("post." + D, "MX", ["with priority 5"]),
    ("alias." + D, "A", ["is an alias for web.skydns.local"]),
    ("away." + D, "A", ["is an alias for www.elsewhere.test"]),
    ("away." + D, "SRV", ["away/away"]),
    ("stays." + D, "A", ["is the default (--ttl)"]),
    ("note." + D, "TXT", ["note/note"]),
    ("note." + D, "A", ["endpoint value"]),
    ("none." + D, "A", ["does not exist"]),
    (D, "SOA", ["is the domain"]),
    (D, "NS", []),
    ("web.service.consul", "A", ["This Consul name selects"]),
    ("web.service.consul", "SRV", ["This Consul name selects"]),
    ("1.0.0.10.in-addr.arpa", "PTR", ["by its address"]),
    ("localhost", "A", ["resolves to the loopback address"]),
    ("1.0.0.127.in-addr.arpa", "PTR", []),
    ("www.example.test", "A", ["has A records at www.example.test"]),
    ("also.example.test", "A", ["has CNAME records", "is an alias for www.example.test"]),
    ("made.up.example.test", "TXT", ["from the wildcard *.up.example.test"]),
    ("example.test", "MX", ["has MX records"]),
    ("x.child.example.test", "A", ["to other name servers"]),
    ("x.old.example.test", "A", ["has a DNAME"]),
    ("none.example.test", "A", ["does not exist"]),
    ("www.elsewhere.test", "A", []),
    ("fresh.elsewhere.test", "A", ["was forwarded to", "outside this server's domains and zones"]),
    ("missing.elsewhere.test", "A", []),
    ("short", "A", ["too few labels"]),
    ("x.onion", "A", ["is never forwarded"]),
]


class Upstream(socketserver.BaseRequestHandler):
    """Answers names below elsewhere.test."""

    def handle(self):
        data, socket = self.request
        query = dns.message.from_wire(data)
        reply = dns.message.make_response(query, recursion_available=True)
        name = query.question[0].name
        if str(name).lower().startswith("missing"):
            reply.set_rcode(dns.rcode.NXDOMAIN)
            reply.authority.append(dns.rrset.from_text("elsewhere.test.", 60, "IN", "SOA", "ns. mail. 1 2 3 4 60"))
        elif query.question[0].rdtype == dns.rdatatype.A:
            reply.answer.append(dns.rrset.from_text(name, 300, "IN", "A", "192.0.2.1", "192.0.2.2"))
        socket.sendto(reply.to_wire(), self.client_address)


def call(method, path, value=None, form=None):
    body = json.dumps(value).encode() if form is None else urllib.parse.urlencode(form).encode()
    kind = "application/json" if form is None else "application/x-www-form-urlencoded"
    request = urllib.request.Request(
        "http://" + HTTP + path, None if value is None and form is None else body, {"Content-Type": kind}, method=method)
    return json.load(urllib.request.urlopen(request, timeout=10))


def records(lines):
    """Records without their order, each with its data as a value; their TTLs apart."""
    found = {}
    for name, ttl, kind, text in lines:
        data = dns.rdata.from_text(dns.rdataclass.IN, dns.rdatatype.from_text(kind), text)
        found[name.lower(), kind, data.to_text().lower()] = int(ttl)
    return found


def dig(name, kind):
    host, port = DNS.rsplit(":", 1)
    text = subprocess.run(["dig", "@" + host, "-p", port, "+tcp", "+time=5", "+tries=1", "+nocookie", name, kind],
                          capture_output=True, text=True, timeout=20, check=True).stdout
    shown = {"rcode": re.search(r"status: (\w+)", text)[1], "flags": re.search(r"flags: ([^;]*)", text)[1].split(),
             "answer": [], "authority": [], "additional": []}
    section = None
    for line in text.splitlines():
        if line.startswith(";;"):
            title = re.match(r";; (\w+) SECTION", line)
            section = title and title[1].lower()
        elif section in shown and line and not line.startswith(";"):
            owner, ttl, _, kind, data = line.split(None, 4)
            shown[section].append((owner, ttl, kind, data))
    return shown


def compare(name, kind, words):
    told = call("GET", "/api/v1/lookup?" + urllib.parse.urlencode({"name": name, "type": kind}))
    shown = dig(name, kind)
    assert told["rcode"] == shown["rcode"], (told["rcode"], shown["rcode"])
    assert told["authoritative"] == ("aa" in shown["flags"]), (told, shown["flags"])
    assert told["truncated"] == ("tc" in shown["flags"]), (told, shown["flags"])
    for section, member in [("answer", "answers"), ("authority", "authority"), ("additional", "additional")]:
        ours = records([(r["name"], r["ttl"], r["type"], r["data"]) for r in told[member]])
        theirs = records(shown[section])
        assert ours.keys() == theirs.keys(), (section, ours, theirs)
        assert all(abs(ours[record] - theirs[record]) <= 3 for record in ours), (section, ours, theirs)
    texts = " ".join(reason["text"] for reason in told["why"])
    assert texts, "no reasons"
    for word in words:
        assert word in texts, "%r is not in the reasons: %s" % (word, texts)


def refusals():
    for query, word in [("", "name"), ("name=", "name"), ("name=a..b", "name"), ("name=a&type=NONE", "type"),
                        ("name=a&name=b", "more than once"), ("name=a&what=b", "what"), ("name=%zz", "percent")]:
        try:
            call("GET", "/api/v1/lookup?" + query)
            raise AssertionError("%r is not refused" % query)
        except urllib.error.HTTPError as error:
            refusal = json.load(error)
            assert error.code == 400 and word in refusal["detail"], (query, error.code, refusal)


def cached():
    """A forwarded name is asked for once; then the cache has it."""
    told = [call("GET", "/api/v1/lookup?name=once.elsewhere.test") for _ in range(2)]
    assert [answer["source"] for answer in told] == ["forward", "cache"], told
    assert UPSTREAM in " ".join(reason["text"] for reason in told[0]["why"]), told[0]


def gone():
    """Who looks for an instance that has gone hears so."""
    call("POST", "/api/v1/instances", instance("brief", "10.0.3.1"))
    urllib.request.urlopen(urllib.request.Request("http://" + HTTP + "/api/v1/instances/brief", method="DELETE"), timeout=10)
    told = call("GET", "/api/v1/lookup?name=brief." + D)
    assert told["rcode"] == "NXDOMAIN" and any(
        reason["what"] == "left_out" and reason["id"] == "brief" and "deregistered" in reason["text"]
        for reason in told["why"]), told


def main():
    host, port = UPSTREAM.rsplit(":", 1)
    server = socketserver.ThreadingUDPServer((host, int(port)), Upstream)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    for value in INSTANCES:
        call("POST", "/api/v1/instances", {"ttl": 600, **value})
    for key, value in KEYS.items():
        call("PUT", "/v2/keys/skydns/local/skydns/" + key, form={"value": json.dumps(value)})
    failed = 0
    checks = [("%s %s" % (name, kind), lambda a=(name, kind, words): compare(*a)) for name, kind, words in QUESTIONS]
    checks += [("refusals", refusals), ("cached", cached), ("gone", gone)]
    start = time.monotonic()
    for title, check in checks:
        try:
            check()
            print("ok  ", title)
        except (AssertionError, OSError, KeyError, ValueError, subprocess.SubprocessError) as error:
            failed += 1
            print("FAIL lookup %s: %s: %s" % (title, type(error).__name__, error))
    print("%d passed, %d failed" % (len(checks) - failed, failed))
    print("in %.1f s" % (time.monotonic() - start), file=sys.stderr)
    server.shutdown()
    return failed > 0


if __name__ == "__main__":
    sys.exit(main())
