#!/usr/bin/env bash
# sim.sh [SEEDS [COUNTS]]: runs the cluster simulator with SEEDS (default $SEEDS, or 200) fresh seeds, and writes
# "passed failed skipped" to the file COUNTS. With NODES=n it runs one scenario of a large cluster instead.
# REGDNS_SEED=n repeats a seed, and REGDNS_SCENARIO='…' replays a scenario with its event log. REGDNS_SHRINK=n limits
# the runs that are spent on shrinking each failure. See Tests/Simulation/README.md.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/scratch.sh
source scripts/scratch.sh
seeds=${1:-${SEEDS:-200}}
# All seeds run in one test, which prints nothing while they pass.
export SILENT_SECONDS=${SILENT_SECONDS:-86400}
if [ "${REGDNS_BUILT:-}" != 1 ]; then
    # For a long run, the optimised build saves more time than it takes.
    if [ -n "${NODES:-}" ] || [ "$seeds" -gt 200 ]; then export CONFIGURATION=${CONFIGURATION:-release}; fi
    options=(--product regdnsPackageTests)
    if [ "${CONFIGURATION:-debug}" = release ]; then
        # Tests need other compiler options than the release binary, so a shared directory would be rebuilt by each.
        export TEST_BUILD=.build/sim
        options+=(--scratch-path "$TEST_BUILD")
    fi
    scripts/install-build.sh
    REGDNS_ONLY=SimulationTests scripts/build.sh "${options[@]}"
fi
if [ -n "${NODES:-}" ]; then export REGDNS_SIM_NODES=$NODES; fi
if [ -z "${REGDNS_SEED:-}" ]; then export REGDNS_SIM_SEEDS=$seeds; fi
export REGDNS_FRESH_SEEDS=1 REGDNS_SHRINK=${REGDNS_SHRINK:-150}
status=0
scripts/swift-test.sh sim "${2:-/dev/null}" --filter 'ClusterSimulationTests.drawnScenarios' || status=$?
# Print the simulator's report without the lines of the test runner.
sed -n '/^simulator: /,$p' .build/sim.log | grep -v '^[◇✔✘↳]' || true
exit "$status"
