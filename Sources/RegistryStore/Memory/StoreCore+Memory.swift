/// Admits writes under `MemoryCeilings`. Without ceilings, every check here passes.
extension StoreCore {
    /// The most that a status change, or the update of a Consul check, may add to an entry out of the reserve.
    private static let maxStatusGrowth = 8_192

    /// The estimated memory of the entries, services and leases, in bytes.
    var usedBytes: Int {
        entryBytes + overhead.bytes + serviceCount * EntryOverhead.serviceBytes
            + leases.tenants.total * EntryOverhead.grantedLeaseBytes
    }

    /// Throws `limitExceeded` if a local write does not fit.
    ///
    /// - Parameter usesReserve: Whether the write records health or completes a delete.
    func checkCeiling(for current: Entry, over previous: Entry?, usesReserve: Bool) throws(RegistryError) {
        guard let ceilings = limits.ceilings else { return }
        let growth = growth(from: previous, to: current)
        guard growth > 0, usedBytes + growth > ceilings.clientBytes / 2 else { return }
        if usesReserve || growth <= Self.maxStatusGrowth && Self.changesStatus(current, of: previous) {
            // A mirror's own writes come back as replicated ones, and must fit then.
            let reserve = isMirror ? ceilings.reserveBytes / 2 : ceilings.reserveBytes
            if usedBytes + growth <= reserveStart(ceilings) + reserve { return }
        }
        try Validation.checkLimit(MemoryCeilings.limitName, usedBytes + growth, ceilings.clientBytes)
        // The same entries are exempt as in `checkQuotas`.
        let kind = current.namespace.kind
        guard !current.isFromCatalog, kind != .directories, kind != .settings else { return }
        try checkShare(of: current.namespace, growth: growth, ceilings)
    }

    /// Throws `limitExceeded` if one more granted lease does not fit.
    func checkCeiling(forLeaseOf tenant: Namespace) throws(RegistryError) {
        guard let ceilings = limits.ceilings else { return }
        try Validation.checkLimit(
            MemoryCeilings.limitName, usedBytes + EntryOverhead.grantedLeaseBytes, ceilings.clientBytes)
        try checkShare(of: tenant, growth: EntryOverhead.grantedLeaseBytes, ceilings)
    }

    /// Throws `limitExceeded` if a tenant would take more than its share of what is free.
    private func checkShare(of tenant: Namespace, growth: Int, _ ceilings: MemoryCeilings) throws(RegistryError) {
        guard limits.hasTenants else { return }
        try checkShare(MemoryCeilings.tenantLimitName, total: usedBytes + growth, limit: ceilings.clientBytes) {
            // The overhead is not tracked per tenant, so it is attributed in proportion to the entries.
            let part = Double(sum(of: tenant) { $0.entryBytes }) / Double(max(1, entryBytes))
            let shared = usedBytes - leases.tenants.total * EntryOverhead.grantedLeaseBytes
            return Int(part * Double(shared)) + leases.tenants.count(of: tenant) * EntryOverhead.grantedLeaseBytes
                + growth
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
        guard !isNew || namespace.isBookkeeping else { return false }
        return usedBytes + growth <= reserveStart(ceilings) + ceilings.reserveBytes / 2
    }

    /// Returns an upper bound on the growth of `usedBytes`, apart from a new service, when `current` is stored.
    func growth(from previous: Entry?, to current: Entry) -> Int {
        current.cost - (previous?.cost ?? 0) + overhead.growth(from: previous, to: current)
    }

    /// Returns whether a batch may use the reserve. It is evaluated only when the store is filling up.
    func usesReserve(_ intents: [Intent]) -> Bool {
        guard let ceilings = limits.ceilings, usedBytes > ceilings.clientBytes / 2 else { return false }
        return intents.isHealthUpdate || intents.onlyDrainsOrDeletes
    }

    private func reserveStart(_ ceilings: MemoryCeilings) -> Int { max(ceilings.replicatedBytes, restoredBytes) }

    /// Whether a put changes an instance's status or one of Consul's records other than a KV key, such as a TTL check.
    private static func changesStatus(_ current: Entry, of previous: Entry?) -> Bool {
        guard let previous else { return false }
        return current.isConsulRecord || current.instance?.status != previous.instance?.status
    }
}

extension Namespace {
    /// Whether regdns writes these entries to record health or to carry out a delete.
    fileprivate var isBookkeeping: Bool { kind == .health || kind == .directories || kind == .updateLog }
}

extension [Intent] {
    /// Whether every put is a health record, such as a drain, or is the bookkeeping of a delete in the same batch.
    fileprivate var onlyDrainsOrDeletes: Bool {
        var (deletes, needsDelete) = (false, false)
        for intent in self {
            switch intent {
            case .delete, .deleteRange: deletes = true
            case .put(let namespace, _, _, _, _):
                guard namespace.isBookkeeping else { return false }
                if namespace.kind != .health { needsDelete = true }
            case .amend, .expire, .renew, .reassert, .require: break
            }
        }
        return deletes || !needsDelete
    }
}

extension Registry {
    /// The number of writes from peers or an external store that this node had no room for.
    package var replicatedWritesBeyondLimit: Int { locked { $0.core.counters.remoteBeyondLimit } }
}
