import RegdnsTestKit
import Synchronization
import Testing

@testable import Replication

@Suite("StallMonitor")
struct StallMonitorTests {
    private final class Deadline: Sendable {
        let value = Atomic<Int64>(0)
    }

    private let clock = VirtualClock()
    private let deadline = Deadline()
    private let monitor: StallMonitor

    init() {
        monitor = StallMonitor(clock: clock.registryClock) { [deadline] in
            deadline.value.store($0, ordering: .relaxed)
        }
        monitor.ticked(at: clock.now, isTrusted: true)
    }

    private var isServing: Bool { clock.now <= deadline.value.load(ordering: .relaxed) }

    private func runTimer(milliseconds: Int64) {
        for _ in 0..<milliseconds / 200 {
            clock.advance(milliseconds: 200)
            monitor.check()
        }
    }

    @Test("A busy process keeps serving until the limit")
    func busy() {
        runTimer(milliseconds: StallMonitor.maxBusyTime)
        #expect(isServing && monitor.runningUntil == clock.now)
        runTimer(milliseconds: 2_200)
        #expect(!isServing)
    }

    @Test("After a stall, serving resumes only after a tick that trusts the registry")
    func stalled() {
        let start = clock.now
        clock.advance(milliseconds: 2_001)
        runTimer(milliseconds: 1_000)
        #expect(!isServing && monitor.runningUntil == start)
        monitor.ticked(at: clock.now, isTrusted: false)
        runTimer(milliseconds: 1_000)
        #expect(!isServing && monitor.runningUntil == clock.now)
        monitor.ticked(at: clock.now, isTrusted: true)
        #expect(isServing)
    }
}
