#!/usr/bin/env bash
# drills.sh [COUNTS [DRILL...]]: runs the named drills (Tests/Conformance/drills), or all of them, $DRILL_JOBS
# (default 1) at a time. It tests $REGDNS, or a fresh release build. The drill `upgrade` starts from $REGDNS_PREVIOUS,
# or a build of d3ba112 from the git history. Writes "passed failed skipped" to the file COUNTS, unless that is "-".
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
counts=${1:--}
[ "$counts" != - ] || counts=/dev/null
drills=("${@:2}")
python=$PWD/.venv/bin/python
suite=Tests/Conformance/drills

scripts/install-test.sh
"$python" -B "$suite/drill_judge_test.py"
if [ -z "${REGDNS:-}" ]; then
    scripts/install-build.sh
    CONFIGURATION=release scripts/build.sh --product regdns
    REGDNS=$PWD/.build/release/regdns
fi
runner=("$python" -B "$suite/run_drills.py" --regdns "$REGDNS" --jobs "${DRILL_JOBS:-1}")
if [[ " ${drills[*]:-upgrade} " == *" upgrade "* ]]; then
    [ -n "${REGDNS_PREVIOUS:-}" ] || REGDNS_PREVIOUS=$(scripts/old-release.sh d3ba112)
    runner+=(--old "$REGDNS_PREVIOUS")
fi

# Without root, a user namespace is enough where the system allows it.
[ "$(id -u)" -eq 0 ] || runner=(unshare --user --map-root-user "${runner[@]}")
log=$(mktemp)
trap 'rm -f "$log"' EXIT
status=0
"${runner[@]}" "${drills[@]}" | tee "$log" || status=$?
if [[ $(tail -n 1 "$log") =~ ^([0-9]+)\ passed,\ ([0-9]+)\ failed$ ]]; then
    echo "${BASH_REMATCH[1]} ${BASH_REMATCH[2]} 0" >"$counts"
else
    echo '0 1 0' >"$counts"
fi
exit "$status"
