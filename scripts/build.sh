#!/usr/bin/env bash
# build.sh [swift build options]: runs `swift build` in $CONFIGURATION (default debug). Compiler settings are in
# Package.swift; this script adds only the options for linking and packaging.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/scratch.sh
source scripts/scratch.sh
# shellcheck source=scripts/swift-options.sh
source scripts/swift-options.sh
export REGDNS_DEVELOPMENT
# SwiftPM passes the package traits to the compiler in the order of a hash set. With a random order, the command lines
# change whenever it plans a build, and every module is compiled again.
export SWIFT_DETERMINISTIC_HASHING=1
if [ "${1:-}" = --build-tests ]; then
    # SwiftPM's own option also builds the tools of swift-protobuf, including two copies of protoc.
    swift build "${test_options[@]}" --product regdnsPackageTests "${@:2}"
    exec swift build "${test_options[@]}" --product regdns "${@:2}"
fi
if [ "${CONFIGURATION:-debug}" != release ] || [[ " $* " == *" regdnsPackageTests "* ]]; then
    exec swift build "${test_options[@]}" "$@"
fi

# The binary must run where Swift is not installed, so the runtime is linked statically.
options=(--configuration release --static-swift-stdlib -debug-info-format none -Xswiftc -use-ld=lld)
# Drop unreferenced functions and merge identical ones and the ends of strings.
options+=(-Xswiftc -Xfrontend -Xswiftc -function-sections -Xlinker --gc-sections -Xlinker --no-export-dynamic)
options+=(-Xlinker --icf=all -Xlinker -O2)
# No library is loaded from the binary's directory, and Debian policy forbids such an rpath.
options+=(--disable-local-rpath)
# Place the functions that handle frequent requests next to each other. They then occupy a quarter as many pages, which
# makes a request 10 % cheaper on a mostly idle server. The linker ignores names that no longer exist.
options+=(-Xlinker "--symbol-ordering-file=$PWD/scripts/hot-functions.txt" -Xlinker --no-warn-symbol-ordering)
exec swift build "${options[@]}" "$@"
