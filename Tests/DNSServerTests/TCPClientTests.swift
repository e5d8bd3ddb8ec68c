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
        forwarder: Forwarder = forwarder(to: []), idle: TimeAmount = .seconds(30),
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
                buffer.writeBytes(try ClientQuery(name, type).with { $0.id = UInt16(id) }.octets)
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
                let questions = try (0..<5).reduce(into: ByteBuffer()) { questions, number in
                    questions.writeImmutableBuffer(try Self.frames("h\(number).example.org", .a, 1))
                }
                async let ids = Self.exchange(server, questions)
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
            await eventually("it is cut", { server.count("tcp_connections_unread_total") == 1 })
            await eventually("it is gone", { server.count("tcp_connections_open") == 0 })
            // The channel may already be closed.
            client.close(promise: nil)
        }
    }
}
