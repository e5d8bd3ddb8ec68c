import Synchronization

/// This node's revision sequence, `StoreCore.revisionSequence`. See `RevisionSequence` for the rules.
extension Registry {
    /// Classifies a revision supplied by a client.
    package func status(ofRevision number: Int64) -> RevisionStatus {
        state.withLock { $0.core.revisionSequence.status(of: number, current: $0.core.revision) }
    }

    /// Returns whether a watch from this revision would miss nothing, provided that the change feed goes back far
    /// enough.
    package func canFollow(fromRevision number: Int64) -> Bool {
        state.withLock { $0.core.revisionSequence.canFollow(from: number, current: $0.core.revision) }
    }

    /// Whether this node issues the clock-based revisions of a gossip cluster.
    package var followsClock: Bool { state.withLock { $0.core.revisionSequence.followsClock } }

    /// Starts the revision sequence, or continues a restored one. Call this before serving clients, and not for a
    /// mirror.
    ///
    /// - Parameters:
    ///   - start: The Unix time in milliseconds from which the first revision is derived, if there is none yet.
    ///   - marker: This node's revision marker in a gossip cluster, or 0 for a standalone node.
    package func beginRevisions(at start: Int64, marker: UInt8) {
        move { core, clock in
            let first = ClusterRevisions.byClock(like: 0, unixMilliseconds: start)
            let revision = core.revisionSequence.revisionRanges.isEmpty ? max(core.revision, first - 1) : core.revision
            return core.revisionSequence.continueSequence(
                from: revision, marker: marker, unixMilliseconds: clock.unixMilliseconds)
        }
    }

    /// Restricts this node's revisions to a time slot, because other nodes have the same marker. Revisions outside the
    /// time slot are foreign from now on, including earlier ones of this node: their clients read the current state
    /// again.
    package func setRevisionTimeSlot(_ timeSlot: RevisionTimeSlot) {
        guard state.withLock({ $0.core.revisionSequence.timeSlot != timeSlot }) else { return }
        move { core, _ in
            core.revisionSequence.timeSlot = timeSlot
            let current = core.revision
            guard core.revisionSequence.status(of: current, current: current) == .unknown else { return current }
            return core.revisionSequence.leap(above: current, last: current)
        }
    }

    /// Advances the revision past one that this node did not issue, so that the rejected client can list again and
    /// resume here. Returns the current revision, which is unchanged if `foreign` is too far ahead.
    ///
    /// All tenants share the revision counter. The default tenant can advance it past any revision that a node could
    /// have issued. Other tenants can only do so in a gossip cluster, and only to shortly ahead of the clock.
    package func revision(above foreign: Int64, for tenant: Namespace = .default) -> Int64 {
        move { core, clock in
            let now = clock.unixMilliseconds()
            let isAllowed =
                tenant.hasSameTenant(as: .default)
                ? foreign <= ClusterRevisions.highestPlausible(unixMilliseconds: now)
                : core.revisionSequence.followsClock
                    && foreign <= ClusterRevisions.maxTenantRevision(unixMilliseconds: now)
            guard foreign >= core.revision, isAllowed else { return core.revision }
            return core.revisionSequence.leapForClient(above: foreign, last: core.revision)
        }
    }

    /// Moves to the revision that `choose` returns, and notifies observers with an empty batch.
    @discardableResult
    private func move(_ choose: (inout StoreCore, RegistryClock) -> Int64) -> Int64 {
        let notifications = state.withLock { state -> PendingNotifications in
            let revision = choose(&state.core, clock)
            var outcome = StoreCore.Outcome(receipt: Receipt(revision: revision, changes: []))
            if revision != state.core.revision {
                state.core.setRevision(revision)
                outcome.batch = ChangeBatch(revision: revision, changes: [])
            }
            return state.publish([outcome])
        }
        finish(notifications)
        return notifications.revision
    }

    /// Like `changes`, but also returns the revision that the batches bring the caller up to. That is the store's
    /// revision unless more changes remain.
    package func changesAndRevision(after: Int64, limit: Int) throws(RegistryError) -> (
        batches: [ChangeBatch], through: Int64
    ) {
        let (part, current) = try locked { (state) throws(RegistryError) in
            (try state.core.part(after: after, limit: limit), state.core.revision)
        }
        return (part.batches, part.count < limit ? current : part.lastRevision ?? current)
    }

    // MARK: Persistence

    /// Restores persisted content like `restore(_:isRenamed:)`, and continues its revision sequence.
    ///
    /// - Parameters:
    ///   - history: The persisted change history, or nil if it is missing or incomplete. Without it, the restart acts
    ///     as a compaction and clients must read the current state again.
    ///   - reserved: The highest revision that clients may have seen, or nil if every revision that they saw was
    ///     persisted.
    package func restore(
        _ content: consuming DurableContent, history: consuming DurableHistory?, isRenamed: Bool, above reserved: Int64?
    ) -> Int {
        state.withLock { state in
            guard let history = copy history else {
                // A damaged file may have lost its revision reservation but not its entries.
                let maxRevision = content.entries.lazy.compactMap { $0.revisions?.modified }.max() ?? 0
                return state.core.startNewRange(above: max(reserved ?? 0, maxRevision), clock)
            }
            state.core.revisionSequence.restore(history.revisionRanges, unixMilliseconds: clock.unixMilliseconds)
            state.core.setRevision(history.revision)
        }
        let refused = restore(consume content, isRenamed: isRenamed)
        state.withLock { state in
            if var history = history.take() {
                state.core.setRevision(history.revision)
                state.core.restoreFeed(from: &history)
                if let reserved { state.core.startNewRange(above: reserved, clock) }
            } else if state.core.feed.compactedRevision > 0 {
                // Move past the compacted revision, so that a new watch that resumes from the current revision is not
                // rejected.
                state.core.startNewRange(above: state.core.revision, clock)
            }
        }
        return refused
    }

    /// Returns a page of the change history to persist: the changes after `revision`, or all available ones if some of
    /// those were compacted.
    ///
    /// - Parameter limit: The approximate number of changes per page.
    /// - Returns: The batches and the range of revisions that they cover.
    package func historyToPersist(after revision: Int64?, through last: Int64, limit: Int = 1024) -> HistoryPage {
        locked { state -> HistoryPage in
            let known = state.core.feed.compactedRevision
            let start = min(max(revision ?? known, known), last)
            var batches = state.core.feed.batches(after: start, limit: limit)
            let reached = batches.last?.revision ?? last
            let count = batches.reduce(0) { $0 + $1.changes.count }
            state.core.steps.add(count)
            let isComplete = reached >= last || count < limit
            batches.removeAll { $0.revision > last }
            return HistoryPage(
                after: start, through: isComplete ? last : reached, batches: batches, compacted: known,
                revisionRanges: state.core.revisionSequence.revisionRanges)
        }
    }

    /// Returns journal records for entries that must be persisted again because only their revisions changed. Entries
    /// that have been written since are omitted.
    package func notes(of entries: [(namespace: Namespace, key: [UInt8], modified: Int64)]) -> [JournalRecord] {
        locked { state -> [JournalRecord] in
            state.core.steps.add(entries.count)
            return entries.compactMap { location in
                guard let entry = state.core.entry(location.namespace, key: location.key),
                    entry.modRevision == location.modified
                else { return nil }
                return .put(entry, ownLease: state.core.leases.ownLease(of: entry))
            }
        }
    }
}

/// A page of the change history, for persistence.
package struct HistoryPage: Sendable {
    /// Every change after this revision is in this page or a later one.
    package let after: Int64
    package let through: Int64
    package let batches: [ChangeBatch]
    /// The revision through which the store's history has been compacted.
    package let compacted: Int64
    /// The ranges of revisions that this node has issued.
    package let revisionRanges: [RevisionRange]
}

extension StoreCore {
    /// Starts a new range of revisions above both `number` and the clock, because changes that clients saw may have
    /// been lost.
    fileprivate mutating func startNewRange(above number: Int64, _ clock: RegistryClock) {
        let last = revision
        let known = max(number, last)
        let byClock = ClusterRevisions.byClock(like: known, unixMilliseconds: clock.unixMilliseconds())
        setRevision(revisionSequence.leap(above: max(known, byClock &- 1), last: last))
    }
}
