#!/usr/bin/env bash
# soak.sh [COUNTS]: runs three nodes under a constant workload, and checks that memory, descriptors and disk use level
# off. Writes "passed failed skipped" to the file COUNTS. See Tests/Conformance/soak/README.md.
#
#   REGDNS        a release binary to use instead of building one
#   SOAK_MINUTES  the duration (90). A run of less than about an hour fails, because the caches are still filling
#   SOAK_OUTPUT   an empty directory for the samples and logs (.build/soak, which is emptied first)
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
scripts/install-test.sh
if [ -z "${REGDNS:-}" ]; then
    scripts/install-build.sh
    CONFIGURATION=release scripts/build.sh --product regdns
    REGDNS=.build/release/regdns
fi
if [ -z "${SOAK_OUTPUT:-}" ]; then
    SOAK_OUTPUT=.build/soak
    rm -rf "$SOAK_OUTPUT"
fi
REGDNS=$(realpath "$REGDNS") .venv/bin/python -B Tests/Conformance/run_unittests.py soak
log=$(mktemp)
trap 'rm -f "$log"' EXIT
status=0
.venv/bin/python -B Tests/Conformance/soak/run_soak.py \
    --regdns "$REGDNS" --minutes "${SOAK_MINUTES:-90}" --output "$SOAK_OUTPUT" | tee "$log" || status=$?
counts=$(sed -nE 's/^([0-9]+) passed, ([0-9]+) failed$/\1 \2/p' "$log")
echo "${counts:-0 1} 0" >"${1:-/dev/null}"
exit "$status"
