/// Receives the entries that a sync session is about to discard, before any of them is removed.
/// `DurableEntry.ownLease` describes each entry's lease, even a shared one.
///
/// It is called without the registry's lock. Returning false cancels the discard, and a later session tries again.
package typealias DiscardHandler = @Sendable ([DurableEntry]) -> Bool

/// Catching up after peers have forgotten the tombstones of deletes that this node missed.
///
/// Elapsed time alone never removes an entry. An entry is discarded only if a peer's causal context contains its write
/// and that peer no longer has it.
extension Registry {
    /// Returns how long this node has not synced with any peer, in milliseconds, if that is longer than the shortest
    /// tombstone retention. Each such period is returned once.
    package func takeIsolation() -> Int64? {
        locked { state in
            guard let lastSync = state.core.lastSync else { return nil }
            let now = clock.monotonicMilliseconds()
            guard now &- lastSync > limits.tombstoneMilliseconds else { return nil }
            state.core.lastSync = now
            return now &- lastSync
        }
    }

    /// While true, a repair session only discards what the peer has deleted and fetches what is new. It does not
    /// restore entries that were deleted here, because the peer may be the outdated one.
    package func setRejoining(_ isRejoining: Bool) { locked { $0.core.isRejoining = isRejoining } }

    package func setDiscardHandler(_ handler: @escaping DiscardHandler) { locked { $0.discardHandler = handler } }

    /// Updates `session.orphans` with a page. Only a repair shows all keys that the sender has.
    func findOrphans(with page: SyncPage, in session: inout SyncSession) {
        guard session.isRepairing, let context = session.resetContext else { return }
        if page.opening != nil {
            for (dot, base) in locked({ $0.core.bases.dots }) where context.contains(base) && !context.contains(dot) {
                if let entry = locked({ $0.core.entry(withDot: dot) }) { session.orphans[EntryKey(entry)] = dot }
            }
        }
        guard !session.orphans.isEmpty else { return }
        for operation in page.operations { session.orphans[EntryKey(operation.namespace, operation.key)] = nil }
    }

    /// Entries examined per hold of the lock.
    private static let discardSteps = 2000

    /// Discards the entries that are in a peer's context but not among its live entries.
    ///
    /// - Returns: false if the discard handler refused.
    func discard(seenIn context: CausalContext, live: DotSet, _ progress: inout SyncProgress) -> Bool {
        if let handler = locked({ $0.discardHandler }) {
            let entries = entriesToDiscard(seenIn: context, live: live)
            guard entries.isEmpty || handler(entries) else { return false }
        }
        var position: Dot? = .first
        while let from = position {
            let (notifications, resume, reasserted) = locked { state in
                let result = state.core.drop(
                    from: from, context: context, live: live, steps: Self.discardSteps, now: clock.now)
                return (state.publish([result.outcome]), result.resume, result.reasserted)
            }
            finish(notifications)
            progress.reasserted += reasserted
            progress.dropped += notifications.outcomes[0].receipt.changes.count - reasserted
            progress.receipt.add(notifications.outcomes[0].receipt)
            position = resume
            state.yieldToWaiters()
        }
        return true
    }

    private func entriesToDiscard(seenIn context: CausalContext, live: DotSet) -> [DurableEntry] {
        var entries: [DurableEntry] = []
        var position: Dot? = .first
        while let from = position {
            let (found, resume) = locked { state -> ([DurableEntry], Dot?) in
                let now = clock.now
                let stale = state.core.staleEntries(from: from, context: context, live: live, steps: Self.discardSteps)
                var found: [DurableEntry] = []
                for entry in stale.entries where !state.core.isRenewedLocally(entry, now: now) {
                    let lease = entry.lease == nil ? nil : state.core.leases.durableLease(entry.deadlineSlot)
                    found.append(DurableEntry(entry, ownLease: lease))
                }
                return (found, stale.resume)
            }
            entries += found
            position = resume
            state.yieldToWaiters()
        }
        return entries
    }
}
