#!/usr/bin/env bash
# package-test.sh [COUNTS]: makes the packages of $REGDNS and looks at what is in them: files, manual pages,
# completions, units, and what lintian says. scripts/bare.sh installs them. Writes "passed failed skipped" to the file
# COUNTS.
# shellcheck disable=SC2016 # other shells expand it
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
binary=$(realpath "${REGDNS:-$(source scripts/swift-options.sh && echo "$built_regdns")}")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
passed=0 failed=0

# check NAME COMMAND…: that the command succeeds and prints nothing.
check() {
    local name=$1 output
    shift
    if output=$("$@" 2>&1) && [ -z "$output" ]; then passed=$((passed + 1)); else
        echo "FAIL $name: ${output:-status is not 0}" | head -n 12
        failed=$((failed + 1))
    fi
}

make_packages() {
    PACKAGES=$work/packages EFFORT=0 REGDNS=$binary scripts/package.sh >"$work/log" 2>&1 || cat "$work/log"
}
prerelease_sorts_first() {
    PACKAGES=$work/prerelease EFFORT=0 REGDNS=$binary VERSION=1.0.0-rc1 scripts/package.sh >"$work/log" 2>&1 &&
        dpkg --compare-versions "$(dpkg-deb --field "$work"/prerelease/*.deb Version)" lt 1.0.0
}
are_there() {
    local path
    for path; do [ -e "$root/$path" ] || echo "$path is missing"; done
}
# page FILE: prints what is wrong with it.
page() { MANWIDTH=200 man --warnings --encoding=UTF-8 --local-file "$root/usr/share/man/$1" >"$work/page"; }
# Every verb, and every setting, has its place.
page_names() {
    local word
    page "$1"
    for word in "${@:2}"; do grep -q -- "^ *$word\b" "$work/page" || echo "$1 does not have $word"; done
}
has_no_errors() {
    # A debug build finds Swift's libraries by a path of its own.
    lintian --allow-root --tag-display-limit 0 --fail-on error --suppress-tags custom-library-search-path "$package" |
        grep '^E: ' || true
}
# Of the unpacked package, as if it were installed.
verifies() {
    sed --in-place "s,=/usr/bin/regdns,=$root/usr/bin/regdns," "$units"/*
    MANPATH=$root/usr/share/man systemd-analyze verify "$units"/*
}
is_confined() {
    systemd-analyze security --offline=true --threshold=20 "$units/regdns.service" >"$work/security" ||
        tail -n 1 "$work/security"
}

check 'the packages are made' make_packages
package=$(echo "$work"/packages/*.deb)
root=$work/root
check 'a prerelease is older than its release' prerelease_sorts_first
check 'the package can be unpacked' dpkg-deb --extract "$package" "$root"
check 'all programs and files are there' are_there \
    usr/bin/{regdns,a8registry,registrator,registry,registry-cli,registry-service} etc/regdns/regdns.yaml usr/share/doc/regdns/copyright usr/share/man/man1/{regdns,registrator}.1.gz
check 'the schema of catalog files is there' cmp deploy/catalog.schema.json "$root/usr/share/regdns/catalog.schema.json"
mapfile -t verbs < <("$binary" --help | sed -n 's/^  \([a-z][a-z-]*\)  .*/regdns \1/p')
mapfile -t settings < <("$binary" check-config --output json | grep -o '"name":"[^"]*"' | cut -d '"' -f 4)
check 'regdns(1) has every verb' page_names man1/regdns.1.gz "${verbs[@]}"
check 'regdns.yaml(5) has every setting' page_names man5/regdns.yaml.5.gz "${settings[@]}"
# The scripts' own variables, such as REGDNS_SEED, would cause a warning.
check 'the settings file is accepted' bash -c 'env -i "$0" check-config --config "$1" --data-dir "$2" >/dev/null' \
    "$binary" "$root/etc/regdns/regdns.yaml" "$work"
check 'bash completes' bash -c 'source "$0" && complete -p regdns >/dev/null' \
    "$root/usr/share/bash-completion/completions/regdns"
if command -v zsh >/dev/null; then
    check 'zsh completes' zsh -fc 'fpath=(${0:h} $fpath); autoload -U compinit; compinit -D -u
        [ "$_comps[regdns]" = _regdns ] && autoload +X _regdns' "$root/usr/share/zsh/vendor-completions/_regdns"
fi
units=$root/usr/lib/systemd/system
check 'systemd takes the units' verifies
check 'the service is confined' is_confined
check 'lintian finds no errors' has_no_errors

[ $# -eq 0 ] || echo "$passed $failed 0" >"$1"
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
