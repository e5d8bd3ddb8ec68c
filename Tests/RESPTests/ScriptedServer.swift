import NIOCore
import NIOPosix
import RESP
import Synchronization

/// A loopback server that replies to commands as the test specifies.
final class ScriptedServer: Sendable {
    private let channel: any Channel

    /// - Parameter answer: Returns the reply to a command, or nil to send nothing.
    init(_ answer: @escaping @Sendable (_ command: [String]) -> String?) async throws {
        channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(Handler(answer))
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
    }

    deinit { channel.close(promise: nil) }

    var server: RESPConfiguration.Server { .init(host: "127.0.0.1", port: channel.localAddress?.port ?? 0) }

    private final class Handler: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        typealias OutboundOut = ByteBuffer

        private let answer: @Sendable ([String]) -> String?
        private var reader = RESPReader()
        private var received = ByteBuffer()

        init(_ answer: @escaping @Sendable ([String]) -> String?) { self.answer = answer }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            var buffer = unwrapInboundIn(data)
            received.writeBuffer(&buffer)
            while let command = try? reader.next(&received) {
                guard let text = answer(command.elements?.compactMap(\.string) ?? []) else { continue }
                context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: text)), promise: nil)
            }
        }
    }
}
