extension StoreCore {
    /// Renews the lease of the instance with the given ID. Does nothing if it has no lease.
    ///
    /// This is the heartbeat fast path: an O(log n) lookup and one atomic store, with no allocation and no published
    /// change. Returns an outcome only if this node took ownership of the lease.
    mutating func renew(
        _ namespace: Namespace, id: String, now: Moment
    ) throws(RegistryError) -> Outcome? {
        let entry = try renewableEntry(namespace, id: id)
        guard entry.lease != nil else { return nil }
        return try renew(slot: entry.deadlineSlot, now: now)
    }

    /// Renews an instance's lease only if this node owns it. Returns false and does nothing if another node does.
    mutating func renewOwnedLease(
        _ namespace: Namespace, id: String, now: Moment, if isAllowed: (Entry) -> Bool = { _ in true }
    ) throws(RegistryError) -> Bool {
        let entry = try renewableEntry(namespace, id: id)
        return isAllowed(entry) && renewOwnedLease(of: entry, now: now)
    }

    /// The same for an entry that is in the store.
    mutating func renewOwnedLease(of entry: Entry, now: Moment) -> Bool {
        guard entry.lease != nil else { return true }
        guard leases.isOwnedLocally(entry.deadlineSlot), !mayHaveExpiredElsewhere(entry.deadlineSlot, now: now)
        else { return false }
        counters.renewals += 1
        leases.renew(entry.deadlineSlot, now: now)
        return true
    }

    /// Returns the entry that a client's heartbeat refers to. Entries from a source are reported as not found, so that
    /// a client that believes it registered one registers again.
    private func renewableEntry(_ namespace: Namespace, id: String) throws(RegistryError) -> Entry {
        guard let entry = namespaces[namespace]?.find(id: id), !entry.isFromSource else {
            throw .notFound(key: Array(id.utf8.prefix(limits.maxKeyBytes)))
        }
        return entry
    }

    private mutating func renew(slot: UInt32, now: Moment) throws(RegistryError) -> Outcome? {
        try checkCurrent(slot, now: now)
        guard !leases.isOwnedLocally(slot) else {
            counters.renewals += 1
            leases.renew(slot, now: now)
            return nil
        }
        if canForward(slot), forward(slot, now: now) {
            counters.renewals += 1
            return nil
        }
        try checkFence()
        counters.renewals += 1
        var batch = beginBatch()
        adopt(slot, &batch, now: now)
        return commit(batch, now: now)
    }

    /// Grants a lease that can be attached to many keys.
    mutating func grant(
        _ id: LeaseID?, milliseconds: Int64, in namespace: Namespace, now: Moment
    ) throws(RegistryError) -> LeaseInfo {
        try checkFence()
        try namespace.checkName(maxBytes: limits.maxNamespaceBytes)
        try Validation.check(leaseMilliseconds: milliseconds, limits: limits)
        if let id {
            guard id.rawValue != 0 else { throw .invalid(field: "lease", value: "0", expected: "an id other than 0") }
            if leases.slot(of: id) != nil { throw .leaseExists(id) }
        }
        if let persistenceFailure { throw persistenceFailure }
        try checkCeiling(forLeaseOf: namespace)
        try checkLeaseShare(of: namespace, total: leases.count + 1)
        guard let slot = leases.allocate(id: id, shared: true, length: milliseconds, of: namespace) else {
            throw .limitExceeded(limit: "leases", value: leases.count + 1, bound: limits.maxLeases)
        }
        leases.start(slot, length: milliseconds, suspended: false, now: now)
        return leases.info(slot, now: now.monotonic)
    }

    /// Renews a granted or single-entry lease by its ID.
    mutating func keepAlive(
        _ id: LeaseID, in namespace: Namespace, now: Moment
    ) throws(RegistryError) -> (info: LeaseInfo, outcome: Outcome?) {
        guard let slot = leases.slot(of: id, in: namespace) else { throw .unknownLease(id) }
        if !displacedKeys.isEmpty, hasLostDisplacedKey(slot) {
            _ = expire(slot, now: now)
            throw .unknownLease(id)
        }
        let outcome = try renew(slot: slot, now: now)
        return (leases.info(slot, now: now.monotonic), outcome)
    }

    /// Returns whether a granted lease's last key has expired under another lease. With clock skew, the write that
    /// moved it can be an earlier one of the same client, which writes again only if its keep-alive fails.
    private mutating func hasLostDisplacedKey(_ slot: UInt32) -> Bool {
        guard let key = displacedKeys[slot] else { return false }
        let isEmpty: Bool = leases.attached(slot).isEmpty
        if isEmpty, namespaces[key.namespace]?.byKey.find(key.key) != nil { return false }
        displacedKeys[slot] = nil
        return isEmpty && tombstones.find(key.namespace, key.key)?.version.kind != .delete
    }

    /// Revokes a lease and deletes its keys, in key order and in one revision.
    mutating func revoke(_ id: LeaseID, in namespace: Namespace, now: Moment) throws(RegistryError) -> Outcome {
        try checkFence()
        guard let slot = leases.slot(of: id, in: namespace) else { throw .unknownLease(id) }
        if let persistenceFailure { throw persistenceFailure }
        var batch = beginBatch()
        removeEntries(of: slot, &batch) { $0.next(.delete, over: $1.version.hlc, now: now) }
        batch.slotsToRelease.append(slot)
        return commit(batch, now: now)
    }

    /// Returns up to `limit` expired leases that this node owns, in deadline order, and whether those are all. Each is
    /// checked again after a second unless it is released.
    mutating func takeDue(now: Moment, limit: Int) -> (slots: [UInt32], isComplete: Bool) {
        let (slots, isComplete) = leases.due(now: now.monotonic, limit: limit, steps)
        for slot in slots {
            if leases.isMirrored(slot) {
                leases.markRemote(slot)
            } else {
                leases.scheduleRecheck(slot, at: now.monotonic &+ 1000, now: now.monotonic)
            }
        }
        return (slots.filter { leases.isOwnedLocally($0) }, isComplete)
    }

    /// Discards tombstones and origins whose retention time has passed.
    ///
    /// - Parameter limit: The most tombstones of each kind to discard.
    /// - Returns: Whether no expired tombstones remain.
    mutating func forgetOld(now: Moment, limit: Int) -> Bool {
        let isComplete = tombstones.expire(now: now.monotonic, limit: limit, steps)
        forgetIdleOrigins(now: now)
        return isComplete
    }

    /// Expires a lease and removes its entries, each with an expiry of its current version. Returns nil if the lease
    /// had no entries.
    mutating func expire(_ slot: UInt32, now: Moment) -> Outcome? {
        var batch = beginBatch()
        removeEntries(of: slot, &batch) { $0.expiry(of: $1.version, now: now) }
        batch.slotsToRelease.append(slot)
        let outcome = commit(batch, now: now)
        return outcome.batch == nil ? nil : outcome
    }

    // MARK: Leases owned by other nodes

    func leases(ownedBy ownerNode: String, in slots: Range<Int>, now: Int64) -> [LeaseInfo] {
        leases.slots(ownedBy: ownerNode, in: slots).map { leases.info($0, now: now) }
    }

    /// Expires leases on behalf of their owner. Leases that this node owns are skipped unless their deadline has
    /// passed. Another node's lease is skipped after a recent heartbeat here, which may still be queued for forwarding.
    ///
    /// - Parameter maxKeys: Processing stops once this many keys have been removed.
    /// - Returns: The outcomes, and the number of leases examined.
    mutating func expire(
        _ ids: ArraySlice<LeaseID>, ownedBy ownerNode: String, maxKeys: Int, now: Moment
    ) -> (outcomes: [Outcome], count: Int) {
        var outcomes: [Outcome] = []
        var (keys, count) = (0, 0)
        for id in ids where keys < maxKeys {
            count += 1
            guard let slot = slot(of: id, ownedBy: ownerNode) else { continue }
            if leases.isOwnedLocally(slot), leases.deadlines.deadline(slot) > now.monotonic { continue }
            guard leases.heartbeatAge(slot, now: now) == nil, let outcome = expire(slot, now: now) else { continue }
            keys += outcome.receipt.changes.count
            outcomes.append(outcome)
        }
        steps.add(count)
        return (outcomes, count)
    }

    /// Returns the slot of a lease if it is running and the named node owns it.
    private func slot(of id: LeaseID, ownedBy ownerNode: String) -> UInt32? {
        guard let slot = leases.slot(of: id), !leases.isSuspended(slot), !leases.isMirrored(slot),
            ByteOrder.same(leases.ownerNodeName(slot), ownerNode)
        else { return nil }
        return slot
    }

    /// Applies heartbeats that another node forwarded, each as of `age` milliseconds ago. Returns the leases that were
    /// not renewed: those that this node does not own or that may have expired elsewhere, and those for which
    /// `sentUnix` is more than two lease durations ago.
    mutating func renewForwarded(
        _ renewals: [(id: LeaseID, age: Int64)], sentUnix: Int64, now: Moment
    ) -> [LeaseID] {
        var refused: [LeaseID] = []
        for renewal in renewals {
            guard let slot = leases.slot(of: renewal.id), leases.isOwnedLocally(slot),
                now.unix &- sentUnix <= 2 &* leases.length(slot), !mayHaveExpiredElsewhere(slot, now: now)
            else {
                refused.append(renewal.id)
                continue
            }
            counters.renewals += 1
            leases.renew(slot, age: renewal.age, now: now)
        }
        return refused
    }

    // MARK: Expiry candidates

    /// Returns a `DueLease` for each of the leases that is running and that the named node owns.
    func describe(_ ids: [LeaseID], ownedBy ownerNode: String) -> [DueLease] {
        ids.compactMap { slot(of: $0, ownedBy: ownerNode) }.map { describe($0) }
    }

    /// The most keys of one lease that are checked for belonging to the service. If a lease has more, all are assumed
    /// to belong to it.
    private static let maxDescribedKeys = 256

    func describe(_ slot: UInt32) -> DueLease {
        let attached = leases.attached(slot)
        var due = DueLease(id: leases.id(slot), namespace: leases.namespace(slot), service: nil, serviceCount: 0)
        due.isPreserved = leases.deadlines.isPreserved(slot)
        guard let entry = attached.first, let service = entry.indexedService, let index = namespaces[entry.namespace]
        else { return due }
        due.service = service
        due.serviceCount = index.instanceCount(of: service)
        due.instances =
            attached.count > Self.maxDescribedKeys
            ? attached.count : attached.entries.count { ByteOrder.same($0.indexedService ?? "", service) }
        steps.add(min(attached.count, Self.maxDescribedKeys))
        return due
    }

    /// Marks expired leases as preserved, skipping those that this node owns and that have since been renewed.
    mutating func preserve(_ ids: [LeaseID], ownedBy ownerNode: String, now: Moment) {
        for id in ids {
            guard let slot = slot(of: id, ownedBy: ownerNode) else { continue }
            if leases.isOwnedLocally(slot), leases.deadlines.deadline(slot) > now.monotonic { continue }
            leases.preserve(slot)
        }
    }

    // MARK: After a process pause

    /// Returns the shortest duration among the running leases in `slots` that this node owns, or nil if there are none.
    func shortestLease(in slots: Range<Int>) -> Int64? { runningLeases(in: slots).map { leases.length($0) }.min() }

    /// Restarts the running leases in `slots` that this node owns with their full duration, as of `now`.
    mutating func extendLeases(in slots: Range<Int>, now: Moment) {
        leasesExtendedAt = now.monotonic
        for slot in runningLeases(in: slots) { leases.renew(slot, age: 0, now: now) }
    }

    private func runningLeases(in slots: Range<Int>) -> [UInt32] {
        leases.slots(ownedBy: leases.node, in: slots).filter { !leases.isSuspended($0) }
    }
}
