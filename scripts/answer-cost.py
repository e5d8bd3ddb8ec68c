#!/usr/bin/env python3
"""answer-cost.py PROGRAM [COUNTS]: what an answer of the DNS costs in instructions, and that it takes no memory and counts
no references. PROGRAM is `answercost` (Benchmarks/answercost), built for release; it runs under callgrind, so that the
figures are the same whatever else the machine does. Writes "passed failed skipped" to the file COUNTS."""
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

# The most instructions for one answer, from the received octets to the finished message, by kind of question.
BARS = {
    "A": 880, "A, EDNS": 880, "SRV": 1030, "SRV, EDNS": 1030, "missing name, EDNS": 1500, "50 members, EDNS": 6500,
    "forwarded before, EDNS": 1800, "A, cookie": 1780,
}
# Each of these services is measured without and then with a routing policy, which may multiply its count by POLICY_RATIO.
POLICY_CASES = ("2 weighted", "50 weighted", "3 of 4", "3 of 4 weighted", "40 of 50 weighted", "3 of 4 SRV",
                "4 with failover")
POLICY_RATIO = 1.2
# Each of these queries is measured before and after its zone is signed, which may multiply its count by this ratio.
# SRV and NODATA responses have two signed RRsets. `make bench` measures the ratio of whole queries, with the kernel.
SIGNING_RATIOS = {
    "A, DO": 1.3, "SRV, DO": 1.6, "NODATA, DO": 1.6, "50 members, DO": 1.3, "3 of 4, DO": 1.3, "A, no DO": 1.15,
}
# What a thread that answers never calls. A batch of 64 may: hence the tolerance.
FORBIDDEN = re.compile(r"^(_?swift_(retain|release|allocObject|slowAlloc|beginAccess)\b.*|malloc|calloc|realloc)$")
CALLS_MAX = 0.1


def measure(program: Path, folder: Path) -> list[str]:
    """Runs the program; there is one profile for each line that it prints. Valgrind cannot read newer debug data, which
    is left out."""
    copy = folder / "program"
    subprocess.run(["objcopy", "--strip-debug", program, copy], check=True)
    symbols = subprocess.run(["nm", copy], check=True, capture_output=True, text=True).stdout
    function = re.search(r"(\S*answercost7measure\S*)$", symbols, re.MULTILINE).group(1)
    run = subprocess.run(
        ["valgrind", "--tool=callgrind", f"--callgrind-out-file={folder}/profile", "--collect-atstart=no",
         f"--toggle-collect={function}", f"--dump-after={function}", copy],
        env=os.environ | {"SWIFT_DETERMINISTIC_HASHING": "1"}, capture_output=True, text=True, timeout=600)
    if run.returncode:
        sys.exit(f"error: {program} failed under valgrind: {run.stderr[-2000:]}")
    return run.stdout.splitlines()


def read(profile: Path) -> tuple[int, int]:
    """Instructions, and calls of forbidden functions."""
    names, forbidden, calls, called = {}, 0, 0, ""
    for line in profile.read_text().splitlines():
        if match := re.match(r"c?fn=\((\d+)\)(?: (.*))?", line):
            if match[2]:
                names[match[1]] = match[2]
            called = names[match[1]]
        elif line.startswith("calls=") and FORBIDDEN.match(called):
            forbidden += int(line[6:].split()[0])
        elif line.startswith("totals:"):
            calls = int(line.split()[1])
    return calls, forbidden


def main() -> int:
    failed = 0
    # The services without a policy are only baselines, and get the limit of the largest one.
    limits = BARS | {f"{case}, no policy": BARS["50 members, EDNS"] for case in POLICY_CASES}
    limits |= {f"{case}, unsigned": BARS["50 members, EDNS"] for case in SIGNING_RATIOS}
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        kinds = [line.split("\t") for line in measure(Path(sys.argv[1]), folder)]
        print(f"{'query':<30}{'instructions':>14}{'at most':>9}{'forbidden calls':>17}")
        for number, (kind, count, _) in enumerate(kinds, 1):
            instructions, calls = (value / int(count) for value in read(folder / f"profile.{number}"))
            if kind.endswith(", no policy"):
                limits[kind.replace("no policy", "policy")] = int(instructions * POLICY_RATIO)
            if (case := kind.removesuffix(", unsigned")) in SIGNING_RATIOS:
                limits[f"{case}, signed"] = int(instructions * SIGNING_RATIOS[case])
            holds = instructions <= limits[kind] and calls <= CALLS_MAX
            failed += not holds
            print(f"{kind:<30}{instructions:>14.0f}{limits[kind]:>9}{calls:>17.2f}{'' if holds else '  FAIL'}")
    if {kind for kind, *_ in kinds} != limits.keys():
        sys.exit("error: not all kinds of questions were measured")
    if len(sys.argv) > 2:
        Path(sys.argv[2]).write_text(f"{len(kinds) - failed} {failed} 0\n")
    return failed > 0


if __name__ == "__main__":
    sys.exit(main())
