import APISupport
import Basics
import DNSServer
import HTTPServer
import Logging
import Metrics
import NIOCore
import NIOPosix
import RegistryStore
import ServerRuntime
import Settings
import TLS

/// The `--dns-https` sockets. They use the DNS server's event loops, and share no limits with the HTTP API.
struct DoHListener: Sendable {
    let listener: HTTPListener
    /// The bound addresses, with the scheme and the actual port numbers.
    let addresses: [String]
    private let counters: DoHCounters

    /// Opens the sockets. Returns nil if there are no addresses.
    ///
    /// - Parameter certificates: Nil for plain HTTP.
    init?(
        _ endpoints: [SocketEndpoint], certificates: DNSCertificates?, responder: DoHResponder,
        browserGuard: BrowserGuard, context: ServerContext
    ) async throws(UserError) {
        guard !endpoints.isEmpty else { return nil }
        let (streams, counters) = (responder.streams, responder.counters)
        var limits = HTTPLimits()
        limits.bodyBytes = DoHRequest.maxMessageBytes
        limits.heldBytes = 64 << 20
        let budget = MemoryBudget(limit: limits.heldBytes)
        let idleTimeout = TimeAmount(limits.idleTimeout)
        let http2: HTTP2Setup = { channel, requests, closeGracefully in
            // Without TLS, every request needs the listener's Host check.
            let connection = DoHConnection(
                session: HTTP2Session(budget: budget, counters: counters),
                resolver: certificates == nil ? nil : streams.makeResolver(),
                endpoints: .https(client: channel.remoteAddress, server: channel.localAddress), listener: requests,
                idleTimeout: idleTimeout, closeGracefully: closeGracefully)
            try channel.pipeline.syncOperations.addHandler(connection)
        }
        let tls = certificates.map { certificates in
            TLSHooks(flag: "--dns-https", logger: context.logs.loggerForEventLoops("dns")) {
                certificates.current.https
            }
        }
        do throws(ListenError) {
            listener = try await HTTPListener.bind(
                context.sockets.addresses(endpoints, .dnsOverHTTPS), responder: responder, limits: limits,
                counters: HTTPCounters(), budget: budget, tls: tls, http2: http2, browserGuard: browserGuard,
                admit: { streams.clientLimit.admit($0) }, eventLoopGroup: streams.group)
        } catch {
            throw .listener("--dns-https", "\(error.address)", error.reason)
        }
        for socket in listener.sockets { await context.connectionLimiter.manage(for: socket, "--dns-https") }
        addresses = listener.addresses.map { "\(tls == nil ? "http" : "https")://\($0)" }
        self.counters = counters
    }

    func metrics() -> [MetricFamily] {
        let snapshot = listener.counters.snapshot
        let events = HTTPCounters.Event.allCases.filter { $0 != .streamRefused }
        return [
            .gauge(
                "regdns_dns_https_connections_open", "Open connections to the --dns-https port.",
                snapshot.openConnections),
            MetricFamily(
                "regdns_dns_https_events_total", .counter,
                help: "Connections, TLS handshakes, timeouts and exceeded limits on the --dns-https port, by event.",
                samples: events.map { MetricSample(snapshot.events[$0] ?? 0, labels: [("event", $0.rawValue)]) }),
            counters.eventMetric,
        ]
    }
}
