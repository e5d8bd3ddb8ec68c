/// Decides from periodic observations whether a node of a release up to 0.3.0 holds the registry.
struct OlderPeers {
    /// How long an absent node still counts. It may be restarting, or have been replaced under another name.
    private static let absenceMilliseconds: Int64 = 600_000

    private let confirmationMilliseconds: Int64
    private var seen: [String: (first: Int64, last: Int64)] = [:]

    /// - Parameter confirmationMilliseconds: How long a node must appear older before it counts.
    init(confirmationMilliseconds: Int64) { self.confirmationMilliseconds = confirmationMilliseconds }

    var isEmpty: Bool { !seen.values.contains(where: isConfirmed) }

    /// Records which nodes are running at a monotonic time.
    mutating func observe(older: [String], current: [String], at now: Int64) {
        for name in current { seen[name] = nil }
        for name in older { seen[name] = (seen[name]?.first ?? now, now) }
        seen = seen.filter { now - $1.last <= (isConfirmed($1) ? Self.absenceMilliseconds : 0) }
    }

    private func isConfirmed(_ times: (first: Int64, last: Int64)) -> Bool {
        times.last - times.first >= confirmationMilliseconds
    }
}
