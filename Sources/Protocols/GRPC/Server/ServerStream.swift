import NIOCore

/// The server side of one call. Confined to the connection's event loop.
final class ServerStream: ConnectionStream, GRPCServerStream {
    /// The state of the call.
    enum Work {
        /// The request headers are being processed.
        case beginning
        /// The request of a unary call is arriving or has arrived.
        case collecting(GRPCMethod, GRPCCall)
        /// A task is producing the response.
        case responding(Task<Void, Never>)
        /// The response is ready and is held until its `wait` callback fires.
        case waiting
        case streaming(any GRPCStreamHandler)
        /// The trailers have been queued. They may not have been sent yet.
        case finished
    }

    /// The estimated memory overhead of a call with typical headers, in bytes.
    static let overheadBytes = 512

    let responseContentType: String
    private weak var connection: ServerConnection?
    let eventLoop: any EventLoop

    var work = Work.beginning
    var reader: MessageReader
    /// The request of a unary call, once it is complete.
    var request: ByteBuffer?
    /// The status that was sent, for metrics.
    var status: GRPCStatusCode?
    var headSent = false
    /// The handler of a streaming call. Nil once the stream has closed.
    var handler: (any GRPCStreamHandler)?

    /// The response bytes waiting for the client, and the time when it last made progress.
    var unsentBytes = 0
    var unsentSince = NIODeadline.distantPast
    /// Whether `isWritable` has returned false, so that the handler expects `becameWritable`.
    var isBlocked = false
    /// When the server started waiting for the rest of the current message or request.
    var receivingSince: NIODeadline?
    /// The request bytes charged to the memory budget.
    var reservedRequestBytes = 0
    /// The overhead charged to the memory budget until the stream closes.
    let overheadBytes: Int
    var deadline: Scheduled<Void>?

    init(
        id: HTTP2StreamID, responseContentType: String, reader: MessageReader, connection: ServerConnection,
        eventLoop: any EventLoop, overheadBytes: Int
    ) {
        self.overheadBytes = overheadBytes
        self.responseContentType = responseContentType
        self.reader = reader
        self.connection = connection
        self.eventLoop = eventLoop
        super.init(id: id)
    }

    var isFinished: Bool {
        if case .finished = work { true } else { false }
    }

    var isWritable: Bool {
        guard let connection, !isFinished else { return false }
        let isWritable = connection.canAcceptWrites(of: self)
        if !isWritable { isBlocked = true }
        return isWritable
    }

    func send(_ message: ByteBuffer) { connection?.send(message, on: self) }

    func send(_ messages: [ByteBuffer]) { connection?.send(messages, on: self) }

    func flush() { connection?.flushSoon() }

    func finish(_ status: GRPCStatus) { connection?.finish(self, status) }
}
