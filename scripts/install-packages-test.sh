#!/usr/bin/env bash
# install-packages-test.sh [COUNTS]: checks that install-packages.sh does not change which services start at boot. The
# real dpkg installs small packages into a temporary root directory. Writes "passed failed skipped" to the file COUNTS.
set -uo pipefail
scripts=$(realpath "$(dirname "${BASH_SOURCE[0]}")")
counts=$(realpath "${1:-/dev/null}")
passed=0 failed=0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work" || exit
export DPKG_ROOT=$work/root PATH=$work/bin:$PATH:/usr/sbin:/sbin
mkdir -p bin root/usr/sbin root/var/lib/dpkg root/etc/rc2.d

# package NAME UNIT: builds a package that enables a systemd unit and an init script, as debhelper's packages do.
package() {
    mkdir -p "$1"/{lib/systemd/system,etc/init.d}
    install -d -m 755 "$1/DEBIAN"
    printf 'Package: %s\nVersion: 1\nArchitecture: all\nMaintainer: test\nDescription: test\n' "$1" >"$1/DEBIAN/control"
    printf '[Install]\nWantedBy=multi-user.target\n' >"$1/lib/systemd/system/$2"
    touch "$1/etc/init.d/$1"
    cat >"$1/DEBIAN/postinst" <<SCRIPT
#!/bin/sh -e
deb-systemd-helper enable $2
ln -sf ../init.d/$1 "\$DPKG_ROOT/etc/rc2.d/S01$1"
SCRIPT
    chmod 755 "$1/DEBIAN/postinst"
    dpkg-deb --build "$1" "$1.deb" >/dev/null
}

# Installs the named packages, and `library` as a dependency of `server`. Fails after it has installed `broken`.
cat >bin/apt-get <<'SCRIPT'
#!/bin/bash
for name in ${*/server/library server}; do
    [ ! -e "$DPKG_ROOT/../$name.deb" ] || dpkg --root "$DPKG_ROOT" --log /dev/null --force-not-root \
        --force-script-chrootless --install "$DPKG_ROOT/../$name.deb" >/dev/null || exit
done
[[ $* != *broken* ]]
SCRIPT
# The real update-rc.d looks for the init script outside DPKG_ROOT.
cat >bin/update-rc.d <<'SCRIPT'
#!/bin/sh
[ "$2" = disable ] && mv "$DPKG_ROOT/etc/rc2.d/S01$1" "$DPKG_ROOT/etc/rc2.d/K01$1"
SCRIPT
printf '#!/bin/sh\nshift\nexec "$@"\n' >bin/sudo
chmod +x bin/*

# check DESCRIPTION EXPECTED PACKAGE…: installs the packages, and compares the exit status, the installed packages, the
# enabled services and the files that are left in /usr/sbin with EXPECTED.
check() {
    local actual
    "$scripts/install-packages.sh" "${@:3}" >log 2>&1
    actual="$?; $(dpkg-query --show --showformat='${Package} ' | xargs); "
    actual+=$(find root/etc/systemd root/etc/rc2.d root/usr/sbin ! -type d ! -name 'K*' -printf '%f\n' |
        LC_ALL=C sort | xargs)
    if [ "$actual" = "$2" ]; then passed=$((passed + 1)); else
        echo "FAIL $1: got '$actual', expected '$2'" && cat log
        failed=$((failed + 1))
    fi
}

package own own.service
package server server.service
package library library.timer
package broken broken.socket
package late late.service
apt-get install own
check 'new packages and their dependencies are disabled' '0; library own server; S01own own.service' own server
check 'so are those of an installation that failed' '1; broken library own server; S01own own.service' broken
echo 'exit 0' >root/usr/sbin/policy-rc.d
check "the machine's own policy stays" '0; broken late library own server; S01own own.service policy-rc.d' late

echo "$passed $failed 0" >"$counts"
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
