# shellcheck shell=bash
# Stages of a long run: sourced by test.sh and test-long.sh, which set $run_minutes, the time that the whole run may take.
# Each stage says how many checks passed and failed, and how long it took.
: "${run_minutes:?}"
source scripts/retry.sh
stage_names=() stage_seconds=() stage_passed=() stage_failed=() stage_skipped=()
# What each stage prints is kept here.
stage_logs=.build/stages
mkdir -p "$stage_logs"
# Where a stage writes its counts.
stage_counts=$(mktemp)
# Lines that tell of failures, of the stages that failed.
stage_faults=$(mktemp)
# The `repeat with:` and `flaky:` lines of all stages.
stage_commands=$(mktemp)
# The stage that runs.
stage_process=

# A signal ends the stage that runs, with all that it has started, and then the run.
interrupted() {
    trap '' INT TERM HUP
    if [ -n "$stage_process" ]; then
        kill -TERM "$stage_process"
        wait "$stage_process"
    fi
    rm -f "$stage_counts" "$stage_faults" "$stage_commands"
    printf '\ninterrupted; the next run goes on with what is compiled\n' >&2
    trap - "$1"
    kill -s "$1" $$
}
for signal in INT TERM HUP; do
    # shellcheck disable=SC2064 # the name of now
    trap "interrupted $signal" "$signal"
done

# stage NAME PARTS COMMAND…: runs the command for so many hundredths of the run's time at most, and never longer than the
# run may take. With "-" it has all the time and the terminal, for passwords. It may write "passed failed skipped" to
# $stage_counts; otherwise the stage counts as one check.
stage() {
    local name=$1 parts=$2 start=$SECONDS log=$stage_logs/$1.log status=0 passed failed skipped output copy limit left
    shift 2
    printf '\n== %s\n' "$name"
    : >"$stage_counts"
    exec {output}> >(exec tee --ignore-interrupts "$log")
    copy=$!
    if [ "$parts" = - ]; then
        "$@" >&"$output" 2>&1 || status=$?
    else
        limit=$((run_minutes * 60 * parts / 100)) left=$((run_minutes * 60 - SECONDS))
        if [ "$left" -lt "$limit" ]; then limit=$((left > 0 ? left : 1)); fi
        scripts/limit.sh "$limit" "$@" >&"$output" 2>&1 &
        stage_process=$!
        wait "$stage_process" || status=$?
        stage_process=
    fi
    exec {output}>&-
    # The copy is whole when tee has ended.
    timeout 5 tail --pid="$copy" -f /dev/null || true
    if [ -s "$stage_counts" ]; then
        read -r passed failed skipped <"$stage_counts"
        # A run that broke off has failed, whatever it counted.
        if [ "$status" -ne 0 ] && [ "$failed" -eq 0 ]; then failed=1; fi
    else
        passed=$((status == 0)) failed=$((status != 0)) skipped=0
    fi
    if [ "$failed" -gt 0 ] || { [ "${CI:-}" = true ] && [ "$skipped" -gt 0 ]; }; then
        grep -E '^ *(✘|↳|FAIL|error|skipped|simulator: |REGDNS_S)|: error: ' "$log" | grep -v ' may  ' |
            awk '!seen[$0]++' | head -n 40 | sed "s/^/$name: /" >>"$stage_faults"
    fi
    grep -aE '^(repeat with|flaky): ' "$log" >>"$stage_commands"
    if [ "$failed" -gt 0 ] && ! grep --quiet -a '^repeat with: ' "$log"; then
        printf 'repeat with: %s%s\n' "$(build_variables)" "$(printf '%q ' "${@//$stage_counts//dev/null}" | sed 's/ $//')" |
            tee --append "$stage_commands"
    fi
    if [ "$status" -eq 124 ]; then
        echo "error: $name was stopped after $limit s, with all that it had started; its output is in $log." \
            "The next run goes on with what is compiled; RUN_MINUTES=$((2 * run_minutes)) gives it more time" |
            tee --append "$stage_faults"
    fi
    stage_names+=("$name") stage_seconds+=($((SECONDS - start)))
    stage_passed+=("$passed") stage_failed+=("$failed") stage_skipped+=("$skipped")
    return "$status"
}

# Prints the table of the stages, and as the last line `N passed, N failed`. Fails when a check failed, and under CI
# also when one was skipped.
finish_stages() {
    local total=0 passed=0 failed=0 skipped=0 index share
    for index in "${!stage_names[@]}"; do
        total=$((total + stage_seconds[index]))
        passed=$((passed + stage_passed[index]))
        failed=$((failed + stage_failed[index]))
        skipped=$((skipped + stage_skipped[index]))
    done
    printf '\n%-14s %8s %7s %8s %8s %8s\n' stage seconds share passed failed skipped
    for index in "${!stage_names[@]}"; do
        share=$((total == 0 ? 0 : (100 * stage_seconds[index] + total / 2) / total))
        printf '%-14s %8d %6d%% %8d %8d %8d\n' "${stage_names[index]}" "${stage_seconds[index]}" "$share" \
            "${stage_passed[index]}" "${stage_failed[index]}" "${stage_skipped[index]}"
    done
    printf '%-14s %8d %7s %8d %8d %8d\n' total "$total" '' "$passed" "$failed" "$skipped"
    # A long run scrolls away; so what failed is said once more.
    if [ -s "$stage_faults" ]; then printf '\nwhat failed:\n' && cut -c 1-300 "$stage_faults"; fi
    # Print only the last line for each command, so that `flaky:` replaces the `repeat with:` of the first attempt.
    awk '{ command = substr($0, index($0, ": ") + 2); if (!(command in line)) order[++count] = command; line[command] = $0 }
        END { if (count) print ""; for (i = 1; i <= count; i++) print line[order[i]] }' "$stage_commands"
    rm -f "$stage_counts" "$stage_faults" "$stage_commands"
    if [ "$skipped" -gt 0 ]; then
        echo "$skipped skipped, for the reasons above"
        if [ "${CI:-}" = true ]; then
            echo 'under CI a skipped test counts as failed'
            failed=$((failed + skipped))
        fi
    fi
    echo "$passed passed, $failed failed"
    [ "$failed" -eq 0 ]
}
