#!/usr/bin/env bash
# image.sh: the container image. Where a Docker engine answers, it builds deploy/image/Dockerfile and has regdns:latest
# then. Elsewhere scripts/image.py makes the image of the release binary, which is built here, or of $REGDNS. Either way
# it is in .build/package/regdns-image.tar, for 'docker load' and the like.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
archive=.build/package/regdns-image.tar
mkdir -p "$(dirname "$archive")"

if [ -z "${REGDNS:-}" ] && docker version >/dev/null 2>&1; then
    version=$(sed -n 's/.*static let version = "\(.*\)".*/\1/p' Sources/Support/Basics/BuildInfo.swift)
    docker build --file deploy/image/Dockerfile --tag regdns:latest --build-arg "VERSION=$version" \
        --build-arg "REVISION=$(git rev-parse HEAD 2>/dev/null || echo unknown)" .
    docker save --output "$archive" regdns:latest
    echo "the engine has regdns:latest, version $version, and $archive holds it"
    exit
fi
if [ -z "${REGDNS:-}" ]; then
    scripts/install-build.sh
    CONFIGURATION=release scripts/build.sh --product regdns
    REGDNS=.build/release/regdns
fi
scripts/install-packages.sh python3 binutils ca-certificates
scripts/image.py archive "$REGDNS" "$archive"
