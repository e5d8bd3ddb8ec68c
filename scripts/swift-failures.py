#!/usr/bin/env python3
"""swift-failures.py EVENTS: lists the tests in Swift Testing's event stream that failed or never ended.

Each line has four fields, separated by tabs: `failed`, `seeded` (failed, in a file that uses seeded randomness) or
`running`; the test's ID; a regular expression that selects the test; and its title, if it has one.
"""

import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

SEEDED = re.compile(r"SeededRandom|SplitMix64|\bseed\b")


def records(path: Path) -> Iterator[Any]:
    for line in path.read_bytes().splitlines():
        try:
            yield json.loads(line)["payload"]
        except ValueError:  # A crash can cut off the last line.
            return


def main() -> None:
    sources: dict[str, Path] = {}
    titles: dict[str, str] = {}
    running: dict[str, None] = {}
    failed: dict[str, None] = {}
    for record in records(Path(sys.argv[1])):
        kind, test = record["kind"], record.get("testID", "")
        if kind == "function":
            location = record["sourceLocation"]
            sources[record["id"]] = Path(location.get("filePath") or location["_filePath"])
            titles[record["id"]] = " ".join(record.get("displayName", "").split())
        elif test not in sources:
            continue
        elif kind == "testStarted":
            running[test] = None
        elif kind == "testEnded":
            running.pop(test, None)
        elif kind == "issueRecorded" and not record["issue"]["isKnown"]:
            failed[test] = None
    for test in failed | running:
        if test in running:
            state = "running"
        else:
            state = "seeded" if SEEDED.search(sources[test].read_text(encoding="utf-8")) else "failed"
        # The last part of an ID is the test's position in its file.
        name = test.rpartition("/")[0]
        print(state, name, "^" + re.escape(name), titles[test], sep="\t")


if __name__ == "__main__":
    main()
