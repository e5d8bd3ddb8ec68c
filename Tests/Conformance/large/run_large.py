"""Takes a large fleet through failures of its nodes and its store. README.md describes the run."""

import argparse
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import traceback
from contextlib import contextmanager
from pathlib import Path
from time import monotonic as now

sys.path.append(str(Path(__file__).resolve().parents[1]))

from large_clients import Clients
from large_judge import PROPAGATION, RECOVERY, Disruption, Judge
from large_observer import Observer
from large_stores import STORES
from servers import Server, enter_private_network, wait_for

COMPARED_INSTANCES = 2_000


def cpu_seconds(processes):
    stats = (Path(f"/proc/{process.pid}/stat").read_text().rsplit(")", 1)[1].split() for process in processes)
    return sum(int(fields[11]) + int(fields[12]) for fields in stats) / os.sysconf("SC_CLK_TCK")


def resident_mib(processes):
    pages = sum(int(Path(f"/proc/{process.pid}/statm").read_text().split()[1]) for process in processes)
    return pages * os.sysconf("SC_PAGE_SIZE") / 2**20


class Run:
    def __init__(self, store, options):
        self.directory = Path(tempfile.mkdtemp(prefix=f"regdns-large-{store}-"))
        self.store = STORES[store](self.directory)
        self.judge = Judge(options.lease)
        # Clients use only the nodes that are serving, as they would behind a load balancer.
        self.nodes, self.serving, self.observers, self.finished = [], [], {}, []
        self.clients = Clients(self.serving, self.judge, options.instances)
        threading.excepthook = self.take_exception

    def take_exception(self, failure):
        if failure.exc_type is not SystemExit:
            self.judge.report("harness", "".join(traceback.format_exception(failure.exc_value)))

    def say(self, text):
        print(f"  {now() - self.judge.start:4.0f} s  {text}", flush=True)

    def start_node(self, node=None):
        name = node.name if node else f"n{len(self.nodes) + 1}"
        if not node:
            (self.directory / name).mkdir()
            node = Server(self.directory / name, *map(str, self.store.flags(self.nodes, name)), "--node", name)
            self.nodes.append(node)
        node.start()
        wait_for(lambda: node.request("GET", "/readyz")[0] == 200, f"{name} is ready", 60)
        self.serving.append(node)
        self.observers[name] = Observer(node, self.judge)

    def stop_observer(self, node):
        self.finished.append(self.observers.pop(node.name))
        self.finished[-1].stop()

    @contextmanager
    def disruption(self, affects_store):
        disruption = Disruption(now(), affects_store)
        self.judge.disruptions.append(disruption)
        yield
        disruption.end = now()

    def measure(self, seconds):
        """Returns the store's requests per second."""
        groups = [node.process for node in self.nodes], self.store.processes
        start, cpu, requests = now(), [cpu_seconds(group) for group in groups], self.store.request_count()
        time.sleep(seconds)
        nodes, store = (100 * (cpu_seconds(groups[index]) - cpu[index]) / (now() - start) for index in (0, 1))
        rate = (self.store.request_count() - requests) / (now() - start)
        delays = [delay * 1000 for each in self.observers.values() for at, delay in list(each.delays) if at > start]
        count, percentiles = len(self.nodes), statistics.quantiles(delays, n=100)
        self.say(f"each node: {nodes / count:.1f} % of a core, {resident_mib(groups[0]) / count:.0f} MiB")
        if self.store.processes:
            self.say(f"store: {store:.1f} % of a core, {resident_mib(groups[1]):.0f} MiB")
        if rate:
            self.say(f"etcd receives {rate:.0f} requests per second")
        self.say(f"from request to event: median {percentiles[49]:.0f} ms, 99th percentile {percentiles[98]:.0f} ms")
        return rate

    def disrupt_nodes(self):
        for node, verb in ((self.nodes[1], "restarted"), (self.nodes[2], "killed")):
            self.say(f"{node.name} is {verb}")
            self.stop_observer(node)
            if verb == "killed":
                # A crash may lose the writes that are not yet replicated.
                self.clients.changing.clear()
                time.sleep(PROPAGATION)
            with self.disruption(affects_store=False):
                node.kill() if verb == "killed" else node.stop()
                self.clients.changing.set()
                time.sleep(2)
                self.serving.remove(node)
                time.sleep(self.judge.lease / 3)
                self.start_node(node)
            time.sleep(self.judge.lease / 2)
        self.say("a node is added")
        self.start_node()
        time.sleep(self.judge.lease / 2)

    def disrupt_store(self):
        for name, outage in self.store.outages().items():
            self.say(f"the store is {name}")
            with self.disruption(affects_store=True):
                with outage():
                    time.sleep(self.judge.lease * 4 / 3)
                self.store.wait_until_writable()
            back = now()
            time.sleep(RECOVERY + self.judge.lease)
            observers = self.observers.values()
            seconds = max(0, *(each.last_failed_write - back for each in observers))
            self.say(f"the last write failed {seconds:.1f} s after its return")
            if seconds > RECOVERY or any(each.last_write < back for each in observers):
                self.judge.report("slow recovery", f"writes failed for {seconds:.1f} s after the store was {name}")

    def run(self, disrupts):
        try:
            for _ in range(3):
                self.start_node()
            self.clients.start()
            self.say("the fleet is registered")
            # By then, nodes have lost what they knew from the registrations.
            time.sleep(self.judge.lease)
            rate = self.measure(self.judge.lease)
            if disrupts:
                self.disrupt_nodes()
                self.disrupt_store()
                self.clients.changing.clear()
                time.sleep(self.judge.lease + 3 * PROPAGATION)
            for node in self.nodes:
                self.stop_observer(node)
            return rate
        finally:
            self.clients.done.set()
            for observer in self.observers.values():
                observer.done.set()
            for node in self.nodes:
                node.kill()
            self.store.close()

    def verdict(self):
        counts = {what: sum(each.counts[what] for each in self.finished) for what in ("answers", "events")}
        self.say(f"judged {counts['answers']} answers and {counts['events']} events")
        for kind, faults in self.judge.faults.items():
            print(f"  FAULT {kind}: {len(faults)}, from {faults[0]}, to {faults[-1]}")
            (self.directory / f"{kind}.txt").write_text("\n".join(faults))
        if self.judge.faults:
            print(f"  the logs and all faults are in {self.directory}")
        else:
            shutil.rmtree(self.directory)
        return not self.judge.faults


def compare_load(options):
    """Returns whether etcd receives no more requests than from the earlier release, which may be a debug build."""
    options.instances = min(options.instances, COMPARED_INSTANCES)
    rates = []
    for binary in (os.environ["REGDNS"], options.old):
        print(f"etcd with {options.instances} instances and {binary}", flush=True)
        os.environ["REGDNS"] = binary
        run = Run("etcd", options)
        rates.append(run.run(disrupts=False))
        shutil.rmtree(run.directory)
    if rates[0] > rates[1]:
        print("  FAULT load: etcd receives more requests than from the earlier release")
    return rates[0] <= rates[1]


def run_store(store, options):
    enter_private_network()
    run = Run(store, options)
    run.run(disrupts=True)
    has_passed = run.verdict()
    return (store != "etcd" or not options.old or compare_load(options)) and has_passed


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("stores", nargs="*", default=list(STORES), help=f"any of {', '.join(STORES)}")
    parser.add_argument("--instances", type=int, default=20_000)
    parser.add_argument("--lease", type=int, default=30, help="in seconds; the run's duration follows it")
    parser.add_argument("--old", help="a binary whose load on etcd must not be exceeded")
    options = parser.parse_args()
    if len(options.stores) == 1:
        print(options.stores[0], flush=True)
        return 0 if run_store(options.stores[0], options) else 1
    # Each store gets a process with a network of its own.
    flags = [f"--{name}={value}" for name, value in vars(options).items() if name != "stores" and value]
    codes = [subprocess.run([sys.executable, "-B", __file__, store, *flags], check=False) for store in options.stores]
    failed = sum(bool(result.returncode) for result in codes)
    print(f"{len(codes) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
