package import Basics
import Glibc
import Listening
import Logging
package import NIOCore
package import NIOPosix
package import RegistryStore
import ServerRuntime
import Synchronization

/// Limits of DNS over TCP (RFC 7766 section 6).
package struct TCPLimits: Sendable {
    /// The maximum number of open connections. Further ones are closed on accept.
    package var connections = 4096
    /// How long a connection may go without completing a query or reading a response. Partial queries don't reset it. A
    /// client that never reads may get up to twice as long.
    package var idle: TimeAmount = .seconds(10)
    /// The maximum number of deferred queries per connection. Reading pauses at the limit.
    package var deferred = 64
    /// The memory for large unprocessed input. A connection whose input does not fit is closed. Nil means no limit.
    package var input: MemoryBudget?

    package init() {}
}

/// The TCP connection counters.
package final class TCPCounters: Sendable {
    let open = Atomic<Int>(0)
    /// Open connections that have not sent a query yet.
    let silent = Atomic<Int>(0)
    let accepted = Atomic<UInt64>(0)
    let refused = Atomic<UInt64>(0)
    /// Connections closed because they were idle.
    let timedOut = Atomic<UInt64>(0)
    /// Connections closed because the client stopped reading.
    let unread = Atomic<UInt64>(0)
    let tcpQueries = Atomic<Int>(0)
    let tlsQueries = Atomic<Int>(0)
    let httpsQueries = Atomic<Int>(0)

    package func countQueries(_ count: Int, over endpoints: MessageEndpoints) {
        switch endpoints.encryption {
        case nil: tcpQueries.wrappingAdd(count, ordering: .relaxed)
        case .tls: tlsQueries.wrappingAdd(count, ordering: .relaxed)
        case .https: httpsQueries.wrappingAdd(count, ordering: .relaxed)
        }
    }
}

/// Serves queries that arrive over connections, with one engine for each event loop. It accepts TCP and TLS connections
/// itself, and lends its engines to DNS over HTTPS.
package final class TCPServer: Sendable {
    /// Adds TLS to a new connection's pipeline. Called on its event loop.
    package typealias TLSSetup = @Sendable (any Channel) throws -> Void

    package let group: MultiThreadedEventLoopGroup
    /// Applies to the TCP and TLS listeners. Other listeners may share it.
    package let clientLimit = ClientConnectionLimit()
    package let counters = TCPCounters()
    private let engines: [ObjectIdentifier: NIOLoopBound<EngineBox>]
    package let deferred: DeferredAnswers
    package let totals: EngineTotals
    package let clock: RegistryClock
    private let limits: TCPLimits
    /// One liveness signal per event loop.
    let livenessSignals: [LivenessSignal]

    /// `makeEngine` is called once on each event loop.
    init(
        group: MultiThreadedEventLoopGroup, deferred: DeferredAnswers, totals: EngineTotals,
        clock: RegistryClock, limits: TCPLimits, makeEngine: @escaping @Sendable () throws -> EngineBox
    ) async throws {
        self.group = group
        self.deferred = deferred
        self.totals = totals
        self.clock = clock
        self.limits = limits
        var engines: [ObjectIdentifier: NIOLoopBound<EngineBox>] = [:]
        for loop in group.makeIterator() {
            engines[ObjectIdentifier(loop)] = try await loop.submit { NIOLoopBound(try makeEngine(), eventLoop: loop) }
                .get()
        }
        self.engines = engines
        livenessSignals = group.makeIterator().enumerated().map { number, loop in
            .echo("DNS over TCP, event loop \(number + 1)") { loop.execute($0) }
        }
    }

    /// Opens a listener.
    ///
    /// - Parameters:
    ///   - onlyIPv6: See `DatagramSocket.bind`.
    ///   - tls: If set, the listener serves DNS over TLS (RFC 7858).
    package func bind(_ address: SocketAddress, onlyIPv6: Bool, tls: TLSSetup? = nil) async throws -> any Channel {
        var bootstrap = bootstrap(tls)
        if case .v6 = address {
            bootstrap = bootstrap.serverChannelOption(
                ChannelOptions.Types.SocketOption(level: .ipv6, name: .ipv6_v6only), value: onlyIPv6 ? 1 : 0)
        }
        return try await ListenSocket.bind(bootstrap, to: address).get()
    }

    /// Adopts a socket that is already listening.
    package func take(_ descriptor: Int32, tls: TLSSetup? = nil) async throws -> any Channel {
        let channel = try await bootstrap(tls).withBoundSocket(descriptor).get()
        // NIO shortened the backlog, but clients queue there while the server restarts.
        _ = Glibc.listen(descriptor, 4096)
        return channel
    }

    /// Waits up to a second for all accepted connections to send a query, because the next process cannot answer them.
    func waitForFirstQueries() async {
        let end = ContinuousClock.now + .seconds(1)
        while counters.silent.load(ordering: .relaxed) > 0, ContinuousClock.now < end {
            guard (try? await Task.sleep(for: .milliseconds(5))) != nil else { return }
        }
    }

    /// The current event loop's engine, or nil if the caller is not on a loop of `group`.
    package var currentEngine: EngineBox? {
        MultiThreadedEventLoopGroup.currentEventLoop.flatMap { engines[ObjectIdentifier($0)]?.value }
    }

    /// The number of queries received so far over each connection-oriented transport.
    package var queryCounts: [(transport: String, count: Int)] {
        [
            ("tcp", counters.tcpQueries.load(ordering: .relaxed)),
            ("tls", counters.tlsQueries.load(ordering: .relaxed)),
            ("https", counters.httpsQueries.load(ordering: .relaxed)),
        ]
    }

    private func bootstrap(_ tls: TLSSetup?) -> ServerBootstrap {
        ServerBootstrap(group: group)
            .serverChannelOption(.backlog, value: 511)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in self.accept(channel, tls) }
    }

    private func accept(_ channel: any Channel, _ tls: TLSSetup?) -> EventLoopFuture<Void> {
        guard clientLimit.admit(channel) else { return channel.close() }
        guard counters.open.add(1, ordering: .relaxed).newValue <= limits.connections,
            let engine = engines[ObjectIdentifier(channel.eventLoop)]
        else {
            counters.open.subtract(1, ordering: .relaxed)
            counters.refused.add(1, ordering: .relaxed)
            return channel.close()
        }
        counters.accepted.add(1, ordering: .relaxed)
        channel.closeFuture.whenComplete { _ in self.counters.open.subtract(1, ordering: .relaxed) }
        var endpoints = MessageEndpoints(client: channel.remoteAddress, server: channel.localAddress)
        endpoints.encryption = tls == nil ? nil : .tls
        return channel.eventLoop.makeCompletedFuture {
            try tls?(channel)
            try channel.pipeline.syncOperations.addHandler(
                TCPConnection(
                    engine: engine.value, deferred: deferred, totals: totals, clock: clock, limits: limits,
                    counters: counters, endpoints: endpoints))
        }
    }
}
