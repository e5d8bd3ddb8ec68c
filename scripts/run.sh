#!/usr/bin/env bash
# Builds the server, prints commands to try, and serves the sample zone. With $REGDNS set, runs that binary instead.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
binary=${REGDNS:-}
if [ -z "$binary" ]; then
    scripts/install-build.sh
    # The commands below and the tutorial use these two programs.
    command -v dig >/dev/null || scripts/install-packages.sh bind9-dnsutils
    command -v curl >/dev/null || scripts/install-packages.sh curl
    echo '== Building regdns. The first build compiles all dependencies and takes a few minutes.'
    export CONFIGURATION=${CONFIGURATION:-debug}
    scripts/build.sh --product regdns
    binary=$(source scripts/swift-options.sh && echo "$built_regdns")
fi

cat <<TEXT

== Starting regdns. Press Ctrl-C to stop it. Try these commands in a second terminal:

  export PATH="$(dirname "$binary"):\$PATH"

  # Register an instance of the service "web", then resolve it.
  regdns add web 10.0.0.7:8000 --tag v1 --lease 10m
  regdns list
  regdns lookup web.skydns.local SRV
  dig @127.0.0.1 -p 5354 +short web.skydns.local

  # Query the sample zone.
  dig @127.0.0.1 -p 5354 +short www.example.test

The dashboard is at http://127.0.0.1:8080/ui/. The tutorial is in docs/start/getting-started.md.

TEXT
exec "$binary" serve --zones zones "$@"
