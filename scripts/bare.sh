#!/usr/bin/env bash
# bare.sh [COUNTS]: installs the package into a Debian that has nothing of Swift, with a systemd of its own, and uses it
# there as the installation guide says: over an upgrade, until it is purged, and beside other DNS servers. Needs
# root. The Debians are in $BARE_ROOT (.build/bare) and made when they are missing. $REGDNS is a binary to package in the
# place of a fresh release build, and $BARE_OPTIONS what systemd-nspawn needs for it. Writes "passed failed skipped" to
# the file COUNTS. It also sets up the production guide's cluster on three machines; with BARE_ONLY=cluster, only that.
# If $BARE_PACKAGE names a .deb file, the script builds nothing: it installs that file, registers an instance and
# resolves it. Releases depend on that result, so it then fails instead of skipping.
set -euo pipefail
package=${BARE_PACKAGE:+$(realpath --canonicalize-existing "$BARE_PACKAGE")}
cd "$(dirname "${BASH_SOURCE[0]}")/.."
counts=${1:-/dev/null}
roots=$(realpath --canonicalize-missing "${BARE_ROOT:-.build/bare}")
libraries=libssl3,libsqlite3-0,libstdc++6,libyaml-0-2,zlib1g
megabytes_max=48
passed=0 failed=0
work=$(mktemp -d)
# shellcheck source=scripts/container.sh
source scripts/container.sh
# shellcheck source=scripts/bare-cluster.sh
source scripts/bare-cluster.sh
trap 'halt; halt_machines; rm -rf "$work"' EXIT
read -ra options <<<"${BARE_OPTIONS:-}"

skip() {
    if [ -n "$package" ]; then
        echo "FAIL $1"
        failed=1
        finish
    fi
    echo "skipped: bare: $1"
    echo 0 0 1 >"$counts"
    exit 0
}

finish() {
    echo "$passed passed, $failed failed"
    echo "$passed $failed 0" >"$counts"
    exit $((failed > 0))
}

# check NAME COMMAND…
check() {
    local name=$1
    shift
    if "$@"; then passed=$((passed + 1)); else
        echo "FAIL $name"
        failed=$((failed + 1))
    fi
}

# is TEXT COMMAND…: whether the command prints the text in there, and nothing else.
is() {
    local expected=$1 got
    shift
    got=$(inside "$@" 2>&1) || true
    [ "$got" = "$expected" ] || { echo "  $*: '$got' instead of '$expected'" && return 1; }
}

# quietly COMMAND…: runs it in there and shows what it says only when it fails.
quietly() { inside "$@" >"$work/output" 2>&1 || { tail -n 20 "$work/output" && return 1; }; }
install_package() { quietly apt-get install --yes --allow-downgrades -o Dpkg::Use-Pty=0 "/packages/$1"; }
answers_at() { is 10.0.0.7 regdns lookup web.skydns.local A --dns "$1"; }
process() { inside systemctl show --property=MainPID --value "$1"; }

is_small() { [ "$(inside stat --format=%s /usr/bin/regdns)" -lt $((megabytes_max * 1000000)) ]; }
# It is the service's own user, which may open port 53 and nothing else that root may.
is_confined() {
    local main
    main=$(process regdns)
    is regdns stat --format=%U "/proc/$main" && is $'CapEff:\t0000000000000400' grep CapEff "/proc/$main/status"
}
reloads() {
    local before
    before=$(process regdns)
    quietly systemctl reload regdns && is "$before" systemctl show --property=MainPID --value regdns
}
# For who asks systemd alone.
says_how_it_is() { [[ $(inside systemctl show --property=StatusText --value regdns) == 'Ready: dns='* ]]; }
# What an earlier release has stored is there before and after the upgrade.
survives_upgrade() {
    local before after
    install_package "$older" && quietly systemctl stop regdns && quietly rm -rf /var/lib/regdns || return
    quietly cp -r "/released/$1" /var/lib/regdns && quietly chown -R regdns: /var/lib/regdns || return
    quietly systemctl start regdns && before=$(inside regdns list --instances) || return
    install_package "$newer" && is "regdns $version" regdns --version || return
    after=$(inside regdns list --instances)
    if [ "$(ids <<<"$before" | wc -l)" -lt 3 ] || [ "$(ids <<<"$before")" != "$(ids <<<"$after")" ]; then
        echo "  before: $before"$'\n'"  after: $after"
        return 1
    fi
}
ids() { grep -o '"id":"[^"]*"' | sort; }
# As the head of its unit says.
takes_sockets() {
    quietly systemctl stop regdns && quietly systemctl enable --now regdns.socket && quietly systemctl start regdns &&
        quietly regdns add web 10.0.0.7:8000 --lease never && answers_at 127.0.0.1:53
}
# All files but those in which Debian notes what it has done.
files() {
    local path others=(-false)
    for path in /proc /sys /run /tmp /packages /released /var/cache /var/log/{apt,journal} /var/lib/{apt,dpkg}; do
        others+=(-o -path "$path")
    done
    inside find / -xdev '(' "${others[@]}" ')' -prune -o -print | sort
    inside cat /etc/passwd /etc/group
}
# leaves COMMAND PATTERN: that nothing is left after it but what the pattern names.
leaves() {
    local left
    quietly apt-get "$1" --yes regdns || return
    left=$(files | diff "$work/before" - | grep '^[<>]' | grep --invert-match --extended-regexp "$2") || true
    [ -z "$left" ] || { echo "$left" | head -n 20 && return 1; }
}

# first_use FILE: installs a package, registers an instance and resolves it.
first_use() {
    check 'it is installed' install_package "$1"
    check 'it runs' is active systemctl is-active regdns
    check 'it registers' quietly regdns add web 10.0.0.7:8000 --lease never
    check 'it answers at port 53' answers_at 127.0.0.1:53
}

plain() {
    files >"$work/before"
    first_use "$older"
    check "it is smaller than $megabytes_max MB" is_small
    check 'its user may do nothing else' is_confined
    check 'it reloads' reloads
    check 'systemd knows how it is' says_how_it_is
    local data
    for data in stopped killed member; do check "it survives an upgrade: $data" survives_upgrade "$data"; done
    check 'it takes the sockets of systemd' takes_sockets
    check 'removing it leaves settings, data and their user' leaves remove \
        '^> (/etc/regdns|/var/lib/regdns|/var/log/regdns|/var/lib/private|regdns:x:)'
    check 'purging it leaves nothing' leaves purge '^$'
}

# guide_commands TITLE: prints the code blocks of a section of the installation guide.
guide_commands() {
    awk -v title="## $1" '/^## / { here = $0 == title } here && /^```/ { code = !code; next } here && code' \
        docs/start/installation.md
}
by_guide() {
    local commands
    commands=$(guide_commands 'Change the configuration' | sed 's/sudo -u regdns/runuser -u regdns --/; s/sudo //')
    [ -n "$commands" ] || { echo '  the guide has no such section' && return 1; }
    install_package "$newer" && quietly regdns add web 10.0.0.7:8000 --lease never &&
        quietly bash -ec "$commands" && answers_at 127.0.0.1:53
}

# beside UNIT ADDRESS: regdns is installed where that unit answers port 53, and the unit asks regdns once what the
# installation says is done.
beside() {
    local unit=$1 before
    quietly sh -c 'echo stop-dns-rebind >>/etc/dnsmasq.conf; echo "hosts: files dns" >/etc/nsswitch.conf' || return
    quietly systemctl start "$unit" || return
    before=$(process "$unit")
    install_package "$newer" && grep -A 3 '^regdns serves' "$work/output" >"$work/advice" || return
    is "$before" systemctl show --property=MainPID --value "$unit" && is active systemctl is-active regdns || return
    quietly regdns add web 10.0.0.7:8000 --lease never && answers_at 127.0.0.1:5354 || return
    if [ "$unit" = named ]; then
        quietly sh -ec 'cat /usr/share/regdns/named.conf >>/etc/bind/named.conf.local
            sed -i "s/^};/    validate-except { \"skydns.local\"; };\n};/" /etc/bind/named.conf.options; rndc reconfig'
    else
        quietly sh -ec "$(sed -n 's/^To resolve skydns.local through [^:]*: //p; s/^Then run: //p' "$work/advice")"
    fi || { cat "$work/advice" && return 1; }
    answers_at "$2" && nameserver "${2%:*}" && quietly regdns doctor web.skydns.local
}
# shellcheck source=scripts/bare-resolved.sh
source scripts/bare-resolved.sh

[ "$(id -u)" -eq 0 ] || skip 'a Debian of its own can only be made by root'
scripts/install-packages.sh debootstrap systemd-container procps iproute2 ||
    skip 'debootstrap or systemd-nspawn cannot be installed'
make_root "$roots/plain" "systemd,systemd-sysv,$libraries" || skip 'debootstrap cannot make a Debian here'
if [ -n "$package" ]; then
    install -D --mode=644 "$package" "$work/packages/regdns.deb"
    boot "$roots/plain" "${options[@]}" "--bind-ro=$work/packages:/packages" ||
        skip 'systemd-nspawn cannot boot a Debian here'
    first_use regdns.deb
    version=$(dpkg-deb --field "$package" Version | tr '~' -)
    check "the binary has the package's version" is "regdns $version" regdns --version
    finish
fi
make_root "$roots/others" \
    "systemd,systemd-sysv,$libraries,dnsmasq,bind9,dbus,systemd-resolved,libnss-resolve,curl,libpam-systemd,network-manager" ||
    skip 'debootstrap cannot make a Debian here'
for unit in dnsmasq named systemd-resolved NetworkManager; do systemctl --quiet --root="$roots/others" disable "$unit"; done

mkdir "$work/packages"
export EFFORT=0 PACKAGES=$work/packages
scripts/package.sh
newer=$(basename "$work"/packages/*.deb)
version=$(cut -d _ -f 2 <<<"$newer")
older=${newer/_${version}_/_0.0.1_}
REGDNS=${REGDNS:-.build/release/regdns} VERSION=0.0.1 scripts/package.sh
options+=("--bind-ro=$work/packages:/packages" "--bind-ro=$PWD/Tests/Released/c732a75:/released")

boot "$roots/plain" "${options[@]}" || skip 'systemd-nspawn cannot boot a Debian here'
if [ "${BARE_ONLY:-}" = cluster ]; then
    halt
    check_cluster || true
    finish
fi
plain
# afresh FOLDER NAME COMMAND…: a check in a Debian that has not seen regdns yet.
afresh() {
    halt
    boot "$roots/$1" "${options[@]}"
    check "${@:2}"
}
afresh plain "a registration survives the installation guide's reload and restart" by_guide
afresh others 'dnsmasq keeps port 53 and asks regdns' beside dnsmasq 127.0.0.1:53
afresh others 'BIND keeps port 53 and asks regdns' beside named 127.0.0.1:53
afresh others 'systemd-resolved asks regdns' beside systemd-resolved 127.0.0.53:53
for sources in 'files dns' 'files resolve [!UNAVAIL=return] dns'; do
    afresh others "a machine with a global DNS= and 'hosts: $sources' is set up" prepare_resolved "$sources"
    check_resolved
done
halt
check_cluster || true
finish
