extension StoreCore {
    /// Restarts the lease of one entry, found by the id of the HTTP dialects. Without a lease nothing happens.
    ///
    /// The fast path of heartbeats: finds the entry in O(log n), stores one deadline, allocates nothing, publishes
    /// nothing. Gives an outcome only when a lease counted elsewhere was adopted.
    mutating func renew(
        _ namespace: Namespace, id: String, now: Moment
    ) throws(RegistryError) -> Outcome? {
        let entry = try client(namespace, id: id)
        guard entry.lease != nil else { return nil }
        return try renew(slot: entry.deadlineSlot, now: now)
    }

    /// The same for a lease that is counted here; false, and nothing done, for others.
    mutating func renewOwn(_ namespace: Namespace, id: String, now: Moment) throws(RegistryError) -> Bool {
        let entry = try client(namespace, id: id)
        guard entry.lease != nil else { return true }
        guard leases.isHome(entry.deadlineSlot) else { return false }
        counters.renewals += 1
        leases.renew(entry.deadlineSlot, now: now)
        return true
    }

    /// The entry that a client may send heartbeats for: those of a catalog are its source's, and who thinks that he
    /// registered one is to register again.
    private func client(_ namespace: Namespace, id: String) throws(RegistryError) -> Entry {
        guard let entry = namespaces[namespace]?.find(id: id), !entry.isFromCatalog else {
            throw .notFound(key: Array(id.utf8.prefix(limits.maxKeyBytes)))
        }
        return entry
    }

    private mutating func renew(slot: UInt32, now: Moment) throws(RegistryError) -> Outcome? {
        guard !leases.isHome(slot) else {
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

    /// Makes a lease that may own many keys.
    mutating func grant(
        _ id: LeaseID?, milliseconds: Int64, in namespace: Namespace, now: Moment
    ) throws(RegistryError) -> LeaseInfo {
        try checkFence()
        try namespace.checkName(bytesMax: limits.maxNamespaceBytes)
        try Validation.check(leaseMilliseconds: milliseconds, limits: limits)
        if let id {
            guard id.rawValue != 0 else { throw .invalid(field: "lease", value: "0", expected: "an id other than 0") }
            if leases.slot(of: id) != nil { throw .leaseExists(id) }
        }
        if let keepingFailure { throw keepingFailure }
        try checkLeaseShare(of: namespace, total: leases.count + 1)
        guard let slot = leases.allocate(id: id, shared: true, length: milliseconds, of: namespace) else {
            throw .limitExceeded(limit: "leases", value: leases.count + 1, bound: limits.maxLeases)
        }
        leases.start(slot, length: milliseconds, suspended: false, now: now)
        return leases.info(slot, now: now.monotonic)
    }

    /// Restarts a lease of either kind.
    mutating func keepAlive(
        _ id: LeaseID, in namespace: Namespace, now: Moment
    ) throws(RegistryError) -> (info: LeaseInfo, outcome: Outcome?) {
        guard let slot = leases.slot(of: id, in: namespace) else { throw .unknownLease(id) }
        let outcome = try renew(slot: slot, now: now)
        return (leases.info(slot, now: now.monotonic), outcome)
    }

    /// Ends a lease and deletes its keys, in key order and under one revision.
    mutating func revoke(_ id: LeaseID, in namespace: Namespace, now: Moment) throws(RegistryError) -> Outcome {
        try checkFence()
        guard let slot = leases.slot(of: id, in: namespace) else { throw .unknownLease(id) }
        if let keepingFailure { throw keepingFailure }
        var batch = beginBatch()
        removeEntries(of: slot, &batch) { $0.next(.delete, over: $1.version.hlc, now: now) }
        batch.ended.append(slot)
        return commit(batch, now: now)
    }

    /// Leases that have run out, in the order of their deadlines, at most `limit`, and whether there are no more. Each
    /// is looked at again after a second unless it is ended.
    mutating func takeDue(now: Moment, limit: Int) -> (slots: [UInt32], isAll: Bool) {
        let (slots, isAll) = leases.due(now: now.monotonic, limit: limit, steps)
        for slot in slots {
            if leases.isMirrored(slot) {
                leases.rest(slot)
            } else {
                leases.lookAgain(slot, at: now.monotonic &+ 1000, now: now.monotonic)
            }
        }
        return (slots.filter { leases.isHome($0) }, isAll)
    }

    /// Forgets tombstones and origins whose time is over.
    ///
    /// - Parameter limit: tombstones forgotten of each kind.
    /// - Returns: whether there are no more.
    mutating func forgetOld(now: Moment, limit: Int) -> Bool {
        let isAll = tombstones.expire(now: now.monotonic, limit: limit, steps)
        forgetIdleOrigins(now: now)
        return isAll
    }

    /// Ends a lease and its entries, each by an expiry of the very version it has. Nil when nothing hung on the lease.
    mutating func expire(_ slot: UInt32, now: Moment) -> Outcome? {
        var batch = beginBatch()
        removeEntries(of: slot, &batch) { $0.expiry(of: $1.version, now: now) }
        batch.ended.append(slot)
        let outcome = commit(batch, now: now)
        return outcome.batch == nil ? nil : outcome
    }

    // MARK: Leases that other nodes count

    func leases(countedBy home: String, in slots: Range<Int>, now: Int64) -> [LeaseInfo] {
        leases.slots(countedBy: home, in: slots).map { leases.info($0, now: now) }
    }

    /// Ends leases in the name of their home; own ones only once they have run out.
    ///
    /// - Parameter keysMax: keys after which it stops.
    /// - Returns: what happened, and how many leases were looked at.
    mutating func expire(
        _ ids: ArraySlice<LeaseID>, countedBy home: String, keysMax: Int, now: Moment
    ) -> (outcomes: [Outcome], count: Int) {
        var outcomes: [Outcome] = []
        var (keys, count) = (0, 0)
        for id in ids where keys < keysMax {
            count += 1
            guard let slot = slot(of: id, countedBy: home) else { continue }
            if leases.isHome(slot), leases.deadlines.deadline(slot) > now.monotonic { continue }
            guard let outcome = expire(slot, now: now) else { continue }
            keys += outcome.receipt.changes.count
            outcomes.append(outcome)
        }
        steps.add(count)
        return (outcomes, count)
    }

    /// The slot of a lease that runs and that a node counts.
    private func slot(of id: LeaseID, countedBy home: String) -> UInt32? {
        guard let slot = leases.slot(of: id), !leases.isSuspended(slot), !leases.isMirrored(slot),
            ByteOrder.same(leases.homeName(slot), home)
        else { return nil }
        return slot
    }

    mutating func renewForwarded(
        _ renewals: [(id: LeaseID, age: Int64)], sentUnix: Int64, now: Moment
    ) -> [LeaseID] {
        var refused: [LeaseID] = []
        for renewal in renewals {
            guard let slot = leases.slot(of: renewal.id), leases.isHome(slot),
                now.unix &- sentUnix <= 2 &* leases.length(slot)
            else {
                refused.append(renewal.id)
                continue
            }
            counters.renewals += 1
            leases.renew(slot, age: renewal.age, now: now)
        }
        return refused
    }

    // MARK: What is to end

    func describe(_ ids: [LeaseID], countedBy home: String) -> [DueLease] {
        ids.compactMap { slot(of: $0, countedBy: home) }.map { describe($0) }
    }

    /// Keys of one lease of which is told which are instances of the service; of more all are taken for such.
    private static let describedKeysMax = 256

    func describe(_ slot: UInt32) -> DueLease {
        let owner = leases.owner(slot)
        var due = DueLease(id: leases.id(slot), namespace: leases.namespace(slot), service: nil, serviceCount: 0)
        due.isPreserved = leases.deadlines.isPreserved(slot)
        guard let entry = owner.first, let service = entry.indexedService, let index = namespaces[entry.namespace]
        else { return due }
        due.service = service
        due.serviceCount = index.instanceCount(of: service)
        due.instances =
            owner.count > Self.describedKeysMax
            ? owner.count : owner.entries.count { ByteOrder.same($0.indexedService ?? "", service) }
        steps.add(min(owner.count, Self.describedKeysMax))
        return due
    }

    /// Marks leases that are over as preserved; own ones that were renewed meanwhile are not over.
    mutating func preserve(_ ids: [LeaseID], countedBy home: String, now: Moment) {
        for id in ids {
            guard let slot = slot(of: id, countedBy: home) else { continue }
            if leases.isHome(slot), leases.deadlines.deadline(slot) > now.monotonic { continue }
            leases.preserve(slot)
        }
    }

    // MARK: After a standstill

    /// The shortest of the leases in some slots that are counted here and run; nil when there is none.
    func shortestLease(in slots: Range<Int>) -> Int64? { runningLeases(in: slots).map { leases.length($0) }.min() }

    /// Gives those leases their whole length once more, as of `now`.
    mutating func extendLeases(in slots: Range<Int>, now: Moment) {
        gaveTimeAt = now.monotonic
        for slot in runningLeases(in: slots) { leases.renew(slot, age: 0, now: now) }
    }

    private func runningLeases(in slots: Range<Int>) -> [UInt32] {
        leases.slots(countedBy: leases.node, in: slots).filter { !leases.isSuspended($0) }
    }
}
