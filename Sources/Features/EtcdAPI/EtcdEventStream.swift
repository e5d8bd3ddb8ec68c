import HTTPServer
import RegistryStore
import Synchronization

/// A response body that is streamed line by line: a v2 `wait`, or a watch through the v3 gateway. Releasing it cancels
/// the watch.
package final class EtcdEventStream: Sendable {
    /// How the body ends after its last line.
    package enum End: Sendable, Hashable {
        /// The body ends normally.
        case complete
        /// The connection must be closed without terminating the body, so that the client retries.
        case aborted
        /// The body ends with this error line.
        case errorLine([UInt8])
    }

    private let nextLine: @Sendable () async -> [UInt8]?
    private let cancelLines: @Sendable () -> Void
    private let ending: @Sendable () -> End

    /// - Parameters:
    ///   - next: Returns the next line, or nil after the last one. Called from a single task.
    ///   - cancel: Stops the producer, after which `next` returns nil. May be called from any thread, more than once.
    ///   - end: Returns how the body ends. Called after `next` has returned nil.
    init(
        next: @escaping @Sendable () async -> [UInt8]?, cancel: @escaping @Sendable () -> Void,
        end: @escaping @Sendable () -> End
    ) {
        nextLine = next
        cancelLines = cancel
        ending = end
    }

    /// Creates the body of a v2 watch: a single event, or an endless sequence with `stream`.
    ///
    /// A wait that ends without an event aborts the response. A stream whose client was too slow ends normally, as in
    /// etcd.
    ///
    /// - Parameter slot: Held for as long as the response exists.
    convenience init(keyspace: Keyspace, queue: WatchQueue, slot: TenantShare.Slot) {
        let isDone = Atomic<Bool>(false)
        self.init(
            next: {
                guard !isDone.load(ordering: .relaxed), let event = await queue.next() else { return nil }
                if !queue.stream { isDone.store(true, ordering: .relaxed) }
                return event.json(in: keyspace)
            },
            cancel: { withExtendedLifetime(slot) { keyspace.history.remove(queue) } },
            end: { isDone.load(ordering: .relaxed) || queue.stream && queue.didOverflow ? .complete : .aborted })
    }

    deinit { cancel() }

    /// Returns the next JSON line, or nil after the last one or after cancellation. Call from a single task.
    package func next() async -> [UInt8]? { await nextLine() }

    /// Cancels the watch and frees its slot, after which `next` returns nil. May be called from any thread.
    package func cancel() { cancelLines() }

    /// How the body ends. Valid after `next` has returned nil, and irrelevant if the client has disconnected.
    package var end: End { ending() }

    /// Sends all events as a response body and then ends it. Cancelling the task cancels the watch.
    func send(by send: HTTPResponse.Send) async throws {
        defer { cancel() }
        try await withTaskCancellationHandler {
            while let piece = await next() { try await send(piece) }
            switch end {
            case .complete: break
            case .aborted: throw StreamAbortedError()
            case .errorLine(let line): try await send(line)
            }
        } onCancel: {
            cancel()
        }
    }
}
