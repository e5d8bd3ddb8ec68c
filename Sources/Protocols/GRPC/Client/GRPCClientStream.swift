package import NIOCore
import Synchronization

/// The request headers and timeout of a call.
struct ClientCallHead: Sendable {
    let fields: HeaderFields
    let timeout: Duration?

    init(path: String, metadata: [(String, String)], timeout: Duration?, configuration: GRPCClientConfiguration) {
        var fields: HeaderFields = [
            (":method", "POST"), (":scheme", configuration.scheme), (":path", path),
            (":authority", configuration.authority ?? ""), ("content-type", CallHeaders.contentType),
            ("te", "trailers"), ("user-agent", configuration.userAgent),
        ]
        if let timeout { fields.append(("grpc-timeout", CallTimeout.text(timeout))) }
        for (name, value) in metadata { fields.append((name, value)) }
        self.fields = fields
        self.timeout = timeout
    }
}

/// The client side of a call. At most one task may read at a time, and one may send.
///
/// Received messages are buffered up to the stream's flow-control window.
package final class GRPCClientStream: Sendable {
    private struct State {
        var messages = CircularBuffer<ByteBuffer>()
        var messagesRead = 0
        /// The total size of the unread `messages`, with their prefixes so that empty ones count too.
        var waitingBytes = 0
        var end: GRPCStatus?
        var reader: CheckedContinuation<Void, Never>?
        /// The number of bytes passed to `send` that flow control is holding back.
        var unsentBytes = 0
        var sender: CheckedContinuation<Void, Never>?
    }

    private static let messagesPerYield = 64

    private let connection: NIOLoopBound<ClientConnection>
    private let eventLoop: any EventLoop
    private let head: ClientCallHead
    private let window: Int
    private let unsentBytesHigh: Int
    private let state = Mutex(State())

    init(
        connection: NIOLoopBound<ClientConnection>, eventLoop: any EventLoop, head: ClientCallHead,
        configuration: GRPCClientConfiguration
    ) {
        self.connection = connection
        self.eventLoop = eventLoop
        self.head = head
        window = configuration.streamWindow
        unsentBytesHigh = configuration.unsentBytesHigh
    }

    func start(first: ByteBuffer?, isLast: Bool) {
        if let first { state.withLock { $0.unsentBytes += MessageFraming.prefixBytes + first.readableBytes } }
        onLoop { stream, connection in
            connection.begin(stream, stream.head, first: first, isLast: isLast)
        }
    }

    private func onLoop(_ body: @escaping @Sendable (GRPCClientStream, ClientConnection) -> Void) {
        eventLoop.execute { body(self, self.connection.value) }
    }

    // MARK: Caller API

    /// Sends a message, suspending while too many earlier bytes are unsent. Cancelling the task cancels the call.
    ///
    /// - Throws: The call's status if it has ended, or `Cancelled` if the task is cancelled.
    package func send(_ message: ByteBuffer) async throws(GRPCStatus) {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let canResume = state.withLock { state in
                    guard state.end == nil, state.unsentBytes >= unsentBytesHigh, state.sender == nil else {
                        return true
                    }
                    state.sender = continuation
                    return false
                }
                if canResume { continuation.resume() }
            }
        } onCancel: {
            cancel()
        }
        try state.withLock { state throws(GRPCStatus) in
            if let end = state.end { throw end == .ok ? GRPCStatus(.unavailable, "the call has ended") : end }
            state.unsentBytes += MessageFraming.prefixBytes + message.readableBytes
        }
        onLoop { stream, connection in connection.send(message, on: stream) }
    }

    /// Half-closes the stream to signal that no more messages follow.
    package func finishSending() { onLoop { stream, connection in connection.finishSending(on: stream) } }

    /// Returns the next message, or nil once the call has ended with `OK`. Buffered messages are returned before the
    /// status. Cancelling the task cancels the call.
    ///
    /// Runs in the caller's isolation, so an actor can drain buffered messages without being rescheduled for each one.
    ///
    /// - Throws: The call's status if it is not `OK`, or `Cancelled` if the task is cancelled.
    package func next(isolation: isolated (any Actor)? = #isolation) async throws(GRPCStatus) -> ByteBuffer? {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let canResume = state.withLock { state in
                    guard state.messages.isEmpty, state.end == nil, state.reader == nil else { return true }
                    state.reader = continuation
                    return false
                }
                if canResume { continuation.resume() }
            }
        } onCancel: {
            cancel()
        }
        let (message, refill, number) = try state.withLock { state throws(GRPCStatus) -> (ByteBuffer?, Bool, Int) in
            guard let message = state.messages.popFirst() else {
                if let end = state.end, end != .ok { throw end }
                return (nil, false, 1)
            }
            state.messagesRead += 1
            let before = state.waitingBytes
            state.waitingBytes -= MessageFraming.prefixBytes + message.readableBytes
            return (message, before >= window / 2 && state.waitingBytes < window / 2, state.messagesRead)
        }
        if refill { onLoop { stream, connection in connection.refill(stream) } }
        // Yield now and then, so that a busy stream does not starve the actor's other work.
        if number.isMultiple(of: Self.messagesPerYield) { await Task.yield() }
        return message
    }

    /// Cancels the call. Does nothing if it has already ended.
    package func cancel() { onLoop { stream, connection in connection.end(stream, .cancelledLocally) } }

    // MARK: Called by the connection

    var hasEnded: Bool { state.withLock { $0.end != nil } }

    /// False while the reader is so far behind that the window should not be replenished.
    var hasBufferSpace: Bool { state.withLock { $0.waitingBytes < window / 2 } }

    func received(_ message: ByteBuffer) {
        let reader = state.withLock { state in
            state.messages.append(message)
            state.waitingBytes += MessageFraming.prefixBytes + message.readableBytes
            return state.reader.take()
        }
        reader?.resume()
    }

    func sent(_ bytes: Int) {
        let sender = state.withLock { state in
            state.unsentBytes -= bytes
            return state.unsentBytes < unsentBytesHigh ? state.sender.take() : nil
        }
        sender?.resume()
    }

    func ended(_ status: GRPCStatus) {
        let (reader, sender) = state.withLock { state in
            if state.end == nil { state.end = status }
            return (state.reader.take(), state.sender.take())
        }
        reader?.resume()
        sender?.resume()
    }
}

extension GRPCClientStream: AsyncSequence {
    package struct AsyncIterator: AsyncIteratorProtocol {
        let stream: GRPCClientStream

        package mutating func next() async throws(GRPCStatus) -> ByteBuffer? { try await stream.next(isolation: nil) }

        package mutating func next(isolation actor: isolated (any Actor)?) async throws(GRPCStatus) -> ByteBuffer? {
            try await stream.next(isolation: actor)
        }
    }

    package func makeAsyncIterator() -> AsyncIterator { AsyncIterator(stream: self) }
}
