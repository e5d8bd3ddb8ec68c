# shellcheck shell=bash
# Defines the options of debug builds and test builds. `make run` and `make test` share compiled code only because these
# are identical for both. Debug information costs build time, and tests do not need it; DEBUG_INFO=dwarf restores it.
test_options=(--configuration "${CONFIGURATION:-debug}" --enable-all-traits --disable-xctest)
test_options+=(-debug-info-format "${DEBUG_INFO:-none}" -Xswiftc -use-ld=lld)
# SwiftPM's test discovery needs the index, but only that of the tests.
test_options+=(-Xswiftc -index-ignore-system-modules -Xswiftc -index-ignore-clang-modules)
if [[ ${INCREMENTAL:-0} != [01] ]]; then
    echo "regdns: INCREMENTAL is '$INCREMENTAL'; expected 0 or 1" >&2
    exit 2
fi
unset REGDNS_DEVELOPMENT TEST_BUILD
if [ "${CONFIGURATION:-debug}" = release ]; then
    # Tests use `@testable import`, which only debug builds allow by default.
    test_options+=(-Xswiftc -enable-testing)
elif [ "${INCREMENTAL:-0}" != 0 ]; then
    # An ordinary debug build, which recompiles only the files that a change affects.
    export TEST_BUILD=${REGDNS_SCRATCH:-.build}/incremental
    test_options+=(--scratch-path "$TEST_BUILD")
else
    # The development build. Package.swift optimizes the modules that answer DNS queries, and the others compile fastest
    # in one process each. With -num-threads, that process still writes one object file per source, as SwiftPM expects.
    # Only build.sh exports the variable, because regdns warns about names that are not its settings.
    # shellcheck disable=SC2034
    REGDNS_DEVELOPMENT=1
    test_options+=(-Xswiftc -whole-module-optimization -Xswiftc -num-threads -Xswiftc 2)
    test_options+=(-Xswiftc -disable-batch-mode -Xswiftc -no-emit-module-separately-wmo)
fi
# shellcheck disable=SC2034 # for the script that sources this
built_regdns=$(realpath --canonicalize-missing --no-symlinks "${TEST_BUILD:-.build}/${CONFIGURATION:-debug}/regdns")
