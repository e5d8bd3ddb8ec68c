import HTTPAdmin
import HTTPServer
import Logging
import NIOCore
import RegistryStore
import ServiceLifecycle
import TLS

/// The TLS configuration of the HTTP and etcd listeners, and the files that it is loaded from.
struct ListenerTLS: Sendable {
    /// How long before a certificate expires the status starts to warn about it.
    private static let noticeSeconds: Int64 = 14 * 86_400

    fileprivate let source: ReloadableTLS<ServerTLS>

    /// Loads the configured files. Returns nil if TLS is not configured.
    init?(_ values: SettingValues) throws(UserError) {
        let files = try CertificateFiles(
            values, authorities: ListenerSettings.tlsClientCA, certificate: ListenerSettings.tlsCertificate,
            key: ListenerSettings.tlsKey)
        guard let first = files.first else { return nil }
        guard files.certificate != nil else {
            throw UserError(
                what: "\(first.place) \(first.path)", why: "TLS requires a server certificate",
                remedy: "add --tls-cert and --tls-key")
        }
        source = try ReloadableTLS(files, for: "the listeners") { (parts) throws(TLSMaterialError) in
            // The listener enforces its own handshake timeout and counts the handshakes.
            try ServerTLS(
                parts, protocols: ["h2", "http/1.1"], clients: files.authorities == nil ? .none : .required,
                handshakeLimit: nil)
        }
    }

    /// Returns the hooks with which a listener adds TLS to its connections.
    ///
    /// - Parameter flag: The listener's flag, for log messages.
    func front(_ flag: String, _ logger: Logger) -> TLSHooks {
        let warnings = WarningLimiter(intervalMilliseconds: 60_000, now: RegistryClock.system.monotonicMilliseconds)
        return TLSHooks(
            secure: { [source] in try source.side.secure($0, position: .first) },
            isHandshakeComplete: { $0 is TLSHandshakeResult },
            whenFailed: { peer, reason in
                warnings.warn(
                    logger, "handshake", "\(flag): TLS handshake with \(peer ?? "a client") failed: \(reason)")
            })
    }

    // MARK: Status and metrics

    func degradations(_ clock: RegistryClock = .system) -> [Degradation] {
        var list: [Degradation] = []
        if let problem = source.problem { list.append(.init(what: "certificates", why: problem)) }
        if let end = source.certificateExpiry, let file = source.files.certificate {
            let now = clock.unixMilliseconds() / 1000
            let text = CivilTime(unixMilliseconds: end * 1000).rfc3339
            if end - now < Self.noticeSeconds {
                let verb = end > now ? "expires" : "expired"
                list.append(.init(what: "certificates", why: "\(file.place) \(file.path) \(verb) at \(text)"))
            }
        }
        return list
    }

    func metrics() -> [MetricFamily] {
        [
            MetricFamily(
                "regdns_tls_certificate_end_timestamp_seconds", .gauge,
                help: "Expiry time of the --tls-cert certificate, in seconds since the Unix epoch.",
                value: Int(clamping: source.certificateExpiry ?? 0))
        ]
    }
}

/// Reloads the listeners' TLS files when they change, and reports on the certificate's expiry.
struct ListenerTLSPart: Service, ServerPart {
    let tls: ListenerTLS
    let logger: Logger

    func run() async throws {
        await cancelWhenGracefulShutdown {
            while (try? await Task.sleep(for: .seconds(2))) != nil { tls.source.look(logger) }
        }
    }

    func reload() async { tls.source.reload(logger) }
    var degradations: [Degradation] { tls.degradations() }
    func metrics() -> [MetricFamily] { tls.metrics() }
}

extension ListenerTLS? {
    /// Formats a listener address for clients, with `https://` if TLS is enabled.
    func shown(_ address: ListenAddress) -> String { self == nil ? "\(address)" : "https://\(address)" }
}
