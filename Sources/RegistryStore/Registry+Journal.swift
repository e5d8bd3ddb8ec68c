import Basics
import Synchronization

/// The interface for persisting the registry. The journal records changes, and the persistence layer takes them as a
/// *commit group* (`CommitGroup`), which it commits in one transaction.
extension Registry {
    /// Restores persisted content and returns the number of entries that could not be restored. Call this before any
    /// other write, and pass the last reference to the content, so that its memory is reused.
    package func restore(_ content: consuming DurableContent, isRenamed: Bool) -> Int {
        let (notifications, refused) = state.withLock { state in
            // Nothing waits for the lock during startup, so leave these steps out of the metrics.
            defer { _ = state.core.steps.take() }
            state.previousOrigin = content.clock?.origin
            let result = state.core.restore(&content, isRenamed: isRenamed, now: clock.now)
            return (state.publish([result.outcome]), result.refused)
        }
        finish(notifications)
        BackgroundResult.free((consume notifications, consume content))
        return refused
    }

    /// Starts recording changes for persistence.
    ///
    /// - Parameters:
    ///   - maxCount: The maximum number of records. After an overflow, the next group is a full snapshot.
    ///   - isFullSnapshot: Whether the first group is a full snapshot.
    package func startJournal(maxCount: Int, isFullSnapshot: Bool) {
        state.withLock { state in
            var journal = StoreJournal(position: position, maxCount: maxCount, maxBytes: limits.journalBytes)
            if isFullSnapshot { journal.overflow() }
            state.journal = journal
            _ = state.core.feed.takeUnpersistedPuts(persistedThrough: state.core.revision)
            state.core.tombstones.pendingUpdates = TombstoneUpdates()
            state.core.leases.touched = []
            state.core.repeatedWrites.unsaved = [:]
            state.core.bases.unsaved = [:]
        }
    }

    /// Returns the changes since the last call, or nil if the journal has not been started.
    ///
    /// - Parameter known: The revision through which the change history is already persisted. Entries whose later equal
    ///   puts were evicted from the feed are included in the group, because nothing else records those puts.
    package func takeCommitGroup(after known: Int64? = nil) -> CommitGroup? {
        let (group, content) = locked { state -> (CommitGroup?, StoreContent?) in
            guard let journal = state.journal else { return (nil, nil) }
            let pendingUpdates = state.core.tombstones.takeUpdates()
            let touched = state.core.leases.takeTouched()
            let repeatedWrites = state.core.repeatedWrites.takeUnsaved()
            let bases = state.core.bases.takeUnsaved()
            let hasLostPuts = state.core.feed.hasLostPuts
            let unpersisted = state.core.feed.takeUnpersistedPuts(persistedThrough: known ?? 0)
            if journal.hasOverflowed || hasLostPuts {
                _ = state.journal?.take()
                var group = state.core.emptyCommitGroup(now: clock.now)
                group.position = journalPosition
                return (group, state.core.content())
            }
            state.core.steps.add(touched.count)
            var group = state.core.emptyCommitGroup(now: clock.now)
            group.position = journalPosition
            group.notes = state.journal?.take() ?? []
            state.core.steps.add(unpersisted.count)
            for entry in unpersisted where state.core.entry(entry.namespace, key: entry.key) === entry {
                group.notes.append(.put(entry, ownLease: state.core.leases.ownLease(of: entry)))
            }
            group.tombstones = pendingUpdates.inserted
            group.forgotten = pendingUpdates.forgotten
            group.repeatedWrites = repeatedWrites
            group.bases = bases
            for id in touched.sorted() {
                if let slot = state.core.leases.slot(of: LeaseID(id)) {
                    group.leases.append(state.core.leases.durableLease(slot))
                } else {
                    group.endedLeases.append(LeaseID(id))
                }
            }
            return (group, nil)
        }
        guard var group else { return nil }
        content?.fill(&group)
        return group
    }

    /// Makes the next group a full snapshot.
    package func requestFullSnapshot() {
        locked { state in
            state.journal?.overflow()
            state.enforceJournalLimit()
        }
    }

    /// A counter that increases with every write that must be persisted. If it is unchanged across a call, the call
    /// wrote nothing.
    package var journalPosition: Int { position.count.load(ordering: .relaxed) }

    /// The backlog to persist: the number of pending entry records or tombstone records, whichever is larger. It is at
    /// the journal's limit while a full snapshot is due.
    package var journalCount: Int {
        locked { max($0.journal?.count ?? 0, $0.core.tombstones.pendingUpdates?.count ?? 0) }
    }

    /// Rejects writes that need persisting with `error`, or accepts them again if it is nil. Heartbeats and same-value
    /// puts change no persisted content and are still accepted.
    ///
    /// - Parameters:
    ///   - sameValuePutsThrough: The highest revision that a same-value put may use. Later revisions are reserved for
    ///     expiries, health updates and remote operations.
    ///   - acceptsHealthUpdates: Whether a batch that `isHealthUpdate` is accepted, to be persisted later.
    package func setPersistenceFailure(
        _ error: RegistryError?, sameValuePutsThrough: Int64 = .max, acceptsHealthUpdates: Bool = true
    ) {
        locked { state in
            state.core.acceptsHealthUpdates = acceptsHealthUpdates
            state.core.persistenceFailure = error
            state.core.sameValuePutsThrough = sameValuePutsThrough
        }
    }
}

extension Registry.State {
    /// Overflows the journal if too many records are pending, and discards the pending records once a full snapshot is
    /// due.
    mutating func enforceJournalLimit() {
        guard let journal else { return }
        let waiting = max(
            core.tombstones.pendingUpdates?.count ?? 0, core.leases.touched?.count ?? 0,
            core.repeatedWrites.unsaved?.count ?? 0)
        if waiting > journal.maxCount { self.journal?.overflow() }
        guard self.journal?.hasOverflowed == true else { return }
        core.bases.unsaved = [:]
        guard waiting > 0 else { return }
        core.tombstones.pendingUpdates = TombstoneUpdates()
        core.leases.touched = []
        core.repeatedWrites.unsaved = [:]
    }
}
