import DNSServer
import NIOCore
import NIOPosix
import SystemPackage

/// A bidirectional Frame Streams connection to a collector. A handshake agrees on the content type before data frames
/// are sent.
struct FrameStreamConnection: Sendable {
    struct Closed: Error {}

    /// The timeout for connecting, and for each write or reply.
    private static let timeout: TimeAmount = .seconds(5)

    private let channel: any Channel
    /// Completed by the collector's ACCEPT and FINISH frames, respectively.
    private let accepted: EventLoopFuture<Void>
    private let finished: EventLoopFuture<Void>

    /// Connects and returns once the handshake is complete.
    static func open(_ destination: DnstapDestination) async throws -> FrameStreamConnection {
        let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connectTimeout(timeout)
        let connection: FrameStreamConnection
        switch destination {
        case .socket(let path):
            connection = try await bootstrap.connect(unixDomainSocketPath: path, channelInitializer: prepare)
        case .network(let host, let port):
            connection = try await bootstrap.connect(host: host, port: port, channelInitializer: prepare)
        case .off, .file: throw Closed()
        }
        do {
            try await connection.send(DnstapFrames.control(.ready))
            try await connection.wait(for: connection.accepted)
            try await connection.send(DnstapFrames.control(.start))
        } catch {
            connection.close()
            throw error
        }
        return connection
    }

    private static func prepare(_ channel: any Channel) -> EventLoopFuture<FrameStreamConnection> {
        channel.eventLoop.makeCompletedFuture {
            let reader = ReplyReader(channel.eventLoop)
            try channel.pipeline.syncOperations.addHandler(reader)
            return FrameStreamConnection(
                channel: channel, accepted: reader.accepted.futureResult, finished: reader.finished.futureResult)
        }
    }

    var isOpen: Bool { channel.isActive }

    /// Returns once all bytes have been written to the socket.
    func send(_ frames: [UInt8]) async throws {
        try await wait(for: channel.writeAndFlush(ByteBuffer(bytes: frames)))
    }

    /// Sends the STOP frame and waits for the collector's FINISH.
    func finish() async throws {
        try await send(DnstapFrames.control(.stop))
        try await wait(for: finished)
    }

    func close() { channel.close(promise: nil) }

    /// Awaits `future`, and closes the connection if that takes too long.
    private func wait(for future: EventLoopFuture<Void>) async throws {
        let timer = channel.eventLoop.scheduleTask(in: Self.timeout) { [channel] in channel.close(promise: nil) }
        defer { timer.cancel() }
        try await future.get()
    }

    /// Describes `error` as a phrase that follows the collector's address.
    static func reason(of error: any Error) -> String {
        switch error {
        case let error as NIOConnectionError:
            error.connectionErrors.first.map { reason(of: $0.error) } ?? "does not resolve to an address"
        case let error as IOError: "cannot be reached: \(Errno(rawValue: error.errnoCode))"
        case is FrameStreamReplies.Malformed: "does not support dnstap over Frame Streams"
        case ChannelError.connectTimeout: "did not accept the connection before the timeout"
        case is ChannelError, is Closed: "closed the connection or stopped responding"
        default: "cannot be reached: \(error)"
        }
    }
}

/// Parses the collector's control frames. Confined to the channel's event loop.
private final class ReplyReader: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    let accepted: EventLoopPromise<Void>
    let finished: EventLoopPromise<Void>
    private var replies = FrameStreamReplies()

    init(_ loop: any EventLoop) {
        accepted = loop.makePromise()
        finished = loop.makePromise()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        do {
            for control in try replies.take(unwrapInboundIn(data).readableBytesView) {
                switch control {
                case .accept: accepted.succeed()
                case .finish: finished.succeed()
                case .ready, .start, .stop: throw FrameStreamReplies.Malformed()
                }
            }
        } catch {
            accepted.fail(error)
            context.close(promise: nil)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        accepted.fail(error)
        context.close(promise: nil)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        accepted.fail(FrameStreamConnection.Closed())
        finished.fail(FrameStreamConnection.Closed())
    }
}
