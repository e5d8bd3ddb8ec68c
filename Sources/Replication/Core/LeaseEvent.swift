package import RegistryStore

/// An input to `LeaseManager`.
package enum LeaseEvent: Sendable {
    /// The live members that speak this protocol, including this node.
    case members([String])
    /// Sent every 50 to 100 ms, and before any other event after a stall.
    case tick
    /// Heartbeats received here for leases that other nodes own (`Registry.takeHeartbeats`).
    case heartbeats([ForwardedHeartbeat])
    /// A peer's heartbeat batch was applied to the leases that this node owns (`Registry.renewForwarded`). `refused`
    /// holds the rest (`RenewFrame.renewals`).
    case renewed(batch: UInt64, from: String, refused: [RenewFrame.Renewal])
    /// A peer responded to a heartbeat batch.
    case answered(RenewResponseFrame, from: String)
    /// This node's overdue leases (`Registry.dueLeases`), with the number it owns and preserves (`Registry.ownLeases`).
    /// While `preserves` is true, send this even if none is due.
    case due([DueLease], ownCount: Int, preservedCount: Int = 0)
    /// A leaving node reported the remaining time of its leases.
    case handover([Handover], from: String)
    /// This node is leaving.
    case leaving
}

/// An action that `LeaseManager` asks its driver to perform.
package enum LeaseEffect: Hashable, Sendable {
    /// Sends a frame to a member.
    case send(Frame, to: String)
    /// Calls `Registry.adopt`. If `syncWith` is set, syncs with that peer first, because it may know that the lease has
    /// expired.
    case adopt([LeaseID], syncWith: String?)
    /// Calls `Registry.expire`.
    case expire([LeaseID], of: String)
    /// Calls `Registry.preserve` for overdue leases that must not expire yet.
    case preserve([LeaseID], of: String)
    /// Calls `Registry.endPreserving`, because this node no longer tracks that owner's leases.
    case endPreserving(of: String)
    /// Calls `Registry.extendLeases(afterPause:)`. This must happen before anything expires.
    case extendOwn(afterPause: Int64)
}

/// The read-only view of the registry that `LeaseManager` needs.
package protocol LeaseReader {
    /// Returns the names of the nodes that own leases.
    func ownerNodes() -> [String]
    func leases(ownedBy ownerNode: String) -> [LeaseInfo]
    /// Describes those of `ids` that the given node still owns.
    func describe(_ ids: [LeaseID], ownedBy ownerNode: String) -> [DueLease]
    func lease(_ id: LeaseID) -> LeaseInfo?
}

extension Registry: LeaseReader {}
