package import Logging
import ServerRuntime
package import Settings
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

    /// Runs a replaced program that logs to standard error, until SIGINT or SIGTERM.
    package static func run(
        program name: String, _ work: @escaping @Sendable (Logger) async throws -> Void
    ) async throws(UserError) {
        ProcessLimits.ignoreBrokenPipes()
        let logs = LogFactory(format: .text, level: .info)
        logs.bootstrap()
        do {
            try await run { try await work(logs.logger(name)) }
        } catch {
            throw error as? UserError ?? UserError(what: name, why: "\(error)", remedy: "restart the program")
        }
    }
}
