import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization

/// A fake Consul health API with blocking queries, whose services and index the test controls.
final class ScriptedConsul: Sendable {
    private struct State {
        var index: UInt64 = 1
        /// The ports of each service. Each port is one instance at 10.0.0.1.
        var services: [String: [Int]] = [:]
        var held = 0
        var maxConcurrentQueries = 0
        var fullListCount = 0
    }

    private let state = Mutex(State())

    /// The highest number of concurrent blocking queries.
    var maxConcurrentQueries: Int { state.withLock { $0.maxConcurrentQueries } }
    /// How many times a client requested the service list without an index.
    var fullListCount: Int { state.withLock { $0.fullListCount } }

    func set(_ index: UInt64, _ services: [String: [Int]]) {
        state.withLock { ($0.index, $0.services) = (index, services) }
    }

    /// Runs the server for the duration of `body`, which receives its URL.
    static func run(
        _ services: [String: [Int]], index: UInt64, _ body: (ScriptedConsul, String) async throws -> Void
    ) async throws {
        let consul = ScriptedConsul()
        consul.set(index, services)
        let listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(.backlog, value: 256)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.configureHTTPServerPipeline()
                    try channel.pipeline.syncOperations.addHandler(Handler(consul))
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        try await body(consul, "http://127.0.0.1:\(listener.localAddress?.port ?? 0)")
        try await listener.close()
    }

    /// Records an incoming query.
    private func hear(_ path: String, after index: UInt64?) {
        state.withLock { state in if path == Self.names, index == nil { state.fullListCount += 1 } }
        hold(1)
    }

    private static let names = "/v1/catalog/services"

    private func hold(_ difference: Int) {
        state.withLock { state in
            state.held += difference
            state.maxConcurrentQueries = max(state.maxConcurrentQueries, state.held)
        }
    }

    /// Returns the response, or nil if nothing has changed since `index`.
    private func answer(_ path: String, after index: UInt64?) -> (index: UInt64, body: String)? {
        state.withLock { state in
            guard index != state.index else { return nil }
            if path == Self.names {
                return (state.index, "{" + state.services.keys.map { "\"\($0)\":[]" }.joined(separator: ",") + "}")
            }
            let name = path.split(separator: "/").last.map(String.init) ?? ""
            let instances = (state.services[name] ?? []).map { port in
                #"{"Node":{"Node":"n","Address":"10.0.0.1"},"Service":{"ID":"\#(name)\#(port)","Port":\#(port)},"#
                    + #""Checks":[]}"#
            }
            return (state.index, "[\(instances.joined(separator: ","))]")
        }
    }

    private final class Handler: ChannelInboundHandler {
        typealias InboundIn = HTTPServerRequestPart
        typealias OutboundOut = HTTPServerResponsePart

        private let consul: ScriptedConsul
        private var target = ""

        init(_ consul: ScriptedConsul) { self.consul = consul }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            switch unwrapInboundIn(data) {
            case .head(let head): target = head.uri
            case .body: break
            case .end:
                let parts = target.split(separator: "?")
                let query = parts.dropFirst().first?.split(separator: "&") ?? []
                func number(_ name: String) -> UInt64? {
                    query.first { $0.hasPrefix(name) }.flatMap { UInt64($0.dropFirst(name.count).filter(\.isNumber)) }
                }
                let end = NIODeadline.now() + .seconds(Int64(number("wait=") ?? 0))
                let (path, index) = (String(parts.first ?? ""), number("index="))
                consul.hear(path, after: index)
                answer(path, after: index, until: end, context)
            }
        }

        private func answer(
            _ path: String, after index: UInt64?, until end: NIODeadline, _ context: ChannelHandlerContext
        ) {
            guard context.channel.isActive else { return consul.hold(-1) }
            // After the wait time, respond with the unchanged state.
            guard let (index, body) = consul.answer(path, after: NIODeadline.now() < end ? index : 0) else {
                let bound = NIOLoopBound((self, context), eventLoop: context.eventLoop)
                context.eventLoop.scheduleTask(in: .milliseconds(20)) {
                    let (handler, context) = bound.value
                    handler.answer(path, after: index, until: end, context)
                }
                return
            }
            consul.hold(-1)
            let fields: HTTPHeaders = ["Content-Length": "\(body.utf8.count)", "X-Consul-Index": "\(index)"]
            let head = HTTPResponseHead(version: .http1_1, status: .ok, headers: fields)
            context.write(wrapOutboundOut(.head(head)), promise: nil)
            context.write(wrapOutboundOut(.body(.byteBuffer(ByteBuffer(string: body)))), promise: nil)
            context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
        }
    }
}
