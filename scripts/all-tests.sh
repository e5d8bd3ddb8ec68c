#!/usr/bin/env bash
# all-tests.sh COUNTS [long]: runs the Swift tests except the tidy tests in three concurrent lanes: two for tests that
# mostly wait for timers, sockets and other programs, and one for CPU-bound tests. Without `long`, it skips the slowest
# tests and shortens the randomized ones. Writes "passed failed skipped" to the file COUNTS.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
# shellcheck source=scripts/lanes.sh
source scripts/lanes.sh

skip='^TidyTests\.'
if [ "${2:-}" != long ]; then
    skip+='|/planted(Bugs|Faults)\(|ClusterSimulationTests/shrinking|ViewFillingTests/filling|OrderedTreeTests/runs'
    skip+='|SerfTests|ConcurrencyTests/filling'
    export REGDNS_VIEW_STEPS=${REGDNS_VIEW_STEPS:-10000}
    if [ -z "${REGDNS_SEED:-}" ]; then export REGDNS_SIM_SEEDS=${REGDNS_SIM_SEEDS:-10}; fi
else
    export REGDNS_SNAPSHOT_STEPS=${REGDNS_SNAPSHOT_STEPS:-5000} REGDNS_SERIAL_SEEDS=${REGDNS_SERIAL_SEEDS:-2000}
fi
# The split gives the lanes about the same duration. A test target that is not named here runs in the last lane.
first='^(RegdnsTests\.[A-F]|(EtcdStore|EtcdAPI|ConsulAPI)Tests\.)'
second='^(RegdnsTests\.[^A-F]|(Replication|Persistence|RegistryClient|RegistryStore)Tests\.)'

run() { start_lane "$1" scripts/swift-test.sh "$1" "$lane_counts/$1" "${@:2}"; }
run waiting-1 --filter "$first" --skip "$skip"
run waiting-2 --filter "$second" --skip "$skip"
run computing --skip "$first|$second|$skip"
finish_lanes "$1"
