#!/usr/bin/env bash
# swift-test.sh NAME COUNTS [--filter REGEX] [--skip REGEX]: runs the Swift tests that were built last, in $TEST_BUILD or
# the current build. Prints failures and skipped tests, and writes "passed failed skipped" to the file COUNTS. A run that
# prints nothing for $SILENT_SECONDS (default 300) is stopped.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
# shellcheck source=scripts/retry.sh
source scripts/retry.sh
# shellcheck source=scripts/tiers.sh
source scripts/tiers.sh
# shellcheck source=scripts/swift-options.sh
[ -n "${TEST_BUILD:-}" ] || source scripts/swift-options.sh
name=$1 counts=$2 silent_seconds=${SILENT_SECONDS:-300}
shift 2
report=.build/$name-report.xml events=.build/$name-events.jsonl log=.build/$name.log
mkdir -p .build
rm -f "$report"
: >"$events"
# An interrupted run still reports its results so far.
trap : INT
# `swift test` would plan the build again, which several concurrent runs cannot do in one build directory.
# shellcheck disable=SC2094 # limit.sh only watches the size of the log
scripts/limit.sh --silent "$log" "$silent_seconds" \
    "${TEST_BUILD:-.build}/${CONFIGURATION:-debug}/regdnsPackageTests.xctest" --testing-library swift-testing \
    --no-parallel --xunit-output "$report" --event-stream-output-path "$events" --event-stream-version 0 "$@" >"$log" 2>&1
status=$?
# Failures with their explanations, skipped tests with their reasons, and the simulator's seeds.
grep -aE '^(✘|↳|➜|simulator: |error:|.*: error: )|Fatal error|ERROR: AddressSanitizer|skipped' "$log" |
    grep -avE '^➜.*with 0 |^[✔◇]|^↳ (Testing Library Version|Target Platform)' || true
if [ "$status" -eq 124 ]; then echo "error: $name was stopped after $silent_seconds s without output"; fi
# Swift Testing exits with EX_UNAVAILABLE if it selects no test, and writes no event if it rejects its arguments.
if [ "$status" -eq 69 ]; then
    echo "error: no test matches: $*"
elif [ "$status" -ne 0 ] && [ ! -s "$events" ]; then
    echo "error: the tests did not start with: $*" && tail -n 5 "$log"
fi
failed=0
: >"$counts"
if tally=$(python3 scripts/count-tests.py "$report" 2>/dev/null); then
    echo "$tally" >"$counts"
    read -r passed failed skipped <<<"$tally"
    echo "$name: $passed passed, $failed failed, $skipped skipped, $SECONDS s"
fi
[ "$status" -ne 0 ] || exit 0

echo "the full output is in $log"
readarray -t failures < <(python3 scripts/swift-failures.py "$events")
# Retrying the listed tests would hide a crash, or a failure that belongs to none of them.
if [ "$status" -ne 1 ] || [ "$failed" -ne "${#failures[@]}" ] || grep --quiet -aE "$crash_output" "$log"; then
    unset RETRY_LIST
fi
variables=$(build_variables)
# `make unit` uses the incremental build unless told otherwise.
if [ "${INCREMENTAL:-0}" = 0 ]; then variables+='INCREMENTAL=0 '; fi
for failure in "${failures[@]}"; do
    IFS=$'\t' read -r state test filter title <<<"$failure"
    if [ "$state" = running ]; then echo "error: $name ended while $test was running"; fi
    retry=()
    if [ "$state" = failed ] && ! [[ $test =~ $unretried_tests || "${test,,} ${title,,}" =~ $lost_data_words ]]; then
        retry=(1 "$filter")
    fi
    report_failure "${variables}make unit T=${test%%Tests.*} FILTER=${filter@Q}" "${retry[@]}"
done
exit "$status"
