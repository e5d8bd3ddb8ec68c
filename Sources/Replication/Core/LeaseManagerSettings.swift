/// The configuration of a `LeaseManager`. All times are in milliseconds.
package struct LeaseManagerSettings: Sendable {
    /// This node's name.
    package var node: String
    /// The minimum grace period for a lease whose owner is absent. The grace period is this or half the lease duration,
    /// whichever is greater.
    package var minGrace: Int64 = 10_000
    /// How often heartbeats are forwarded.
    package var batchInterval: Int64 = 250
    /// The most new batches per tick and owner. A longer burst would overflow the receiver's socket buffer.
    package var maxBatchesPerTick: Int = 32
    /// When an unacknowledged batch is retried, measured from its first transmission.
    package var repeats: [Int64] = [250, 500, 1000]
    /// How long to wait for an owner's response before taking over its leases.
    package var adoptAfter: Int64 = 2000
    /// The maximum number of unacknowledged batches.
    package var maxBatchesInFlight = 2_560
    /// How often a successor scans for leases of absent owners.
    package var scanInterval: Int64 = 5000
    /// The shortest gap between two ticks that counts as a process stall.
    package var minPause: Int64 = 1000
    /// The maximum number of overdue leases handled per absent owner and tick.
    package var maxExpiriesPerTick = 2000
    /// The maximum number of handover entries remembered across all owners.
    package var maxHandoverLeases = 262_144
    /// The preservation rules, or nil to expire every lease on time.
    package var preservation: Preservation?

    package init(node: String, preservation: Preservation? = nil) {
        self.node = node
        self.preservation = preservation
    }

    func grace(_ length: Int64) -> Int64 { max(minGrace, length / 2) }
}

/// The thresholds for preserving overdue leases. Mass expiry more likely indicates a network problem than dead
/// instances.
package struct Preservation: Hashable, Sendable {
    /// This node's leases are preserved when more than this percentage, and more than `minLeases`, become overdue
    /// within `window`.
    package var leasesPercent = 15
    package var minLeases = 5
    /// Leases of absent owners are preserved when more than this percentage of members, or all peers, disappear within
    /// `window`.
    package var membersPercent = 30
    package var window: Int64 = 60_000
    /// At most this percentage of a service's instances, or `minInstances` if that is more, expires within `window`.
    package var instancesPercent = 15
    package var minInstances = 5
    /// The maximum preservation time in milliseconds. After it, leases expire at the rate of `instancesPercent`.
    package var max: Int64 = 3_600_000

    package init() {}
}
