#!/usr/bin/env bash
# memory.sh view|server [COUNTS]: regdns under AddressSanitizer, whose reports are failures. view: the tests of the DNS
# view, $REGDNS_VIEW_STEPS (1,000,000) steps of the random one. server: the conformance suites and a long flood. Writes
# "passed failed skipped" to the file COUNTS.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
what=${1:-} counts=${2:-/dev/null}
scripts/install-build.sh
options=(--sanitize=address --scratch-path .build/memory)
# Swift's runtime keeps what it allocates once; only faults are looked for, not what is left at the end.
export ASAN_OPTIONS=detect_leaks=0
# Reports need line numbers.
export DEBUG_INFO=dwarf
case $what in
    view)
        export REGDNS_ONLY=DNSServerTests REGDNS_VIEW_STEPS=${REGDNS_VIEW_STEPS:-1000000}
        scripts/build.sh --product regdnsPackageTests "${options[@]}"
        TEST_BUILD=.build/memory scripts/swift-test.sh view "$counts" \
            --filter '^DNSServerTests\.(View|Plain|Zone|Epoch|NameTable|Concurrency|Synthesized|Signed|Hosts|Routing|Provided)'
        ;;
    server)
        scripts/build.sh --product regdns "${options[@]}"
        REGDNS=$PWD/.build/memory/debug/regdns FLOOD=2000000 REGDNS_ALL_CASES=1 CRASH_ROUNDS=20 \
            scripts/conformance.sh "$counts" skydns amalgam8 malformed compliance etcd cluster crash resolver authoritative
        ;;
    *)
        echo "regdns: memory.sh: '$what' is neither view nor server" >&2
        exit 2
        ;;
esac
