#!/usr/bin/env bash
# clean-machine-step.sh run|dockerfile|test-as-user|test: one step of clean-machine.sh. It changes the system, so it
# runs only in that script's container, whose processes all end when the step does.
set -euo pipefail
if [ "${container:-}" != systemd-nspawn ] || [ "$HOSTNAME" != clean ]; then
    echo 'regdns: clean-machine-step.sh: not in its container; run scripts/clean-machine.sh' >&2
    exit 2
fi
cd /source
# A new machine has no package lists.
rm -rf /var/lib/apt/lists/*
# The container shares the machine's network, where the default ports may be in use.
server_settings=(REGDNS_DNS=127.0.0.1:0 REGDNS_HTTP=127.0.0.1:0 REGDNS_ETCD=127.0.0.1:0 REGDNS_FORWARD=off)

# expect TEXT COMMAND…: fails unless the command prints exactly the text.
expect() {
    local output
    output=$("${@:2}")
    if [ "$output" != "$1" ]; then
        echo "FAIL ${*:2}: printed '$output'; expected '$1'"
        return 1
    fi
}

# start_server COMMAND…: starts the command, waits until regdns is ready, and sets $dns and $http to its addresses.
start_server() {
    local log=/tmp/server.log server line
    : >"$log"
    "$@" > >(tee "$log") 2>&1 &
    server=$!
    until line=$(grep --max-count=1 'ready.* dns=.* http=' "$log"); do
        kill -0 "$server" 2>/dev/null || { echo "FAIL $*: exited before regdns was ready" && return 1; }
        sleep 1
    done
    dns=$(grep --only-matching --perl-regexp ' dns=\K\S+' <<<"$line")
    http=$(grep --only-matching --perl-regexp ' http=\K\S+' <<<"$line")
}

quick_start() {
    scripts/install-packages.sh make
    start_server env "${server_settings[@]}" make run
    .build/debug/regdns add web 10.0.0.7:8000 --tag v1 --lease never --server "$http"
    expect 10.0.0.7 dig @127.0.0.1 -p "${dns##*:}" +short web.v1.skydns.local
    curl --fail --silent --show-error --noproxy '*' "http://$http/readyz"
}

# instructions NAME: prints the arguments of each such instruction of the Dockerfile on one line.
instructions() { sed --null-data 's/\\\n//g' deploy/image/Dockerfile | sed -n "s/^$1 //p"; }

# Runs the Dockerfile's commands, and then the image. The binary of the step `run` stands in for the release build.
dockerfile() {
    local variables image
    mkdir /tmp/context
    tar --create --exclude-from=.dockerignore . | tar --extract --directory=/tmp/context
    cd /tmp/context
    printf '#!/bin/sh\ninstall -D /source/.build/debug/regdns .build/release/regdns\n' >scripts/build.sh
    instructions RUN | xargs --delimiter='\n' --max-args=1 sh -c

    mount --mkdir --types proc proc /image/proc
    mount --mkdir --rbind /dev /image/dev
    readarray -t variables < <(instructions ENV)
    image=("${variables[@]}" /usr/sbin/chroot "--userspec=$(instructions USER)" /image regdns)
    start_server env --ignore-environment "${server_settings[@]}" "${image[@]}" serve
    env "${image[@]}" ready --server "$http"
    env "${image[@]}" add web 10.0.0.7:8000 --lease never --server "$http"
    expect 10.0.0.7 env "${image[@]}" lookup web.skydns.local A --dns "$dns"
}

# Tests that need root are skipped here, so CI is not set.
test_as_user() {
    scripts/install-packages.sh make sudo
    useradd --create-home --shell /bin/bash user
    printf 'user ALL=(ALL:ALL) NOPASSWD: ALL\nDefaults env_keep += "*_proxy"\n' >/etc/sudoers.d/user
    chown --recursive user: /source
    # Debian leaves the sbin directories out of an ordinary user's PATH.
    runuser --user user -- env PATH=/usr/local/bin:/usr/bin:/bin make test
}

case ${1:-} in
run) quick_start ;;
dockerfile) dockerfile ;;
test-as-user) test_as_user ;;
test) .ci/run ;;
*)
    echo "regdns: CLEAN_STEPS: unknown step '${1:-}'; expected run, dockerfile, test-as-user or test" >&2
    exit 2
    ;;
esac
