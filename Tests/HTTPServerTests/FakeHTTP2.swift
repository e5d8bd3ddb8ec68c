import NIOCore
import Synchronization

/// A fake HTTP/2 handler that records its input and closes the connection after `life`.
final class FakeHTTP2: Sendable {
    static let life = TimeAmount.seconds(300)
    private let bytes = Mutex<[UInt8]>([])

    var received: [UInt8] { bytes.withLock { $0 } }

    private final class FrameRecorder: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        let owner: FakeHTTP2

        init(_ owner: FakeHTTP2) { self.owner = owner }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            owner.bytes.withLock { $0 += Array(unwrapInboundIn(data).readableBytesView) }
        }
    }

    func begin(_ channel: any Channel, closeGracefully: @escaping (any Channel) -> Void) throws {
        try channel.pipeline.syncOperations.addHandler(FrameRecorder(self))
        channel.eventLoop.assumeIsolated().scheduleTask(in: Self.life) { closeGracefully(channel) }
    }
}
