import Basics
import NIOCore
import NIOEmbedded
import NIOHPACK
import NIOHTTP2
import Synchronization
import Testing

@testable import GRPC

/// A server and an HTTP/2 client connected on one embedded event loop.
final class Wire {
    let loop = EmbeddedEventLoop()
    let server: EmbeddedChannel
    let client: EmbeddedChannel
    let log = FrameLog()
    let grpc: GRPCServer
    let held: MemoryBudget
    private var nextID = 1

    /// - Parameters:
    ///   - heldBytes: The shared memory budget.
    ///   - requests: Handles requests that are not gRPC calls.
    ///   - speaksHTTP2: False if the test writes the client's raw bytes, including the preface.
    init(
        _ routes: GRPCRoutes = .forTests(), heldBytes: Int = 268_435_456,
        requests: (any HTTP2RequestHandlerFactory)? = nil,
        speaksHTTP2: Bool = true, _ change: (inout GRPCServerConfiguration) -> Void = { _ in }
    ) throws {
        var configuration = GRPCServerConfiguration()
        change(&configuration)
        held = MemoryBudget(limit: heldBytes)
        grpc = GRPCServer(routes: routes, configuration: configuration, memoryBudget: held)
        server = EmbeddedChannel(loop: loop)
        client = EmbeddedChannel(loop: loop)
        try server.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        try grpc.configure(server, requests: requests) { $0.close(promise: nil) }
        if speaksHTTP2 {
            // NIO's rate limit uses the real clock, while the test uses virtual time.
            var limits = NIOHTTP2Handler.ConnectionConfiguration()
            limits.controlFrameRateLimit.maximumCount = 1_000_000
            try client.pipeline.syncOperations.addHandlers(
                NIOHTTP2Handler(mode: .client, connectionConfiguration: limits), log)
            try client.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 2)).wait()
            try pump()
        }
    }

    /// Moves bytes both ways until none are left. Discards the server's output if `toClient` is false.
    func pump(toClient: Bool = true) throws {
        var moved = true
        while moved {
            moved = false
            loop.run()
            while server.isActive, let bytes = try client.readOutbound(as: ByteBuffer.self) {
                moved = true
                try server.writeInbound(bytes)
            }
            while let bytes = try server.readOutbound(as: ByteBuffer.self) {
                moved = true
                if toClient { try client.writeInbound(bytes) }
            }
        }
    }

    /// Advances virtual time, one second at a time.
    func pass(_ seconds: Int64) throws {
        for _ in 0..<seconds {
            loop.advanceTime(by: .seconds(1))
            try pump()
        }
    }

    func write(_ payload: HTTP2Frame.FramePayload, on id: HTTP2StreamID) {
        client.writeAndFlush(HTTP2Frame(streamID: id, payload: payload), promise: nil)
    }

    /// Opens a stream.
    func open(_ fields: HPACKHeaders, isEnd: Bool = false) throws -> HTTP2StreamID {
        let id = HTTP2StreamID(nextID)
        nextID += 2
        write(.headers(.init(headers: fields, endStream: isEnd)), on: id)
        try pump()
        return id
    }

    func send(_ bytes: [UInt8], isEnd: Bool = false, on id: HTTP2StreamID) throws {
        write(.data(.init(data: .byteBuffer(ByteBuffer(bytes: bytes)), endStream: isEnd)), on: id)
        try pump()
    }

    /// Sends a complete request and returns what the client received.
    func call(_ fields: HPACKHeaders, _ body: [UInt8]) throws -> FrameLog.Stream {
        let id = try open(fields, isEnd: body.isEmpty)
        if !body.isEmpty { try send(body, isEnd: true, on: id) }
        return log.streams[id] ?? .init()
    }

    var counters: GRPCCounters { grpc.metrics.snapshot }
    var isOpen: Bool { server.isActive }

    /// Returns default request headers with `changes` applied. A nil value removes a header.
    static func fields(_ path: String = "/test.Echo/Now", _ changes: [(String, String?)] = []) -> HPACKHeaders {
        var fields: [(String, String)] = [
            (":method", "POST"), (":scheme", "http"), (":path", path), (":authority", "localhost"),
            ("te", "trailers"), ("content-type", "application/grpc"),
        ]
        for (name, value) in changes {
            let index = fields.firstIndex { $0.0 == name }
            switch (index, value) {
            case (let index?, let value?): fields[index].1 = value
            case (let index?, nil): fields.remove(at: index)
            case (nil, let value?): fields.append((name, value))
            case (nil, nil): break
            }
        }
        return HPACKHeaders(fields)
    }

    static func message(_ bytes: [UInt8], flag: UInt8 = 0) -> [UInt8] {
        var framed = ByteBuffer(bytes: [flag])
        framed.writeInteger(UInt32(bytes.count))
        framed.writeBytes(bytes)
        return Array(framed.readableBytesView)
    }

    /// Encodes a frame.
    static func frame(_ type: UInt8, flags: UInt8 = 0, on stream: UInt32 = 0, _ payload: [UInt8] = []) -> [UInt8] {
        let count = payload.count
        return [UInt8(truncatingIfNeeded: count >> 16), UInt8(truncatingIfNeeded: count >> 8)]
            + [UInt8(truncatingIfNeeded: count), type, flags]
            + (0..<4).map { UInt8(truncatingIfNeeded: stream >> (24 - 8 * $0)) } + payload
    }

    static let clientMagic = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8)
    static let preface = clientMagic + frame(4)
}

/// Records the frames that the HTTP/2 client receives.
final class FrameLog: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame

    struct Stream {
        var head: [String] = []
        var data: [UInt8] = []
        var trailers: [String] = []
        var isEnded = false
        var reset: HTTP2ErrorCode?
    }

    var streams: [HTTP2StreamID: Stream] = [:]
    var goAway: (HTTP2ErrorCode, String)?
    /// The headers that were sent as a reference to an HPACK table or added to it.
    var indexedHeaders: [String] = []
    var pings = 0
    var pingAcks = 0

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let frame = unwrapInboundIn(data)
        let id = frame.streamID
        switch frame.payload {
        case .headers(let headers):
            indexedHeaders += headers.headers.filter { $0.indexable == .indexable }.map { "\($0.name): \($0.value)" }
            let lines = headers.headers.map { "\($0.name): \($0.value)" }
            if streams[id]?.head.isEmpty ?? true {
                streams[id, default: .init()].head = lines
            } else {
                streams[id]?.trailers = lines
            }
            if headers.endStream { streams[id]?.isEnded = true }
        case .data(let data):
            if case .byteBuffer(let bytes) = data.data {
                streams[id, default: .init()].data += Array(bytes.readableBytesView)
            }
            if data.endStream { streams[id]?.isEnded = true }
        case .rstStream(let code):
            streams[id, default: .init()].reset = code
        case .goAway(_, let code, let text):
            goAway = (code, text.map { String(buffer: $0) } ?? "")
        case .ping(_, let ack):
            if ack { pingAcks += 1 } else { pings += 1 }
        default:
            break
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {}
}

/// A stream handler that runs the test's closures and records its events.
final class ScriptedHandler: GRPCStreamHandler, Sendable {
    let events = Mutex<[String]>([])
    private let stream: NIOLoopBound<any GRPCServerStream>
    private let onMessage: @Sendable (any GRPCServerStream, ByteBuffer) -> Void
    private let onWritable: @Sendable (any GRPCServerStream) -> Void

    init(
        _ stream: any GRPCServerStream, onWritable: @escaping @Sendable (any GRPCServerStream) -> Void = { _ in },
        onMessage: @escaping @Sendable (any GRPCServerStream, ByteBuffer) -> Void
    ) {
        self.stream = NIOLoopBound(stream, eventLoop: stream.eventLoop)
        self.onMessage = onMessage
        self.onWritable = onWritable
    }

    func received(_ message: ByteBuffer) {
        events.withLock { $0.append("message \(message.readableBytes)") }
        onMessage(stream.value, message)
    }

    func endOfRequests() {
        events.withLock { $0.append("end") }
        stream.value.finish(.ok)
    }

    func becameWritable() {
        events.withLock { $0.append("writable") }
        onWritable(stream.value)
    }

    func closed() { events.withLock { $0.append("closed") } }
}

/// Collects the handlers that were created, for inspection.
final class HandlerList: Sendable {
    private let handlers = Mutex<[ScriptedHandler]>([])

    func add(_ handler: ScriptedHandler) -> ScriptedHandler {
        handlers.withLock { $0.append(handler) }
        return handler
    }

    var all: [[String]] { handlers.withLock { $0.map { handler in handler.events.withLock { $0 } } } }
}

extension GRPCRoutes {
    /// The `test.Echo` service. `Now` and `Later` echo the request, `Fail` throws a status, `Stream` echoes each
    /// message, `Pour` sends while the stream is writable, `Big` returns the requested number of bytes, `Never` does
    /// not respond, and `Who` returns the metadata.
    static func forTests(_ handlers: HandlerList = HandlerList()) -> GRPCRoutes {
        var routes = GRPCRoutes()
        let service = "test.Echo"
        routes.add(service: service, "Now", .immediate { request, _ in request })
        routes.add(service: service, "Later", .unary { request, _ async throws(GRPCStatus) in request })
        routes.add(
            service: service, "Fail",
            .immediate { request, _ throws(GRPCStatus) in
                throw GRPCStatus(.notFound, "100 % né\n" + String(buffer: request))
            })
        routes.add(
            service: service, "Never",
            .unary { _, _ async throws(GRPCStatus) in
                do {
                    try await Task.sleep(for: .seconds(600))
                } catch {
                    throw GRPCStatus(.cancelled, "told to")
                }
                return ByteBuffer()
            })
        routes.add(
            service: service, "Big",
            .immediate { request, _ in ByteBuffer(repeating: 7, count: Int(String(buffer: request)) ?? 0) })
        routes.add(
            service: service, "Who",
            .immediate { _, call in
                let named = call.metadata.map { "\($0.name)=\($0.value)" }.joined(separator: ",")
                return ByteBuffer(string: "\(call.path) \(named) \(call.metadata("content-type") ?? "-")")
            })
        routes.add(
            service: service, "Stream",
            .streaming { stream, _ in
                handlers.add(
                    ScriptedHandler(stream) { stream, message in
                        stream.send(message)
                        stream.flush()
                    })
            })
        routes.add(
            service: service, "Pour",
            .streaming { stream, _ in
                let pour: @Sendable (any GRPCServerStream) -> Void = { stream in
                    while stream.isWritable { stream.send(ByteBuffer(repeating: 9, count: 4096)) }
                    stream.flush()
                }
                return handlers.add(ScriptedHandler(stream, onWritable: pour) { stream, _ in pour(stream) })
            })
        return routes
    }
}
