package import APISupport
package import DNSServer
package import HTTPServer
package import Metrics
package import ServerRuntime
import ServiceLifecycle
package import Settings

/// The server part for DNS over TLS and DNS over HTTPS. It exists even if both listeners are off, because it also
/// serves `/dns-query` on the HTTP port.
package struct EncryptedDNSPart: Service, ServerPart {
    private let streams: TCPServer
    private let httpPort: HTTPPortSwitch
    private let counters = DoHCounters()
    /// Nil if no listener uses TLS.
    private let certificates: DNSCertificates?
    private let tls: DoTListener?
    private let https: DoHListener?

    /// Opens the listeners.
    ///
    /// - Parameters:
    ///   - dns: The DNS server, which must already be bound.
    package init(
        _ configuration: EncryptedDNSConfiguration, context: ServerContext, dns: DNSServerService,
        guards: ListenerGuards
    ) async throws(UserError) {
        guard let streams = dns.streams else {
            throw UserError(what: "encrypted DNS", why: "the DNS server is not bound", remedy: "report this as a bug")
        }
        self.streams = streams
        httpPort = HTTPPortSwitch(isOn: configuration.allowsQueriesOnHTTPPort)
        certificates = configuration.certificates.map { DNSCertificates($0, logger: context.logs.logger("dns")) }
        tls = try await DoTListener(
            configuration.tlsEndpoints, certificates: certificates, streams: streams, context: context)
        https = try await DoHListener(
            configuration.httpsEndpoints, certificates: configuration.isHTTPSPlain ? nil : certificates,
            responder: DoHResponder(streams: streams, httpPort: httpPort, counters: counters, api: nil),
            guards: guards, context: context)
    }

    /// Returns a responder for the HTTP port that serves `/dns-query` and passes all other requests to `api`.
    package func responder(before api: any HTTPResponder) -> any HTTPResponder {
        DoHResponder(streams: streams, httpPort: httpPort, counters: counters, api: api)
    }

    package func run() async throws {
        try await withThrowingDiscardingTaskGroup { group in
            if let https { group.addTask { try await https.listener.run() } }
            if let certificates { group.addTask { await cancelWhenGracefulShutdown { await certificates.watch() } } }
            try? await gracefulShutdown()
            await tls?.close()
        }
    }

    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        let changeHTTPPort = httpPort.prepare(change)
        guard change.concerns(EncryptedDNSSettings.certificate.spec, EncryptedDNSSettings.key.spec),
            let certificates, let source = try EncryptedDNSConfiguration.loadCertificates(change.values)
        else { return changeHTTPPort }
        return {
            changeHTTPPort?()
            certificates.use(source)
        }
    }

    package func reload() async { certificates?.reload() }

    package var degradations: [Degradation] { certificates?.degradations ?? [] }
    package var credentials: [ExpiringCredential] { certificates?.credentials ?? [] }

    package var statusFields: [StatusField] {
        [("dns_tls", tls?.addresses), ("dns_https", https?.addresses)].compactMap { name, addresses in
            addresses.map { (name: name, value: StartupLine.shown($0)) }
        }
    }

    package func add(to line: inout StartupLine) {
        line.dnsOverTLS = tls?.addresses ?? []
        line.dnsOverHTTPS = https?.addresses ?? []
    }

    package func metrics() -> [MetricFamily] {
        let queries = MetricFamily(
            "regdns_dns_stream_queries_total", .counter,
            help: "DNS queries received over connections, by transport: tcp, tls or https.",
            samples: streams.queryCounts.map { MetricSample($0.count, labels: [("transport", $0.transport)]) })
        var families = [queries, counters.errorMetric]
        families += [certificates?.expiryMetric, tls?.handshakeMetric].compactMap(\.self)
        return families + (https?.metrics() ?? [])
    }
}
