/// What a result rests on. Earlier releases store no cause, and neither do Consul's checks, so their output decides.
extension CheckResult {
    /// How much a result says about its instance, from least to most.
    enum Evidence: Comparable {
        /// A state that its node has taken over, or cannot confirm at the moment.
        case unverified
        /// A failure that a node concluded from silence while it was cut off.
        case inferred
        /// A response of the backend, a client's report, or silence that a connected node noticed.
        case observed
    }

    /// The start of the output of a TTL check that has missed its heartbeat.
    package static let expiredOutput: String = "TTL expired"

    /// How the output describes a probe without a response.
    private static let silentReasons: [String] = [
        "connection refused", "connection timed out", "no route to host", "network is unreachable", "permission denied",
        "no local address or port is available", "the connection failed", "cannot resolve ", "no response within ",
        "connection reset", "connection closed", "the server closed the connection",
    ]

    /// Why the check fails, or nil if it does not or has no result yet.
    package var failure: FailureCause? {
        guard state == .critical, !output.isEmpty else { return nil }
        if let cause { return cause }
        switch HealthCheck.Kind(rawValue: type) {
        case nil: return type == Self.nodeType ? .silence : .response
        case .ttl: return output.hasPrefix(Self.expiredOutput) ? .silence : .response
        default: break
        }
        if output.hasPrefix("Not probed: ") { return .blocked }
        // The reason follows the summary. What a response body says comes later.
        let reason: Substring = output.firstRange(of: ": ").map { output[$0.upperBound...] } ?? ""
        return Self.silentReasons.contains(where: reason.hasPrefix) ? .silence : .response
    }

    var evidence: Evidence {
        guard passes != 0 else { return .unverified }
        guard let failure else { return .observed }
        // A writer that stores no cause does not say what it could see either.
        return failure != .response && (isolation != nil || cause == nil) ? .inferred : .observed
    }
}
