#!/usr/bin/env bash
# test.sh [quick|more]: runs one of the two tiers of tiers.sh, in one configuration ($CONFIGURATION, default debug).
# Every change must pass the tier `quick`. The last line is `N passed, N failed`.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
# A machine that checks changes gives a run 90 minutes.
run_minutes=${RUN_MINUTES:-85}
# shellcheck source=scripts/scratch.sh
source scripts/scratch.sh
# shellcheck source=scripts/stages.sh
source scripts/stages.sh
# shellcheck source=scripts/tiers.sh
source scripts/tiers.sh
export CONFIGURATION=${CONFIGURATION:-debug} TIER=${1:-quick}
stage_logs+=/$TIER
mkdir -p "$stage_logs"

run() {
    local only=()
    stage install - bash -c 'scripts/install-build.sh && scripts/install-test.sh' || return
    if [ "$TIER" = quick ]; then
        only=("REGDNS_ONLY=$(joined , "${quick_targets[@]/%/Tests}" RegdnsTests)")
        stage check 15 scripts/check.sh "$stage_counts" || true
    else
        stage scripts 5 scripts/limit-test.sh "$stage_counts" || true
        stage resume 2 scripts/resume-test.sh "$stage_counts" || true
        stage services 2 scripts/install-packages-test.sh "$stage_counts" || true
        stage harness 1 Benchmarks/harness_test.py "$stage_counts" || true
    fi
    # The remaining stages need the build.
    stage build 100 env "${only[@]}" scripts/build.sh --build-tests || return
    export REGDNS=$PWD/.build/$CONFIGURATION/regdns
    stage tests 40 scripts/all-tests.sh "$stage_counts" "$TIER" || true
    if [ "$TIER" = more ]; then stage package 5 scripts/package-test.sh "$stage_counts" || true; fi
    stage acceptance 50 scripts/acceptance.sh "$stage_counts" "$TIER" || true
}
run
finish_stages
