import Synchronization

/// The interface for mirroring an external store. These methods require `isMirror`.
extension Registry {
    /// Applies changes from the external store as one atomic batch.
    ///
    /// - Parameters:
    ///   - spaces: The changes by namespace, in the order in which the batch should list them. Each namespace may
    ///     appear only once.
    ///   - revision: The external store's revision.
    ///   - restarts: Whether the changes come from a full relist. Resumable history then starts here, and the revision
    ///     may go backwards.
    @discardableResult
    package func mirror(spaces: [MirroredSpace], revision: Int64, restarts: Bool = false) -> MirrorReceipt {
        let (notifications, receipt) = locked { state in
            let beyondLimit = state.core.counters.remoteBeyondLimit
            let result = state.core.mirror(spaces, revision: revision, restarts: restarts, now: clock.now)
            var notifications = state.publish([result.outcome])
            // Wake all waiters, because the revisions that they are waiting for belong to the old history.
            if restarts { notifications.waiters += state.waiters.takeAll() }
            let receipt = MirrorReceipt(
                receipt: result.outcome.receipt, newLeases: result.newLeases, refused: result.refused,
                lacksRoom: state.core.counters.remoteBeyondLimit > beyondLimit)
            return (notifications, receipt)
        }
        finish(notifications)
        return receipt
    }

    /// Applies external changes to the default namespace only.
    @discardableResult
    package func mirror(_ changes: [MirrorChange], revision: Int64, restarts: Bool = false) -> MirrorReceipt {
        mirror(spaces: [MirroredSpace(.default, changes)], revision: revision, restarts: restarts)
    }

    /// Records a lease's duration and remaining time, in milliseconds, as reported by the external store.
    ///
    /// TTLs are capped at the remaining time. If the entries outlive it, the lease must have been renewed, and TTLs are
    /// capped at half its duration. Returns false if no local key uses the lease.
    @discardableResult
    package func setMirroredLease(
        _ id: LeaseID, lengthMilliseconds: Int64, remainingMilliseconds: Int64
    ) -> Bool {
        locked { state in
            state.core.setMirroredLease(
                id, length: lengthMilliseconds, remaining: remainingMilliseconds, now: clock.now)
        }
    }

    /// Marks a mirrored lease as suspended. Returns false if no local key uses it.
    ///
    /// - Parameter renewedAt: The time of the last renewal, in Unix milliseconds.
    @discardableResult
    package func suspendMirroredLease(_ id: LeaseID, lengthMilliseconds: Int64, renewedAt: Int64) -> Bool {
        locked { $0.core.suspendMirroredLease(id, length: lengthMilliseconds, renewedAt: renewedAt) }
    }

    /// Records an external value that cannot be stored as an entry, under its key in the external store.
    package func noteSkipped(_ value: SkippedValue) {
        locked { $0.core.skipped.add(value) }
        onSkippedValue?(value)
    }

    /// Removes a record made by `noteSkipped`.
    package func forgetSkipped(_ namespace: Namespace, _ key: [UInt8]) {
        locked { $0.core.skipped.remove(namespace, key) }
    }

    /// A description of the first violated invariant, or nil if there is none. O(n log n). For tests.
    package var inconsistency: String? { state.withLock { $0.core.checkInvariants() } }

    /// Returns whether any key in the mirror uses the lease.
    package func hasLease(_ id: LeaseID) -> Bool { locked { $0.core.leases.slot(of: id) != nil } }

    /// Returns the deadline that the external store has reported for a lease, in Unix milliseconds, or 0 if there is
    /// none. Renewals through other nodes may have moved it.
    package func knownDeadline(of id: LeaseID) -> Int64 {
        locked { state in state.core.leases.slot(of: id).flatMap(state.core.leases.reportedDeadline) ?? 0 }
    }

    /// Returns the lease that `mirror` would report as expired for the removal of these entries, if there is one.
    package func leaseEnded(byRemoving entries: [Entry]) -> LeaseID? {
        locked { state in state.core.endedLeases(removing: entries, now: clock.now).first.map(state.core.leases.id) }
    }

    /// Returns the writes that `intents` would cause, without changing anything. Throws the same errors as the built-in
    /// store would.
    package func plan(_ intents: [Intent]) throws(RegistryError) -> [PlannedWrite] {
        try locked { (state) throws(RegistryError) in
            let plan = try state.core.dryRun(intents, isOperatorRestore: OperatorRestore.isActive, now: clock.now)
            if isMirror { state.core.expect(plan.flatMap(\.expectedWrites), now: clock.monotonicMilliseconds()) }
            return plan
        }
    }

    /// Announces writes that reach the external store without `plan`.
    package func expect(_ writes: [ExpectedWrite]) {
        guard !writes.isEmpty else { return }
        locked { $0.core.expect(writes, now: clock.monotonicMilliseconds()) }
    }

    /// The number of this node's writes that it could not recognize, because too many were on their way.
    package var unrecognizedWriteCount: Int { locked { $0.core.expectedWrites.droppedCount } }
}
