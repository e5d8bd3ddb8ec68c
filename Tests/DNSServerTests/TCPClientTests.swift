import DNSClient
import DNSWire
import Logging
import NIOCore
import NIOPosix
import RegistryStore
import Testing

@testable import DNSForwarder
@testable import DNSServer

/// DNS over TCP with clients that half-close, read slowly or misbehave.
@Suite struct TCPClientTests {
    /// A server on an ephemeral port, with one small and one large service.
    private struct Running {
        let service: DNSServerService
        let address: SocketAddress

        func count(_ name: String) -> UInt64 { service.transportCounts.first { $0.name == name }?.value ?? 0 }
    }

    private static func withServer(
        forwarder: Forwarder = forwarder(to: []), idle: TimeAmount = .seconds(30), handlers: [any MessageHandler] = [],
        _ body: (Running) async throws -> Void
    ) async throws {
        let harness = try ViewHarness()
        try harness.put("/skydns/local/skydns/small/a", #"{"host":"10.0.0.1"}"#)
        for number in 0..<900 {
            try harness.put(
                "/skydns/local/skydns/large/i\(number)", #"{"host":"10.4.\#(number >> 8).\#(number & 255)"}"#)
        }
        var view = harness.view.configuration
        view.forwards = true
        var configuration = DNSServerConfiguration(
            listen: [try SocketAddress(ipAddress: "127.0.0.1", port: 0)], threads: 1, view: view,
            allowRecursion: [try #require(IPNetwork(octets: [127, 0, 0, 0], prefixLength: 8))], version: "test")
        configuration.tcp.idle = idle
        configuration.handlers = handlers
        let service = DNSServerService(
            configuration: configuration, registry: harness.registry, clock: .system, forwarder: forwarder, stubs: nil,
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        let address = try #require(try await service.bind().first)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await service.run() }
            try await body(Running(service: service, address: address))
            group.cancelAll()
        }
    }

    private static func frames(_ name: String, _ type: RRType, _ count: Int) throws -> ByteBuffer {
        var stream = ByteBuffer()
        for id in 0..<count {
            try stream.writeLengthPrefixed(as: UInt16.self) { buffer in
                buffer.writeBytes(try ClientQuery(name, type).with { $0.id = UInt16(id) }.bytes)
            }
        }
        return stream
    }

    /// Sends `bytes`, optionally half-closes, and returns the IDs of all responses until the server closes.
    private static func exchange(
        _ server: Running, _ bytes: ByteBuffer, halfClose: Bool = true
    ) async throws -> [UInt16] {
        let client = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelOption(.allowRemoteHalfClosure, value: true)
            // A small receive buffer makes responses queue up on the server.
            .channelOption(.socketOption(.so_rcvbuf), value: 8192)
            .connect(to: server.address) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(ByteToMessageHandler(MessageFrameDecoder()))
                    return try NIOAsyncChannel<ByteBuffer, ByteBuffer>(
                        wrappingChannelSynchronously: channel, configuration: .init(isOutboundHalfClosureEnabled: true))
                }
            }
        return try await client.executeThenClose { inbound, outbound in
            try await outbound.write(bytes)
            if halfClose { outbound.finish() }
            var ids: [UInt16] = []
            for try await message in inbound { ids.append(message.getInteger(at: 0) ?? .max) }
            return ids
        }
    }

    @Test(
        "All responses arrive after the client half-closes",
        arguments: [("small", RRType.a, 300), ("large", .a, 300), ("large", .srv, 300)])
    func halfClose(name: String, type: RRType, count: Int) async throws {
        try await Self.withServer { server in
            let ids = try await Self.exchange(server, try Self.frames("\(name).skydns.local", type, count))
            #expect(ids == (0..<count).map { UInt16($0) })
        }
    }

    @Test("Forwarded responses arrive after the client half-closes")
    func halfCloseWhileForwarding() async throws {
        try await ScriptedUpstream.run(isOpen: false, script: { [$0.message.address()] }) { upstream in
            try await Self.withServer(forwarder: forwarder(to: [upstream.address])) { server in
                let queries = try (0..<5).reduce(into: ByteBuffer()) { queries, number in
                    queries.writeImmutableBuffer(try Self.frames("h\(number).example.org", .a, 1))
                }
                async let ids = Self.exchange(server, queries)
                await eventually("all are forwarded", { upstream.count == 5 })
                upstream.open()
                #expect(try await ids.count == 5)
            }
        }
    }

    @Test("An invalid frame closes the connection after the earlier responses are sent")
    func brokenStream() async throws {
        try await Self.withServer { server in
            var bytes = try Self.frames("large.skydns.local", .srv, 100)
            bytes.writeBytes([0, 3, 1, 2, 3] + [UInt8](repeating: 7, count: 100_000))
            #expect(try await Self.exchange(server, bytes, halfClose: false).count == 100)
        }
    }

    @Test("A client that never reads is disconnected and counted")
    func neverReading() async throws {
        try await Self.withServer(idle: .seconds(1)) { server in
            let client = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .channelOption(.autoRead, value: false)
                .channelOption(.socketOption(.so_rcvbuf), value: 8192)
                .connect(to: server.address).get()
            // The server may close before it has read everything.
            client.writeAndFlush(try Self.frames("large.skydns.local", .srv, 1000), promise: nil)
            await eventually(
                "the server drops the client that does not read", { server.count("tcp_connections_unread_total") == 1 })
            await eventually("the connection is closed", { server.count("tcp_connections_open") == 0 })
            // The channel may already be closed.
            client.close(promise: nil)
        }
    }
}

// MARK: Message handlers

extension TCPClientTests {
    /// Responds to AXFR queries with `count` messages of `size` bytes whose IDs count up from 100.
    private struct TransferHandler: MessageHandler {
        struct Failure: Error {}

        let count: Int
        var size = 60_000
        var fails = false
        var onExit: @Sendable (_ sent: Int) -> Void = { _ in }

        func accepts(_ query: ParsedQuery) -> Bool { query.qtype == .axfr }

        func respond(to request: HandlerRequest, on responses: inout ResponseStream) async throws {
            var sent = 0
            defer { onExit(sent) }
            while sent < count {
                let id = UInt16(100 + sent)
                try await responses.send([UInt8(id >> 8), UInt8(id & 255)] + [UInt8](repeating: 0, count: size - 2))
                sent += 1
            }
            if fails { throw Failure() }
        }
    }

    @Test("A handler's messages all arrive, in order", arguments: [0, 1, 200])
    func handlerMessages(count: Int) async throws {
        try await Self.withServer(handlers: [TransferHandler(count: count)]) { server in
            let ids = try await Self.exchange(server, try Self.frames("skydns.local", .axfr, 1))
            #expect(ids == (0..<count).map { UInt16(100 + $0) })
        }
    }

    @Test("The engine responds to the messages that no handler accepts", arguments: [RRType.a, .ixfr])
    func unhandledMessages(type: RRType) async throws {
        try await Self.withServer(handlers: [TransferHandler(count: 3)]) { server in
            let ids = try await Self.exchange(server, try Self.frames("small.skydns.local", type, 1))
            #expect(ids == [0])
        }
    }

    @Test("An error response follows the messages of a handler that throws")
    func handlerError() async throws {
        try await Self.withServer(handlers: [TransferHandler(count: 2, fails: true)]) { server in
            let ids = try await Self.exchange(server, try Self.frames("skydns.local", .axfr, 1))
            #expect(ids == [100, 101, 0])
        }
    }

    @Test("A handler waits for a client that does not read, and ends when the connection times out")
    func handlerBackpressure() async throws {
        let (exits, exit) = AsyncStream.makeStream(of: Int.self)
        let handler = TransferHandler(count: 2_000) { exit.yield($0) }
        try await Self.withServer(idle: .milliseconds(200), handlers: [handler]) { server in
            let client = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .channelOption(.autoRead, value: false).connect(to: server.address).get()
            defer { client.close(promise: nil) }
            try await client.writeAndFlush(try Self.frames("skydns.local", .axfr, 1))
            let sent = try #require(await exits.first { _ in true })
            #expect(sent < handler.count)
        }
    }

    @Test("A UDP response is one message within the client's size limit")
    func handlerOverUDP() async throws {
        var responses = ResponseStream(maxMessageSize: 512, writer: nil)
        var errors: [ResponseStream.SendError] = []
        for size in [11, 513, 512, 12] {
            do {
                try await responses.send([UInt8](repeating: 0, count: size))
            } catch let error as ResponseStream.SendError {
                errors.append(error)
            }
        }
        let sent = responses.first
        #expect(errors == [.invalidSize, .invalidSize, .tooManyMessages])
        #expect(sent?.count == 512)
    }
}
