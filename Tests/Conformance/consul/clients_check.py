#!/usr/bin/env python3
"""A real client library of Consul, unchanged, against a server that speaks its API.

  clients_check.py HTTP DNS LIBRARY        (each HOST:PORT; LIBRARY: the folder that the module `consul` is in)

After each change the DNS is asked what it says. Ends with `N passed, N failed`.
"""
import http.server
import sys
import threading
import time
import traceback

import dns.message
import dns.query
import dns.rdatatype

sys.path.insert(0, sys.argv[3])
import consul  # noqa: E402 (the library is named on the command line)

CHECKS = []


def check(function):
    CHECKS.append(function)
    return function


def equal(actual, expected, what=""):
    assert actual == expected, "%s: %r, expected %r" % (what or "value", actual, expected)


def addresses(name):
    """What the DNS says of a service: sorted addresses."""
    host, port = sys.argv[2].rsplit(":", 1)
    answer = dns.query.udp(dns.message.make_query(name + ".skydns.local", "A"), host, port=int(port), timeout=5)
    return sorted(item.address for records in answer.answer for item in records
                  if records.rdtype == dns.rdatatype.A)


def until(holds, what, seconds=10):
    end = time.monotonic() + seconds
    while not holds():
        assert time.monotonic() < end, "never: " + what
        time.sleep(0.05)


@check
def services(client):
    """An agent's service with a TTL check is answered while heartbeats come."""
    client.agent.service.register("web", service_id="web1", address="10.3.0.1", port=80, tags=["blue"],
                                  check=consul.Check.ttl("2s"))
    equal(addresses("web"), [])
    assert client.agent.check.ttl_pass("service:web1")
    equal(addresses("web"), ["10.3.0.1"])
    _, found = client.health.service("web", passing=True, tag="blue")
    equal([(item["Service"]["ID"], item["Service"]["Port"]) for item in found], [("web1", 80)])
    _, found = client.catalog.service("web")
    equal([item["ServiceAddress"] for item in found], ["10.3.0.1"])
    equal(client.catalog.services()[1]["web"], ["blue"])
    until(lambda: addresses("web") == [], "the check runs out")
    equal(client.agent.checks()["service:web1"]["Status"], "critical")
    assert client.agent.service.deregister("web1")
    equal(client.catalog.service("web")[1], [])


@check
def waiting(client):
    """A blocked question is answered by the change it waits for."""
    index, found = client.catalog.service("late")
    equal(found, [])
    heard = []
    thread = threading.Thread(target=lambda: heard.append(client.catalog.service("late", index=index, wait="10s")))
    start = time.monotonic()
    thread.start()
    other = consul.Consul(host=client.http.host, port=client.http.port)
    other.agent.service.register("unrelated", address="10.3.0.8")
    other.agent.service.register("late", address="10.3.0.9")
    thread.join(15)
    assert time.monotonic() - start < 8, "it did not wake"
    equal([item["ServiceAddress"] for item in heard[0][1]], ["10.3.0.9"])
    for name in ["late", "unrelated"]:
        other.agent.service.deregister(name)


class Health(http.server.BaseHTTPRequestHandler):
    """A service of our own, which is as well as `status` says."""
    status = 200

    def do_GET(self):
        self.send_response(Health.status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


@check
def active(client):
    """A service that the server asks itself."""
    service = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Health)
    threading.Thread(target=service.serve_forever, daemon=True).start()
    port = service.server_address[1]
    client.agent.service.register("asked", address="127.0.0.1", port=port,
                                  check=consul.Check.http("http://127.0.0.1:%d/health" % port, "1s"))
    client.agent.check.register("port", service_id="asked", check=consul.Check.tcp("127.0.0.1", port, "1s"))
    until(lambda: addresses("asked") == ["127.0.0.1"], "it answers, and is in the DNS")
    Health.status = 500
    until(lambda: addresses("asked") == [], "it is unwell, and out of the DNS")
    client.agent.service.deregister("asked")
    service.shutdown()
    Health.status = 200


@check
def maintenance(client):
    client.agent.service.register("kept", address="10.3.0.4")
    client.agent.service.maintenance("kept", "true", "work")
    equal(addresses("kept"), [])
    client.agent.service.maintenance("kept", "false")
    equal(addresses("kept"), ["10.3.0.4"])
    client.agent.service.deregister("kept")


@check
def catalog(client):
    """A node without an agent."""
    client.catalog.register("far", "10.3.1.1", service={"Service": "db", "ID": "db1", "Port": 5432})
    _, node = client.catalog.node("far")
    equal((node["Node"]["Address"], node["Services"]["db1"]["Port"]), ("10.3.1.1", 5432))
    assert "far" in [node["Node"] for node in client.catalog.nodes()[1]]
    equal(addresses("db"), ["10.3.1.1"])
    client.catalog.deregister("far")
    equal(client.catalog.node("far")[1], None)
    equal(addresses("db"), [])


@check
def keys(client):
    assert client.kv.put("a/one", "1", flags=7)
    assert client.kv.put("a/two", "2")
    _, value = client.kv.get("a/one")
    equal((value["Value"], value["Flags"]), (b"1", 7))
    equal([item["Key"] for item in client.kv.get("a/", recurse=True)[1]], ["a/one", "a/two"])
    equal(client.kv.get("a/", keys=True)[1], ["a/one", "a/two"])
    assert not client.kv.put("a/one", "3", cas=1)
    assert client.kv.put("a/one", "3", cas=value["ModifyIndex"])
    assert client.kv.delete("a/", recurse=True)
    equal(client.kv.get("a/one")[1], None)


@check
def locks(client):
    first, second = (client.session.create(name, ttl=10, lock_delay=0) for name in ("first", "second"))
    assert client.kv.put("lock", "1", acquire=first)
    assert not client.kv.put("lock", "2", acquire=second)
    equal(client.kv.get("lock")[1]["Session"], first)
    client.session.renew(first)
    client.session.destroy(first)
    assert client.kv.put("lock", "2", acquire=second)
    client.session.destroy(second)
    client.kv.delete("lock")


@check
def status(client):
    equal(client.status.peers(), [client.status.leader()])
    equal(client.agent.self()["Config"]["Datacenter"], "dc1")
    equal(client.catalog.datacenters(), ["dc1"])


def main():
    host, port = sys.argv[1].rsplit(":", 1)
    failed = 0
    for function in CHECKS:
        try:
            function(consul.Consul(host=host, port=int(port)))
            print("ok  ", function.__name__)
        except Exception:
            failed += 1
            print("FAIL", function.__name__)
            traceback.print_exc(file=sys.stdout)
    print("%d passed, %d failed" % (len(CHECKS) - failed, failed))
    return failed > 0


if __name__ == "__main__":
    sys.exit(main())
