#!/usr/bin/env bash
# large-fleet.sh [COUNTS [ARGUMENT...]]: runs a large fleet (Tests/Conformance/large) on each store, and passes the
# arguments to run_large.py. It tests $REGDNS, or a fresh release build. The load on etcd is compared with that of
# $REGDNS_PREVIOUS, or a build of d3ba112 from the git history. Writes "passed failed skipped" to the file COUNTS, unless
# that is "-".
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
counts=${1:--}
[ "$counts" != - ] || counts=/dev/null
python=$PWD/.venv/bin/python
suite=Tests/Conformance/large

scripts/install-test.sh
"$python" -B "$suite/large_judge_test.py"
if [ -z "${REGDNS:-}" ]; then
    scripts/install-build.sh
    CONFIGURATION=release scripts/build.sh --product regdns
    REGDNS=$PWD/.build/release/regdns
fi
export REGDNS
[ -n "${REGDNS_PREVIOUS:-}" ] || REGDNS_PREVIOUS=$(scripts/old-release.sh d3ba112)

if "$python" -B "$suite/run_large.py" --old "$REGDNS_PREVIOUS" "${@:2}"; then
    echo '1 0 0' >"$counts"
else
    echo '0 1 0' >"$counts"
    exit 1
fi
