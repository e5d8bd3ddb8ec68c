import CDatagram
import DNSClient
package import DNSWire
import Listening
package import Logging
package import NIOCore
import NIOPosix
package import RegistryStore
package import ServerRuntime
import ServiceLifecycle
import Settings
import Synchronization

/// The DNS server as a service. It runs the view, the UDP workers, the TCP server and forwarding.
package final class DNSServerService: Service {
    package let view: DNSView
    package let totals = EngineTotals()
    package let protection: ResponseProtection
    private let configuration: DNSServerConfiguration
    package let registry: Registry
    package let clock: RegistryClock
    private let forwarder: any QueryForwarder
    package let stubs: StubMatcher?
    private let logger: Logger
    private let handlers: HandlerTable
    private let resources: Mutex<Resources?> = Mutex(nil)
    /// One histogram per thread and event loop.
    private let latencies: Mutex<[LatencyHistogram]> = Mutex([])

    /// The resources that `bind` creates and `run` uses.
    private struct Resources: Sendable {
        var workers: [UDPWorker]
        var xdp: [XDPInterface] = []
        var tcp: TCPServer
        var channels: [any Channel]
        var deferred: DeferredAnswers
        var spareEngine: EngineBox
    }

    /// Creates the service and subscribes its view to the registry.
    package init(
        configuration: DNSServerConfiguration, registry: Registry, clock: RegistryClock, forwarder: any QueryForwarder,
        stubs: StubMatcher?, logger: Logger
    ) {
        self.configuration = configuration
        self.registry = registry
        self.clock = clock
        self.forwarder = forwarder
        self.stubs = stubs
        self.logger = logger
        handlers = HandlerTable(configuration.handlers)
        protection = ResponseProtection(
            configuration.protection,
            server: ResponseProtection.Server(
                nodeName: configuration.nodeName, udpSizes: configuration.udpSizes,
                idleTimeout: .nanoseconds(configuration.tcp.idle.nanoseconds)),
            clock: clock, logger: logger)
        view = DNSView(
            configuration: configuration.view, layout: registry.layout,
            responseBytes: configuration.viewLimits.responseBytes,
            retainedNames: configuration.viewLimits.retainedNames, clock: clock)
        view.restoreReservations(from: registry)
        // The stub zones come first, so that a response that is cached after the view has changed has seen them.
        if let stubs { registry.addObserver(stubs) }
        registry.addObserver(view)
        registry.findRemoteNames(in: view)
        registry.countViewBytes { [view] in view.conflictBytes.load(ordering: .relaxed) }
        registry.completeness.observe { [view] in view.follow($0) }
        registry.localHealth.observe { [view, weak registry] results in
            if let registry { view.show(results, in: registry) }
        }
        // Return the memory used for loading the registry and filling the view to the system.
        _ = malloc_trim(0)
    }

    /// Applies a new configuration. See `DNSView.use`.
    ///
    /// - Parameter allowRecursion: The client networks whose queries for external names are forwarded.
    package func use(_ configuration: ViewConfiguration, allowRecursion: [IPNetwork]) {
        stubs?.use(configuration)
        view.use(configuration)
        resources.withLock { $0?.deferred }?.allow(allowRecursion)
    }

    /// Adds a handler, which takes precedence over the existing ones. Call this before or after `bind`.
    package func add(_ handler: any MessageHandler) { handlers.add(handler) }

    /// Binds UDP and TCP on every address and returns the addresses with their actual ports.
    package func bind() async throws -> [SocketAddress] {
        let slowQueries = SlowQueryQueue(engine: try makeHelperEngine(), totals: totals, clock: clock)
        let signingQueries = SlowQueryQueue(
            label: "dns-signing", engine: try makeHelperEngine(), totals: totals, clock: clock)
        let deferred = DeferredAnswers(
            view: view, engine: try makeEngine(stepBudget: nil), slowQueries: slowQueries,
            signingQueries: signingQueries, forwarder: forwarder,
            stubs: stubs, allowed: configuration.allowRecursion, clock: clock, udpSizes: configuration.udpSizes)
        let group = MultiThreadedEventLoopGroup.singleton
        let tcp = try await TCPServer(
            group: group, deferred: deferred, totals: totals, clock: clock,
            limits: configuration.tcp, makeEngine: { try self.makeEngine() })
        var resources = Resources(
            workers: [], tcp: tcp, channels: [], deferred: deferred, spareEngine: try makeHelperEngine())
        let ordinary = configuration.xdp.isEmpty ? nil : OrdinarySockets()
        var addresses: [SocketAddress] = []
        for wanted in configuration.listen {
            let open = configuration.open.filter { $0.address == wanted }
            let (address, channels) = try await listen(tcp, wanted, open)
            resources.channels += channels
            let shared = open.filter { !$0.isStream }
            for number in 0..<max(1, configuration.threads, shared.count) {
                let socket = shared.isEmpty ? nil : shared[number % shared.count]
                resources.workers.append(
                    try makeWorker(address, deferred, ordinary, sharing: socket, onlyIPv6: isOnlyIPv6(wanted)))
            }
            addresses.append(address)
        }
        if let ordinary {
            for name in configuration.xdp {
                let (interface, workers) = try makeXDPWorkers(bypassing: ordinary, at: name, deferred)
                resources.xdp.append(interface)
                resources.workers += workers
            }
        }
        publishServerAddresses()
        self.resources.withLock { $0 = resources }
        return addresses
    }

    /// Sets the addresses of the server's own name, which must not send resolvers to a missing address.
    func publishServerAddresses() {
        let interfaces = (try? System.interfaceAddresses()) ?? []
        let listening: [SocketAddress] = configuration.listen.filter { !ListenSocket.isMissing($0) }
        view.setServerAddresses(listening: listening, interfaces: interfaces)
    }

    /// Whether an IPv6 listener must be IPv6-only because an IPv4 listener uses the same port.
    private func isOnlyIPv6(_ address: SocketAddress) -> Bool {
        guard case .v6 = address, let port = address.port, port != 0 else { return false }
        return configuration.listen.contains { other in
            if case .v4 = other { return other.port == port }
            return false
        }
    }

    /// Listens on TCP, using inherited sockets if there are any.
    private func listen(
        _ tcp: TCPServer, _ wanted: SocketAddress, _ open: [OpenSocket]
    ) async throws -> (SocketAddress, [any Channel]) {
        do {
            var channels: [any Channel] = []
            for socket in open where socket.isStream { channels.append(try await tcp.take(socket.descriptor)) }
            if !channels.isEmpty { return (wanted, channels) }
            // An inherited UDP socket has already fixed the port.
            if !open.isEmpty {
                return (wanted, [try await tcp.bind(wanted, onlyIPv6: isOnlyIPv6(wanted))])
            }
        } catch {
            throw DNSServerError(flag: "--dns", value: wanted.hostPortText, reason: ListenSocket.reason(of: error))
        }
        let (address, channel) = try await bindTCP(tcp, wanted)
        return (address, [channel])
    }

    /// Finds a port that is free for both UDP and TCP, and listens on TCP.
    private func bindTCP(_ tcp: TCPServer, _ wanted: SocketAddress) async throws -> (SocketAddress, any Channel) {
        var attempts = wanted.port == 0 ? 16 : 1
        while true {
            attempts -= 1
            var address = wanted
            do {
                // Bind without port sharing first, to detect another process on the port. The workers' shared sockets
                // are bound right afterwards.
                let descriptor = try DatagramSocket.bind(wanted, sharesPort: false, onlyIPv6: isOnlyIPv6(wanted))
                address.port = DatagramSocket.port(of: descriptor)
                DatagramSocket.close(descriptor)
                return (address, try await tcp.bind(address, onlyIPv6: isOnlyIPv6(wanted)))
            } catch {
                if attempts > 0 { continue }
                throw DNSServerError(flag: "--dns", value: wanted.hostPortText, reason: ListenSocket.reason(of: error))
            }
        }
    }

    private func makeWorker(
        _ address: SocketAddress, _ deferred: DeferredAnswers, _ ordinary: OrdinarySockets?, sharing open: OpenSocket?,
        onlyIPv6: Bool
    ) throws -> UDPWorker {
        let answerSize = configuration.udpSizes.longest
        do {
            return try UDPWorker(
                address: address.hostPortText,
                bind: { () throws(SystemCallError) -> any DatagramTransport in
                    let socket =
                        if let open {
                            try DatagramSocket(sharing: open, answerSize: answerSize)
                        } else {
                            try DatagramSocket(binding: address, onlyIPv6: onlyIPv6, answerSize: answerSize)
                        }
                    ordinary?.register(socket, at: address, onlyIPv6: onlyIPv6)
                    return socket
                },
                engine: try makeEngine(), deferred: deferred, totals: totals,
                clock: clock, logger: logger)
        } catch let error as SystemCallError {
            throw DNSServerError(flag: "--dns", value: address.hostPortText, reason: "\(error)")
        }
    }

    /// Creates the AF_XDP workers for an interface: one per receive queue, up to the configured thread count.
    private func makeXDPWorkers(
        bypassing ordinary: OrdinarySockets, at name: String, _ deferred: DeferredAnswers
    ) throws -> (XDPInterface, [UDPWorker]) {
        do {
            let interface = try XDPInterface(name: name, ordinary: ordinary)
            guard interface.hasEndpoints else {
                throw DNSServerError(
                    flag: "--dns-xdp", value: name, reason: "no --dns address is reachable from the network")
            }
            let queues = interface.queueCount
            let workers = try (0..<UInt32(min(queues, configuration.threads))).map { queue in
                try UDPWorker(
                    address: interface.label,
                    bind: { () throws(SystemCallError) -> any DatagramTransport in try interface.open(queue: queue) },
                    engine: try makeEngine(XDPSocket.sizes), deferred: deferred, totals: totals, clock: clock,
                    logger: logger)
            }
            logger.info(
                "serving DNS with AF_XDP",
                metadata: [
                    "interface": "\(name)", "mode": "\(interface.mode)", "queues": "\(workers.count) of \(queues)",
                ])
            return (interface, workers)
        } catch let error as SystemCallError {
            throw DNSServerError(flag: "--dns-xdp", value: name, reason: "\(error)")
        }
    }

    /// Returns an engine that only composes responses, which another engine records.
    private func makeHelperEngine() throws -> EngineBox { try makeEngine(stepBudget: nil, countsLookups: false) }

    /// - Parameters:
    ///   - sizes: limits for UDP responses; nil for the configured ones.
    ///   - stepBudget: see `AnswerEngine.stepBudget`.
    private func makeEngine(
        _ sizes: UDPSizes? = nil, stepBudget: Int? = AnswerEngine.inlineStepBudget, countsLookups: Bool = true
    ) throws -> EngineBox {
        guard
            let engine = AnswerEngine(
                view: view, deadlines: registry.deadlines, stubs: stubs, forwardCache: forwarder.sharedCache,
                udpSizes: sizes ?? configuration.udpSizes, version: configuration.version, protection: protection)
        else {
            throw DNSServerError(
                flag: "--dns-threads", value: "\(configuration.threads)",
                reason: "needs more than \(Epochs.maxReaders) threads and event loops; use fewer threads or addresses")
        }
        let box = EngineBox(
            engine, taps: configuration.taps.map { $0() }, lookups: countsLookups ? configuration.lookupFilters?() : nil
        )
        box.value.stepBudget = stepBudget
        box.value.handlers = [handlers]
        latencies.withLock { $0.append(box.latency) }
        return box
    }

    /// Serves until graceful shutdown. Call `bind` first.
    package func run() async throws {
        guard let resources = resources.withLock({ $0 }) else { return }
        for worker in resources.workers { try worker.start() }
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await resources.deferred.run() }
            group.addTask { await self.reclaimRegularly() }
            await withGracefulShutdownHandler {
                await withTaskCancellationHandler {
                    // Returns when the deferred-answer task ends, which `stop` causes.
                    await group.next()
                } onCancel: {
                    self.stop(resources)
                }
            } onGracefulShutdown: {
                self.stop(resources)
            }
            group.cancelAll()
        }
    }

    private func stop(_ resources: Resources) {
        for channel in resources.channels { channel.close(promise: nil) }
        for interface in resources.xdp { interface.detach() }
        for worker in resources.workers { worker.stop() }
        guard !configuration.open.isEmpty else { return resources.deferred.stop() }
        // Finish the queries already read from inherited sockets, because the next process will not see them.
        Task {
            for worker in resources.workers { await worker.ended() }
            await resources.tcp.waitForFirstQueries()
            resources.deferred.stop()
        }
    }

    /// Once a second, frees retired responses (even if there are no writes) and looks for changed interface
    /// addresses.
    private func reclaimRegularly() async {
        var names = view.counts.names
        while !Task.isCancelled {
            do { try await Task.sleep(for: .seconds(1)) } catch { return }
            view.reclaim()
            // Growing tables leave their old storage behind, about 40 bytes per registration, and malloc retains it
            // until trimmed. Trimming after growth takes 10 ms for a million registrations. After many scattered frees
            // it would block writers for half a second.
            let now = view.counts.names
            if now - names > 10_000 + names / 8 { _ = malloc_trim(0) }
            if abs(now - names) > 10_000 + names / 8 { names = now }
            for interface in resources.withLock({ $0?.xdp ?? [] }) { interface.refresh() }
        }
    }

    /// The response latencies of locally answered (`local`) and forwarded (`deferred`) queries.
    package var latency: (local: LatencyCounts, deferred: LatencyCounts) {
        var local = LatencyCounts()
        var slowPath = LatencyCounts()
        for histogram in latencies.withLock({ $0 }) { histogram.add(to: &local) }
        resources.withLock { $0?.deferred.latency }?.add(to: &slowPath)
        return (local, slowPath)
    }

    /// The transport counters, for metrics and status.
    package var transportCounts: [(name: String, help: String, value: UInt64)] {
        guard let resources = resources.withLock({ $0 }) else { return [] }
        let tcp = resources.tcp.counters
        let deferred = resources.deferred.counts
        let xdp = resources.xdp.map(\.counts)
        return [
            (
                "tcp_connections_open", "Open DNS TCP connections.",
                UInt64(max(0, tcp.open.load(ordering: .relaxed)))
            ),
            (
                "tcp_connections_accepted_total", "DNS TCP connections accepted.",
                tcp.accepted.load(ordering: .relaxed)
            ),
            (
                "tcp_connections_refused_total", "DNS TCP connections rejected by the connection or memory limit.",
                tcp.refused.load(ordering: .relaxed)
            ),
            (
                "tcp_connections_timed_out_total", "DNS TCP connections closed because they were idle.",
                tcp.timedOut.load(ordering: .relaxed)
            ),
            (
                "tcp_connections_unread_total",
                "DNS TCP connections closed because the client stopped reading.",
                tcp.unread.load(ordering: .relaxed)
            ),
            (
                "udp_socket_failures_total", "Failed system calls on DNS UDP sockets.",
                resources.workers.reduce(0) { $0 &+ $1.failureCount }
            ),
            (
                "joined_answers_total", "DNS UDP responses sent in one batch with other responses to the same client.",
                resources.workers.reduce(0) { $0 &+ $1.segmentedCount }
            ),
            (
                "parted_answers_total",
                "Times the kernel rejected a batch of DNS responses and they were sent individually.",
                resources.workers.reduce(0) { $0 &+ $1.segmentFallbackCount }
            ),
            (
                "xdp_queries_total", "DNS queries received through AF_XDP (--dns-xdp).",
                xdp.reduce(0) { $0 &+ $1.taken }
            ),
            (
                "xdp_lost_total", "AF_XDP packets dropped because a ring was full or the packet was malformed.",
                xdp.reduce(0) { $0 &+ $1.lost }
            ),
            (
                "deferred_in_flight", "DNS queries currently waiting for an upstream or stub zone server.",
                UInt64(max(0, deferred.inFlight))
            ),
            (
                "deferred_refused_total",
                "DNS queries that got SERVFAIL because too many were waiting for other servers.", deferred.refused
            ),
        ] + resources.deferred.queueCounts
    }

    /// The server for queries over connections, which the encrypted transports share. Nil until `bind` returns.
    package var streams: TCPServer? { resources.withLock { $0?.tcp } }

    /// The server's slow path, and an engine for one caller that explains responses. Nil until `bind` returns.
    package var slowPath: (deferred: DeferredAnswers, engine: EngineBox)? {
        resources.withLock { $0.map { ($0.deferred, $0.spareEngine) } }
    }

    /// The TCP listener channels. Empty until `bind` returns.
    package var listeners: [any Channel] { resources.withLock { $0?.channels ?? [] } }

    // MARK: Thread health

    /// The interfaces served by AF_XDP and their modes, or nil if there are none.
    package var interfaces: String? {
        let all = resources.withLock { $0?.xdp ?? [] }.filter { $0.queueCount > 0 }
        return all.isEmpty ? nil : all.map { "\($0.name) (\($0.mode))" }.joined(separator: ", ")
    }

    /// The liveness signals of the UDP threads and the TCP event loops.
    package var livenessSignals: [LivenessSignal] {
        guard let resources = resources.withLock({ $0 }) else { return [] }
        return resources.workers.enumerated().map { number, worker in
            LivenessSignal("DNS over UDP, thread \(number + 1) at \(worker.address)") { worker.livenessCount }
        } + resources.tcp.livenessSignals
    }

    /// The UDP threads that currently have no socket, grouped by address.
    package var lostSockets: [LostSockets] {
        guard let (workers, xdp) = resources.withLock({ $0.map { ($0.workers, $0.xdp.map(\.label)) } }) else {
            return []
        }
        return Dictionary(grouping: workers, by: \.address).compactMap { address, workers in
            let reasons = workers.compactMap(\.lostSocket)
            guard let reason = reasons.first else { return nil }
            return LostSockets(
                address: address, threads: reasons.count, totalThreads: workers.count,
                haveFallback: xdp.contains(address), reason: "\(reason)")
        }.sorted { $0.address < $1.address }
    }
}

/// The UDP threads of one address that have lost their socket. The remaining threads receive their queries.
package struct LostSockets: Sendable, CustomStringConvertible {
    package let address: String
    package let threads: Int
    package let totalThreads: Int
    /// Whether these are AF_XDP threads, for which the ordinary sockets take over.
    let haveFallback: Bool
    package let reason: String

    /// Whether no thread serves the address any more.
    package var isAll: Bool { threads == totalThreads && !haveFallback }

    package var description: String {
        "\(threads) of \(totalThreads) threads on \(address) lost their socket: \(reason)"
    }
}
