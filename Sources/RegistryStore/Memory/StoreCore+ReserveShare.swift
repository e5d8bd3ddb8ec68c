/// Divides the reserve of `MemoryCeilings` among tenants.
///
/// A tenant that has used up its share can still record health, but grows only by an allowance. The allowance counts
/// from a baseline, because the share itself shrinks as other tenants grow, and they must not stop its health changes.
extension StoreCore {
    /// A tenant that filled its own share has left a seventh of its size free. Its allowance is half of that.
    private static let allowanceDivisor = 2 * shareFactor
    /// A small tenant's allowance is this fraction of `MemoryCeilings.clientBytes`.
    private static let minAllowanceDivisor = 32
    /// The size of a drain inside an instance, besides its reason.
    private static let drainCopyBytes = 400

    /// A tenant's part of `usedBytes`.
    func usedBytes(of tenant: Namespace) -> Int {
        entryBytes(of: tenant) + leases.tenants.count(of: tenant) * EntryOverhead.grantedLeaseBytes
            + sum(of: tenant) { $0.serviceCount * EntryOverhead.serviceBytes + (namespaceOverheads[$0.namespace] ?? 0) }
    }

    /// Throws `limitExceeded` if a write that may use the reserve exceeds the tenant's share and its allowance.
    ///
    /// - Parameter free: What is left of the reserve after the write. No tenant takes more than it leaves.
    mutating func checkReserveShare(
        for current: Entry, growth: Int, leaving free: Int, _ ceilings: MemoryCeilings
    ) throws(RegistryError) {
        let tenant = current.namespace.with(.registrations)
        let used = usedBytes(of: tenant)
        guard used + growth > Self.share(total: usedBytes + growth, limit: ceilings.clientBytes) else { return }
        // Each node has its own baseline, so the cap denies a new allowance on another node or after a restart. A
        // tenant beyond the ceiling was written under a higher limit.
        let cap = used > ceilings.clientBytes ? used : ceilings.clientBytes / (Self.shareFactor + 1) * Self.shareFactor
        let baseline = min(reserveBaselines[tenant] ?? cap, used)
        if used > 0 { reserveBaselines[tenant] = baseline }
        var allowance = max(baseline / Self.allowanceDivisor, ceilings.clientBytes / Self.minAllowanceDivisor)
        // Drains leave room for the results of the tenant's own checks.
        if current.hasDrainKey { allowance /= 2 }
        try Validation.checkLimit(MemoryCeilings.tenantLimitName, used + growth, baseline + min(allowance, free))
    }

    /// Removes the baselines of the batch's tenants that are within their share again, or empty.
    mutating func endReserveUse(after batch: Batch) {
        guard let ceilings = limits.ceilings else { return }
        let share = Self.share(total: usedBytes, limit: ceilings.clientBytes)
        var last: Namespace?
        for change in batch.changes where change.namespace != last {
            last = change.namespace
            let tenant = change.namespace.with(.registrations)
            if reserveBaselines[tenant] != nil, usedBytes(of: tenant) <= share { reserveBaselines[tenant] = nil }
        }
    }

    /// Estimates the copies of a drain that follow a write: a host's drain goes into each of its instances, and a raw
    /// value gets an overlay. Overlays cannot be rejected, so the write that causes them is charged in advance.
    func drainGrowth(from previous: Entry?, to current: Entry) -> Int {
        // An instance holds the reason twice: encoded and decoded.
        func size(_ drain: Drain?) -> Int { drain.map { Self.drainCopyBytes + 2 * $0.reason.utf8.count } ?? 0 }
        if current.isRawInstance { return current.overlaidDrain == nil ? size(drains.drain(for: current)) : 0 }
        guard current.hasDrainKey, let record = DrainRecord(current), case .host(let host) = record.target,
            let instances = namespaces[current.namespace.with(.registrations)]?.byHost
        else { return 0 }
        return instances.instanceCount(on: host)
            * (size(record.drain) - size(previous.flatMap(DrainRecord.init)?.drain))
    }
}
