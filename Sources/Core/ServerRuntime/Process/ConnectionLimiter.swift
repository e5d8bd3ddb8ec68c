import Glibc
package import Logging
package import Metrics
package import NIOCore
import Settings
import Synchronization

/// Shares the process's file descriptors among all TCP listeners. Each connection uses one.
///
/// A listener that runs out pauses accepting, with exponential backoff. Some descriptors are reserved for operators and
/// cluster peers, and other listeners pause when only those are left. A few are never given to connections, because the
/// Swift runtime aborts if it has none left to inspect its threads. The start and end of a shortage are logged once for
/// all listeners.
package final class ConnectionLimiter: ServerPart {
    private struct State {
        /// The reason why each paused listener is paused.
        var paused: [String: String] = [:]
        /// The error that closed each failed listener.
        var failed: [String: String] = [:]
        var pauses = 0
    }

    private let logger: Logger
    private let maxOutgoingSockets: Int
    private let state = Mutex(State())
    private let connections = Atomic<Int>(0)
    private let maxConnections = Atomic<Int>(.max)
    /// The connection limit including the reserve for operators and cluster peers.
    private let maxConnectionsWithReserve = Atomic<Int>(.max)

    /// - Parameter maxOutgoingSockets: The maximum number of outgoing sockets that the server has open at a time.
    package init(maxOutgoingSockets: Int, logger: Logger) {
        self.maxOutgoingSockets = maxOutgoingSockets
        self.logger = logger
    }

    /// Puts a listener under the shared connection limit.
    ///
    /// - Parameters:
    ///   - name: The listener's flag, for logs and status.
    ///   - usesReserve: Whether it may use the descriptors reserved for operators and cluster peers.
    package func manage(for listener: any Channel, _ name: String, usesReserve: Bool = false) async {
        let address = listener.localAddress.map(SocketEndpoint.text(of:)) ?? ""
        do {
            try await listener.eventLoop.submit {
                // Keep unsent responses in our own buffers, where a stalled client can be detected, and not in
                // megabytes of kernel buffer. Accepted connections inherit this option.
                try listener.syncOptions?.setOption(Self.notSentLowWatermark, value: 128 << 10)
                // Accept one connection at a time, so that the limit is checked after each.
                try listener.syncOptions?.setOption(.maxMessagesPerRead, value: 1)
                try listener.pipeline.syncOperations.addHandler(
                    ListenerHandler("\(name) \(address)", self, usesReserve: usesReserve), position: .first)
            }.get()
        } catch {
            logger.warning(
                "listener closed before it was used", metadata: ["listener": "\(name)", "reason": "\(error)"])
        }
    }

    /// Linux's `TCP_NOTSENT_LOWAT` option, whose value is in bytes.
    private static let notSentLowWatermark = ChannelOptions.Types.SocketOption(level: .tcp, name: .init(rawValue: 25))

    /// Computes the connection limits from the descriptors that are still free. Call this once startup has opened
    /// everything else.
    package func finishStartup() {
        guard let limit = ProcessLimits.maxOpenFiles, let open = ProcessLimits.openFiles else { return }
        // Set aside 4 to 64 descriptors that connections never get. Up to 256 of the rest are the reserve.
        let rest = limit - open - maxOutgoingSockets - max(4, min(64, limit / 16))
        maxConnectionsWithReserve.store(max(rest, 1), ordering: .relaxed)
        maxConnections.store(max(rest - min(256, limit / 8), 1), ordering: .relaxed)
    }

    // MARK: Handler callbacks

    fileprivate func didAccept(_ connection: any Channel) {
        connections.add(1, ordering: .relaxed)
        connection.closeFuture.whenComplete { _ in self.connections.subtract(1, ordering: .relaxed) }
    }

    fileprivate func isFull(usesReserve: Bool) -> Bool {
        let limit =
            usesReserve ? maxConnectionsWithReserve.load(ordering: .relaxed) : maxConnections.load(ordering: .relaxed)
        return connections.load(ordering: .relaxed) >= limit
    }

    fileprivate func didPause(_ name: String, _ reason: String) {
        let isFirst = state.withLock { state in
            state.pauses += 1
            defer { state.paused[name] = reason }
            return state.paused.isEmpty
        }
        guard isFirst else { return }
        logger.error(
            "running out of file descriptors; delaying new connections",
            metadata: [
                "listener": "\(name)", "reason": "\(reason)", "limit": "\(ProcessLimits.maxOpenFiles ?? 0)",
                "connections": "\(connections.load(ordering: .relaxed))",
            ])
    }

    fileprivate func didResume(_ name: String) {
        let isLast = state.withLock { state in
            state.paused.removeValue(forKey: name) != nil && state.paused.isEmpty
        }
        if isLast { logger.notice("accepting connections without delay again") }
    }

    fileprivate func didFail(_ name: String, _ reason: String) {
        state.withLock { state in
            state.paused[name] = nil
            state.failed[name] = reason
        }
        logger.error("listener failed", metadata: ["listener": "\(name)", "reason": "\(reason)"])
    }

    // MARK: Status and metrics

    /// The listeners that were closed by an error.
    package var livenessFailures: [String] {
        state.withLock { $0.failed }.sorted { $0.key < $1.key }.map { "\($0.key) stopped listening: \($0.value)" }
    }

    package var degradations: [Degradation] {
        state.withLock { $0.paused }.sorted { $0.key < $1.key }.map { name, reason in
            .init(what: "connections", why: "\(name) is delaying new connections: \(reason)")
        }
    }

    package func metrics() -> [MetricFamily] {
        let (paused, pauses) = state.withLock { ($0.paused.count, $0.pauses) }
        var families: [MetricFamily] = [
            .gauge(
                "regdns_listeners_waiting",
                "Listeners currently delaying new connections because file descriptors are running out.", paused),
            .counter(
                "regdns_listener_pauses_total", "Times a listener paused because file descriptors were running out.",
                pauses),
        ]
        // These are the standard names from the Prometheus client libraries.
        if let open = ProcessLimits.openFiles {
            families.append(.gauge("process_open_fds", "Open file descriptors.", open))
        }
        if let max = ProcessLimits.maxOpenFiles {
            families.append(
                .gauge("process_max_fds", "Maximum number of open file descriptors.", max))
        }
        return families
    }
}

/// The first handler in a listener's pipeline. It counts connections and pauses accepting at the limit.
private final class ListenerHandler: ChannelDuplexHandler {
    typealias InboundIn = any Channel
    typealias InboundOut = any Channel
    typealias OutboundIn = Never
    typealias OutboundOut = Never

    private static let firstPause = TimeAmount.milliseconds(50)
    private static let longestPause = TimeAmount.seconds(1)
    /// A shortage counts as over after this long without another pause.
    private static let recoveryTime = TimeAmount.seconds(5)

    private let name: String
    private let limiter: ConnectionLimiter
    private let usesReserve: Bool
    private var pause = firstPause
    private var isPaused = false
    private var isClosing = false
    private var recoveryTimer: Scheduled<Void>?
    /// The event loops of the accepted connections.
    private var eventLoops: [ObjectIdentifier: any EventLoop] = [:]

    init(_ name: String, _ limiter: ConnectionLimiter, usesReserve: Bool) {
        self.name = name
        self.limiter = limiter
        self.usesReserve = usesReserve
    }

    private var canAccept: Bool { !limiter.isFull(usesReserve: usesReserve) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let connection = unwrapInboundIn(data)
        eventLoops[ObjectIdentifier(connection.eventLoop)] = connection.eventLoop
        limiter.didAccept(connection)
        context.fireChannelRead(data)
        if !canAccept { pauseAccepting(context, Self.limitReachedReason) }
    }

    private static let limitReachedReason = "only reserved file descriptors are left"

    func channelReadComplete(context: ChannelHandlerContext) {
        context.fireChannelReadComplete()
        // Keep accepting regardless of downstream demand. Otherwise a listener served by tasks would stop when they
        // hang, which is when operators need it. The connection limit still applies.
        if !isPaused { context.read() }
    }

    /// Suppresses read requests while paused, because downstream handlers do not know about the pause.
    func read(context: ChannelHandlerContext) { if !isPaused { context.read() } }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard let error = error as? IOError else { return context.fireErrorCaught(error) }
        switch error.errnoCode {
        // The client disconnected before it was accepted.
        case ECONNABORTED: break
        case EMFILE, ENFILE, ENOBUFS, ENOMEM: pauseAccepting(context, "\(error)")
        default:
            // On any other error, the channel closes itself.
            limiter.didFail(name, "\(error)")
            context.fireErrorCaught(error)
        }
    }

    private func pauseAccepting(_ context: ChannelHandlerContext, _ reason: String) {
        recoveryTimer?.cancel()
        guard !isPaused else { return }
        isPaused = true
        limiter.didPause(name, reason)
        setReading(false, context)
        context.eventLoop.assumeIsolated().scheduleTask(in: pause) { self.resume(context) }
        pause = min(pause * 2, Self.longestPause)
    }

    private func resume(_ context: ChannelHandlerContext) {
        guard context.channel.isActive, !isClosing else { return }
        isPaused = false
        guard canAccept else { return pauseAccepting(context, Self.limitReachedReason) }
        setReading(true, context)
        recoveryTimer = context.eventLoop.assumeIsolated().scheduleTask(in: Self.recoveryTime) {
            self.pause = Self.firstPause
            self.limiter.didResume(self.name)
        }
    }

    /// Delays the close until accepted connections have been initialised. A listener closes uninitialised ones along
    /// with itself, which would drop clients of a socket that is meant to outlive a restart.
    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        guard !isClosing else { return context.channel.closeFuture.cascade(to: promise) }
        isClosing = true
        isPaused = true
        recoveryTimer?.cancel()
        setReading(false, context)
        let listenerLoop = context.eventLoop
        let connectionsInitialized = listenerLoop.makePromise(of: Void.self)
        EventLoopFuture.andAllComplete(eventLoops.values.map { $0.submit {} }, on: listenerLoop)
            .whenComplete { _ in connectionsInitialized.succeed() }
        // A hung event loop must not keep the listener open.
        listenerLoop.scheduleTask(in: Self.firstPause) { connectionsInitialized.succeed() }
        connectionsInitialized.futureResult.assumeIsolated().whenComplete { _ in
            context.close(mode: mode, promise: promise)
        }
    }

    /// Registers or deregisters the listener with its selector. While it is registered, a pending connection would wake
    /// the event loop continuously.
    private func setReading(_ isReading: Bool, _ context: ChannelHandlerContext) {
        // This fails only on a closed channel, where it does not matter.
        try? context.channel.syncOptions?.setOption(.autoRead, value: isReading)
    }
}
