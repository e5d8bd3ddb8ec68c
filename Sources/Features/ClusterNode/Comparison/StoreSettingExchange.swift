import RegistryStore

/// Exchanges the records as leased entries in an external store.
///
/// A node with default settings writes its record only while another node's differs, so a deployment that sets none of
/// them has no such entries.
actor StoreSettingExchange: SettingExchange {
    /// The records belong to no tenant. Every store supports this kind, and backups omit it.
    static let namespace: Namespace = .default.with(.health)
    /// The most records that a node reads.
    static let maxNodes: Int = 1_000
    private static let keyPrefix: [UInt8] = Array("settings/".utf8)
    private static let leaseMilliseconds: Int64 = 15_000
    private static let renewalMilliseconds: Int64 = 5_000
    /// The pause after the store has denied the write, as it does for a user that may only read.
    private static let denialMilliseconds: Int64 = 3_600_000

    private let registry: Registry
    private let writer: any RegistryWriter
    private let clock: RegistryClock
    /// The last record that this node has tried to write, and the monotonic time of the next attempt.
    private var attempt: (record: SettingRecord, repeatAt: Int64)?

    init(registry: Registry, writer: any RegistryWriter, clock: RegistryClock) {
        self.registry = registry
        self.writer = writer
        self.clock = clock
    }

    func exchange(_ own: SettingRecord, isDefault: Bool) async -> [String: SettingRecord] {
        guard writer.hasContent else { return [:] }
        var records: [String: SettingRecord] = storedRecords
        let stored: SettingRecord? = records.removeValue(forKey: registry.node)
        // A stored record may be from before a restart or a reload.
        if !isDefault || records.values.contains(where: { $0 != own }) || (stored ?? own) != own {
            await write(own, isStored: stored == own)
        }
        return records
    }

    private var storedRecords: [String: SettingRecord] {
        let keys = KeyRange(prefix: Self.keyPrefix)
        let entries: [Entry] = registry.range(
            namespace: Self.namespace, lower: keys.lower, upper: keys.upper, limit: Self.maxNodes
        ).entries
        return entries.reduce(into: [:]) { records, entry in
            let node: String = KeyLayout.decode(entry.key.dropFirst(Self.keyPrefix.count))
            records[node] = SettingRecord(entry.storedValue ?? [])
        }
    }

    private func write(_ record: SettingRecord, isStored: Bool) async {
        let now: Int64 = clock.monotonicMilliseconds()
        if let attempt, attempt.record == record, now < attempt.repeatAt { return }
        attempt = (record, now + Self.renewalMilliseconds)
        let key: [UInt8] = Self.keyPrefix + KeyLayout.definitionKey(of: registry.node)
        // A renewal adds no revision to the store's history.
        if isStored, (try? await writer.apply([.renew(namespace: Self.namespace, key: key)])) != nil { return }
        let lease: LeaseRequest = .own(milliseconds: Self.leaseMilliseconds)
        do throws(RegistryError) {
            try await writer.apply([
                .put(namespace: Self.namespace, key: key, value: .bytes(record.bytes), lease: lease)
            ])
        } catch {
            // The store reports its own outages.
            if error.storeDenial != nil { attempt = (record, now + Self.denialMilliseconds) }
        }
    }
}
