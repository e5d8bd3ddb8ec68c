#!/usr/bin/env bash
# install-python.sh LIST…: installs the Python packages of each requirements file into .venv, unless it has them.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
for list in "$@"; do
    if cmp --silent "$list" ".venv/${list##*/}"; then continue; fi
    echo "== installing the Python packages of $list into .venv"
    scripts/install-packages.sh python3 python3-venv
    [ -x .venv/bin/pip ] || python3 -m venv --clear .venv
    .venv/bin/pip install --quiet --disable-pip-version-check --requirement "$list"
    cp "$list" .venv
done
