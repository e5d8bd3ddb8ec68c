import DequeModule
import NIOCore

/// The channel handler that pipelines commands and matches replies to them in order. It is confined to its event loop.
final class RESPChannel: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    typealias Answer = Result<RESPAnswers, RESPError>

    /// Commands that were sent together.
    private struct Exchange {
        /// The number of replies expected.
        let count: Int
        let octets: Int
        let serial: UInt64
        var answers: [RESPValue] = []
        let complete: @Sendable (Answer) -> Void
    }

    private let configuration: RESPConfiguration
    private let nextSerial: @Sendable () -> UInt64
    private var reader: RESPReader
    private var received = ByteBuffer()
    private var context: ChannelHandlerContext?
    private var due = Deque<Exchange>()
    private var commandsDue = 0
    private var octetsDue = 0
    private var alarm: Scheduled<Void>?
    private var lastSign = NIODeadline.distantPast
    /// The reason why the connection was closed, or nil while it is open.
    private var end: String?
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
        complete: @escaping @Sendable (Answer) -> Void
    ) {
        guard let context, end == nil else {
            return complete(.failure(.unavailable(end ?? "the connection is closed")))
        }
        var buffer = context.channel.allocator.buffer(capacity: 512)
        for command in commands { command.write(into: &buffer) }
        guard commandsDue + commands.count <= configuration.commandsMax,
            octetsDue + buffer.readableBytes <= configuration.octetsMax
        else { return complete(.failure(.unavailable("too many pending commands (\(commandsDue))"))) }
        let exchange = Exchange(
            count: listener == nil ? commands.count : 1, octets: buffer.readableBytes, serial: nextSerial(),
            complete: complete)
        guard !commands.isEmpty else { return complete(.success(RESPAnswers(values: [], serial: exchange.serial))) }
        if let listener { self.listener = listener }
        if due.isEmpty { lastSign = context.eventLoop.now }
        due.append(exchange)
        commandsDue += exchange.count
        octetsDue += exchange.octets
        context.writeAndFlush(wrapOutboundOut(buffer), promise: nil)
        setAlarm(context)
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
        guard end == nil else { return }
        end = reason
        alarm?.cancel()
        alarm = nil
        for exchange in due { exchange.complete(.failure(.lost(reason))) }
        due = []
        context?.close(promise: nil)
    }

    private func setAlarm(_ context: ChannelHandlerContext) {
        guard alarm == nil, !due.isEmpty else { return }
        alarm = context.eventLoop.assumeIsolated().scheduleTask(
            deadline: lastSign + TimeAmount(configuration.silenceMax)
        ) { [weak self] in
            guard let self else { return }
            self.alarm = nil
            guard !self.due.isEmpty else { return }
            if context.eventLoop.now - self.lastSign >= TimeAmount(self.configuration.silenceMax) {
                return self.fail("no response within \(self.configuration.silenceMax)")
            }
            self.setAlarm(context)
        }
    }

    // MARK: Receiving

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard end == nil else { return }
        lastSign = context.eventLoop.now
        var buffer = unwrapInboundIn(data)
        if received.readableBytes == 0 { received = buffer } else { received.writeBuffer(&buffer) }
        do throws(RESPFault) {
            while end == nil, let value = try reader.next(&received) { take(value) }
        } catch {
            fail("\(error)")
        }
        if received.readableBytes == 0 { received = ByteBuffer() }
    }

    private func take(_ value: RESPValue) {
        listener?(value)
        if listener == nil, case .push = value { return }
        guard var exchange = due.popFirst() else {
            return listener == nil ? fail("the server sent an unexpected response") : ()
        }
        exchange.answers.append(value)
        guard exchange.answers.count == exchange.count else { return due.prepend(exchange) }
        commandsDue -= exchange.count
        octetsDue -= exchange.octets
        exchange.complete(.success(RESPAnswers(values: exchange.answers, serial: exchange.serial)))
        let refusals = exchange.answers.lazy.compactMap { answer -> RESPRefusal? in
            if case .refusal(let refusal) = answer { return refusal }
            return nil
        }
        if let refusal = refusals.first(where: \.isOfUselessServer) { fail(refusal.description) }
    }
}

/// The replies to commands that were sent together.
package struct RESPAnswers: Sendable {
    /// One reply per command.
    package let values: [RESPValue]
    /// A sequence number that increases in the order in which the server executes this client's commands, across all
    /// its connections.
    package let serial: UInt64
}
