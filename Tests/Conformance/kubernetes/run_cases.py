#!/usr/bin/env python3
"""What regdns registers of a cluster of Kubernetes, and what it does when its API server has trouble.

  run_cases.py --regdns BINARY [--endpoints N]

The API server is a small strict one in this process, which begins with the recorded answers of a real one. The last line
is `N passed, N failed`.
"""
import argparse
import base64
import json
import os
import shutil
import ssl
import subprocess
import sys
import tempfile
import time
import urllib.error

import dns.message
import dns.query
import dns.rcode
from api_server import ApiServer, here, recorded

sys.path[1:1] = [os.path.join(here, "..", "docker"), os.path.join(here, "..", "..", "Released")]
import tls  # noqa: E402
from following import Server, until  # noqa: E402

parser = argparse.ArgumentParser()
parser.add_argument("--regdns", required=True)
parser.add_argument("--endpoints", type=int, default=10_000)
options = parser.parse_args()
work = tempfile.mkdtemp(prefix="regdns-kubernetes-")
passed = failed = 0
with open(f"{here}/expected.json", encoding="utf-8") as file:
    expected = json.load(file)


def check(what, is_so, evidence=""):
    global passed, failed
    print(("ok   " if is_so else "FAIL ") + what + ("" if is_so else f": {evidence}"), flush=True)
    passed, failed = passed + bool(is_so), failed + (not is_so)


def write(name, text):
    with open(f"{work}/{name}.new", "w", encoding="utf-8") as new:
        new.write(text)
    os.rename(f"{work}/{name}.new", f"{work}/{name}")
    return f"{work}/{name}"


def serve(place, *flags, token="admin"):
    given = ["--catalog-kubernetes-token-file", write("token", token)] if token else []
    return Server(options.regdns, work, "off", "--catalog-kubernetes", place, *given, *flags)


def end(server, *apis):
    for api in apis:
        check("the server was asked as it should be", not api.violations, api.violations)
    check("the server stops", server.stop() == 0)
    for api in apis:
        api.stop()


def line(one):
    """An instance as the expectations have it."""
    endpoint = one.get("endpoint") or {"type": one["type"], "value": one["value"]}
    service = one.get("service_name") or one["service"]
    return f"{one['id']} {service} {endpoint['value']} {endpoint['type']} {','.join(one.get('tags') or [])}"


def instances(server):
    return sorted(map(line, server.instances()))


def ids(server):
    return sorted(one["id"] for one in server.instances())


def is_unread(server):
    """Whether the server refuses to list instances, as it does until it has read Kubernetes once."""
    try:
        server.instances()
    except urllib.error.HTTPError as error:
        return error.code == 503
    return False


def service(name, *hosts, namespace="default", port=80):
    return {
        "metadata": {"name": name, "namespace": namespace},
        "subsets": [{"addresses": [{"ip": host} for host in hosts], "ports": [{"port": port, "protocol": "TCP"}]}]}


def play_recorded():
    """The lists and the watch of a real server, line by line."""
    api = ApiServer().start()
    server = serve(api.url)
    wanted = {line(one) for one in expected["after list-endpoints"]}
    check("what the recorded lists say is there when the server is ready", instances(server) == sorted(wanted),
          instances(server))
    for name, address in [("cart.shop", "172.17.0.21"), ("outside.default", "10.5.5.5"), ("outside", "10.5.5.5")]:
        got = server.address(f"{name}.skydns.local")
        check(f"{name} has its name in the DNS", got == address, got)
    check("and none in another namespace", server.address("cart.default.skydns.local") == "")
    for told, then in zip(recorded("watch-endpoints")["lines"], expected["after each line of watch-endpoints"]):
        event, item = told["line"]["type"], told["line"]["object"]
        if event == "BOOKMARK":
            api.end_watches()
        elif event == "DELETED":
            api.drop("endpoints", item["metadata"]["namespace"], item["metadata"]["name"])
        else:
            api.put("endpoints", item)
        wanted |= {line(one) for one in then.get("added", [])}
        wanted = {one for one in wanted if one.split(" ")[0] not in then.get("removed", [])}
        got = until(lambda: instances(server), sorted(wanted))
        check(f"after {then['line']}", got == sorted(wanted), got)
    until(lambda: api.count("watch=1"), 6)
    check("nothing is listed a second time", api.count("/endpoints?limit") == 1, api.requests)
    source = server_source(server)
    check("the state is told", (source["state"], source["things"]) == ("connected", 2), source)
    end(server, api)


def play_slices():
    for versions, version in [(["v1", "v1beta1"], "v1"), (["v1beta1"], "v1beta1")]:
        api = ApiServer(versions).start()
        server = serve(api.url)
        check(f"EndpointSlices {version} are read where there are some", len(ids(server)) == 6, ids(server))
        is_right = api.count(f"/{version}/endpointslices") and not api.count("/api/v1/endpoints")
        check("and no Endpoints", is_right, api.requests)
        api.drop("endpointslices", "default", "helloworld-a1")
        got = until(lambda: len(ids(server)), 4)
        check("a slice that goes takes its own endpoints with it", got == 4, ids(server))
        end(server, api)


def play_amalgam8():
    """By the variables of Amalgam8's registry."""
    api = ApiServer(["v1"]).start()
    variables = {"A8_K8S_URL": api.url, "A8_K8S_TOKEN": "admin"}
    api.objects["endpointslices"] = {}
    api.put("endpointslices", {
        "metadata": {"name": "w", "namespace": "default", "labels": {"kubernetes.io/service-name": "web"}},
        "addressType": "IPv4", "ports": [{"port": 80, "protocol": "TCP", "name": "http"}],
        "endpoints": [{"addresses": ["10.0.0.1"], "targetRef": {
            "kind": "Pod", "name": "labelled-7d4f-x", "uid": "658c6b4c-932c-4ec8-9070-6cee2788da36"}}]})
    api.put("endpointslices", {
        "metadata": {"name": "x", "namespace": "shop", "labels": {"kubernetes.io/service-name": "web"}},
        "addressType": "IPv4", "ports": [{"port": 81, "protocol": "TCP"}], "endpoints": [{"addresses": ["10.0.0.2"]}]})
    os.environ.update(variables)
    server = Server(options.regdns, work, "off")
    for name in variables:
        del os.environ[name]
    wanted = ["658c6b4c-932c-4ec8-9070-6cee2788da36-80 web 10.0.0.1:80 http 7d4f,kubernetes"]
    check("as with Amalgam8: one namespace, versions by name", instances(server) == wanted, instances(server))
    end(server, api)


def play_pages():
    api = ApiServer()
    for number in range(1_100):
        api.put("endpoints", service(f"s{number}", f"10.1.{number // 250}.{number % 250 + 1}"))
    forgets = iter([True, True])
    # Twice the list is forgotten before its second page is asked for; each answer comes in small pieces.
    api.on_page = lambda: next(forgets, False) and api.forget()
    api.pieces = 777
    api.start()
    server = serve(api.url)
    until(lambda: is_unread(server), False, 30)
    got = until(lambda: len(ids(server)), 1_106, 30)
    check("a list of several pages is there, though it was forgotten in the middle", got == 1_106, got)
    end(server, api)


def play_trouble():
    api = ApiServer().start()
    server = serve(api.url)
    lists = api.count("limit=500")

    api.put("endpoints", service("a", "10.2.0.1"))
    until(lambda: "10.2.0.1-80" in ids(server), True)
    # A watch that is shorter than a second is taken for a fault.
    time.sleep(1)
    api.end_watches("cut")
    api.put("endpoints", service("b", "10.2.0.2"))
    api.drop("endpoints", "default", "a")
    got = until(lambda: [one for one in ids(server) if one.startswith("10.2.")], ["10.2.0.2-80"])
    check("after a cut nothing is missed", got == ["10.2.0.2-80"], got)
    check("and nothing is listed again", api.count("limit=500") == lists, api.requests)

    for round_ in range(4):
        time.sleep(1)
        api.end_watches("cut")
        api.drop("endpoints", "default", "b")
        api.forget()
        api.put("endpoints", service("b", f"10.2.0.{round_ + 3}"))
        wanted = [f"10.2.0.{round_ + 3}-80"]
        got = until(lambda: [one for one in ids(server) if one.startswith("10.2.")], wanted)
        check("what happened in a past that is gone is found by a new list", got == wanted, got)

    api.busy = (429, 2)
    api.end_watches("cut")
    is_told = until(lambda: "status 429" in server_source(server)["problem"], True)
    check("a busy server is told of", is_told, server_source(server))
    count, api.busy = len(api.requests), (503, 2)
    time.sleep(1)
    check("and left alone as long as it asks for", len(api.requests) <= count + 2, api.requests[count:])
    api.busy = None
    state = until(lambda: server_source(server)["state"], "connected", 20)
    check("then it is followed again", state == "connected", server_source(server))

    known = ids(server)
    api.stop()
    until(lambda: server_source(server)["state"], "lost")
    check("what a server that goes has told stays", ids(server) == known, ids(server))
    api.drop("endpoints", "default", "b")
    api.delay = 0.3
    api.start()
    got = until(lambda: [one for one in ids(server) if one.startswith("10.2.")], [], 40)
    check("when it is back, slowly, what ended meanwhile goes", got == [], got)
    end(server, api)


def play_one_failed_watch():
    api = ApiServer().start()
    server = serve(api.url)
    until(lambda: len(api.watches), 3)
    with api.lock:
        api.busy = (503, 0)
        watch = next(one for one in api.watches if one.kind == "endpoints")
        api.watches.remove(watch)
    watch.queue.put("cut")
    state = until(lambda: server_source(server)["state"], "lost")
    check("one failed watch is reported while the others are open", state == "lost", state)
    api.busy = None
    api.put("endpoints", service("a", "10.2.0.1"))
    check("and it is resumed", until(lambda: "10.2.0.1-80" in ids(server), True), ids(server))
    end(server, api)


def server_source(server):
    found = next(one for one in server.get("/api/v1/sources")["sources"] if one["source"] == "kubernetes")
    return {"problem": "", **found}


def play_rights():
    api = ApiServer(["v1"])
    api.tokens = {"admin": {"endpoints", "endpointslices", "services", "pods"}, "old": {"endpoints"}, "none": set()}
    api.start()
    server = serve(api.url, token="old")
    got = instances(server)
    check("a role for Endpoints alone is enough", len(got) == 6 and got[0].endswith("v2,kubernetes"), got)
    complaints = server_source(server)["complaints"]
    check("and what it lacks is told", len(complaints) == 2 and "cannot list resource \"pods\"" in complaints[0],
          complaints)

    # Kubernetes replaces tokens while they are in use.
    write("token", "next")
    del api.tokens["old"]
    api.end_watches("cut")
    problem = until(lambda: "status 401" in server_source(server)["problem"], True)
    check("an old token is told of", problem, server_source(server))
    api.tokens["next"] = api.tokens["admin"]
    state = until(lambda: server_source(server)["state"], "connected", 20)
    check("a new one is used without a restart", state == "connected", server_source(server))
    write("token", "none")
    api.end_watches("cut")
    problem = until(lambda: "bind a role" in server_source(server)["problem"], True)
    check("without a role it is said which one", problem, server_source(server))
    check("and nothing goes", len(ids(server)) == 6, ids(server))
    end(server, api)

    api = ApiServer()
    api.tokens = {"admin": {f"shop/{kind}" for kind in ("endpoints", "services", "pods")}}
    api.start()
    server = serve(api.url, "--catalog-kubernetes-namespace", "shop")
    check("one namespace is followed with the rights for it", len(ids(server)) == 1, server_source(server))
    end(server, api)


def query(server, name):
    """The response code and the TTLs of the answer."""
    host, port = server.fields["dns"].rsplit(":", 1)
    response = dns.query.udp(dns.message.make_query(f"{name}.skydns.local", "A"), host, port=int(port), timeout=10)
    return dns.rcode.to_text(response.rcode()), [records.ttl for records in response.answer]


def play_unread():
    """A cluster of two nodes, of which the first is never allowed to read."""
    api = ApiServer().start()
    gossip = ["--gossip", "127.0.0.1:0", "--gossip-profile", "fast"]
    denied = serve(api.url, *gossip, token=None)
    denied.put("/v1/agent/service/register", {"Name": "db", "Address": "10.0.0.1", "Port": 80})
    check("missing names are SERVFAIL before the first list", query(denied, "cart.shop")[0] == "SERVFAIL")
    check("existing names resolve", query(denied, "db")[0] == "NOERROR")
    status = subprocess.run([options.regdns, "status", "--server", denied.fields["http"]], capture_output=True,
                            text=True, timeout=20, check=False).stdout
    check("status names the source", "catalog kubernetes" in status and "SERVFAIL" in status, status)

    reader = subprocess.Popen(
        [options.regdns, "serve", "--node", "reader", "--dns", "off", "--http", "127.0.0.1:0", "--etcd", "off",
         "--forward", "off", *gossip, "--join", denied.fields["gossip"], "--catalog-kubernetes", api.url,
         "--catalog-kubernetes-token-file", write("token", "admin")],
        stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=denied.log)
    try:
        got = until(lambda: query(denied, "none.shop")[0], "NXDOMAIN", 30)
        check("they are NXDOMAIN once another node has read the source", got == "NXDOMAIN", got)
        got = until(lambda: query(denied, "cart.shop"), ("NOERROR", [5]))
        check("pods have a TTL of 5 s", got == ("NOERROR", [5]), got)
    finally:
        reader.kill()
        reader.wait()
    denied.process.kill()
    denied.stop()
    api.stop()


def play_unready():
    """Every pod has the tag `kubernetes`; a service of that name has no ready address."""
    api = ApiServer()
    api.put("endpoints", service("kubernetes"))
    api.start()
    server = serve(api.url)
    got = until(lambda: query(server, "cart.kubernetes"), ("NOERROR", [5]))
    check("names below the tag resolve", got == ("NOERROR", [5]), got)
    got = query(server, "kubernetes")
    check("a service without ready pods does not return those of other services", got == ("NOERROR", []), got)
    end(server, api)


def play_tls():
    tls.make(work)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"{work}/server.pem", f"{work}/server.key")
    api = ApiServer(["v1"], context).start()
    server = serve(api.url, "--catalog-kubernetes-ca", f"{work}/ca.pem")
    check("a server over TLS is asked", len(ids(server)) == 6, server_source(server))
    end(server)
    server = serve(api.url)
    problem = server_source(server)["problem"]
    check("one that nobody vouches for is not", "certificate" in problem and is_unread(server), problem)
    end(server)
    with open(f"{work}/ca.pem", "rb") as authority:
        data = base64.b64encode(authority.read()).decode()
    config = {
        "current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "k", "user": "u"}}],
        "clusters": [{"name": "k", "cluster": {"server": api.url, "certificate-authority-data": data}}],
        "users": [{"name": "u", "user": {"token": "admin"}}]}
    server = serve(write("config", json.dumps(config)), token=None)
    check("a kubeconfig is enough", len(ids(server)) == 6, server_source(server))
    end(server, api)


def usage(server):
    """Seconds of the processor, and MiB that the process holds."""
    with open(f"/proc/{server.process.pid}/stat", encoding="utf-8") as stat:
        times = stat.read().rpartition(")")[2].split()[11:13]
    with open(f"/proc/{server.process.pid}/status", encoding="utf-8") as status:
        held = next(int(one.split()[1]) for one in status if one.startswith("VmRSS"))
    return sum(map(int, times)) / os.sysconf("SC_CLK_TCK"), held / 1024


def play_many():
    """10,000 endpoints with their pods, in slices of a hundred."""
    api = ApiServer(["v1"])
    for number in range(options.endpoints // 100):
        endpoints = []
        for place in range(100):
            pod, host = f"web{number}-v1-66b6c48dd5-{place:05}", f"10.{100 + number // 250}.{number % 250}.{place + 1}"
            identity = f"00000000-0000-4000-8000-{number:06}{place:06}"
            endpoints.append({
                "addresses": [host], "conditions": {"ready": True, "serving": True, "terminating": False},
                "nodeName": "node1", "targetRef": {"kind": "Pod", "namespace": "many", "name": pod, "uid": identity}})
            api.objects["pods"]["many", pod] = {"metadata": {
                "name": pod, "namespace": "many", "uid": identity, "resourceVersion": "1",
                "labels": {"app": f"web{number}", "pod-template-hash": "66b6c48dd5"}, "managedFields": [
                    {"manager": "kubelet", "fieldsV1": {f"f:field{one}": {} for one in range(40)}}]}}
        api.put("endpointslices", {
            "metadata": {"name": f"web{number}-x", "namespace": "many", "labels": {
                "kubernetes.io/service-name": f"web{number}"}},
            "addressType": "IPv4", "endpoints": endpoints, "ports": [{"name": "http", "port": 80, "protocol": "TCP"}]})
    api.tokens = {}
    api.start()
    server = serve(api.url)
    before = usage(server)
    api.tokens = {"admin": {"endpoints", "endpointslices", "services", "pods"}}
    total = options.endpoints + 6
    got = until(lambda: server_source(server)["entries"], total, 120)
    after = usage(server)
    check(f"{total} endpoints are there", got == total, server_source(server))
    seconds, held = after[0] - before[0], after[1] - before[1]
    print(f"{total} endpoints: {seconds:.2f} s of the processor, {held:.0f} MiB with the store")
    end(server, api)


try:
    for play in [play_recorded, play_slices, play_amalgam8, play_pages, play_trouble, play_one_failed_watch,
                 play_rights, play_unread, play_unready, play_tls, play_many]:
        print(f"-- {play.__name__}")
        play()
finally:
    if failed:
        with open(f"{work}/regdns.log", encoding="utf-8") as last:
            print("".join(last.readlines()[-20:]))
    shutil.rmtree(work, ignore_errors=True)
print(f"{passed} passed, {failed} failed")
sys.exit(1 if failed else 0)
