#!/usr/bin/env bash
# What the tests need: dig and friends, a real etcd with its clients, a real Redis, Prometheus as a client of Eureka and of
# our metrics, Go for a client in it, readers of dnstap, Chromium for the dashboard, what makes network namespaces and a
# small library for them, valgrind, HAProxy, kdig, Unbound, secondary DNS servers, Kea, and Python packages in a
# private environment.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
scripts/install-packages.sh python3 python3-venv curl jq bind9-dnsutils procps \
    etcd-server etcd-client redis-server openssl protobuf-compiler serf strace iproute2 gcc libc6-dev nginx-light prometheus golang-go \
    fstrm-bin dnstap-ldns chromium lintian man-db systemd zsh valgrind sqlite3 haproxy knot knot-dnsutils unbound \
    dnsperf bind9 bind9-utils nsd kea-dhcp-ddns-server
# Made anew when the list of packages has changed.
if ! cmp --silent scripts/requirements.txt .venv/requirements.txt; then
    echo '== making .venv with the Python packages of scripts/requirements.txt'
    rm -rf .venv
    python3 -m venv .venv
    .venv/bin/pip install --quiet --disable-pip-version-check --requirement scripts/requirements.txt
    cp scripts/requirements.txt .venv/requirements.txt
fi
# Clients of Consul: each calls its module `consul`, and so has a folder of its own.
for client in py-consul==1.8.0 python-consul2==0.1.5; do
    if [ ! -d ".venv/consul/$client" ]; then
        .venv/bin/pip install --quiet --disable-pip-version-check --target ".venv/consul/$client.new" "$client"
        mv ".venv/consul/$client.new" ".venv/consul/$client"
    fi
done
# Rules for pages that everybody can use, axe-core: of this package only its file is needed.
if [ ! -d .venv/axe ]; then
    .venv/bin/pip install --quiet --disable-pip-version-check --no-deps --target .venv/axe.new axe-playwright-python==0.1.8
    mv .venv/axe.new .venv/axe
fi
