#!/usr/bin/env bash
# fuzz.sh [EFFORT [COUNTS]]: the parsers against random and mutated bytes, EFFORT (100) times as many as in `make test`.
# REGDNS_SEED repeats one run; each run prints its seed. Writes "passed failed skipped" to the file COUNTS.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/scratch.sh
source scripts/scratch.sh
scripts/install-build.sh
scripts/build.sh --product regdnsPackageTests
export REGDNS_FRESH_SEEDS=1
REGDNS_EFFORT=${1:-100} scripts/swift-test.sh fuzz "${2:-/dev/null}" --filter \
    'PropertyTests|MalformedQueryTests|YAMLReaderTests|ZoneFileParserTests|JSONTests|SkyDNSMessageTests|KeyLayoutTests|HTTPServerTests.ConnectionTests|EtcdAPITests.TextTests|RESPTests.ReaderTests'
