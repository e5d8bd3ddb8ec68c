# shellcheck shell=bash
# Defines the options that test builds and test runs share. They must be identical, or SwiftPM recompiles everything.
# Debug information costs build time, and tests do not need it; DEBUG_INFO=dwarf restores it.
test_options=(--configuration "${CONFIGURATION:-debug}" --traits ServiceLifecycle --disable-xctest)
test_options+=(-debug-info-format "${DEBUG_INFO:-none}" -Xswiftc -use-ld=lld)
# Tests use `@testable import`, which only debug builds allow by default.
if [ "${CONFIGURATION:-debug}" = release ]; then test_options+=(-Xswiftc -enable-testing); fi
