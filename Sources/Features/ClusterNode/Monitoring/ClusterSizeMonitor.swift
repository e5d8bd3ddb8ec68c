/// Detects when a cluster falls below its expected size, and when it recovers.
package struct ClusterSizeMonitor: Sendable {
    package enum Event: Hashable, Sendable {
        /// The cluster is too small. Reported again whenever the member count changes.
        case missing(present: Int)
        /// The cluster is back to its expected size.
        case whole
    }

    package let wanted: Int
    /// The last reported member count, or nil while no members are missing.
    private var reported: Int?

    package init(wanted: Int) { self.wanted = wanted }

    /// Records the current number of members, including this node, and returns the event to report, if any.
    package mutating func check(_ present: Int) -> Event? {
        guard present < wanted else { return reported.take() == nil ? nil : .whole }
        guard reported != present else { return nil }
        reported = present
        return .missing(present: present)
    }
}
