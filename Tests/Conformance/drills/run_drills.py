#!/usr/bin/env python3
"""Takes a cluster through routine operations, and counts the seconds with wrong answers. See README.md.

The last line is `N passed, N failed`. Exit status 3 means that this machine cannot create network namespaces.
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

SUITES = Path(__file__).resolve().parents[1]
sys.path += [str(SUITES), str(SUITES / "lab"), str(SUITES / "chaos")]

from drill import Drill  # noqa: E402
from drill_judge import unwritable_seconds, wrong_answers, wrong_seconds  # noqa: E402
from drill_machines import CLIENTS  # noqa: E402
from drill_scenarios import DRILLS  # noqa: E402
from netns_lab import Lab, die_with_parent, obstacle  # noqa: E402
from run_lab import build_library  # noqa: E402
from servers import enter_private_network  # noqa: E402

DRILL_TIMEOUT_SECONDS = 300
COLUMNS = "Drill", "Result", "Wrong (s)", "Unwritable (s)", "Avoidable (s)", "Answers", "Time (s)"
ROW = "{:<26} {:<6} {:>9} {:>15} {:>14} {:>8} {:>9}"


def run_drill(options):
    """Runs one drill in this process, in its own mount and network namespaces. Returns whether it passed."""
    enter_private_network()
    options.libraries = ":".join(build_library(options.folder, name) for name in ("wall_clock", "hung_disk"))
    with Lab(CLIENTS) as lab:
        drill = Drill(lab, options)
        try:
            DRILLS[options.drills[0]](drill)
            drill.finish()
        except (AssertionError, SystemExit, subprocess.SubprocessError) as error:
            drill.failures.append(str(error))
        finally:
            drill.close()
    return report(drill, options.folder)


def report(drill, folder):
    """Prints the evidence and writes the result files. Returns whether the drill passed."""
    history = drill.history
    wrong = sorted(wrong_answers(history), key=lambda answer: answer.read.start)
    unwritable = unwritable_seconds(history.write_probes)
    avoidable = unwritable_seconds(history.write_probes, history.outages)
    drill.expect(not avoidable, f"no writable node for {period(avoidable)}")
    groups = defaultdict(list)
    for answer in wrong:
        groups[answer.read.node, answer.reason].append(answer)
    for (node, reason), answers in sorted(groups.items()):
        services = ", ".join(sorted({answer.read.service for answer in answers}))
        drill.failures.append(f"n{node} {reason} for {period(wrong_seconds(answers))}: {services}")
    print("".join(f"     {line}\n" for line in drill.steps + drill.failures), end="")

    origin = f"Time 0 is Unix time {time.time() - drill.now():.3f}"
    events = [origin, *history.disruptions, *history.absences, *history.registrations]
    events += [*history.write_probes, *history.reads]
    for name, lines in {"history": events, "requests": drill.requests, "wrong": map(describe, wrong)}.items():
        (folder / f"{name}.txt").write_text("".join(f"{line}\n" for line in lines))
    answered = sum(read.addresses is not None for read in history.reads)
    counts = len(wrong_seconds(wrong)), len(unwritable), len(avoidable), answered, round(drill.now())
    (folder / "counts.json").write_text(json.dumps(counts))
    return not drill.failures


def period(seconds):
    return f"{len(seconds)} s between {min(seconds, default=0)} and {max(seconds, default=0) + 1} s"


def describe(answer):
    read = answer.read
    return f"{read.start:6.2f} n{read.node} {read.view} {answer.reason} {read.service} {answer.subject}"


def spawn_drill(options, name):
    """Runs one drill in a child process, and returns its row of the table."""
    folder = Path(tempfile.mkdtemp(prefix=f"regdns-drill-{name}-"))
    command = [sys.executable, "-B", __file__, name, f"--regdns={options.regdns}", f"--folder={folder}"]
    command += [f"--old={options.old}"] if options.old else []
    summary = folder / "summary.txt"
    with open(summary, "a") as output:
        streams = {"stdout": output, "stderr": output}
        try:
            child = subprocess.run(command, preexec_fn=die_with_parent, timeout=DRILL_TIMEOUT_SECONDS, **streams)
            has_passed = child.returncode == 0
        except subprocess.TimeoutExpired:
            output.write(f"     timed out after {DRILL_TIMEOUT_SECONDS} s\n")
            has_passed = False
    path = folder / "counts.json"
    counts = json.loads(path.read_text()) if path.exists() else ["-"] * len(COLUMNS[2:])
    if has_passed:
        print(f"ok   {name}", flush=True)
        shutil.rmtree(folder)
    else:
        print(f"FAIL {name}\n{summary.read_text()}     the logs and the history are in {folder}", flush=True)
    return name, "ok" if has_passed else "FAIL", *counts


def compare_dns(options):
    """Runs the DNS comparisons with the old binary (../upgrade/README.md), and returns their row of the table."""
    command = [sys.executable, "-B", SUITES / "run_unittests.py", "upgrade"]
    child = subprocess.run(command, env={**os.environ, "REGDNS": options.regdns, "REGDNS_PREVIOUS": options.old})
    return "upgrade: DNS comparison", "FAIL" if child.returncode else "ok", *["-"] * len(COLUMNS[2:])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("drills", nargs="*", default=list(DRILLS), help=f"default: {', '.join(DRILLS)}")
    parser.add_argument("--regdns", required=True, type=os.path.abspath, help="the binary under test")
    parser.add_argument("--old", type=os.path.abspath, help="the binary that the drill `upgrade` starts from")
    parser.add_argument("--jobs", type=int, default=1, help="the number of drills that run concurrently")
    parser.add_argument("--folder", type=Path, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if unknown := [name for name in options.drills if name not in DRILLS]:
        parser.error(f"unknown drill '{unknown[0]}'; the drills are: {', '.join(DRILLS)}")
    if "upgrade" in options.drills and not options.old:
        parser.error("the drill 'upgrade' needs --old")
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    if options.folder:
        return int(not run_drill(options))
    if problem := obstacle():
        print(f"cannot create the lab: {problem}")
        return 3
    with ThreadPoolExecutor(options.jobs) as pool:
        rows = list(pool.map(lambda name: spawn_drill(options, name), options.drills))
    if "upgrade" in options.drills:
        rows.append(compare_dns(options))
    print("", *(ROW.format(*row) for row in [COLUMNS, *rows]), sep="\n")
    passed = sum(row[1] == "ok" for row in rows)
    print(f"{passed} passed, {len(rows) - passed} failed")
    return int(passed < len(rows))


if __name__ == "__main__":
    sys.exit(main())
