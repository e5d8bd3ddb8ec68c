import NIOCore
import NIOHTTP1
import NIOPosix
import RegistryClient
import Testing

@testable import ClientCommands
@testable import CommandSupport
@testable import regdns

@Suite("Client commands against an older server")
struct OlderServerTests {
    /// Responds like a server that does not support the `dns_names` field.
    private final class Handler: ChannelInboundHandler {
        typealias InboundIn = HTTPServerRequestPart
        typealias OutboundOut = HTTPServerResponsePart
        private var target = ""

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            switch unwrapInboundIn(data) {
            case .head(let head): target = head.uri
            case .body: break
            case .end:
                let isRefused = target.contains("dns_names")
                let text =
                    isRefused
                    ? #"{"Error":"Undefined or malformed instance fields in filter"}"#
                    : #"{"instances":[{"id":"one","service_name":"web","endpoint":{"type":"tcp","value":"a:1"}}]}"#
                let head = HTTPResponseHead(
                    version: .http1_1, status: isRefused ? .badRequest : .ok,
                    headers: ["Content-Length": "\(text.utf8.count)"])
                context.write(wrapOutboundOut(.head(head)), promise: nil)
                context.write(wrapOutboundOut(.body(.byteBuffer(ByteBuffer(string: text)))), promise: nil)
                context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
            }
        }
    }

    @Test("Instances are listed without DNS names if the server does not support them")
    func instances() async throws {
        let listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.configureHTTPServerPipeline()
                    try channel.pipeline.syncOperations.addHandler(Handler())
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        let server = try ServerURL("http://127.0.0.1:\(listener.localAddress?.port ?? 0)")
        let api = APIClient(http: ServerPool(ServerClient(server: server, token: nil)))
        let found = try await api.instances(service: "web")
        #expect(found.map(\.id) == ["one"] && found.first?.names == [])
        try await listener.close()
    }
}
