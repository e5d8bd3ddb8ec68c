/// Decides what a node owes the clients of an external store in which leases kept running while no node could renew
/// them.
///
/// The nodes renew one shared *contact mark* in the store. Its age is how long none of them has reached the store, so
/// that none can have accepted a heartbeat or a delete. All times are in milliseconds.
package enum StoreOutage {
    package enum Recovery: Hashable, Sendable {
        /// There was no outage, or another node has dealt with it.
        case none
        /// Restart the leases that are still running. Other nodes served for longer than this one, so its mirror may
        /// have instances that were deleted.
        case extend
        /// Also write back the mirrored entries whose leases ran out.
        case restore
    }

    /// How often each node reads the mark, and renews it if it is older than this.
    package static let pollMilliseconds: Int64 = 1_000
    /// The shortest time without contact that counts as an outage.
    package static let minMilliseconds: Int64 = 4_000
    /// How much earlier than the others a node may have had its last contact, because they poll at different times.
    package static let slackMilliseconds: Int64 = 3_000
    /// How long the mark lasts. A longer outage is not compensated.
    package static let markMilliseconds: Int64 = 86_400_000

    /// - Parameters:
    ///   - idle: The age of the mark, or nil if the store has none, as after it has lost its data.
    ///   - away: The time since this node's last contact, or nil if it has just started.
    package static func recovery(idle: Int64?, away: Int64?) -> Recovery {
        guard let idle, let away, idle >= minMilliseconds else { return .none }
        return away - idle <= slackMilliseconds ? .restore : .extend
    }
}

extension Registry {
    /// Returns whether an entry's lease measures heartbeats, as that of an instance or a TTL check does. The lease of a
    /// session or a plain key may guard a lock, which must stay ended once its store has ended it.
    package func awaitsHeartbeats(_ entry: Entry) -> Bool {
        entry.lease != nil
            && (entry.isVisibleInstance || entry.namespace.kind == .health || limits.apis.isHeartbeat(entry))
    }
}
