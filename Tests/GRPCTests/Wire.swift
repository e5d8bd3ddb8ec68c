import Basics
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import GRPC

/// A server and an HTTP/2 client connected on one embedded event loop.
final class Wire {
    let loop = EmbeddedEventLoop()
    let server: EmbeddedChannel
    let log = FrameLog()
    let grpc: GRPCServer
    let held: MemoryBudget
    private let encoder = HeaderCoder()
    /// The bytes that the client has not sent yet.
    private var unsent: [UInt8] = []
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
        try server.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        try grpc.configure(server, requests: requests) { $0.close(promise: nil) }
        if speaksHTTP2 {
            unsent = Self.preface
            try pump()
        }
    }

    /// Moves bytes both ways until none are left.
    func pump() throws {
        repeat {
            loop.run()
            if server.isActive, !unsent.isEmpty { try server.writeInbound(ByteBuffer(bytes: unsent)) }
            loop.run()
            unsent = try RawClient.Frame.parse(server.readAllOutbound()).flatMap(log.record)
        } while !unsent.isEmpty
    }

    /// Advances virtual time, one second at a time.
    func pass(_ seconds: Int64) throws {
        for _ in 0..<seconds {
            loop.advanceTime(by: .seconds(1))
            try pump()
        }
    }

    func writePing() { unsent += Self.frame(6, [0, 0, 0, 0, 0, 0, 0, 5]) }

    func writeCancel(on id: HTTP2StreamID) { unsent += Self.frame(3, on: UInt32(id), [0, 0, 0, 8]) }

    func writeWindowUpdate(_ increment: UInt32, on id: HTTP2StreamID) {
        unsent += Self.frame(8, on: UInt32(id), Array(buffer: ByteBuffer(integer: increment)))
    }

    /// Opens a stream.
    func open(_ fields: HeaderFields, isEnd: Bool = false) throws -> HTTP2StreamID {
        let id = HTTP2StreamID(nextID)
        nextID += 2
        for (index, part) in Self.payloads(encoder.encode(fields)).enumerated() {
            let flags: UInt8 = (part.isLast ? 4 : 0) | (index == 0 && isEnd ? 1 : 0)
            unsent += Self.frame(index == 0 ? 1 : 9, flags: flags, on: UInt32(id), part.bytes)
        }
        try pump()
        return id
    }

    func send(_ bytes: [UInt8], isEnd: Bool = false, on id: HTTP2StreamID) throws {
        for part in Self.payloads(bytes) {
            unsent += Self.frame(0, flags: isEnd && part.isLast ? 1 : 0, on: UInt32(id), part.bytes)
        }
        try pump()
    }

    /// Splits bytes into the payloads of one or more frames.
    private static func payloads(_ bytes: [UInt8]) -> [(bytes: [UInt8], isLast: Bool)] {
        stride(from: 0, to: max(1, bytes.count), by: 16_384).map {
            (Array(bytes[$0...].prefix(16_384)), $0 + 16_384 >= bytes.count)
        }
    }

    /// Sends a complete request and returns what the client received.
    func call(_ fields: HeaderFields, _ body: [UInt8]) throws -> FrameLog.Stream {
        let id = try open(fields, isEnd: body.isEmpty)
        if !body.isEmpty { try send(body, isEnd: true, on: id) }
        return log.streams[id] ?? .init()
    }

    var counters: GRPCCounters { grpc.metrics.snapshot }
    var isOpen: Bool { server.isActive }

    /// Returns default request headers with `changes` applied. A nil value removes a header.
    static func fields(_ path: String = "/test.Echo/Now", _ changes: [(String, String?)] = []) -> HeaderFields {
        var fields: HeaderFields = [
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
        return fields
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
