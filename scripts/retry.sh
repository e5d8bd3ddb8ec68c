# shellcheck shell=bash
# The two tiers retry each failed test or suite once, after all lanes have ended, in case it failed because of their load.
# A script calls collect_failures before it starts its lanes, and retry_failures after finish_lanes.

# With more failures than this, the change is broken, and nothing is retried.
retries_max=10

# report_failure COMMAND [COUNT SELECTOR]: prints the command that repeats a failed test or suite. With SELECTOR, it may
# be retried, and accounts for COUNT failures.
report_failure() {
    echo "repeat with: $1"
    if [ $# -gt 1 ] && [ -n "${RETRY_LIST:-}" ]; then printf '%s\t%s\t%s\n' "$@" >>"$RETRY_LIST"; fi
}

# Prints the assignments that select the current build, each followed by a space.
build_variables() {
    if [ "${CONFIGURATION:-debug}" != debug ]; then printf 'CONFIGURATION=%s ' "$CONFIGURATION"; fi
    if [ "${INCREMENTAL:-0}" != 0 ]; then printf 'INCREMENTAL=1 '; fi
}

# collect_failures FILE
collect_failures() {
    export RETRY_LIST=$1
    : >"$RETRY_LIST"
}

# retry_failures COUNTS RUN: calls `RUN OWN_COUNTS SELECTOR` for each collected failure. One that passes now is printed as
# flaky, and counts as passed in the file COUNTS. Fails if any failure remains.
retry_failures() {
    local passed failed skipped failures=() failure command count selector own=${RETRY_LIST:-}.counts
    read -r passed failed skipped <"$1"
    if [ -n "${RETRY_LIST:-}" ]; then readarray -t failures <"$RETRY_LIST"; fi
    unset RETRY_LIST
    if [ "${#failures[@]}" -gt "$retries_max" ]; then failures=(); fi
    for failure in "${failures[@]}"; do
        IFS=$'\t' read -r command count selector <<<"$failure"
        echo "-- once more, alone: $selector"
        : >"$own"
        # A run that selected no test, or skipped one, proves nothing.
        if "$2" "$own" "$selector" && [[ $(<"$own") =~ ^[1-9][0-9]*\ 0\ 0$ ]]; then
            echo "flaky: $command"
            passed=$((passed + count)) failed=$((failed - count))
        fi
    done
    echo "$passed $failed $skipped" >"$1"
    [ "$failed" -eq 0 ]
}
