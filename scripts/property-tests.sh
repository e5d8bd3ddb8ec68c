#!/usr/bin/env bash
# property-tests.sh [EFFORT [COUNTS]]: runs the parsers' property tests with fresh seeds and EFFORT (100) times as
# many inputs as `make test`. REGDNS_SEED repeats a run. Writes "passed failed skipped" to the file COUNTS.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/scratch.sh
source scripts/scratch.sh
scripts/install-build.sh
scripts/build.sh --build-tests
export REGDNS_FRESH_SEEDS=1 SILENT_SECONDS=${SILENT_SECONDS:-86400}
suites='PropertyTests|MalformedQueryTests|YAMLReaderTests|ZoneFileParserTests|JSONTests|SkyDNSMessageTests'
suites+='|KeyLayoutTests|HTTPServerTests.ConnectionTests|EtcdAPITests.TextTests|RESPTests.ReaderTests'
REGDNS_EFFORT=${1:-100} scripts/swift-test.sh properties "${2:-/dev/null}" --filter "$suites"
