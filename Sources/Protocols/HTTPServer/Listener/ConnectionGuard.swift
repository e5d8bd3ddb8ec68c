import NIOCore

/// The first handler of a connection. It closes connections to slow clients, and performs a lingering close so that the
/// last response is not lost.
///
/// Later handlers set the current phase. Each phase has one deadline, which trickling bytes does not extend. Confined
/// to the connection's event loop.
final class ConnectionGuard: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    /// The state of the connection, which determines its timeout.
    enum Phase {
        /// Waiting for the TLS handshake to start or finish.
        case handshake
        /// The protocol has not been detected yet.
        case undecided
        /// Between two requests.
        case idle
        /// Reading a request head.
        case head
        /// Reading a request body.
        case body
        /// Waiting for the server's own handler. There is no timeout.
        case handling
        /// Waiting for the client to read the next part of the response.
        case sending
        /// The last response has been written. Further input is discarded, up to a limit.
        case lingering
    }

    /// A timer that fires later than this indicates a stalled server rather than a slow client.
    private static let maxTimerDelay = TimeAmount.milliseconds(50)

    private let limits: HTTPLimits
    /// The two timeouts that every request uses, converted once.
    private let idleTimeout: TimeAmount
    private let headTimeout: TimeAmount
    private let counters: HTTPCounters
    private(set) var phase = Phase.undecided
    private var context: ChannelHandlerContext?
    private var deadline: NIODeadline?
    /// The pending timer, which may be earlier than `deadline`.
    private var timer: (at: NIODeadline, task: Scheduled<Void>)?
    /// How much more input is discarded during a lingering close before the connection is closed outright.
    private var lingerBytesLeft = 4_194_304
    /// Whether the last response has been completely written to the socket.
    private var isFlushed = false
    /// Called on shutdown before later handlers are notified, to cancel a response that would never end on its own.
    var onQuiesce: (() -> Void)?
    /// Called when the body times out. Returns true if it sends an error response and closes the connection itself.
    var onBodyTimeout: (() -> Bool)?
    /// Whether batched responses are still being written. The quiesce event is held back until they are, because later
    /// handlers consider them done and would close the connection as idle.
    var isSendingBatch = false {
        didSet {
            guard !isSendingBatch, isQuiescing else { return }
            isQuiescing = false
            context?.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        }
    }
    private var isQuiescing = false
    /// Nil without a memory limit.
    var charge: ConnectionCharge?
    private let tls: TLSHooks?
    private var isHandshaking = false
    /// Whether the client has sent any handshake bytes.
    private var hasReceivedBytes = false
    /// The client's address, saved because it is unavailable after the connection closes.
    private var peer: String?

    init(limits: HTTPLimits, counters: HTTPCounters, tls: TLSHooks? = nil) {
        self.limits = limits
        idleTimeout = TimeAmount(limits.idleTimeout)
        headTimeout = TimeAmount(limits.headTimeout)
        self.counters = counters
        self.tls = tls
    }

    /// Reserves a TLS handshake slot. Returns false and counts the rejection if none is free.
    func beginHandshake() -> Bool {
        isHandshaking = counters.beginHandshake(limit: limits.handshakes)
        peer = context?.remoteAddress?.ipAddress
        if isHandshaking { enter(.handshake) }
        return isHandshaking
    }

    /// Releases the handshake slot, if this connection holds one.
    func endHandshake() {
        guard isHandshaking else { return }
        isHandshaking = false
        counters.endHandshake()
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) {
        endHandshake()
        charge?.releaseAll()
        charge = nil
        timer?.task.cancel()
        timer = nil
        deadline = nil
        onQuiesce = nil
        onBodyTimeout = nil
        self.context = nil
    }

    /// Enters a phase and replaces the current deadline with the phase's.
    func enter(_ phase: Phase) {
        self.phase = phase
        guard let context, let timeout = timeout(for: phase) else {
            deadline = nil
            return
        }
        let deadline = context.eventLoop.now + timeout
        self.deadline = deadline
        // Keep an earlier timer, which reschedules itself when it fires. Most phases end long before their deadline.
        if timer.map({ $0.at > deadline }) ?? true { scheduleTimer(deadline, on: context.eventLoop) }
    }

    private func timeout(for phase: Phase) -> TimeAmount? {
        switch phase {
        case .handshake: TimeAmount(limits.handshakeTimeout)
        case .undecided: TimeAmount(limits.undecidedTimeout)
        case .idle: idleTimeout
        case .head: headTimeout
        case .body: TimeAmount(limits.bodyTimeout)
        case .handling: nil
        case .sending: TimeAmount(limits.writeTimeout)
        case .lingering: TimeAmount(limits.lingerTimeout)
        }
    }

    private func scheduleTimer(_ deadline: NIODeadline, on eventLoop: any EventLoop) {
        timer?.task.cancel()
        timer = (deadline, eventLoop.assumeIsolated().scheduleTask(deadline: deadline) { self.timerFired() })
    }

    private func timerFired() {
        timer = nil
        guard let deadline, let context else { return }
        let now = context.eventLoop.now
        guard now >= deadline else { return scheduleTimer(deadline, on: context.eventLoop) }
        // If the event loop stalled, timely input may still be unread, so extend the deadline by the length of the
        // stall.
        let lateness = now - deadline
        guard lateness < Self.maxTimerDelay else {
            self.deadline = now + lateness
            return scheduleTimer(now + lateness, on: context.eventLoop)
        }
        switch phase {
        case .handshake: counters.count(.handshakeTimeout)
        case .undecided: counters.count(.undecidedTimeout)
        case .idle: counters.count(.idleTimeout)
        case .head: counters.count(.headTimeout)
        case .sending: counters.count(.writeTimeout)
        case .body:
            counters.count(.bodyTimeout)
            if onBodyTimeout?() ?? false { return }
        case .handling, .lingering: break
        }
        context.close(promise: nil)
    }

    /// Starts a lingering close. Call it after flushing the last response.
    ///
    /// Closing with unread input would make the kernel reset the connection, and the client could lose the response.
    func linger() {
        guard let context, phase != .lingering else { return }
        enter(.lingering)
        // If the client has half-closed, closing our output closes the whole channel and drops unsent data. So wait for
        // an empty write, which completes after all earlier ones.
        context.writeAndFlush(NIOAny(ByteBuffer())).assumeIsolated().whenComplete { _ in
            self.isFlushed = true
            context.close(mode: .output, promise: nil)
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        charge?.didRead(unwrapInboundIn(data).readableBytes, on: context.channel)
        switch phase {
        case .lingering:
            lingerBytesLeft -= unwrapInboundIn(data).readableBytes
            if lingerBytesLeft < 0 { context.close(promise: nil) }
        case .idle:
            enter(.head)
            context.fireChannelRead(data)
        case .handshake, .undecided, .head, .body, .handling, .sending:
            hasReceivedBytes = true
            context.fireChannelRead(data)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // A port probe that connects and resets without sending anything is not a failed handshake.
        if isHandshaking, hasReceivedBytes {
            // One failure can produce several errors; count only the first.
            endHandshake()
            counters.count(.handshakeFailed)
            tls?.whenFailed(peer, error)
        }
        context.fireErrorCaught(error)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if isHandshaking, let tls, tls.isHandshakeComplete(event) {
            endHandshake()
            counters.count(.tls)
            enter(.undecided)
        }
        if event is ChannelShouldQuiesceEvent {
            onQuiesce?()
            isQuiescing = isSendingBatch
            if isQuiescing { return }
        }
        if phase == .lingering, event as? ChannelEvent == .inputClosed {
            if isFlushed { context.close(promise: nil) }
        } else {
            context.fireUserInboundEventTriggered(event)
        }
    }
}
