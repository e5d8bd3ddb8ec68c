/// Per-tenant limits on local writes. Replicated and restored entries are never rejected by them.
extension StoreCore {
    /// A tenant may hold this many times what is still free, so a single tenant gets at most 7/8 of a limit.
    static let shareFactor = 7

    /// Throws `limitExceeded` if the put would exceed the namespace capacity or the tenant's share of the store.
    ///
    /// - Parameter hasShare: False to check only the capacity.
    func checkQuotas(
        for current: Entry, over previous: Entry?, in index: NamespaceIndex, hasShare: Bool
    ) throws(RegistryError) {
        // Sources are configured by the operator, so their entries are exempt.
        guard !current.isFromSource else { return }
        if limits.namespaceCapacity >= 0, let count = capacityUsed(by: current, over: previous, in: index) {
            try Validation.checkLimit("namespace_capacity", count + 1, limits.namespaceCapacity)
        }
        guard hasShare else { return }
        // Deleting a v2 directory writes a marker, and deletes must always work. Directories have their own limit.
        guard limits.hasTenants, index.namespace.kind != .directories, index.namespace.kind != .settings else { return }
        let tenant = index.namespace
        let growth = entryGrowth(from: previous, to: current)
        if growth > 0 {
            try checkShare("namespace_memory_bytes", total: entryBytes + growth, limit: limits.maxMemoryBytes) {
                entryBytes(of: tenant) + growth
            }
        }
        if previous == nil {
            try checkShare("namespace_entries", total: entryCount + 1, limit: limits.maxEntries) {
                sum(of: tenant) { $0.byKey.count } + 1
            }
        }
        if current.lease != nil, current.lease != previous?.lease, !leases.isShared(current.deadlineSlot) {
            // The entry's lease is already allocated.
            try checkLeaseShare(of: tenant, total: leases.count)
        }
    }

    /// Throws `limitExceeded` if one more lease would exceed the tenant's share.
    ///
    /// - Parameter total: the leases of all tenants, including the new one.
    func checkLeaseShare(of tenant: Namespace, total: Int) throws(RegistryError) {
        guard limits.hasTenants else { return }
        try checkShare("namespace_leases", total: total, limit: leases.maxSlots) {
            // Single-entry leases are not counted per tenant; the number of entries is an upper bound for them.
            let singleEntry = min(sum(of: tenant) { $0.byKey.count }, total - 1 - leases.tenants.total)
            return leases.tenants.count(of: tenant) + singleEntry + 1
        }
    }

    /// - Parameters:
    ///   - total: what all tenants hold after the write.
    ///   - tenantUsage: what the writing tenant holds after the write; only computed when the store is nearly full.
    func checkShare(_ name: String, total: Int, limit: Int, tenantUsage: () -> Int) throws(RegistryError) {
        let share = Self.share(total: total, limit: limit)
        if total > share { try Validation.checkLimit(name, tenantUsage(), share) }
    }

    /// Returns the most that one tenant may hold while all together hold `total`.
    static func share(total: Int, limit: Int) -> Int { min(max(limit - total, 0), .max / shareFactor) * shareFactor }

    /// Throws `limitExceeded` if health would let a tenant take more than half of what its share leaves to the others.
    func checkAmendQuota(of tenant: Namespace, growth: Int) throws(RegistryError) {
        let limit = limits.maxMemoryBytes - limits.maxMemoryBytes / (2 * (Self.shareFactor + 1))
        guard limits.hasTenants, growth > 0, entryBytes + growth > limit else { return }
        try Validation.checkLimit("namespace_memory_bytes", entryBytes(of: tenant) + growth, limit)
    }

    func sum(of tenant: Namespace, _ value: (NamespaceIndex) -> Int) -> Int {
        var sum = 0
        for kind in Namespace.Kind.allCases {
            if let index = namespaces[tenant.with(kind)] { sum += value(index) }
        }
        return sum
    }

    /// Returns the tenant's number of entries in the put's category, or nil if the put does not add to a limited
    /// category.
    private func capacityUsed(by current: Entry, over previous: Entry?, in index: NamespaceIndex) -> Int? {
        if current.isVisibleInstance {
            if let previous, previous.isVisibleInstance, !previous.isFromSource { return nil }
            return clientInstanceCount(in: index)
        }
        if let previous, !previous.isVisibleInstance { return nil }
        switch index.namespace.kind {
        case .definitions, .records: return index.byKey.count
        case .registrations: return plainKeyCount(of: index.namespace)
        case let kind? where kind.holdsAPIRecords:
            return Self.paths.contains(current.key) ? plainKeyCount(of: index.namespace) : nil
        default: return nil
        }
    }

    func clientInstanceCount(in index: NamespaceIndex) -> Int { index.byID.count - catalogs.count(in: index.namespace) }

    /// The keys of clients among an API's records.
    private static let paths = KeyRange(prefix: [UInt8(ascii: "/")])
    private static let recordKinds: [Namespace.Kind] = Namespace.Kind.allCases.filter(\.holdsAPIRecords)

    /// The keys that the tenant's clients wrote and that are not instances.
    private func plainKeyCount(of tenant: Namespace) -> Int {
        let keys = namespaces[tenant.with(.registrations)].map { $0.byKey.count - $0.byID.count }
        return Self.recordKinds.reduce(keys ?? 0) { count, kind in
            count + (namespaces[tenant.with(kind)]?.byKey.count(from: Self.paths.lower, to: Self.paths.upper) ?? 0)
        }
    }
}

extension Registry {
    /// The current value of `RegistryLimits.namespaceCapacity`, which can change at run time.
    package var namespaceCapacity: Int { locked { $0.core.limits.namespaceCapacity } }
}
