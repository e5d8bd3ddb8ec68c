import NIOCore
import NIOEmbedded
import NIOPosix
import RegdnsTestKit
import Synchronization
import Testing

@testable import TLS

/// Data transfer and closing after the handshake.
@Suite("TLS streams", .timeLimit(.minutes(1)))
struct StreamTests {
    @Test(
        "A close with close_notify is clean on either side, and one without it is an error", arguments: [true, false])
    func ends(clientCloses: Bool) async throws {
        let files = try await TestCertificates.shared
        for isCut in [false, true] {
            let pair = try TLSPair(files.clientTLS(), files.serverTLS())
            try pair.move()
            let (one, other) = clientCloses ? (pair.client, pair.server) : (pair.server, pair.client)
            one.channel.writeAndFlush(ByteBuffer(string: "last"), promise: nil)
            one.channel.close(promise: nil)
            if isCut {
                other.channel.pipeline.fireChannelInactive()
                let side = clientCloses ? "client" : "server"
                #expect(other.end.faults == ["the \(side) closed the connection without a TLS close_notify"])
                continue
            }
            try pair.move()
            #expect(other.end.text == ByteBuffer(string: "last"))
            #expect(!one.channel.isActive && !other.channel.isActive)
            #expect(one.end.faults.isEmpty && other.end.faults.isEmpty)
        }
    }

    @Test("Corrupted ciphertext is an error")
    func damage() async throws {
        let files = try await TestCertificates.shared
        let pair = try TLSPair(files.clientTLS(), files.serverTLS())
        try pair.move()
        pair.client.channel.writeAndFlush(ByteBuffer(string: "text"), promise: nil)
        var bytes = try #require(try pair.client.channel.readOutbound(as: ByteBuffer.self))
        bytes.setInteger(UInt8(0), at: bytes.writerIndex - 1)
        bytes.setInteger(UInt8(0), at: bytes.writerIndex - 2)
        try pair.server.channel.writeInbound(bytes)
        #expect(pair.server.end.text.readableBytes == 0 && !pair.server.channel.isActive)
        #expect(pair.server.end.faults.count == 1)
    }

    @Test("Small writes share records, large writes arrive intact, and empty writes complete")
    func writes() async throws {
        let files = try await TestCertificates.shared
        let pair = try TLSPair(files.clientTLS(), files.serverTLS())
        try pair.move()
        let before = pair.client.sent
        let writes = (0..<100).map { _ in pair.client.write(ByteBuffer(string: "0123456789"), flushes: false) }
        #expect(writes.allSatisfy { $0.result == nil })
        pair.client.channel.flush()
        #expect(writes.allSatisfy { $0.isDone })
        try pair.move()
        #expect(pair.server.end.text.readableBytes == 1_000 && pair.client.sent - before < 1_050)
        #expect(pair.client.write(ByteBuffer()).isDone)
        pair.server.end.text.clear()
        let great = ByteBuffer(bytes: (0..<3_000_001).map { UInt8(truncatingIfNeeded: $0 &* 31 >> 3) })
        #expect(pair.client.write(great).isDone)
        try pair.move(pieces: 65_536)
        #expect(pair.server.end.text == great)
        let unflushed = pair.client.write(ByteBuffer(string: "never flushed"), flushes: false)
        pair.client.channel.close(promise: nil)
        #expect(unflushed.error is ChannelError)
        #expect(pair.client.write(ByteBuffer(string: "late")).error is ChannelError)
    }

    /// The client half-closes and then reads the echo of everything it sent.
    @Test("A client can keep reading after a half-close", arguments: [0, 1, 5_000_000])
    func halfCloses(count: Int) async throws {
        let files = try await TestCertificates.shared
        let listener = try await TestListener(files.serverTLS(), halfCloses: true) { Echo() }
        let text = MultiThreadedEventLoopGroup.singleton.any().makePromise(of: ByteBuffer.self)
        let client = try await files.clientTLS().connect(to: listener.port, halfCloses: true) { Collector(text) }
        let sent = ByteBuffer(bytes: (0..<count).map { UInt8(truncatingIfNeeded: $0 / 251) })
        client.writeAndFlush(sent, promise: nil)
        try await client.close(mode: .output)
        #expect(try await text.futureResult.get() == sent)
        await #expect(throws: ChannelError.self) { try await client.writeAndFlush(ByteBuffer(string: "late")) }
        try await client.closeFuture.get()
        try await listener.channel.close()
    }

    @Test("The client reports a server that closes without close_notify")
    func truncation() async throws {
        let files = try await TestCertificates.shared
        let listener = try await TestListener(files.serverTLS()) { Cutter() }
        let text = MultiThreadedEventLoopGroup.singleton.any().makePromise(of: ByteBuffer.self)
        let client = try await files.clientTLS().connect(to: listener.port) { Collector(text) }
        client.writeAndFlush(ByteBuffer(string: "cut"), promise: nil)
        let fault = await #expect(throws: TLSError.self) { try await text.futureResult.get() }
        #expect(fault?.description == "the server closed the connection without a TLS close_notify")
        try await client.closeFuture.get()
        try await listener.channel.close()
    }

    /// Closes the socket on the first read, bypassing TLS.
    private final class Cutter: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let below = try? context.pipeline.syncOperations.context(handlerType: TLSHandler.self)
            below?.close(promise: nil)
        }
    }

    @Test("When the peer does not read, the channel becomes unwritable and writes wait, but close does not")
    func backpressure() async throws {
        let files = try await TestCertificates.shared
        let listener = try await TestListener(files.serverTLS()) { Deaf() }
        let text = MultiThreadedEventLoopGroup.singleton.any().makePromise(of: ByteBuffer.self)
        let client = try await files.clientTLS().connect(to: listener.port) { Collector(text) }
        try await client.writeAndFlush(ByteBuffer(string: "first"))
        let done = Count()
        var written = 0
        // The socket buffers absorb the first writes.
        while client.isWritable, written < 1_000 {
            written += 1
            let promise = client.eventLoop.makePromise(of: Void.self)
            promise.futureResult.whenSuccess { done.value.withLock { $0 += 1 } }
            client.writeAndFlush(ByteBuffer(repeating: 1, count: 100_000), promise: promise)
            try await client.eventLoop.submit {}.get()
        }
        #expect(written < 1_000 && done.value.withLock { $0 } < written)
        let last = client.eventLoop.makePromise(of: Void.self)
        client.writeAndFlush(ByteBuffer(string: "last"), promise: last)
        let start = ContinuousClock.now
        try await client.close()
        #expect(ContinuousClock.now - start < .seconds(5))
        await #expect(throws: (any Error).self) { try await last.futureResult.get() }
        text.succeed(ByteBuffer())
        try await listener.channel.close()
    }

    private final class Count: Sendable {
        let value = Mutex(0)
    }

    /// Stops reading after the first data.
    private final class Deaf: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            try? context.channel.syncOptions?.setOption(.autoRead, value: false)
        }
    }

    @Test("With autoRead off, data is delivered on demand")
    func pulls() async throws {
        let files = try await TestCertificates.shared
        let listener = try await TestListener(files.serverTLS()) { Echo() }
        let text = MultiThreadedEventLoopGroup.singleton.any().makePromise(of: ByteBuffer.self)
        let client = try await files.clientTLS().connect(to: listener.port) { Collector(text, enough: 1_000_000) }
        try await client.setOption(.autoRead, value: false).get()
        client.writeAndFlush(ByteBuffer(repeating: 7, count: 1_000_000), promise: nil)
        let reader = client.eventLoop.scheduleRepeatedTask(initialDelay: .zero, delay: .milliseconds(1)) { _ in
            client.read()
        }
        #expect(try await text.futureResult.get() == ByteBuffer(repeating: 7, count: 1_000_000))
        reader.cancel()
        try await client.close()
        try await listener.channel.close()
    }

    @Test("64 concurrent clients each get their own data back")
    func manyClients() async throws {
        let files = try await TestCertificates.shared
        let listener = try await TestListener(files.serverTLS(clients: .required)) { Echo() }
        let tls = try files.clientTLS(files.client)
        try await withThrowingTaskGroup(of: Void.self) { group in
            for number in UInt8(0)..<64 {
                group.addTask {
                    let sent = ByteBuffer(repeating: number, count: 10_000 * (Int(number) + 1))
                    let text = MultiThreadedEventLoopGroup.singleton.any().makePromise(of: ByteBuffer.self)
                    let enough = sent.readableBytes
                    let client = try await tls.connect(to: listener.port) { Collector(text, enough: enough) }
                    client.writeAndFlush(sent, promise: nil)
                    #expect(try await text.futureResult.get() == sent)
                    try await client.close()
                }
            }
            try await group.waitForAll()
        }
        try await listener.channel.close()
    }

    @Test("The handler is released when its connection closes")
    func noCycles() async throws {
        let files = try await TestCertificates.shared
        weak var handler: TLSHandler?
        do {
            let pair = try TLSPair(files.clientTLS(), files.serverTLS())
            try pair.move()
            handler = try pair.server.channel.pipeline.syncOperations.handler(type: TLSHandler.self)
            pair.client.channel.close(promise: nil)
            try pair.move()
            for side in [pair.client, pair.server] { side.channel.embeddedEventLoop.run() }
        }
        #expect(handler == nil)
    }
}
