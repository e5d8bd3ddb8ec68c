import HTTPClient
import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization

/// An HTTP server that records requests and returns scripted responses.
final class RecordingServer: Sendable {
    typealias Answer = (status: Int, body: String)

    private let noted = Mutex<[String]>([])
    private let answers: Mutex<[String: Answer]>

    /// The `METHOD TARGET BODY` of each request, in order.
    var heard: [String] { noted.withLock { $0 } }

    private init(_ answers: [String: Answer]) { self.answers = Mutex(answers) }

    func answer(_ request: String, _ answer: Answer) { answers.withLock { $0[request] = answer } }

    /// - Parameter answers: The responses by `METHOD TARGET`. Other requests get 200 and an empty object.
    static func run(
        _ answers: [String: Answer] = [:], _ body: (RecordingServer, HTTPOrigin) async throws -> Void
    ) async throws {
        let server = RecordingServer(answers)
        let listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.configureHTTPServerPipeline()
                    try channel.pipeline.syncOperations.addHandler(Handler(server))
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        try await body(server, HTTPOrigin(host: "127.0.0.1", port: listener.localAddress?.port ?? 0))
        try await listener.close()
    }

    private func note(_ head: HTTPRequestHead, _ body: String) -> Answer {
        let request = "\(head.method.rawValue) \(head.uri)"
        noted.withLock { $0.append(body.isEmpty ? request : "\(request) \(body)") }
        return answers.withLock { $0[request] } ?? (200, "{}")
    }

    private final class Handler: ChannelInboundHandler {
        typealias InboundIn = HTTPServerRequestPart
        typealias OutboundOut = HTTPServerResponsePart

        private let server: RecordingServer
        private var head = HTTPRequestHead(version: .http1_1, method: .GET, uri: "")
        private var body = ""

        init(_ server: RecordingServer) { self.server = server }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            switch unwrapInboundIn(data) {
            case .head(let head): (self.head, body) = (head, "")
            case .body(let piece): body += String(buffer: piece)
            case .end:
                let answer = server.note(head, body)
                let fields: HTTPHeaders = ["Content-Length": "\(answer.body.utf8.count)"]
                let reply = HTTPResponseHead(
                    version: .http1_1, status: .init(statusCode: answer.status), headers: fields)
                context.write(wrapOutboundOut(.head(reply)), promise: nil)
                context.write(wrapOutboundOut(.body(.byteBuffer(ByteBuffer(string: answer.body)))), promise: nil)
                context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
            }
        }
    }
}
