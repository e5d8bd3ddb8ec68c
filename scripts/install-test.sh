#!/usr/bin/env bash
# Installs the programs that the tests run regdns against, and Python packages in a private environment. $TIER limits
# them to those of `make test` (quick) or `make test-more` (more).
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
tier=${TIER:-long}
packages=(python3 python3-venv curl openssl procps iproute2 bind9-dnsutils binutils)
packages+=(etcd-client etcd-server redis-server)
requirements=(scripts/requirements.txt)
if [ "$tier" != quick ]; then
    packages+=(jq sqlite3 strace nginx-light haproxy caddy prometheus golang-go fstrm-bin dnstap-ldns)
    packages+=(knot knot-dnsutils unbound dnsperf bind9 bind9-utils nsd kea-dhcp-ddns-server lego pebble)
    packages+=(dpkg-dev lintian man-db systemd zsh nftables)
    requirements+=(scripts/requirements-more.txt)
fi
if [ "$tier" = long ]; then packages+=(protobuf-compiler serf gcc libc6-dev); fi
scripts/install-packages.sh "${packages[@]}"
scripts/install-python.sh "${requirements[@]}"
[ "$tier" != quick ] || exit 0
# Clients of Consul: each calls its module `consul`, and so has a folder of its own.
for client in py-consul==1.8.0 python-consul2==0.1.5; do
    if [ ! -d ".venv/consul/$client" ]; then
        .venv/bin/pip install --quiet --disable-pip-version-check --constraint scripts/requirements-more.txt \
            --target ".venv/consul/$client.new" "$client"
        mv ".venv/consul/$client.new" ".venv/consul/$client"
    fi
done
