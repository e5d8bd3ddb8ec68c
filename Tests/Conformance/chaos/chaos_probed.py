"""The probed service: long-lived checked instances whose routes are cut, and that are drained and restored."""

import random
import subprocess
import time

from api_resources import HTTP_PORT, Instance, Request, json_request
from chaos_deadlines import CONFIRMATION_SECONDS
from chaos_history import ACKNOWLEDGED, DRAIN, INDETERMINATE, NODES, PROBED, REGISTRATION, RESTORE, BackendChange, Write
from chaos_mortals import checked_request
from chaos_resources import HEALTHY_VIEWS, address, dns_view
from chaos_workload import NETWORK_ERRORS, attempt
from health_workload import Backend
from netns_lab import mac
from servers import wait_for

# The backends have their own network, which no other value reaches.
FIRST_VALUE = 255 << 8
NETWORK = f"{address(FIRST_VALUE)}/24"
# A gateway that forwards nothing, so that connections time out.
DEAD_GATEWAY = "10.77.0.253"
# Longer than any deadline without faults.
HOLD_SECONDS = 10
READ_INTERVAL_SECONDS = 0.2
TIMEOUT_SECONDS = 60
# By name: the states that an instance takes without faults. A state is whether the backend is up, and the nodes without
# a route to it, counted from the instance's home.
SCRIPTS = {
    "blind-home": [(True, {0}), (True, set())],
    "blind-in-turn": [(True, {0}), (True, {1})],
    "one-route": [(True, {0, 1}), (True, {0, 2})],
    "no-route": [(True, {0, 1, 2}), (True, {0, 1})],
    "crashing": [(False, set()), (True, {0})],
    "blind-and-crashing": [(True, {0}), (False, {0})],
}
# No client touches these, so every fault must leave them in DNS.
STEADY = ("steady-1", "steady-2", "steady-3")
TOGGLED = ("toggled-1", "toggled-2")
# By name: whether it is drained before the blackout, and whether the other nodes then drain or undrain it.
SWAPPED = {"swapped-out": (False, True), "swapped-in": (True, False)}
# These first get the opposite write at the isolated node, which must lose.
CONTESTED = {"contested-out": (True, True), "contested-in": (False, False)}
RESTORED = ("restored", "restored-blind", "restored-dead")


class ProbedService:
    """Only one thread at a time changes the service. Like the workload, it records and never judges."""

    def __init__(self, workload, options):
        self.workload, self.history, self.options = workload, workload.history, options
        self.nodes = {node.number: node for node in workload.nodes}
        self.chance = random.Random(f"chaos probed {workload.seed}")
        self.backup = options.folder / "probed.backup"
        self.backends, self.homes, self.blind = {}, {}, {}

    # The phases of a run

    def set_up(self):
        """Call it before the workload starts, so that the backup has nothing but the instances to restore."""
        for node in self.nodes.values():
            self.configure(node, f"ip neigh replace {DEAD_GATEWAY} lladdr {mac(node.number)} nud permanent dev lab0")
            # A backend must be able to start while its route is cut.
            self.configure(node, "sysctl --quiet --write net.ipv4.ip_nonlocal_bind=1")
        self.register(RESTORED)
        if self.command(self.new_node(), "backup") != 0:
            raise AssertionError("the backup failed")
        self.set_backend("restored-dead", False, set())
        self.delete_restored()
        self.register([*SCRIPTS, *STEADY, *TOGGLED, *SWAPPED, *CONTESTED])

    def run_scripts(self):
        """Takes the instances through their states while there is no other fault, so that the short limits apply."""
        for name, (is_drained, _) in (SWAPPED | CONTESTED).items():
            self.drain(self.checking_node(), name, is_drained)
        for index in range(2):
            for name, states in SCRIPTS.items():
                is_up, offsets = states[index]
                self.set_backend(name, is_up, {NODES[(self.homes[name] - 1 + it) % len(NODES)] for it in offsets})
            for name in TOGGLED:
                self.drain(self.checking_node(), name, index == 0)
            if index == 0:
                self.restore()
            time.sleep(HOLD_SECONDS + CONFIRMATION_SECONDS[self.history.store])

    def swap_drains(self, isolated):
        """Drains and undrains on both sides of a partition."""
        # Without its external store, a node can only make a write indeterminate.
        if self.history.store == "gossip" and not isolated.is_legacy:
            for name, (_, is_drained) in CONTESTED.items():
                self.drain(isolated, name, not is_drained)
            # Versions have millisecond resolution.
            time.sleep(0.01)
        for name, (_, is_drained) in (SWAPPED | CONTESTED).items():
            self.drain(self.checking_node(excluded=isolated), name, is_drained)

    def change_until_stopped(self):
        while not self.workload.stopped.wait(self.chance.uniform(0.5, 2)):
            action = self.chance.choices(["backend", "drain", "restore"], [6, 3, 1])[0]
            if action == "backend":
                blind = set(self.chance.sample(NODES, self.chance.randint(0, len(NODES))))
                self.set_backend(self.chance.choice(list(SCRIPTS)), self.chance.random() < 0.8, blind)
            elif action == "drain":
                self.drain(self.checking_node(), self.chance.choice(TOGGLED), self.chance.random() < 0.5)
            else:
                if self.chance.random() < 0.5:
                    self.delete_restored()
                self.restore()

    def read_until_stopped(self, node):
        chance = random.Random(f"chaos probed reads {self.workload.seed} {node.number}")
        while not self.workload.stopped.wait(READ_INTERVAL_SECONDS):
            if node.accepts_clients():
                self.workload.read(node, PROBED, chance.choice(list(HEALTHY_VIEWS.items())))

    # Writes

    def checking_node(self, excluded=None):
        return self.chance.choice([node for node in self.nodes.values() if not node.is_legacy and node != excluded])

    def new_node(self):
        return self.chance.choice([node for node in self.nodes.values() if not node.is_old])

    def send(self, node, resource, name, value, request):
        write = attempt(self.history.store, node, resource, name, value, lambda: node.exchange(request)[0])
        self.history.writes.append(write)
        return write

    def register(self, names):
        """Registers instances at each node in turn, and waits until every node serves them."""
        homes = [node for node in self.nodes.values() if not node.is_legacy]
        first, values = self.chance.randrange(len(homes)), set()
        for index, name in enumerate(names, first):
            node, value = homes[index % len(homes)], FIRST_VALUE + 1 + len(self.backends)
            values.add(value)
            self.workload.names[value], self.homes[name], self.blind[name] = name, node.number, set()
            self.backends[name] = Backend(self.nodes.values(), address(value))
            self.set_backend(name, True, set())
            request = checked_request("http-check", name, self.backends[name], PROBED)
            if (write := self.send(node, PROBED, name, REGISTRATION, request)).outcome != ACKNOWLEDGED:
                raise AssertionError(f"a registration without faults failed: {write}")

        def are_served():
            try:
                return all(values <= set(dns_view(node, PROBED) or ()) for node in self.nodes.values())
            except NETWORK_ERRORS:
                return False

        wait_for(are_served, f"every node serves {', '.join(names)}", TIMEOUT_SECONDS)

    def drain(self, node, name, is_drained):
        path = f"{Instance(PROBED).get(name).path}/drain"
        request = json_request("PUT", path, {"reason": "chaos"}) if is_drained else Request("DELETE", path)
        self.send(node, DRAIN, name, 1 if is_drained else None, request)

    def delete_restored(self):
        for name in RESTORED:
            self.send(self.checking_node(), PROBED, name, None, Instance(PROBED).delete(name))

    def restore(self):
        """Restores the backup through a node that has no route to one of the backends."""
        node = self.new_node()
        self.set_backend("restored-blind", True, {node.number})
        start, status = time.monotonic(), self.command(node, "restore")
        # A failed restore may have written some entries, or still write them.
        outcome, end = INDETERMINATE if status else ACKNOWLEDGED, time.monotonic()
        for name in RESTORED:
            write = Write(node.number, PROBED, name, RESTORE, start, end, outcome, f"exit {status}", bool(status))
            self.history.writes.append(write)

    def command(self, node, subcommand):
        """Runs `regdns backup` or `regdns restore` on the node's machine, and returns the exit status."""
        command = [self.options.regdns, subcommand, self.backup, f"--server={node.address}:{HTTP_PORT}"]
        with open(self.options.folder / "commands.log", "a") as log:
            process = node.lab.popen(node.number, command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        try:
            return process.wait(TIMEOUT_SECONDS)
        except subprocess.TimeoutExpired:
            process.kill()
            return process.wait()

    # Backends and routes

    def set_backend(self, name, is_up, blind):
        start, backend = time.monotonic(), self.backends[name]
        if not is_up:
            backend.stop()
        # In this order, the backend is never less reachable than in the old or the new state.
        for number in self.blind[name] - blind:
            self.restore_route(self.nodes[number], backend.address)
        for number in blind - self.blind[name]:
            self.cut_route(self.nodes[number], backend.address)
        if is_up and not backend.listeners:
            backend.start()
        self.blind[name] = blind
        self.history.backend_changes.append(BackendChange(name, is_up, frozenset(blind), start, time.monotonic()))

    def cut_route(self, node, target=NETWORK):
        """Overrides the route that makes the backends local. Probes then either time out or fail immediately."""
        route = self.chance.choice([f"{target} via {DEAD_GATEWAY} dev lab0", f"unreachable {target}"])
        self.configure(node, f"ip route add {route} table local")

    def restore_route(self, node, target=NETWORK):
        self.configure(node, f"ip route flush exact {target} table local")

    @staticmethod
    def configure(node, command):
        if node.lab.popen(node.number, command.split()).wait(TIMEOUT_SECONDS) != 0:
            raise AssertionError(f"n{node.number}: `{command}` failed")
