#!/usr/bin/env bash
# resume-test.sh [COUNTS]: checks which stages resume.sh runs again. Writes "passed failed skipped" to the file COUNTS.
set -uo pipefail
scripts=$(realpath "$(dirname "${BASH_SOURCE[0]}")")
counts=$(realpath "${1:-/dev/null}")
passed=0 failed=0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work" || exit
ln -s "$scripts" scripts

# Each stage appends its name to the file `ran`. `flaky` fails until the file `fixed` exists, and `partial` skips a test.
cat >run <<'SCRIPT'
run_minutes=1 stage_results=results stage_sources=$1
source scripts/stages.sh
source scripts/resume.sh
resumable_stage steady - bash -c "echo steady >>ran; echo 5 0 0 >$stage_counts"
resumable_stage flaky - bash -c 'echo flaky >>ran; test -e fixed'
resumable_stage partial - bash -c "echo partial >>ran; echo 1 0 1 >$stage_counts"
finish_stages
SCRIPT

# check DESCRIPTION SOURCES EXPECTED: starts a run, and compares the stages that ran and the last line with EXPECTED.
check() {
    local last actual
    : >ran
    last=$(CI='' bash run "$2" | tail -n 1)
    actual="$(xargs <ran): $last"
    if [ "$actual" = "$3" ]; then passed=$((passed + 1)); else
        echo "FAIL $1: got '$actual', expected '$3'"
        failed=$((failed + 1))
    fi
}

unset STAGES
check 'the first run runs every stage' one 'steady flaky partial: 6 passed, 1 failed'
touch fixed
check 'the next repeats failed and incomplete stages' one 'flaky partial: 7 passed, 0 failed'
check 'a stage that passed on its second try is not repeated' one 'partial: 7 passed, 0 failed'
STAGES=flaky check 'a selection runs only its stages' two 'flaky: 1 passed, 0 failed'
check 'changed sources discard saved results' three 'steady flaky partial: 7 passed, 0 failed'

echo "$passed $failed 0" >"$counts"
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
