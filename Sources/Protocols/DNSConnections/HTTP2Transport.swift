import DNSClient
import NIOCore
import NIOHTTP1
import NIOHTTP2

/// DNS over HTTPS on HTTP/2, with one stream for each query.
final class HTTP2Transport: QueryTransport, ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame

    /// The limit that RFC 9113 §6.5.2 recommends as a minimum.
    private static let maxStreams = 100

    private(set) var capacity = maxStreams
    private let connection: UpstreamConnection
    private let endpoint: UpstreamAddress.HTTPSEndpoint
    private let multiplexer: NIOHTTP2Handler.StreamMultiplexer
    /// The open streams, by query number.
    private var streams: [Int: any Channel] = [:]
    /// A client has 2^30 stream IDs, and needs a new connection afterwards.
    private var remainingStreamCount = 1 << 29

    init(
        _ connection: UpstreamConnection, endpoint: UpstreamAddress.HTTPSEndpoint, channel: any Channel,
        position: ChannelPipeline.SynchronousOperations.Position
    ) throws {
        self.connection = connection
        self.endpoint = endpoint
        var configuration = NIOHTTP2Handler.ConnectionConfiguration()
        configuration.initialSettings = nioDefaultSettings + [HTTP2Setting(parameter: .enablePush, value: 0)]
        // A late response to a query that timed out is a connection error once its stream has been forgotten.
        configuration.maximumRecentlyResetStreams = 1023
        let handler = NIOHTTP2Handler(
            mode: .client, eventLoop: channel.eventLoop, connectionConfiguration: configuration,
            inboundStreamInitializer: { $0.eventLoop.makeFailedFuture(ChannelError.operationUnsupported) })
        try channel.pipeline.syncOperations.addHandler(handler, position: position)
        multiplexer = try handler.syncMultiplexer()
        try channel.pipeline.syncOperations.addHandler(self, position: position)
    }

    func send(_ query: PendingQuery) {
        remainingStreamCount -= 1
        if remainingStreamCount == 0 { connection.drain() }
        multiplexer.createStreamChannel { $0.eventLoop.makeSucceededVoidFuture() }.assumeIsolated().whenComplete {
            do {
                try self.send(query, on: $0.get())
            } catch {
                self.connection.close(UpstreamError(error))
            }
        }
    }

    private func send(_ query: PendingQuery, on stream: any Channel) throws {
        guard query.connection === connection else { return stream.close(promise: nil) }
        let exchange = HTTPExchange(query)
        try stream.pipeline.syncOperations.addHandlers(
            HTTP2StatusValidator(), HTTP2FramePayloadToHTTP1ClientCodec(httpProtocol: .https),
            StreamHandler(exchange, transport: self))
        streams[query.number] = stream
        exchange.writeRequest(to: stream, endpoint: endpoint)
        stream.flush()
    }

    func abandon(_ query: PendingQuery) { streams.removeValue(forKey: query.number)?.close(promise: nil) }

    /// Receives the frames that belong to no stream.
    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data).payload {
        case .goAway: connection.drain(reason: .closed)
        case .settings(.settings(let settings)):
            guard let limit = settings.last(where: { $0.parameter == .maxConcurrentStreams }) else { return }
            capacity = max(1, min(limit.value, Self.maxStreams))
        default: return
        }
    }

    /// Reads the response on one stream.
    private final class StreamHandler: ChannelInboundHandler {
        typealias InboundIn = HTTPClientResponsePart

        private let transport: HTTP2Transport
        /// Nil once the result has been reported.
        private var exchange: HTTPExchange?

        init(_ exchange: HTTPExchange, transport: HTTP2Transport) {
            self.exchange = exchange
            self.transport = transport
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let part = unwrapInboundIn(data)
            guard let result = exchange?.receive(part), let query = takeQuery() else { return }
            if case .body = part { context.close(promise: nil) }
            transport.connection.complete(query, with: result)
        }

        func errorCaught(context: ChannelHandlerContext, error: any Error) {
            guard let query = takeQuery() else { return }
            context.close(promise: nil)
            // The connection retries all of its queries when it closes.
            guard context.channel.parent?.isActive == true else { return }
            guard let code = (error as? NIOHTTP2Errors.StreamClosed)?.errorCode else {
                return transport.connection.complete(query, with: .failure(UpstreamError(error)))
            }
            let failure = UpstreamError(.closed, "reset the HTTP/2 stream with error code \(code.networkCode)")
            // The library reports the streams that a GOAWAY frame excludes as cancelled.
            if code == .refusedStream || code == .cancel {
                transport.connection.retry(query, after: failure)
            } else {
                transport.connection.complete(query, with: .failure(failure))
            }
        }

        func channelInactive(context: ChannelHandlerContext) {
            guard let query = takeQuery(), context.channel.parent?.isActive == true else { return }
            transport.connection.retry(query, after: .closed)
        }

        private func takeQuery() -> PendingQuery? {
            guard let query = exchange?.query else { return nil }
            exchange = nil
            transport.streams[query.number] = nil
            return query
        }
    }
}
