import APISupport
import Logging
import Metrics
import RegistryStore
import ServerRuntime
import Settings
import Synchronization

/// The certificate of the encrypted DNS listeners. Both the files and their paths can change while the server runs.
final class DNSCertificates: Sendable {
    private let source: Mutex<ReloadableTLS<DNSServerTLS>>
    private let logger: Logger

    init(_ source: ReloadableTLS<DNSServerTLS>, logger: Logger) {
        self.source = Mutex(source)
        self.logger = logger
    }

    private var loaded: ReloadableTLS<DNSServerTLS> { source.withLock { $0 } }

    /// The configuration for a new connection.
    var current: DNSServerTLS { loaded.current(logger: logger) }

    func use(_ source: ReloadableTLS<DNSServerTLS>) { self.source.withLock { $0 = source } }
    func reload() { loaded.reload(logger) }

    /// Reloads the files when they change, until the task is cancelled.
    func watch() async {
        while (try? await Task.sleep(for: .seconds(2))) != nil { loaded.reloadIfChanged(logger: logger) }
    }

    var degradations: [Degradation] { loaded.degradations }
    var credentials: [ExpiringCredential] { loaded.credentials }

    var expiryMetric: MetricFamily {
        .gauge(
            "regdns_dns_tls_certificate_end_timestamp_seconds",
            "Expiry time of the certificate of --dns-tls and --dns-https, in seconds since the Unix epoch.",
            Int(clamping: loaded.certificateExpiry ?? 0))
    }
}
