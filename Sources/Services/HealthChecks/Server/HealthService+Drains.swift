package import RegistryStore

/// Draining instances and hosts.
extension HealthService {
    /// The most drains in one namespace, including those of instances that have disappeared.
    package static let maxDrainsPerNamespace = 10_000

    /// Drains an instance or a host. The matching instances no longer resolve on this node when the call returns.
    /// Repeating a drain changes only its reason.
    ///
    /// - Throws: `notFound` for an unknown instance, `invalid` for a bad host or reason, and `limitExceeded` (`drains`)
    ///   if the namespace has too many.
    @discardableResult
    package func drain(
        _ target: DrainRecord.Target, reason: String, in namespace: Namespace
    ) async throws(RegistryError) -> DrainRecord {
        if case .instance(let id) = target { _ = try await instance(id, in: namespace) }
        return try await storeDrain(target, reason: reason, since: nil, in: namespace)
    }

    /// Like `drain`, but the instance need not exist yet, as during an import.
    ///
    /// - Parameters:
    ///   - since: When the drain began, in Unix milliseconds. Nil means that of the existing drain, or now.
    ///   - owner: The instance's service, in case it is not registered.
    ///   - service: See `DrainRecord.service`.
    @discardableResult
    package func storeDrain(
        _ target: DrainRecord.Target, reason: String, since: Int64?, owner: String? = nil, service: String? = nil,
        in namespace: Namespace
    ) async throws(RegistryError) -> DrainRecord {
        guard reason.utf8.count <= Drain.maxReasonBytes else {
            throw .invalid(
                field: "reason", value: String(reason.prefix(64)), expected: "at most \(Drain.maxReasonBytes) bytes")
        }
        if case .host(let host) = target, host.canonical == .none {
            throw .invalid(field: "host", value: "", expected: "an IP address or a host name")
        }
        let records = namespace.with(.health)
        let previous = registry.entry(namespace: records, key: target.key).flatMap(DrainRecord.init)
        let count = drainRecords(in: namespace, limit: 1).totalCount
        guard previous != nil || count < Self.maxDrainsPerNamespace else {
            throw .limitExceeded(limit: "drains", value: count + 1, bound: Self.maxDrainsPerNamespace)
        }
        let since = since ?? previous?.drain.since ?? clock.unixMilliseconds()
        var record = DrainRecord(target, reason: reason, since: since)
        if case .instance(let id) = target {
            record.service = service
            record.owner =
                service ?? registry.entry(namespace: namespace, id: id)?.indexedService ?? owner ?? previous?.owner
        }
        try await writer.apply([
            .put(namespace: records, key: target.key, value: .bytes(record.value), lease: .permanent)
        ])
        try await applyDrains(to: target, in: namespace)
        return record
    }

    /// Ends a drain, whether or not its instance exists. An instance stays drained if another drain applies to it.
    ///
    /// - Returns: Whether the target was drained.
    @discardableResult
    package func undrain(_ target: DrainRecord.Target, in namespace: Namespace) async throws(RegistryError) -> Bool {
        let records = namespace.with(.health)
        let wasDrained = registry.entry(namespace: records, key: target.key) != nil
        // Delete a missing record too, because another node's drain may still be on its way.
        try await writer.apply([.delete(namespace: records, key: target.key)])
        try await applyDrains(to: target, in: namespace)
        return wasDrained
    }

    /// Returns the drains of a namespace: those of hosts, then those of instances.
    package func drains(in namespace: Namespace) -> [DrainRecord] {
        drainRecords(in: namespace, limit: .max).entries.compactMap(DrainRecord.init)
    }

    private func drainRecords(in namespace: Namespace, limit: Int) -> RangeResult {
        let range = KeyRange(prefix: DrainRecord.keyPrefix)
        return registry.range(namespace: namespace.with(.health), lower: range.lower, upper: range.upper, limit: limit)
    }

    /// Stores the current drain in each instance that matches the target.
    private func applyDrains(
        to target: DrainRecord.Target, in namespace: Namespace
    ) async throws(RegistryError) {
        let keys: [[UInt8]]
        switch target {
        case .instance(let id): keys = registry.entry(namespace: namespace, id: id).map { [$0.key] } ?? []
        case .host(let host): keys = registry.instances(on: host, in: namespace).map(\.key)
        }
        try await amend(keys, in: namespace) { [registry] entry, health in health.drain = registry.drain(for: entry) }
    }
}
