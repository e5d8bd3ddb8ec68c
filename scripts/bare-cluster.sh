# shellcheck shell=bash disable=SC2016
# The checks of bare.sh for init, invite and join: the production guide on three machines that share a bridge.
declare -A machine_inits=()
machine_groups=() bridge=''

# on MACHINE COMMAND…: runs a function such as `inside` or `is` for that machine.
on() { container_init=${machine_inits[$1]} "${@:2}"; }

# own_groups: prints the script's cgroups in the hierarchies with which systemd tracks processes.
own_groups() {
    local unified named
    unified=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET) &&
        echo "$unified$(sed -n 's/^0:://p' /proc/self/cgroup)"
    named=$(findmnt --noheadings --first-only --types cgroup --options name=systemd --output TARGET) &&
        echo "$named$(sed -n 's/^[0-9]*:name=systemd://p' /proc/self/cgroup)"
    return 0
}

# boot_machine NUMBER FOLDER: boots nNUMBER with the address 192.0.2.1NUMBER, and installs nothing.
# Each machine needs its own cgroup, or its systemd would stop the services of the others.
boot_machine() {
    local name=n$1 groups=() group ip
    for group in $(own_groups); do groups+=("$group/regdns-$$-$name"); done
    machine_groups+=("${groups[@]}")
    mkdir "${groups[@]}" "${work:?}/$name" || return
    machine_inits[$name]=$(work=$work/$name groups=${groups[*]} bash -ec '
        for group in $groups; do echo $$ >"$group/cgroup.procs"; done
        source scripts/container.sh
        boot "$@" >&2 || { halt && exit 1; }
        echo "$container_init"' bash "${roots:?}/$2" "${options[@]:?}") || return
    ip=(nsenter --target "${machine_inits[$name]}" --net ip)
    "${ip[@]}" address flush dev lan0 && "${ip[@]}" address add "192.0.2.1$1/24" dev lan0 &&
        "${ip[@]}" link set lan1 down && "${ip[@]}" link set lan1 netns "$bridge" name "$name" &&
        nsenter --target "$bridge" --net ip link set "$name" master br0 up && on "$name" inside hostname "$name"
}

boot_machines() {
    unshare --net sleep infinity &
    bridge=$!
    while [ "/proc/$bridge/ns/net" -ef /proc/self/ns/net ]; do sleep 0.05; done
    nsenter --target "$bridge" --net ip link add br0 up type bridge &&
        boot_machine 1 plain && boot_machine 2 plain && boot_machine 3 others
}

halt_machines() {
    local group
    [ -n "$bridge" ] || return 0
    kill -KILL "${machine_inits[@]}" "$bridge" 2>/dev/null || true
    wait "$bridge" 2>/dev/null || true
    for group in "${machine_groups[@]}"; do
        timeout 30 sh -c 'while [ -d "$0" ]; do find "$0" -type d -delete 2>/dev/null || sleep 0.1; done' "$group" || :
    done
    machine_inits=() machine_groups=() bridge=''
}

# runs SCRIPT: whether the script succeeds in the machine. Its output is in $work/output.
runs() { quietly timeout 120 bash -eo pipefail -c "$1"; }
eventually() { runs "until $1; do sleep 0.2; done"; }
node_files() { inside sh -c 'cd /etc/regdns && stat --format="%n %U %a" . * && md5sum * && ls /var/lib/regdns'; }

# refuses PATTERN ARGUMENT…: whether regdns fails with that message, and changes no file.
refuses() {
    local before message
    before=$(node_files)
    runs 'tar --create --file=/root/before.tar --directory=/ etc/regdns'
    if message=$(inside timeout 120 regdns "${@:2}" 2>&1) || ! grep --quiet --extended-regexp -e "$1" <<<"$message"; then
        echo "  regdns $2: $message"
        # The next check must not fail because of this one.
        runs 'rm -rf /etc/regdns /var/lib/regdns/gossip.key; tar --extract --file=/root/before.tar --directory=/'
        return 1
    fi
    diff <(echo "$before") <(node_files)
}

# setup_commands BLOCK: prints the commands in that code block of the guide's section on setting up the nodes.
setup_commands() {
    awk -v block="$1" '/^## / { here = $0 == "## Set up the nodes" } here && /^```/ { fences++; next }
        here && fences == 2 * block - 1 && sub(/^(\$ )?sudo /, "")' docs/guides/production-cluster.md
}
is_short() { [ $(($(setup_commands 1 | wc -l) + 2 * $(setup_commands 2 | wc -l))) -le 8 ]; }
joins() { runs "$(setup_commands 2 | sed "s/regdns1\.[^ ]*/$invitation/")"; }

has_modes() {
    is "$(printf '%s\n' 'regdns.yaml root 644' 'client.yaml root 600' 'ca.pem root 644' 'ca.key regdns 600' \
        'jwt.secret regdns 600' 'operator.token regdns 600' '/var/lib/regdns/gossip.key regdns 600')" \
        env --chdir=/etc/regdns stat --format='%n %U %a' regdns.yaml client.yaml ca.pem ca.key jwt.secret \
        operator.token /var/lib/regdns/gossip.key
}
lists_all() { eventually "[ \"\$(regdns members --output table | grep -c ' alive .* yes')\" = 3 ]"; }
resolves_db() { eventually "[ \"\$(regdns lookup db.skydns.local A --dns $1)\" = 10.0.0.9 ]"; }

check_refusals() {
    local file=/etc/regdns/regdns.yaml variables=/etc/regdns/environment
    runs "cp -p $file /root/packaged.yaml; echo 'ttl: 7' >>$file"
    check 'init retains a modified regdns.yaml' refuses --config init
    check 'join retains a modified regdns.yaml' refuses --config join "$invitation"
    runs "cp -p /root/packaged.yaml $file; echo REGDNS_AUTH=none >$variables"
    check 'join reports an overriding variable' refuses REGDNS_AUTH join "$invitation"
    runs "rm $variables; regdns keygen user alice --out /opt/users; install -m 644 /opt/users /root/users
        install -m 644 /opt/users /tmp/users"
    check 'init reports a file that the service cannot read' refuses /opt/users init --users-file /opt/users
    check 'join reports a file that the service cannot read' \
        refuses /opt/users join "$invitation" --users-file /opt/users
    check "init reports a file in a home directory" refuses /root/users init --users-file /root/users
    check "init reports a file that the unit's private /tmp hides" refuses /tmp/users init --users-file /tmp/users
    check 'init reports a data directory that the unit makes read-only' refuses /srv/data init --data-dir /srv/data
    check 'init needs root' runs '! message=$(runuser -u nobody regdns init 2>&1) && grep -E "sudo|root" <<<"$message"'
    runs 'regdns add old 10.0.0.5:80 --lease never'
    check 'join refuses the registry of a running server' refuses 'has a registry' join "$invitation"
    runs 'systemctl stop regdns'
    check 'join refuses the registry of a stopped server' refuses 'has a registry' join "$invitation"
    runs 'rm -r /var/lib/regdns'
}

check_cluster() {
    local name invitation
    boot_machines || { check 'three machines boot' false && halt_machines && return; }
    on n3 quietly systemctl start dnsmasq
    for name in n1 n2 n3; do on $name check "$name: it is installed" install_package "${newer:?}"; done
    check 'the guide has at most eight commands' is_short
    on n1 runs 'regdns keygen token --out jwt.secret; cp -p jwt.secret /etc/regdns'
    on n1 check 'init explains a secret that only root can read' refuses chown init
    on n1 runs 'chown regdns /etc/regdns/jwt.secret'
    on n1 check 'n1: init, start and invite' runs "$(setup_commands 1)"
    invitation=$(sed -n 's/^regdns join //p' "$work/output")
    [ -n "$invitation" ] || { halt_machines && return; }
    on n1 check 'n1: init retains a secret' runs 'cmp /etc/regdns/jwt.secret /root/jwt.secret'
    on n2 check_refusals
    for name in n2 n3; do on $name check "$name: join and start" joins; done
    on n2 check 'n2: the CLI registers without flags' runs 'regdns add db 10.0.0.9:5432 --lease never'
    for name in n1 n2 n3; do
        on $name check "$name: owners and modes" has_modes
        on $name check "$name: it lists three members" lists_all
        on $name check "$name: the service is confined" is_confined
    done
    on n1 check 'n1: DNS on loopback' resolves_db 127.0.0.1:53
    on n1 check 'n2: DNS on port 53' resolves_db 192.0.2.12:53
    on n1 check 'n3: DNS on port 5354, beside dnsmasq' resolves_db 192.0.2.13:5354
    on n3 check 'n3: dnsmasq still runs, and the environment sets no listener' \
        runs 'systemctl is-active dnsmasq && ! grep -E "^REGDNS_(DNS|HTTP)=" /etc/regdns/environment'
    on n3 check 'curl verifies every node, for any user' runs 'for n in 1 2 3; do
        runuser -u nobody -- curl --fail --cacert /etc/regdns/ca.pem https://192.0.2.1$n:8080/readyz; done'
    on n2 check "other users do not get the operator's token" runs '! runuser -u nobody regdns members'
    on n2 check 'n2: repeating join changes nothing' runs "regdns join $invitation | grep 'nothing was changed'"
    on n2 check "keys rotate works in the unit's sandbox" runs 'cp /var/lib/regdns/gossip.key old.key
        regdns keygen gossip --out new.key; regdns keys rotate --old old.key --new new.key'
    for name in n1 n2 n3; do
        on $name check "$name: it has stored the new key" is "$(on n2 inside cat new.key)" cat /var/lib/regdns/gossip.key
    done
    on n1 check 'n1: an upgrade retains the setup' install_package "${older:?}"
    on n3 check 'n3: it restarts' runs 'systemctl restart regdns'
    for name in n1 n3; do on $name check "$name: it lists three members again" lists_all; done
    on n3 check 'purging the package removes the secrets' \
        runs 'apt-get purge --yes regdns; ! ls -R /etc/regdns && ! ls -R /var/lib/regdns'
    halt_machines
}
