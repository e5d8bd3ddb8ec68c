"""Injects the faults of a plan, and records the evidence that each took effect."""

import time
from concurrent.futures import ThreadPoolExecutor

from chaos_history import ACKNOWLEDGED, INDETERMINATE, STORE, Fault

# A fault that has had no effect after its planned duration lasts up to this much longer.
EFFECT_TIMEOUT_SECONDS = 20
STALL_SECONDS = 2
# After a blackout, the node has no route to the backends for this long, so that it rejoins with failing checks.
REJOIN_SECONDS = 4


class FaultInjector:
    def __init__(self, lab, machines, history, probed):
        self.lab, self.machines, self.history, self.probed = lab, machines, history, probed

    def run(self, plan):
        if plan.outage:
            self.run_steps([plan.outage])
        with ThreadPoolExecutor(1) as pool:
            network = pool.submit(self.run_steps, plan.network_steps)
            self.run_steps(plan.process_steps)
            network.result()

    def run_steps(self, steps):
        actions = {
            "blackout": self.black_out,
            "kill": self.kill,
            "kill-all": self.kill,
            "outage": self.kill,
            "pause": self.pause,
            "full-disk": self.fill_disk,
            "full-disk-restart": self.fill_disk,
            "old-disk": self.restore_old_disk,
            "upgrade": self.upgrade,
        }
        for step in steps:
            time.sleep(step.gap_seconds)
            fault = Fault(step.kind, step.targets, time.monotonic())
            self.history.faults.append(fault)
            action = actions.get(step.kind, self.disturb_links)
            action(step, fault, [self.machines[number] for number in step.targets])
            fault.end = time.monotonic()

    # Faults

    def disturb_links(self, step, fault, _, meanwhile=lambda: None):
        faults = {(source, target): link for source, target, link in step.links}
        # The switch counts the forwarded and the dropped frames of each link.
        column, label = (0, "frames delayed") if step.kind == "delay" else (1, "frames dropped")

        def frames():
            counts = self.lab.set_faults(faults)
            return sum(counts.get(f"{source}>{target}", (0, 0))[column] for source, target in faults)

        before = frames()
        meanwhile()
        self.hold(step.seconds, fault, lambda: frames() - before, label)
        self.lab.heal()

    def black_out(self, step, fault, machines):
        def meanwhile():
            self.probed.cut_route(machines[0])
            self.probed.swap_drains(machines[0])

        self.disturb_links(step, fault, machines, meanwhile)
        time.sleep(REJOIN_SECONDS)
        self.probed.restore_route(machines[0])

    def kill(self, step, fault, machines):
        for machine in machines:
            machine.kill()
        self.hold(step.seconds, fault, lambda: len(self.failures(fault)), "writes failed")
        self.restart(fault, machines)

    def pause(self, step, fault, machines):
        def stalled():
            writes = self.writes(fault, since=lambda write: write.end)
            return sum(write.end - write.start > STALL_SECONDS or write.outcome == INDETERMINATE for write in writes)

        machines[0].pause()
        time.sleep(step.seconds)
        machines[0].resume()
        self.hold(0, fault, stalled, "writes stalled or failed")

    def fill_disk(self, step, fault, machines):
        machine = machines[0]

        def refused():
            machine.fill_disk()
            # etcd and Redis exit when they cannot write.
            if machine.number == STORE and machine.process.poll() is None:
                return 0
            return sum(write.status in (500, 503, "SERVFAIL") for write in self.failures(fault))

        def handled():
            machine.fill_disk()
            return len(self.writes(fault))

        machine.fill_disk()
        if machine.reuses_log():
            self.hold(step.seconds, fault, handled, "writes with a reused log")
        else:
            self.hold(step.seconds, fault, refused, "writes refused")
        if step.kind == "full-disk-restart":
            machine.kill()
            machine.fill_disk()
            self.restart(fault, machines)
            time.sleep(2)
        machine.free_disk()
        if machine.number == STORE and machine.process.poll() is not None:
            self.restart(fault, machines)

    def restore_old_disk(self, step, fault, machines):
        def rolled_back():
            return sum(write.outcome == ACKNOWLEDGED and write.start > copied for write in self.writes(fault))

        machines[0].copy_disk()
        copied = time.monotonic()
        self.hold(step.seconds, fault, rolled_back, "writes rolled back")
        machines[0].kill()
        machines[0].restore_disk()
        self.restart(fault, machines)

    def upgrade(self, _, fault, machines):
        node = machines[0]
        node.require_running()
        node.stop()
        node.is_old = False
        self.restart(fault, machines)
        self.hold(0, fault, lambda: int(node.runs(node.options.regdns)), "node upgraded")

    # Helpers

    @staticmethod
    def restart(fault, machines):
        fault.restart = time.monotonic()
        for machine in machines:
            machine.start()
        for machine in machines:
            machine.wait_until_listening()

    @staticmethod
    def hold(seconds, fault, count, label):
        """Waits for `seconds`, and then until `count` returns more than 0."""
        time.sleep(seconds)
        deadline = time.monotonic() + EFFECT_TIMEOUT_SECONDS
        while not (number := count()) and time.monotonic() < deadline:
            time.sleep(0.2)
        fault.effect = f"{number} {label}" if number else ""

    def writes(self, fault, since=lambda write: write.start):
        """The writes since the start of the fault that depended on one of its targets."""
        writes = [write for write in self.history.writes if since(write) > fault.start]
        return [write for write in writes if STORE in fault.targets or write.node in fault.targets]

    def failures(self, fault):
        writes = self.writes(fault, since=lambda write: write.end)
        return [write for write in writes if write.outcome == INDETERMINATE or write.status is None]
