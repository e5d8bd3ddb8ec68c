import NIOCore
import NIOPosix

/// The transport that carries a DNS message.
package enum DNSTransport: Sendable {
    case udp, tcp
}

/// Sends one query to one server. Each exchange has its own socket, on a random port chosen by the kernel (RFC 5452
/// §9.2).
enum DNSExchange {
    /// The reason an exchange produced no response.
    enum Failure: Error {
        /// No response arrived before the deadline.
        case timedOut
        /// The server closed the connection.
        case closed
        /// A network error occurred, such as a refused connection or an ICMP error.
        case unreachable
    }

    /// The receive buffer size in bytes. Our OPT records advertise at most 1,232.
    private static let maxDatagramSize = 4096

    /// Sends `query` and waits for its response until `deadline`. Cancellation is ignored because the wait is short.
    ///
    /// - Parameters:
    ///   - source: The local address of a UDP socket, or nil to let the kernel choose.
    ///   - validate: Validates each received message on an event loop. Returning nil ignores the message and keeps
    ///     waiting.
    static func send<Response: Sendable>(
        _ query: [UInt8], to server: SocketAddress, over transport: DNSTransport, group: any EventLoopGroup,
        from source: SocketAddress? = nil, until deadline: NIODeadline,
        validate: @escaping @Sendable (_ message: [UInt8]) -> Response?
    ) async throws(Failure) -> Response {
        let loop = group.next()
        let promise = loop.makePromise(of: Result<Response, Failure>.self)
        let connected: EventLoopFuture<any Channel>
        switch transport {
        case .udp:
            // Connect the socket so that the kernel drops datagrams from other senders and reports ICMP errors.
            connected = connectDatagram(from: source, to: server, on: loop).flatMapThrowing { channel in
                let handler = ResponseHandler(query, deadline: deadline, promise: promise, validate: validate)
                try channel.pipeline.syncOperations.addHandlers([DatagramPayload(), handler])
                return channel
            }
        case .tcp:
            connected = ClientBootstrap(group: loop)
                .connectTimeout(max(.milliseconds(1), deadline - .now()))
                .channelOption(.tcpOption(.tcp_nodelay), value: 1)
                .channelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        let handler = ResponseHandler(query, deadline: deadline, promise: promise, validate: validate)
                        let frames = ByteToMessageHandler(MessageFrameDecoder())
                        try channel.pipeline.syncOperations.addHandlers([frames, MessageFrameEncoder(), handler])
                    }
                }
                .connect(to: server)
        }
        connected.whenFailure { error in
            promise.succeed(.failure(error is ChannelError ? .timedOut : .unreachable))
        }
        let result: Result<Response, Failure>
        do {
            result = try await promise.futureResult.get()
        } catch {
            throw .unreachable
        }
        return try result.get()
    }

    private static func connectDatagram(
        from source: SocketAddress?, to server: SocketAddress, on loop: any EventLoop
    ) -> EventLoopFuture<any Channel> {
        let bootstrap = DatagramBootstrap(group: loop)
            .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: maxDatagramSize))
        guard let source else { return bootstrap.connect(to: server) }
        return bootstrap.bind(to: source).flatMap { channel in
            let connected = channel.connect(to: server)
            connected.whenFailure { _ in channel.close(promise: nil) }
            return connected.map { channel }
        }
    }
}

/// Unwraps the payload of each datagram on a connected socket.
private final class DatagramPayload: ChannelInboundHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>
    typealias InboundOut = ByteBuffer

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        context.fireChannelRead(wrapInboundOut(unwrapInboundIn(data).data))
    }
}

/// Sends the query once the channel is active and waits for the matching response. Confined to one event loop.
private final class ResponseHandler<Response: Sendable>: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let query: [UInt8]
    private let deadline: NIODeadline
    private let promise: EventLoopPromise<Result<Response, DNSExchange.Failure>>
    private let validate: @Sendable ([UInt8]) -> Response?
    private var timer: Scheduled<Void>?
    private var isSent = false
    private var isDone = false

    init(
        _ query: [UInt8], deadline: NIODeadline, promise: EventLoopPromise<Result<Response, DNSExchange.Failure>>,
        validate: @escaping @Sendable ([UInt8]) -> Response?
    ) {
        self.query = query
        self.deadline = deadline
        self.promise = promise
        self.validate = validate
    }

    func handlerAdded(context: ChannelHandlerContext) {
        timer = context.eventLoop.assumeIsolated().scheduleTask(deadline: deadline) {
            self.finish(.failure(.timedOut))
            context.close(promise: nil)
        }
        if context.channel.isActive { sendQuery(context) }
    }

    func handlerRemoved(context: ChannelHandlerContext) { finish(.failure(.closed)) }

    func channelActive(context: ChannelHandlerContext) { sendQuery(context) }

    private func sendQuery(_ context: ChannelHandlerContext) {
        guard !isSent else { return }
        isSent = true
        let message = context.channel.allocator.buffer(bytes: query)
        context.writeAndFlush(wrapOutboundOut(message)).assumeIsolated().whenFailure { _ in
            self.finish(.failure(.unreachable))
            context.close(promise: nil)
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isDone else { return }
        guard let response = validate(Array(unwrapInboundIn(data).readableBytesView)) else { return }
        finish(.success(response))
        context.close(promise: nil)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        finish(.failure(.unreachable))
        context.close(promise: nil)
    }

    private func finish(_ result: Result<Response, DNSExchange.Failure>) {
        guard !isDone else { return }
        isDone = true
        timer?.cancel()
        promise.succeed(result)
    }
}
