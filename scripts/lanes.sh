# shellcheck shell=bash
# Runs test commands concurrently. A script sources this file, calls start_lane for each command, and ends with
# finish_lanes. Each command must write "passed failed skipped" to the file "$lane_counts/NAME".
lane_counts=$(mktemp -d)
lane_names=() lane_pids=()
trap 'rm -rf "$lane_counts"' EXIT
# SIGINT reaches the lanes too. Keep waiting for them, so that they can report their results so far.
trap : INT

# start_lane NAME COMMAND...
start_lane() {
    lane_names+=("$1")
    shift
    # A shell starts background commands with SIGINT ignored.
    env --default-signal=INT "$@" &
    lane_pids+=($!)
}

# finish_lanes COUNTS: waits for all lanes and writes the sum of their counts to the file COUNTS. A lane that fails or
# writes no counts adds at least one failure.
finish_lanes() {
    local index status counts passed failed skipped total_passed=0 total_failed=0 total_skipped=0
    for index in "${!lane_pids[@]}"; do
        while kill -0 "${lane_pids[index]}" 2>/dev/null; do wait "${lane_pids[index]}" || true; done
        status=0
        wait "${lane_pids[index]}" || status=$?
        counts=$lane_counts/${lane_names[index]} passed=0 failed=0 skipped=0
        if [ -s "$counts" ]; then read -r passed failed skipped <"$counts"; fi
        if [ "$failed" -eq 0 ] && { [ "$status" -ne 0 ] || [ ! -s "$counts" ]; }; then
            echo "FAIL ${lane_names[index]} did not complete (exit status $status)"
            failed=1
            # This failure stands for tests that never ran, so no retry (retry.sh) may cancel it.
            unset RETRY_LIST
        fi
        total_passed=$((total_passed + passed)) total_failed=$((total_failed + failed))
        total_skipped=$((total_skipped + skipped))
    done
    echo "$total_passed $total_failed $total_skipped" >"$1"
    [ "$total_failed" -eq 0 ]
}
