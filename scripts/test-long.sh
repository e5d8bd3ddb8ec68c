#!/usr/bin/env bash
# test-long.sh: runs the tests that are too slow for every change, and writes the results to .build/long/results.md.
# Tests/README.md describes the stages. A stage that has passed with the same sources is not run again, so the command
# resumes after an interruption or a failure; delete .build/long to start over. $STAGES selects stages by name.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
run_minutes=${RUN_MINUTES:-900}
# shellcheck source=scripts/scratch.sh
source scripts/scratch.sh
# shellcheck source=scripts/stages.sh
source scripts/stages.sh
stage_results=.build/long
results=$stage_results/results.md
stage_sources=$(git ls-files -z --cached --others --exclude-standard |
    xargs --null sha256sum 2>/dev/null | sha256sum | cut -c 1-16)
# shellcheck source=scripts/resume.sh
source scripts/resume.sh
# The stages choose their own builds, and some of their tests run for a long time without output.
export REGDNS_FRESH_SEEDS=1 INCREMENTAL= SILENT_SECONDS=$((60 * run_minutes))

# Each stage builds what it needs, so that any of them can run alone.
with_tests=(bash -c 'scripts/build.sh --build-tests && exec "$@"' with_tests)
with_releases=(bash -c 'REGDNS_OLD=$(scripts/old-release.sh 05b2778) && REGDNS_RECENT=$(scripts/old-release.sh 411651c) &&
    REGDNS_LATEST=$(scripts/old-release.sh 3890c1c) && REGDNS_PREVIOUS=$(scripts/old-release.sh d3ba112) &&
    export REGDNS_OLD REGDNS_RECENT REGDNS_LATEST REGDNS_PREVIOUS && exec "$@"' with_releases)
release=(env CONFIGURATION=release)
store_tests='SoakTests|MergeTests|TombstoneTests|BatchTests|CrashTests|DamageTests'

# list_stages RUN: calls RUN with each stage's name, its time limit in percent of the run's, and its command.
list_stages() {
    local counts=$stage_counts suites=(scripts/conformance.sh "$stage_counts")
    "$1" tests 25 "${with_tests[@]}" scripts/all-tests.sh "$counts" long
    "$1" properties 25 scripts/property-tests.sh 30 "$counts"
    "$1" store 15 "${with_tests[@]}" env REGDNS_EFFORT=30 scripts/swift-test.sh store "$counts" --filter "$store_tests"
    "$1" conformance 25 env REGDNS_LONG_MEMBERS=1 ROUTING_SERVICES=512 "${with_releases[@]}" "${suites[@]}" \
        etcd cluster health authoritative dashboard limits backup integrations credentials changes locality sites \
        routing apply setup webhooks clients
    "$1" lab 15 env LAB_NODES=5 LAB_SECONDS=600 LAB_LEASE=10 "${suites[@]}" lab
    "$1" engines 30 env ENGINE_CYCLES=200 "${suites[@]}" engine images container ssdp
    "$1" cost 10 scripts/answer-cost.sh "$counts"
    "$1" elsewhere 10 scripts/elsewhere.sh "$counts"
    "$1" small 10 scripts/small-server.sh "$counts"
    "$1" clean 25 scripts/clean-machine.sh "$counts"
    "$1" bare 25 scripts/bare.sh "$counts"
    "$1" memory 20 "${release[@]}" "${suites[@]}" memory
    "$1" crash 20 "${release[@]}" CRASH_ROUNDS=20 "${suites[@]}" crash
    "$1" chaos 45 scripts/chaos.sh "$counts"
    "$1" drills 25 scripts/drills.sh "$counts"
    "$1" large 40 scripts/large-fleet.sh "$counts"
    "$1" sim 25 scripts/sim.sh 2000 "$counts"
    "$1" scale 25 env NODES=250 scripts/sim.sh 1 "$counts"
    "$1" soak 45 scripts/soak.sh "$counts"
    "$1" fuzz 50 scripts/fuzz.sh "$counts"
    "$1" asan-optimised 40 scripts/memory.sh optimised "$counts"
    "$1" asan-unit 50 scripts/memory.sh unit "$counts"
    "$1" asan-view 30 scripts/memory.sh view "$counts"
    "$1" asan-server 40 scripts/memory.sh server "$counts"
}

known=$(list_stages echo | cut -d ' ' -f 1 | xargs)
for name in ${STAGES:-}; do
    if [[ " $known " != *" $name "* ]]; then
        echo "regdns: STAGES: unknown stage '$name'; the stages are: $known" >&2
        exit 2
    fi
done

if stage install - bash -c 'scripts/install-build.sh && scripts/install-test.sh'; then list_stages resumable_stage; fi
report=$(mktemp)
finish_stages | tee "$report"
status=${PIPESTATUS[0]}
{
    echo '# The last long run'
    echo
    echo "\`${STAGES:+STAGES=\"$STAGES\" }make test-long\` on $(date -u +%Y-%m-%d), $(nproc) cores," \
        "$(swift --version 2>/dev/null | grep -o 'Swift version [0-9.]*' | head -n 1), at commit $(git rev-parse --short HEAD)."
    echo
    sed 's/^/    /' "$report" | sed 's/ *$//'
} >"$results"
rm -f "$report"
exit "$status"
