extension StoreCore {
    /// Removes entries that the sender of a reset session has seen but no longer has, examining at most `steps` entries
    /// from `start` on.
    ///
    /// Entries whose client is still renewing the lease here are rewritten instead, because it is no longer known
    /// whether they were deleted or only appeared to expire.
    mutating func drop(
        from start: Dot, context: CausalContext, live: DotSet, steps: Int, now: Moment
    ) -> (outcome: Outcome, resume: Dot?, reasserted: Int) {
        var batch = beginBatch()
        batch.hasTombstones = true
        let (stale, resume) = staleEntries(from: start, context: context, live: live, steps: steps)
        var reasserted = 0
        for entry in stale {
            if isRenewedLocally(entry, now: now) {
                rewrite(entry, over: entry.version.hlc, &batch)
                reasserted += 1
            } else {
                var version = entry.version
                version.kind = .delete
                remove(entry, version: version, in: ensureIndex(for: entry.namespace), &batch)
                endGrantedLeaseIfEmpty(of: entry, &batch)
                dropEmpty(entry.namespace)
            }
        }
        return (commit(batch, now: now), resume, reasserted)
    }

    /// The entries that `context` covers and `live` does not list, among at most `steps` entries from `start` on.
    func staleEntries(
        from start: Dot, context: CausalContext, live: DotSet, steps: Int
    ) -> (entries: [Entry], resume: Dot?) {
        var stale: [Entry] = []
        var left = steps
        var resume: Dot?
        replica?.forEach(from: start) { entry in
            let dot = entry.version.dot
            guard left > 0 else {
                resume = dot
                return false
            }
            left -= 1
            if context.contains(origin: dot.origin, sequence: dot.sequence), !live.contains(dot) {
                stale.append(entry)
            }
            return true
        }
        self.steps.add(steps - left)
        return (stale, resume)
    }

    func entry(withDot dot: Dot) -> Entry? {
        var found: Entry?
        replica?.forEach(from: dot) { entry in
            if entry.version.dot == dot { found = entry }
            return false
        }
        return found
    }

    /// Returns whether this node owns the entry's lease and its deadline has not passed.
    func isLeaseRunningLocally(_ entry: Entry, now: Moment) -> Bool {
        entry.lease != nil && leases.isOwnedLocally(entry.deadlineSlot)
            && leases.deadlines.deadline(entry.deadlineSlot) > now.monotonic
    }

    /// Merges the sender's context, for all origins together, at the end of a complete session.
    mutating func join(_ rows: [SyncOrigin], _ joined: CausalContext, isReset: Bool, now: Moment) {
        if isReset { resetsJoined += 1 }
        for row in rows where row.origin != clock.origin && joined.origins[row.origin] != nil {
            if let idle = row.idleMilliseconds, !hasOperations(of: row.origin) {
                let since = now.monotonic &- min(max(idle, 0), originRetention)
                idleOrigins[row.origin] = min(idleOrigins[row.origin] ?? since, since)
            }
            tombstones.raiseFloor(of: row.origin, to: row.floor)
        }
        var joined = joined
        joined.forget(origin: clock.origin)
        context.join(joined)
        lastSync = now.monotonic
    }

    // MARK: Idle origins

    /// How long an origin without entries or tombstones is retained, in milliseconds.
    private var originRetention: Int64 { limits.tombstoneMilliseconds &+ 24 * 3_600_000 }

    private static let sweepInterval: Int64 = 60_000
    /// How long before it is discarded an idle origin is left out of sync sessions. Nodes sweep at different times, so
    /// in a busy cluster each would otherwise learn the origin again from a peer, and none would ever be rid of it.
    private static let retirementTime: Int64 = 10 * sweepInterval

    /// Returns whether an idle origin is about to be discarded.
    func isRetiring(_ origin: UInt64) -> Bool {
        if isCrowded, isSuperseded(origin) { return true }
        guard let since = idleOrigins[origin] else { return false }
        return lastSweep &- since >= originRetention &- Self.retirementTime && !hasOperations(of: origin)
    }

    /// Whether there are so many origins, as after a node's crash loop, that idle ones cannot all be retained.
    private var isCrowded: Bool { context.origins.count > limits.maxOrigins / 2 }

    /// Returns whether later operations have replaced all of an origin's, so that receiving one again is harmless.
    private func isSuperseded(_ origin: UInt64) -> Bool {
        origin != clock.origin && tombstones.floors[origin] == nil && !hasOperations(of: origin)
    }

    func hasOperations(of origin: UInt64) -> Bool {
        if replica?.sums[origin] != nil { return true }
        var found = false
        tombstones.forEach(from: Dot(origin: origin, sequence: 0)) { tombstone in
            found = tombstone.version.origin == origin
            return false
        }
        return found
    }

    /// Discards origins that have had no entries or tombstones for long enough. Scans in O(origins), once a minute
    /// unless `isCrowded`.
    mutating func forgetIdleOrigins(now: Moment) {
        // This must not depend on time: a node that keeps crashing would never get that far, and would pass its origins
        // on to its peers again.
        for origin in replica != nil && isCrowded ? context.origins.keys.filter({ isSuperseded($0) }) : [] {
            context.forget(origin: origin)
            idleOrigins[origin] = nil
        }
        guard replica != nil, now.monotonic >= lastSweep &+ Self.sweepInterval else { return }
        lastSweep = now.monotonic
        for (origin, _) in context.sorted {
            guard !hasOperations(of: origin) else {
                idleOrigins[origin] = nil
                continue
            }
            let since = idleOrigins[origin] ?? now.monotonic
            idleOrigins[origin] = since
            guard isRetiring(origin) else { continue }
            // With the floor, a peer that cannot learn the origin any more would be reset in every session.
            tombstones.forgetFloor(of: origin)
            if now.monotonic &- since >= originRetention {
                context.forget(origin: origin)
                idleOrigins[origin] = nil
            }
        }
    }

    // MARK: Leases

    /// Returns whether the entry's lease is running here because its client wrote or renewed it, and not merely because
    /// of the extension after a restart or pause. An entry that was only extended must not be resurrected once other
    /// nodes have expired it.
    func isRenewedLocally(_ entry: Entry, now: Moment) -> Bool {
        isLeaseRunningLocally(entry, now: now)
            && leases.deadlines.deadline(entry.deadlineSlot) &- leases.length(entry.deadlineSlot) > leasesExtendedAt
    }
}
