/// Detects when a cluster falls below its expected size, and when it recovers.
struct ClusterSizeMonitor: Sendable {
    enum Event: Hashable, Sendable {
        /// The cluster is too small. Reported again whenever the member count changes.
        case missing(present: Int)
        case whole
    }

    let wanted: Int
    /// The last reported member count, or nil while no members are missing.
    private var told: Int?

    init(wanted: Int) { self.wanted = wanted }

    /// Records the current number of members, including this node, and returns the event to report, if any.
    mutating func check(_ present: Int) -> Event? {
        guard present < wanted else { return told.take() == nil ? nil : .whole }
        guard told != present else { return nil }
        told = present
        return .missing(present: present)
    }
}
