#!/usr/bin/env bash
# all-tests.sh COUNTS [quick|more|long]: runs the Swift tests except the tidy tests in three concurrent lanes, because
# most of them wait for timers, sockets and other programs. `quick` and `more` select one tier of tiers.sh. Without `long`,
# it skips the slowest tests and shortens the randomized ones. Writes "passed failed skipped" to the file COUNTS.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
# shellcheck source=scripts/lanes.sh
source scripts/lanes.sh
# shellcheck source=scripts/tiers.sh
source scripts/tiers.sh

skip='^TidyTests\.'
if [ "${2:-}" != long ]; then
    skip+='|/planted(Bugs|Faults)\(|ClusterSimulationTests/shrinking|ViewFillingTests/filling|OrderedTreeTests/runs'
    skip+='|SerfTests|ConcurrencyTests/filling'
    export REGDNS_VIEW_STEPS=${REGDNS_VIEW_STEPS:-10000}
    if [ -z "${REGDNS_SEED:-}" ]; then export REGDNS_SIM_SEEDS=${REGDNS_SIM_SEEDS:-10}; fi
else
    export REGDNS_SNAPSHOT_STEPS=${REGDNS_SNAPSHOT_STEPS:-5000} REGDNS_SERIAL_SEEDS=${REGDNS_SERIAL_SEEDS:-2000}
fi
quick="(($(joined '|' "${quick_targets[@]}"))Tests\.|RegdnsTests\.($(joined '|' "${quick_regdns_suites[@]}"))Tests/)"
case ${2:-} in
    quick) skip+="|^(?!$quick)" ;;
    more) skip+="|^$quick" ;;
esac
# The split gives the lanes about the same duration in each tier. A test target that is not named runs in the last lane.
first='^(RegdnsTests\.[A-F]|(ConsulAPI|EtcdAPI|GRPC|RedisStore|Replication)Tests\.)'
second='^(RegdnsTests\.[^A-F]|(HTTPServer|Persistence|RegistryClient|RegistryStore|TLS)Tests\.)'

run() { start_lane "$1" scripts/swift-test.sh "$1" "$lane_counts/$1" "${@:2}"; }
run swift-1 --filter "$first" --skip "$skip"
run swift-2 --filter "$second" --skip "$skip"
run swift-3 --skip "$first|$second|$skip"
finish_lanes "$1"
