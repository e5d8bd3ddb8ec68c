import Basics
import NIOCore
import NIOHPACK
import Testing

@testable import EncryptedDNS

@Suite struct HTTP2SessionTests {
    /// A client that exchanges frames with a session.
    private final class Client {
        let budget = MemoryBudget(limit: 1 << 30)
        let session: HTTP2Session
        var encoder = HPACKEncoder(allocator: ByteBufferAllocator())

        init(_ limits: HTTP2Session.Limits = .init(), streamWindow: UInt32 = 65_535) throws {
            session = HTTP2Session(limits: limits, budget: budget, counters: DoHCounters())
            session.append(HTTP2Session.preface)
            var settings = ByteBuffer()
            settings.writeMultipleIntegers(HTTP2Frame.Setting.initialWindowSize.rawValue, streamWindow)
            try send(.settings, on: 0, settings)
            #expect(try frames().map(\.kind) == [.settings, .windowUpdate, .settings])
        }

        func block(_ extra: [(String, String)] = []) throws -> ByteBuffer {
            var block = ByteBuffer()
            let fields = [(":method", "POST"), (":scheme", "https"), (":path", "/dns-query")] + extra
            try encoder.encode(headers: HPACKHeaders(fields), to: &block)
            return block
        }

        /// Sends a frame in two parts, and returns the request that it completes.
        @discardableResult
        func send(
            _ kind: HTTP2Frame.Kind, _ flags: HTTP2Frame.Flags = [], on id: UInt32, _ payload: ByteBuffer
        ) throws(HTTP2Error) -> BufferedRequest? {
            var bytes = ByteBuffer()
            bytes.writeFrameHeader(kind, flags, streamID: id, length: payload.readableBytes)
            bytes.writeImmutableBuffer(payload)
            session.append(bytes.readSlice(length: 5) ?? ByteBuffer())
            _ = try session.advance()
            session.append(bytes)
            guard case .request(let request) = try session.advance() else { return nil }
            return request
        }

        func frames() throws -> [HTTP2Frame] {
            var output = session.takeOutput() ?? ByteBuffer()
            var frames: [HTTP2Frame] = []
            while let frame = try HTTP2Frame.read(from: &output) { frames.append(frame) }
            return frames
        }

        func resets() throws -> [HTTP2Error.Code?] {
            try frames().filter { $0.kind == .resetStream }
                .map { $0.payload.peekInteger(as: UInt32.self).flatMap(HTTP2Error.Code.init) }
        }

        func respond(on id: UInt32, bytes: Int) {
            var headers = HeaderBlock()
            headers.begin(status: 200)
            session.respond(on: id, headers: headers, body: ByteBuffer(repeating: 7, count: bytes))
        }
    }

    private static func bytes(_ count: Int) -> ByteBuffer { ByteBuffer(repeating: 0, count: count) }

    @Test("A request is assembled from continued headers, padded data and trailers")
    func assembly() throws {
        let client = try Client()
        var block = try client.block([("content-length", "3")])
        let first = block.readSlice(length: 2) ?? ByteBuffer()
        try client.send(.headers, .priority, on: 1, ByteBuffer(bytes: [0, 0, 0, 0, 9] + Array(buffer: first)))
        try client.send(.continuation, .endHeaders, on: 1, block)
        try client.send(.data, .padded, on: 1, ByteBuffer(bytes: [2, 1, 2, 0, 0]))
        try client.send(.data, on: 1, ByteBuffer(bytes: [3]))
        let request = try client.send(.headers, [.endHeaders, .endStream], on: 1, ByteBuffer())
        #expect(request?.path == "/dns-query" && request?.body == ByteBuffer(bytes: [1, 2, 3]))
        #expect(client.budget.count == 0)
    }

    @Test("A response waits for the stream's and the connection's window")
    func flowControl() throws {
        let client = try Client(streamWindow: 10)
        for id: UInt32 in [1, 3] {
            try client.send(.headers, [.endHeaders, .endStream], on: id, client.block())
            client.respond(on: id, bytes: 40_000)
        }
        func sent() throws -> [Int] { try client.frames().filter { $0.kind == .data }.map(\.payload.readableBytes) }
        #expect(try sent() == [10, 10])
        try client.send(.windowUpdate, on: 1, ByteBuffer(integer: UInt32(50_000)))
        #expect(try sent() == [16_384, 16_384, 7_222])
        try client.send(.windowUpdate, on: 3, ByteBuffer(integer: UInt32(50_000)))
        #expect(try sent().reduce(40_010, +) == 65_535)
        try client.send(.windowUpdate, on: 0, ByteBuffer(integer: UInt32(50_000)))
        #expect(try client.frames().last?.flags == .endStream)
        #expect(client.session.streams.isEmpty && client.budget.count == 0)
    }

    @Test("Streams over a limit are reset, and a reset releases their memory")
    func limits() throws {
        let client = try Client(.init(streams: 2, incompleteBytes: 1_000, blockedBytes: 100), streamWindow: 0)
        for id: UInt32 in [1, 3, 5] { try client.send(.headers, .endHeaders, on: id, client.block()) }
        try client.send(.data, on: 1, Self.bytes(1_000))
        #expect(try client.resets() == [.refusedStream, .refusedStream])
        for (id, bytes) in [(UInt32(7), 101), (9, 100)] {
            try client.send(.headers, [.endHeaders, .endStream], on: id, client.block())
            client.respond(on: id, bytes: bytes)
        }
        #expect(try client.resets() == [.enhanceYourCalm])
        for id: UInt32 in [3, 9] { try client.send(.resetStream, on: id, Self.bytes(4)) }
        #expect(client.session.streams.isEmpty && client.session.blockedStreams.isEmpty && client.budget.count == 0)
    }

    @Test("An oversized body is yielded once, and its rest is discarded")
    func oversizedBody() throws {
        let client = try Client(.init(bodyBytes: 10))
        try client.send(.headers, .endHeaders, on: 1, client.block())
        #expect(try client.send(.data, on: 1, Self.bytes(11)) != nil)
        client.respond(on: 1, bytes: 1)
        #expect(try client.send(.data, .endStream, on: 1, Self.bytes(11)) == nil)
        #expect(client.session.streams.isEmpty && client.budget.count == 0)
    }

    @Test(
        "A malformed request resets only its stream",
        arguments: [(":path", "/"), (":other", "x"), ("connection", "close"), ("te", "gzip"), ("content-length", "1")])
    func malformed(name: String, value: String) throws {
        let client = try Client()
        #expect(try client.send(.headers, [.endHeaders, .endStream], on: 1, client.block([(name, value)])) == nil)
        #expect(try client.resets() == [.protocolError])
        #expect(try client.send(.headers, [.endHeaders, .endStream], on: 3, client.block()) != nil)
    }

    @Test("An invalid frame ends the connection")
    func connectionErrors() throws {
        let cases: [(HTTP2Frame.Kind, HTTP2Frame.Flags, UInt32, [UInt8], HTTP2Error.Code)] = [
            (.data, [], 1, [], .protocolError), (.headers, .endHeaders, 2, [], .protocolError),
            (.headers, .endHeaders, 1, [0x80], .compression), (.headers, .padded, 1, [1], .protocolError),
            (.continuation, [], 1, [], .protocolError), (.ping, [], 0, [0], .frameSize),
            (.settings, [], 0, [0], .frameSize), (.windowUpdate, [], 0, [0, 0, 0, 0], .protocolError),
            (.windowUpdate, [], 0, [0x7F, 0xFF, 0xFF, 0xFF], .flowControl), (.pushPromise, [], 1, [], .protocolError),
        ]
        for (kind, flags, id, payload, code) in cases {
            let client = try Client()
            let error = #expect(throws: HTTP2Error.self) { try client.send(kind, flags, on: id, .init(bytes: payload)) }
            #expect(error?.code == code, "\(kind)")
        }
    }

    @Test("Response headers of any length can be decoded")
    func headerEncoding() throws {
        var headers = HeaderBlock()
        headers.begin(status: 404)
        headers.add(.cacheControl, prefix: "max-age=", number: 42)
        headers.add(name: "x-long", value: String(repeating: "a", count: 300))
        var (block, decoder) = (headers.bytes, HPACKDecoder(allocator: ByteBufferAllocator()))
        let fields = try decoder.decodeHeaders(from: &block).map { "\($0.name) \($0.value)" }
        #expect(fields == [":status 404", "cache-control max-age=42", "x-long " + String(repeating: "a", count: 300)])
    }

    @Test("Arbitrary frame sequences never trap or leak memory")
    func arbitraryFrames() throws {
        var state: UInt64 = 1
        func next(_ limit: Int) -> Int {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return Int(state >> 33) % limit
        }
        for _ in 0..<200 {
            let client = try Client(.init(streams: 3, bodyBytes: 6), streamWindow: 4)
            for _ in 0..<40 {
                let kind: HTTP2Frame.Kind = [.headers, .headers, .data, .data, .resetStream, .windowUpdate][next(6)]
                let id = UInt32(max(1, Int(client.session.lastStreamID) + 2 * (next(3) - (kind == .headers ? 1 : 2))))
                let payload = kind == .headers ? try client.block() : ByteBuffer(integer: UInt32(1 + next(9)))
                let flags: HTTP2Frame.Flags = next(2) == 0 ? .endHeaders : [.endHeaders, .endStream]
                if let request = try? client.send(kind, flags, on: id, payload) {
                    client.respond(on: request.streamID, bytes: next(12))
                }
            }
            for id in client.session.streams.keys { client.session.remove(id) }
            #expect(client.budget.count == 0 && client.session.blockedStreams.isEmpty)
        }
    }
}
