import DNSServer
import HTTPServer
import Listening
import Logging
import Metrics
import NIOCore
import RegistryStore
import ServerRuntime
import Settings
import Synchronization
import TLS

/// The `--dns-tls` sockets. After the TLS handshake, the DNS server treats their connections like TCP ones.
struct DoTListener: Sendable {
    /// The bound addresses, with the actual port numbers.
    private(set) var addresses: [String] = []
    private var sockets: [any Channel] = []
    private let handshakes: Handshakes

    /// Opens the sockets. Returns nil if there are no addresses.
    init?(
        _ endpoints: [SocketEndpoint], certificates: DNSCertificates?, streams: TCPServer, context: ServerContext
    ) async throws(UserError) {
        guard !endpoints.isEmpty, let certificates else { return nil }
        let handshakes = Handshakes(logger: context.logs.loggerForEventLoops("dns"))
        self.handshakes = handshakes
        let secure: TCPServer.TLSSetup = { channel in
            let observer = HandshakeObserver(handshakes, peer: channel.remoteAddress)
            try channel.pipeline.syncOperations.addHandler(FirstReadObserver { observer.hasInput = true })
            try certificates.current.tls.secure(channel)
            try channel.pipeline.syncOperations.addHandler(observer)
        }
        let inherited = context.sockets.byUse[.dnsOverTLS] ?? []
        for endpoint in endpoints {
            let open = inherited.filter { $0.endpoint == endpoint }
            do {
                for socket in open { sockets.append(try await streams.take(socket.descriptor, tls: secure)) }
                guard open.isEmpty, let address = endpoint.socketAddress else { continue }
                let sharesPortWithIPv4 = endpoints.contains { !$0.isIPv6 && $0.port == endpoint.port && $0.port != 0 }
                sockets.append(try await streams.bind(address, onlyIPv6: sharesPortWithIPv4, tls: secure))
            } catch {
                throw .listener("--dns-tls", endpoint.description, ListenSocket.reason(of: error))
            }
        }
        for socket in sockets { await context.connectionLimiter.manage(for: socket, "--dns-tls") }
        addresses = sockets.compactMap(\.localAddress).map(SocketEndpoint.text(of:))
    }

    /// Stops accepting connections.
    func close() async {
        for socket in sockets { try? await socket.close() }
    }

    var handshakeMetric: MetricFamily { handshakes.metric }
}

/// Counts a listener's TLS handshakes, and logs failures at a limited rate.
private final class Handshakes: Sendable {
    private let full = Atomic<Int>(0)
    private let resumed = Atomic<Int>(0)
    private let failed = Atomic<Int>(0)
    private let warnings = WarningLimiter(intervalMilliseconds: 60_000, now: RegistryClock.system.monotonicMilliseconds)
    private let logger: Logger

    init(logger: Logger) { self.logger = logger }

    func completed(_ result: TLSHandshakeResult) {
        if result.isResumed { resumed.add(1, ordering: .relaxed) } else { full.add(1, ordering: .relaxed) }
    }

    func failed(with peer: SocketAddress?, _ error: any Error) {
        failed.add(1, ordering: .relaxed)
        warnings.warn(
            logger, "handshake", "--dns-tls: TLS handshake with \(peer?.ipAddress ?? "a client") failed: \(error)")
    }

    var metric: MetricFamily {
        .counter(
            "regdns_dns_tls_handshakes_total",
            "TLS handshakes on the --dns-tls port, by result: full, resumed or failed.", by: "result",
            [
                ("full", full.load(ordering: .relaxed)), ("resumed", resumed.load(ordering: .relaxed)),
                ("failed", failed.load(ordering: .relaxed)),
            ])
    }
}

/// Reports the result of a connection's handshake, and then leaves the pipeline.
private final class HandshakeObserver: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = NIOAny

    private let handshakes: Handshakes
    private let peer: SocketAddress?
    /// Whether the client has sent anything. A port probe that only connects is not a failed handshake.
    var hasInput = false
    private var hasFailed = false

    init(_ handshakes: Handshakes, peer: SocketAddress?) {
        self.handshakes = handshakes
        self.peer = peer
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        context.fireUserInboundEventTriggered(event)
        guard let result = event as? TLSHandshakeResult else { return }
        handshakes.completed(result)
        context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
    }

    /// The TLS handler closes the connection itself, after the client has had time to read the alert.
    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if hasInput, !hasFailed { handshakes.failed(with: peer, error) }
        hasFailed = true
    }
}

/// Reports a connection's first input, and then leaves the pipeline.
private final class FirstReadObserver: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = NIOAny

    private let onRead: () -> Void

    init(onRead: @escaping () -> Void) { self.onRead = onRead }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        onRead()
        context.fireChannelRead(data)
        context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
    }
}
