#!/usr/bin/env python3
"""Checks that the judge accepts correct histories and reports each planted violation. Starts no processes."""

import math
import sys
import unittest
from dataclasses import replace
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "lab"))

from chaos_history import (  # noqa: E402
    ACKNOWLEDGED,
    DRAIN,
    FAILED,
    INDETERMINATE,
    MORTAL,
    NODES,
    PROBED,
    REGISTRATION,
    RESTORE,
    STORE,
    BackendChange,
    Fault,
    History,
    Mortal,
    Read,
    Write,
)
from chaos_judge import is_settled, judge  # noqa: E402
from chaos_plan import Plan  # noqa: E402

END = 200


class Run:
    """Builds a history. It starts with a correct one that has enough coverage and ends before second 20."""

    def __init__(self, store="gossip"):
        self.history = History(store, ["keys"], ["http-lease"])
        self.fault("loss10", NODES, 12, 13)
        self.final = {}
        for number in range(60):
            self.write(NODES[number % 3], f"base{number}", number, 12.5, resource="keys")
            self.final[f"base{number}"] = number
        for name in ("base0", "base1"):
            self.write(1, name, None, 14, resource="keys")
            del self.final[name]
        self.mortal("base", died=1)
        self.read(1, {"base": 1}, 0.5, MORTAL)
        for node in NODES:
            for _ in range(50):
                self.read(node, {}, 10, MORTAL)
        # The probed service has been in every situation, and all of its instances have been deleted.
        for name, is_up, blind in (("down", False, ()), ("cut", True, NODES), ("up", True, (1,)), ("off", True, ())):
            self.write(1, name, RESTORE, -100, resource=PROBED)
            self.backend(name, -100, is_up, blind)
            self.write(1, name, None, -50, resource=PROBED)
        for name, value, start in (("off", 1, -90), ("up", 1, -90), ("up", None, -80)):
            self.write(1, name, value, start, resource=DRAIN)
        self.read(1, {"up": 1}, -60, PROBED)

    def backend(self, name, start, is_up=True, blind=()):
        self.history.backend_changes.append(BackendChange(name, is_up, frozenset(blind), start, start + 0.01))

    def write(self, node, name, value, start, outcome=ACKNOWLEDGED, resource="test", seconds=0.1, **fields):
        self.history.writes.append(Write(node, resource, name, value, start, start + seconds, outcome, **fields))

    def read(self, node, entries, start, resource="test", view="dns", incarnation=1):
        pairs = frozenset(entries.items() if isinstance(entries, dict) else entries)
        self.history.reads.append(Read(node, incarnation, resource, view, start, start + 0.01, pairs))

    def fault(self, kind, targets, start, end):
        self.history.faults.append(Fault(kind, targets, start, end, restart=end, effect="planted"))

    def mortal(self, name, died, is_checked=False, **fields):
        registration = Write(1, "http-lease", name, 1, 0, 0.1, ACKNOWLEDGED)
        self.history.mortals.append(Mortal(registration, is_checked, 2, died, **fields))

    def finish(self, entries=None, mortals=None, probed=None):
        """Makes every node and view show `entries` of the resource under test at the end."""
        lists = {"keys": self.final, "test": entries or {}, MORTAL: mortals or {}}
        lists |= {} if probed is None else {PROBED: probed}
        self.history.final_reads = [
            Read(node, 1, resource, view, END, END, frozenset(shown.items()))
            for resource, shown in lists.items()
            for node in NODES
            for view in ("native", "dns")
        ]
        return self

    def violated(self):
        return {name for name, verdict in judge(self.history).items() if verdict.violations}


class JudgeTest(unittest.TestCase):
    def expect(self, run, entries, *invariants):
        self.assertEqual(run.finish(entries).violated(), set(invariants))

    def test_a_correct_history_passes(self):
        run = Run()
        self.expect(run, {})
        self.assertTrue(is_settled(run.history))

    def test_an_empty_history_fails(self):
        self.assertTrue(all(verdict.violations for verdict in judge(History("gossip", ["keys"], [])).values()))

    def test_the_last_acknowledged_write_must_remain(self):
        run = Run()
        run.write(1, "a", 1, 20)
        run.write(2, "a", 2, 21)
        self.expect(run, {"a": 2})
        self.expect(run, {"a": 1}, "lost")
        self.assertFalse(is_settled(run.history))
        self.expect(run, {}, "lost")
        self.expect(run, {"a": 3}, "lost")

    def test_a_deleted_entry_must_not_return(self):
        run = Run()
        run.write(1, "a", 1, 20)
        run.write(2, "a", None, 21)
        self.expect(run, {})
        self.expect(run, {"a": 1}, "deleted")

    def test_either_concurrent_write_may_win(self):
        run = Run()
        run.write(1, "a", 1, 20, seconds=2)
        run.write(2, "a", 2, 21)
        self.expect(run, {"a": 1})
        self.expect(run, {"a": 2})
        self.expect(run, {}, "lost")

    def test_a_failed_write_has_no_effect(self):
        run = Run()
        run.write(1, "a", 1, 20)
        run.write(2, "a", 2, 21, FAILED)
        run.write(2, "a", None, 22, FAILED, status=404)
        self.expect(run, {"a": 1})
        self.expect(run, {"a": 2}, "lost")
        self.expect(run, {}, "lost")

    def test_only_a_pending_write_can_overtake_a_later_one(self):
        for is_pending, invariants in ((True, ()), (False, ("lost",))):
            run = Run()
            run.write(1, "a", 1, 20, INDETERMINATE, is_pending=is_pending)
            self.expect(run, {})
            self.expect(run, {"a": 1})
            run.write(2, "a", 2, 21)
            self.expect(run, {"a": 1}, *invariants)

    def test_a_node_shows_its_own_writes_after_a_restart(self):
        run = Run()
        run.write(1, "a", 1, 20)
        run.read(2, {}, 21)
        self.expect(run, {"a": 1})
        run.read(1, {}, 22, incarnation=2)
        self.expect(run, {"a": 1}, "lost")

    def test_a_deleted_entry_must_not_return_briefly(self):
        for incarnation, invariants in ((1, ("deleted",)), (2, ())):
            run = Run()
            run.write(1, "a", 1, 20)
            run.write(1, "a", None, 22)
            run.read(2, {"a": 1}, 21)
            run.read(2, {}, 23)
            run.read(2, {"a": 1}, 24, incarnation=incarnation)
            self.expect(run, {}, *invariants)

    def test_an_entry_has_one_value(self):
        run = Run()
        run.write(1, "a", 1, 20)
        run.write(1, "a", 2, 21)
        run.read(2, [("a", 1), ("a", 2)], 22)
        self.assertTrue(run.finish({"a": 2}).violated())

    def test_an_old_disk_loses_only_its_own_unreplicated_writes(self):
        for node, start, is_replicated, invariants in (
            (1, 31, False, ()),
            (1, 31, True, ("lost",)),
            (1, 29, False, ("lost",)),
            (1, 36, False, ("lost",)),
            (2, 31, False, ("lost",)),
        ):
            run = Run()
            run.fault("old-disk", (1,), 30, 35)
            run.write(node, "a", 1, start)
            if is_replicated:
                run.read(3, {"a": 1}, 32)
            self.expect(run, {}, *invariants)

    def test_an_old_disk_does_not_undo_a_replicated_delete(self):
        run = Run()
        run.fault("old-disk", (1,), 30, 35)
        run.write(1, "a", 1, 20)
        run.write(1, "a", None, 31)
        run.read(2, {"a": 1}, 21)
        self.expect(run, {"a": 1})
        run.read(2, {}, 32)
        self.expect(run, {"a": 1}, "deleted")

    def test_an_old_disk_of_the_store_loses_only_the_writes_since_the_copy(self):
        run = Run("etcd")
        run.fault("old-disk", (STORE,), 30, 35)
        run.write(1, "a", 1, 20)
        run.write(2, "a", 2, 31)
        run.read(3, {"a": 2}, 32)
        run.read(3, {"a": 1}, 40)
        self.expect(run, {"a": 1})
        self.expect(run, {}, "lost")

    def test_a_node_may_show_its_own_write_late_just_after_etcd_was_restored(self):
        for time, invariants in ((37, ()), (60, ("lost",))):
            run = Run("etcd")
            run.fault("old-disk", (STORE,), 30, 35)
            run.write(1, "a", 1, 36)
            run.read(1, {}, time)
            self.expect(run, {"a": 1}, *invariants)

    def test_every_node_and_view_must_agree(self):
        for entries in (frozenset(), None):
            run = Run()
            run.write(1, "a", 1, 20, INDETERMINATE)
            reads = run.finish({"a": 1}).history.final_reads
            index = next(index for index, read in enumerate(reads) if (read.resource, read.view) == ("test", "dns"))
            reads[index] = replace(reads[index], entries=entries)
            self.assertEqual(run.violated(), {"agree"})

    def test_deadlines_of_dead_instances(self):
        # The instance has a lease of 2 s, and dies at second 100.
        for store, fault, deadline in (
            ("gossip", None, 106),
            ("redis", None, 107),
            ("gossip", ("full-disk", (1,), 99, 150), 106),
            ("gossip", ("kill", (1,), 110, 120), 106),
            ("gossip", ("outage", (1,), 101, 150), 120),
            ("gossip", ("pause", (1,), 101, 110), 129),
            ("etcd", ("isolate", (1,), 101, 150), 106),
            ("etcd", ("isolate", (2,), 101, 150), 166),
            ("etcd", ("pause", (STORE,), 101, 150), 166),
        ):
            for moment, invariants in ((deadline - 0.5, ()), (deadline + 0.5, ("dead",))):
                with self.subTest(store=store, fault=fault, moment=moment):
                    run = Run(store)
                    run.mortal("m", died=100)
                    if fault:
                        run.fault(*fault)
                    run.read(2, {"m": 1}, moment, MORTAL)
                    self.expect(run, {}, *invariants)

    def test_the_final_reads_show_the_true_health(self):
        run = Run()
        run.mortal("healthy", died=None, is_checked=True)
        run.mortal("dead", died=END - 1, is_checked=True)
        self.assertEqual(run.finish(mortals={"healthy": 1}).violated(), set())
        self.assertEqual(run.finish(mortals={}).violated(), {"lost"})
        self.assertEqual(run.finish(mortals={"healthy": 1, "dead": 1}).violated(), {"dead"})

    def test_crashes_and_rejected_writes_fail(self):
        run = Run()
        run.history.crashes.append("n1 exited with status -11")
        self.expect(run, {}, "running")
        run = Run()
        run.write(1, "a", 1, 20, FAILED, status=400)
        self.expect(run, {}, "running")

    def test_too_little_coverage_fails(self):
        def weaken_every_entry(run):
            for number in range(60):
                run.write(1, f"base{number}", -1, 15, INDETERMINATE, resource="keys")

        for change in (
            lambda run: run.history.resources.append("unused"),
            lambda run: run.history.mortal_kinds.append("unused"),
            lambda run: run.history.faults.append(Fault("pause", (1,), 50, 55)),
            lambda run: run.history.faults.clear(),
            lambda run: run.history.faults.append(Fault("pause", (1,), 0, math.inf, effect="no deadline passes")),
            lambda run: setattr(run.history, "reads", [read for read in run.history.reads if read.node != 3]),
            lambda run: run.backend("up", -70),
            weaken_every_entry,
        ):
            run = Run()
            change(run)
            self.expect(run, {}, "coverage")


class ProbedTest(unittest.TestCase):
    """Each test changes the instance `p` from second 100 on."""

    def start(self, store="gossip", old_node=None):
        run = Run(store)
        run.write(1, "p", REGISTRATION, 50, resource=PROBED)
        run.backend("p", 50)
        if old_node:
            run.fault("mixed-versions", (old_node,), 0, math.inf)
        return run

    def expect(self, run, moment, served=None, withheld=None, node=2):
        """Expects the invariant that a read violates if it shows `p`, and the one if it does not."""
        for entries, invariant in (({"p": 1}, served), ({}, withheld)):
            with self.subTest(moment=moment, entries=entries, node=node):
                run.read(node, entries, moment, PROBED)
                violated = run.finish().violated()
                run.history.reads.pop()
                self.assertEqual(violated, {invariant} - {None})

    def test_no_fault_withholds_a_backend_that_every_node_reaches(self):
        run = self.start()
        run.fault("isolate", NODES, 100, 110)
        run.fault("kill", (1,), 100, 110)
        self.expect(run, 56)
        self.expect(run, 58, withheld="withheld")
        self.expect(run, 105, withheld="withheld")

    def test_one_route_is_enough(self):
        for blind in ((1,), (1, 2)):
            run = self.start()
            run.backend("p", 100, blind=blind)
            self.expect(run, 101, withheld="withheld")

    def test_a_dead_backend_leaves_and_returns_in_time(self):
        for is_up, blind in ((False, ()), (False, (1,)), (True, NODES)):
            run = self.start()
            run.backend("p", 100, is_up, blind)
            run.backend("p", 120, blind=(1, 2))
            self.expect(run, 105)
            self.expect(run, 106, served="dead")
            self.expect(run, 126.5)
            self.expect(run, 127.5, withheld="withheld")

    def test_a_route_change_does_not_extend_the_deadline_of_a_dead_backend(self):
        run = self.start()
        run.backend("p", 100, is_up=False)
        run.backend("p", 104, blind=NODES)
        self.expect(run, 106, served="dead")

    def test_a_fault_suspends_confirmation_until_the_cluster_has_recovered(self):
        run = self.start()
        run.backend("p", 100, blind=(1,))
        run.fault("isolate", NODES, 110, 120)
        self.expect(run, 109, withheld="withheld")
        self.expect(run, 139.5)
        self.expect(run, 140.5, withheld="withheld")

    def test_only_a_live_node_counts_as_a_route(self):
        for failed, invariant in ((1, "withheld"), (3, None)):
            run = self.start()
            run.backend("p", 100, blind=(1, 2))
            run.fault("outage", (failed,), 110, 150)
            self.expect(run, 129.5)
            self.expect(run, 130.5, withheld=invariant)

    def test_an_old_node_neither_requests_nor_gives_confirmation(self):
        for blind, early, late in (((1,), "withheld", "withheld"), ((3,), None, "withheld"), ((1, 2), None, None)):
            run = self.start(old_node=3)
            run.backend("p", 100, blind=blind)
            self.expect(run, 106.5, withheld=early)
            self.expect(run, 107.5, withheld=late)

    def test_a_blackout_changes_nothing_on_the_other_nodes(self):
        for old_node, invariant in ((None, "withheld"), (1, "withheld"), (3, None)):
            run = self.start(old_node=old_node)
            run.fault("blackout", (1,), 100, 115)
            self.expect(run, 114, withheld=invariant)
            self.expect(run, 134.5, node=1)
            self.expect(run, 135.5, withheld="withheld", node=1)

    def test_drains_and_undrains_apply_in_time(self):
        run = self.start()
        run.write(1, "p", 1, 100, resource=DRAIN)
        run.write(3, "p", None, 120, resource=DRAIN)
        self.expect(run, 99, withheld="withheld")
        self.expect(run, 106.5)
        self.expect(run, 107.5, served="drained")
        self.expect(run, 126.5)
        self.expect(run, 127.5, withheld="withheld")

    def test_an_indeterminate_drain_decides_nothing(self):
        run = self.start()
        run.write(1, "p", 1, 100, INDETERMINATE, resource=DRAIN)
        self.expect(run, 150)

    def test_a_returning_node_does_not_revert_a_later_drain_or_undrain(self):
        for earlier, later, invariants in ((None, 1, {"served": "drained"}), (1, None, {"withheld": "withheld"})):
            run = self.start()
            run.fault("blackout", (1,), 100, 115)
            run.write(1, "p", earlier, 101, resource=DRAIN)
            run.write(3, "p", later, 102, resource=DRAIN)
            self.expect(run, 114, **invariants)
            self.expect(run, 114, node=1)
            self.expect(run, 136, node=1, **invariants)

    def test_a_restored_instance_is_served_only_if_its_backend_is_alive(self):
        for is_up, early, late in ((True, {}, {"withheld": "withheld"}), (False, *[{"served": "dead"}] * 2)):
            run = self.start()
            run.write(1, "p", None, 100, resource=PROBED)
            run.backend("p", 110, is_up, blind=(3,))
            run.write(3, "p", RESTORE, 120, resource=PROBED)
            self.expect(run, 105, served="deleted")
            self.expect(run, 120.5, **early)
            self.expect(run, 127.5, **late)

    def test_no_deadline_excuses_a_final_read(self):
        run = self.start()
        run.backend("p", END - 2, blind=(1,))
        run.fault("kill", (1,), END - 2, END - 1)
        self.assertEqual(run.finish(probed={"p": 1}).violated(), set())
        self.assertEqual(run.finish(probed={}).violated(), {"withheld"})
        self.assertFalse(is_settled(run.history))
        run.backend("p", END - 1, blind=NODES)
        self.assertEqual(run.finish(probed={"p": 1}).violated(), {"dead"})


class PlanTest(unittest.TestCase):
    def test_a_seed_determines_its_plan(self):
        first, second = Plan(7, True), Plan(7, True)
        self.assertEqual((first.process_steps, first.network_steps), (second.process_steps, second.network_steps))

    def test_the_default_seeds_have_every_fault_with_every_store(self):
        plans = [Plan(seed, True) for seed in range(1, 31)]
        for store in ("gossip", "etcd", "redis"):
            own = [plan for plan in plans if plan.store == store]
            steps = [step for plan in own for step in [*plan.process_steps, *plan.network_steps, plan.outage] if step]
            expected = {"kill", "pause", "full-disk", "old-disk", "outage", "upgrade"}
            expected |= {"oneway", "isolate", "loss10", "loss30", "delay"}
            expected |= {"kill-all", "full-disk-restart"} if store == "gossip" else set()
            self.assertEqual({step.kind for step in steps}, expected, store)
            is_upgraded = {any(s.kind == "upgrade" for s in plan.process_steps) for plan in own if plan.old_node}
            self.assertEqual(is_upgraded, {True, False}, store)
        self.assertEqual({plan.blackout.targets == (plan.old_node,) for plan in plans if plan.old_node}, {True, False})


if __name__ == "__main__":
    result = unittest.main(exit=False).result
    failed = len(result.failures) + len(result.errors)
    print(f"{max(result.testsRun - failed, 0)} passed, {failed} failed")
    sys.exit(bool(failed))
