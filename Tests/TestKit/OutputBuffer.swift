package import Foundation
import Synchronization

/// An append-only text buffer that can be awaited, for the output of a running program.
package final class OutputBuffer: Sendable {
    /// The expected text did not appear before the stream closed or the timeout passed.
    package struct Missing: Error, CustomStringConvertible {
        package let description: String
    }

    private struct State {
        var bytes = Data()
        var isClosed = false
        var waiters: [Int: CheckedContinuation<Void, Never>] = [:]
        var lastWaiter = 0

        mutating func takeWaiters() -> [CheckedContinuation<Void, Never>] {
            defer { waiters = [:] }
            return Array(waiters.values)
        }
    }

    private let state = Mutex(State())

    /// Creates an empty buffer.
    package init() {}

    /// Whether the stream is closed.
    package var isClosed: Bool { state.withLock { $0.isClosed } }

    /// The text received so far.
    package var text: String { String(decoding: state.withLock { $0.bytes }, as: UTF8.self) }

    package func add(_ bytes: Data) {
        let waiters = state.withLock { state in
            state.bytes += bytes
            return state.takeWaiters()
        }
        for waiter in waiters { waiter.resume() }
    }

    package func end() {
        let waiters = state.withLock { state in
            state.isClosed = true
            return state.takeWaiters()
        }
        for waiter in waiters { waiter.resume() }
    }

    /// Waits for the first complete line that begins with `start`.
    package func line(beginning start: String, within timeLimit: Duration) async throws -> String {
        try await line(within: timeLimit, "a line beginning '\(start)'") { $0.hasPrefix(start) }
    }

    /// Waits for the first complete line that contains `part`.
    package func line(containing part: String, within timeLimit: Duration) async throws -> String {
        try await line(within: timeLimit, "a line containing '\(part)'") { $0.contains(part) }
    }

    private func line(
        within timeLimit: Duration, _ what: String, where matches: @escaping @Sendable (Substring) -> Bool
    ) async throws -> String {
        try await first(within: timeLimit, what) { text, _ in
            text.split(separator: "\n", omittingEmptySubsequences: false).dropLast().first(where: matches).map(
                String.init)
        }
    }

    /// Waits for the stream to close and returns all of its text.
    package func whole(within timeLimit: Duration) async throws -> String {
        try await first(within: timeLimit, "its end") { text, isClosed in isClosed ? text : nil }
    }

    /// Calls `find` each time the text grows, until it returns a value.
    private func first(
        within timeLimit: Duration, _ what: String, _ find: @escaping @Sendable (String, Bool) -> String?
    ) async throws -> String {
        let found = await withTaskGroup(of: String?.self) { group in
            group.addTask {
                while !Task.isCancelled {
                    let (bytes, isClosed) = self.state.withLock { ($0.bytes, $0.isClosed) }
                    if let found = find(String(decoding: bytes, as: UTF8.self), isClosed) { return found }
                    if isClosed { return nil }
                    await self.waitForMore(than: bytes.count)
                }
                return nil
            }
            group.addTask {
                try? await Task.sleep(for: timeLimit)
                return nil
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
        guard let found else {
            let why = isClosed ? "did not come before the end" : "did not come within \(timeLimit)"
            throw Missing(description: "\(what) \(why); there is: \(text)")
        }
        return found
    }

    /// Waits until there are more than `count` bytes, the stream ends or the task is cancelled.
    private func waitForMore(than count: Int) async {
        let number = state.withLock { state in
            state.lastWaiter += 1
            return state.lastWaiter
        }
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let isThere = state.withLock { state in
                    if state.bytes.count > count || state.isClosed || Task.isCancelled { return true }
                    state.waiters[number] = continuation
                    return false
                }
                if isThere { continuation.resume() }
            }
        } onCancel: {
            state.withLock { $0.waiters.removeValue(forKey: number) }?.resume()
        }
    }
}
