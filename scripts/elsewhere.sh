#!/usr/bin/env bash
# elsewhere.sh [COUNTS]: makes the package of docs/guides/swift-client.md in another folder, which depends on this repository by
# a local URL, builds it with the page's code, and runs it against $REGDNS (default: a fresh build). Then the same with the
# trait ServiceLifecycle. Writes "passed failed skipped" to the file COUNTS.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
counts=${1:-/dev/null}
if [ -z "${REGDNS:-}" ]; then
    scripts/install-build.sh && scripts/build.sh --product regdns || exit 2
    REGDNS=$PWD/.build/${CONFIGURATION:-debug}/regdns
fi
work=$(mktemp -d)
# shellcheck source=scripts/server.sh
source scripts/server.sh
trap 'stop_all_servers; rm -rf "$work"' EXIT
# What this package's own builds are told says nothing there.
unset SWIFTPM_BUILD_DIR REGDNS_ONLY REGDNS_SCRATCH

passed=0 failed=0
check() {
    local name=$1
    shift
    if "$@" >"$work/check.log" 2>&1; then passed=$((passed + 1)); else
        echo "FAIL $name"
        tail -n 30 "$work/check.log"
        failed=$((failed + 1))
    fi
}

# The sources as they are now, as a repository of one commit.
mkdir -p "$work/regdns" "$work/web/Sources/web"
git ls-files -co --exclude-standard -z | while IFS= read -r -d '' file; do
    [ ! -e "$file" ] || printf '%s\0' "$file"
done | tar --null --files-from=- -cf - | tar -xf - -C "$work/regdns"
git -C "$work/regdns" init --quiet --initial-branch=main
git -C "$work/regdns" add --all
git -C "$work/regdns" -c user.name=regdns -c user.email=regdns@localhost commit --quiet --message 'The sources'

awk '/^```swift/ { inside = 1; next } /^```/ { if (inside) exit } inside' docs/guides/swift-client.md |
    sed "s|file:///srv/regdns|file://$work/regdns|" >"$work/web/Package.swift"
cp Tests/RegistryClientTests/Tutorial.swift "$work/web/Sources/web"
cat >"$work/web/Sources/web/main.swift" <<'SWIFT'
import DNSWire

try await Tutorial.run(server: CommandLine.arguments[1]) { print($0) }
let places = try await Tutorial.places(of: "web.skydns.local") { query in
    let asked = try Message(reading: query)
    return ResponseWriter(limit: 512, id: asked.id, question: asked.questions.first).finish()
}
print("\(places.count) places")
SWIFT

build() { swift build --package-path "$work/web" ${JOBS:+--jobs "$JOBS"} "$@"; }
run() {
    "$work/web/.build/debug/web" "http://$server_http" >"$work/said" && cat "$work/said" &&
        grep -q 'resolves as \["web.skydns.local"' "$work/said" && grep -qx '0 places' "$work/said"
}
# A warning of ours would be one for all who depend on this package.
quiet() { ! grep 'warning:' "$work/build.log"; }
# Of all packages that the server needs only SwiftNIO's come along.
few() { [ "$(find "$work/web/.build/checkouts" -mindepth 1 -maxdepth 1 | wc -l)" -le 5 ]; }

start_server elsewhere --dns 127.0.0.1:0 --http 127.0.0.1:0 --etcd off --forward off || exit 1
start=$SECONDS
check 'the package builds' build
cp "$work/check.log" "$work/build.log"
echo "built in $((SECONDS - start)) s"
check 'it builds without warnings' quiet
check 'it fetches few packages' few
check 'it runs' run

lifecycle='.package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0")'
sed -i "s|branch: \"main\")|branch: \"main\", traits: [\"ServiceLifecycle\"]), $lifecycle|
    s|\.product(name: \"DNSWire\"|.product(name: \"ServiceLifecycle\", package: \"swift-service-lifecycle\"), &|" \
    "$work/web/Package.swift"
# A trait defines its compilation condition only in the package that declares it.
check 'it builds with the trait' build -Xswiftc -DServiceLifecycle
check 'it runs with the trait' run

echo "$passed $failed 0" >"$counts"
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
