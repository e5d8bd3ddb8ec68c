/// Exempts `ScopeRecord`s from the memory limits, so that scoped credentials can store as much as unscoped ones.
///
/// The estimate of a nested SkyDNS key or of a Eureka instance has room for one record, which is that entry's *credit*.
/// A tenant's records beyond its credit are its *surplus*: mostly those that precede or outlive their subject. Only the
/// surplus beyond `allowanceBytes` counts toward the limits. `DownService` records never count.
struct ScopeRecordLedger {
    /// The sizes of one entry or one tenant. The two kinds of record do not share their credit.
    private struct Balance: Equatable {
        var recordBytes: Int = 0
        /// The `ConfinedKey` records less the credit for them.
        var keyBytes: Int = 0
        /// The same for the records of instances.
        var instanceBytes: Int = 0

        var keySurplus: Int { max(0, keyBytes) }
        var instanceSurplus: Int { max(0, instanceBytes) }
        var surplus: Int { keySurplus + instanceSurplus }

        func adding(_ other: Balance, times factor: Int = 1) -> Balance {
            Balance(
                recordBytes: recordBytes + factor * other.recordBytes, keyBytes: keyBytes + factor * other.keyBytes,
                instanceBytes: instanceBytes + factor * other.instanceBytes)
        }
    }

    /// The allowance is this fraction of the limit for clients.
    private static let allowanceDivisor: Int = 8

    let allowanceBytes: Int
    private let servicePrefix: [UInt8]
    private let apis: [APIProfile]
    private var tenants: [Namespace: Balance] = [:]
    private var recordBytes: Int = 0
    private(set) var surplusBytes: Int = 0
    /// The part of `surplusBytes` that consists of `ConfinedKey` records. Their keys do not exist.
    private var keySurplusBytes: Int = 0

    init(layout: KeyLayout, limits: RegistryLimits) {
        allowanceBytes = min(limits.ceilings?.clientBytes ?? .max, limits.maxMemoryBytes) / Self.allowanceDivisor
        servicePrefix = layout.prefixBytes
        apis = limits.apis.filter { $0.scopeRecordBytes > 0 }
    }

    /// The part of all entries' `cost` that does not count.
    var exemptBytes: Int { recordBytes - charge(for: surplusBytes) }

    /// The same for a tenant's share.
    func exemptBytes(of tenant: Namespace) -> Int {
        tenants[tenant.with(.registrations)].map { $0.recordBytes - charge(for: $0.surplus) } ?? 0
    }

    /// Returns how `exemptBytes` changes when `current` replaces `previous`.
    func exemptGrowth(from previous: Entry?, to current: Entry) -> Int {
        guard surplusBytes > allowanceBytes || current.isScopeRecord || current.isDownRecord,
            let (_, before, after) = change(from: previous, to: current)
        else { return 0 }
        let charged: Int = charge(for: surplusBytes + after.surplus - before.surplus) - charge(for: surplusBytes)
        return after.recordBytes - before.recordBytes - charged
    }

    mutating func replace(_ previous: Entry?, by current: Entry?) {
        guard let (tenant, before, after) = change(from: previous, to: current) else { return }
        tenants[tenant] = after == Balance() ? nil : after
        recordBytes += after.recordBytes - before.recordBytes
        surplusBytes += after.surplus - before.surplus
        keySurplusBytes += after.keySurplus - before.keySurplus
    }

    /// Returns the bytes of records that each tenant should give up. Empty until the surplus of that kind takes half of
    /// the allowance; the tenants then divide a quarter of it equally.
    func excessBytes(of subject: ScopeRecord.Subject) -> [Namespace: Int] {
        let total: Int = subject == .key ? keySurplusBytes : surplusBytes - keySurplusBytes
        guard total > allowanceBytes / 2 else { return [:] }
        let surpluses: [Namespace: Int] = tenants.mapValues { subject == .key ? $0.keySurplus : $0.instanceSurplus }
            .filter { $0.value > 0 }
        return surpluses.mapValues { $0 - allowanceBytes / 4 / surpluses.count }.filter { $0.value > 0 }
    }

    private func charge(for surplus: Int) -> Int { max(0, surplus - allowanceBytes) }

    /// Returns nil if the write changes no balance.
    private func change(from previous: Entry?, to current: Entry?)
        -> (tenant: Namespace, before: Balance, after: Balance)?
    {
        let difference: Balance = balance(of: current).adding(balance(of: previous), times: -1)
        guard difference != Balance(), let tenant = (current ?? previous)?.namespace.with(.registrations) else {
            return nil
        }
        let before: Balance = tenants[tenant] ?? Balance()
        return (tenant, before, before.adding(difference))
    }

    private func balance(of entry: Entry?) -> Balance {
        guard let entry, let rare = entry.rare else { return Balance() }
        guard rare.storedValue != nil else {
            return Balance(instanceBytes: -(apis.first { $0.origin == entry.common.origin }?.scopeRecordBytes ?? 0))
        }
        if entry.isDownRecord { return Balance(recordBytes: entry.cost) }
        if entry.isScopeRecord {
            let cost: Int = entry.cost
            return ByteOrder.starts(entry.key, with: ConfinedKey.recordPrefix)
                ? Balance(recordBytes: cost, keyBytes: cost) : Balance(recordBytes: cost, instanceBytes: cost)
        }
        // Only for a plain SkyDNS value is it cheap to find that the key has no directories above its service.
        let isFlat: Bool = rare.derivedIdentity?.tags.isEmpty == true && entry.instance == nil
        guard !isFlat, ByteOrder.starts(entry.key, with: servicePrefix) else { return Balance() }
        return Balance(keyBytes: -ConfinedKey.maxRecordCost(of: entry.key))
    }
}
