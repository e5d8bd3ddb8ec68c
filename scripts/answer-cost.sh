#!/usr/bin/env bash
# answer-cost.sh [COUNTS]: counts what an answer of the DNS costs in instructions (scripts/answer-cost.py). Only optimised
# code says so: the DNS with what it needs is built for release, in a folder of its own. Writes "passed failed skipped" to
# the file COUNTS.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
scripts/install-build.sh
scripts/install-packages.sh valgrind binutils python3
options=(--product answercost --scratch-path .build/cost)
REGDNS_BENCHMARKS=1 CONFIGURATION=release scripts/build.sh "${options[@]}" -Xswiftc -enable-testing
scripts/answer-cost.py .build/cost/release/answercost "$@"
