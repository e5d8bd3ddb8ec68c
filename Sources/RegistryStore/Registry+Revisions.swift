import Synchronization

/// The row of revisions that this node gives; `RevisionRow` says how it goes.
extension Registry {
    /// What a revision means that a client names.
    package func meaning(ofRevision number: Int64) -> RevisionMeaning {
        state.withLock { $0.core.row.meaning(of: number, current: $0.core.revision) }
    }

    /// Whether who asks for what happened from a revision on can be told all of it, as far as the feed goes back.
    package func canFollow(fromRevision number: Int64) -> Bool {
        state.withLock { $0.core.row.canFollow(from: number, current: $0.core.revision) }
    }

    /// Whether revisions are those of a gossip cluster.
    package var followsClock: Bool { state.withLock { $0.core.row.followsClock } }

    /// Begins the row, or goes on with that of an earlier process. To be called before clients are served, and not for
    /// a mirror.
    ///
    /// - Parameters:
    ///   - start: Unix milliseconds from which the first revision follows, where there is none yet.
    ///   - mark: this node's in a gossip cluster; 0 for a node alone.
    package func beginRevisions(at start: Int64, mark: UInt8) {
        move { core, clock in
            let first = CommonRevisions.byClock(like: 0, unixMilliseconds: start)
            let revision = core.row.stretches.isEmpty ? max(core.revision, first - 1) : core.revision
            return core.row.goOn(from: revision, mark: mark, unixMilliseconds: clock.unixMilliseconds)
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
                tenant.isOfSameTenant(as: .default)
                ? foreign <= CommonRevisions.greatestBelieved(unixMilliseconds: now)
                : core.row.followsClock && foreign <= CommonRevisions.greatestForTenants(unixMilliseconds: now)
            guard foreign >= core.revision, isAllowed else { return core.revision }
            return core.row.leapForClient(above: foreign, last: core.revision)
        }
    }

    /// Takes a revision at which nothing happens; observers hear of it.
    @discardableResult
    private func move(_ choose: (inout StoreCore, RegistryClock) -> Int64) -> Int64 {
        let told = state.withLock { state -> Told in
            let revision = choose(&state.core, clock)
            var outcome = StoreCore.Outcome(receipt: Receipt(revision: revision, changes: []))
            if revision != state.core.revision {
                state.core.setRevision(revision)
                outcome.batch = ChangeBatch(revision: revision, changes: [])
            }
            return state.tell([outcome])
        }
        finish(told)
        return told.revision
    }

    /// As `changes`, with the revision that the caller has been told through with them: that of the store, unless more
    /// changes wait.
    package func news(after: Int64, limit: Int) throws(RegistryError) -> (batches: [ChangeBatch], through: Int64) {
        let (part, current) = try locked { (state) throws(RegistryError) in
            (try state.core.part(after: after, limit: limit), state.core.revision)
        }
        return (part.batches, part.count < limit ? current : part.lastRevision ?? current)
    }

    // MARK: Over restarts

    /// Puts back what an earlier process has kept, as `restore(_:isRenamed:)`, and goes on with its revisions.
    ///
    /// - Parameters:
    ///   - history: how it came to be; nil when that is not known, or not all of it was kept: then the start is a
    ///     compaction, and clients read anew.
    ///   - reserved: the greatest revision that clients may have been told; nil when none was told that is not kept.
    package func restore(
        _ content: KeptContent, history: KeptHistory?, isRenamed: Bool, above reserved: Int64?
    ) -> Int {
        state.withLock { state in
            guard let history else {
                // A damaged file may have lost what it had reserved, and not its entries.
                let greatest = content.entries.lazy.compactMap { $0.revisions?.modified }.max() ?? 0
                return state.core.breakRow(above: max(reserved ?? 0, greatest), clock)
            }
            state.core.row.restore(history.stretches, unixMilliseconds: clock.unixMilliseconds)
            state.core.setRevision(history.revision)
        }
        let refused = restore(content, isRenamed: isRenamed)
        state.withLock { state in
            if let history {
                state.core.setRevision(history.revision)
                state.core.remember(history)
                if let reserved { state.core.breakRow(above: reserved, clock) }
            } else if state.core.feed.compactedRevision > 0 {
                // Who begins to watch now, and asks again from this very revision on, must not be too late.
                state.core.breakRow(above: state.core.revision, clock)
            }
        }
        return refused
    }

    /// Changes that are still known, to be kept: those after `revision`, or all when some since then are not.
    ///
    /// - Parameter limit: about how many changes at once.
    /// - Returns: the changes, the revision after which they are all, and the one through which.
    package func changesToKeep(after revision: Int64?, through last: Int64, limit: Int = 1024) -> ChangesToKeep {
        locked { state -> ChangesToKeep in
            let known = state.core.feed.compactedRevision
            let start = min(max(revision ?? known, known), last)
            var batches = state.core.feed.batches(after: start, limit: limit)
            let reached = batches.last?.revision ?? last
            let count = batches.reduce(0) { $0 + $1.changes.count }
            state.core.steps.add(count)
            let isAll = reached >= last || count < limit
            batches.removeAll { $0.revision > last }
            return ChangesToKeep(
                after: start, through: isAll ? last : reached, batches: batches, compacted: known,
                stretches: state.core.row.stretches)
        }
    }

    /// Entries as they are now, to be kept again since only their revisions have changed; those that were put since are
    /// left out.
    package func notes(of entries: [(namespace: Namespace, key: [UInt8], modified: Int64)]) -> [EntryNote] {
        locked { state -> [EntryNote] in
            state.core.steps.add(entries.count)
            return entries.compactMap { place in
                guard let entry = state.core.entry(place.namespace, key: place.key),
                    entry.modRevision == place.modified
                else { return nil }
                return .put(entry, ownLease: state.core.leases.ownLease(of: entry))
            }
        }
    }
}

/// A part of the changes that the store remembers.
package struct ChangesToKeep: Sendable {
    /// All changes after this revision are in this part or a later one.
    package let after: Int64
    package let through: Int64
    package let batches: [ChangeBatch]
    /// The revision through which the store has forgotten its changes.
    package let compacted: Int64
    package let stretches: [RevisionStretch]
}

extension StoreCore {
    /// Begins another stretch of the row, above a number and by the clock, since what was told before may be lost.
    fileprivate mutating func breakRow(above number: Int64, _ clock: RegistryClock) {
        let last = revision
        let known = max(number, last)
        let byClock = CommonRevisions.byClock(like: known, unixMilliseconds: clock.unixMilliseconds())
        setRevision(row.leap(above: max(known, byClock &- 1), last: last))
    }
}
