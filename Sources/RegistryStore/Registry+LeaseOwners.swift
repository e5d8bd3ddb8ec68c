import Synchronization

/// Lease ownership in a cluster. Each lease has an owner node that tracks its deadline; if the owner fails, its
/// successor does so.
extension Registry {
    /// Starts queueing heartbeats for other nodes' leases (see `takeHeartbeats`) instead of taking ownership of them.
    ///
    /// - Parameter maxHeartbeats: The queue limit. Beyond it, this node takes ownership of the lease.
    package func startForwarding(maxHeartbeats: Int = 65_536) {
        locked { $0.core.forwarding = HeartbeatQueue(maxHeartbeats: maxHeartbeats) }
    }

    /// Removes and returns the heartbeats to forward, sorted by lease ID.
    package func takeHeartbeats() -> [ForwardedHeartbeat] {
        locked { $0.core.forwarding?.takeAll() ?? [:] }.values.sorted { $0.id < $1.id }
    }

    /// Renews this node's leases with heartbeats forwarded by other nodes.
    ///
    /// Each heartbeat was `age` milliseconds old when it was sent. The lease is renewed as of that time, but never
    /// shortened.
    ///
    /// - Returns: The rejected leases: those that this node does not own or that may have expired during a pause, and
    ///   those for which the message is older than twice the lease's duration and could be a replay.
    package func renewForwarded(_ renewals: [(id: LeaseID, age: Int64)], sentUnix: Int64) -> [LeaseID] {
        locked { $0.core.renewForwarded(renewals, sentUnix: sentUnix, now: clock.now) }
    }

    /// Takes ownership of a lease, which rewrites each of its entries and restarts it with its full duration. Throws
    /// `unknownLease`.
    @discardableResult
    package func adopt(_ id: LeaseID) throws(RegistryError) -> Receipt {
        try perform { (core, now) throws(RegistryError) -> (Receipt, StoreCore.Outcome?) in
            let outcome = try core.adopt(id, now: now)
            return (outcome?.receipt ?? Receipt(revision: core.revision, changes: []), outcome)
        }
    }

    /// Returns the leases that a node owns, sorted by ID. Used by its successor and for handover. O(leases).
    package func leases(ownedBy ownerNode: String) -> [LeaseInfo] {
        lockedLeases { state, slots in
            state.core.leases(ownedBy: ownerNode, in: slots, now: clock.monotonicMilliseconds())
        }.sorted { $0.id < $1.id }
    }

    /// Returns the names of the nodes that own leases, in byte order. O(leases).
    package func ownerNodes() -> [String] {
        let names = lockedLeases { state, slots in state.core.leases.ownerNodes(in: slots).map { Array($0.utf8) } }
        return Set(names).sorted { ByteOrder.compare($0, $1) < 0 }.map { String(decoding: $0, as: UTF8.self) }
    }

    /// The most leases, and keys, to expire per lock hold. The keys of one lease are always removed together.
    private static let expiriesPerHold = 32

    /// Expires leases on behalf of the node that owns them.
    ///
    /// Skips leases that have since changed owner, are still running here, or had a heartbeat here within their
    /// duration. Each expiry is tied to the version that it removes.
    @discardableResult
    package func expire(_ ids: [LeaseID], ownedBy ownerNode: String) -> Receipt {
        var changes: [Change] = []
        var revision: Int64?
        var done = 0
        while done < ids.count {
            let rest = ids[done...].prefix(Self.expiriesPerHold)
            let (notifications, count) = locked { state in
                let expired = state.core.expire(rest, ownedBy: ownerNode, maxKeys: Self.expiriesPerHold, now: clock.now)
                return (state.publish(expired.outcomes), expired.count)
            }
            finish(notifications)
            for outcome in notifications.outcomes { changes += outcome.receipt.changes }
            revision = notifications.revision
            done += count
            state.yieldToWaiters()
        }
        return Receipt(revision: revision ?? self.revision, changes: changes)
    }

    /// Returns up to `limit` expired leases that this node owns, for a caller that decides which to `expire`. Use this
    /// instead of `expireDue`.
    ///
    /// A lease is returned again every second until it is expired or renewed.
    ///
    /// - Parameter now: The time to compare deadlines with, or nil for the current time.
    package func dueLeases(limit: Int, at now: Moment? = nil) -> [DueLease] {
        takeDue(limit: limit, perLockHold: Self.expiriesPerHold, at: now) { state, slot in state.core.describe(slot) }
    }

    /// Maps the expired leases that this node owns through `body`.
    ///
    /// - Parameter perLockHold: The most leases to process per lock hold.
    func takeDue<Value: Sendable>(
        limit: Int, perLockHold: Int = .max, at now: Moment?, _ body: (borrowing State, UInt32) -> Value
    ) -> [Value] {
        var due: [Value] = []
        var isComplete = false
        while !isComplete, due.count < limit {
            let found = locked { state -> (values: [Value], isComplete: Bool) in
                let found = state.core.takeDue(now: now ?? clock.now, limit: min(limit - due.count, perLockHold))
                return (found.slots.map { body(state, $0) }, found.isComplete)
            }
            due += found.values
            isComplete = found.isComplete
            state.yieldToWaiters()
        }
        return due
    }

    /// Returns the number of leases that this node owns, and how many of them are expired but preserved.
    package func ownLeases() -> (counted: Int, preserved: Int) {
        locked { ($0.core.leases.ownCount, $0.core.leases.ownPreservedCount) }
    }

    /// Marks expired leases that the caller decided not to remove as preserved.
    ///
    /// Until such a lease is renewed, removed or changes owner, answers that depend on it have a TTL of at most 5 s and
    /// can be recognized with `LeaseDeadlines.isPreserved`. Skips leases that have since changed owner or that are
    /// still running here.
    package func preserve(_ ids: [LeaseID], ownedBy ownerNode: String) {
        locked { $0.core.preserve(ids, ownedBy: ownerNode, now: clock.now) }
    }

    /// Clears the preserved mark from another node's leases, because that node is back or has a different successor.
    package func endPreserving(ownedBy ownerNode: String) {
        locked { $0.core.leases.endPreserving(ownedBy: ownerNode) }
    }

    /// Notifies the observers of the leases that have gained or lost the preserved mark since the last call. A
    /// heartbeat only clears the mark, so that it stays cheap.
    package func publishPreservedLeases() {
        let slots: [UInt32] = locked { $0.core.leases.preserved.takeChanged() }
        for start in stride(from: 0, to: slots.count, by: Self.expiriesPerHold) {
            locked { state in
                for slot in slots[start...].prefix(Self.expiriesPerHold) {
                    let entries: [Entry] = Array(state.core.leases.attached(slot).entries)
                    for observer in state.observers {
                        observer.registryDidMark(entries, preserved: deadlines.isPreserved(slot))
                    }
                }
            }
            state.yieldToWaiters()
        }
    }

    /// Like `dueLeases`, for leases that another node owns. Leases that it no longer owns are omitted.
    package func describe(_ ids: [LeaseID], ownedBy ownerNode: String) -> [DueLease] {
        locked { $0.core.describe(ids, ownedBy: ownerNode) }
    }

    /// Restarts all of this node's leases with their full duration if the process was paused for more than half of the
    /// shortest one, because clients could not renew them. Call this before expiring anything. O(leases).
    @discardableResult
    package func extendLeases(afterPause milliseconds: Int64) -> Bool {
        if milliseconds >= StoreCore.stalePauseMilliseconds {
            locked { $0.core.resumedAt = clock.monotonicMilliseconds() }
        }
        let lengths = lockedLeases { state, slots in [state.core.shortestLease(in: slots)].compactMap { $0 } }
        guard let shortest = lengths.min(), milliseconds > shortest / 2 else { return false }
        restartLeases()
        return true
    }

    /// Makes `restore` leave the content's own leases to the node that wrote it. They then move as those of any other
    /// node do, whereas taking them over before the first sync would bring back entries that have expired since.
    package func restoreLeases(asOwnedBy node: String?) { locked { $0.core.restoredOwnerNode = node } }

    /// Restarts all of this node's leases with their full duration. O(leases).
    package func restartLeases() {
        let now = clock.now
        _ = lockedLeases { state, slots -> [Never] in
            state.core.extendLeases(in: slots, now: now)
            return []
        }
    }

    /// Discards old tombstones and idle origins. `expireDue` does this itself; callers of `dueLeases` must call it.
    package func forgetOld() {
        for _ in 0..<Self.maxCleanupHolds {
            let isComplete = locked { state in
                defer { state.enforceJournalLimit() }
                return state.core.forgetOld(now: clock.now, limit: limits.stepsPerHold)
            }
            if isComplete { return }
            state.yieldToWaiters()
        }
    }

    /// The most lock holds per call of `forgetOld`. The next call continues with any remaining work.
    private static let maxCleanupHolds = 8

    /// The number of lease slots scanned per lock hold.
    private static let slotsPerHold = 4_096

    /// Scans all lease slots in chunks, releasing the lock between them. A lease that exists throughout the scan is
    /// visited exactly once.
    func lockedLeases<Value: Sendable>(_ body: (inout State, Range<Int>) -> [Value]) -> [Value] {
        var values: [Value] = []
        for start in stride(from: 0, to: Int.max, by: Self.slotsPerHold) {
            let found = locked { state -> [Value]? in
                let end = min(start + Self.slotsPerHold, state.core.leases.slotCount)
                guard start < end else { return nil }
                state.core.steps.add(end - start)
                return body(&state, start..<end)
            }
            guard let found else { break }
            values += found
            state.yieldToWaiters()
        }
        return values
    }
}
