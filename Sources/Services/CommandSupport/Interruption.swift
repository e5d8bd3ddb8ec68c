package import UnixSignals

/// Runs work that a signal can cancel.
package enum Interruption {
    /// Runs `work` until it finishes or one of `signals` cancels it. Errors thrown before a signal are rethrown.
    package static func run(
        at signals: [UnixSignal] = [.sigint, .sigterm], _ work: @escaping @Sendable () async throws -> Void
    ) async throws {
        let signals = await UnixSignalsSequence(trapping: signals)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await work() }
            group.addTask { for await _ in signals { return } }
            // Errors that `work` throws after cancellation are ignored.
            defer { group.cancelAll() }
            try await group.next()
        }
    }
}
