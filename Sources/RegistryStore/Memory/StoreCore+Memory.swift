package import Basics

/// Admits writes under `MemoryCeilings`. Without ceilings, every check here passes.
extension StoreCore {
    /// The most that a status change, or the update of an API's record, may add to an entry out of the reserve.
    private static let maxStatusGrowth = 8_192
    /// The most text that a change of weight or priority adds to an instance (see `ZeroField`).
    private static let maxMarkerBytes: Int = 64
    /// How far urgent entries may exceed the reserve. Replicated ones get twice as much, because nodes differ a little.
    private static let urgentBytes: Int = 256 << 10
    /// How far a restore may exceed the reserve, because the estimate of a write's growth is not exact.
    private static let restoreToleranceBytes = 64 << 10

    /// The size of the entries that counts toward `RegistryLimits.maxMemoryBytes`.
    var entryBytes: Int { totalCost - scopeRecords.exemptBytes }

    /// A tenant's part of `entryBytes`.
    func entryBytes(of tenant: Namespace) -> Int {
        sum(of: tenant) { $0.entryBytes } - scopeRecords.exemptBytes(of: tenant)
    }

    /// Returns the growth of `entryBytes` when `current` is stored.
    func entryGrowth(from previous: Entry?, to current: Entry) -> Int {
        current.cost - (previous?.cost ?? 0) - scopeRecords.exemptGrowth(from: previous, to: current)
    }

    /// The estimated memory of the entries, services and leases, in bytes.
    var usedBytes: Int {
        entryBytes + overhead.bytes + serviceCount * EntryOverhead.serviceBytes
            + leases.tenants.total * EntryOverhead.grantedLeaseBytes + viewBytes()
    }

    /// Throws `limitExceeded` if a local write does not fit.
    ///
    /// - Parameter usesReserve: Whether the write records health or completes a delete.
    mutating func checkCeiling(for current: Entry, over previous: Entry?, usesReserve: Bool) throws(RegistryError) {
        guard let ceilings = limits.ceilings else { return }
        let growth = growth(from: previous, to: current) + drainGrowth(from: previous, to: current)
        let clientBytes = lendFreeMemory(ceilings)
        guard growth > 0, usedBytes + growth > clientBytes / 2 else { return }
        let kind = current.namespace.kind
        let rule: Namespace.Kind.Rules.Memory = current.namespace.memoryRule
        if rule == .urgent {
            let ceiling: Int = reserveStart(ceilings) + ceilings.reserveBytes + Self.urgentBytes
            return try Validation.checkLimit(MemoryCeilings.limitName, usedBytes + growth, ceiling)
        }
        // The operator controls sources and settings.
        let hasShare = limits.hasTenants && !current.isFromSource && rule != .server
        if usesReserve || growth <= Self.maxStatusGrowth && changesStatus(current, of: previous) {
            // A mirror's own writes come back as replicated ones, and must fit then.
            let reserve = isMirror ? ceilings.reserveBytes / 2 : ceilings.reserveBytes
            let free = reserveStart(ceilings) + reserve - usedBytes - growth
            if free >= 0 {
                // A full tenant must be able to delete.
                guard hasShare, kind != .directories, kind != .updateLog else { return }
                return try checkReserveShare(for: current, growth: growth, leaving: free, ceilings)
            }
        }
        try Validation.checkLimit(MemoryCeilings.limitName, usedBytes + growth, clientBytes)
        if hasShare { try checkShare(of: current.namespace, growth: growth, ceilings) }
    }

    /// Throws `limitExceeded` if a write of an `OperatorRestore` does not fit in this node, including its reserve.
    func checkCeiling(forRestored current: Entry, over previous: Entry?) throws(RegistryError) {
        guard let ceilings = limits.ceilings else { return }
        let growth = growth(from: previous, to: current) + drainGrowth(from: previous, to: current)
        guard growth > 0 else { return }
        lendFreeMemory(ceilings)
        // Peers, or this node's own mirror, would drop a write beyond their ceiling and become incomplete.
        let limit: Int =
            isMirror || replica != nil
            ? replicatedCeiling(in: current.namespace, isNew: previous == nil, ceilings)
            : reserveStart(ceilings) + ceilings.reserveBytes + Self.restoreToleranceBytes
        try Validation.checkLimit(MemoryCeilings.limitName, usedBytes + growth, limit)
    }

    /// Offers `borrower` three quarters of the free memory, so that writes always keep some room.
    ///
    /// - Returns: The ceiling for client writes, without what has been borrowed.
    @discardableResult
    func lendFreeMemory(_ ceilings: MemoryCeilings) -> Int {
        guard let borrower else { return ceilings.clientBytes }
        borrower.lend((ceilings.clientBytes - usedBytes) / 4 * 3)
        return ceilings.clientBytes - borrower.borrowed
    }

    /// Throws `limitExceeded` if one more granted lease does not fit.
    func checkCeiling(forLeaseOf tenant: Namespace) throws(RegistryError) {
        guard let ceilings = limits.ceilings else { return }
        try Validation.checkLimit(
            MemoryCeilings.limitName, usedBytes + EntryOverhead.grantedLeaseBytes, lendFreeMemory(ceilings))
        try checkShare(of: tenant, growth: EntryOverhead.grantedLeaseBytes, ceilings)
    }

    /// Returns whether a tenant can add `growth` bytes without using the reserve.
    func hasRoom(for growth: Int, in tenant: Namespace) -> Bool {
        guard let ceilings = limits.ceilings else { return true }
        return usedBytes + growth <= ceilings.clientBytes - (borrower?.borrowed ?? 0)
            && (try? checkShare(of: tenant, growth: growth, ceilings)) != nil
    }

    /// Throws `limitExceeded` if a tenant would take more than its share of what is free.
    private func checkShare(of tenant: Namespace, growth: Int, _ ceilings: MemoryCeilings) throws(RegistryError) {
        guard limits.hasTenants else { return }
        try checkShare(MemoryCeilings.tenantLimitName, total: usedBytes + growth, limit: ceilings.clientBytes) {
            usedBytes(of: tenant) + growth
        }
    }

    /// Returns whether a write from a peer or an external store fits.
    ///
    /// Changes to existing keys and health records may use half of the reserve. The other half is for this node's own
    /// checks, whose results no other node can write.
    func fitsCeiling(replicated growth: Int, in namespace: Namespace, isNew: Bool) -> Bool {
        guard let ceilings = limits.ceilings, growth > 0, usedBytes + growth > ceilings.replicatedBytes else {
            return true
        }
        return usedBytes + growth <= replicatedCeiling(in: namespace, isNew: isNew, ceilings)
    }

    private func replicatedCeiling(in namespace: Namespace, isNew: Bool, _ ceilings: MemoryCeilings) -> Int {
        if namespace.memoryRule == .urgent {
            return reserveStart(ceilings) + ceilings.reserveBytes + 2 * Self.urgentBytes
        }
        guard !isNew || namespace.isBookkeeping else { return ceilings.replicatedBytes }
        return reserveStart(ceilings) + ceilings.reserveBytes / 2
    }

    /// Returns an upper bound on the growth of `usedBytes`, apart from a new service, when `current` is stored.
    func growth(from previous: Entry?, to current: Entry) -> Int {
        entryGrowth(from: previous, to: current) + overhead.growth(from: previous, to: current)
    }

    /// Returns whether a batch may use the reserve. It is evaluated only when the store is filling up.
    func usesReserve(_ intents: [Intent]) -> Bool {
        guard let ceilings = limits.ceilings, usedBytes > lendFreeMemory(ceilings) / 2 else { return false }
        return intents.isHealthUpdate || intents.onlyDrainsOrDeletes
    }

    private func reserveStart(_ ceilings: MemoryCeilings) -> Int { max(ceilings.replicatedBytes, restoredBytes) }

    /// Whether a put changes an instance's status or an API's record, such as a TTL check, or releases a lock. Moving
    /// traffic with a weight or a priority counts as a change of status.
    private func changesStatus(_ current: Entry, of previous: Entry?) -> Bool {
        guard let previous else { return limits.apis.releasesLock(current) }
        if current.isAPIRecord || current.instance?.status != previous.instance?.status { return true }
        guard current.storedValue == nil, current.cost - previous.cost <= Self.maxMarkerBytes,
            let new = current.registration, let old = previous.registration
        else { return false }
        return new.differsInRouting(from: old) && new.instance?.tags == old.instance?.tags
    }
}

extension Namespace {
    /// Whether regdns writes these entries to record health or to carry out a delete.
    fileprivate var isBookkeeping: Bool { memoryRule == .bookkeeping }
}

extension [Intent] {
    /// Whether every put is a health record, such as a drain, or is the bookkeeping of a delete in the same batch.
    fileprivate var onlyDrainsOrDeletes: Bool {
        var (deletes, needsDelete) = (false, false)
        for intent in self {
            switch intent {
            case .delete, .deleteRange: deletes = true
            case .put(let namespace, let key, _, _, _):
                guard namespace.isBookkeeping, !key.starts(with: ScopeRecord.keyPrefix) else { return false }
                if namespace.kind != .health { needsDelete = true }
            case .amend, .expire, .renew, .reassert, .require: break
            }
        }
        return deletes || !needsDelete
    }
}

extension Registry {
    /// Adds the memory that the DNS view needs for conflicts between entries to the estimate. `bytes` must not lock.
    package func countViewBytes(_ bytes: @escaping @Sendable () -> Int) { state.withLock { $0.core.viewBytes = bytes } }

    /// Lets `budget` borrow the memory that the entries do not use, which client writes then lack. Those writes adjust
    /// the loan; call this regularly so that it also follows deletes and replicated writes.
    package func lendFreeMemory(to budget: MemoryBudget) {
        locked { state in
            state.core.borrower = budget
            if let ceilings = state.core.limits.ceilings { state.core.lendFreeMemory(ceilings) }
        }
    }

    /// The number of writes from peers or an external store that this node had no room for.
    package var replicatedWritesBeyondLimit: Int { locked { $0.core.counters.remoteBeyondLimit } }

    /// Whether a write of a peer that did not fit may have been neither applied nor superseded since.
    package var lacksRefusedWrites: Bool {
        locked { state in
            let context = state.core.context
            return state.core.refusedThrough.contains { context.completeHead(origin: $0.key) < $0.value }
        }
    }

    /// Resets `lacksRefusedWrites`, once the node is known to be complete.
    package func forgetRefusedWrites() { locked { $0.core.refusedThrough = [:] } }
}
