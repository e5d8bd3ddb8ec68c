#!/usr/bin/env bash
# acceptance.sh COUNTS: runs the conformance suites of `make test` against $REGDNS in two concurrent lanes, and checks the
# instruction budget in a third. Writes "passed failed skipped" to the file COUNTS.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
# shellcheck source=scripts/lanes.sh
source scripts/lanes.sh

# scripts/test-long.sh runs the remaining suites, and the slower files of these two.
export HEALTH_TESTS='test_api test_backup test_cli test_consul test_etcd_watch test_policies test_probes'
export AUTHORITATIVE_TESTS='test_dnssec_validation test_dnssec_presigned test_dnssec_forwarding test_tsig test_updates'
AUTHORITATIVE_TESTS+=' test_kea test_transfer_content test_transfer_protocol'
# Each lane has its own port range, because a port stays unbound between being chosen and being used.
start_lane conformance-1 env FREE_PORTS=11000-21000 scripts/conformance.sh "$lane_counts/conformance-1" \
    released skydns malformed manual health monitoring xdp archive
start_lane conformance-2 env FREE_PORTS=21500-32000 scripts/conformance.sh "$lane_counts/conformance-2" \
    amalgam8 openapi redis eureka consul kubernetes compliance resolver authoritative crash docker
# The budget needs a release build. Instruction counts do not depend on load, so it uses the CPU time that is left over.
start_lane cost nice -n 19 scripts/answer-cost.sh "$lane_counts/cost"
finish_lanes "$1"
