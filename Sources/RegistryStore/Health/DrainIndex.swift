/// The decoded drain records of all tenants. It has one element for each record, so the store's limits apply to it.
struct DrainIndex {
    /// The drains by their record's key, for each tenant's registrations namespace.
    private var tenants: [Namespace: [[UInt8]: (drain: Drain, service: String?)]] = [:]
    /// Whether a record has changed since the overlays were last updated.
    var hasChanged = false

    var isEmpty: Bool { tenants.isEmpty }

    /// Returns the drain of the instance, or else that of its host.
    func drain(id: String, service: String?, host: ServiceHost, in namespace: Namespace) -> Drain? {
        guard !tenants.isEmpty, let drains = tenants[namespace] else { return nil }
        if let own = drains[DrainRecord.Target.instance(id: id).key], own.service == nil || own.service == service {
            return own.drain
        }
        return host == .none ? nil : drains[DrainRecord.Target.host(host).key]?.drain
    }

    /// Returns the drain that applies to an entry, by the ID under which it is listed.
    func drain(for entry: Entry) -> Drain? {
        guard !tenants.isEmpty, let id = entry.indexedID else { return nil }
        return drain(id: id, service: entry.indexedService, host: entry.host ?? .none, in: entry.namespace)
    }

    /// Adds an entry if it is a valid drain record.
    mutating func insert(_ entry: Entry) {
        guard entry.hasDrainKey, let record = DrainRecord(entry) else { return }
        tenants[entry.namespace.with(.registrations), default: [:]][entry.key] = (record.drain, record.service)
        hasChanged = true
    }

    /// Removes an entry if it is a drain record.
    mutating func remove(_ entry: Entry) {
        guard entry.hasDrainKey else { return }
        let tenant = entry.namespace.with(.registrations)
        tenants[tenant]?[entry.key] = nil
        if tenants[tenant]?.isEmpty == true { tenants[tenant] = nil }
        hasChanged = true
    }
}

extension Entry {
    /// Whether the entry is stored where drain records are.
    var hasDrainKey: Bool { !isService && key.starts(with: DrainRecord.keyPrefix) && namespace.kind == .health }
}
