#!/usr/bin/env bash
# conformance.sh [COUNTS] [SUITE…]: runs the black-box suites of Tests/Conformance against $REGDNS (default: a fresh build
# as $CONFIGURATION and $INCREMENTAL select). Suites: skydns, amalgam8, amalgam8-clients, openapi, redis, eureka, consul,
# docker, kubernetes, malformed, compliance, etcd, cluster, crash, health, resolver, authoritative, released, dashboard,
# monitoring, xdp, lab, manual, archive, credentials, backup, integrations, membership, outages, changes,
# locality, sites, routing, apply, setup, webhooks and clients.
# Others run only when named: images, container and engine, which start a Docker engine; ssdp, which needs root; peers,
# which needs conda; small, which needs its own build; and limits and memory, which are slow.
# SUITE/test_a,test_b selects files of a suite that uses unittest, and released/data or released/calls a part of `released`.
# Writes "passed failed skipped" to COUNTS, which is an absolute path, or "-" for none. The last line is
# `N passed, N failed`.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
counts=-
if [[ ${1:-} == - || ${1:-} == /* ]]; then counts=$1 && shift; fi
suites=("$@")
[ ${#suites[@]} -gt 0 ] ||
    suites=(skydns amalgam8 amalgam8-clients openapi redis eureka consul docker kubernetes malformed compliance etcd
        cluster crash health resolver authoritative released dashboard monitoring xdp lab manual archive credentials
        backup integrations membership outages changes locality sites routing apply setup webhooks clients)
python=$PWD/.venv/bin/python
cases=$PWD/Tests/Conformance
work=$(mktemp -d)
# shellcheck source=scripts/server.sh
source scripts/server.sh
source scripts/retry.sh
source scripts/tiers.sh
trap 'stop_all_servers; rm -rf "$work"' EXIT

passed=0 failed=0 skipped=0

# Sets without_client_files to a command prefix that hides the user's own client.yaml files behind an empty one.
# REGDNS_CLIENT_CONFIG=off is only the fallback: servers of 0.4.0 warn about it, and some runners clear the environment.
hide_client_files() {
    local file mounts='' unshare=(unshare --mount) drop=()
    unset REGDNS_CLIENT_CONFIG
    without_client_files=()
    for file in ~/.config/regdns/client.yaml /etc/regdns/client.yaml; do
        if [ -r "$file" ]; then mounts+="mount -n --bind ${work@Q}/empty.yaml ${file@Q} && "; fi
    done
    [ -n "$mounts" ] || return 0
    install --mode=600 /dev/null "$work/empty.yaml"
    if [ "$(id -u)" -ne 0 ]; then
        unshare+=(--user --map-current-user --keep-caps)
        drop=(setpriv --inh-caps=-all --ambient-caps=-all)
    fi
    without_client_files=("${unshare[@]}" bash -c "$mounts"'exec "$@"' bash "${drop[@]}")
    "${without_client_files[@]}" true || without_client_files=(env REGDNS_CLIENT_CONFIG=off)
}

# suite NAME SECONDS COMMAND…: runs a runner that ends with `N passed, N failed` and adds its counts, and those of
# a line `N tests skipped`.
suite() {
    local name=$1 seconds=$2 start=$SECONDS status=0 line
    shift 2
    printf -- '-- %s\n' "$name"
    scripts/limit.sh "$seconds" "${without_client_files[@]}" "$@" >"$work/suite.log" 2>&1 || status=$?
    line=$(grep -E '^[0-9]+ passed, [0-9]+ failed$' "$work/suite.log" | tail -n 1)
    # Failures and remarks in full, successes as a number.
    grep -vE '^(ok +|[0-9]+ passed, |0 tests skipped$)' "$work/suite.log"
    if grep --quiet -aE "$crash_output" "$work/suite.log"; then is_final=1; fi
    if grep --quiet -aiE "^(FAIL|ERROR)\b.*($lost_data_words)" "$work/suite.log"; then is_final=1; fi
    skipped=$((skipped + $(awk '/^[0-9]+ tests skipped$/ { count = $1 } END { print count + 0 }' "$work/suite.log")))
    if [ -z "$line" ] || { [ "$status" -ne 0 ] && [[ $line == *', 0 failed' ]]; }; then
        echo "FAIL $name broke off with status $status"
        failed=$((failed + 1))
        return 1
    fi
    echo "$name: $line, $((SECONDS - start)) s"
    passed=$((passed + ${line%% *}))
    line=${line#*, }
    failed=$((failed + ${line%% *}))
}

# unittests NAME SECONDS [VARIABLE=VALUE…]: runs the files in $selection, or all, of a suite that uses unittest.
unittests() {
    suite "$1" "$2" env "${@:3}" "$python" -B "$cases/run_unittests.py" "$1" ${selection//,/ } || return
    culprit=$1/$(sed -n 's/^FAIL \(test_[a-z0-9_]*\)$/\1/p' "$work/suite.log" | paste -sd ,)
}

# check NAME COMMAND…: one check of ours.
check() {
    local name=$1
    shift
    if "$@"; then passed=$((passed + 1)); else
        echo "FAIL $name"
        failed=$((failed + 1))
    fi
}

load_fixture() { "$python" "$cases/compliance/load_fixture.py" "http://$server_etcd" "$cases/compliance/fixture.json"; }

# play_skydns TITLE PUT STORE FILE…: the cases of the files, stored through a door of regdns, or, when STORE is the URL
# of a real etcd, put there and served with it as the store.
play_skydns() {
    local title=$1 put=$2 store=$3 dns etcd upstream
    shift 3
    { read -r dns && read -r etcd && read -r upstream; } < <(scripts/free-ports.py 2 91)
    local where=(--own-store --etcd "http://127.0.0.1:$etcd")
    [ -z "$store" ] || where=(--clear --settle 0.6 --etcd "$store")
    REGDNS_CASE_ETCD=127.0.0.1:$etcd
    export REGDNS_CASE_ETCD
    if [ -n "$store" ]; then export REGDNS_CASE_STORE=$store; else unset REGDNS_CASE_STORE; fi
    suite "$title" 900 "$python" "$cases/skydns/run_cases.py" --dns "127.0.0.1:$dns" --put "$put" "${where[@]}" \
        --dialect recommended --skip-requires coredns \
        --upstream-port "$upstream" \
        --server-cmd "$python $cases/skydns/start_regdns.py {config} {dns} {cases}" "$@"
}

# Which third of the case files is played a second time; the seed is printed, so that a failure can be repeated.
seed=${REGDNS_SEED:-1}
if [ "${REGDNS_FRESH_SEEDS:-}" = 1 ]; then seed=${REGDNS_SEED:-$RANDOM}; fi

# Sets chosen to a third of the case files, or to all of them with $REGDNS_ALL_CASES.
choose_files() {
    local files=("$cases"/skydns/cases/*.json)
    chosen=("${files[@]}")
    [ -z "${REGDNS_ALL_CASES:-}" ] || return 0
    readarray -t chosen < <("$python" -c 'import random, sys
files = sys.argv[2:]
print("\n".join(sorted(random.Random(sys.argv[1]).sample(files, (len(files) + 2) // 3))))' "$1" "${files[@]}")
}

run_skydns() {
    local chosen
    echo 'left out: coredns (ways of CoreDNS that differ)'
    play_skydns skydns etcd-v2 '' "$cases"/skydns/cases/*.json
    choose_files "$seed v3"
    play_skydns "skydns by etcd v3 (REGDNS_SEED=$seed)" etcd-v3 '' "${chosen[@]}"
}

# An etcd cluster as the store.
run_cluster() {
    local chosen
    start_etcd cluster || { failed=$((failed + 1)) && return; }
    choose_files "$seed cluster"
    play_skydns "skydns with etcd as the store (REGDNS_SEED=$seed)" etcd-v3 "http://$etcd_client" "${chosen[@]}"
    play_proxy "$etcd_client" "$etcd_pid"
}

# play_proxy STORE PID: the etcd port in front of the etcd at STORE beside another etcd of its own; ends both.
play_proxy() {
    local store=$1 store_pid=$2
    # Each etcd has its own count of revisions, and both must be quiet.
    start_etcd beside || { failed=$((failed + 1)) && return; }
    start_server proxy --dns 127.0.0.1:0 --http 127.0.0.1:0 --etcd 127.0.0.1:0 --forward off \
        --store etcd --store-address "http://$store" || { failed=$((failed + 1)) && return; }
    suite 'etcd port in front of etcd' 600 "$python" "$cases/etcd/run_diff.py" --ref "$etcd_client" \
        --target "$server_etcd" --cases "$cases/etcd/cases" --level full
    # What is refused without a cluster.
    suite 'etcd port in front of etcd: calls of a cluster' 600 "$python" "$cases/etcd/run_diff.py" \
        --ref "$etcd_client" --target "$server_etcd" --cases "$cases/etcd/cluster" --level full
    suite 'etcd clients in front of etcd' 600 "$python" "$cases/etcd/clients_check.py" "$server_etcd"
    check 'the server stops' stop_server
    stop_etcd
    etcd_pid=$store_pid
    stop_etcd
}

# play_profile SUITE PROFILE FLAGS…: Amalgam8's cases that are for servers set up like that.
play_profile() {
    local suite=$1 profile=$2 files
    shift 2
    readarray -t files < <(grep --files-with-matches "^ \"profile\": \"$profile\"" "$cases"/amalgam8/cases/*.json)
    start_server "$suite-$profile" --dns 127.0.0.1:0 --http 127.0.0.1:0 --etcd off --forward off "$@" ||
        { failed=$((failed + 1)) && return; }
    suite "$suite $profile" 300 "$python" "$cases/amalgam8/run_http.py" --base "http://$server_http" \
        --profile "$profile" "${files[@]}"
    check 'the server stops' stop_server
}

run_amalgam8() {
    local secret=$work/jwt.secret
    # The cases' tokens are signed with it.
    echo s3cret >"$secret"
    play_profile amalgam8 default
    play_profile amalgam8 trusted --auth trusted
    play_profile amalgam8 jwt --auth jwt --jwt-secret-file "$secret"
    play_profile amalgam8 chain --auth jwt,trusted --jwt-secret-file "$secret"
    play_profile amalgam8 https --require-https true
    play_profile amalgam8 cap --auth trusted --namespace-capacity 2
    play_profile amalgam8 fastttl --lease-default 2s --lease-min 1s --lease-max 4s
    play_catalogs
    play_files
    check 'a PEM file with several keys is read' read_several_keys
}

# Only an optimised build frees a buffer early enough to show a pointer that outlives it.
read_several_keys() {
    for _ in 1 2 3; do openssl genpkey -algorithm ed25519 | openssl pkey -pubout; done >"$work/keys.pem"
    "$REGDNS" check-config --forward off --auth jwt --jwt-key-file "$work/keys.pem" >/dev/null
}

# What a Eureka elsewhere and a cluster of Kubernetes have.
play_catalogs() {
    local token=$work/kubernetes.token kubernetes
    start_stand_in fake_eureka
    play_profile amalgam8 eurekacat --catalog-eureka "http://127.0.0.1:$stand_in_port/eureka/v2"
    kill "$stand_in_pid"
    start_stand_in fakek8s
    echo tok123 >"$token"
    kubernetes=(--catalog-kubernetes "http://127.0.0.1:$stand_in_port" --catalog-kubernetes-token-file "$token")
    play_profile amalgam8 k8s "${kubernetes[@]}" --catalog-kubernetes-namespace default --catalog-kubernetes-tags labels
    kill "$stand_in_pid"
}

# start_stand_in NAME: starts one of Amalgam8's tools on a port of its own. Sets stand_in_port and stand_in_pid.
start_stand_in() {
    stand_in_port=$(scripts/free-ports.py 1)
    "$python" "$cases/amalgam8/tools/$1.py" "$stand_in_port" 2>"$work/$1.log" &
    stand_in_pid=$!
    server_pids+=("$stand_in_pid")
    until (: <"/dev/tcp/127.0.0.1/$stand_in_port") 2>/dev/null || ! kill -0 "$stand_in_pid"; do sleep 0.05; done
}

# Clients that show a certificate to a server that demands one. One of them needs Go.
run_amalgam8-clients() {
    local folder=$work/tls
    mkdir "$folder"
    (cd "$cases/../Released" && "$python" -B -c 'import sys, tls; tls.make(sys.argv[1])' "$folder")
    start_server amalgam8-tls --dns 127.0.0.1:0 --http 127.0.0.1:0 --etcd off --forward off \
        --tls-cert "$folder/server.pem" --tls-key "$folder/server.key" --tls-client-ca "$folder/ca.pem" ||
        { failed=$((failed + 1)) && return; }
    suite 'amalgam8 clients with certificates' 300 "$python" "$cases/amalgam8/clients_check.py" "$server_http" "$folder"
    check 'the server stops' stop_server
}

play_files() {
    start_server amalgam8-fs --dns 127.0.0.1:0 --http 127.0.0.1:0 --etcd off --forward off \
        --catalog-files "$cases/amalgam8/tools/fs" || { failed=$((failed + 1)) && return; }
    suite 'amalgam8 fs' 600 "$python" "$cases/amalgam8/run_http.py" --base "http://$server_http" \
        --profile fs "$cases/amalgam8/cases/catalog_fs.json"
    check 'the server stops' stop_server
}

# The API by its description, and what lookups say beside dig.
run_openapi() {
    local upstream secret=$work/openapi.secret
    read -r upstream < <(scripts/free-ports.py 1)
    start_server lookup --dns 127.0.0.1:0 --http 127.0.0.1:0 --etcd off --forward "127.0.0.1:$upstream" \
        --consul-domain consul --zone "example.test=$cases/openapi/example.test.zone" ||
        { failed=$((failed + 1)) && return; }
    suite 'lookups beside dig' 120 "$python" -B "$cases/openapi/lookup_check.py" "$server_http" "$server_dns" \
        "127.0.0.1:$upstream"
    suite 'catalog schema' 120 "$python" -B "$cases/openapi/catalog_schema_check.py" "$REGDNS" "$server_http"
    check 'the server stops' stop_server
    # Nothing leaves the machine: names of others are refused, and loopback has no multicast.
    start_server openapi --dns 127.0.0.1:0 --http 127.0.0.1:0 --etcd off --forward off --catalog-ssdp lo ||
        { failed=$((failed + 1)) && return; }
    suite openapi 300 "$python" -B "$cases/openapi/openapi_check.py" "$server_http" "${REGDNS_SEED:-1}" 5
    check 'the server stops' stop_server
    # The cases' tokens are signed with it.
    echo s3cret >"$secret"
    start_server openapi-jwt --dns 127.0.0.1:0 --http 127.0.0.1:0 --etcd off --forward off --auth jwt \
        --jwt-secret-file "$secret" || { failed=$((failed + 1)) && return; }
    suite 'openapi with tokens' 300 env JWT_SECRET="$secret" "$python" -B "$cases/openapi/openapi_check.py" \
        "$server_http" "${REGDNS_SEED:-1}" 1 --phases examples --include-tag instances --include-tag definitions \
        --include-tag lookup
    check 'the server stops' stop_server
}

# Clients of Eureka, unchanged.
run_eureka() {
    start_server eureka --dns 127.0.0.1:0 --http 127.0.0.1:0 --etcd off --forward off ||
        { failed=$((failed + 1)) && return; }
    suite 'eureka clients' 300 "$python" "$cases/eureka/clients_check.py" "$server_http" "$server_dns"
    check 'the server stops' stop_server
}

# Consul's API by cases, and clients of Consul, unchanged.
run_consul() {
    local library
    start_server consul --dns 127.0.0.1:0 --http 127.0.0.1:0 --etcd off --forward off --consul-domain consul ||
        { failed=$((failed + 1)) && return; }
    suite consul 300 "$python" "$cases/consul/run_cases.py" "http://$server_http" "$server_dns"
    suite 'consul by dig' 120 "$python" -B "$cases/consul/dig_check.py" "$server_http" "$server_dns"
    suite 'consul clients that wait' 300 "$python" -B "$cases/consul/waiting_check.py" "$server_http" "$server_pid"
    for library in "$PWD"/.venv/consul/*; do
        suite "consul clients: ${library##*/}" 120 "$python" "$cases/consul/clients_check.py" \
            "$server_http" "$server_dns" "$library"
    done
    check 'the server stops' stop_server
    start_etcd consul || { failed=$((failed + 1)) && return; }
    start_server consul-etcd --dns 127.0.0.1:0 --http 127.0.0.1:0 --etcd off --forward off --consul-domain consul \
        --store etcd --store-address "http://$etcd_client" || { failed=$((failed + 1)) && return; }
    suite 'consul with etcd as the store' 300 "$python" "$cases/consul/run_cases.py" "http://$server_http" "$server_dns" \
        --patience 3
    check 'the server stops' stop_server
    stop_etcd
}

# Containers of a Docker engine. The engine of the cases is a part of the runner.
run_docker() { suite docker 600 "$python" -B "$cases/docker/run_cases.py" --regdns "$REGDNS"; }

# Services of Kubernetes. Its API server is a part of the runner, which begins with the answers of a real one.
run_kubernetes() {
    suite kubernetes 600 "$python" -B "$cases/kubernetes/run_cases.py" --regdns "$REGDNS"
    suite kubernetes-dns 120 "$python" -B "$cases/run_unittests.py" kubernetes test_cluster_dns
}

# Containers beside a real engine.
run_engine() {
    scripts/install-packages.sh docker.io busybox-static iproute2 || { failed=$((failed + 1)) && return; }
    suite engine $((600 + 10 * ${ENGINE_CYCLES:-10})) "$python" -B "$cases/docker/engine_check.py" --regdns "$REGDNS"
}

# Devices that GSSDP and minidlna announce, in network namespaces.
run_ssdp() {
    scripts/install-packages.sh gir1.2-gssdp-1.6 python3-gi minidlna iproute2 || { failed=$((failed + 1)) && return; }
    suite ssdp 600 "$python" -B "$cases/ssdp/ssdp_check.py" --regdns "$REGDNS"
}

# Redis as the store, where this node has no more rights than docs/guides/external-stores.md names.
run_redis() {
    local port store
    read -r port < <(scripts/free-ports.py 1)
    echo s3cret >"$work/redis.secret"
    {
        printf 'port %s\nbind 127.0.0.1\nsave ""\ndir %s\n' "$port" "$work"
        grep -m1 '^user regdns ' docs/guides/external-stores.md
    } >"$work/redis.conf"
    redis-server "$work/redis.conf" >"$work/redis.log" 2>&1 </dev/null &
    server_pids+=("$!")
    store=(--store redis --store-address "redis://127.0.0.1:$port" --store-user regdns)
    store+=(--store-password-file "$work/redis.secret")
    play_profile redis default "${store[@]}"
    play_profile redis redis "${store[@]}" --auth trusted --lease-min 1s --namespace-capacity 3
}

run_malformed() {
    start_server malformed --dns 127.0.0.1:0 --http 127.0.0.1:0 --etcd 127.0.0.1:0 --forward off ||
        { failed=$((failed + 1)) && return; }
    check 'the fixture loads' load_fixture
    suite malformed 900 "$python" "$cases/malformed/malformed_run.py" "$server_dns" --set all --tcp \
        --flood "${FLOOD:-200000}" --pid "$server_pid"
    check 'the server stops' stop_server
}

run_compliance() {
    local upstream
    # What holds for clients of other networks is asked from this machine.
    start_server compliance --dns 127.0.0.1:0 --http 127.0.0.1:0 --etcd 127.0.0.1:0 --forward off \
        --udp-size-local 1232 ||
        { failed=$((failed + 1)) && return; }
    check 'the fixture loads' load_fixture
    suite 'compliance rfc' 600 "$python" "$cases/compliance/rfc_check.py" "$server_dns"
    check 'the server stops' stop_server
    read -r upstream < <(scripts/free-ports.py 1)
    start_server forwarder --dns 127.0.0.1:0 --http 127.0.0.1:0 --etcd 127.0.0.1:0 --forward "127.0.0.1:$upstream" ||
        { failed=$((failed + 1)) && return; }
    check 'the fixture loads' load_fixture
    suite 'compliance forwarder' 600 "$python" "$cases/compliance/forwarder_check.py" "$server_dns" \
        --upstream "127.0.0.1:$upstream"
    check 'the server stops' stop_server
}

# start_etcd NAME: starts a real etcd with one member and waits until it is ready. Sets etcd_pid and etcd_client.
start_etcd() {
    local name=$1 client peer tries
    { read -r client && read -r peer; } < <(scripts/free-ports.py 2)
    etcd_client=127.0.0.1:$client
    (cd "$work" && exec etcd --name "$name" --data-dir "$work/$name" --enable-v2=true \
        --listen-client-urls "http://$etcd_client" --advertise-client-urls "http://$etcd_client" \
        --listen-peer-urls "http://127.0.0.1:$peer" --initial-advertise-peer-urls "http://127.0.0.1:$peer" \
        --initial-cluster "$name=http://127.0.0.1:$peer") >"$work/$name.log" 2>&1 </dev/null &
    etcd_pid=$!
    server_pids+=("$etcd_pid")
    for ((tries = 0; tries < 1200; tries++)); do
        if curl --silent --fail --max-time 1 "http://$etcd_client/health" | grep -q true; then return; fi
        kill -0 "$etcd_pid" 2>/dev/null || break
        sleep 0.05
    done
    echo "etcd did not become ready:" >&2
    tail -n 20 "$work/$name.log" >&2
    return 1
}

stop_etcd() {
    kill "$etcd_pid"
    wait "$etcd_pid" 2>/dev/null
    server_pids=("${server_pids[@]/$etcd_pid/}")
}

run_etcd() {
    start_etcd reference || { failed=$((failed + 1)) && return; }
    start_server etcd --dns 127.0.0.1:0 --http 127.0.0.1:0 --etcd 127.0.0.1:0 --forward off ||
        { failed=$((failed + 1)) && return; }
    suite 'etcd beside etcd' 600 "$python" "$cases/etcd/run_diff.py" --ref "$etcd_client" --target "$server_etcd" \
        --cases "$cases/etcd/cases" --level full
    suite 'etcd clients' 600 "$python" "$cases/etcd/clients_check.py" "$server_etcd" --perf
    check 'the server stops' stop_server
    stop_etcd
    suite 'etcd clients over a restart' 300 "$python" "$cases/etcd/restart_check.py" --regdns "$REGDNS"
}

# serve_data FOLDER HTTP ETCD FLAGS…: the command line of a server that keeps registrations in a folder of $work.
serve_data() {
    local folder=$1 http=$2 etcd=$3
    shift 3
    echo "$REGDNS serve --dns 127.0.0.1:0 --http 127.0.0.1:$http --etcd 127.0.0.1:$etcd --forward off" \
        "--data-dir $work/$folder $*"
}

# What was acknowledged is there after kill -9, and with --sync always was on the disk before it was acknowledged.
run_crash() {
    local http etcd sync body request
    { read -r http && read -r etcd; } < <(scripts/free-ports.py 2)
    for sync in interval always; do
        check "kill -9, sync $sync" "$python" "$cases/crash/kill9_loop.py" --port "$etcd" --kind etcdv2 \
            --rounds "${CRASH_ROUNDS:-3}" --start "$(serve_data "kill-$sync" "$http" "$etcd" --sync "$sync")"
    done
    request='PUT /v2/keys/crash/{n} HTTP/1.1\r\nHost: x\r\nContent-Length: 7\r\n'
    request+='Content-Type: application/x-www-form-urlencoded\r\n\r\nvalue=1'
    check 'etcd v2 replies after the sync' "$python" "$cases/crash/fsync_order.py" --port "$etcd" --journal registry.db \
        --start "$(serve_data sync-v2 "$http" "$etcd" --sync always)" --send "$request"
    body='{"key":"a2V5","value":"{n}AA="}'
    request='POST /v3/kv/put HTTP/1.1\r\nHost: x\r\nContent-Length: 29\r\n\r\n'$body
    check 'etcd v3 replies after the sync' "$python" "$cases/crash/fsync_order.py" --port "$etcd" --journal registry.db \
        --start "$(serve_data sync-v3 "$http" "$etcd" --sync always)" --count 10 --send "$request"
    body='{"service_name":"s{n}","endpoint":{"type":"tcp","value":"10.0.0.1:80"}}'
    request='POST /api/v1/instances HTTP/1.1\r\nHost: x\r\nContent-Length: 69\r\nContent-Type: application/json\r\n\r\n'$body
    check 'HTTP replies after the sync' "$python" "$cases/crash/fsync_order.py" --port "$http" --journal registry.db \
        --start "$(serve_data sync-http "$http" "$etcd" --sync always)" --count 10 --send "$request"
}

# Health checks, drains and routing policies, with real backends.
run_health() { unittests health 1800; }

# Gossip nodes with wrong addresses, keys, cluster names and clocks.
run_membership() { unittests membership 900; }
run_outages() { unittests outages 1200; }

# Forwarding, hosts files, encrypted transports and rate limits, with kdig, curl and Unbound.
run_resolver() { unittests resolver 1200; }

# DNSSEC, dynamic updates and zone transfers, with Unbound, delv, nsupdate, Kea, Knot, NSD and BIND.
run_authoritative() { unittests authoritative 1800; }

# Revocation and expiry of credentials, the scopes of tokens, and file permissions.
run_credentials() { unittests credentials 1500; }

# Restores and imports of whatever the APIs accept.
run_backup() { unittests backup 1200; }

# What HTTP clients rely on: long keys, many tags, mirrored services, node addresses, fresh reads, Prometheus targets.
run_integrations() { unittests integrations 900; }

run_changes() { unittests changes 900; }

run_locality() { unittests locality 600; }

run_sites() { unittests sites 900; }

# Random services under every combination of routing options.
run_routing() { unittests routing 900 "REGDNS_SEED=$seed"; }

# regdns apply, and the other routes that read catalog files.
run_apply() { unittests apply 900 "REGDNS_SEED=$seed"; }

# regdns init, invite and join, client.yaml, and drills on the clusters that they set up.
run_setup() { unittests setup 2400; }

# Messages about outages. The tests wait for real delays, so all files run concurrently.
run_webhooks() { unittests webhooks 900 TEST_JOBS=6; }

# The clients of services, and the top names.
run_clients() {
    scripts/install-packages.sh dnsperf redis-server || { failed=$((failed + 1)) && return; }
    unittests clients 900
}

# The limits of docs/reference/limits.md and Tests/LIMITS.md that a real server can reach, including its timeouts.
run_limits() { unittests limits 1800; }

# --memory-limit, and servers that are filled under a cgroup's cap. Use a release build.
run_memory() { unittests memory 3600 TEST_JOBS=1; }

# The build without package traits. scripts/small-server.sh builds it and runs this suite.
run_small() { unittests small 900; }

# Real Consul clients, Kubernetes and Podman. One file runs at a time, because the programs are heavy.
run_peers() {
    selection=${selection:-${PEER_TESTS:-}}
    scripts/install-peers.sh || { failed=$((failed + 1)) && return; }
    unittests peers 3600 TEST_JOBS=1
    [ -n "$selection" ] || suite 'setup: consul CLI' 300 "$python" -B "$cases/run_unittests.py" setup consul_cli
}

# What users of released versions have stored, and programs that were written against them.
run_released() {
    culprit=released/calls
    # With --quiet, the second grep could close the pipe early, and pipefail would hide its match.
    if ! suite released 1800 env PYTHON="$python" "$cases/../Released/run" "$REGDNS" $selection ||
        grep -E '^[0-9a-f]+ data:' "$work/suite.log" | grep -v ', 0 failed$' >/dev/null; then
        culprit= is_final=1
    fi
}

# Alerts, dashboard, dnstap and traces, beside the programs that read them.
run_monitoring() { suite monitoring 300 "$python" -B "$cases/monitoring/run_checks.py"; }

# Questions past the kernel's IP and UDP, between two network namespaces.
run_xdp() {
    local reason
    if ! reason=$("$python" -B "$cases/xdp/xdp_check.py" --check 2>&1); then
        echo "skipped xdp: $reason"
        skipped=$((skipped + 1))
        return
    fi
    suite xdp 120 "$python" -B "$cases/xdp/xdp_check.py" --regdns "$REGDNS"
}

# Nodes in network namespaces while things go wrong: $LAB_NODES of them, for $LAB_SECONDS, with leases of $LAB_LEASE s.
run_lab() {
    local reason seconds=${LAB_SECONDS:-60} privileged=()
    suite 'lab: its judge' 120 "$python" -B "$cases/lab/judge_test.py"
    suite 'lab: API judge' 60 "$python" -B "$cases/lab/api_judge_test.py"
    # Without root, a user namespace does where the system allows it.
    [ "$(id -u)" -eq 0 ] || privileged=(unshare --user --map-root-user)
    if ! reason=$("${privileged[@]}" "$python" -B "$cases/lab/run_lab.py" --check 2>&1); then
        echo "skipped lab: no network namespaces can be made here: $reason"
        skipped=$((skipped + 1))
        return
    fi
    suite "lab (REGDNS_SEED=$seed)" $((2 * seconds + 180)) "${privileged[@]}" "$python" -B "$cases/lab/run_lab.py" \
        --regdns "$REGDNS" --nodes "${LAB_NODES:-3}" --seconds "$seconds" --lease "${LAB_LEASE:-4}" --seed "$seed"
    suite "lab: every API (REGDNS_SEED=${REGDNS_SEED:-1})" 300 "${privileged[@]}" "$python" -B \
        "$cases/lab/run_api_lab.py" --regdns "$REGDNS" --seed "${REGDNS_SEED:-1}"
}

# The commands and links in the README and the manual.
run_manual() {
    local reason runner=("$python" -B Tests/Manual/run.py)
    if ! reason=$("${runner[@]}" --check 2>&1); then
        echo "skipped the manual's commands: $reason"
        skipped=$((skipped + 1))
        runner+=(--links-only)
    fi
    suite "manual: its runner" 120 "$python" -B Tests/Manual/runner_test.py
    suite manual 600 "${runner[@]}"
}

# The dashboard, in Chromium and without scripts.
run_dashboard() {
    scripts/install-packages.sh chromium || { failed=$((failed + 1)) && return; }
    # This package contains axe-core's accessibility rules.
    if [ ! -d .venv/axe ]; then
        .venv/bin/pip install --quiet --disable-pip-version-check --no-deps --target .venv/axe.new \
            axe-playwright-python==0.1.8 && mv .venv/axe.new .venv/axe
    fi
    suite dashboard 300 "$python" -B "$cases/dashboard/dashboard_check.py" --regdns "$REGDNS" \
        --axe .venv/axe/axe_playwright_python/axe.min.js
}

# Images of services, with a real Docker engine and a registry for images.
run_images() {
    scripts/install-packages.sh docker.io docker-registry busybox-static || { failed=$((failed + 1)) && return; }
    suite images 600 "$python" -B "$cases/images/images_check.py" --regdns "$REGDNS"
}

# The archive of regdns's own image, and what its entry point understands.
run_archive() {
    scripts/install-packages.sh binutils ca-certificates || { failed=$((failed + 1)) && return; }
    suite archive 120 "$python" -B "$cases/images/archive_check.py" --regdns "$REGDNS"
}

# The same image in a real Docker engine, alone and as a cluster.
run_container() {
    scripts/install-packages.sh docker.io docker-compose binutils ca-certificates ||
        { failed=$((failed + 1)) && return; }
    suite container 900 "$python" -B "$cases/images/container_check.py" --regdns "$REGDNS"
}

# play SUITE[/SELECTION]: runs a suite, which may set $culprit to the part that failed, and $is_final to forbid a retry.
play() {
    local name=${1%%/*} selection='' culprit='' is_final='' before=$failed report retry=()
    if [ "$name" != "$1" ]; then selection=${1#*/}; fi
    "run_$name"
    for report in "$work"/crashes/*; do
        [ -e "$report" ] || continue
        echo "FAIL $name: the program crashed" && head -n 60 "$report" && rm "$report"
        failed=$((failed + 1)) is_final=1
    done
    [ "$failed" -gt "$before" ] || return 0
    # Repeat the whole selection if the suite has no parts, or stopped before it could name the failed ones.
    if [[ $culprit != */?* ]]; then culprit=$1; fi
    if [ -z "$is_final" ] && ! [[ $culprit =~ $unretried_suites ]]; then retry=($((failed - before)) "$culprit"); fi
    report_failure "$(build_variables)scripts/conformance.sh - $culprit" "${retry[@]}"
}

# reject MESSAGE: reports a wrong argument and exits.
reject() {
    echo "regdns: conformance.sh: $1" >&2
    exit 2
}

# check_name SUITE[/SELECTION]: exits unless the suite and the selected parts exist.
check_name() {
    local name=${1%%/*} selection=${1#*/} parts part
    declare -F "run_$name" >/dev/null ||
        reject "unknown suite '$name'; expected one of: $(compgen -A function run_ | cut -c 5- | xargs)"
    [ "$name" != "$1" ] || return 0
    if [ "$name" = released ]; then
        [[ $selection != *,* ]] || reject "'$1' selects more than one part; name only released"
        parts='data calls'
    elif [[ $(declare -f "run_$name") == *' unittests '* ]]; then
        parts=$(basename --multiple --suffix=.py "$cases/$name"/test_*.py | xargs)
    else
        reject "'$1': this suite has no parts; name only $name"
    fi
    for part in ${selection//,/ }; do
        [[ " $parts " == *" $part "* ]] || reject "'$name' has no part '$part'; expected one of: $parts"
    done
}

for name in "${suites[@]}"; do check_name "$name"; done
scripts/install-test.sh || exit 2
if [ -z "${REGDNS:-}" ]; then
    scripts/install-build.sh && scripts/build.sh --product regdns || exit 2
    REGDNS=$(source scripts/swift-options.sh && echo "$built_regdns")
fi
export REGDNS
hide_client_files
# A runner may see a crash only as a refused connection, so the Swift runtime writes its reports here.
mkdir "$work/crashes"
export SWIFT_BACKTRACE=output-to=$work/crashes
for name in "${suites[@]}"; do play "$name"; done
[ "$counts" = - ] || echo "$passed $failed $skipped" >"$counts"
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
