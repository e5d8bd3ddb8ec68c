import Basics
import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization
import TLS

/// A server's address and TLS settings.
struct HTTPDestination: Sendable {
    let origin: HTTPOrigin
    let tls: ClientTLS?
    /// The name to verify the certificate against, if it is not the host.
    let serverName: String?
}

/// A handle to a connection, valid for one request. Afterwards it is inert, because the connection may be reused.
/// Cancelling a task that waits for the response closes the connection.
struct HTTPConnection: Sendable {
    let channel: any Channel
    private let handler: NIOLoopBound<ExchangeHandler>
    /// The handler's generation counter when this handle was created. The handle is inert once they differ.
    private let generation: Int

    // MARK: Connecting

    /// - Parameter limit: The timeout for connecting, including the TLS handshake.
    init(_ destination: HTTPDestination, within limit: Duration) async throws(HTTPTransportError) {
        guard !destination.origin.isSecure || destination.tls != nil else {
            throw HTTPTransportError(.request, "requires TLS, which is not configured")
        }
        let loop = MultiThreadedEventLoopGroup.singleton.any()
        let attempt = Attempt(promise: loop.makePromise())
        let deadline = NIODeadline.now() + TimeAmount(limit)
        // Connect from the event loop. From another thread, the callback could run after the server has closed the
        // connection and the handler that knows the reason has been removed.
        loop.execute {
            Self.connect(destination, on: loop, within: limit).whenComplete { result in
                do {
                    let channel = try result.get()
                    let handler = try channel.pipeline.syncOperations.handler(type: ExchangeHandler.self)
                    let connection = HTTPConnection(handler, channel)
                    let timer = loop.assumeIsolated().scheduleTask(deadline: deadline) { handler.fail(.connectTimeout) }
                    handler.ready.futureResult.assumeIsolated().whenComplete { result in
                        timer.cancel()
                        if !attempt.complete(result.map { connection }) { handler.fail(.cancelled) }
                    }
                } catch {
                    attempt.complete(.failure(error))
                }
            }
        }
        do {
            self = try await withTaskCancellationHandler {
                try await attempt.result.get()
            } onCancel: {
                attempt.complete(.failure(HTTPTransportError.cancelled))
            }
        } catch {
            throw HTTPTransportError(error)
        }
    }

    private init(_ handler: ExchangeHandler, _ channel: any Channel) {
        self.channel = channel
        self.handler = NIOLoopBound(handler, eventLoop: channel.eventLoop)
        generation = handler.generation
    }

    /// Creates the handle for the next request. Must be called on the connection's event loop.
    init(_ handler: ExchangeHandler, _ context: ChannelHandlerContext) { self.init(handler, context.channel) }

    /// The outcome of a connection attempt, completed once by either the connection or task cancellation.
    private final class Attempt: Sendable {
        let result: EventLoopFuture<HTTPConnection>
        private let promise: Mutex<EventLoopPromise<HTTPConnection>?>

        init(promise: EventLoopPromise<HTTPConnection>) {
            result = promise.futureResult
            self.promise = Mutex(promise)
        }

        /// Completes the attempt. Returns false if it was already complete.
        @discardableResult func complete(_ result: Result<HTTPConnection, any Error>) -> Bool {
            let promise = promise.withLock { promise in
                defer { promise = nil }
                return promise
            }
            promise?.completeWith(result)
            return promise != nil
        }
    }

    private static let headLimits = {
        var limits = NIOHTTPDecoderLimitConfiguration()
        limits.maxHeaderListSize = 128 << 10
        return limits
    }()

    private static func connect(
        _ destination: HTTPDestination, on loop: any EventLoop, within limit: Duration
    ) -> EventLoopFuture<any Channel> {
        let bootstrap = ClientBootstrap(group: loop)
            .connectTimeout(TimeAmount(limit))
            .channelOption(.autoRead, value: false)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    if destination.origin.isSecure, case .network(let host, _) = destination.origin.address {
                        try destination.tls?.secure(channel, host: destination.serverName ?? host)
                    }
                    let pipeline = channel.pipeline.syncOperations
                    try pipeline.addHTTPClientHandlers(decoderLimitConfiguration: headLimits)
                    try pipeline.addHandler(ExchangeHandler(channel.eventLoop, isSecure: destination.origin.isSecure))
                }
            }
        return switch destination.origin.address {
        case .network(let host, let port): withKeepAlive(bootstrap).connect(host: host, port: port)
        case .socket(let path): bootstrap.connect(unixDomainSocketPath: path)
        }
    }

    /// Enables TCP keepalive, so that a dead server is detected.
    private static func withKeepAlive(_ bootstrap: ClientBootstrap) -> ClientBootstrap {
        TCPKeepAlive.options.reduce(bootstrap.channelOption(.socketOption(.so_keepalive), value: 1)) {
            $0.channelOption(.tcpOption(NIOBSDSocket.Option(rawValue: $1.name)), value: $1.value)
        }
    }

    // MARK: Requests

    /// Sends a request and waits for the response head.
    ///
    /// - Parameter pool: The pool to return the connection to, or nil to close it afterwards.
    func begin(
        _ head: HTTPRequestHead, _ body: [UInt8]?, _ timeouts: HTTPTimeouts, until deadline: NIODeadline?,
        pool: ConnectionPool?
    ) async throws(HTTPTransportError) -> HTTPResponseHead {
        let part = try await part { handler in
            handler.begin(head, body, timeouts, until: deadline, pool: pool)
            return handler.next()
        }
        guard case .head(let head) = part, head.status != .switchingProtocols else {
            close()
            throw HTTPTransportError(.reply, "does not speak HTTP")
        }
        return head
    }

    /// Returns the next chunk of the response body, or nil at the end.
    func next() async throws(HTTPTransportError) -> ByteBuffer? {
        if case .body(let chunk) = try await part({ $0.next() }) { chunk } else { nil }
    }

    /// Runs `operation` on the event loop and waits for its response part. Throws if the handle is inert.
    private func part(
        _ operation: @escaping @Sendable (ExchangeHandler) -> EventLoopFuture<HTTPClientResponsePart>
    ) async throws(HTTPTransportError) -> HTTPClientResponsePart {
        do {
            return try await withTaskCancellationHandler {
                try await channel.eventLoop.flatSubmit {
                    guard handler.value.generation == generation else {
                        return channel.eventLoop.makeFailedFuture(HTTPTransportError.closed)
                    }
                    return operation(handler.value)
                }.get()
            } onCancel: {
                close(.cancelled)
            }
        } catch {
            throw HTTPTransportError(error)
        }
    }

    /// Abandons the rest of the response.
    func finish() { perform { $0.finish() } }

    func close(_ transportError: HTTPTransportError = .closed) { perform { $0.fail(transportError) } }

    private func perform(_ work: @escaping @Sendable (ExchangeHandler) -> Void) {
        channel.eventLoop.execute { if handler.value.generation == generation { work(handler.value) } }
    }
}
