/// Why a probe failed, as far as that decides whether another node could have passed.
package enum ProbeFailure: Hashable, Sendable {
    /// The node did not connect, which may be its own fault.
    case unreachable
    /// The backend accepted the connection, and then responded with an error or not at all.
    case backend

    private static let connectErrors = [
        "connection refused", "connection timed out", "no route to host", "network is unreachable", "permission denied",
        "no local address or port is available", "the connection failed", "cannot resolve ",
    ]

    /// Classifies the output of a failed probe, because that is all that is stored, also by earlier releases.
    package init(output: String) {
        // The reason follows the summary. What a response body says comes later.
        let reason = output.firstRange(of: ": ").map { output[$0.upperBound...] } ?? ""
        let isUnreachable = output.hasPrefix("Not probed: ") || Self.connectErrors.contains(where: reason.hasPrefix)
        self = isUnreachable ? .unreachable : .backend
    }
}
