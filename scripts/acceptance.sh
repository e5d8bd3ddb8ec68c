#!/usr/bin/env bash
# acceptance.sh COUNTS quick|more: runs a tier's conformance suites against $REGDNS in two concurrent lanes.
# Writes "passed failed skipped" to the file COUNTS.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
# shellcheck source=scripts/lanes.sh
source scripts/lanes.sh
# shellcheck source=scripts/tiers.sh
source scripts/tiers.sh
# shellcheck source=scripts/retry.sh
source scripts/retry.sh
export TIER=$2
if [ "$TIER" = quick ]; then lanes=("${quick_lanes[@]}"); else lanes=("${more_lanes[@]}"); fi

collect_failures "$lane_counts/failures"
# Each lane has its own port range, because a port stays unbound between being chosen and being used.
ports=(11000-21000 21500-32000)
for lane in 0 1; do
    read -ra suites <<<"${lanes[lane]}"
    name=conformance-$((lane + 1))
    start_lane "$name" env "FREE_PORTS=${ports[lane]}" scripts/conformance.sh "$lane_counts/$name" "${suites[@]}"
done
finish_lanes "$1" || retry_failures "$1" scripts/conformance.sh
