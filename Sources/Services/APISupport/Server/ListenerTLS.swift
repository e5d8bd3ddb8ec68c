package import HTTPServer
package import Logging
package import Metrics
import NIOCore
import RegistryStore
package import ServerRuntime
import ServiceLifecycle
package import Settings
package import TLS

/// The TLS configuration of the HTTP and etcd listeners, and the files that it is loaded from.
package struct ListenerTLS: Sendable {
    fileprivate let source: ReloadableTLS<ServerTLS>

    /// Loads the configured files. Returns nil if TLS is not configured.
    init?(_ values: SettingValues) throws(UserError) {
        let files = try CertificateFiles.ofListeners(values)
        guard let first = files.first else { return nil }
        guard files.certificate != nil else {
            throw UserError(
                what: "\(first.location) \(first.path)", why: "TLS requires a server certificate",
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
    package func hooks(flag: String, logger: Logger) -> TLSHooks {
        TLSHooks(flag: flag, logger: logger) { [source] in source.current(logger: logger) }
    }

    // MARK: Status and metrics

    func metrics() -> [MetricFamily] {
        [
            .gauge(
                "regdns_tls_certificate_end_timestamp_seconds",
                "Expiry time of the --tls-cert certificate, in seconds since the Unix epoch.",
                Int(clamping: source.certificateExpiry ?? 0))
        ]
    }
}

/// Reloads the listeners' TLS files when they change, renews the node's own certificate, and reports on its expiry.
package struct ListenerTLSPart: Service, ServerPart {
    private let tls: ListenerTLS
    private let logger: Logger

    /// Returns nil if the listeners do not use TLS.
    package init?(_ configuration: HTTPConfiguration, context: ServerContext) {
        guard let tls = configuration.tls else { return nil }
        self.tls = tls
        logger = context.logs.logger("main")
    }

    package func run() async throws {
        await cancelWhenGracefulShutdown {
            while (try? await Task.sleep(for: .seconds(2))) != nil { tls.source.reloadIfChanged(logger: logger) }
        }
    }

    package func reload() async { tls.source.reload(logger) }
    package var degradations: [Degradation] { tls.source.degradations }
    package var credentials: [ExpiringCredential] { tls.source.credentials }
    package func metrics() -> [MetricFamily] { tls.metrics() }
}

extension TLSHooks {
    /// Creates hooks that log failed handshakes at a limited rate.
    ///
    /// - Parameters:
    ///   - flag: The listener's flag, for log messages.
    ///   - current: Returns the configuration for a new connection.
    package init(flag: String, logger: Logger, current: @escaping @Sendable () -> ServerTLS) {
        let warnings = WarningLimiter(intervalMilliseconds: 60_000, now: RegistryClock.system.monotonicMilliseconds)
        self.init(
            secure: { try current().secure($0, position: .first) },
            isHandshakeComplete: { $0 is TLSHandshakeResult },
            whenFailed: { peer, reason in
                warnings.warn(
                    logger, "handshake", "\(flag): TLS handshake with \(peer ?? "a client") failed: \(reason)")
            })
    }
}

extension ListenerTLS? {
    /// Formats a listener address for clients, with `https://` if TLS is enabled.
    package func shown(_ address: ListenAddress) -> String { self == nil ? "\(address)" : "https://\(address)" }
}
