"""Checks that the judge reports each kind of wrong answer, from the moment that its time limit is over."""

import unittest

from drill_history import (
    CRASH,
    DEAD,
    DELETED,
    HEARTBEAT,
    HTTP_PROBE,
    MOVED,
    STOP,
    STORE_OUTAGE,
    TCP_PROBE,
    Absence,
    Disruption,
    History,
    Read,
    Registration,
    WriteProbe,
)
from drill_judge import ERROR, MISSING, UNKNOWN, unwritable_seconds, wrong_answers, wrong_seconds

ADDRESS = "10.78.0.1"
OWNER_CRASH, OTHER_CRASH = Disruption(CRASH, 1, 101, 101), Disruption(CRASH, 2, 105, 105)
OWNER_STOP, OUTAGE = Disruption(STOP, 1, 101, 102), Disruption(STORE_OUTAGE, None, 99, 200)


def reasons(time, addresses, liveness=HEARTBEAT, fate=None, disruptions=(), is_ready=True):
    """Judges one read of an instance that registers at node 1 from 9 to 10 s, and meets its fate from 99 to 100 s."""
    end = (fate, 99, 100) if fate else ()
    registration = Registration("web", "web-1", ADDRESS, liveness, 9, 10, *end, nodes={1})
    read = Read(3, "dns", "web", time, time + 0.2, addresses, is_ready)
    return [answer.reason for answer in wrong_answers(History("gossip", [registration], disruptions, [read]))]


class JudgeTest(unittest.TestCase):
    def test_missing_instance(self):
        for liveness, limit in ((None, 12), (HEARTBEAT, 12), (HTTP_PROBE, 14), (TCP_PROBE, 14)):
            with self.subTest(liveness):
                self.assertEqual(reasons(limit - 0.1, set(), liveness), [])
                self.assertEqual(reasons(limit + 0.1, set(), liveness), [MISSING])
                self.assertEqual(reasons(limit + 0.1, {ADDRESS}, liveness), [])
                self.assertEqual(reasons(102, set(), liveness, disruptions=[OWNER_CRASH, OUTAGE]), [MISSING])

    def test_agent_service_may_be_missing_only_while_its_agent_has_failed(self):
        registration = Registration("web", "web-1", ADDRESS, None, 9, 10, agent=1)
        for absence, time, expected in (
            (Absence(1, 100, True, 150), 140, [MISSING]),
            (Absence(1, 100, True), 219, [MISSING]),
            (Absence(1, 100, True), 221, []),
            (Absence(1, 100, False, 150), 101, []),
            (Absence(1, 100, False, 150), 158, [MISSING]),
            (Absence(2, 100, False), 140, [MISSING]),
        ):
            read = Read(3, "dns", "web", time, time + 0.2, set())
            history = History("gossip", [registration], reads=[read], absences=[absence])
            self.assertEqual([answer.reason for answer in wrong_answers(history)], expected, (absence, time))

    def test_node_that_started_alone_may_fail_but_not_deny(self):
        registration = Registration("web", "web-1", ADDRESS, None, 9, 10)
        for addresses, time, expected in ((None, 110, []), (None, 121, [ERROR]), (set(), 110, [MISSING])):
            read = Read(3, "dns", "web", time, time + 0.2, addresses)
            history = History("gossip", [registration], reads=[read], lone_starts=[(3, 100, 120)])
            self.assertEqual([answer.reason for answer in wrong_answers(history)], expected, time)

    def test_read_that_overlaps_a_delete(self):
        self.assertEqual(reasons(98.7, set(), fate=DELETED), [MISSING])
        self.assertEqual(reasons(98.9, set(), fate=DELETED), [])

    def test_instance_that_should_be_gone(self):
        for *case, limit in (
            (None, DELETED, [], 102),
            (HEARTBEAT, DELETED, [OWNER_CRASH], 102),
            (HEARTBEAT, MOVED, [OWNER_CRASH], 102),
            (HEARTBEAT, DEAD, [], 112),
            (HEARTBEAT, DEAD, [OTHER_CRASH], 112),
            (HEARTBEAT, DEAD, [Disruption(CRASH, 1, 113, 113)], 112),
            (HEARTBEAT, DEAD, [OWNER_STOP], 124),
            (HEARTBEAT, DEAD, [OWNER_CRASH], 134),
            (HEARTBEAT, DEAD, [OTHER_CRASH, OWNER_CRASH], 138),
            (HEARTBEAT, DEAD, [OUTAGE], 222),
            (HTTP_PROBE, DEAD, [], 106),
            (HTTP_PROBE, DEAD, [OWNER_STOP], 108),
            (HTTP_PROBE, DEAD, [OUTAGE], 116),
            (TCP_PROBE, DEAD, [], 109),
            (TCP_PROBE, DEAD, [OWNER_STOP], 171),
        ):
            with self.subTest(case):
                self.assertEqual(reasons(limit - 0.1, {ADDRESS}, *case), [])
                self.assertEqual(reasons(limit + 0.1, {ADDRESS}, *case), [case[1]])
                self.assertEqual(reasons(limit + 0.1, set(), *case), [])

    def test_address_that_nobody_registered(self):
        self.assertEqual(reasons(50, {ADDRESS, "10.78.0.2"}), [UNKNOWN])
        self.assertEqual(reasons(8, {ADDRESS}), [UNKNOWN])

    def test_unready_node_may_fail_but_not_be_wrong(self):
        self.assertEqual(reasons(50, None), [ERROR])
        self.assertEqual(reasons(50, None, is_ready=False), [])
        self.assertEqual(reasons(50, set(), is_ready=False), [MISSING])

    def test_each_second_counts_once(self):
        reads = [Read(node, "dns", "web", time, time, None) for node in (1, 2) for time in (1.1, 1.6, 3)]
        self.assertEqual(wrong_seconds(wrong_answers(History(reads=reads))), {1, 3})

    def test_no_writable_node(self):
        probes = [WriteProbe(1, 1.1, True), WriteProbe(2, 4.5, False), WriteProbe(9, 9.1, False)]
        self.assertEqual(unwritable_seconds(probes), {2, 3, 4, 9})
        self.assertEqual(unwritable_seconds(probes, [(3, 8)]), {9})


if __name__ == "__main__":
    unittest.main()
