/// The definition of one health check. `HealthCheck+JSON.swift` has its format, which the HTTP API, catalog files,
/// backups and the store share.
package struct HealthCheck: Hashable, Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case http, https, tcp, grpc
        /// A passive check: the instance reports its own state at least once per `ttl`.
        case ttl
    }

    package struct Header: Hashable, Sendable {
        /// The most bytes of headers in a probe, in which each value repeats its name.
        package static let maxTotalBytes = 256 << 10
        /// The lowercase names of the connection and framing headers, which the probe sets itself.
        package static let reservedNames: Set<String> = ["connection", "content-length", "transfer-encoding"]

        package var name: String
        package var value: String

        package init(name: String, value: String) {
            self.name = name
            self.value = value
        }
    }

    /// Unique among the checks of an instance.
    package var id: String
    package var kind: Kind
    /// The host to probe, or nil for the instance's own.
    package var host: String?
    /// The port to probe, or nil for the instance's own.
    package var port: Int?

    /// The path and query of an HTTP request.
    package var path = "/"
    package var method = "GET"
    /// A `Host` header replaces the one derived from the target.
    package var headers: [Header] = []
    package var body = ""
    /// The HTTP statuses that pass. If empty, 2xx passes and 429 is a warning.
    package var expectedStatuses: [ClosedRange<Int>] = []
    package var followsRedirects = true

    /// The service name in a gRPC health request. Empty checks the server as a whole.
    package var grpcService = ""
    /// Whether a gRPC probe uses TLS.
    package var grpcUsesTLS = false
    /// The name to send and verify in TLS, or nil for the `Host` header or else the target's host.
    package var tlsServerName: String?
    package var tlsSkipsVerification = false

    package var interval = HealthCheck.defaultInterval
    package var timeout = HealthCheck.defaultTimeout(interval: HealthCheck.defaultInterval)
    /// How long the report of a TTL check is valid.
    package var ttl = Duration.zero
    /// The number of consecutive successes that end the critical state.
    package var rise = HealthCheck.defaultRise
    /// The number of consecutive failures that begin the critical state.
    package var fall = HealthCheck.defaultFall

    package init(id: String, kind: Kind) {
        self.id = id
        self.kind = kind
    }

    package static let defaultInterval = Duration.seconds(10)
    package static let defaultRise = 1
    package static let defaultFall = 2
    package static let minInterval = Duration.milliseconds(100)
    package static let maxInterval = Duration.seconds(86_400)
    package static let maxTimeout = Duration.seconds(30)
    /// The most checks that an instance of the HTTP API or of a source may have.
    package static let maxCount = 16

    /// Two timeouts fit into one interval by default, so a backend that hangs is detected as fast as one that refuses.
    package static func defaultTimeout(interval: Duration) -> Duration {
        // A whole number of milliseconds, like the durations that a client sets.
        let half = Duration.milliseconds(Int64(interval / .milliseconds(2)))
        return min(interval, max(half, .milliseconds(500)), .seconds(5))
    }

    /// Whether regdns sends probes, as opposed to waiting for reports.
    package var isActive: Bool { kind != .ttl }

    /// The longest time between two results.
    package var period: Duration { isActive ? interval : ttl }

    /// Returns whether a result of `other` is also valid for this check, because both probe the same thing.
    package func hasSameTarget(as other: HealthCheck) -> Bool {
        kind == other.kind && host == other.host && port == other.port && path == other.path
            && grpcService == other.grpcService
    }
}
