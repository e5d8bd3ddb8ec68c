package import DNSClient
package import DNSWire

/// The health, latency and errors of one upstream server. Counts start when the server is first configured.
package struct UpstreamStatistics: Hashable, Sendable {
    /// The state of a server, judged by its most recent queries.
    package enum Health: String, CaseIterable, Sendable {
        /// The server responded to its last query, or has not been queried yet.
        case healthy
        /// The last query timed out or could not be sent.
        case unresponsive
        /// The server responds with REFUSED, and has not recently given any other response.
        case refusing
        /// The server returns SERVFAIL or another error for every query, including a probe.
        case failing
        /// The server forwards queries back to this one, and is not used.
        case looping
    }

    package let address: UpstreamAddress
    /// Whether the server is one of the default upstreams.
    package var isDefault = false
    /// The forward zones and stub zones that use the server.
    package var zones: [OwnerName] = []
    /// The zones for which the server is down. The root stands for the default upstreams.
    var downZones: [OwnerName] = []
    package var health = Health.healthy
    /// The moving average of the response time, or nil before the first response.
    package var smoothedLatency: Duration?
    /// The total response time of `latencyCount` responses.
    package var latencySum = Duration.zero
    /// The number of responses, with any RCODE.
    package var latencyCount = 0
    /// The number of messages sent, including retries.
    package var queries = 0
    /// The number of failed attempts. Kinds that never occurred are omitted.
    package var errors: [UpstreamFailure.Kind: Int] = [:]
    /// The most recent failure, even if the server has recovered.
    package var lastError: UpstreamFailure?

    /// Adds the statistics of the server on one route. It counts as down if it is down on any.
    ///
    /// - Parameter zone: Nil for the default upstreams.
    mutating func add(_ other: UpstreamStatistics, of zone: OwnerName?) {
        if let zone { zones.append(zone) } else { isDefault = true }
        if other.health != .healthy { downZones.append(zone ?? .root) }
        if health == .healthy { (health, lastError) = (other.health, other.lastError ?? lastError) }
        smoothedLatency = smoothedLatency ?? other.smoothedLatency
        latencySum += other.latencySum
        latencyCount += other.latencyCount
        queries += other.queries
        errors.merge(other.errors, uniquingKeysWith: +)
    }

    package init(address: UpstreamAddress) { self.address = address }
}

/// The reason why an attempt at one server gave no usable response.
package struct UpstreamFailure: Hashable, Sendable {
    /// The class of a failure. The raw values are metric labels.
    package enum Kind: String, CaseIterable, Sendable {
        /// No response arrived in time.
        case timeout
        /// The server is unreachable, or it refused or closed the connection.
        case network
        /// The TLS handshake failed, for example because of the certificate.
        case tls
        /// A DNS over HTTPS server returned an error status or something other than a DNS message.
        case http
        /// The response was REFUSED.
        case refused
        /// The response was SERVFAIL.
        case servfail
        /// The response was a referral, did not answer the query, or had another error RCODE.
        case invalid
    }

    package let kind: Kind
    /// A description for operators, such as "connection refused".
    package let message: String

    package init(_ kind: Kind, _ message: String) {
        self.kind = kind
        self.message = message
    }
}
