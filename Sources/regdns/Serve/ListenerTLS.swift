import HTTPAdmin
import HTTPServer
import Logging
import NIOCore
import RegistryStore
import ServiceLifecycle
import TLS

/// TLS of the HTTP and the etcd port, with the files that it comes from.
struct ListenerTLS: Sendable {
    /// How long before its end a certificate is worth a word.
    private static let noticeSeconds: Int64 = 14 * 86_400

    fileprivate let source: TLSFromFiles<ServerTLS>

    /// Reads the files that the settings name; nil when they name none.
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
        source = try TLSFromFiles(files, for: "the listeners") { (parts) throws(TLSPartError) in
            // The listener has a deadline for handshakes, and counts them.
            try ServerTLS(
                parts, protocols: ["h2", "http/1.1"], clients: files.authorities == nil ? .none : .required,
                handshakeLimit: nil)
        }
    }

    /// What a listener puts in front of its connections.
    ///
    /// - Parameter flag: the listener's, for the log.
    func front(_ flag: String, _ logger: Logger) -> TLSFront {
        let warnings = WarningLimiter(intervalMilliseconds: 60_000, now: RegistryClock.system.monotonicMilliseconds)
        return TLSFront(
            secure: { [source] in try source.side.secure($0, position: .first) }, isAgreement: { $0 is TLSAgreement },
            whenFailed: { peer, reason in
                warnings.warn(
                    logger, "handshake", "\(flag): TLS handshake with \(peer ?? "a client") failed: \(reason)")
            })
    }

    // MARK: For operators

    func degradations(_ clock: RegistryClock = .system) -> [OperationsDoor.Degradation] {
        var list: [OperationsDoor.Degradation] = []
        if let problem = source.problem { list.append(.init(what: "certificates", why: problem)) }
        if let end = source.certificateEnd, let file = source.files.certificate {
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
                value: Int(clamping: source.certificateEnd ?? 0))
        ]
    }
}

/// Follows the files of the listeners' TLS, and says how their certificate is.
struct ListenerTLSPart: Service, ServerPart {
    let tls: ListenerTLS
    let logger: Logger

    func run() async throws {
        await cancelWhenGracefulShutdown {
            while (try? await Task.sleep(for: .seconds(2))) != nil { tls.source.look(logger) }
        }
    }

    func reload() async { tls.source.reload(logger) }
    var degradations: [OperationsDoor.Degradation] { tls.degradations() }
    func metrics() -> [MetricFamily] { tls.metrics() }
}

extension ListenerTLS? {
    /// An address of a listener as clients write it: with `https://` where that is spoken.
    func shown(_ address: ListenAddress) -> String { self == nil ? "\(address)" : "https://\(address)" }
}
