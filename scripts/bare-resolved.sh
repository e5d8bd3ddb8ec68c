# shellcheck shell=bash
# The checks of bare.sh for systemd-resolved, on a machine whose global DNS= is a mock upstream.

nameserver() { quietly sh -ec "rm -f /etc/resolv.conf; echo 'nameserver $1' >/etc/resolv.conf"; }
resolves() { is "$2" sh -c "getent hosts $1 | cut -d ' ' -f 1"; }
resolves_external() { quietly resolvectl flush-caches && resolves www.example.org 192.0.2.80; }
works() { resolves web.v1.skydns.local 10.0.0.7 && resolves_external && quietly regdns doctor web.v1.skydns.local; }

is_unmanaged() {
    quietly timeout 30 sh -c 'until networkctl list regdns | grep -q unmanaged; do sleep 0.1; done' && works
}

# diagnoses PATTERN: whether `regdns doctor` fails, with a failed step that matches.
diagnoses() {
    local report
    if ! report=$(inside regdns doctor 2>&1) && grep -qE "^failed +$1" <<<"$report"; then return 0; fi
    echo "$report"
    return 1
}

# after SCRIPT CHECK…: runs the script in the machine, and then the check. The reset lifts systemd's limit on restarts.
after() { quietly sh -ec "systemctl reset-failed; $1" && "${@:2}"; }

# prepare_resolved SOURCES: the sources are for the hosts line of nsswitch.conf.
prepare_resolved() {
    quietly dnsmasq --conf-file=/dev/null --no-resolv --bind-interfaces --listen-address=192.0.2.1 \
        --host-record=www.example.org,192.0.2.80 '--address=/#/' &&
        after "echo 'hosts: $1' >/etc/nsswitch.conf; echo DNS=192.0.2.1 >>/etc/systemd/resolved.conf
            systemctl enable --now systemd-resolved" install_package "${newer:?}" &&
        quietly curl --fail http://127.0.0.1:8080/api/v1/instances --json \
            '{"service_name":"web","tags":["v1"],"ttl":600,"endpoint":{"type":"tcp","value":"10.0.0.7:80"}}'
}

check_resolved() {
    local restart='systemctl restart systemd-resolved' folder=/etc/systemd/resolved.conf.d guide
    guide=$(guide_commands 'Use regdns from the system resolver')
    check 'doctor finds the missing route' diagnoses 'systemd-resolved +has no route'
    check 'doctor finds the drop-in beside a global DNS=' \
        after "install -D -m 644 /usr/share/regdns/resolved.conf $folder/regdns.conf; $restart" \
        diagnoses 'systemd-resolved +the global DNS= setting mixes'
    check "the guide's steps work beside the drop-in" after "$(sed -n 's/^sudo //p' <<<"$guide")" works
    check 'they survive a restart of systemd-resolved' after "rm $folder/regdns.conf; $restart" works
    check "the machine's own name still has its real address first" \
        is 192.0.2.1 sh -c "getent ahostsv4 \$(hostname) | sed 's/ .*//; q'"
    check 'the links have no IPv6 address' is 0 grep -c regdns /proc/net/if_inet6
    check 'systemd-networkd leaves the links alone' after "
        printf '[Match]\nName=!lo lan*\n[Network]\nDHCP=yes\n' >/etc/systemd/network/99-all.network
        systemctl start systemd-networkd; systemctl restart regdns-resolved systemd-networkd" is_unmanaged
    check 'external names resolve while regdns is stopped' after 'systemctl stop regdns' resolves_external
    check 'doctor finds the stopped server' diagnoses 'dns-port +regdns is not running'
    check 'service names resolve when it is back' after 'systemctl start regdns' works
    check 'doctor finds the stopped resolver' \
        after 'systemctl stop systemd-resolved' diagnoses 'systemd-resolved +127.0.0.53 cannot be reached'
    check 'doctor does not start it' is inactive systemctl is-active systemd-resolved
    check 'the route returns with the resolver' after "$restart" works
    check 'the unit can be undone' after 'systemctl disable --now regdns-resolved' resolves web.v1.skydns.local ''
    check "the guide's drop-in for a remote server works" after "
        ip address add 10.0.0.5/32 dev lan0
        printf '%s\n' REGDNS_DNS=10.0.0.5:53 REGDNS_FORWARD=192.0.2.1 >/etc/regdns/environment
        echo '$(grep -v '^sudo ' <<<"$guide")' >$folder/zz-regdns.conf; systemctl restart regdns; $restart" works
    check 'the supplied drop-in works without a global DNS=' after "
        rm /etc/regdns/environment $folder/*; cp /usr/share/regdns/resolved.conf $folder
        sed -i /^DNS=/d /etc/systemd/resolved.conf; $restart; resolvectl dns lan0 192.0.2.1
        systemctl restart regdns" works
    check 'NetworkManager leaves the links alone' \
        after 'systemctl start NetworkManager; systemctl restart regdns-resolved' \
        is 2 sh -c "nmcli --terse device | grep -c '^regdns.*:unmanaged'"
    check 'removing the package removes the link' \
        after "rm $folder/*; $restart; systemctl enable --now regdns-resolved; apt-get remove --yes regdns" \
        is '' find /sys/class/net -name 'regdns*'
    check 'installing it again restores the route' \
        after "apt-get install --yes /packages/$newer" resolves web.v1.skydns.local 10.0.0.7
    check 'purging it warns about a machine without another nameserver' purge_warns
    check 'purging it removes the link and the unit' is '' find /sys/class/net /etc/systemd/system -name 'regdns*'
}

purge_warns() { nameserver 127.0.0.1 && [[ $(inside apt-get purge --yes regdns 2>&1) == *'lists only 127.0.0.1'* ]]; }
