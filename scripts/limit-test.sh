#!/usr/bin/env bash
# limit-test.sh [COUNTS]: checks that limit.sh leaves nothing behind. Writes "passed failed skipped" to the file COUNTS.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
passed=0 failed=0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# As `swift build` does it: a child in a process group of its own, which says who it is.
# shellcheck disable=SC2016 # for the shell that runs it
program='set -m; bash -c "echo \$\$ >\"$0\"; sleep 60; :" & while [ ! -s "$0" ]; do sleep 0.02; done; '

# check NAME EXPECTED STATUS: that the status is right and the child has ended.
check() {
    local child
    # Where nobody asks for their status, ended processes stay as zombies.
    child=$(awk '$3 != "Z"' "/proc/$(<"$work/child")/stat" 2>/dev/null)
    if [ "$3" -eq "$2" ] && [ -z "$child" ]; then passed=$((passed + 1)); else
        echo "FAIL $1: status $3, expected $2; its child: ${child:-has ended}"
        failed=$((failed + 1))
    fi
    rm -f "$work/child"
}

scripts/limit.sh 20 bash -c "$program exit 7" "$work/child"
check 'a command that ends by itself' 7 $?
scripts/limit.sh 1 bash -c "$program sleep 60" "$work/child"
check 'a command that takes too long' 124 $?
scripts/limit.sh --silent "$work/output" 3 bash -c "$program for _ in {1..25}; do echo; sleep 0.2; done; exit 7" \
    "$work/child" >"$work/output"
check 'a long command that keeps printing' 7 $?
scripts/limit.sh --silent "$work/output" 1 bash -c "$program echo; sleep 60" "$work/child" >"$work/output"
check 'a command that falls silent' 124 $?
scripts/limit.sh 20 bash -c "$program sleep 60" "$work/child" &
while [ ! -s "$work/child" ]; do sleep 0.02; done
kill -TERM $!
wait $! 2>/dev/null
check 'a signal' $((128 + 15)) $?
nohup scripts/limit.sh 20 bash -c "$program kill -HUP \$\$" "$work/child" </dev/null &>/dev/null
check 'SIGHUP within a run under nohup' $((128 + 1)) $?

[ $# -eq 0 ] || echo "$passed $failed 0" >"$1"
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
