import NIOCore
import NIOEmbedded

@testable import TLS

/// Records the data, events and errors that reach the end of a pipeline.
final class Recorder: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    var text = ByteBuffer()
    var agreements: [TLSHandshakeResult] = []
    var faults: [String] = []
    var isInputClosed = false

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var added = unwrapInboundIn(data)
        text.writeBuffer(&added)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if let agreement = event as? TLSHandshakeResult { agreements.append(agreement) }
        if event as? ChannelEvent == .inputClosed { isInputClosed = true }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { faults.append("\(error)") }
}

/// A client and a server on embedded channels, with bytes moved by the test. It is confined to one thread, so a test
/// must not `await` after creating it.
final class TLSPair {
    final class Side {
        let channel = EmbeddedChannel()
        let end = Recorder()
        /// The number of bytes that this side has sent.
        var sent = 0

        /// Writes data and returns a handle to the write's result.
        func write(_ text: ByteBuffer, flushes: Bool = true) -> Outcome {
            let outcome = Outcome()
            channel.write(text).assumeIsolated().whenComplete { outcome.result = $0 }
            if flushes { channel.flush() }
            return outcome
        }
    }

    /// The result of a write, which is nil until its promise completes.
    final class Outcome {
        var result: Result<Void, any Error>?
        var error: (any Error)? { if case .failure(let error) = result { error } else { nil } }
        var isDone: Bool { if case .success = result { true } else { false } }
    }

    let client = Side()
    let server = Side()

    /// Pass nil for a side that does not use TLS.
    init(_ clientTLS: ClientTLS?, host: String = TestCertificates.host, _ serverTLS: ServerTLS?) throws {
        try clientTLS?.secure(client.channel, host: host)
        try serverTLS?.secure(server.channel)
        for side in [client, server] {
            try side.channel.pipeline.syncOperations.addHandler(side.end)
            try side.channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        }
    }

    /// A channel retains itself until it is closed.
    deinit {
        for side in [client, server] {
            side.channel.close(promise: nil)
            side.channel.embeddedEventLoop.run()
        }
    }

    /// Moves bytes until neither side has more.
    ///
    /// - Parameter count: The maximum number of bytes per read.
    func move(pieces count: Int = .max) throws {
        while try move(from: client, to: server, pieces: count) || move(from: server, to: client, pieces: count) {}
    }

    /// Moves one side's output to the other. Returns false if there was none.
    @discardableResult
    func move(from: Side, to: Side, pieces count: Int = .max) throws -> Bool {
        var hasMoved = false
        while var bytes = try from.channel.readOutbound(as: ByteBuffer.self) {
            hasMoved = true
            from.sent += bytes.readableBytes
            while to.channel.isActive, bytes.readableBytes > 0,
                let piece = bytes.readSlice(length: min(count, bytes.readableBytes))
            {
                try to.channel.writeInbound(piece)
            }
        }
        return hasMoved
    }

    /// Advances virtual time on both sides.
    func advance(_ time: TimeAmount) {
        for side in [client, server] { side.channel.embeddedEventLoop.advanceTime(by: time) }
    }
}
