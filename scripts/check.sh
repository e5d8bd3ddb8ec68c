#!/usr/bin/env bash
# check.sh [COUNTS]: runs the linters, the Swift format check and the tidy tests concurrently. None of them compiles the
# product. Writes "passed failed skipped" to the file COUNTS.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
if [ "${1:-}" = --format ]; then
    swift format lint --strict --parallel --recursive Package.swift Sources Tests || exit
    echo 'format: ok'
    echo '1 0 0' >"$2"
    exit
fi
# Two lanes cannot run apt at the same time.
scripts/install-build.sh && scripts/install-packages.sh python3 python3-venv || exit
# shellcheck source=scripts/lanes.sh
source scripts/lanes.sh
start_lane lint scripts/lint.sh "$lane_counts/lint"
start_lane format scripts/check.sh --format "$lane_counts/format"
# The tidy tests use the directory of the development build, where `make test` needs the same packages.
start_lane tidy env FILTER= INCREMENTAL= scripts/unit.sh Tidy "$lane_counts/tidy"
counts=${1:-$lane_counts/total}
finish_lanes "$counts"
read -r passed failed _ <"$counts"
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
