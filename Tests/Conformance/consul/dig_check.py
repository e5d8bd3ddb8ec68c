#!/usr/bin/env python3
"""Every form of question that Consul's DNS knows, asked with dig.

  dig_check.py HTTP DNS        (each HOST:PORT; the server has --consul-domain consul)

Ends with `N passed, N failed`.
"""
import json
import re
import subprocess
import sys
import urllib.request

HTTP, (DNS, PORT) = sys.argv[1], sys.argv[2].rsplit(":", 1)
SOA = "SOA ns.consul. hostmaster.consul. N 3600 600 86400 0"


def service(name, **more):
    return {"Name": name, **more}


SERVICES = [
    service("web", ID="web1", Address="10.9.0.1", Port=8001, Tags=["blue", "v1.2.3"], Weights={"Passing": 10}),
    service("web", ID="web2", Address="10.9.0.2", Port=8002),
    service("web", ID="web3", Address="10.9.0.1", Port=8003),
    service("web", ID="web4", Address="10.9.0.4", Port=8004, Check={"TTL": "1h", "Status": "critical"}),
    service("web", ID="web5", Address="10.9.0.5", Port=8005, Weights={"Passing": 9, "Warning": 2}, Tags=["warned"],
            Check={"TTL": "1h", "Status": "warning"}),
    service("six", Address="2001:db8::9", Port=1),
    service("named", Address="backend.example.net", Port=2),
    service("lone", Port=3),
    service("Mixed", Address="10.9.0.6"),
    service("down", Address="10.9.0.7", Check={"TTL": "1h"}),
    service("with.dots", Address="10.9.0.8"),
] + [service("many", ID="many%d" % number, Address="10.9.2.%d" % number, Port=number) for number in range(1, 11)]
NODES = [
    {"Node": "far.away", "Address": "10.9.1.1", "NodeMeta": {"os": "linux", "rfc1035-note": "a plain text"},
     "Service": {"Service": "db", "Port": 5432}},
    {"Node": "six-node", "Address": "2001:db8::1"},
]
WEB = ["A 10.9.0.1", "A 10.9.0.2", "A 10.9.0.5"]
NXDOMAIN = {"status": "NXDOMAIN", "authority": [SOA]}
NODATA = {"authority": [SOA]}

# The words for dig, and what it shows: answers (in any order), and what is named beside them.
FORMS = [
    ("web.service.consul A", WEB),
    ("web.service.dc1.consul A", WEB),
    ("WEB.Service.DC1.Consul A", WEB),
    ("mixed.service.consul A", ["A 10.9.0.6"]),
    ("MIXED.service.consul A", ["A 10.9.0.6"]),
    ("blue.web.service.consul A", ["A 10.9.0.1"]),
    ("v1.2.3.web.service.consul A", ["A 10.9.0.1"]),
    ("v1.2.3.web.service.dc1.consul A", ["A 10.9.0.1"]),
    ("warned.web.service.consul SRV", ["SRV 1 2 8005 0a090005.addr.dc1.consul."]),
    ("red.web.service.consul A", NXDOMAIN),
    ("_web._tcp.service.consul A", WEB),
    ("_web._blue.service.consul SRV", ["SRV 1 10 8001 0a090001.addr.dc1.consul."],
     {"additional": ["0a090001.addr.dc1.consul. A 10.9.0.1"]}),
    ("_web._blue.service.dc1.consul SRV", ["SRV 1 10 8001 0a090001.addr.dc1.consul."]),
    ("_web._blue.consul SRV", ["SRV 1 10 8001 0a090001.addr.dc1.consul."]),
    ("_mixed._tcp.consul SRV", ["SRV 1 1 0 0a090006.addr.dc1.consul."]),
    ("six.service.consul AAAA", ["AAAA 2001:db8::9"]),
    ("six.service.consul A", NODATA),
    ("six.service.consul SRV", ["SRV 1 1 1 20010db8000000000000000000000009.addr.dc1.consul."],
     {"additional": ["20010db8000000000000000000000009.addr.dc1.consul. AAAA 2001:db8::9"]}),
    ("named.service.consul A", ["CNAME backend.example.net."]),
    ("named.service.consul SRV", ["SRV 1 1 2 backend.example.net."]),
    ("lone.service.consul A", ["A {node}"]),
    ("lone.service.consul SRV", ["SRV 1 1 3 {name}.node.dc1.consul."],
     {"additional": ["{name}.node.dc1.consul. A {node}"]}),
    ("db.service.consul SRV", ["SRV 1 1 5432 far.away.node.dc1.consul."],
     {"additional": ["far.away.node.dc1.consul. A 10.9.1.1"]}),
    ("down.service.consul A", NXDOMAIN),
    ("none.service.consul A", NXDOMAIN),
    ("web.service.dc2.consul A", NXDOMAIN),
    ("web.service.consul TXT", NODATA),
    ("far.away.node.consul A", ["A 10.9.1.1"]),
    ("Far.Away.node.dc1.consul A", ["A 10.9.1.1"]),
    ("far.away.node.consul TXT", ['TXT "os=linux"', 'TXT "a plain text"']),
    ("far.away.node.consul AAAA", NODATA),
    ("six-node.node.consul AAAA", ["AAAA 2001:db8::1"]),
    ("{name}.node.consul A", ["A {node}"]),
    ("none.node.consul A", NXDOMAIN),
    ("0a090001.addr.consul A", ["A 10.9.0.1"]),
    ("0a090001.addr.dc1.consul A", ["A 10.9.0.1"]),
    ("0a090001.addr.consul AAAA", NODATA),
    ("20010db8000000000000000000000009.addr.consul AAAA", ["AAAA 2001:db8::9"]),
    ("0a09.addr.consul A", NXDOMAIN),
    ("consul SOA", [SOA]),
    ("consul AXFR", {"status": "Transfer failed"}),
    ("many.service.consul A +noedns +ignore", {"count": 3, "flags": "tc"}),
    ("many.service.consul SRV +noedns +ignore", {"count": 3, "flags": "tc"}),
    ("many.service.consul A +noedns", {"count": 10}),
    ("many.service.consul A", {"count": 10}),
    ("web.service.consul A +noedns", WEB),
]


def put(path, value=None):
    body = None if value is None else json.dumps(value).encode()
    urllib.request.urlopen(urllib.request.Request("http://" + HTTP + path, body, method="PUT")).read()


def get(path):
    return json.load(urllib.request.urlopen("http://" + HTTP + path))


def dig(words, retries=1):
    """What dig shows: the status, the flags, and the records of each section without their TTLs, which must be 0."""
    text = subprocess.run(["dig", "@" + DNS, "-p", PORT, "+time=5", "+tries=1", "+nocookie", *words],
                          capture_output=True, text=True).stdout
    status = re.search(r"status: (\w+)", text)
    shown = {"status": status[1] if status else text.strip().split("; ")[-1].rstrip("."), "flags": (re.search(r"flags: ([^;]*)", text) or [0, ""])[1].split(),
             "answer": [], "authority": [], "additional": []}
    # The source port that dig picks can be the server's own, and dig then receives its query instead of a response.
    if retries and "query response not set" in text:
        return dig(words, retries - 1)
    section = None
    for line in text.splitlines():
        if line.startswith(";;"):
            name = re.match(r";; (\w+) SECTION", line)
            section = name and name[1].lower()
        elif section in shown and line and not line.startswith(";"):
            owner, ttl, _, record = line.split(None, 3)
            assert ttl == "0", "not to be cached: " + line
            record = re.sub(r"\s+", " ", record)
            if record.startswith("SOA"):
                record = re.sub(r"(\S+ \S+ \S+) \d+", r"\1 N", record, count=1)
            shown[section].append(record if section != "additional" else owner + " " + record)
    return shown


def check(words, expected, more):
    shown = dig(words)
    if isinstance(expected, list):
        more = {"answer": expected, **more}
    else:
        more = expected
    assert shown["status"] == more.get("status", "NOERROR"), shown
    if "status" not in more:
        assert "aa" in shown["flags"], shown
    assert more.get("flags", "aa") in shown["flags"] or "status" in more, shown
    assert ("tc" in shown["flags"]) == (more.get("flags") == "tc"), shown
    assert len(shown["answer"]) == more.get("count", len(more.get("answer", []))), shown
    for section in ["answer", "authority", "additional"]:
        if section in more:
            assert sorted(shown[section]) == sorted(more[section]), shown


def main():
    for value in SERVICES:
        put("/v1/agent/service/register", value)
    for value in NODES:
        put("/v1/catalog/register", value)
    own = get("/v1/agent/self")["Member"]

    def filled(value):
        if isinstance(value, str):
            return value.replace("{name}", own["Name"].lower()).replace("{node}", own["Addr"])
        if isinstance(value, dict):
            return {key: filled(part) for key, part in value.items()}
        return [filled(part) for part in value] if isinstance(value, (list, tuple)) else value

    failed = 0
    for words, expected, *more in map(filled, FORMS):
        try:
            check(words.split(), expected, more[0] if more else {})
            print("ok  ", words)
        except AssertionError as error:
            failed += 1
            print("FAIL dig %s: %s; expected %s" % (words, error, [expected, *more]))
    # Who takes the first address gets another one in time.
    if len({tuple(dig(["many.service.consul", "A", "+noedns", "+ignore"])["answer"]) for _ in range(40)}) == 1:
        failed += 1
        print("FAIL the answers always come in one order")
    for value in SERVICES:
        put("/v1/agent/service/deregister/" + value.get("ID", value["Name"]))
    for value in NODES:
        put("/v1/catalog/deregister", {"Node": value["Node"]})
    print("%d passed, %d failed" % (len(FORMS) + 1 - failed, failed))
    return failed > 0


if __name__ == "__main__":
    sys.exit(main())
