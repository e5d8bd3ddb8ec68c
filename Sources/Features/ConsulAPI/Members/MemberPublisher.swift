import APISupport
import HTTPServer
import HealthChecks
import RegistryStore

/// Maintains this node's `MemberRecord`.
///
/// A deployment without Consul clients gets no records. In an external store, the first node with such a client writes
/// its record, and the others follow.
struct MemberPublisher {
    private static let renewalMilliseconds: Int64 = 3_600_000
    /// The pause before the same write is repeated, after it has failed or another node has overwritten it.
    private static let retryMilliseconds: Int64 = 10_000

    private let changes: ConsulChanges
    private let membership: NodeMembership
    /// The last write that was attempted, with its monotonic time. A nil record stands for a deletion.
    private var attempt: (record: MemberRecord?, time: Int64)?
    /// Whether the store denied the last write, as it does for a user that was set up for an earlier version.
    private var isDenied = false

    init(changes: ConsulChanges, membership: NodeMembership) {
        self.changes = changes
        self.membership = membership
    }

    /// Writes or deletes the record if that is due.
    mutating func step() async throws(APIError) {
        let local = changes.agent.members.local
        let key = MemberRecord.key(of: local.name)
        let stored = changes.registry.entry(namespace: MemberRecord.namespace, key: key).flatMap { MemberRecord($0) }
        let wanted = needsRecord(local) ? MemberRecord(local) : nil
        if changes.registry.isMirror { membership.setNeedsPresence(wanted != nil, for: "members", isOptional: true) }
        guard wanted != nil || stored != nil else { return }
        let now = changes.clock.monotonicMilliseconds()
        let pause = stored == wanted || isDenied ? Self.renewalMilliseconds : Self.retryMilliseconds
        if let attempt, attempt.record == wanted, now - attempt.time < pause { return }
        // An external store that is still loading would reject the write.
        guard (try? changes.writer.checkContent(failing: "")) != nil else { return }
        (attempt, isDenied) = ((wanted, now), false)
        do {
            try await changes.apply([wanted?.intent ?? .delete(namespace: MemberRecord.namespace, key: key)])
        } catch {
            isDenied = error.detail.contains("denied the write")
            // The permission is optional, unless the operator has set metadata for the other nodes to see.
            if !isDenied || !local.meta.isEmpty { throw error }
        }
    }

    private func needsRecord(_ local: ConsulMember) -> Bool {
        let isInUse = changes.agent.members.isInUse
        if !local.meta.isEmpty { return true }
        guard changes.registry.isMirror else {
            return isInUse && local.gossip.map { $0.address != local.address } == true
        }
        return isInUse || !MemberRecord.entries(in: changes.registry, limit: 1).isEmpty
    }
}
