import Basics
import DequeModule
import NIOCore
import NIOEmbedded
import RegdnsTestKit
import Testing

@testable import GRPC

/// HTTP/2 conformance: error codes, flow control and headers.
struct FrameTests {
    private static func block(_ fields: [(String, String)]) -> [UInt8] { RawClient.block(fields) }
    private static func request(_ changes: [(String, String?)] = []) -> [UInt8] { RawClient.request(changes) }

    private static let message = Wire.message([10, 1, 97])

    // MARK: Protocol errors

    /// Connection errors, each with its error code (RFC 9113 §7).
    static let fatal: [(String, [UInt8], Int)] = [
        ("frame too long", [0, 0x40, 1, 0, 0, 0, 0, 0, 1], 6),
        ("DATA on stream 0", Wire.frame(0), 1),
        ("DATA on an idle stream", Wire.frame(0, on: 1, [1]), 1),
        ("padding longer than the frame", Wire.frame(0, flags: 8, on: 1, [9, 0]), 1),
        ("HEADERS on stream 0", Wire.frame(1, flags: 4, request()), 1),
        ("HEADERS on an even stream", Wire.frame(1, flags: 4, on: 2, request()), 1),
        ("DATA on an idle even stream", RawClient.call(3, [1]) + Wire.frame(0, on: 2, [1]), 1),
        ("RST_STREAM on an idle even stream", RawClient.call(3, [1]) + Wire.frame(3, on: 2, [0, 0, 0, 8]), 1),
        ("WINDOW_UPDATE on an idle even stream", RawClient.call(3, [1]) + Wire.frame(8, on: 2, [0, 0, 0, 1]), 1),
        ("a stream ID below an earlier one", RawClient.call(5, [1]) + RawClient.call(3, [1]), 1),
        ("HEADERS on a closed stream", RawClient.call(1, [1]) + Wire.frame(1, flags: 5, on: 1, request()), 1),
        ("DATA on a closed stream", RawClient.call(1, [1]) + Wire.frame(0, flags: 1, on: 1, [1]), 5),
        ("a stream that depends on itself", Wire.frame(2, on: 1, [0, 0, 0, 1, 1]), 1),
        ("short PRIORITY", Wire.frame(2, on: 1, [0]), 6),
        ("an acknowledgement of no SETTINGS", Wire.frame(4, flags: 1) + Wire.frame(4, flags: 1), 1),
        ("invalid HPACK", Wire.frame(1, flags: 4, on: 1, [0x80]), 9),
        ("HPACK index out of range", Wire.frame(1, flags: 4, on: 1, [0xff, 0x20]), 9),
        (
            "PING inside a header block",
            Wire.frame(1, on: 1, request()) + Wire.frame(6, [UInt8](repeating: 0, count: 8)), 1
        ),
        ("CONTINUATION on another stream", Wire.frame(1, on: 1, request()) + Wire.frame(9, flags: 4, on: 3), 1),
        ("CONTINUATION without HEADERS", Wire.frame(9, flags: 4, on: 1), 1),
        ("PRIORITY on stream 0", Wire.frame(2, [0, 0, 0, 0, 1]), 1),
        ("RST_STREAM on stream 0", Wire.frame(3, [0, 0, 0, 8]), 1),
        ("reset of an idle stream", Wire.frame(3, on: 1, [0, 0, 0, 8]), 1),
        ("short reset", Wire.frame(3, on: 1, [0]), 6),
        ("SETTINGS on a stream other than 0", Wire.frame(4, on: 1), 1),
        ("truncated SETTINGS", Wire.frame(4, [0, 4, 0]), 6),
        ("SETTINGS acknowledgement with a payload", Wire.frame(4, flags: 1, [0, 4, 0, 0, 0, 0]), 6),
        ("invalid ENABLE_PUSH", Wire.frame(4, [0, 2, 0, 0, 0, 2]), 1),
        ("window too large", Wire.frame(4, [0, 4, 0x80, 0, 0, 0]), 3),
        ("frames too small", Wire.frame(4, [0, 5, 0, 0, 0, 1]), 1),
        ("PUSH_PROMISE", Wire.frame(5, flags: 4, on: 1, [0, 0, 0, 2]), 1),
        ("PING on a stream", Wire.frame(6, on: 1, [UInt8](repeating: 0, count: 8)), 1),
        ("short ping", Wire.frame(6, [0]), 6),
        ("window increment of 0", Wire.frame(8, [0, 0, 0, 0]), 1),
        ("connection window overflow", Wire.frame(8, [0x7f, 0xff, 0xff, 0xff]), 3),
        ("window of an idle stream", Wire.frame(8, on: 1, [0, 0, 0, 1]), 1),
        ("short window", Wire.frame(8, [0]), 6),
        (
            "initial window that overflows a stream",
            Wire.frame(1, flags: 4, on: 1, request()) + Wire.frame(8, on: 1, [0x7f, 0xff, 0, 0])
                + Wire.frame(4, [0, 4, 0, 1, 0, 0]), 3
        ),
    ]

    @Test(arguments: fatal)
    func connectionErrorsSendGoAway(name: String, bytes: [UInt8], code: Int) throws {
        let raw = try RawClient()
        _ = try raw.receive()
        try raw.send(bytes)
        let last = try raw.receive().last
        #expect(last?.code == code)
        #expect(!raw.wire.isOpen)
        #expect(raw.wire.counters.connectionsMalformed == 1)
        #expect(raw.wire.counters.callsOpen == 0)
    }

    @Test(arguments: [
        Array("GET / HTTP/1.1\r\nHost: a\r\n\r\n".utf8), Wire.clientMagic + Wire.frame(6),
        Wire.clientMagic + RawClient.call(1, [1]),
    ])
    func invalidPrefaceClosesTheConnection(_ bytes: [UInt8]) throws {
        let wire = try Wire(speaksHTTP2: false)
        for byte in bytes where wire.isOpen { try wire.server.writeInbound(ByteBuffer(bytes: [byte])) }
        #expect(!wire.isOpen)
        #expect(wire.counters.connectionsMalformed == 1)
    }

    /// Malformed requests, which HTTP/1.1 would interpret differently or reject.
    static let malformed: [(String, [UInt8])] = [
        ("capitals", request([("X-A", "b")])),
        ("an empty name", request([("", "b")])),
        ("a blank in a name", request([("x a", "b")])),
        ("a new line", request([("x", "a\nb")])),
        ("a zero", request([("x", "a\0b")])),
        ("a blank in the path", request([(":path", "/a b")])),
        ("no path", request([(":path", nil)])),
        ("empty path", request([(":path", "")])),
        ("no scheme", request([(":scheme", nil)])),
        ("no method", request([(":method", nil)])),
        ("an unknown pseudo-header field", request([(":status", "200")])),
        ("two paths", block([(":path", "/b")]) + request()),
        ("a path at the end", request([(":path", nil)]) + block([(":path", "/b")])),
        ("connection", request([("connection", "close")])),
        ("transfer-encoding", request([("transfer-encoding", "chunked")])),
        ("te", request([("te", "gzip")])),
        ("a negative length", request([("content-length", "-1")])),
        ("a length with a sign", request([("content-length", "+8")])),
        ("two lengths", request([("content-length", "8")]) + block([("content-length", "9")])),
        ("a path to CONNECT", request([(":method", "CONNECT")])),
    ]

    @Test(arguments: malformed)
    func requestsAreReset(name: String, fields: [UInt8]) throws {
        let raw = try RawClient()
        _ = try raw.receive()
        try raw.send(Wire.frame(1, flags: 4, on: 1, fields) + Wire.frame(0, flags: 1, on: 1, Self.message))
        let frames = try raw.receive()
        #expect(frames == [.init(kind: 3, flags: 0, stream: 1, payload: [0, 0, 0, 1])])
        // The connection stays usable.
        try raw.send(Wire.frame(1, flags: 4, on: 3, Self.request()) + Wire.frame(0, flags: 1, on: 3, Self.message))
        let kinds = try raw.receive().map(\.kind)
        #expect(kinds == [1, 0, 1])
        #expect(raw.wire.counters.streamsReset == 1)
    }

    /// Stream errors after valid headers: the name, the `content-length`, the following frames and the error code.
    static let cut: [(String, String?, [UInt8], Int)] = [
        ("longer than content-length", "7", Wire.frame(0, flags: 1, on: 1, message), 1),
        ("shorter than content-length", "9", Wire.frame(0, flags: 1, on: 1, message), 1),
        ("no data where some was announced", "9", Wire.frame(1, flags: 5, on: 1, block([("a", "b")])), 1),
        ("trailers without END_STREAM", nil, Wire.frame(1, flags: 4, on: 1, block([("a", "b")])), 1),
        ("a path at the end", nil, Wire.frame(1, flags: 5, on: 1, block([(":path", "/")])), 1),
        ("a capital in a trailer", nil, Wire.frame(1, flags: 5, on: 1, block([("A", "b")])), 1),
        ("a line break in a trailer", nil, Wire.frame(1, flags: 5, on: 1, block([("a", "b\r\n")])), 1),
        ("WINDOW_UPDATE with an increment of 0", nil, Wire.frame(8, on: 1, [0, 0, 0, 0]), 1),
        ("flow-control window overflow", nil, Wire.frame(8, on: 1, [0x7f, 0xff, 0xff, 0xff]), 3),
    ]

    @Test(arguments: cut)
    func streamsAreReset(name: String, length: String?, rest: [UInt8], code: Int) throws {
        let raw = try RawClient()
        _ = try raw.receive()
        try raw.send(Wire.frame(1, flags: 4, on: 1, Self.request([("content-length", length)])) + rest)
        let codes = try raw.receive().compactMap(\.code)
        #expect(codes == [code])
        #expect(raw.wire.isOpen)
        #expect(raw.wire.counters.callsOpen == 0)
    }

    // MARK: Valid frames

    /// Padding, priorities, CONTINUATION frames and unknown frame types do not affect a call.
    @Test func optionalFrameFieldsAreIgnored() throws {
        let raw = try RawClient()
        _ = try raw.receive()
        let fields = Self.request([("content-length", "8")])
        let first = [2] + [0, 0, 0, 0, 16] + fields.prefix(20) + [0, 0]
        try raw.send(
            Wire.frame(1, flags: 0x28, on: 1, first) + Wire.frame(9, on: 1, Array(fields[20..<30]))
                + Wire.frame(9, flags: 4, on: 1, Array(fields[30...])) + Wire.frame(99, flags: 255, on: 7, [1, 2])
                + Wire.frame(0, flags: 9, on: 1, [3] + Self.message + [0, 0, 0]))
        let frames = try raw.receive()
        #expect(frames.map(\.kind) == [1, 0, 1])
        #expect(frames[1].payload == Self.message)
        // WINDOW_UPDATE and RST_STREAM for a closed stream are ignored.
        try raw.send(Wire.frame(8, on: 1, [0, 0, 0, 1]) + Wire.frame(3, on: 1, [0, 0, 0, 8]))
        let answers = try raw.receive()
        #expect(answers.isEmpty)
        #expect(raw.wire.isOpen)
    }

    /// A client that shrinks its HPACK table gets one table size update to 0 (RFC 7541 §4.2).
    @Test func tableSizeUpdateIsSentOnce() throws {
        let raw = try RawClient(settings: [0, 1, 0, 0, 0, 0])
        _ = try raw.receive()
        for stream: UInt32 in [1, 3] {
            try raw.send(
                Wire.frame(1, flags: 4, on: stream, Self.request())
                    + Wire.frame(0, flags: 1, on: stream, Self.message))
            let heads = try raw.receive().filter { $0.kind == 1 }.map { $0.payload.first == 0x20 }
            #expect(heads == [stream == 1, false])
        }
    }

    /// Each stream waits for its own window, and a response split across frames arrives complete.
    @Test func windowsOpenOneByOne() throws {
        let raw = try RawClient(settings: [0, 4, 0, 0, 0, 0])
        _ = try raw.receive()
        for stream: UInt32 in [1, 3] {
            try raw.send(
                Wire.frame(1, flags: 4, on: stream, Self.request())
                    + Wire.frame(0, flags: 1, on: stream, Self.message))
        }
        let first = try raw.receive().map(\.kind)
        #expect(first == [1, 1], "headers are not flow-controlled")
        try raw.send(Wire.frame(8, on: 3, [0, 0, 0, 3]))
        var frames = try raw.receive()
        #expect(frames == [.init(kind: 0, flags: 0, stream: 3, payload: Array(Self.message.prefix(3)))])
        // A larger initial window also applies to open streams.
        try raw.send(Wire.frame(4, [0, 4, 0, 0, 0, 5]))
        frames = try raw.receive().filter { $0.kind < 2 }
        #expect(frames.filter { $0.stream == 3 }.map(\.payload).first == Array(Self.message.dropFirst(3)))
        #expect(frames.filter { $0.stream == 3 }.map(\.kind) == [0, 1], "trailers are not flow-controlled either")
        #expect(frames.filter { $0.stream == 1 }.map(\.payload) == [Array(Self.message.prefix(5))])
        try raw.send(Wire.frame(8, on: 1, [0, 0, 0, 100]))
        let last = try raw.receive().map(\.kind)
        #expect(last == [0, 1])
        #expect(raw.wire.counters.callsOpen == 0)
        #expect(raw.wire.held.count == 0)
    }

    /// A long response does not make later ones wait for the connection's window.
    @Test func blockedStreamsTakeTurns() throws {
        let raw = try RawClient(settings: [0, 4, 1, 0, 0, 0])
        try raw.send(RawClient.call(1, Array("900000".utf8), to: "/test.Echo/Big") + RawClient.call(3, [1]))
        _ = try raw.receive()
        try raw.send(Wire.frame(8, [0, 0, 0x80, 0]))
        let streams = try raw.receive().filter { $0.kind == 0 }.map(\.stream)
        #expect(streams == [1, 3, 1])
    }

    /// A client that acknowledges each frame would otherwise get ever smaller ones, and reach the flood limit.
    @Test func windowUpdatesOfOneReadAreCombined() throws {
        let raw = try RawClient(settings: [0, 4, 1, 0, 0, 0])
        try raw.send(RawClient.call(1, Array("90000".utf8), to: "/test.Echo/Big"))
        _ = try raw.receive()
        try raw.send(Array(repeatElement(Wire.frame(8, [0, 0, 0, 5]), count: 100).joined()))
        let sizes = try raw.receive().map(\.payload.count)
        #expect(sizes == [500])
    }

    /// grpc-go names one of its own streams in the GOAWAY frame with which it closes a connection.
    @Test func goAwayOfAClientIsNotAnError() throws {
        let raw = try RawClient()
        try raw.send(RawClient.call(1, [1]) + Wire.frame(7, [0, 0, 0, 1, 0, 0, 0, 0]))
        #expect(raw.wire.counters.connectionsMalformed == 0)
    }

    /// No data is sent between the entries of one SETTINGS frame.
    @Test func lastInitialWindowSizeWins() throws {
        let raw = try RawClient(settings: [0, 4, 0, 0, 0, 0])
        try raw.send(Wire.frame(1, flags: 4, on: 1, Self.request()) + Wire.frame(0, flags: 1, on: 1, Self.message))
        _ = try raw.receive()
        try raw.send(Wire.frame(4, [0, 4, 0, 1, 0, 0, 0, 4, 0, 0, 0, 3]))
        let data = try raw.receive().filter { $0.kind == 0 }.map(\.payload)
        #expect(data == [Array(Self.message.prefix(3))])
    }

    // MARK: Resource exhaustion

    /// CVE-2025-8671: resets that the client provokes from the server count against the limit.
    @Test func provokedResetsAreLimited() throws {
        let raw = try RawClient { $0.maxResets = 100 }
        var stream: UInt32 = 1
        while raw.wire.isOpen, stream < 1000 {
            try raw.send(RawClient.call(stream, [1], to: "/test.Echo/Never") + Wire.frame(8, on: stream, [0, 0, 0, 0]))
            stream += 2
        }
        #expect(stream == 203)
        #expect(raw.wire.counters.connectionsFlooding == 1)
    }

    /// Empty DATA frames on a finished call count as a flood, because flow control does not limit them.
    @Test func emptyFramesAreLimited() throws {
        let raw = try RawClient(settings: [0, 4, 0, 0, 0, 0])
        try raw.send(Wire.frame(1, flags: 4, on: 1, Self.request()) + Wire.frame(0, on: 1, Self.message))
        var count = 0
        while raw.wire.isOpen, count < 5000 {
            try raw.send(Wire.frame(0, on: 1))
            count += 1
        }
        #expect(count < 1100)
    }

    /// Reading a response one byte at a time counts as a flood.
    @Test func tinyWindowUpdatesAreLimited() throws {
        let raw = try RawClient(settings: [0, 4, 0, 0, 0, 0])
        try raw.send(RawClient.call(1, Array("10000".utf8), to: "/test.Echo/Big"))
        var count = 0
        while raw.wire.isOpen, count < 5000 {
            try raw.send(Wire.frame(8, on: 1, [0, 0, 0, 1]))
            count += 1
        }
        #expect(count < 1100)
    }

    /// Calls that are reset while waiting for the connection window cannot accumulate in the send queue.
    @Test func abandonedResponsesAreReleased() throws {
        let raw = try RawClient { $0.maxResets = .max }
        try raw.send(RawClient.call(1, Array("70000".utf8), to: "/test.Echo/Big"))
        var count = 0
        while raw.wire.isOpen, count < 2000 {
            count += 1
            let stream = UInt32(2 * count + 1)
            try raw.send(RawClient.call(stream, [1]) + Wire.frame(3, on: stream, [0, 0, 0, 8]))
        }
        let connection = try raw.wire.server.pipeline.syncOperations.handler(type: ServerConnection.self)
        #expect(connection.sendQueue.count == 1)
        #expect(raw.wire.counters.callsOpen == 1)
    }

    /// CVE-2020-11080: each entry of a SETTINGS frame can visit every stream.
    @Test func longSettingsAreRefused() throws {
        let raw = try RawClient()
        try raw.send(Wire.frame(4, Array(repeatElement([0, 4, 0, 1, 0, 0], count: 33).joined())))
        let last = try raw.receive().last
        #expect(last?.code == 11)
        #expect(!raw.wire.isOpen)
    }

    /// The advertised stream limit applies before the client acknowledges it.
    @Test func streamLimitAppliesWithoutAcknowledgement() throws {
        let raw = try RawClient { $0.maxStreams = 150 }
        for index: UInt32 in 0..<150 { try raw.send(Wire.frame(1, flags: 4, on: 2 * index + 1, Self.request())) }
        #expect(raw.wire.counters.callsOpen == 150)
        try raw.send(Wire.frame(1, flags: 4, on: 301, Self.request()))
        let last = try raw.receive().last
        #expect(last?.code == 1)
        #expect(raw.wire.counters.callsOpen == 0)
    }

    /// A call that crosses GOAWAY on the wire is refused, and earlier calls still finish.
    @Test func callsAfterGoAwayDoNotAbortTheDrain() throws {
        let raw = try RawClient()
        try raw.send(Wire.frame(1, flags: 4, on: 1, Self.request()))
        _ = try raw.receive()
        raw.wire.server.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        try raw.send(RawClient.call(3, [1]) + Wire.frame(0, flags: 1, on: 1, Self.message))
        let frames = try raw.receive()
        #expect(frames.map(\.kind) == [7, 3, 1, 0, 1])
        #expect(frames.compactMap(\.code) == [0, 7])
        #expect(frames.first?.payload.prefix(4) == [0, 0, 0, 1])
        #expect(!raw.wire.isOpen)
    }

    /// A response that ends with an empty frame while its window is negative waits for it, whether the window
    /// shrinks before the frame is written or while it is queued.
    @Test(arguments: [true, false]) func emptyFrameWithNegativeWindow(isQueued: Bool) throws {
        let handlers = PlainRequestTests.RecordingFactory()
        let raw = try RawClient(requests: handlers)
        try raw.send(Wire.frame(1, flags: 5, on: 1, Self.request([(":path", "/wait"), ("content-type", nil)])))
        let stream = try #require(handlers.requests.first?.stream)
        stream.send(status: 200, [], isLast: false)
        stream.send([UInt8](repeating: 1, count: isQueued ? 65_535 : 100), isLast: false) { _ in }
        if isQueued { stream.send([], isLast: true) { _ in } }
        try raw.send(Wire.frame(4, [0, 4, 0, 0, 0, 0]) + Wire.frame(8, [0, 0, 1, 0]))
        if !isQueued { stream.send([], isLast: true) { _ in } }
        _ = try raw.receive()
        try raw.send(Wire.frame(8, on: 1, [0, 1, 0, 0]))
        let frames = try raw.receive()
        #expect(frames == [.init(kind: 0, flags: 1, stream: 1, payload: [])])
        #expect(raw.wire.isOpen)
    }

    /// Small messages that wait for the window are combined, and arrive in order once it opens.
    @Test func blockedMessagesAreCoalesced() throws {
        let raw = try RawClient(settings: [0, 4, 0, 0, 0, 0])
        try raw.send(Wire.frame(1, flags: 4, on: 1, Self.request([(":path", "/test.Echo/Stream")])))
        let messages = (0..<100).flatMap { Wire.message([$0]) }
        try raw.send(Wire.frame(0, on: 1, messages) + Wire.frame(8, on: 1, [0, 1, 0, 0]))
        let data = try raw.receive().filter { $0.kind == 0 }
        #expect(data.count == 1)
        #expect(data.flatMap(\.payload) == messages)
    }

    /// A small message that follows a large one does not retain a large buffer.
    @Test func smallMessagesRetainLittleMemory() throws {
        var routes = GRPCRoutes()
        routes.add(
            service: "test.Echo", "Now", .immediate { request, _ in ByteBuffer(string: "\(request.storageCapacity)") })
        let wire = try Wire(routes)
        _ = try wire.call(Wire.fields(), Wire.message(Array(repeating: 1, count: 16_000)))
        let response = try wire.call(Wire.fields(), Self.message)
        let capacity = try #require(Int(String(decoding: response.data.dropFirst(5), as: UTF8.self)))
        #expect(capacity <= 64)
    }

    /// A status message that is too long for many clients is cut.
    @Test func longStatusMessagesAreCut() throws {
        let wire = try Wire()
        let response = try wire.call(
            Wire.fields("/test.Echo/Fail"), Wire.message(Array(repeating: 0x5c, count: 40_000)))
        #expect(response.head.contains("grpc-status: 5"))
        #expect(response.head.joined().count < 8000)
        #expect(wire.isOpen)
    }

    /// Frames that arrive while the channel is unwritable are processed once it is writable again.
    @Test func framesWaitForTheSocket() throws {
        let raw = try RawClient()
        _ = try raw.receive()
        raw.wire.server.isWritable = false
        raw.wire.server.pipeline.fireChannelWritabilityChanged()
        try raw.send(RawClient.call(1, [1]) + RawClient.call(3, [1]) + Wire.frame(6, [UInt8](repeating: 0, count: 7)))
        let before = try raw.receive()
        #expect(before.isEmpty)
        raw.wire.server.isWritable = true
        raw.wire.server.pipeline.fireChannelWritabilityChanged()
        let after = try raw.receive().map(\.kind)
        #expect(after == [1, 0, 1, 1, 0, 1, 7])
    }

    /// The headers of pending calls are charged to the memory budget.
    @Test func headersAreChargedToTheBudget() throws {
        let raw = try RawClient(heldBytes: 20_000)
        _ = try raw.receive()
        let fields = Self.request([("x", String(repeating: "v", count: 10_000))])
        for stream: UInt32 in [1, 3, 5, 7, 9, 11] { try raw.send(Wire.frame(1, flags: 4, on: stream, fields)) }
        let refused = try raw.receive().map(\.stream)
        #expect(refused == [9, 11], "32 KiB of the connection's own and one chunk of 16 KiB")
        #expect(raw.wire.counters.memoryOverLimit == 2)
    }

    // MARK: Client

    /// An invalid response ends its call but not the connection.
    @Test(arguments: [
        ("informational response with END_STREAM", Wire.frame(1, flags: 5, on: 1, block([(":status", "100")]))),
        ("DATA before HEADERS", Wire.frame(0, on: 1, message)),
        (
            "HEADERS in the middle",
            Wire.frame(1, flags: 4, on: 1, block([(":status", "200"), ("content-type", "application/grpc")]))
                + Wire.frame(1, flags: 4, on: 1, block([("a", "b")]))
        ),
    ])
    func invalidResponsesEndTheCall(name: String, frames: [UInt8]) throws {
        let channel = EmbeddedChannel()
        let client = try GRPCClient(channel, GRPCClientConfiguration())
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        let stream = client.stream("/a.B/C")
        stream.finishSending()
        channel.embeddedEventLoop.run()
        try channel.writeInbound(ByteBuffer(bytes: Wire.frame(4) + frames))
        #expect(stream.hasEnded)
        #expect(channel.isActive)
        try channel.close().wait()
    }

    /// A server that advertises no stream limit has none.
    @Test func clientAssumesNoStreamLimit() throws {
        let channel = EmbeddedChannel()
        let client = try GRPCClient(channel, GRPCClientConfiguration())
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        try channel.writeInbound(ByteBuffer(bytes: Wire.frame(4)))
        let streams = (0..<300).map { _ in client.stream("/a.B/C") }
        channel.embeddedEventLoop.run()
        let frames = RawClient.Frame.parse(try channel.readAllOutbound().dropFirst(Wire.clientMagic.count))
        #expect(frames.filter { $0.kind == 1 }.count == streams.count)
        try channel.close().wait()
    }

    /// GOAWAY ends the calls that are still queued, even if its last stream ID covers them.
    @Test func goAwayEndsQueuedCalls() throws {
        let channel = EmbeddedChannel()
        let client = try GRPCClient(channel, GRPCClientConfiguration())
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        try channel.writeInbound(ByteBuffer(bytes: Wire.frame(4, [0, 3, 0, 0, 0, 1])))
        let streams = (0..<3).map { _ in client.stream("/a.B/C") }
        channel.embeddedEventLoop.run()
        try channel.writeInbound(ByteBuffer(bytes: Wire.frame(7, [0x7f, 0xff, 0xff, 0xff, 0, 0, 0, 0])))
        #expect(streams.map(\.hasEnded) == [false, true, true])
        try channel.close().wait()
    }

    /// The client queues streams beyond the server's concurrency limit.
    @Test func clientQueuesExcessStreams() throws {
        let channel = EmbeddedChannel()
        let client = try GRPCClient(channel, GRPCClientConfiguration())
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        try channel.writeInbound(ByteBuffer(bytes: Wire.frame(4, [0, 3, 0, 0, 0, 2])))
        let streams = (0..<4).map { _ in client.stream("/a.B/C") }
        func opened() throws -> [UInt32] {
            channel.embeddedEventLoop.run()
            let bytes = try channel.readAllOutbound()
            let frames = bytes.dropFirst(bytes.starts(with: Wire.clientMagic) ? Wire.clientMagic.count : 0)
            return RawClient.Frame.parse(frames).filter { $0.kind == 1 }.map(\.stream)
        }
        let begun1 = try opened()
        #expect(begun1 == [1, 3])
        streams[2].cancel()
        let begun2 = try opened()
        #expect(begun2 == [], "a queued stream is cancelled without a frame")
        streams[0].cancel()
        let begun3 = try opened()
        #expect(begun3 == [7])
        try channel.close().wait()
        #expect(streams.filter { !$0.hasEnded }.isEmpty)
    }
}
