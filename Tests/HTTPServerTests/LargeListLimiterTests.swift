import RegistryStore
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
        async let first = lists.write(of: count, for: .default) { () throws(APIError) in
            await gate.pass()
            return "first"
        }
        for await _ in gate.begun { break }
        let second = Task { () throws(APIError) in
            try await lists.write(of: count, for: .default) { () throws(APIError) in "second" }
        }
        second.cancel()
        #expect(try await lists.write(of: count - 1, for: .default) { () throws(APIError) in "short" } == "short")
        let result = await second.result
        #expect(throws: APIError.self) { try result.get() }
        gate.open.yield()
        #expect(try await first == "first")
        // With no queue, the list is still written for a cancelled task, since its client may only have half-closed.
        let late = Task { () throws(APIError) in
            while !Task.isCancelled { await Task.yield() }
            return try await lists.write(of: count, for: .default) { () throws(APIError) in "late" }
        }
        late.cancel()
        #expect(try await late.value == "late")
    }

    @Test("A namespace's queue does not delay another namespace, and queued namespaces take turns")
    func fairness() async throws {
        let (lists, gates) = (LargeListLimiter(1), [Gate(), Gate()])
        let (order, record) = AsyncStream.makeStream(of: String.self)
        try await withThrowingTaskGroup(of: Void.self) { group in
            func add(_ name: String, gate: Gate? = nil) {
                group.addTask {
                    await lists.run(for: Namespace(name)) {
                        record.yield(name)
                        await gate?.pass()
                    }
                }
            }
            add("a", gate: gates[0])
            for await _ in gates[0].begun { break }
            for _ in 0..<3 { add("a") }
            while lists.waitingCount < 3 { await Task.yield() }
            add("b", gate: gates[1])
            for await _ in gates[1].begun { break }
            add("c")
            while lists.waitingCount < 4 { await Task.yield() }
            gates[0].open.yield()
            for _ in 0..<5 { try await group.next() }
            gates[1].open.yield()
        }
        record.finish()
        #expect(await order.reduce([]) { $0 + [$1] } == ["a", "b", "c", "a", "a", "a"])
    }
}
