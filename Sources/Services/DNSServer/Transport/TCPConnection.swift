import Basics
import NIOCore
import RegistryStore
import ServiceLifecycle
import Synchronization

/// Handles one TCP or TLS client: splits the stream into messages and answers each read with one write. Confined to its
/// event loop.
///
/// A client receives all its responses before the connection closes, even if it half-closes or reads slowly. The
/// connection is dropped only if no query is answered and no byte is sent for `TCPLimits.idle`.
final class TCPConnection: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// The state of the inbound stream.
    private enum Input {
        case open
        /// The client has closed its sending side.
        case closed
        /// An invalid frame made the stream unreadable. Further input is read and discarded, because unread data would
        /// cause a reset that loses earlier responses.
        case broken
    }

    /// How long a handler may continue to send after shutdown has begun. A slow zone transfer would otherwise delay it.
    private static let shutdownGracePeriod: TimeAmount = .seconds(2)

    /// The unprocessed input that a connection may hold without `TCPLimits.input`.
    private static let freeInputBytes = 4096

    private let engine: EngineBox
    private let deferred: DeferredAnswers
    private let totals: EngineTotals
    private let clock: RegistryClock
    private let limits: TCPLimits
    private let counters: TCPCounters
    private let endpoints: MessageEndpoints
    /// Unprocessed input: a partial message, or queries held back until the client reads its responses.
    private var pending = ByteBuffer()
    private var pendingReservation: MemoryBudget.Reservation?
    private var deferredCount = 0
    /// How many of the deferred queries have a handler that is waiting for the client to read.
    private var blockedStreams = 0
    private var input = Input.open
    private var isReading = true
    private var isEnding = false
    /// Whether the client has connected but not yet sent a query.
    private var isSilent = false
    private var idleTimer: Scheduled<Void>?
    /// The last time a query was answered or the client was seen to read.
    private var lastProgress = NIODeadline.uptimeNanoseconds(0)
    /// The number of unsent bytes at the last idle check.
    private var unsent = 0

    init(
        engine: EngineBox, deferred: DeferredAnswers, totals: EngineTotals, clock: RegistryClock,
        limits: TCPLimits, counters: TCPCounters, endpoints: MessageEndpoints
    ) {
        self.engine = engine
        self.deferred = deferred
        self.totals = totals
        self.clock = clock
        self.limits = limits
        self.counters = counters
        self.endpoints = endpoints
    }

    func channelActive(context: ChannelHandlerContext) {
        lastProgress = context.eventLoop.now
        isSilent = true
        counters.silent.add(1, ordering: .relaxed)
        scheduleIdleTimer(context)
        context.fireChannelActive()
    }

    func channelInactive(context: ChannelHandlerContext) {
        idleTimer?.cancel()
        clearSilent()
        context.fireChannelInactive()
    }

    /// Stops counting the connection as silent, after its first query or when it closes.
    private func clearSilent() {
        if isSilent { counters.silent.subtract(1, ordering: .relaxed) }
        isSilent = false
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard input == .open else { return }
        var buffer = unwrapInboundIn(data)
        if pending.readableBytes == 0 { pending = buffer } else { pending.writeBuffer(&buffer) }
        process(context)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable { process(context) }
        context.fireChannelWritabilityChanged()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if let event = event as? ChannelEvent, event == .inputClosed {
            if input == .open { input = .closed }
            closeWhenDone(context)
        } else {
            context.fireUserInboundEventTriggered(event)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    /// Answers the buffered complete messages, subject to backpressure.
    private func process(_ context: ChannelHandlerContext) {
        if pending.readableBytes > 0, context.channel.isWritable, deferredCount < limits.deferred {
            let done = answerPending(context)
            engine.flush(to: totals)
            if done.byteCount > 0 {
                var answers = context.channel.allocator.buffer(capacity: done.byteCount)
                engine.copyResponses(done, to: &answers)
                context.writeAndFlush(wrapOutboundOut(answers), promise: nil)
                engine.recordLatency(done)
            }
            if done.queryCount > 0 {
                counters.countQueries(done.queryCount, over: endpoints)
                lastProgress = context.eventLoop.now
                clearSilent()
            }
        }
        guard reservePending() else {
            counters.refused.add(1, ordering: .relaxed)
            (input, pending) = (.broken, ByteBuffer())
            return context.close(promise: nil)
        }
        updateAutoRead(context)
        closeWhenDone(context)
    }

    /// Charges the unprocessed input to the budget. Returns false if it does not fit.
    private func reservePending() -> Bool {
        pendingReservation = nil
        guard let budget = limits.input, pending.readableBytes > Self.freeInputBytes else { return true }
        pendingReservation = budget.reservation(of: pending.storageCapacity)
        return pendingReservation != nil
    }

    /// Passes the pending input to the engine and retains what it does not consume.
    private func answerPending(_ context: ChannelHandlerContext) -> StreamAnswers {
        var stream = ByteBuffer()
        swap(&stream, &pending)
        let done = engine.answer(stream: &stream, endpoints: endpoints, clock: clock) { wait($0, for: $1, context) }
        if done.isBroken {
            input = .broken
        } else if done.consumed == 0 {
            pending = stream
        } else if done.consumed < stream.readableBytes {
            stream.moveReaderIndex(forwardBy: done.consumed)
            pending.writeBuffer(&stream)
        }
        return done
    }

    /// Defers a query. Returns false if the connection has reached its limit of deferred queries.
    private func wait(
        _ query: [UInt8], for deferral: AnswerEngine.Deferral, _ context: ChannelHandlerContext
    ) -> Bool {
        deferredCount += 1
        let loop = context.eventLoop
        let connection = NIOLoopBound(self, eventLoop: loop)
        let boundContext = NIOLoopBound(context, eventLoop: loop)
        let deliver: @Sendable ([UInt8]) -> Void = { bytes in
            loop.execute { connection.value.deliver(bytes, boundContext.value) }
        }
        var query = DeferredQuery(
            bytes: query, deferral: deferral, transport: endpoints.streamTransport, path: .tcp(endpoints, deliver))
        if case .handler = deferral {
            query.streamWriter = { [channel = context.channel] bytes in
                try await withGracefulShutdownHandler {
                    try await loop.flatSubmit { connection.value.writeStreamed(bytes, boundContext.value) }.get()
                } onGracefulShutdown: {
                    loop.scheduleTask(in: Self.shutdownGracePeriod) { channel.close(promise: nil) }
                }
            }
        }
        deferred.submit(query)
        return deferredCount < limits.deferred
    }

    /// Sends a deferred response. `bytes` is empty if there is none.
    private func deliver(_ bytes: [UInt8], _ context: ChannelHandlerContext) {
        deferredCount -= 1
        guard context.channel.isActive else { return }
        lastProgress = context.eventLoop.now
        if !bytes.isEmpty && bytes.count <= WireFormat.maxTCPSize {
            context.writeAndFlush(frame(bytes, context), promise: nil)
        }
        process(context)
    }

    /// Sends one of a handler's messages. The future completes when the kernel has accepted it.
    private func writeStreamed(_ bytes: [UInt8], _ context: ChannelHandlerContext) -> EventLoopFuture<Void> {
        guard context.channel.isActive else {
            return context.eventLoop.makeFailedFuture(ChannelError.ioOnClosedChannel)
        }
        lastProgress = context.eventLoop.now
        blockedStreams += 1
        let written = context.writeAndFlush(frame(bytes, context))
        written.assumeIsolated().whenComplete { _ in self.blockedStreams -= 1 }
        return written
    }

    /// Returns a message with its length prefix (RFC 1035 §4.2.2).
    private func frame(_ bytes: [UInt8], _ context: ChannelHandlerContext) -> NIOAny {
        var buffer = context.channel.allocator.buffer(capacity: bytes.count + 2)
        buffer.writeInteger(UInt16(bytes.count))
        buffer.writeBytes(bytes)
        return wrapOutboundOut(buffer)
    }

    /// Stops reading while responses or deferred queries pile up, so that a client that never reads uses little memory.
    private func updateAutoRead(_ context: ChannelHandlerContext) {
        let wanted = context.channel.isWritable && deferredCount < limits.deferred
        guard wanted != isReading else { return }
        isReading = wanted
        let channel = context.channel
        channel.setOption(.autoRead, value: wanted).whenFailure { _ in channel.close(promise: nil) }
    }
}

// MARK: Closing

extension TCPConnection {
    /// Closes the connection once the input has ended and all queries are answered.
    private func closeWhenDone(_ context: ChannelHandlerContext) {
        guard input != .open, !isEnding, deferredCount == 0, !hasCompleteMessage else { return }
        isEnding = true
        // Closing a half-closed channel discards unsent data. An empty write completes once everything before it has
        // been sent.
        context.writeAndFlush(wrapOutboundOut(ByteBuffer())).assumeIsolated().whenSuccess {
            context.close(mode: self.input == .broken ? .output : .all, promise: nil)
        }
    }

    /// Whether a complete message is still buffered because of backpressure. A partial one is ignored.
    private var hasCompleteMessage: Bool {
        guard let length = pending.getInteger(at: pending.readerIndex, as: UInt16.self) else { return false }
        return pending.readableBytes >= 2 + Int(length)
    }

    private func scheduleIdleTimer(_ context: ChannelHandlerContext) {
        idleTimer = context.eventLoop.assumeIsolated().scheduleTask(deadline: lastProgress + limits.idle) {
            self.idleTimerFired(context)
        }
    }

    /// Checks for idleness. To avoid rescheduling on every query, the timer compares against `lastProgress` when it
    /// fires.
    private func idleTimerFired(_ context: ChannelHandlerContext) {
        let now = context.eventLoop.now
        let waiting = (try? context.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
        // Time spent waiting for deferred queries does not count as idle, unless they are waiting for the client.
        if deferredCount > blockedStreams || waiting > 0 && waiting != unsent { lastProgress = now }
        unsent = waiting
        guard now >= lastProgress + limits.idle else { return scheduleIdleTimer(context) }
        if waiting > 0 {
            counters.unread.add(1, ordering: .relaxed)
        } else {
            counters.timedOut.add(1, ordering: .relaxed)
        }
        context.close(promise: nil)
    }
}
