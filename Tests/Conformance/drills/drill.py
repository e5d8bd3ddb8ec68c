"""A cluster with its clients and observer, and the operator's actions on it."""

import contextlib
import itertools
import math
import shutil
import subprocess
import threading
import time
import traceback

from drill_client import Client
from drill_history import CRASH, LEASE_SECONDS, START, STOP, Absence, Disruption, History
from drill_instances import kinds_for
from drill_judge import LEASE_GRACE_SECONDS, PROPAGATION_SECONDS
from drill_machines import MEMBERS, SPARES, ClientMachine, DrillNode
from drill_observer import probe_writes, watch_apis, watch_dns

WARM_UP_SECONDS = 10
# Outlasts a lease that the last action restarted.
COOL_DOWN_SECONDS = LEASE_SECONDS + LEASE_GRACE_SECONDS + PROPAGATION_SECONDS + 3
TIMEOUT_SECONDS = 60


class StoppedError(Exception):
    """Ends a background thread when the drill is over."""


class Drill:
    def __init__(self, lab, options):
        self.lab = lab
        self.options = options
        self.origin = time.monotonic()
        self.history = History()
        self.steps, self.requests, self.failures, self.threads = [], [], [], []
        self.stopped = threading.Event()
        self.values = itertools.count(1)
        self.holds_changes = False
        # Maps a node's number to that of the node which its clients prefer instead.
        self.redirects = {}
        # The nodes that the operator has started and not stopped.
        self.in_service = set()
        # The nodes that the clients cannot reach.
        self.firewalled = set()
        self.nodes = [DrillNode(lab, number, options, options.folder) for number in MEMBERS + SPARES]
        self.members = self.nodes[: len(MEMBERS)]
        self.spares = self.nodes[len(MEMBERS) :]
        self.clients = ClientMachine(lab, options, options.folder)
        self.clients.start()
        self.key_file = self.new_key("first.key")
        for node in self.nodes:
            shutil.copy(self.key_file, node.key_file)

    def begin(self, settings):
        """Starts three nodes with `settings(node)`, the clients and the observer, and returns the nodes."""
        self.settings = settings
        self.history.store = settings(self.members[0]).get("store", "gossip")
        self.kinds = kinds_for(self.history.store)
        self.start(*self.members)
        roles = {"steady": Client.stay, "moving": Client.move, "brief": Client.come_and_go}
        for kind, home, role in itertools.product(self.kinds, MEMBERS, roles):
            self.in_background(roles[role], Client(self, kind, home, f"{role}{home}"))
        for watch, node in itertools.product((watch_dns, watch_apis), self.nodes):
            self.in_background(watch, self, node)
        self.in_background(probe_writes, self)
        self.sleep(WARM_UP_SECONDS)
        first = list(self.history.registrations)
        self.wait_until(lambda: all(it.acknowledged < math.inf for it in first), "the clients have registered")
        return self.members

    def finish(self):
        """Keeps observing, and then requires answers, because a node that gives none is never wrong."""
        self.sleep(COOL_DOWN_SECONDS)
        recent = [read for read in self.history.reads if read.start > self.now() - 5 and read.addresses]
        for node in self.in_service:
            node.require_running()
            is_serving = node.is_ready() and any(read.node == node.number for read in recent)
            self.expect(is_serving, f"n{node.number} is not ready and serving at the end")

    def close(self):
        self.stopped.set()
        for thread in self.threads:
            thread.join()

    # The operator's actions.

    def launch(self, *nodes):
        self.in_service.update(nodes)
        self.clients.seeds.update(node.number for node in nodes)
        for node in nodes:
            self.log(f"start n{node.number}")
            node.start(self.settings(node))

    def start(self, *nodes):
        with self.disruption(START, *nodes):
            self.launch(*nodes)
            self.wait_until_ready(*nodes)

    def stop(self, node):
        self.log(f"stop n{node.number}")
        is_upgraded = all(member.binary == self.options.regdns for member in self.in_service)
        self.history.absences.append(Absence(node.number, self.now(), is_restart=is_upgraded))
        with self.disruption(STOP, node):
            node.stop()
        self.retire(node)

    def kill(self, *nodes):
        with self.replicated(), self.disruption(CRASH, *nodes):
            for node in nodes:
                self.log(f"kill n{node.number}")
                self.history.absences.append(Absence(node.number, self.now(), is_restart=False))
                node.kill()
                self.retire(node)

    def retire(self, node):
        self.in_service.remove(node)
        self.clients.seeds.remove(node.number)

    def readdress(self, hosts):
        """Takes the last byte of the new address for each node."""
        self.lab.readdress({node.number: host for node, host in hosts.items()})
        self.clients.add_routes(node.number for node in hosts)
        for node in hosts:
            node.address = self.lab.address(node.number)
            self.log(f"n{node.number} moves to {node.address}")

    def start_machine(self, machine_type, number):
        machine = machine_type(self.lab, number, self.options, self.options.folder)
        machine.start()
        machine.wait_until_listening()
        return machine

    def new_key(self, name):
        path = self.options.folder / name
        self.regdns("keygen", "gossip", "--out", path).check_returncode()
        return path

    def regdns(self, *arguments):
        output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        return subprocess.run([self.options.regdns, *arguments], timeout=TIMEOUT_SECONDS, **output)

    @contextlib.contextmanager
    def replicated(self):
        """Holds back changes before a crash, which may lose the writes that no peer has yet. Heartbeats continue."""
        self.holds_changes = True
        self.sleep(PROPAGATION_SECONDS)
        yield
        self.holds_changes = False

    @contextlib.contextmanager
    def disruption(self, kind, *nodes):
        """Records the body as a disruption of these nodes, or of the store if there are none."""
        disruptions = [Disruption(kind, number, self.now()) for number in [node.number for node in nodes] or [None]]
        self.history.disruptions += disruptions
        yield
        for disruption in disruptions:
            disruption.end = self.now()

    @contextlib.contextmanager
    def alone(self, node):
        """Allows a node that starts in the body to return errors. The body must end once it can sync."""
        start = self.now()
        yield
        self.history.lone_starts.append((node.number, start, self.now() + PROPAGATION_SECONDS))

    @contextlib.contextmanager
    def outage(self, recovery_seconds):
        """Allows all writes to fail during the body, and for this long afterward."""
        start = self.now()
        yield
        self.history.outages.append((start, self.now() + recovery_seconds))

    # Time, threads and results.

    def now(self):
        return round(time.monotonic() - self.origin, 3)

    def sleep(self, seconds):
        if self.stopped.wait(seconds):
            raise StoppedError

    def wait_until(self, condition, what):
        deadline = self.now() + TIMEOUT_SECONDS
        while not condition():
            if self.now() > deadline:
                raise AssertionError(f"timed out waiting until {what}")
            self.sleep(0.2)
        self.log(what)

    def wait_until_ready(self, *nodes):
        for node in nodes:
            self.wait_until(lambda node=node: node.require_running() or node.is_ready(), f"n{node.number} is ready")
            if node not in self.firewalled:
                self.end_absence(node)

    def end_absence(self, node):
        for absence in self.history.absences:
            if absence.node == node.number:
                absence.end = min(absence.end, self.now())

    def in_background(self, function, *arguments):
        def run():
            try:
                function(*arguments)
            except StoppedError:
                pass
            except Exception:
                self.failures.append(traceback.format_exc())

        self.threads.append(threading.Thread(target=run, daemon=True))
        self.threads[-1].start()

    def log(self, step):
        self.steps.append(f"{self.now():5.1f} s  {step}")

    def expect(self, condition, failure):
        if not condition:
            self.failures.append(failure)
