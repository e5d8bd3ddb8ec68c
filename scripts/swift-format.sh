#!/usr/bin/env bash
# swift-format.sh ARGUMENT…: runs `swift format` with the arguments on every Swift file. With --parallel it opens all of
# its files at once, so they are passed in batches that fit the usual limit of 1,024 open files.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
find Package.swift Sources Tests -name '.*' -prune -o -type f -name '*.swift' -print0 |
    xargs --null --max-args=500 swift format "$@" --parallel
