import DNSClient
import NIOCore
import NIOHTTP1

/// DNS over HTTPS for a server that does not offer HTTP/2. The connection carries one query at a time.
final class HTTP1Transport: QueryTransport, ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart

    let capacity = 1
    private let connection: UpstreamConnection
    private let endpoint: UpstreamAddress.HTTPSEndpoint
    private let channel: any Channel
    private var exchange: HTTPExchange?

    init(
        _ connection: UpstreamConnection, endpoint: UpstreamAddress.HTTPSEndpoint, channel: any Channel,
        position: ChannelPipeline.SynchronousOperations.Position
    ) throws {
        self.connection = connection
        self.endpoint = endpoint
        self.channel = channel
        let handlers: [any ChannelHandler] = [HTTPRequestEncoder(), ByteToMessageHandler(HTTPResponseDecoder()), self]
        for handler in handlers { try channel.pipeline.syncOperations.addHandler(handler, position: position) }
    }

    func send(_ query: PendingQuery) {
        let exchange = HTTPExchange(query)
        self.exchange = exchange
        var headers: HTTPHeaders = ["host": HTTPExchange.authority(of: endpoint)]
        for (name, value) in exchange.requestHeaders { headers.add(name: name, value: value) }
        let head = HTTPRequestHead(version: .http1_1, method: .POST, uri: endpoint.path, headers: headers)
        for part in [HTTPClientRequestPart.head(head), .body(.byteBuffer(exchange.requestBody)), .end(nil)] {
            channel.pipeline.syncOperations.write(NIOAny(part), promise: nil)
        }
    }

    func abandon(_ query: PendingQuery) { connection.drain() }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard let result = exchange?.receive(unwrapInboundIn(data)), let finished = exchange else { return }
        exchange = nil
        if !finished.isConnectionReusable { connection.drain() }
        connection.complete(finished.query, with: result)
    }
}
