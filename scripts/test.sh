#!/usr/bin/env bash
# test.sh: everything that must hold before a change lands, in one configuration ($CONFIGURATION, default debug).
# Stages: scripts, resume, harness, check, build, tests, package, acceptance. The last line is `N passed, N failed`.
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
    stage resume 2 scripts/resume-test.sh "$stage_counts" || true
    stage harness 1 Benchmarks/harness_test.py "$stage_counts" || true
    stage check 15 scripts/check.sh "$stage_counts" || true
    # The remaining stages need the build.
    stage build 100 scripts/build.sh --build-tests || return
    export REGDNS=$PWD/.build/$CONFIGURATION/regdns
    stage tests 40 scripts/all-tests.sh "$stage_counts" || true
    stage package 5 scripts/package-test.sh "$stage_counts" || true
    stage acceptance 50 scripts/acceptance.sh "$stage_counts" || true
}
run
finish_stages
