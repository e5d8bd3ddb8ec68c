# shellcheck shell=bash
# Defines the options that test builds and test runs share. They must be identical, or SwiftPM recompiles everything.
# Debug information and the index store cost build time, and tests need neither; DEBUG_INFO=dwarf restores the former.
test_options=(--configuration "${CONFIGURATION:-debug}" --traits ServiceLifecycle --disable-xctest)
test_options+=(-debug-info-format "${DEBUG_INFO:-none}" --disable-index-store -Xswiftc -use-ld=lld)
# Tests use `@testable import`, which only debug builds allow by default.
if [ "${CONFIGURATION:-debug}" = release ]; then test_options+=(-Xswiftc -enable-testing); fi
