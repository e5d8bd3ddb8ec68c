import RegistryStore

extension CheckResult {
    /// How the output of earlier releases, which store no cause, describes a probe without a response.
    private static let silentReasons: [String] = [
        "connection refused", "connection timed out", "no route to host", "network is unreachable", "permission denied",
        "no local address or port is available", "the connection failed", "cannot resolve ", "no response within ",
        "connection reset", "connection closed", "the server closed the connection",
    ]

    /// Why the check's probes fail, or nil if they do not or none has finished.
    var failure: FailureCause? {
        guard state == .critical, !output.isEmpty else { return nil }
        if let cause { return cause }
        if output.hasPrefix("Not probed: ") { return .blocked }
        // The reason follows the summary. What a response body says comes later.
        let reason: Substring = output.firstRange(of: ": ").map { output[$0.upperBound...] } ?? ""
        return Self.silentReasons.contains(where: reason.hasPrefix) ? .silence : .response
    }
}
