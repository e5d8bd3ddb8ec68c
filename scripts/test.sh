#!/usr/bin/env bash
# test.sh [quick|more]: runs one of the two tiers of tiers.sh, in one configuration ($CONFIGURATION, default debug).
# Every change must pass the tier `quick`. The last line is `N passed, N failed`.
# INCREMENTAL=1 selects the incremental build.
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
source scripts/swift-options.sh
stage_logs+=/$TIER
mkdir -p "$stage_logs"

run() {
    local targets=()
    stage install - bash -c 'scripts/install-build.sh && scripts/install-test.sh' || return
    if [ "$TIER" = quick ]; then
        stage check 15 scripts/check.sh "$stage_counts" || return
        targets=(env "REGDNS_ONLY=$(joined , "${quick_targets[@]/%/Tests}" RegdnsTests)")
    else
        stage scripts 5 scripts/limit-test.sh "$stage_counts" || true
        stage resume 2 scripts/resume-test.sh "$stage_counts" || true
        stage gate 5 scripts/gate_test.py "$stage_counts" || true
        stage services 2 scripts/install-packages-test.sh "$stage_counts" || true
        stage tag 1 scripts/check-tag-test.sh "$stage_counts" || true
        stage harness 1 Benchmarks/harness_test.py "$stage_counts" || true
    fi
    # The remaining stages need the build.
    stage build 100 "${targets[@]}" scripts/build.sh --build-tests || return
    export REGDNS=$built_regdns
    if [ "$TIER" = quick ]; then stage pages 2 scripts/generate.sh --check program || true; fi
    stage tests 40 scripts/all-tests.sh "$stage_counts" "$TIER" || true
    if [ "$TIER" = more ]; then stage package 5 scripts/package-test.sh "$stage_counts" || true; fi
    stage acceptance 50 scripts/acceptance.sh "$stage_counts" "$TIER" || true
}
run
finish_stages
