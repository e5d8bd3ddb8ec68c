#!/usr/bin/env python3
"""Runs the API workload on three nodes in network namespaces and checks the invariants of api_judge.py.

The seed chooses the nodes and the random writes. The last line is `N passed, N failed`. A failed run keeps its logs,
its history and every violation. Exit status 3 means that this machine cannot create network namespaces.
"""

import argparse
import base64
import os
import random
import shutil
import signal
import sys
import tempfile
from pathlib import Path

import api_judge
from api_node import Node
from api_workload import Workload
from netns_lab import Lab, obstacle
from run_lab import build_clock


def run(options, folder):
    """Returns the number of violated invariants."""
    options.regdns = os.path.abspath(options.regdns)
    options.key = base64.b64encode(random.Random(options.seed).randbytes(32)).decode()
    options.wall_clock = build_clock(folder)
    with Lab(3, options.seed) as lab:
        workload = Workload(lab, [Node(lab, number, options, folder) for number in lab.nodes], options.seed)
        try:
            workload.run()
        finally:
            Path(folder, "history.txt").write_text("".join(f"{event}\n" for event in workload.history))
    verdicts = api_judge.judge(workload.history)
    violations = [f"{name} {evidence}\n" for name, verdict in verdicts.items() for evidence in verdict.violations]
    Path(folder, "violations.txt").write_text("".join(violations))
    return api_judge.report(verdicts)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--regdns", required=True, help="the binary")
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    if problem := obstacle():
        print(problem)
        return 3
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    folder = tempfile.mkdtemp(prefix="regdns-api-lab-")
    has_passed = False
    try:
        has_passed = run(options, folder) == 0
    finally:
        if has_passed:
            shutil.rmtree(folder)
        else:
            print(f"the logs are in {folder}", file=sys.stderr)
    return 0 if has_passed else 1


if __name__ == "__main__":
    sys.exit(main())
