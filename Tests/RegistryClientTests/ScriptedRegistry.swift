import HTTPClient
import JSON
import NIOCore
import NIOHTTP1
import NIOPosix
import RegistryClient
import Synchronization

/// An HTTP server that responds as the test specifies and records its requests.
final class ScriptedRegistry: Sendable {
    struct Request: Sendable {
        let line: String
        let body: JSONValue?
        var authorization: String?
    }

    struct Answer: Sendable {
        var status = 200
        var json: JSONValue = [:]
    }

    let requests: AsyncStream<Request>
    let url: String
    private let listener: any Channel

    /// - Parameter answer: Returns the response, or nil to leave the client waiting.
    init(_ answer: @escaping @Sendable (Request) async -> Answer?) async throws {
        let (requests, continuation) = AsyncStream<Request>.makeStream()
        self.requests = requests
        listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.configureHTTPServerPipeline()
                    try channel.pipeline.syncOperations.addHandler(
                        Handler {
                            continuation.yield($0)
                            return await answer($0)
                        })
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        url = "http://127.0.0.1:\(listener.localAddress?.port ?? 0)"
    }

    deinit { listener.close(promise: nil) }

    private final class Handler: ChannelInboundHandler {
        typealias InboundIn = HTTPServerRequestPart
        typealias OutboundOut = HTTPServerResponsePart
        private var line = ""
        private var authorization: String?
        private var body: [UInt8] = []
        private let answer: @Sendable (Request) async -> Answer?

        init(_ answer: @escaping @Sendable (Request) async -> Answer?) { self.answer = answer }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            switch unwrapInboundIn(data) {
            case .head(let head):
                authorization = head.headers.first(name: "Authorization")
                (line, body) = ("\(head.method.rawValue) \(head.uri.prefix { $0 != "?" })", [])
            case .body(let piece): body += piece.readableBytesView
            case .end:
                let request = Request(line: line, body: try? JSONValue.parse(body), authorization: authorization)
                let (answer, channel) = (answer, context.channel)
                Task {
                    guard let reply = await answer(request) else { return }
                    let bytes = reply.json.serialized()
                    let head = HTTPResponseHead(
                        version: .http1_1, status: .init(statusCode: reply.status),
                        headers: ["Content-Length": "\(bytes.count)"])
                    channel.write(HTTPServerResponsePart.head(head), promise: nil)
                    channel.write(HTTPServerResponsePart.body(.byteBuffer(ByteBuffer(bytes: bytes))), promise: nil)
                    channel.writeAndFlush(HTTPServerResponsePart.end(nil), promise: nil)
                }
            }
        }
    }
}
