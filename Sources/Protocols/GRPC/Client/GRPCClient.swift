import Basics
import Glibc
package import NIOCore
import NIOPosix

/// A gRPC client that multiplexes calls over one HTTP/2 connection. It does not reconnect; create a new client instead.
package final class GRPCClient: Sendable {
    private let channel: any Channel
    private let connection: NIOLoopBound<ClientConnection>
    private let configuration: GRPCClientConfiguration
    /// Succeeds when the server's first HTTP/2 frame arrives, or fails if the connection closes first.
    private let handshake: EventLoopFuture<Void>

    private init(
        channel: any Channel, connection: NIOLoopBound<ClientConnection>, handshake: EventLoopFuture<Void>,
        configuration: GRPCClientConfiguration
    ) {
        self.channel = channel
        self.connection = connection
        self.handshake = handshake
        self.configuration = configuration
    }

    /// Connects and waits for the server's first frame, as grpc-go does. An accepted connection is not enough: with TLS
    /// 1.3, a rejected client certificate is reported only after the handshake.
    ///
    /// - Throws: `Unavailable` with the address and the reason, or `Cancelled` if the task is cancelled.
    package static func connect(
        host: String, port: Int, configuration: GRPCClientConfiguration = GRPCClientConfiguration(),
        eventLoopGroup: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) async throws(GRPCStatus) -> GRPCClient {
        var configuration = configuration
        let address = HostPort.text(host, port)
        if configuration.authority == nil { configuration.authority = address }
        let settings = configuration
        let deadline = NIODeadline.now() + TimeAmount(configuration.connectTimeout)
        let bootstrap = ClientBootstrap(group: eventLoopGroup)
            .connectTimeout(TimeAmount(configuration.connectTimeout))
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(
                .tcpOption(NIOBSDSocket.Option(rawValue: TCP_USER_TIMEOUT)),
                value: SocketOptionValue(clamping: configuration.deliveryTimeout?.wholeMilliseconds ?? 0))
        let client: GRPCClient
        do {
            client = try await bootstrap.connect(host: host, port: port) { channel in
                channel.eventLoop.makeCompletedFuture { try GRPCClient(channel, settings) }
            }
            try await client.begin(by: deadline)
        } catch {
            guard !Task.isCancelled else { throw .cancelledLocally }
            throw GRPCStatus(.unavailable, "connection to \(address): \(ClientStatus.reason(of: error))")
        }
        guard !Task.isCancelled else {
            await client.close()
            throw .cancelledLocally
        }
        return client
    }

    /// Waits for the server's first frame, and closes the connection if it does not arrive by `deadline`.
    private func begin(by deadline: NIODeadline) async throws {
        let timer = channel.eventLoop.scheduleTask(deadline: deadline) { [connection, configuration] in
            let protocols = configuration.scheme == "https" ? "TLS and HTTP/2" : "HTTP/2"
            connection.value.fail(
                GRPCStatus(.unavailable, "the \(protocols) handshake timed out after \(configuration.connectTimeout)"))
        }
        defer { timer.cancel() }
        try await withTaskCancellationHandler {
            try await handshake.get()
        } onCancel: {
            channel.close(promise: nil)
        }
    }

    /// Sets up the channel's pipeline. Must be called on the channel's event loop.
    package convenience init(_ channel: any Channel, _ configuration: GRPCClientConfiguration) throws {
        try configuration.configureTransport?(channel)
        let handshake = channel.eventLoop.makePromise(of: Void.self)
        let connection = ClientConnection(configuration, handshake: handshake)
        do {
            try channel.pipeline.syncOperations.addHandler(connection)
        } catch {
            handshake.fail(error)
            throw error
        }
        self.init(
            channel: channel, connection: NIOLoopBound(connection, eventLoop: channel.eventLoop),
            handshake: handshake.futureResult, configuration: configuration)
    }

    /// Whether the connection accepts new calls. False once it is closed or closing, or the server has sent GOAWAY.
    package func isUsable() async -> Bool {
        (try? await channel.eventLoop.submit { [connection] in connection.value.isUsable }.get()) ?? false
    }

    /// Makes a unary call.
    ///
    /// - Parameters:
    ///   - path: `/package.Service/Method`.
    ///   - metadata: Request metadata, with lowercase names.
    ///   - timeout: The timeout for the whole call, also sent as `grpc-timeout`.
    /// - Throws: The call's status, `Unavailable` if the connection is closed, or `Cancelled` if the task is cancelled.
    package func unary(
        _ path: String, _ message: ByteBuffer, metadata: [(String, String)] = [], timeout: Duration? = nil
    ) async throws(GRPCStatus) -> ByteBuffer {
        let stream = open(path, metadata, timeout: timeout)
        stream.start(first: message, isLast: true)
        guard let response = try await stream.next() else {
            throw GRPCStatus(.internalError, "\(path): the server ended the call without a response")
        }
        // Read to the end, because the status follows the message.
        if try await stream.next() != nil {
            stream.cancel()
            throw GRPCStatus(.internalError, "\(path): the server sent more than one response")
        }
        return response
    }

    /// Opens a bidirectional streaming call. The caller must read it to the end or call `cancel`.
    package func stream(
        _ path: String, metadata: [(String, String)] = [], timeout: Duration? = nil
    ) -> GRPCClientStream {
        let stream = open(path, metadata, timeout: timeout)
        stream.start(first: nil, isLast: false)
        return stream
    }

    private func open(_ path: String, _ metadata: [(String, String)], timeout: Duration?) -> GRPCClientStream {
        GRPCClientStream(
            connection: connection, eventLoop: channel.eventLoop,
            head: ClientCallHead(path: path, metadata: metadata, timeout: timeout, configuration: configuration),
            configuration: configuration)
    }

    /// Closes the connection. Calls in flight fail with `Unavailable`.
    package func close() async {
        channel.close(promise: nil)
        await closed()
    }

    /// Waits until either side has closed the connection.
    package func closed() async {
        await withCheckedContinuation { continuation in
            channel.closeFuture.whenComplete { _ in continuation.resume() }
        }
    }
}

extension GRPCStatus {
    static let cancelledLocally = GRPCStatus(.cancelled, "context canceled")
    static let deadlinePassed = GRPCStatus(.deadlineExceeded, "context deadline exceeded")
}
