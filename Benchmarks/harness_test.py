#!/usr/bin/env python3
"""harness_test.py [COUNTS]: does the harness count right? Writes "passed failed skipped" to the file COUNTS; the last
line is `N passed, N failed`."""
import contextlib
import io
import json
import math
import struct
import sys
import tempfile
import unittest
import xml.etree.ElementTree
from pathlib import Path

sys.dont_write_bytecode = True
from harness import checks, data, deployment_load, filling, h2, picture, rounds, wire  # noqa: E402
from harness.process import BenchError  # noqa: E402
from harness.report import ZERO, Report, Result, Spread, Target  # noqa: E402

# 1,000 answers in half a second: 3 ms of the DNS threads, 1 ms of the others, who did 100 things a second.
BURST = {"answered": 1000, "seconds": 0.5, "cpu_ns": 4_000_000, "beside_a_second": 100, "ok": 1000, "octets": 90_000,
         "threads": [["dns-udp", 2_000_000], ["dns-tcp", 1_000_000], ["NIO-ELT-1-#1", 1_000_000]]}


class CheckSchedule(unittest.TestCase):
    def test_a_probe_counts_if_it_follows_the_previous_one_by_the_interval(self):
        for arrivals, expected in (([95, 105], True), ([99.9, 110.2], True), ([95, 106], False), ([85, 95], False)):
            self.assertEqual(checks.is_on_schedule(arrivals, 100, 110, 10), expected, arrivals)


class Costs(unittest.TestCase):
    def test_parts_of_a_burst(self):
        for measure, expected in ((rounds.cost, 4), (rounds.dns_cost, 3), (rounds.price_beside, 20)):
            self.assertAlmostEqual(measure(BURST), expected, msg=measure.__name__)
        self.assertEqual(rounds.octets([BURST, BURST]), 90)

    def test_ratios_are_formed_round_by_round(self):
        # The second round was slow for both: the ratio does not see it.
        self.assertEqual(Spread.ratio([1, 10, 2], [2, 20, 2]), Spread(0.5, 0.5, 1))
        with self.assertRaises(ValueError):
            Spread.ratio([1], [1, 2])

    def test_another_variant_can_be_the_measure(self):
        slow = BURST | {"cpu_ns": 8_000_000}
        bursts = {"quiet": {"regdns": [BURST], "Knot": [slow]}, "busy": {"regdns": [slow]}}
        for title, over, expected in (("quiet", "", 0.5), ("busy", "quiet", 1)):
            variant = rounds.Variant(title, Path(), over=over)
            self.assertEqual(rounds.ratios(bursts, variant), {"Knot": Spread(expected, expected, expected)})


class Targets(unittest.TestCase):
    TARGET = Target(limit=2, goal=1)

    def finish(self, medians: list[float], quick: bool = False, broken: bool = False) -> tuple[int, str, list[dict]]:
        """Returns the exit status, the text and the JSON lines of a report with one row for each median."""
        with tempfile.TemporaryDirectory() as directory, contextlib.redirect_stdout(io.StringIO()):
            report = Report(Path(directory), quick)
            report.line("run")
            for median in medians:
                report.check("row", Spread.of([median]), self.TARGET, " ms")
            if broken:
                report.failed("section", "no response")
            status = report.finish()
            return status, report.text.read_text(), list(map(json.loads, report.lines.read_text().splitlines()))[1:]

    def test_the_median_is_compared_with_the_limit_and_the_goal(self) -> None:
        for target, rounds_, expected in (
                (self.TARGET, [1], (True, True)), (self.TARGET, [1.01], (True, False)),
                (self.TARGET, [2], (True, False)), (self.TARGET, [2.01], (False, False)),
                (self.TARGET, [0.5, 1, 9], (True, True)), (self.TARGET, [0.5, 3, 3], (False, False)),
                (self.TARGET, [math.nan], (False, False)), (ZERO, [0], (True, True)), (ZERO, [1], (False, False))):
            result = Result("row", Spread.of(rounds_), target, "")
            self.assertEqual((result.meets_limit, result.meets_goal), expected, (target, rounds_))

    def test_a_goal_cannot_be_above_its_limit(self) -> None:
        with self.assertRaises(ValueError):
            Target(limit=1, goal=2)

    def test_only_an_exceeded_limit_exits_with_1(self) -> None:
        for medians, options, expected in (
                ([], {}, 0), ([0.5], {}, 0), ([0.5, 1.5], {}, 0), ([0.5, 1.5, 2.5], {}, 1), ([2.5], {"quick": True}, 0),
                ([0.5], {"broken": True}, 2), ([2.5], {"broken": True}, 2), ([], {"broken": True, "quick": True}, 2)):
            self.assertEqual(self.finish(medians, **options)[0], expected, (medians, options))

    def test_the_report_has_both_results_for_each_row(self) -> None:
        _, text, lines = self.finish([0.5, 1.5, 2.5])
        for expected in ("| row | 0.50 (0.50-0.50) ms | 2 ms | met | 1 ms | met |",
                         "| row | 1.50 (1.50-1.50) ms | 2 ms | met | 1 ms | missed |",
                         "| row | 2.50 (2.50-2.50) ms | 2 ms | **EXCEEDED** | 1 ms | missed |",
                         "Limits: 2 met, 1 exceeded. Goals: 1 met, 2 missed. Failed sections: 0."):
            self.assertIn(expected, text)
        self.assertEqual([(line["limit"], line["meets_limit"], line["goal"], line["meets_goal"]) for line in lines],
                         [(2, True, 1, True), (2, True, 1, False), (2, False, 1, False)])


class DeploymentResponses(unittest.TestCase):
    def test_a_response_has_every_instance_or_is_a_truncated_sample(self) -> None:
        for numbers, truncated, rcode, is_correct in (
                ([0, 1, 2], False, 0, True), ([1], True, 0, True), ([1], False, 0, False), ([], True, 0, False),
                ([1, 3], True, 0, False), ([0, 1, 2, 3], False, 0, False), ([0, 1, 2], False, 2, False)):
            for rrtype, rdata in (("A", lambda n: bytes((10, 0, 0, n))),
                                  ("SRV", lambda n: struct.pack(">HHH", 10, 100, 1024 + n) + b"\0")):
                records = frozenset(wire.Record(b"", wire.TYPES[rrtype], 1, rdata(n)) for n in numbers)
                response = wire.Answer(rcode, True, truncated, records, frozenset(), frozenset(), True, 0)
                with self.subTest(rrtype=rrtype, numbers=numbers, truncated=truncated, rcode=rcode), \
                        contextlib.nullcontext() if is_correct else self.assertRaises(BenchError):
                    deployment_load.check_response("web", rrtype, response, data.single_service(3))


class Messages(unittest.TestCase):
    def test_protobuf(self):
        for number in (1, 127, 128, 300, 2**40):
            self.assertEqual(list(h2.fields(h2.field(3, number))), [(3, number)])
        self.assertEqual(list(h2.fields(h2.field(1, "a" * 200) + h2.field(2, b"b"))), [(1, b"a" * 200), (2, b"b")])

    def test_frames_are_split_where_they_end(self):
        call = h2.request(5, "/a/b", b"message")
        frames, rest = h2.split(call + call[:12])
        self.assertEqual([(kind, stream) for kind, _, stream, _ in frames], [(h2.HEADERS, 5), (h2.DATA, 5)])
        self.assertEqual((frames[1][1], frames[1][3], rest), (h2.END_STREAM, h2.grpc(b"message"), call[:12]))
        with self.assertRaises(BenchError):
            h2.split(h2.frame(h2.RST_STREAM, 0, 5, bytes(4)))

    def test_transactions_hold_every_key(self):
        instances = data.spread(250)
        messages = filling.transactions(instances)
        operations = [dict(h2.fields(dict(h2.fields(operation))[2])) for message in messages
                      for _, operation in h2.fields(message)]
        self.assertEqual([len(list(h2.fields(message))) for message in messages], [100, 100, 50])
        self.assertEqual([put[1].decode() for put in operations], [i.key for i in instances])

    def test_names_of_keys_and_registrations_agree(self):
        instance = data.Instance(7, "web", "v1")
        self.assertEqual(instance.name, "i000007.web.v1.skydns.local")
        self.assertEqual(instance.key, "/skydns/local/skydns/v1/web/i000007")

    def test_answers(self):
        question = wire.encoded("web.skydns.local") + struct.pack(">HH", 1, 1)
        record = struct.pack(">HHHIH", 0xC00C, 1, 1, 60, 4) + bytes((10, 0, 0, 7))
        answer = wire.parse(struct.pack(">HHHHHH", 1, 0x8400, 1, 1, 0, 0) + question + record)
        self.assertEqual(answer.answers, {wire.Record(wire.encoded("web.skydns.local"), 1, 1, bytes((10, 0, 0, 7)))})
        for broken in (b"", question, struct.pack(">HHHHHH", 1, 0x8400, 1, 1, 0, 0) + question + record[:-1]):
            with self.assertRaises(wire.Malformed):
                wire.parse(broken)


class Picture(unittest.TestCase):
    def test_bars_are_as_long_as_their_values(self):
        drawing = xml.etree.ElementTree.fromstring(picture.svg("a < b", {"small": {"x": 1, "y": 2}, "big": {"x": 4}}))
        widths = [float(bar.get("width")) for bar in drawing.iter("{http://www.w3.org/2000/svg}rect")]
        self.assertAlmostEqual(widths[1] / widths[0], 2, delta=0.01)
        self.assertAlmostEqual(widths[2] / widths[0], 4, delta=0.01)


if __name__ == "__main__":
    result = unittest.TextTestRunner(sys.stdout, verbosity=0).run(unittest.defaultTestLoader.loadTestsFromModule(
        sys.modules["__main__"]))
    failed = len(result.failures) + len(result.errors)
    if len(sys.argv) > 1:
        Path(sys.argv[1]).write_text(f"{result.testsRun - failed} {failed} 0\n")
    print(f"{result.testsRun - failed} passed, {failed} failed")
    sys.exit(failed > 0)
