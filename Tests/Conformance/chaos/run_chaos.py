#!/usr/bin/env python3
"""Runs regdns clusters under faults, one for each seed, and checks what their clients saw. See README.md.

The last line is `N passed, N failed`. Exit status 3 means that this machine cannot create network namespaces.
"""

import argparse
import base64
import math
import os
import random
import shutil
import subprocess
import sys
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

SUITES = Path(__file__).resolve().parents[1]
sys.path += [str(SUITES), str(SUITES / "lab"), str(SUITES / "authoritative")]

import chaos_judge  # noqa: E402
from chaos_cluster import start_machines  # noqa: E402
from chaos_faults import FaultInjector  # noqa: E402
from chaos_history import ACKNOWLEDGED, DRAIN, FAILED, INDETERMINATE, NODES, RESTORE, STORE, Fault, History  # noqa: E402
from chaos_mortals import MortalClients, mortal_kinds  # noqa: E402
from chaos_plan import Plan  # noqa: E402
from chaos_probed import ProbedService  # noqa: E402
from chaos_workload import Workload, subjects_for  # noqa: E402
from netns_lab import Lab, die_with_parent, obstacle  # noqa: E402
from servers import enter_private_network  # noqa: E402
from updates import TSIGKey  # noqa: E402

# Long enough for the first instances to die and reach their deadline before any fault can extend it.
CALM_SECONDS = 8
WARM_UP_TIMEOUT_SECONDS = 90
# A gossip node reconnects to a lost peer within 30 s, and a successor then needs up to 15 s to expire a lease.
SETTLE_TIMEOUT_SECONDS = 50
SEED_TIMEOUT_SECONDS = 600
EVIDENCE_LINES = 6


def exercise(lab, machines, plan, history, tsig_key, options):
    workload = Workload([machines[number] for number in NODES], history, plan.seed, tsig_key)
    mortals = MortalClients(workload)
    mixed = Fault("mixed-versions", (plan.old_node,), time.monotonic())
    is_mixed = plan.old_node and not machines[plan.old_node].runs(options.regdns)
    probed = ProbedService(workload, options)
    injector = FaultInjector(lab, machines, history, probed)
    probed.set_up()
    with ThreadPoolExecutor(5 * len(NODES) + 1) as pool:
        clients = [pool.submit(client) for client in mortals.clients()]
        for node in workload.nodes:
            clients += [pool.submit(workload.write_until_stopped, node), pool.submit(workload.read_until_stopped, node)]
            clients.append(pool.submit(probed.read_until_stopped, node))
        try:
            warm_up(history)
            probed.run_scripts()
            injector.run_steps([plan.blackout])
            clients.append(pool.submit(probed.change_until_stopped))
            injector.run(plan)
            time.sleep(1)
        finally:
            workload.stopped.set()
    for client in clients:
        client.result()
    if plan.old_node:
        upgrade = min((fault.start for fault in history.faults if fault.kind == "upgrade"), default=math.inf)
        count = sum(w.node == plan.old_node and w.outcome == ACKNOWLEDGED and w.end < upgrade for w in history.writes)
        mixed.end, mixed.effect = upgrade, f"{count} writes at the old node" if is_mixed and count else ""
        history.faults.insert(0, mixed)
    settle(workload, history)
    for machine in machines.values():
        machine.require_running()


def warm_up(history):
    """Runs the workload without faults. On a busy machine, it takes longer to fill every API and to outlive a lease."""
    time.sleep(CALM_SECONDS)
    deadline = time.monotonic() + WARM_UP_TIMEOUT_SECONDS
    while not chaos_judge.is_warmed_up(history) and time.monotonic() < deadline:
        time.sleep(1)


def settle(workload, history):
    """Reads everything until two consecutive rounds are correct and equal, or until the timeout."""
    deadline, previous = time.monotonic() + SETTLE_TIMEOUT_SECONDS, None
    while True:
        is_last = time.monotonic() > deadline
        history.final_reads = workload.read_everything()
        entries = [read.entries for read in history.final_reads]
        if is_last or (entries == previous and chaos_judge.is_settled(history)):
            return
        previous = entries
        time.sleep(1.5)


def summarize(plan, history, verdicts, begin):
    has_failed = any(verdict.violations for verdict in verdicts.values())
    print(f"{'FAIL' if has_failed else 'ok  '} seed {plan.seed}: {plan.store}, {time.monotonic() - begin:.0f} s")
    for fault in history.faults:
        targets = " ".join("store" if number == STORE else f"n{number}" for number in fault.targets)
        period = f"{fault.start - begin:5.1f} to {fault.end - begin:5.1f} s"
        print(f"     {period}  {fault.kind} {targets}: {fault.effect or 'no effect'}")
    outcomes = Counter(write.outcome for write in history.writes)
    print("     writes:", ", ".join(f"{outcomes[name]} {name}" for name in (ACKNOWLEDGED, FAILED, INDETERMINATE)))
    acknowledged = Counter(write.resource for write in history.writes if write.outcome == ACKNOWLEDGED)
    print("     acknowledged:", ", ".join(f"{label} {acknowledged[label]}" for label in history.resources))
    reads, dead = sum(read.entries is not None for read in history.reads), sum(bool(m.died) for m in history.mortals)
    print(f"     reads: {reads} of {len(history.reads)} succeeded; instances: {dead} of {len(history.mortals)} died")
    drains, restores = acknowledged[DRAIN], len({w.start for w in history.writes if w.value == RESTORE})
    print(f"     probed: {len(history.backend_changes)} backend states, {drains} drain writes, {restores} restores")
    for name, verdict in verdicts.items():
        if verdict.violations:
            print(f"     violated ({len(verdict.violations)} times): {chaos_judge.TITLES[name]}")
            print("".join(f"       {evidence}\n" for evidence in verdict.violations[:EVIDENCE_LINES]), end="")
    return has_failed


def version(binary):
    return subprocess.run([binary, "--version"], capture_output=True, text=True, check=True, timeout=60).stdout


def run_seed(options):
    """Runs one seed in this process, in its own mount and network namespaces. Returns whether it failed."""
    enter_private_network()
    begin, folder, plan = time.monotonic(), options.folder, Plan(options.first_seed, bool(options.old))
    options.key = base64.b64encode(random.Random(plan.seed).randbytes(32)).decode()
    options.is_old_legacy = bool(plan.old_node) and "0.1.0" in version(options.old)
    tsig_key = TSIGKey(folder, "chaos", command=[options.regdns, "keygen", "tsig", "chaos"])
    history = History(plan.store, [subject.label for subject in subjects_for(plan.store)], mortal_kinds(plan.store))
    with Lab(len(NODES) if plan.store == "gossip" else STORE, plan.seed) as lab:
        try:
            exercise(lab, start_machines(lab, options, folder, plan, tsig_key), plan, history, tsig_key, options)
        except (AssertionError, SystemExit) as error:
            history.crashes.append(str(error))
    verdicts = chaos_judge.judge(history)
    if has_failed := summarize(plan, history, verdicts, begin):
        events = [*history.faults, *history.backend_changes, *history.writes, *history.reads]
        events.sort(key=lambda event: event.start)
        lines = [f"Unix time is monotonic time plus {time.time() - time.monotonic():.3f}", *events, *history.mortals]
        (folder / "history.txt").write_text("".join(f"{line}\n" for line in lines))
        lines = [f"{name}: {evidence}\n" for name, verdict in verdicts.items() for evidence in verdict.violations]
        (folder / "violations.txt").write_text("".join(lines))
    return has_failed


def spawn_seed(options, seed):
    """Runs one seed in a child process and prints its summary. Returns whether it passed."""
    folder = tempfile.mkdtemp(prefix=f"regdns-chaos-{seed}-")
    command = [sys.executable, "-B", __file__, f"--regdns={options.regdns}", f"--first-seed={seed}"]
    command += [f"--folder={folder}", *([f"--old={options.old}"] if options.old else [])]
    with tempfile.TemporaryFile("w+") as output:
        child = subprocess.Popen(command, stdout=output, stderr=output, preexec_fn=die_with_parent)
        try:
            child.wait(SEED_TIMEOUT_SECONDS)
        except subprocess.TimeoutExpired:
            child.kill()
        status = child.wait()
        output.seek(0)
        text = output.read()
    if status == 0:
        shutil.rmtree(folder)
    else:
        text = text if text.startswith("FAIL") else f"FAIL seed {seed}: exit status {status}\n{text}"
        text += f"     the logs and the history are in {folder}\n"
    print(text, end="", flush=True)
    return status == 0


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--regdns", required=True, type=os.path.abspath, help="the binary under test")
    parser.add_argument(
        "--old", type=os.path.abspath, help="a binary of an earlier release, for mixed versions"
    )
    parser.add_argument("--seeds", type=int, default=1, help="the number of seeds")
    parser.add_argument("--first-seed", type=int, default=1)
    parser.add_argument("--jobs", type=int, default=1, help="the number of seeds that run concurrently")
    parser.add_argument("--folder", type=Path, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.folder:
        return int(run_seed(options))
    if options.seeds < 1 or options.jobs < 1:
        parser.error("--seeds and --jobs must be at least 1")
    if problem := obstacle():
        print(f"cannot create the lab: {problem}")
        return 3
    if not options.old:
        print("without --old, no seed has mixed versions")
    seeds = range(options.first_seed, options.first_seed + options.seeds)
    with ThreadPoolExecutor(options.jobs) as pool:
        passed = sum(pool.map(lambda seed: spawn_seed(options, seed), seeds))
    print(f"{passed} passed, {len(seeds) - passed} failed")
    return int(passed < len(seeds))


if __name__ == "__main__":
    sys.exit(main())
