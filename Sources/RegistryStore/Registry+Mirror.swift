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

    /// Returns the writes that `intents` would cause, without changing anything. Throws the same errors as the built-in
    /// store would.
    package func plan(_ intents: [Intent]) throws(RegistryError) -> [PlannedWrite] {
        try locked { (state) throws(RegistryError) in
            let plan = try state.core.dryRun(intents, isOperatorRestore: OperatorRestore.isActive, now: clock.now)
            for case .delete(let entry, _) in plan where isMirror {
                for observer in state.observers { observer.registryWillDelete(entry) }
                state.recorders.expect(.delete(entry))
            }
            for case .deleteRange(_, _, _, let entries) in plan where isMirror {
                for entry in entries { state.recorders.expect(.delete(entry)) }
            }
            for case .put(_, _, let lease, _, let planned, _) in plan where isMirror {
                state.recorders.expect(.put(planned, lease))
            }
            return plan
        }
    }
}
