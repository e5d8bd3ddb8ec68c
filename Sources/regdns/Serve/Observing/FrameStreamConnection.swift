import DNSServer
import NIOCore
import NIOPosix
import SystemPackage

/// A connection to a reader of Frame Streams: both sides agree on what comes, then the frames follow.
struct FrameStreamConnection: Sendable {
    struct Closed: Error {}

    /// How long the reader may take for anything.
    private static let patience: TimeAmount = .seconds(5)

    private let channel: any Channel
    private let accepted: EventLoopFuture<Void>
    private let finished: EventLoopFuture<Void>

    /// Returns when the reader takes frames.
    static func open(_ place: DnstapPlace) async throws -> FrameStreamConnection {
        let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connectTimeout(patience)
        let connection: FrameStreamConnection
        switch place {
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

    /// Returns when the system has taken all of it.
    func send(_ frames: [UInt8]) async throws {
        try await wait(for: channel.writeAndFlush(ByteBuffer(bytes: frames)))
    }

    /// Tells the reader that nothing more comes, and waits until it has taken all.
    func finish() async throws {
        try await send(DnstapFrames.control(.stop))
        try await wait(for: finished)
    }

    func close() { channel.close(promise: nil) }

    /// A reader that makes us wait for too long is cut off.
    private func wait(for future: EventLoopFuture<Void>) async throws {
        let alarm = channel.eventLoop.scheduleTask(in: Self.patience) { [channel] in channel.close(promise: nil) }
        defer { alarm.cancel() }
        try await future.get()
    }

    /// Goes on after the reader's name.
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

/// Reads what the reader of frames answers. Lives on one event loop.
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
