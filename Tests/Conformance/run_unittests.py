"""run_unittests.py SUITE [MODULE…]: runs a folder's test_*.py files, or the named ones, against $REGDNS.

Each file runs in its own process, because some enter a network namespace. The tests mostly wait, so $TEST_JOBS
files (default 3) run at once. A file in which unittest finds no test fails.
Of the output of a file that passes, only the reasons for skipping and lines such as `measured: …` are shown.
The output ends with the lines `N tests skipped` and `N passed, N failed`.
"""

import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

SUITES = Path(__file__).resolve().parent
FOLDER = SUITES / sys.argv[1]


def run(module):
    """Returns the numbers of passed, failed and skipped tests."""
    command = [sys.executable, "-B", "-m", "unittest", "--verbose", module]
    environment = {**os.environ, "PYTHONPATH": str(SUITES)}
    result = subprocess.run(
        command, cwd=FOLDER, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    )
    for reason in re.findall(r"\b(?:skipped ['\"]|measured: ).*", result.stdout):
        print(f"{module}: {reason}")
    passed = len(re.findall(r"(?:^|\.\.\. )ok$", result.stdout, re.MULTILINE))
    skipped = sum(map(int, re.findall(r"^(?:OK|FAILED) \(.*\bskipped=(\d+)", result.stdout, re.MULTILINE)))
    is_empty = skipped == 0 and "\nRan 0 tests " in result.stdout
    if result.returncode == 0 and not is_empty:
        return passed, 0, skipped
    print(f"FAIL {module}\n{result.stdout}", flush=True)
    return passed, max(1, len(re.findall(r"^(?:FAIL|ERROR): ", result.stdout, re.MULTILINE))), skipped


def main():
    modules = sys.argv[2:] or sorted(path.stem for path in FOLDER.glob("test_*.py"))
    with ThreadPoolExecutor(int(os.environ.get("TEST_JOBS", 3))) as pool:
        passed, failed, skipped = map(sum, zip(*pool.map(run, modules), strict=True))
    print(f"{skipped} tests skipped\n{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
