#!/usr/bin/env bash
# check-tag.sh TAG: fails unless TAG is "v" followed by the version in BuildInfo.swift. It builds nothing.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
file=Sources/Support/Basics/BuildInfo.swift
if [ $# -ne 1 ]; then
    echo 'usage: check-tag.sh TAG' >&2
    exit 2
fi
version=$(sed -n 's/^ *package static let version = "\([^"]*\)"$/\1/p' "$file")
if [ -z "$version" ]; then
    echo "regdns: $file: no version found; update the pattern in scripts/check-tag.sh" >&2
    exit 1
fi
if [ "$1" != "v$version" ]; then
    echo "regdns: tag '$1': $file has the version $version; change that version, or use the tag v$version" >&2
    exit 1
fi
echo "the tag $1 matches $file"
