import Synchronization
import Testing

@testable import APISupport
@testable import HTTPServer

/// The concurrency limit for large lists.
@Suite(.timeLimit(.minutes(1)))
struct LargeListLimiterTests {
    /// Signals that a list has started, and blocks it until the test opens the gate.
    private final class Gate: Sendable {
        let begun: AsyncStream<Void>
        private let begins: AsyncStream<Void>.Continuation
        private let opened: AsyncStream<Void>
        let open: AsyncStream<Void>.Continuation

        init() {
            (begun, begins) = AsyncStream.makeStream()
            (opened, open) = AsyncStream.makeStream()
        }

        func pass() async {
            begins.yield()
            for await _ in opened { return }
        }
    }

    @Test("Large lists run one at a time, cancelled waiters are dropped, and small lists do not wait")
    func turns() async throws {
        let (lists, gate) = (LargeListLimiter(1), Gate())
        let count = LargeListLimiter.items
        async let first = lists.write(of: count) { () throws(APIError) in
            await gate.pass()
            return "first"
        }
        for await _ in gate.begun { break }
        let second = Task { () throws(APIError) in try await lists.write(of: count) { () throws(APIError) in "second" }
        }
        second.cancel()
        #expect(try await lists.write(of: count - 1) { () throws(APIError) in "short" } == "short")
        let result = await second.result
        #expect(throws: APIError.self) { try result.get() }
        gate.open.yield()
        #expect(try await first == "first")
        // With no queue, the list is still written for a cancelled task, since its client may only have half-closed.
        let late = Task { () throws(APIError) in
            while !Task.isCancelled { await Task.yield() }
            return try await lists.write(of: count) { () throws(APIError) in "late" }
        }
        late.cancel()
        #expect(try await late.value == "late")
    }
}
