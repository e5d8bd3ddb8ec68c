#!/usr/bin/env bash
# chaos.sh [COUNTS]: runs the chaos test (Tests/Conformance/chaos) with $CHAOS_SEEDS seeds (default 30) from
# $REGDNS_SEED (default 1), $CHAOS_JOBS (default 3) at a time. It tests $REGDNS, or a fresh release build, next to
# $REGDNS_OLD, or a build of $CHAOS_RELEASE (default 05b2778) from the git history. Writes
# "passed failed skipped" to the file COUNTS.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
counts=${1:-/dev/null}
release=${CHAOS_RELEASE:-05b2778}
python=$PWD/.venv/bin/python
suite=Tests/Conformance/chaos

scripts/install-test.sh
"$python" -B "$suite/chaos_judge_test.py"
if [ -z "${REGDNS:-}" ]; then
    scripts/install-build.sh
    CONFIGURATION=release scripts/build.sh --product regdns
    REGDNS=$PWD/.build/release/regdns
fi
[ -n "${REGDNS_OLD:-}" ] || REGDNS_OLD=$(scripts/old-release.sh "$release")

runner=("$python" -B "$suite/run_chaos.py")
# Without root, a user namespace is enough where the system allows it.
[ "$(id -u)" -eq 0 ] || runner=(unshare --user --map-root-user "${runner[@]}")
log=$(mktemp)
trap 'rm -f "$log"' EXIT
status=0
"${runner[@]}" --regdns "$REGDNS" --old "$REGDNS_OLD" --seeds "${CHAOS_SEEDS:-30}" --first-seed "${REGDNS_SEED:-1}" \
    --jobs "${CHAOS_JOBS:-3}" | tee "$log" || status=$?
if [[ $(tail -n 1 "$log") =~ ^([0-9]+)\ passed,\ ([0-9]+)\ failed$ ]]; then
    echo "${BASH_REMATCH[1]} ${BASH_REMATCH[2]} 0" >"$counts"
else
    echo '0 1 0' >"$counts"
fi
exit "$status"
