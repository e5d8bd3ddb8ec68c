#!/usr/bin/env bash
# install-peers.sh: installs the real programs that Tests/Conformance/peers runs into $REGDNS_PEERS (default .build/peers).
# Most come from conda-forge, because Debian 12 lacks them or has versions that are too old.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
peers=${REGDNS_PEERS:-$PWD/.build/peers}
packages=scripts/peers-conda.txt

if ! cmp --silent "$packages" "$peers/packages.txt"; then
    installer=$(command -v micromamba || command -v mamba || command -v conda) || {
        echo 'regdns: the peer tests need micromamba, mamba or conda on the PATH' >&2
        exit 2
    }
    echo "== installing the packages of $packages into $peers"
    if [ -d "$peers/conda-meta" ]; then action=install; else action=create; fi
    "$installer" "$action" --yes --quiet --prefix "$peers" --override-channels --channel conda-forge --file "$packages"
    cp "$packages" "$peers/packages.txt"
fi

# Podman's helper programs, and the content of its test image.
scripts/install-packages.sh busybox-static catatonit nftables passt

# Patroni runs as the user nobody, who must be able to read its environment and the system's Python.
scripts/install-packages.sh postgresql python3-venv
if ! cmp --silent scripts/peers-patroni.txt "$peers/patroni/packages.txt"; then
    echo "== installing Patroni into $peers/patroni"
    /usr/bin/python3 -m venv "$peers/patroni"
    "$peers/patroni/bin/pip" install --quiet --requirement scripts/peers-patroni.txt
    cp scripts/peers-patroni.txt "$peers/patroni/packages.txt"
fi
