#!/usr/bin/env bash
# lint.sh [COUNTS]: installs the linters into .build/lint if needed, tests scripts/lint.py, and runs it.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
tools=.build/lint
requirements=scripts/requirements-lint.txt
# The scripts in a virtual environment contain its absolute path, so a moved one is recreated too.
if ! cmp --silent "$requirements" "$tools/requirements.txt" || ! "$tools/bin/mypy" --version >/dev/null 2>&1; then
    echo "== installing the packages of $requirements into $tools"
    scripts/install-packages.sh python3 python3-venv
    python3 -m venv --clear "$tools"
    "$tools/bin/pip" install --quiet --disable-pip-version-check --requirement "$requirements"
    cp "$requirements" "$tools/requirements.txt"
fi
"$tools/bin/python" -B scripts/lint_test.py
exec "$tools/bin/python" -B scripts/lint.py "$@"
