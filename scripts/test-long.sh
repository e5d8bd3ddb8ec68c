#!/usr/bin/env bash
# test-long.sh: what is too long for every change. Stages: build, tests (all Swift tests at full length), conformance
# (the suites that `make test` omits), fuzz, store (random histories), sim (the simulated cluster,
# 1,000 seeds), lab (five nodes in network namespaces for ten minutes), engines (a real Docker engine and real devices of
# SSDP), bare (the package in Debians without Swift, with systemd), view and memory (the tests of the DNS view, and the
# server with all other conformance suites and a long flood, under AddressSanitizer), elsewhere (a package that depends on
# this one).
# Writes the result to Tests/long-results.md.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
run_minutes=${RUN_MINUTES:-720}
# shellcheck source=scripts/scratch.sh
source scripts/scratch.sh
# shellcheck source=scripts/stages.sh
source scripts/stages.sh
export CONFIGURATION=debug REGDNS_FRESH_SEEDS=1

run() {
    stage install - bash -c 'scripts/install-build.sh && scripts/install-test.sh' || return
    stage build 10 scripts/build.sh --build-tests || return
    stage tests 10 scripts/all-tests.sh "$stage_counts" long || true
    stage conformance 20 env REGDNS_LONG_MEMBERS=1 \
        scripts/conformance.sh "$stage_counts" etcd cluster health authoritative dashboard || true
    stage fuzz 30 scripts/fuzz.sh 30 "$stage_counts" || true
    stage store 10 env REGDNS_EFFORT=30 scripts/swift-test.sh store "$stage_counts" \
        --filter 'SoakTests|MergeTests|TombstoneTests|BatchTests|CrashTests|DamageTests' || true
    stage lab 10 env LAB_NODES=5 LAB_SECONDS=600 LAB_LEASE=10 scripts/conformance.sh "$stage_counts" lab || true
    stage engines 30 env ENGINE_CYCLES=200 scripts/conformance.sh "$stage_counts" engine images container ssdp || true
    stage sim 30 env REGDNS_BUILT=1 scripts/sim.sh 1000 "$stage_counts" || true
    stage elsewhere 5 scripts/elsewhere.sh "$stage_counts" || true
    stage bare 10 scripts/bare.sh "$stage_counts" || true
    stage view 30 scripts/memory.sh view "$stage_counts" || true
    stage memory 50 scripts/memory.sh server "$stage_counts" || true
}
run
report=$(mktemp)
finish_stages | tee "$report"
status=${PIPESTATUS[0]}
{
    echo '# The last long run'
    echo
    echo "\`make test-long\` on $(date -u +%Y-%m-%d), $(nproc) cores, $(swift --version 2>/dev/null | grep -o 'Swift version [0-9.]*' | head -n 1), at commit $(git rev-parse --short HEAD)."
    echo
    sed 's/^/    /' "$report" | sed 's/ *$//'
} >Tests/long-results.md
rm -f "$report"
exit "$status"
