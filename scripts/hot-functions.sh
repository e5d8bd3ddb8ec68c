#!/usr/bin/env bash
# hot-functions.sh: finds out which functions of $REGDNS (default: a fresh release build) serve frequent requests, and
# writes them to scripts/hot-functions.txt, by which release builds are linked. Run it when these paths change much.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
scripts/install-packages.sh binutils gcc libc6-dev libssl-dev python3 valgrind
if [ -z "${REGDNS:-}" ]; then
    scripts/install-build.sh
    CONFIGURATION=release scripts/build.sh --product regdns
    REGDNS=$PWD/.build/release/regdns
fi
work=$(mktemp -d)
# shellcheck source=scripts/server.sh
source scripts/server.sh
trap 'stop_all_servers; rm -rf "$work"' EXIT

# valgrind cannot read what the compiler writes for debuggers.
strip --strip-debug -o "$work/regdns" "$REGDNS"
cat >"$work/counted" <<END
#!/bin/sh
exec valgrind --tool=callgrind --instr-atstart=no --demangle=no --callgrind-out-file=$work/counts $work/regdns "\$@"
END
chmod +x "$work/counted"
REGDNS=$work/counted
gcc -O2 -o "$work/httpload" Benchmarks/load/httpload.c -lssl -lcrypto
start_server hot --dns 127.0.0.1:0 --http 127.0.0.1:0 --etcd 127.0.0.1:0 --forward off
python3 - "$server_http" >"$work/heartbeats" <<'END'
import http.client, json, sys
connection = http.client.HTTPConnection(sys.argv[1])
for number in range(500):
    connection.request("POST", "/api/v1/instances", json.dumps({
        "service_name": f"s{number // 10}", "ttl": 600,
        "endpoint": {"type": "tcp", "value": f"10.0.{number // 250}.{number % 250}:80"}}),
        {"Content-Type": "application/json"})
    print(f"PUT /api/v1/instances/{json.load(connection.getresponse())['id']}/heartbeat 200")
END
beat() { "$work/httpload" -p "${server_http##*:}" -q "$work/heartbeats" -c 1 -d 1 -l 60 >"$work/load"; }
beat # the first ones make what all others use
callgrind_control --instr=on "$server_pid" >"$work/control" 2>&1
beat
callgrind_control --instr=off "$server_pid" >>"$work/control" 2>&1
callgrind_control --dump "$server_pid" >>"$work/control" 2>&1
# The renewals of the other APIs, and calls over HTTP/2.
callgrind_control --instr=on "$server_pid" >>"$work/control" 2>&1
PYTHONPATH=Tests/Conformance:Benchmarks python3 -B - "$server_http" "$server_etcd" <<'END'
import http.client, sys
import fleet
from harness import etcd, h2
for address, kind, register, renew in [
    (sys.argv[1], "json", fleet.spring_consul_registration, fleet.spring_consul_report),
    (sys.argv[1], "json", fleet.spring_eureka_registration, fleet.spring_eureka_renewal),
    (sys.argv[2], "x-www-form-urlencoded", fleet.registrator_registration, fleet.etcd_refresh),
]:
    connection = http.client.HTTPConnection(address)
    for request in [register(0)] + [renew(0)] * 300:
        connection.request(*request, {"Content-Type": "application/" + kind})
        response = connection.getresponse()
        assert response.status < 300, request
        response.read()
connection = h2.Connection(int(sys.argv[2].rpartition(":")[2]))
for number in range(300):
    connection.unary(etcd.PUT, etcd.put(number, "v3"))
END
callgrind_control --instr=off "$server_pid" >>"$work/control" 2>&1
callgrind_control --dump "$server_pid" >>"$work/control" 2>&1
# Registrations on new connections, each followed by an uncached and a cached read.
callgrind_control --instr=on "$server_pid" >>"$work/control" 2>&1
python3 - "$server_http" <<'END'
import http.client, json, sys
def send(method, path, body=None):
    connection = http.client.HTTPConnection(sys.argv[1])
    headers = {"Accept": "application/json", "Content-Type": "application/json", "Connection": "close"}
    connection.request(method, path, body and json.dumps(body), headers)
    assert connection.getresponse().status < 300, path
for number in range(300):
    name, id, address = f"d{number // 20}", f"i{number}", f"10.1.0.{number % 20}"
    service = {"ID": id, "Service": "c" + name, "Tags": ["v1"], "Port": 80}
    send("PUT", "/v1/catalog/register", {"Node": "n" + address, "Address": address, "Service": service})
    tags = ["traefik.enable=true", "v1"]
    send("PUT", "/v1/agent/service/register", {"ID": "_task-" * 12 + id, "Name": "a" + name, "Address": address, "Tags": tags})
    send("POST", "/api/v1/instances", {"service_name": name, "endpoint": {"type": "tcp", "value": address + ":80"}})
    instance = {"instanceId": id, "app": "e" + name, "hostName": "h", "ipAddr": address, "status": "UP"}
    send("POST", "/eureka/apps/e" + name, {"instance": {**instance, "dataCenterInfo": {"name": "MyOwn"}}})
    for path in [f"/v1/health/service/c{name}?passing", "/api/v1/services/" + name, "/eureka/apps/e" + name] * 2:
        send("GET", path)
END
callgrind_control --instr=off "$server_pid" >>"$work/control" 2>&1
callgrind_control --dump "$server_pid" >>"$work/control" 2>&1
python3 - "$work"/counts.* >"$work/functions" <<'END'
import collections, re, sys
print("# Functions that answer heartbeats, and then those of other renewals, writes and reads: scripts/hot-functions.sh writes this file.")
listed = set()
def name(text):
    """Names are written out once, and then their numbers stand for them."""
    number, written = re.fullmatch(r"(\(\d+\)) ?(.*)", text).groups()
    return names.setdefault((kind, number), written)
for path in sys.argv[1:]:
    own = called = ""
    names, calls = {}, collections.Counter()
    for line in open(path, errors="replace"):
        key, _, text = line.rstrip("\n").partition("=")
        if key in ("ob", "cob"):
            kind = "object"
            if key == "ob":
                own = name(text)
            else:
                called = name(text)
        elif key in ("fn", "cfn"):
            kind = "function"
            function = name(text)
        elif key == "calls":
            if (called or own).endswith("/regdns"):
                calls[function.split("'")[0]] += int(text.split()[0])
            called = ""
    # Count what the requests need, but not what the server does beside them.
    for function, count in calls.most_common():
        if count >= 250 and function not in listed:
            listed.add(function)
            print(function)
END
mv "$work/functions" scripts/hot-functions.txt
stop_server
echo "$(($(wc -l <scripts/hot-functions.txt) - 1)) functions"
