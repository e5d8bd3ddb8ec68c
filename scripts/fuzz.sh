#!/usr/bin/env bash
# fuzz.sh [COUNTS]: runs each libFuzzer target, then checks the line coverage of each parser. Writes
# "passed failed skipped" to the file COUNTS. See Tests/Fuzzing/README.md.
#
#   FUZZ_SECONDS  how long each target runs (300); 0 only replays the corpus
#   FUZZ_TARGETS  the targets to run, separated by spaces or commas (all)
#   FUZZER        a fuzzer program to use instead of building one
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
seconds=${FUZZ_SECONDS:-300}
if ! [[ $seconds =~ ^[0-9]+$ ]]; then
    echo "error: FUZZ_SECONDS must be a whole number, not '$seconds'" >&2
    exit 2
fi
if [ -z "${FUZZER:-}" ]; then
    scripts/install-build.sh
    scripts/build-sanitized.sh fuzzer
    FUZZER=.build/sanitized/release/fuzzer
fi
work=.build/fuzz
mkdir -p "$work/coverage"
# The profile format must match the compiler, so prefer the toolchain's LLVM tools.
PATH=$(dirname "$(realpath "$(command -v swiftc)")"):$PATH
# Only the runs that name their own profile count towards coverage.
export LLVM_PROFILE_FILE=/dev/null
# Leave crashes to libFuzzer, which saves the input. A Swift trap is SIGILL on x86-64 and SIGTRAP on arm64.
export SWIFT_BACKTRACE=enable=no ASAN_OPTIONS=${ASAN_OPTIONS:-handle_sigill=1:handle_sigtrap=1:quarantine_size_mb=64}
# LeakSanitizer cannot follow a pointer that has an enum's tag in its upper bits, so it reports some constants as leaks.
# Whatever a one-time initializer allocates is bounded.
echo 'leak:swift::threading_impl::once_slow' >"$work/leaks.supp"
export LSAN_OPTIONS=suppressions=$PWD/$work/leaks.supp
passed=0 failed=0 skipped=0

fuzz() {
    local target=$1 folder=$work/$1 status=0 limit=-max_total_time=$seconds TIMEFORMAT='%0U %0S' user system runs input
    if [ "$seconds" -eq 0 ]; then limit=-runs=0; fi
    rm -rf "$folder/seeds" "$folder/profraw"
    mkdir -p "$folder/corpus" "$folder/findings"
    "$FUZZER" --target="$target" --export="$folder"
    local options=("$limit" -timeout=30 -malloc_limit_mb=256 -print_final_stats=1 -artifact_prefix="$folder/findings/")
    # Prefer fast inputs, because the parts of one target can differ in speed by orders of magnitude.
    options+=(-entropic_scale_per_exec_time=1)
    # LeakSanitizer checks once, at exit. libFuzzer's own check would scan the heap after each input that fills a cache.
    options+=(-detect_leaks=0)
    if [ -s "$folder/dictionary" ]; then options+=(-dict="$folder/dictionary"); fi
    {
        time LLVM_PROFILE_FILE=$folder/profraw "$FUZZER" --target="$target" "${options[@]}" \
            "$folder/corpus" "$folder/seeds" >"$folder/log" 2>&1 || status=$?
    } 2>"$folder/time"
    read -r user system < <(tail -n 1 "$folder/time")
    runs=$(sed -n 's/^stat::number_of_executed_units: *//p' "$folder/log")
    if [ "$status" -eq 0 ]; then
        echo "ok    $target: $runs inputs in $((user + system)) CPU seconds"
        passed=$((passed + 1))
        return
    fi
    echo "FAIL  $target: exit status $status after ${runs:-0} inputs; the full output is in $folder/log"
    grep -aE '^Finding: |Fatal error|ERROR: |^SUMMARY: |^ +#[0-9]+ .*/(Sources|Tests/Fuzzing)/' "$folder/log" |
        swift demangle --simplified | cut -c 1-400 | sed -n '1,12s/^/      /p' || true
    input=$(sed -n 's/.*Test unit written to //p' "$folder/log")
    if [ -n "$input" ]; then echo "      reproduce: $FUZZER --target=$target $input"; fi
    rm -f "$folder/profraw"
    failed=$((failed + 1))
}

# cover PARSER: checks the coverage that the parser's own targets reached, if they all ran and one was selected.
cover() {
    local parser=$1 profiles=() target name percent list minimum paths selected=0 complete=1 covered total
    while read -r target name percent list; do
        [ "$name" = "$parser" ] || continue
        minimum=$percent
        read -ra paths <<<"$list"
        profiles+=("$work/$target/profraw")
        if [[ " ${targets[*]} " == *" $target "* ]]; then selected=1; else complete=0; fi
        [ -s "$work/$target/profraw" ] || complete=0
    done <<<"$parsers"
    [ "$selected" -eq 1 ] || return 0
    if [ "$complete" -eq 0 ]; then
        echo "skipped $parser: coverage needs a run of all its targets without a finding"
        skipped=$((skipped + 1))
        return
    fi
    local base=$work/coverage/${parser//\//-}
    local profile=$base.profdata report=$base.txt
    llvm-profdata merge --sparse --output="$profile" "${profiles[@]}"
    llvm-cov show --instr-profile="$profile" --show-instantiations=false "$FUZZER" "${paths[@]}" >"$report"
    # A line of code is listed as NUMBER|COUNT|TEXT. Other lines have no count.
    read -r covered total < <(awk -F '|' '$1 ~ /^ *[0-9]+$/ && $2 ~ /[0-9]/ { all++; hit += ($2 + 0 > 0) }
        END { print hit + 0, all + 0 }' "$report")
    local tenths=$((total > 0 ? 1000 * covered / total : 0))
    local result="$parser: $((tenths / 10)).$((tenths % 10)) % of $total lines (at least $minimum %)"
    if [ "$tenths" -ge $((10 * minimum)) ]; then
        echo "ok    $result"
        passed=$((passed + 1))
    else
        echo "FAIL  $result; see $report"
        failed=$((failed + 1))
    fi
}

known=$("$FUZZER" --list | xargs)
parsers=$("$FUZZER" --parsers)
IFS=', ' read -ra targets <<<"${FUZZ_TARGETS:-$known}"
for target in "${targets[@]}"; do
    if [[ " $known " != *" $target "* ]]; then
        echo "error: FUZZ_TARGETS: unknown target '$target'; the targets are: $known" >&2
        exit 2
    fi
done
for target in "${targets[@]}"; do fuzz "$target"; done
mapfile -t names < <(awk '!seen[$2]++ { print $2 }' <<<"$parsers")
for parser in "${names[@]}"; do cover "$parser"; done

echo "$passed $failed $skipped" >"${1:-/dev/null}"
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
