import DNSWire
import Synchronization
import Testing

@testable import DNSUpdate

@Suite("Updates that wait for an earlier one", .timeLimit(.minutes(1)))
struct UpdateQueueTests {
    private final class Time: Sendable {
        let milliseconds = Atomic<Int64>(0)
    }

    /// Starts an update that waits for a stalled disk, and `count` more that queue up behind it.
    private func stall(_ harness: UpdateHarness, queueing count: Int) async throws -> [Task<RCODE, any Error>] {
        harness.disk.stalled.withLock { $0 = [] }
        var updates = [Task { try await harness.update("first IN A 60 10.0.0.1") }]
        while harness.disk.stalled.withLock({ $0?.isEmpty == true }) { try await Task.sleep(for: .milliseconds(1)) }
        updates += (0..<count).map { number in Task { try await harness.update("n\(number) IN A 60 10.0.0.1") } }
        while harness.handler.processor.waitingCount < count { try await Task.sleep(for: .milliseconds(1)) }
        return updates
    }

    @Test("An update gets SERVFAIL while 1,024 others are waiting")
    func fullQueue() async throws {
        let harness = try UpdateHarness()
        let updates = try await stall(harness, queueing: 1_024)
        #expect(try await harness.update("late IN A 60 10.0.0.1") == .servFail)
        #expect(try harness.records("late").isEmpty)
        for update in updates.dropFirst() { update.cancel() }
        harness.disk.resume()
        for update in updates { _ = try await update.value }
        #expect(try await harness.update("late IN A 60 10.0.0.1") == .noError)
    }

    @Test("An update that has waited for more than 5 seconds gets SERVFAIL", arguments: [5_000, 5_001] as [Int64])
    func timeout(waited: Int64) async throws {
        let time = Time()
        let harness = try UpdateHarness { time.milliseconds.load(ordering: .relaxed) }
        let updates = try await stall(harness, queueing: 1)
        time.milliseconds.store(waited, ordering: .relaxed)
        harness.disk.resume()
        #expect(try await updates[0].value == .noError)
        #expect(try await updates[1].value == (waited > 5_000 ? .servFail : .noError))
        #expect(try harness.records("n0").isEmpty == (waited > 5_000))
    }
}
