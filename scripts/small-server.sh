#!/usr/bin/env bash
# small-server.sh [COUNTS]: builds the server without any package trait, and tests it. Writes "passed failed skipped" to
# the file COUNTS.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
scripts/build.sh --product regdns
swift build --disable-default-traits --product regdns --scratch-path .build/small -debug-info-format none
export REGDNS=$PWD/.build/small/debug/regdns REGDNS_FULL=$PWD/.build/debug/regdns
exec scripts/conformance.sh "${1:--}" small
