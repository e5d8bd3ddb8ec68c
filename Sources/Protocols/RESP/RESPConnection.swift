import Basics
import Glibc
import NIOCore
import NIOPosix

/// A single connection to a Redis server. Commands from all callers are pipelined, and replies arrive in the same
/// order.
package final class RESPConnection: Sendable {
    package let server: RESPConfiguration.Server
    private let channel: any Channel
    private let handler: NIOLoopBound<RESPChannel>

    private init(_ server: RESPConfiguration.Server, _ channel: any Channel, _ handler: NIOLoopBound<RESPChannel>) {
        self.server = server
        self.channel = channel
        self.handler = handler
    }

    // MARK: Connecting

    /// Connects and authenticates.
    ///
    /// - Parameters:
    ///   - isSentinel: Whether the server is a Sentinel, which skips authentication and database selection.
    ///   - nextSerial: Returns an increasing sequence number.
    static func open(
        _ server: RESPConfiguration.Server, _ configuration: RESPConfiguration, isSentinel: Bool = false,
        nextSerial: @escaping @Sendable () -> UInt64
    ) async throws(RESPError) -> RESPConnection {
        // The kernel retransmits a command even after a close, so it could undo a later one. It has to give up first.
        let deliveryTimeout: Duration = configuration.responseTimeout * 0.8
        let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connectTimeout(TimeAmount(configuration.connectTimeout))
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(
                .tcpOption(NIOBSDSocket.Option(rawValue: TCP_USER_TIMEOUT)),
                value: SocketOptionValue(clamping: deliveryTimeout.wholeMilliseconds))
        let connection: RESPConnection
        do {
            connection = try await bootstrap.connect(host: server.host, port: server.port) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try configuration.secure?(channel, server.host)
                    let handler = RESPChannel(configuration, nextSerial: nextSerial)
                    try channel.pipeline.syncOperations.addHandler(handler)
                    return RESPConnection(server, channel, NIOLoopBound(handler, eventLoop: channel.eventLoop))
                }
            }
        } catch {
            throw .unavailable("\(server): \(reason(of: error))")
        }
        do throws(RESPError) {
            if isSentinel { return connection }
            try await connection.handshake(configuration)
        } catch {
            await connection.close()
            throw .unavailable("\(server): \(error)")
        }
        return connection
    }

    /// Negotiates the protocol version, authenticates and selects the database.
    private func handshake(_ configuration: RESPConfiguration) async throws(RESPError) {
        let credentials = configuration.credentials
        let login = credentials.map {
            [Array("AUTH".utf8), Array(($0.user ?? "default").utf8), Array($0.password.utf8)]
        }
        switch try await send([RESPCommand("HELLO 3", login ?? [])]).values.first {
        case .refusal(let errorReply)? where errorReply.code == "NOAUTH":
            throw .unavailable("the server requires a password")
        case .refusal(let errorReply)? where errorReply.code == "WRONGPASS": throw .refused(errorReply)
        // Fall back to RESP2 before Redis 6, or if HELLO is not permitted.
        case .refusal?: if let credentials { try await authenticate(credentials) }
        case let greeting?:
            if let problem = Self.roleProblem(in: greeting) { throw .unavailable(problem) }
            if greeting.member("mode")?.string == "cluster" {
                throw .unavailable("the server is part of a Redis Cluster, which is not supported")
            }
        case nil: break
        }
        if configuration.database != 0 { _ = try await call(RESPCommand("SELECT \(configuration.database)")) }
    }

    /// Why the server that sent this reply to `HELLO` does not accept writes; nil if it does, or does not say.
    private static func roleProblem(in greeting: RESPValue) -> String? {
        guard let role = greeting.member("role")?.string, role != "master" else { return nil }
        return "the server is a \(role), but only a master accepts writes"
    }

    /// Asks for the server's role, and closes the connection if it is a replica or does not respond. `HELLO` is used
    /// because, unlike `ROLE` and `PING`, it needs no further permission.
    func closeUnlessMaster() async {
        // A missing reply closes the connection by itself. An error reply shows that the server is alive.
        guard let greeting = try? await call(RESPCommand("HELLO 3")) else { return }
        if let problem = Self.roleProblem(in: greeting) { abort(problem) }
    }

    func authenticate(_ credentials: RESPConfiguration.Credentials) async throws(RESPError) {
        let user = credentials.user.map { [Array($0.utf8)] } ?? []
        _ = try await call(RESPCommand("AUTH", user + [Array(credentials.password.utf8)]))
    }

    // MARK: Commands

    /// Sends commands contiguously. Error replies are returned as values, not thrown.
    package func send(_ commands: [RESPCommand]) async throws(RESPError) -> RESPReplies {
        try await exchange(commands, nil)
    }

    private func exchange(
        _ commands: [RESPCommand], _ listener: (@Sendable (RESPValue) -> Void)?
    ) async throws(RESPError) -> RESPReplies {
        let result: RESPChannel.ExchangeResult = await withCheckedContinuation { continuation in
            channel.eventLoop.execute { [handler] in
                handler.value.send(commands, listener: listener) { continuation.resume(returning: $0) }
            }
        }
        return try result.get()
    }

    /// Sends one command. Throws an error reply.
    package func call(_ command: RESPCommand) async throws(RESPError) -> RESPValue {
        let replies = try await send([command])
        guard let reply = replies.values.first else { throw .lost("no response") }
        if case .refusal(let errorReply) = reply { throw .refused(errorReply) }
        return reply
    }

    /// Sends a command such as `SUBSCRIBE` and waits for its first reply. The listener then receives every value on the
    /// connection's event loop, and no other command may be sent.
    package func listen(
        _ command: RESPCommand, _ listener: @escaping @Sendable (RESPValue) -> Void
    ) async throws(RESPError) {
        _ = try await exchange([command], listener)
    }

    // MARK: Closing

    package var isOpen: Bool { channel.isActive }

    /// Throws the reason if the connection has been closed. Sends nothing.
    package func checkOpen() async throws(RESPError) { if !isOpen { _ = try await send([]) } }

    /// Closes the connection. Pending commands fail with `lost` and the reason.
    package func close(_ reason: String = "the connection was closed") async {
        abort(reason)
        await closed()
    }

    /// Like `close`, but does not wait for the connection to close.
    func abort(_ reason: String) { channel.eventLoop.execute { [handler] in handler.value.fail(reason) } }

    /// Waits until either side has closed the connection.
    package func closed() async {
        await withCheckedContinuation { continuation in
            channel.closeFuture.whenComplete { _ in continuation.resume() }
        }
    }

    /// Returns a readable description of a connection error.
    static func reason(of error: any Error) -> String {
        guard let error = error as? NIOConnectionError else { return "\(error)" }
        if error.dnsAError != nil || error.dnsAAAAError != nil { return "cannot resolve \(error.host)" }
        let reasons = error.connectionErrors.map { failure in
            (failure.error as? IOError).map { $0.errnoCode == ECONNREFUSED ? "connection refused" : "\($0)" }
                ?? "\(failure.error)"
        }
        return reasons.joined(separator: "; ")
    }
}
