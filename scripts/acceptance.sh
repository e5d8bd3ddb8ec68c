#!/usr/bin/env bash
# acceptance.sh COUNTS quick|more: runs a tier's conformance suites against $REGDNS in two concurrent lanes.
# Writes "passed failed skipped" to the file COUNTS.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
# shellcheck source=scripts/lanes.sh
source scripts/lanes.sh
# shellcheck source=scripts/tiers.sh
source scripts/tiers.sh
export TIER=$2
if [ "$TIER" = quick ]; then lanes=("${quick_lanes[@]}"); else lanes=("${more_lanes[@]}"); fi

# scripts/test-long.sh runs the slower files of these suites.
export BACKUP_TESTS=test_restore
export HEALTH_TESTS='test_api test_backup test_cli test_consul test_etcd_watch test_policies test_probes'
export AUTHORITATIVE_TESTS='test_dnssec_validation test_dnssec_presigned test_dnssec_forwarding test_tsig test_updates'
AUTHORITATIVE_TESTS+=' test_kea test_transfer_content test_transfer_protocol test_incomplete_node'
# Each lane has its own port range, because a port stays unbound between being chosen and being used.
ports=(11000-21000 21500-32000)
for lane in 0 1; do
    read -ra suites <<<"${lanes[lane]}"
    name=conformance-$((lane + 1))
    start_lane "$name" env "FREE_PORTS=${ports[lane]}" scripts/conformance.sh "$lane_counts/$name" "${suites[@]}"
done
finish_lanes "$1"
