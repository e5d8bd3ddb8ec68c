#!/usr/bin/env bash
# old-release.sh COMMIT: prints the path of the binary of a release. It builds the release from the git history once, and
# retains only its binary.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
release=${1:?name the commit of a release, such as 05b2778}
# The manifest of 05b2778 omits the executable if it is two levels below a build directory, as a dependency would be.
source=$PWD/.build/old/sources/$release binary=$PWD/.build/old/regdns-$release
if [ ! -x "$binary" ]; then
    if ! git cat-file -e "$release^{commit}" 2>/dev/null; then
        echo "regdns: the git history lacks $release; run 'git fetch --unshallow'" >&2
        exit 2
    fi
    mkdir -p "$source"
    git archive "$release" | tar -x -C "$source"
    scripts/install-build.sh >&2
    env --chdir="$source" -u REGDNS_SCRATCH -u SWIFTPM_BUILD_DIR -u INCREMENTAL CONFIGURATION=debug \
        scripts/build.sh --product regdns >&2
    mv "$source/.build/debug/regdns" "$binary"
    rm -rf "$source"
fi
echo "$binary"
