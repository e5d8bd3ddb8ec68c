import Glibc
import HTTPAdmin
import HTTPServer
import Logging
import NIOCore
import Synchronization

/// What the TCP listeners of the process share: its descriptors, of which each connection takes one.
///
/// A listener that cannot have one waits before it tries again, longer each time. Some descriptors are kept for
/// operators and for other nodes: the other listeners wait while only these are left. A few are for nobody who
/// connects, since Swift's runtime ends a process that has none left for it to look at its threads. The log is told
/// once for all listeners when it begins and when it is over.
final class Listeners: ServerPart {
    private struct State {
        /// Why connections have to wait, by listener.
        var waiting: [String: String] = [:]
        /// Why listeners are no more, by listener.
        var lost: [String: String] = [:]
        var pauses = 0
    }

    private let logger: Logger
    private let socketsMax: Int
    private let state = Mutex(State())
    private let connections = Atomic<Int>(0)
    private let connectionsMax = Atomic<Int>(.max)
    /// With those that only operators and other nodes may take.
    private let allConnectionsMax = Atomic<Int>(.max)

    /// - Parameter socketsMax: sockets that the server may open itself at once.
    init(socketsMax: Int, logger: Logger) {
        self.socketsMax = socketsMax
        self.logger = logger
    }

    /// Takes a listener into its care.
    ///
    /// - Parameters:
    ///   - name: the flag it belongs to, for operators.
    ///   - mayTakeLast: whether it is for operators or other nodes.
    func care(for listener: any Channel, _ name: String, mayTakeLast: Bool = false) async {
        let address = listener.localAddress.map(SocketEndpoint.text(of:)) ?? ""
        do {
            try await listener.eventLoop.submit {
                // Answers that the client has yet to make room for stay with us, where it shows whether it takes them,
                // and not in a buffer of some megabytes of the kernel's. Connections have this of their listener.
                try listener.syncOptions?.setOption(Self.unsentMax, value: 128 << 10)
                // The bound is looked at after each.
                try listener.syncOptions?.setOption(.maxMessagesPerRead, value: 1)
                try listener.pipeline.syncOperations.addHandler(
                    ListenerHandler("\(name) \(address)", self, mayTakeLast: mayTakeLast), position: .first)
            }.get()
        } catch {
            logger.warning(
                "listener closed before it was used", metadata: ["listener": "\(name)", "reason": "\(error)"])
        }
    }

    /// `TCP_NOTSENT_LOWAT` of Linux, in octets.
    private static let unsentMax = ChannelOptions.Types.SocketOption(level: .tcp, name: .init(rawValue: 25))

    /// Everything that the server opens at its start is open: the rest is for connections.
    func startIsOver() {
        guard let most = ProcessLimits.openFilesMax, let open = ProcessLimits.openFiles else { return }
        let rest = most - open - socketsMax - max(4, min(64, most / 16))
        allConnectionsMax.store(max(rest, 1), ordering: .relaxed)
        connectionsMax.store(max(rest - min(256, most / 8), 1), ordering: .relaxed)
    }

    // MARK: What the handlers tell

    fileprivate func took(_ connection: any Channel) {
        connections.add(1, ordering: .relaxed)
        connection.closeFuture.whenComplete { _ in self.connections.subtract(1, ordering: .relaxed) }
    }

    fileprivate func areFull(mayTakeLast: Bool) -> Bool {
        let most = mayTakeLast ? allConnectionsMax.load(ordering: .relaxed) : connectionsMax.load(ordering: .relaxed)
        return connections.load(ordering: .relaxed) >= most
    }

    fileprivate func waits(_ name: String, _ reason: String) {
        let isFirst = state.withLock { state in
            state.pauses += 1
            defer { state.waiting[name] = reason }
            return state.waiting.isEmpty
        }
        guard isFirst else { return }
        logger.error(
            "running out of file descriptors; delaying new connections",
            metadata: [
                "listener": "\(name)", "reason": "\(reason)", "limit": "\(ProcessLimits.openFilesMax ?? 0)",
                "connections": "\(connections.load(ordering: .relaxed))",
            ])
    }

    fileprivate func goesOn(_ name: String) {
        let isLast = state.withLock { state in
            state.waiting.removeValue(forKey: name) != nil && state.waiting.isEmpty
        }
        if isLast { logger.notice("accepting connections without delay again") }
    }

    fileprivate func isLost(_ name: String, _ reason: String) {
        state.withLock { state in
            state.waiting[name] = nil
            state.lost[name] = reason
        }
        logger.error("listener failed", metadata: ["listener": "\(name)", "reason": "\(reason)"])
    }

    // MARK: For operators

    /// Listeners that ended by an error.
    var notAlive: [String] {
        state.withLock { $0.lost }.sorted { $0.key < $1.key }.map { "\($0.key) stopped listening: \($0.value)" }
    }

    var degradations: [OperationsDoor.Degradation] {
        state.withLock { $0.waiting }.sorted { $0.key < $1.key }.map { name, reason in
            .init(what: "connections", why: "\(name) is delaying new connections: \(reason)")
        }
    }

    func metrics() -> [MetricFamily] {
        let (waiting, pauses) = state.withLock { ($0.waiting.count, $0.pauses) }
        var families = [
            MetricFamily(
                "regdns_listeners_waiting", .gauge,
                help: "Listeners currently delaying new connections because file descriptors are running out.",
                value: waiting),
            MetricFamily(
                "regdns_listener_pauses_total", .counter,
                help: "Times a listener paused because file descriptors were running out.", value: pauses),
        ]
        // The names that Prometheus's own libraries give them.
        if let open = ProcessLimits.openFiles {
            families.append(MetricFamily("process_open_fds", .gauge, help: "Open file descriptors.", value: open))
        }
        if let max = ProcessLimits.openFilesMax {
            families.append(
                MetricFamily("process_max_fds", .gauge, help: "Maximum number of open file descriptors.", value: max))
        }
        return families
    }
}

/// First handler of a listener: counts its connections, and has it wait when there can be no more.
private final class ListenerHandler: ChannelDuplexHandler {
    typealias InboundIn = any Channel
    typealias InboundOut = any Channel
    typealias OutboundIn = Never
    typealias OutboundOut = Never

    private static let firstPause = TimeAmount.milliseconds(50)
    private static let longestPause = TimeAmount.seconds(1)
    /// Without another wait for so long it is over.
    private static let calmTime = TimeAmount.seconds(5)

    private let name: String
    private let listeners: Listeners
    private let mayTakeLast: Bool
    private var pause = firstPause
    private var isWaiting = false
    private var isEnding = false
    private var calm: Scheduled<Void>?
    /// Where connections were set up.
    private var eventLoops: [ObjectIdentifier: any EventLoop] = [:]

    init(_ name: String, _ listeners: Listeners, mayTakeLast: Bool) {
        self.name = name
        self.listeners = listeners
        self.mayTakeLast = mayTakeLast
    }

    private var mayTakeMore: Bool { !listeners.areFull(mayTakeLast: mayTakeLast) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let connection = unwrapInboundIn(data)
        eventLoops[ObjectIdentifier(connection.eventLoop)] = connection.eventLoop
        listeners.took(connection)
        context.fireChannelRead(data)
        if !mayTakeMore { wait(context, Self.full) }
    }

    private static let full = "only reserved file descriptors are left"

    func channelReadComplete(context: ChannelHandlerContext) {
        context.fireChannelReadComplete()
        // A listener whose connections are served by tasks would take no more while these hang, and that is when its
        // operators ask. The number of connections has its own bound.
        if !isWaiting { context.read() }
    }

    /// Asked for by whoever takes the connections, who does not know that the listener waits.
    func read(context: ChannelHandlerContext) { if !isWaiting { context.read() } }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard let error = error as? IOError else { return context.fireErrorCaught(error) }
        switch error.errnoCode {
        // The client had gone before its turn came.
        case ECONNABORTED: break
        case EMFILE, ENFILE, ENOBUFS, ENOMEM: wait(context, "\(error)")
        default:
            // The channel closes itself for all others.
            listeners.isLost(name, "\(error)")
            context.fireErrorCaught(error)
        }
    }

    private func wait(_ context: ChannelHandlerContext, _ reason: String) {
        calm?.cancel()
        guard !isWaiting else { return }
        isWaiting = true
        listeners.waits(name, reason)
        setReading(false, context)
        context.eventLoop.assumeIsolated().scheduleTask(in: pause) { self.tryAgain(context) }
        pause = min(pause * 2, Self.longestPause)
    }

    private func tryAgain(_ context: ChannelHandlerContext) {
        guard context.channel.isActive, !isEnding else { return }
        isWaiting = false
        guard mayTakeMore else { return wait(context, Self.full) }
        setReading(true, context)
        calm = context.eventLoop.assumeIsolated().scheduleTask(in: Self.calmTime) {
            self.pause = Self.firstPause
            self.listeners.goesOn(self.name)
        }
    }

    /// Connections that were taken are set up first: a listener closes with it those that are not, and whoever has
    /// connected to a socket that outlives the server would have no answer.
    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        guard !isEnding else { return context.channel.closeFuture.cascade(to: promise) }
        isEnding = true
        isWaiting = true
        calm?.cancel()
        setReading(false, context)
        let own = context.eventLoop
        let areSetUp = own.makePromise(of: Void.self)
        EventLoopFuture.andAllComplete(eventLoops.values.map { $0.submit {} }, on: own)
            .whenComplete { _ in areSetUp.succeed() }
        // One that hangs keeps no listener open.
        own.scheduleTask(in: Self.firstPause) { areSetUp.succeed() }
        areSetUp.futureResult.assumeIsolated().whenComplete { _ in context.close(mode: mode, promise: promise) }
    }

    /// The listener is taken off its selector: as long as it is there, a connection that waits would wake the event
    /// loop again and again.
    private func setReading(_ isReading: Bool, _ context: ChannelHandlerContext) {
        // It fails for a channel that is closed, which needs neither.
        try? context.channel.syncOptions?.setOption(.autoRead, value: isReading)
    }
}
