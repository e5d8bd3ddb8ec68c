"""Each wrong answer must be found, and each right one accepted."""

import unittest

from large_judge import Disruption, Instance, Judge


class JudgeTest(unittest.TestCase):
    def faults(self, observe, outage=None, **fields):
        judge = Judge(30, clock=lambda: 0)
        judge.add(Instance("web", "i1", "10.0.0.1", 0, sent=0, registered=1, **fields))
        judge.disruptions = [Disruption(outage[0], True, outage[1])] if outage else []
        observe(judge)
        return list(judge.faults)

    def test_answers(self):
        present, crash, delete = {"10.0.0.1": 15}, {"ended": 9, "renewed": 8, "has_crashed": True}, {"ended": 9}
        for ttls, asked, fields, expected in (
            (present, 5, {}, []),
            ({}, 3, {}, []),
            ({}, 5, {}, ["missing"]),
            ({}, 50, {"outage": (2, 40)}, []),
            ({}, 20, {"outage": (10, 40)}, ["missing"]),
            ({"10.0.0.1": 31}, 5, {}, ["ttl"]),
            ({**present, "10.0.0.2": 15}, 5, {}, ["unknown"]),
            (present, 14, {**delete, "deleted": 10}, ["deleted"]),
            (present, 14, delete, []),
            (present, 40, crash, []),
            (present, 42, crash, ["dead"]),
            (present, 80, {**crash, "outage": (20, 40)}, []),
            (present, 85, {**crash, "outage": (20, 40)}, ["dead"]),
        ):
            with self.subTest(ttls=ttls, asked=asked, fields=fields):
                found = self.faults(lambda judge, t=ttls, a=asked: judge.take_answer("n1", "web", t, a), **fields)
                self.assertEqual(found, expected)

    def test_events_and_alerts(self):
        crash, delete = {"ended": 9, "renewed": 8, "has_crashed": True}, {"ended": 9, "deleted": 10}
        for observe, fields, expected in (
            (lambda judge: judge.take_removal("n1", "i1", "expired"), crash, []),
            (lambda judge: judge.take_removal("n1", "i1", "expired"), delete, ["event"]),
            (lambda judge: judge.take_removal("n1", "i1", "deregistered"), crash, ["event"]),
            (lambda judge: judge.take_removal("n1", "i1", "expired"), {}, ["event"]),
            (lambda judge: judge.take_events("n1", set(), 5, 60), delete, ["no event"]),
            (lambda judge: judge.take_events("n1", {"i1"}, 5, 60), delete, []),
            (lambda judge: judge.take_down_services("n1", {"web"}, 60), crash, []),
            (lambda judge: judge.take_down_services("n1", set(), 60), crash, ["no alert"]),
            (lambda judge: judge.take_down_services("n1", {"web"}, 60), delete, ["false alert"]),
        ):
            with self.subTest(fields=fields, expected=expected):
                self.assertEqual(self.faults(observe, **fields), expected)


if __name__ == "__main__":
    unittest.main()
