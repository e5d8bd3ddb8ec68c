import Synchronization

/// A bounded queue of received messages. When it is full, new messages are dropped; retries and digests make up for
/// them.
final class MessageInbox: Sendable {
    static let maxMessages = 4_096
    static let maxBytes = 4 << 20

    private struct State {
        var messages: [[UInt8]] = []
        var bytes = 0
        var dropped = 0
        var firstArrival: Int64 = 0
    }

    private let state = Mutex(State())
    /// Yields when messages are waiting.
    let arrivals: AsyncStream<Void>
    private let arrivalsContinuation: AsyncStream<Void>.Continuation

    init() { (arrivals, arrivalsContinuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1)) }

    var dropped: Int { state.withLock { $0.dropped } }

    /// - Parameter now: The monotonic time in milliseconds.
    func add(_ message: [UInt8], now: Int64) {
        let isQueued = state.withLock { state in
            guard state.messages.count < Self.maxMessages, state.bytes + message.count <= Self.maxBytes else {
                state.dropped += 1
                return false
            }
            if state.messages.isEmpty { state.firstArrival = now }
            state.messages.append(message)
            state.bytes += message.count
            return true
        }
        if isQueued { arrivalsContinuation.yield() }
    }

    func takeAll() -> (messages: [[UInt8]], firstArrival: Int64) {
        state.withLock { state in
            defer { (state.messages, state.bytes) = ([], 0) }
            return (state.messages, state.firstArrival)
        }
    }
}
