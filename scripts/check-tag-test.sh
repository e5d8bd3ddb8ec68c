#!/usr/bin/env bash
# check-tag-test.sh [COUNTS]: checks that check-tag.sh accepts only the tag of the version in BuildInfo.swift. Writes
# "passed failed skipped" to the file COUNTS.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
passed=0 failed=0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
file=Sources/Support/Basics/BuildInfo.swift
cp --parents scripts/check-tag.sh "$file" "$work"

# check NAME STATUS TEXT ARGUMENT…: checks that the script exits with STATUS, and that its output contains TEXT.
check() {
    local output status
    output=$("$work/scripts/check-tag.sh" "${@:4}" 2>&1)
    status=$?
    if [ "$status" -eq "$2" ] && [[ $output = *"$3"* ]]; then passed=$((passed + 1)); else
        echo "FAIL $1: got status $status and '$output', expected $2 and '$3'"
        failed=$((failed + 1))
    fi
}

# The copy retains the layout of the real file, so a change that the script cannot parse fails here.
sed --in-place 's/\(let version = \)"[^"]*"/\1"1.2.3"/' "$work/$file"
check 'the tag of the version' 0 matches v1.2.3
for tag in v1.2.4 v1.2 v1.2.30 v1.2.3-rc1 1.2.3 'v*' ''; do check "the tag '$tag'" 1 'use the tag v1.2.3' "$tag"; done
check 'no argument' 2 usage
sed --in-place '/let version = /d' "$work/$file"
check 'a file without a version' 1 'no version found' v

[ $# -eq 0 ] || echo "$passed $failed 0" >"$1"
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
