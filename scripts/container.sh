# shellcheck shell=bash
# Boots Debian with its own systemd, in namespaces of its own: sourced by bare.sh and clean-machine.sh. Nothing that
# happens in there is kept. Needs root and $work, a folder for the console.
: "${work:?}"
container='' container_init=''

# make_root FOLDER PACKAGES: a small Debian with these packages (separated by commas), unless it is there already.
make_root() {
    [ "$(cat "$1/made" 2>/dev/null)" != "$2" ] || return 0
    rm -rf "$1"
    mkdir -p "$1"
    echo "== making a Debian in $1"
    debootstrap --variant=minbase --include="$2" bookworm "$1" >"$1.log" 2>&1 ||
        { tail -n 5 "$1.log" && return 1; }
    echo "$2" >"$1/made"
}

# boot FOLDER [OPTION OF SYSTEMD-NSPAWN…]: starts what is in the folder, and waits until all of it runs.
boot() {
    local tries
    systemd-nspawn --quiet --register=no --keep-unit --private-network --volatile=overlay --directory="$1" \
        "${@:2}" --machine="regdns-$$" --console=pipe --boot </dev/null >"$work/console" 2>&1 &
    container=$!
    for ((tries = 0; tries < 300; tries++)); do
        kill -0 "$container" 2>/dev/null || break
        container_init=$(pgrep --parent "$container" | head -n 1) || { sleep 0.1 && continue; }
        # It says so itself when the start is over, well or not.
        case $(inside systemctl is-system-running 2>/dev/null) in running | degraded) connect && return; return 1 ;; esac
        sleep 0.1
    done
    cat "$work/console"
    return 1
}

# systemd-resolved asks nobody without a network: it has one, with nobody else in it.
connect() {
    local ip=(nsenter --target "$container_init" --net ip)
    "${ip[@]}" link add lan0 type veth peer name lan1 &&
        "${ip[@]}" address add 192.0.2.1/24 dev lan0 &&
        "${ip[@]}" link set lan0 up && "${ip[@]}" link set lan1 up
}

# inside COMMAND…: runs it in there, as root in a shell would.
inside() {
    nsenter --target "${container_init:?}" --all --wdns=/root env --ignore-environment \
        PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive "$@"
}

# Ends it, with all that runs in there.
halt() {
    [ -n "$container" ] || return 0
    kill -KILL "${container_init:-$container}" 2>/dev/null || true
    wait "$container" 2>/dev/null || true
    rmdir "/run/systemd/nspawn/propagate/regdns-$$" 2>/dev/null || true
    container='' container_init=''
}
