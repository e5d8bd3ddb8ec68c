package import NIOCore

/// The methods that a gRPC server serves, by path.
///
/// Handlers receive and return messages as bytes and do their own serialization.
package struct GRPCRoutes: Sendable {
    /// Handlers by `/package.Service/Method`.
    package private(set) var methods: [String: GRPCMethod] = [:]
    /// The known services, used to distinguish an unknown method from an unknown service.
    package private(set) var services: Set<String> = []

    package init() {}

    /// Adds or replaces a method.
    package mutating func add(service: String, _ method: String, _ handler: GRPCMethod) {
        services.insert(service)
        methods["/\(service)/\(method)"] = handler
    }
}

/// The handler for a gRPC method.
package enum GRPCMethod: Sendable {
    /// Responds synchronously on the connection's event loop. Must not block.
    case immediate(@Sendable (_ request: ByteBuffer, _ call: GRPCCall) throws(GRPCStatus) -> ByteBuffer)
    /// Runs on the event loop and decides per call whether to respond immediately or later.
    case immediateOrLater(@Sendable (_ request: ByteBuffer, _ call: GRPCCall) throws(GRPCStatus) -> GRPCResponse)
    /// Responds from a task, which is cancelled if the call ends early.
    case unary(@Sendable (_ request: ByteBuffer, _ call: GRPCCall) async throws(GRPCStatus) -> ByteBuffer)
    /// Bidirectional streaming. The handler is created on, and confined to, the stream's event loop.
    case streaming(
        @Sendable (_ stream: any GRPCServerStream, _ call: GRPCCall) throws(GRPCStatus) -> any GRPCStreamHandler)
}

/// The immediate or deferred response to a unary call.
package enum GRPCResponse: Sendable {
    case now(ByteBuffer)
    /// The response is produced by a task, which is cancelled if the call ends early.
    case later(@Sendable () async throws(GRPCStatus) -> ByteBuffer)
    /// The response is ready but is held until `wait` calls back. The callback runs once, on any thread, with nil or an
    /// error status. This is cheaper than a task.
    case after(ByteBuffer, wait: @Sendable (@escaping @Sendable (GRPCStatus?) -> Void) -> Void)

    /// Waits for the response and returns it.
    package func bytes() async throws(GRPCStatus) -> ByteBuffer {
        switch self {
        case .now(let response): return response
        case .later(let response): return try await response()
        case .after(let response, let wait):
            let status = await withCheckedContinuation { (continuation: CheckedContinuation<GRPCStatus?, Never>) in
                wait { continuation.resume(returning: $0) }
            }
            if let status { throw status }
            return response
        }
    }
}

/// The path, metadata and addresses of an incoming call.
package struct GRPCCall: Sendable {
    /// `/package.Service/Method`.
    package let path: String
    /// The client's address, for logging.
    package let peer: String
    /// The local address that the client connected to, if known.
    package let arrival: SocketAddress?
    private let fields: HeaderFields

    package init(path: String, metadata: HeaderFields = [], peer: String = "", arrival: SocketAddress? = nil) {
        self.path = path
        fields = metadata
        self.peer = peer
        self.arrival = arrival
    }

    /// The request headers other than those of HTTP/2 and gRPC, in order and with lowercase names. Computed on demand
    /// because few calls need it.
    package var metadata: HeaderFields { fields.filter { !Self.isReserved($0.name) } }

    /// Returns the first value of a metadata header.
    package func metadata(_ name: String) -> String? { Self.isReserved(name) ? nil : fields.first(name: name) }

    /// The client's `grpc-timeout`, if any. The server enforces it; handlers need it only to forward the call.
    package var timeout: Duration? {
        // Of several headers, the server enforces the last.
        fields.last { $0.name == "grpc-timeout" }.flatMap { CallTimeout.parse($0.value) }
            .map { .nanoseconds($0.nanoseconds) }
    }

    private static func isReserved(_ name: String) -> Bool {
        name.hasPrefix("grpc-") || name == "content-type" || name == "te"
    }
}

/// Receives the events of a bidirectional streaming call. Methods are called in order on the stream's event loop, and
/// never after `closed`.
package protocol GRPCStreamHandler: AnyObject {
    /// Called for each complete message.
    func received(_ message: ByteBuffer)
    /// Called when the client has finished sending.
    func endOfRequests()
    /// Called when `isWritable` becomes true again.
    func becameWritable()
    /// Called exactly once, when either side ends the call.
    func closed()
}

/// The server side of a bidirectional streaming call. Use it only on its event loop.
package protocol GRPCServerStream: AnyObject {
    var eventLoop: any EventLoop { get }
    /// False while too much data is waiting for the client. Further sends are buffered in memory, so a handler should
    /// wait for `becameWritable`.
    var isWritable: Bool { get }
    /// Buffers a message until the next `flush`.
    func send(_ message: ByteBuffer)
    /// Buffers messages in order. This is cheaper than sending small messages one by one.
    func send(_ messages: [ByteBuffer])
    func flush()
    /// Ends the call.
    func finish(_ status: GRPCStatus)
}

extension GRPCServerStream {
    package func send(_ messages: [ByteBuffer]) { for message in messages { send(message) } }
}
