import DequeModule
import NIOCore

/// The channel handler that pipelines commands and matches replies to them in order. It is confined to its event loop.
final class RESPChannel: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    typealias ExchangeResult = Result<RESPReplies, RESPError>

    /// Commands that were sent together.
    private struct Exchange {
        /// The number of replies expected.
        let count: Int
        let byteCount: Int
        let serial: UInt64
        var replies: [RESPValue] = []
        let complete: @Sendable (ExchangeResult) -> Void
    }

    private let configuration: RESPConfiguration
    private let nextSerial: @Sendable () -> UInt64
    private var reader: RESPReader
    private var received = ByteBuffer()
    private var context: ChannelHandlerContext?
    private var pending = Deque<Exchange>()
    private var pendingCommands = 0
    private var pendingBytes = 0
    private var timeoutTask: Scheduled<Void>?
    private var lastActivity = NIODeadline.distantPast
    /// The reason why the connection was closed, or nil while it is open.
    private var closeReason: String?
    /// Receives every value after a subscription.
    private var listener: (@Sendable (RESPValue) -> Void)?

    init(_ configuration: RESPConfiguration, nextSerial: @escaping @Sendable () -> UInt64) {
        self.configuration = configuration
        self.nextSerial = nextSerial
        reader = RESPReader(limits: configuration.limits)
    }

    // MARK: Sending

    /// Sends commands contiguously, with no other command between them.
    ///
    /// - Parameter listener: Receives the replies and all later values. The first reply completes the exchange.
    func send(
        _ commands: [RESPCommand], listener: (@Sendable (RESPValue) -> Void)? = nil,
        complete: @escaping @Sendable (ExchangeResult) -> Void
    ) {
        guard let context, closeReason == nil else {
            return complete(.failure(.unavailable(closeReason ?? "the connection is closed")))
        }
        var buffer = context.channel.allocator.buffer(capacity: 512)
        for command in commands { command.write(into: &buffer) }
        guard pendingCommands + commands.count <= configuration.maxPendingCommands,
            pendingBytes + buffer.readableBytes <= configuration.maxPendingBytes
        else { return complete(.failure(.unavailable("too many pending commands (\(pendingCommands))"))) }
        let exchange = Exchange(
            count: listener == nil ? commands.count : 1, byteCount: buffer.readableBytes, serial: nextSerial(),
            complete: complete)
        guard !commands.isEmpty else { return complete(.success(RESPReplies(values: [], serial: exchange.serial))) }
        if let listener { self.listener = listener }
        if pending.isEmpty { lastActivity = context.eventLoop.now }
        pending.append(exchange)
        pendingCommands += exchange.count
        pendingBytes += exchange.byteCount
        context.writeAndFlush(wrapOutboundOut(buffer), promise: nil)
        scheduleTimeout(context)
    }

    // MARK: Lifecycle

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) {
        fail("the connection was closed")
        self.context = nil
    }

    func channelInactive(context: ChannelHandlerContext) {
        fail("the server closed the connection")
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        fail(RESPConnection.reason(of: error))
    }

    /// Closes the connection and fails all pending commands.
    func fail(_ reason: String) {
        guard closeReason == nil else { return }
        closeReason = reason
        timeoutTask?.cancel()
        timeoutTask = nil
        for exchange in pending { exchange.complete(.failure(.lost(reason))) }
        pending = []
        context?.close(promise: nil)
    }

    private func scheduleTimeout(_ context: ChannelHandlerContext) {
        guard timeoutTask == nil, !pending.isEmpty else { return }
        timeoutTask = context.eventLoop.assumeIsolated().scheduleTask(
            deadline: lastActivity + TimeAmount(configuration.responseTimeout)
        ) { [weak self] in
            guard let self else { return }
            self.timeoutTask = nil
            guard !self.pending.isEmpty else { return }
            if context.eventLoop.now - self.lastActivity >= TimeAmount(self.configuration.responseTimeout) {
                return self.fail("no response within \(self.configuration.responseTimeout)")
            }
            self.scheduleTimeout(context)
        }
    }

    // MARK: Receiving

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard closeReason == nil else { return }
        lastActivity = context.eventLoop.now
        var buffer = unwrapInboundIn(data)
        if received.readableBytes == 0 { received = buffer } else { received.writeBuffer(&buffer) }
        do throws(RESPParseError) {
            while closeReason == nil, let value = try reader.next(&received) { handleReply(value) }
        } catch {
            fail("\(error)")
        }
        if received.readableBytes == 0 { received = ByteBuffer() }
    }

    /// Adds a reply to the oldest pending exchange, and completes the exchange once it has all its replies.
    private func handleReply(_ value: RESPValue) {
        listener?(value)
        if listener == nil, case .push = value { return }
        guard var exchange = pending.popFirst() else {
            return listener == nil ? fail("the server sent an unexpected response") : ()
        }
        exchange.replies.append(value)
        guard exchange.replies.count == exchange.count else { return pending.prepend(exchange) }
        pendingCommands -= exchange.count
        pendingBytes -= exchange.byteCount
        exchange.complete(.success(RESPReplies(values: exchange.replies, serial: exchange.serial)))
        let errorReplies = exchange.replies.lazy.compactMap { reply -> RESPErrorReply? in
            if case .refusal(let errorReply) = reply { return errorReply }
            return nil
        }
        if let errorReply = errorReplies.first(where: \.meansServerCannotServe) { fail(errorReply.description) }
    }
}

/// The replies to commands that were sent together.
package struct RESPReplies: Sendable {
    /// One reply per command.
    package let values: [RESPValue]
    /// A sequence number that increases in the order in which the server executes this client's commands, across all
    /// its connections.
    package let serial: UInt64
}
