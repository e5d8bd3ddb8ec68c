#!/usr/bin/env bash
# check.sh [COUNTS]: runs the checks that do not compile the product, concurrently: the linters, the Swift format check,
# the tidy tests, the links and the generated files. Writes "passed failed skipped" to the file COUNTS.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
# shellcheck source=scripts/retry.sh
source scripts/retry.sh
# check.sh --one NAME COUNTS COMMAND…: runs a command as one check, and shows its output only if it fails.
if [ "${1:-}" = --one ]; then
    if output=$("${@:4}" 2>&1); then
        echo "$2: ok"
        echo '1 0 0' >"$3"
    else
        grep -v '^ok ' <<<"$output"
        echo "FAIL $2"
        report_failure "${*:4}"
        echo '0 1 0' >"$3"
    fi
    exit
fi
# Two lanes cannot run apt at the same time.
scripts/install-build.sh && scripts/install-python.sh scripts/requirements.txt || exit
# shellcheck source=scripts/lanes.sh
source scripts/lanes.sh
one() { start_lane "$1" scripts/check.sh --one "$1" "$lane_counts/$1" "${@:2}"; }
start_lane lint scripts/lint.sh "$lane_counts/lint"
one format scripts/swift-format.sh lint --strict
one links .venv/bin/python -B Tests/Manual/run.py --links-only
one generated scripts/generate.sh --check api catalog alerts protobuf
# The tidy tests use the same directory as `make test`, which needs the same packages.
start_lane tidy env FILTER= "INCREMENTAL=${INCREMENTAL:-0}" scripts/unit.sh Tidy "$lane_counts/tidy"
finish_lanes "$lane_counts/total"
cat "$lane_counts/total" >"${1:-/dev/null}"
read -r passed failed _ <"$lane_counts/total"
if ! grep --quiet --no-messages ' 0 0$' "$lane_counts/lint"; then report_failure 'make lint'; fi
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
