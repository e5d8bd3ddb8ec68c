#!/usr/bin/env bash
# clean-machine.sh [COUNTS]: follows the README and the Dockerfile in a minimal Debian that has only Swift and Swift's
# dependencies. Each step of clean-machine-step.sh gets a new copy of that system and of the sources, so that one step
# cannot hide what another fails to install. They share only the compiled code.
# $CLEAN_STEPS repeats some steps with the compiled code of the last run. Needs root. Writes "passed failed skipped" to
# the file COUNTS.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
counts=${1:-/dev/null}
work=$PWD/.build/clean
# The packages of the official Swift image for Debian 12. They include neither make nor a Python interpreter.
swift_packages=binutils,ca-certificates,gcc,git,libcurl4-openssl-dev,libedit-dev,libicu-dev,libncurses-dev
swift_packages+=,libpython3-dev,libsqlite3-dev,libstdc++-12-dev,libxml2-dev,pkg-config,tzdata,uuid-dev
# shellcheck source=scripts/container.sh
source scripts/container.sh
# Some tests create namespaces and load BPF programs, as root can on a real machine.
options=(--capability=all --system-call-filter=bpf)
# The soft limit of a login shell.
options+=("--rlimit=RLIMIT_NOFILE=1024:$(ulimit -Hn)")

# Links the toolchain's programs one by one, because its directory may be /usr/bin, which has everything else too.
share_toolchain() {
    local prefix program
    prefix=$(swift -print-target-info | sed -n 's|.*"runtimeResourcePath": "\(.*\)/lib/swift".*|\1|p')
    options+=("--bind-ro=${prefix:?}:/opt/swift/usr")
    for program in "$prefix"/bin/{swift*,clang*,llvm-*,ld.lld}; do
        ln --symbolic --force "/opt/swift/usr/bin/${program##*/}" "$work/root/usr/local/bin"
    done
}

# The steps download packages as this machine does: with its resolver, proxy, private CAs and Git mirrors.
share_network_settings() {
    local name key value mirror config=$work/root/etc/gitconfig
    options+=(--resolv-conf=replace-host)
    printf '127.0.0.1 localhost\n127.0.1.1 clean\n::1 localhost\n' >"$work/root/etc/hosts"
    for name in {http,https,no}_proxy {HTTP,HTTPS,NO}_PROXY PIP_INDEX_URL PIP_DEFAULT_TIMEOUT; do
        if [ -n "${!name:-}" ]; then options+=("--setenv=$name"); fi
    done
    cp --recursive --dereference /usr/local/share/ca-certificates "$work/root/usr/local/share"
    chroot "$work/root" update-ca-certificates >/dev/null
    : >"$config"
    while read -r key value; do
        git config --file "$config" --add "$key" "$value"
        mirror=${key#url.}
        mirror=${mirror%.insteadof}
        if [ -d "$mirror" ]; then
            options+=("--bind-ro=$mirror")
            # Git refuses to read a repository that belongs to another user.
            git config --file "$config" safe.directory '*'
        fi
    done < <(git config --get-regexp '^url\..*\.insteadof$')
}

# Makes a clone with the uncommitted changes. Files retain their times, so that only changed ones are compiled again.
copy_sources() {
    local clone=$work/source
    mkdir -p "$clone"
    find "$clone" -mindepth 1 -maxdepth 1 ! -name .build ! -name Package.resolved -exec rm -rf {} +
    rm -rf "$clone/.build/lint"
    git ls-files -z --cached --others --exclude-standard |
        tar --create --format=posix --ignore-failed-read --null --files-from=- | tar --extract --directory="$clone"
    chown --recursive root: "$clone"
    git -C "$clone" init --quiet
    git -C "$clone" fetch --quiet --depth=1 "$PWD" HEAD
    git -C "$clone" reset --quiet FETCH_HEAD
}

run_step() {
    rm -rf "$work/tmp"
    install --directory --mode=1777 "$work/tmp"
    systemd-nspawn --quiet --register=no --keep-unit --as-pid2 --console=pipe --machine="regdns-$$" --hostname=clean \
        --volatile=overlay --directory="$work/root" --bind="$work/source:/source" --bind="$work/tmp:/tmp" \
        "${options[@]}" /source/scripts/clean-machine-step.sh "$1" </dev/null
}

if [ "$(id -u)" -ne 0 ]; then
    echo 'skipped: clean: only root can create the Debian system'
    echo 0 0 1 >"$counts"
    exit
fi
scripts/install-packages.sh debootstrap systemd-container
make_root "$work/root" "$swift_packages"
share_toolchain
share_network_settings
if [ -z "${CLEAN_STEPS:-}" ]; then rm -rf "$work/source"; fi
# systemd-nspawn leaves this directory behind unless /run is a tmpfs.
trap 'rmdir "/run/systemd/nspawn/propagate/regdns-$$" 2>/dev/null || true' EXIT
passed=0 failed=0
for step in ${CLEAN_STEPS:-run dockerfile test-as-user test}; do
    echo "== clean machine: $step"
    start=$SECONDS
    copy_sources
    if run_step "$step"; then
        echo "$step: ok, $((SECONDS - start)) s"
        passed=$((passed + 1))
    else
        echo "FAIL $step"
        echo "repeat with: CLEAN_STEPS=$step scripts/clean-machine.sh"
        failed=$((failed + 1))
    fi
done
echo "$passed $failed 0" >"$counts"
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
