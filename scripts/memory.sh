#!/usr/bin/env bash
# memory.sh unit|view|server|optimised [COUNTS]: runs tests under AddressSanitizer, and fails on any report.
#   unit       the Swift tests of `make test` and `make test-more`
#   view       the tests of the DNS view, with $REGDNS_VIEW_STEPS (100,000) random steps, ten times those of unit
#   server     the conformance suites ($ASAN_SUITES) and a long flood, against a debug build
#   optimised  the same against an optimised build, which frees memory earlier
# Writes "passed failed skipped" to the file COUNTS.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
what=${1:-} counts=${2:-/dev/null}
scripts/install-build.sh
options=(--sanitize=address --scratch-path .build/memory)
# Reports go to files, so that one from a server that a test kills or restarts is noticed too. Leaks are not reported,
# because the Swift runtime never frees some of its allocations; the soak test looks for leaks.
reports=$PWD/.build/asan-reports
rm -rf "$reports" && mkdir -p "$reports"
export ASAN_OPTIONS=detect_leaks=0:log_path=$reports/report
# Reports need line numbers.
export DEBUG_INFO=dwarf
# The debug builds here optimize no module, so that the sanitizer sees every access.
export INCREMENTAL=1 SILENT_SECONDS=${SILENT_SECONDS:-86400}

run_suites() {
    local suites='skydns amalgam8 amalgam8-clients openapi redis eureka consul docker kubernetes malformed compliance'
    read -ra suites <<<"${ASAN_SUITES:-$suites etcd cluster crash health resolver authoritative xdp}"
    REGDNS=$PWD/$1 FLOOD=${FLOOD:-2000000} scripts/conformance.sh "$counts" "${suites[@]}"
}

status=0
case $what in
    unit)
        scripts/install-test.sh
        scripts/build.sh --build-tests "${options[@]}"
        REGDNS=$PWD/.build/memory/debug/regdns TEST_BUILD=.build/memory scripts/all-tests.sh "$counts" || status=$?
        ;;
    view)
        export REGDNS_ONLY=DNSServerTests REGDNS_VIEW_STEPS=${REGDNS_VIEW_STEPS:-100000}
        scripts/build.sh --product regdnsPackageTests "${options[@]}"
        names='View|Plain|Zone|Epoch|NameTable|Concurrency|Synthesized|Signed|Hosts|Routing|Provided'
        names+='|Dependency|LargeSet|SlowQuery'
        TEST_BUILD=.build/memory scripts/swift-test.sh view "$counts" --filter "^DNSServerTests\.($names)" || status=$?
        ;;
    server)
        scripts/build.sh --product regdns "${options[@]}"
        run_suites .build/memory/debug/regdns || status=$?
        ;;
    optimised)
        scripts/build-sanitized.sh regdns
        LLVM_PROFILE_FILE=/dev/null run_suites .build/sanitized/release/regdns || status=$?
        ;;
    *)
        echo "regdns: memory.sh: unknown mode '$what'; expected unit, view, server or optimised" >&2
        exit 2
        ;;
esac
for report in "$reports"/report.*; do
    if grep --quiet --no-messages 'ERROR: AddressSanitizer' "$report"; then
        echo "FAIL AddressSanitizer wrote $report:"
        head -n 40 "$report"
        status=1
    fi
done
exit "$status"
