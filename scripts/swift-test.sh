#!/usr/bin/env bash
# swift-test.sh NAME COUNTS [--filter REGEX] [--skip REGEX]: runs the Swift tests that were built last, in $TEST_BUILD
# (default .build). Prints failures and skipped tests, and writes "passed failed skipped" to the file COUNTS.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
name=$1 counts=$2
shift 2
report=.build/$name-report.xml log=.build/$name.log
rm -f "$report"
mkdir -p .build
# An interrupted run still reports its results so far.
trap 'stopped=1' INT
stopped=
# `swift test` would plan the build again, which several concurrent runs cannot do in one build directory.
"${TEST_BUILD:-.build}/${CONFIGURATION:-debug}/regdnsPackageTests.xctest" --testing-library swift-testing \
    --no-parallel --xunit-output "$report" "$@" >"$log" 2>&1
status=$?
# Failures with their explanations, skipped tests with their reasons, and the simulator's seeds.
grep -aE '^(✘|↳|➜|simulator: |error:|.*: error: )|Fatal error|ERROR: AddressSanitizer|skipped' "$log" |
    grep -avE '^➜.*with 0 |^[✔◇]|^↳ (Testing Library Version|Target Platform)' || true
if [ -n "$stopped" ]; then echo "error: $name was stopped in: $(grep -a '^◇ Test ' "$log" | tail -n 1)"; fi
if [ "$status" -ne 0 ]; then echo "the full output is in $log"; fi
if tally=$(python3 scripts/count-tests.py "$report" 2>/dev/null); then
    echo "$tally" >"$counts"
    read -r passed failed skipped <<<"$tally"
    echo "$name: $passed passed, $failed failed, $skipped skipped, $SECONDS s"
else
    : >"$counts"
fi
exit "$status"
