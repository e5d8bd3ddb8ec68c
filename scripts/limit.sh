#!/usr/bin/env bash
# limit.sh SECONDS COMMAND…: runs the command for so long at most; after that the status is 124. However it ends, and also
# when a signal ends this script, all ends that it has started: `swift build` puts compilers into process groups of their
# own, which no signal to it reaches. One session holds them all.
# limit.sh --silent FILE SECONDS COMMAND…: the same, but the time starts again whenever FILE grows.
set -uo pipefail
watched=
if [ "$1" = --silent ]; then
    watched=$2
    shift 2
fi
seconds=$1
shift
signal=
for name in INT TERM HUP; do
    # shellcheck disable=SC2064 # the name of now
    trap "signal=$name" "$name"
done
# A shell makes background commands ignore INT and QUIT, and nohup adds HUP. Tests send all three.
setsid env --default-signal=INT,QUIT,HUP "$@" </dev/null &
session=$!
await_silence() {
    local size last=0 silent=0
    while ((silent++ < seconds)); do
        sleep 1
        size=$(stat --format %s "$watched")
        if [ "$size" != "$last" ]; then last=$size silent=0; fi
    done
}
if [ -n "$watched" ]; then await_silence & else sleep "$seconds" & fi
clock=$!
status=0
wait -n "$session" "$clock" || status=$?
kill "$clock" 2>/dev/null

# nobody [OPTION…]: waits for ten seconds until the session has no process (that is no zombie).
nobody() {
    local tries
    for ((tries = 0; tries < 100; tries++)); do
        pgrep --session "$session" --runstates D,R,S,T "$@" >/dev/null || return 0
        sleep 0.1
    done
    return 1
}

if kill -0 "$session" 2>/dev/null; then
    status=124
    # A build that is asked so keeps what it has compiled.
    kill -INT -- "-$session"
    nobody --pgroup "$session"
fi
for kind in TERM KILL; do
    pkill "-$kind" --session "$session" || break
    nobody && break
done
if [ -n "$signal" ]; then
    trap - "$signal"
    kill -s "$signal" $$
fi
exit "$status"
