import HTTPServer
import RegistryStore
import Synchronization

/// The body of an answer that comes line by line: of `wait` in v2, of a watch over the v3 gateway. Letting go of it
/// ends the watch.
package final class EtcdEvents: Sendable {
    /// How the body ends behind its last line.
    package enum End: Sendable, Hashable {
        /// All was said.
        case whole
        /// In the middle, so that the client asks again: the connection is to be closed without the end of the body.
        case brokenOff
        /// With this line, which says why there is no more.
        case saying([UInt8])
    }

    private let nextLine: @Sendable () async -> [UInt8]?
    private let cancelLines: @Sendable () -> Void
    private let lastWord: @Sendable () -> End

    /// - Parameters:
    ///   - next: the next line; nil after the last one. Called by one task.
    ///   - cancel: ends what makes the lines, from any thread, perhaps more than once; `next` gives nil then.
    ///   - end: how the body ends; asked when `next` has given nil.
    init(
        next: @escaping @Sendable () async -> [UInt8]?, cancel: @escaping @Sendable () -> Void,
        end: @escaping @Sendable () -> End
    ) {
        nextLine = next
        cancelLines = cancel
        lastWord = end
    }

    /// The events of a v2 watch: one, or with `stream` events without end.
    ///
    /// A wait that ends without its event is no answer. A stream ends whole when its client was too slow, as etcd's.
    ///
    /// - Parameter slot: held for as long as the response exists.
    convenience init(keyspace: Keyspace, queue: WatchQueue, slot: TenantShare.Slot) {
        let isDone = Atomic<Bool>(false)
        self.init(
            next: {
                guard !isDone.load(ordering: .relaxed), let event = await queue.next() else { return nil }
                if !queue.stream { isDone.store(true, ordering: .relaxed) }
                return event.json(in: keyspace)
            },
            cancel: { withExtendedLifetime(slot) { keyspace.history.remove(queue) } },
            end: { isDone.load(ordering: .relaxed) || queue.stream && queue.wasCut ? .whole : .brokenOff })
    }

    deinit { cancel() }

    /// The next line of JSON; nil after the last one, or when the watch was ended. For one task.
    package func next() async -> [UInt8]? { await nextLine() }

    /// Ends the watch, from any thread: its place is free, and `next` gives nil.
    package func cancel() { cancelLines() }

    /// How the body ends, once `next` has given nil. Where the client has gone nobody hears of it.
    package var end: End { lastWord() }

    /// Sends all events as the body of an answer, and its end. Cancelled with its task.
    func send(by send: HTTPAnswer.Send) async throws {
        defer { cancel() }
        try await withTaskCancellationHandler {
            while let piece = await next() { try await send(piece) }
            switch end {
            case .whole: break
            case .brokenOff: throw BrokenOff()
            case .saying(let line): try await send(line)
            }
        } onCancel: {
            cancel()
        }
    }
}
