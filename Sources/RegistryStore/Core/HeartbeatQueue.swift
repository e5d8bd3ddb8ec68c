/// A heartbeat that this node received for a lease that another node owns.
package struct ForwardedHeartbeat: Hashable, Sendable {
    package var id: LeaseID
    /// The name of the node that owns the lease.
    package var ownerNode: String
    /// The time of receipt, in monotonic milliseconds.
    package var at: Int64

    package init(id: LeaseID, ownerNode: String, at: Int64) {
        self.id = id
        self.ownerNode = ownerNode
        self.at = at
    }
}

/// Heartbeats waiting to be forwarded to their leases' owners: at most one per lease and `maxHeartbeats` in total.
///
/// If the queue is full, this node takes ownership of the lease instead, which costs a write but loses nothing.
struct HeartbeatQueue {
    private(set) var waiting: [LeaseID: ForwardedHeartbeat] = [:]
    let maxHeartbeats: Int

    func hasRoom(for id: LeaseID) -> Bool { waiting.count < maxHeartbeats || waiting[id] != nil }

    mutating func add(_ heartbeat: ForwardedHeartbeat) { waiting[heartbeat.id] = heartbeat }

    /// Removes and returns all queued heartbeats.
    mutating func takeAll() -> [LeaseID: ForwardedHeartbeat] {
        defer { waiting = [:] }
        return waiting
    }
}

extension StoreCore {
    /// Returns whether a heartbeat for this lease can be forwarded to its owner.
    func canForward(_ slot: UInt32) -> Bool {
        guard let forwarding, !leases.isOwnedLocally(slot), !leases.isMirrored(slot), !leases.isSuspended(slot) else {
            return false
        }
        return forwarding.hasRoom(for: leases.id(slot))
    }

    /// Queues a heartbeat for forwarding. Returns false if it cannot be forwarded.
    mutating func forward(_ slot: UInt32, now: Moment) -> Bool {
        guard canForward(slot) else { return false }
        let id = leases.id(slot)
        // The batch that renewed the lease may also have ended it.
        guard id.rawValue != 0 else { return false }
        leases.recordHeartbeat(slot, at: now.monotonic)
        forwarding?.add(ForwardedHeartbeat(id: id, ownerNode: leases.ownerNodeName(slot), at: now.monotonic))
        return true
    }

    /// Takes ownership of a running lease. Returns nil if this node already owns it.
    ///
    /// This is allowed even on a fenced node. The owner may have rejected the forwarded heartbeats only because this
    /// node's clock made them look old, and the new version does not depend on the clock.
    mutating func adopt(_ id: LeaseID, now: Moment) throws(RegistryError) -> Outcome? {
        guard let slot = leases.slot(of: id) else { throw .unknownLease(id) }
        guard !leases.isOwnedLocally(slot) else { return nil }
        var batch = beginBatch()
        adopt(slot, &batch, now: now)
        return commit(batch, now: now)
    }
}
