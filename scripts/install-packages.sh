#!/usr/bin/env bash
# install-packages.sh PACKAGE…: installs the Debian packages that are missing, and shows what it does. It leaves
# their services stopped and disabled.
set -euo pipefail

missing=()
for package in "$@"; do
    if ! dpkg-query --show --showformat='${db:Status-Status}' "$package" 2>/dev/null | grep -qx installed; then
        missing+=("$package")
    fi
done
[ ${#missing[@]} -gt 0 ] || exit 0

if ! command -v apt-get >/dev/null; then
    echo "regdns: packages: ${missing[*]} are missing and there is no apt-get; install them by hand" >&2
    exit 2
fi
as_root=()
if [ "$(id -u)" -ne 0 ]; then
    if ! command -v sudo >/dev/null; then
        echo "regdns: packages: ${missing[*]} are missing; install them as root" >&2
        exit 2
    fi
    as_root=(sudo --preserve-env=DEBIAN_FRONTEND)
fi
export DEBIAN_FRONTEND=noninteractive
root=${DPKG_ROOT:-}

# Includes the packages whose installation failed halfway.
installed() {
    dpkg-query --show --showformat='${db:Status-Status} ${binary:Package}\n' |
        awk '$1 != "not-installed" && $1 != "config-files" { print $2 }'
}

# Debian enables a package's services when it installs it. This disables those of the packages that are new, including
# dependencies, so that the machine boots as it did before.
disable_new_services() {
    local file
    installed | grep --invert-match --line-regexp --fixed-strings "$before" |
        xargs --no-run-if-empty dpkg-query --listfiles |
        grep -E '^(/usr)?/lib/systemd/system/[^/@]+\.(service|socket|timer|path)$|^/etc/init\.d/[^/]+$' |
        while read -r file; do
            if [[ $file = /etc/init.d/* ]]; then
                "${as_root[@]}" update-rc.d "${file##*/}" disable
            else
                # Unlike systemctl, this exists on every Debian system. It expects to be called by a package.
                "${as_root[@]}" env DPKG_MAINTSCRIPT_PACKAGE=regdns deb-systemd-helper disable "${file##*/}"
            fi || echo "regdns: packages: could not disable ${file##*/}; it may start at the next boot" >&2
        done || true
}

# Servers among the packages (etcd, knot, nsd) are for tests: Debian must not start them as this machine's own.
policy=$root/usr/sbin/policy-rc.d
own_policy=()
before=$(installed)
trap 'disable_new_services; "${as_root[@]}" rm -f "${own_policy[@]}"' EXIT
if [ ! -e "$policy" ]; then
    own_policy=("$policy")
    printf '#!/bin/sh\n# Written while regdns installs test packages; gone afterwards.\nexit 101\n' |
        "${as_root[@]}" tee "$policy" >/dev/null
    "${as_root[@]}" chmod 755 "$policy"
fi
echo "== installing ${missing[*]}"
install() { "${as_root[@]}" apt-get install --yes --no-install-recommends -o Dpkg::Use-Pty=0 "${missing[@]}"; }
# The package lists of a fresh machine are empty or old.
install || { "${as_root[@]}" apt-get update && install; }
