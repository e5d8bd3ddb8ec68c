import Basics
import NIOCore
import NIOEmbedded
import Synchronization

@testable import GRPC

/// A choice of limits, a read size, and a ``FrameScript`` from a client. The server must account for all its memory,
/// and close each call exactly once.
struct GRPCServerPart: FuzzPart {
    var maximumLength: Int { 512 }

    var dictionary: [String] { ["grpc-timeout", "grpc-encoding", "content-length", "content-type", "te", "host"] }

    func seeds() throws -> [[UInt8]] {
        let (step, fields) = (FrameScript.step, FrameScript.fields)
        let message = FrameScript.message(Array("hello".utf8))
        let smallWindow = step(.settings, 0, 0, [0, 4, 0, 0, 0, 3])
        let moreWindow = step(.windowUpdate, 0, 1, [0, 1, 0, 0]) + step(.windowUpdate, 0, 0, [0, 9, 0, 0])
        let (data, end, pause) = (step(.data, 0, 1, message), step(.data, 1, 1, []), step(.toggleWritability, 0, 0, []))
        let bodies: [[[UInt8]]] = [
            [data, end], [smallWindow, data, data, data, moreWindow, end], [data, step(.reset, 0, 1, [0, 0, 0, 8])],
            [step(.largeMessage, 9, 1, []), moreWindow, end], [pause, data, pause, step(.application, 0, 0, []), end],
            [step(.data, 8, 1, [1, 0, 0]), step(.wait, 200, 0, []), step(.wait, 200, 0, [])],
            [data, step(.settings, 0, 0, [0, 4, 0, 0, 0, 0]), step(.headers, 5, 1, fields(["a": "b"]))],
            [step(.ping, 0, 0, FrameScript.bigEndian(1) + [0, 0, 0, 0]), step(.flood, 99, 0, [])],
            [
                step(.settings, 1, 0, []), step(.priority, 0, 3, [0, 0, 0, 1, 9]),
                step(.goAway, 0, 0, [0, 0, 0, 0, 0, 0, 0, 0]),
            ],
        ]
        let extras = [fields(["grpc-timeout": "5S"]), fields(["grpc-encoding": "gzip", "content-length": "10"])]
        let start = step(.settings, 0, 0, [])
        var scripts = extras.map { start + step(.head, 0, 1, $0) + data + end }
        let block = Self.head(0)
        scripts.append(start + step(.headers, 0, 1, Array(block[..<9])) + step(.continuation, 4, 1, Array(block[9...])))
        for variant: UInt8 in 0..<5 {
            scripts += bodies.map { start + step(.head, variant << 1, 1, []) + $0.joined() }
        }
        return scripts.enumerated().map { [UInt8($0.offset % 2), $0.offset % 3 == 0 ? 7 : 0] + $0.element }
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        var configuration = GRPCServerConfiguration()
        if input.byte() % 2 == 1 {
            (configuration.maxControlFrames, configuration.maxResets, configuration.maxStreams) = (20, 3, 3)
            (configuration.maxMessageBytes, configuration.maxConnectionBytes) = (70_000, 100_000)
        }
        let (ledger, budget) = (Ledger(), MemoryBudget(limit: 1 << 20))
        let server = GRPCServer(routes: Self.routes(ledger), configuration: configuration, memoryBudget: budget)
        let channel = EmbeddedChannel()
        channel.connect(to: try SocketAddress(ipAddress: "127.0.0.1", port: 1), promise: nil)
        try server.configure(channel, requests: ledger) { $0.close(promise: nil) }
        let connection = try channel.pipeline.syncOperations.handler(type: ServerConnection.self)
        let script = FrameScript(channel: channel, readSize: input.byte(), head: Self.head) { _, _ in
            channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        }
        script.write(Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8))
        try script.run(&input, skippedOutput: 0) { try Self.checkAccounts(of: connection) }
        try checkEqual(budget.count, 0, "memory after the connection closed")
        try checkEqual(server.metrics.snapshot.callsOpen, 0, "open calls")
        try checkEqual(ledger.open.load(ordering: .relaxed), 0, "handlers that are not closed")
        try checkEqual(ledger.late.load(ordering: .relaxed), 0, "events after a handler was closed")
    }

    private static func checkAccounts(of connection: ServerConnection) throws {
        var (memory, unsent) = (0, 0)
        for stream in connection.streams.values {
            if let plain = stream as? PlainStream { memory += plain.reservedBytes }
            guard let call = stream as? ServerStream else { continue }
            memory += call.overheadBytes + call.reservedRequestBytes + call.unsentBytes
            unsent += call.unsentBytes
        }
        try checkEqual(connection.memory.count, memory, "the connection's memory")
        try checkEqual(connection.unsentBytes, unsent, "the connection's unsent bytes")
    }

    /// A call to one of the routes or to an unknown method, or a plain request.
    private static func head(_ variant: UInt8) -> [UInt8] {
        let method = ["Unary", "Stream", "Fail", "Unknown", "Plain"][Int(variant) % 5]
        return FrameScript.fields([
            ":method": "POST", ":scheme": "http", ":path": "/Echo/\(method)", ":authority": "h",
            "content-type": method == "Plain" ? "text/plain" : "application/grpc",
        ])
    }

    private static func routes(_ ledger: Ledger) -> GRPCRoutes {
        var routes = GRPCRoutes()
        routes.add(service: "Echo", "Unary", .immediate { request, _ in request })
        routes.add(service: "Echo", "Stream", .streaming { stream, _ in Echo(ledger, call: stream) })
        routes.add(
            service: "Echo", "Fail",
            .immediate { request, _ throws(GRPCStatus) in throw GRPCStatus(.notFound, String(buffer: request)) })
        return routes
    }
}

/// Creates the handlers of plain requests, and counts the events of all handlers.
private final class Ledger: HTTP2RequestHandlerFactory, Sendable {
    let open = Atomic(0)
    let late = Atomic(0)

    func request(on stream: any HTTP2Stream) -> any HTTP2Request { Echo(self, plain: stream) }
}

/// Sends back what a streaming call or a plain request receives.
private final class Echo: GRPCStreamHandler, HTTP2Request {
    private let ledger: Ledger
    private var call: (any GRPCServerStream)?
    private var plain: (any HTTP2Stream)?

    init(_ ledger: Ledger, call: (any GRPCServerStream)? = nil, plain: (any HTTP2Stream)? = nil) {
        (self.ledger, self.call, self.plain) = (ledger, call, plain)
        ledger.open.add(1, ordering: .relaxed)
    }

    private func countIfClosed() { if call == nil, plain == nil { ledger.late.add(1, ordering: .relaxed) } }

    func received(_ message: ByteBuffer) {
        countIfClosed()
        if call?.isWritable == true { call?.send([message, message]) }
        call?.flush()
    }

    func received(_ bytes: [UInt8]) {
        countIfClosed()
        plain?.send(bytes, isLast: false) { _ in }
    }

    func begin(_ head: HTTP2Head) { plain?.send(status: 200, [("content-type", "text/plain")], isLast: head.isWhole) }
    func becameWritable() { countIfClosed() }
    func serverWillStop() { plain?.abort() }
    func endOfRequests() { ended() }

    func ended() {
        countIfClosed()
        call?.finish(.ok)
        plain?.send([], isLast: true) { _ in }
    }

    func closed(isUnread: Bool) { closed() }

    func closed() {
        countIfClosed()
        (call, plain) = (nil, nil)
        ledger.open.subtract(1, ordering: .relaxed)
    }
}
