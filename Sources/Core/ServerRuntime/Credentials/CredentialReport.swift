package import JSON
package import Logging
package import Metrics
import ServiceLifecycle
package import Settings

/// The one list of credentials that expire soon. It reports those of all parts in the status, the metrics and the log.
package struct CredentialReport: Service, ServerPart {
    /// The most credentials of one kind that are named. The metrics count all of them.
    package static let maxNamed: Int = 20
    private static let logInterval: Duration = .seconds(5)

    private let all: @Sendable () -> [ExpiringCredential]
    private let now: @Sendable () -> Int64
    private let logger: Logger

    /// - Parameters:
    ///   - credentials: Returns all credentials, whether they expire soon or not.
    ///   - now: Returns the Unix time in seconds.
    package init(
        credentials: @escaping @Sendable () -> [ExpiringCredential], now: @escaping @Sendable () -> Int64,
        logger: Logger
    ) {
        all = credentials
        self.now = now
        self.logger = logger
    }

    /// Logs each credential when it enters the list.
    package func run() async {
        await cancelWhenGracefulShutdown {
            var logged: Set<ExpiringCredential> = []
            while (try? await Task.sleep(for: Self.logInterval)) != nil {
                let named: [ExpiringCredential] = problems().flatMap { Self.named($0.credentials) }
                for credential in named where !logged.contains(credential) {
                    logger.warning("\(credential.message(now: now()))")
                }
                logged = Set(named)
            }
        }
    }

    /// Returns the credentials that expire soon or have expired, for every kind. Parts can share a file, so duplicates
    /// are removed.
    private func expiring(
        where isIncluded: (ExpiringCredential) -> Bool
    ) -> [(kind: ExpiringCredential.Kind, credentials: [ExpiringCredential])] {
        let now: Int64 = now()
        let due: Set<ExpiringCredential> = Set(all().filter { $0.reportedDuring.contains(now) && isIncluded($0) })
        return ExpiringCredential.Kind.allCases.map { kind in (kind, due.filter { $0.kind == kind }) }
    }

    private func problems() -> [(kind: ExpiringCredential.Kind, credentials: [ExpiringCredential])] {
        expiring { !$0.isShortLived }
    }

    /// Returns the most urgent ones, in a stable order.
    private static func named(_ credentials: [ExpiringCredential]) -> [ExpiringCredential] {
        func urgency(_ one: ExpiringCredential) -> (Int, Int64, Int) {
            (one.isShortLived ? 1 : 0, one.expiry, one.name.hashValue)
        }
        return Array(credentials.map { ($0, urgency($0)) }.sorted { $0.1 < $1.1 }.prefix(maxNamed).map(\.0))
    }

    /// The list for `/api/v1/status`, which includes short-lived tokens.
    package var summaries: [JSONValue] {
        expiring { _ in true }.flatMap { Self.named($0.credentials) }.map {
            [
                "kind": .string($0.kind.rawValue), "expires": .string($0.expiryText),
                "short_lived": .bool($0.isShortLived), "message": .string($0.message(now: now())),
            ]
        }
    }

    package var degradations: [Degradation] {
        problems().flatMap { _, credentials -> [Degradation] in
            guard let isToken = credentials.first?.isToken else { return [] }
            let what: String = isToken ? "tokens" : "certificates"
            let more: Int = credentials.count - Self.maxNamed
            let lines: [String] =
                Self.named(credentials).map { $0.message(now: now()) } + (more > 0 ? ["\(more) more expire soon"] : [])
            return lines.map { Degradation(what: what, why: $0, isForOperators: isToken) }
        }
    }

    /// The labels name no holder, because the `--metrics` port needs no token.
    package func metrics() -> [MetricFamily] {
        let problems = problems()
        return [
            .gauge(
                "regdns_credentials_expiring",
                "Certificates and tokens that expire soon or have expired, apart from short-lived tokens.", by: "kind",
                problems.map { ($0.kind.rawValue, $0.credentials.count) }),
            .gauge(
                "regdns_credentials_end_timestamp_seconds",
                "Earliest expiry time among the credentials that expire soon, in seconds since the Unix epoch.",
                by: "kind",
                problems.compactMap { kind, credentials in
                    credentials.map(\.expiry).min().map { (kind.rawValue, Int(clamping: $0)) }
                }),
        ]
    }
}
