import APISupport
import RegistryStore

/// The keys of one namespace that its clients can read through the etcd and Consul KV APIs, in byte order.
///
/// Internal records (Consul sessions and checks, definitions, settings, lease aliases) are stored in namespaces of
/// other kinds and are never included.
struct TenantKeys: Sendable {
    /// A key together with the registry that holds it.
    struct Item: Sendable {
        let entry: Entry
        let registry: Registry

        var value: [UInt8] {
            let value: [UInt8] = registry.value(of: entry)
            return ScopedAccess.current?.visible(value, of: entry.key) ?? value
        }
        var lease: InstanceViewModel.Lease {
            InstanceViewModel.Lease(entry.isFromSource ? nil : registry.leaseInfo(of: entry))
        }
    }

    /// A key range, with the registry and namespace from which its keys are read.
    private struct Segment: Sendable {
        let registry: Registry
        let namespace: Namespace
        let range: KeyRange

        func read(_ wanted: KeyRange, limit: Int) -> RangeResult? {
            range.common(with: wanted).map {
                registry.range(namespace: namespace, lower: $0.lower, upper: $0.upper, limit: limit)
            }
        }
    }

    private static let consulKeys = KeyRange(prefix: Array("/consul/kv/".utf8))

    /// Disjoint and in key order.
    private let segments: [Segment]

    /// - Parameter external: If regdns stores its data in an external etcd cluster, the local copy of that cluster's
    ///   keys outside the SkyDNS prefix.
    init(_ registry: Registry, _ namespace: Namespace, external: Registry?) {
        var segments = [Segment(registry: registry, namespace: namespace, range: .all)]
        func remove(_ range: KeyRange) {
            segments = segments.flatMap { old in
                old.range.without(range).map { Segment(registry: old.registry, namespace: old.namespace, range: $0) }
            }
        }
        func overlay(_ segment: Segment) {
            remove(segment.range)
            segments.append(segment)
        }
        if let external {
            // The prefix also holds the keys of the other tenants, so it is never read from the cluster's copy.
            for range in KeyRange.all.without(KeyRange(prefix: registry.layout.prefixBytes)) {
                overlay(Segment(registry: external, namespace: namespace, range: range))
            }
        }
        // With an external store, Consul KV values are stored next to Consul's internal records.
        if registry.isMirror {
            overlay(Segment(registry: registry, namespace: namespace.with(.consul), range: Self.consulKeys))
        }
        if let access = ScopedAccess.current {
            var hidden: [KeyRange] = KeyRange.all.without(access.serviceKeys)
            for prefix in access.scope.keyPrefixes {
                hidden = hidden.flatMap { $0.without(KeyRange(prefix: Array(prefix.utf8))) }
            }
            for range in hidden { remove(range) }
        }
        self.segments = segments.sorted { $0.range.lower.lexicographicallyPrecedes($1.range.lower) }
    }

    /// Returns the number of keys in a range, in O(log n) time.
    func count(_ range: KeyRange) -> Int { segments.reduce(0) { $0 + ($1.read(range, limit: 0)?.totalCount ?? 0) } }

    /// The first `limit` keys of a range.
    func items(_ range: KeyRange, limit: Int) -> [Item] {
        var items: [Item] = []
        for segment in segments where items.count < limit {
            let entries = segment.read(range, limit: limit - items.count)?.entries ?? []
            items += entries.map { Item(entry: $0, registry: segment.registry) }
        }
        return items
    }

    func item(_ key: [UInt8]) -> Item? { items(KeyRange(key: key, end: []), limit: 1).first }
}
