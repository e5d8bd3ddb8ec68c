#!/usr/bin/env bash
# unit.sh MODULE [COUNTS]: builds and runs the tests of one module, compiling only the modules that they import. $FILTER
# is a regular expression that selects some of the tests. Writes "passed failed skipped" to the file COUNTS.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
module=${1:-}
module=${module^}
target=${module%Tests}Tests
if [ -z "$module" ] || [ ! -d "Tests/$target" ]; then
    modules=$(basename --multiple --suffix=Tests Tests/*Tests | xargs)
    echo "regdns: unit: '${1:-}' has no test target; run make unit T=MODULE with one of: $modules" >&2
    exit 2
fi
# shellcheck source=scripts/scratch.sh
source scripts/scratch.sh
export INCREMENTAL=${INCREMENTAL-1}
# shellcheck source=scripts/swift-options.sh
source scripts/swift-options.sh
scripts/install-build.sh
export REGDNS_ONLY=$target
scripts/build.sh --product regdnsPackageTests
# Tests that start the server look for it in $REGDNS, and then next to the test executable.
if [ -z "${REGDNS:-}" ] && grep --quiet --recursive --fixed-strings 'environment["REGDNS"]' "Tests/$target"; then
    scripts/build.sh --product regdns
fi
exec scripts/swift-test.sh "$target" "${2:-/dev/null}" --filter "${FILTER:-.}"
