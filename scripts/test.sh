#!/usr/bin/env bash
# test.sh: everything that must hold before a change lands, in one configuration ($CONFIGURATION, default debug).
# Stages: scripts, harness, lint, format, tidy, build, tests, cost, package, conformance. The last line is `N passed, N failed`.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
# A machine that checks changes gives a run 90 minutes.
run_minutes=${RUN_MINUTES:-85}
# shellcheck source=scripts/scratch.sh
source scripts/scratch.sh
# shellcheck source=scripts/stages.sh
source scripts/stages.sh
export CONFIGURATION=${CONFIGURATION:-debug}

run() {
    stage install - bash -c 'scripts/install-build.sh && scripts/install-test.sh' || return
    stage scripts 5 scripts/limit-test.sh "$stage_counts" || true
    stage harness 1 Benchmarks/harness_test.py "$stage_counts" || true
    stage lint 5 scripts/lint.sh "$stage_counts" || true
    stage format 10 swift format lint --strict --recursive Sources Tests || true
    # Tidy tests read sources and need no other module, so they run before the long build.
    stage tidy 10 env REGDNS_ONLY=TidyTests scripts/swift-test.sh tidy "$stage_counts" --scratch-path .build/tidy || true
    # Nothing can be tested that does not build.
    stage build 100 scripts/build.sh --build-tests || return
    export REGDNS
    REGDNS=$(swift build --configuration "$CONFIGURATION" --show-bin-path)/regdns
    stage tests 40 scripts/all-tests.sh "$stage_counts" || true
    stage cost 25 scripts/answer-cost.sh "$stage_counts" || true
    stage package 5 scripts/package-test.sh "$stage_counts" || true
    stage conformance 40 scripts/conformance.sh "$stage_counts" || true
}
run
finish_stages
