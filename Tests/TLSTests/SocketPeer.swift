import NIOCore
import NIOPosix

@testable import TLS

/// A server on an ephemeral port, with TLS in front of one handler.
struct TestListener {
    let channel: any Channel
    var port: Int { channel.localAddress?.port ?? 0 }

    init(
        _ tls: ServerTLS, halfCloses: Bool = false, _ handler: @escaping @Sendable () -> any ChannelHandler
    ) async throws {
        channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelOption(.allowRemoteHalfClosure, value: halfCloses)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try tls.secure(channel)
                    try channel.pipeline.syncOperations.addHandler(handler())
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
    }
}

extension ClientTLS {
    /// Connects to a local port, with TLS in front of one handler.
    func connect(
        to port: Int, host: String = TestCertificates.host, halfCloses: Bool = false,
        _ handler: @escaping @Sendable () -> any ChannelHandler
    ) async throws -> any Channel {
        try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelOption(.allowRemoteHalfClosure, value: halfCloses)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try self.secure(channel, host: host)
                    try channel.pipeline.syncOperations.addHandler(handler())
                }
            }
            .connect(host: "127.0.0.1", port: port).get()
    }
}

/// Echoes its input, and half-closes when the peer does.
final class Echo: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { context.write(data, promise: nil) }

    func channelReadComplete(context: ChannelHandlerContext) { context.flush() }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event as? ChannelEvent == .inputClosed { context.close(mode: .output, promise: nil) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}

/// Completes a promise with all received data when the peer closes, or with the first error.
final class Collector: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let promise: EventLoopPromise<ByteBuffer>
    private let enough: Int
    private var text = ByteBuffer()

    /// - Parameter enough: The number of bytes after which the promise succeeds early.
    init(_ promise: EventLoopPromise<ByteBuffer>, enough: Int = .max) {
        self.promise = promise
        self.enough = enough
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var added = unwrapInboundIn(data)
        text.writeBuffer(&added)
        if text.readableBytes >= enough { promise.succeed(text) }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event as? ChannelEvent == .inputClosed { promise.succeed(text) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { promise.fail(error) }

    func channelInactive(context: ChannelHandlerContext) { promise.succeed(text) }
}
