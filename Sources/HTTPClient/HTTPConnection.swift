import Basics
import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization
import TLS

/// How a server is reached.
struct HTTPWay: Sendable {
    let origin: HTTPOrigin
    let tls: ClientTLS?
    /// Whom the server's certificate must be for, when it is not the host.
    let serverName: String?
}

/// A connection to a server, for one request: after that it says and does nothing, since others may have it. A task
/// that is cancelled while it waits for the reply closes it.
struct HTTPConnection: Sendable {
    let channel: any Channel
    private let handler: NIOLoopBound<ExchangeHandler>
    private let number: Int

    // MARK: Connecting

    /// - Parameter limit: for all of it, TLS included.
    init(_ way: HTTPWay, within limit: Duration) async throws(HTTPFault) {
        guard !way.origin.isSecure || way.tls != nil else {
            throw HTTPFault(.request, "requires TLS, which is not configured")
        }
        let loop = MultiThreadedEventLoopGroup.singleton.any()
        let attempt = Attempt(promise: loop.makePromise())
        let end = NIODeadline.now() + TimeAmount(limit)
        // On the loop: from elsewhere we could come when the server has closed the connection, and its handler, which
        // knows why, is gone.
        loop.execute {
            Self.connect(way, on: loop, within: limit).whenComplete { result in
                do {
                    let channel = try result.get()
                    let handler = try channel.pipeline.syncOperations.handler(type: ExchangeHandler.self)
                    let connection = HTTPConnection(handler, channel)
                    let timer = loop.assumeIsolated().scheduleTask(deadline: end) { handler.fail(.unconnected) }
                    handler.ready.futureResult.assumeIsolated().whenComplete { result in
                        timer.cancel()
                        if !attempt.end(result.map { connection }) { handler.fail(.cancelled) }
                    }
                } catch {
                    attempt.end(.failure(error))
                }
            }
        }
        do {
            self = try await withTaskCancellationHandler {
                try await attempt.result.get()
            } onCancel: {
                attempt.end(.failure(HTTPFault.cancelled))
            }
        } catch {
            throw HTTPFault(error)
        }
    }

    private init(_ handler: ExchangeHandler, _ channel: any Channel) {
        self.channel = channel
        self.handler = NIOLoopBound(handler, eventLoop: channel.eventLoop)
        number = handler.number
    }

    /// For the next request; on the connection's event loop.
    init(_ handler: ExchangeHandler, _ context: ChannelHandlerContext) { self.init(handler, context.channel) }

    /// The end of connecting, which comes once: by the connection or by who does not wait for it any more.
    private final class Attempt: Sendable {
        let result: EventLoopFuture<HTTPConnection>
        private let promise: Mutex<EventLoopPromise<HTTPConnection>?>

        init(promise: EventLoopPromise<HTTPConnection>) {
            result = promise.futureResult
            self.promise = Mutex(promise)
        }

        /// False when it had come before.
        @discardableResult func end(_ result: Result<HTTPConnection, any Error>) -> Bool {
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
        _ way: HTTPWay, on loop: any EventLoop, within limit: Duration
    ) -> EventLoopFuture<any Channel> {
        let bootstrap = ClientBootstrap(group: loop)
            .connectTimeout(TimeAmount(limit))
            .channelOption(.autoRead, value: false)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    if way.origin.isSecure, case .network(let host, _) = way.origin.place {
                        try way.tls?.secure(channel, host: way.serverName ?? host)
                    }
                    let pipeline = channel.pipeline.syncOperations
                    try pipeline.addHTTPClientHandlers(decoderLimitConfiguration: headLimits)
                    try pipeline.addHandler(ExchangeHandler(channel.eventLoop, isSecure: way.origin.isSecure))
                }
            }
        return switch way.origin.place {
        case .network(let host, let port): watched(bootstrap).connect(host: host, port: port)
        case .socket(let path): bootstrap.connect(unixDomainSocketPath: path)
        }
    }

    private static func watched(_ bootstrap: ClientBootstrap) -> ClientBootstrap {
        PeerProbes.options.reduce(bootstrap.channelOption(.socketOption(.so_keepalive), value: 1)) {
            $0.channelOption(.tcpOption(NIOBSDSocket.Option(rawValue: $1.name)), value: $1.value)
        }
    }

    // MARK: Requests

    /// Sends a request and waits for the reply's head.
    ///
    /// - Parameter kept: where the connection goes afterwards; nil: it is closed.
    func begin(
        _ head: HTTPRequestHead, _ body: [UInt8]?, _ waits: HTTPWaits, until end: NIODeadline?, kept: KeptConnections?
    ) async throws(HTTPFault) -> HTTPResponseHead {
        let part = try await part { handler in
            handler.begin(head, body, waits, until: end, kept: kept)
            return handler.next()
        }
        guard case .head(let head) = part, head.status != .switchingProtocols else {
            close()
            throw HTTPFault(.reply, "does not speak HTTP")
        }
        return head
    }

    /// The next piece of the reply's body; nil at its end.
    func next() async throws(HTTPFault) -> ByteBuffer? {
        if case .body(let piece) = try await part({ $0.next() }) { piece } else { nil }
    }

    private func part(
        _ ask: @escaping @Sendable (ExchangeHandler) -> EventLoopFuture<HTTPClientResponsePart>
    ) async throws(HTTPFault) -> HTTPClientResponsePart {
        do {
            return try await withTaskCancellationHandler {
                try await channel.eventLoop.flatSubmit {
                    guard handler.value.number == number else {
                        return channel.eventLoop.makeFailedFuture(HTTPFault.closed)
                    }
                    return ask(handler.value)
                }.get()
            } onCancel: {
                close(.cancelled)
            }
        } catch {
            throw HTTPFault(error)
        }
    }

    /// Whoever asked needs no more of the reply.
    func finish() { perform { $0.finish() } }

    func close(_ fault: HTTPFault = .closed) { perform { $0.fail(fault) } }

    private func perform(_ work: @escaping @Sendable (ExchangeHandler) -> Void) {
        channel.eventLoop.execute { if handler.value.number == number { work(handler.value) } }
    }
}
