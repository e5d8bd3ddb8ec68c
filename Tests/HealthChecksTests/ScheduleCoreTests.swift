import Basics
import NIOCore
import RegistryStore
import Testing

@testable import HealthChecks

@Suite("Schedule core")
struct ScheduleCoreTests {
    /// A core on a fake clock.
    private struct Fixture {
        var core: ScheduleCore
        var now = NIODeadline.uptimeNanoseconds(1_000_000_000)

        init(slots: Int = 64) { core = ScheduleCore(slots: slots, seed: 1) }

        /// Adds a check with a key written as `namespace/instance/check`.
        @discardableResult
        mutating func set(
            _ name: String, initial: CheckResult? = nil, _ change: (inout HealthCheck) -> Void = { _ in }
        ) -> CheckKey {
            let parts = name.split(separator: "/").map(String.init)
            let key = CheckKey(namespace: Namespace(parts[0]), instance: parts[1], check: parts[2])
            var check = HealthCheck(id: key.check, kind: .tcp)
            change(&check)
            let target = ProbeTarget(check: check, instanceHost: .ipv4(0x0a00_0001), instancePort: 80)
            core.set(key, target: target, initial: initial, now: now) { _ in }
            return key
        }

        mutating func advance(_ milliseconds: Int64) -> [ScheduleCore.Start] {
            now = now + .milliseconds(milliseconds)
            return core.startDueProbes(now: now)
        }

        @discardableResult
        mutating func finish(_ start: ScheduleCore.Start, _ kind: ProbeOutcome.Kind = .passing) -> CheckTransition? {
            core.finish(probeID: start.probeID, outcome: ProbeOutcome(kind, kind.rawValue), now: now)?.transition
        }

        /// Runs the only check once for each result, and describes what each probe reported.
        mutating func play(_ results: [ProbeOutcome.Kind]) -> [String] {
            results.map { kind in
                let transition = advance(10_000).first.flatMap { finish($0, kind) }
                return transition.map { $0.isPending ? "pending" : $0.state.rawValue } ?? "-"
            }
        }
    }

    @Test(
        "Only transitions are reported, after `rise` successes or `fall` failures in a row",
        arguments: [
            (1, [.passing, .passing, .critical, .timeout, .critical], ["passing", "-", "-", "critical", "-"]),
            (1, [.passing, .critical, .passing, .critical, .passing], ["passing", "-", "-", "-", "-"]),
            (1, [.critical, .critical, .warning, .passing], ["pending", "-", "warning", "passing"]),
            (2, [.passing, .critical, .passing, .passing], ["-", "pending", "-", "passing"]),
            (1, [.passing, .skipped, .skipped, .blocked], ["passing", "-", "-", "critical"]),
        ] as [(Int, [ProbeOutcome.Kind], [String])])
    func thresholds(_ rise: Int, _ results: [ProbeOutcome.Kind], _ expected: [String]) {
        var fixture = Fixture()
        fixture.set("a/web/tcp") { $0.rise = rise }
        #expect(fixture.play(results) == expected)
    }

    @Test("A failing check is a warning for `warningProbes` more probes, and needs `rise` passes to recover")
    func warningProbes() {
        var target = ProbeTarget(check: HealthCheck(id: "tcp", kind: .tcp), instanceHost: .ipv4(1), instancePort: 80)
        (target.warningProbes, target.check.rise) = (2, 2)
        var state = CheckState(CheckResult(id: "tcp", type: "tcp", state: .passing, output: "ok", since: 1))
        let key = CheckKey(namespace: .default, instance: "a", check: "tcp")
        let outcomes: [ProbeOutcome] = [
            .refused, .refused, .success, .refused, .refused, .serverError, .success, .success,
        ]
        let reported = outcomes.map { state.record($0, of: target, at: key)?.state }
        #expect(reported == [nil, .warning, nil, nil, .critical, .critical, nil, .passing])
    }

    @Test("A known result is reported again only if it has no output", arguments: [("ok", "-"), ("", "passing")])
    func initialResult(_ output: String, _ expected: String) {
        var fixture = Fixture()
        fixture.set(
            "a/web/tcp", initial: CheckResult(id: "tcp", type: "tcp", state: .passing, output: output, since: 1))
        #expect(fixture.play([.passing, .passing]) == [expected, "-"])
    }

    @Test(
        "With the default timeout, a target that hangs is critical within interval × fall + 1 s",
        arguments: [200, 1_000, 2_000, 10_000, 60_000] as [Int64], [2, 3])
    func hanging(_ milliseconds: Int64, _ fall: Int) throws {
        var fixture = Fixture()
        let timeout = HealthCheck.defaultTimeout(interval: .milliseconds(milliseconds))
        fixture.set("a/web/tcp") { ($0.interval, $0.timeout, $0.fall) = (.milliseconds(milliseconds), timeout, fall) }
        fixture.finish(try #require(fixture.advance(0).first))
        let limit = fixture.now + .milliseconds(milliseconds * Int64(fall) + 1_000)
        for count in 1...fall {
            fixture.now = try #require(fixture.core.nextDeadline)
            let start = try #require(fixture.advance(0).first)
            fixture.now = fixture.now + TimeAmount(timeout)
            #expect(fixture.finish(start, .timeout)?.state == (count == fall ? .critical : nil))
        }
        #expect(fixture.now <= limit)
    }

    @Test("Probes keep a fixed rate, and a stall causes no burst")
    func fixedRate() throws {
        var fixture = Fixture()
        let begin = fixture.now
        fixture.set("a/web/tcp")
        let first = try #require(fixture.advance(0).first)
        #expect(fixture.advance(3_000).isEmpty)
        fixture.finish(first)
        #expect(fixture.core.nextDeadline == begin + .seconds(10))
        for start in fixture.advance(52_000) { fixture.finish(start) }
        for start in fixture.advance(0) { fixture.finish(start) }
        #expect(fixture.core.nextDeadline == begin + .seconds(60))
    }

    @Test("An unchanged target keeps its state; a changed or removed one cancels its probe")
    func replacing() throws {
        var fixture = Fixture()
        let key = fixture.set("a/web/tcp")
        #expect(fixture.play([.passing, .critical]) == ["passing", "-"])
        fixture.set("a/web/tcp")
        #expect(fixture.play([.critical]) == ["critical"])
        let running = try #require(fixture.advance(10_000).first)
        fixture.set("a/web/tcp") { $0.port = 81 }
        #expect(fixture.core.takeCancelledProbes() == [running.probeID])
        #expect(fixture.finish(running) == nil)
        let replaced = try #require(fixture.advance(0).first)
        fixture.core.remove(key)
        #expect(fixture.core.takeCancelledProbes() == [replaced.probeID])
        #expect(fixture.core.nextDeadline == nil && fixture.core.statistics.running == 0)
    }

    @Test("A free slot is reused immediately, and instances take turns")
    func turns() throws {
        var fixture = Fixture(slots: 1)
        for number in 0..<8 { fixture.set("a/many/\(number)") }
        fixture.set("a/single/tcp")
        var order: [String] = []
        var starts = fixture.advance(50)
        while let start = starts.first {
            order.append(start.key.instance)
            fixture.finish(start)
            starts = fixture.advance(0)
        }
        #expect(order.count == 9 && order.prefix(2).contains("single"))
    }

    @Test("Hanging checks of several tenants leave slots for another")
    func tenants() {
        var fixture = Fixture()
        for tenant in ["a", "b", "c"] {
            for number in 0..<200 { fixture.set("\(tenant)/\(number)/tcp") }
            #expect(fixture.advance(1_000).count == ["a": 32, "b": 16, "c": 8][tenant])
        }
        let key = fixture.set("d/web/tcp")
        #expect(fixture.advance(0).map(\.key) == [key])
    }

    @Test("Checks that timed out do not delay the other checks of their namespace")
    func outage() {
        var fixture = Fixture()
        for number in 0..<200 { fixture.set("a/\(number)/tcp") }
        _ = fixture.advance(0).map { fixture.finish($0, .timeout) }
        for _ in 0..<10 { for start in fixture.advance(100) { fixture.finish(start, .timeout) } }
        #expect(fixture.advance(10_000).count == 32)
        let key = fixture.set("a/web/tcp")
        #expect(fixture.advance(0).map(\.key) == [key])
    }

    @Test("Thousands of new checks are spread out and then run once per interval", arguments: [10, 1])
    func spreading(_ seconds: Int) {
        var fixture = Fixture(slots: 4_096)
        for number in 0..<4_000 { fixture.set("a/\(number)/tcp") { $0.interval = .seconds(seconds) } }
        var (largest, total) = (0, fixture.advance(0).map { fixture.finish($0) }.count)
        for _ in 0..<2 * seconds * 20 {
            let starts = fixture.advance(50)
            (largest, total) = (max(largest, starts.count), total + starts.count)
            for start in starts { fixture.finish(start) }
        }
        #expect(largest < 300 && 8_000...8_002 ~= total)
    }

    @Test("Random changes never lose a check or a slot")
    func randomOperations() {
        var (fixture, random) = (Fixture(slots: 8), SplitMix64(seed: 7))
        var (keys, running): (Set<CheckKey>, [ScheduleCore.Start]) = ([], [])
        for _ in 0..<3_000 {
            let name = (0..<3).map { _ in "n\(random.next() % 4)" }.joined(separator: "/")
            let port = 80 + Int(random.next() % 2)
            let key = fixture.set(name) { $0.port = port }
            keys.insert(key)
            if random.next() % 3 == 0, fixture.core.remove(key) { keys.remove(key) }
            if !running.isEmpty { fixture.finish(running.removeFirst(), port == 80 ? .passing : .timeout) }
            running += fixture.advance(Int64(random.next() % 500))
            #expect(fixture.core.statistics.running <= 8)
        }
        for start in running { fixture.finish(start) }
        var (probed, starts): (Set<CheckKey>, _) = ([], fixture.advance(20_000))
        while !starts.isEmpty {
            for start in starts { fixture.finish(start) }
            probed.formUnion(starts.map(\.key))
            starts = fixture.advance(0)
        }
        #expect(probed == keys && fixture.core.statistics.checks == keys.count)
    }
}
