import RegistryStore

/// Maps between the etcd cluster's keys and the registry's namespaces and keys.
///
/// A mirrored key belongs unchanged to the default namespace, unless it is in a range assigned to another namespace (a
/// `MirrorKeyMapping`). Some namespaces have fixed ranges. All others use `<prefix><tenant>/<kind>/<key>`, which exists
/// as soon as it is written. The tenant's name is percent-encoded as one path component.
struct ClusterKeyMapping: Sendable {
    /// The cluster keys that this node mirrors.
    let range: KeyRange
    /// The namespaces with fixed ranges.
    let mappings: [MirrorKeyMapping]
    /// The key prefix for all other namespaces, or nil if they are not stored.
    let tenants: [UInt8]?

    private static let slash = UInt8(ascii: "/")
    /// The `<kind>` part of the path for each namespace kind. The first match applies, so the longest come first.
    private static let kinds: [(kind: Namespace.Kind, name: [UInt8])] = Namespace.Kind.allCases.compactMap { kind in
        kind.rules.etcdPath.map { (kind: kind, name: Array($0.utf8)) }
    }.sorted { $0.name.count > $1.name.count }

    init(range: KeyRange, mappings: [MirrorKeyMapping] = [], tenants: [UInt8]? = nil) {
        self.range = range
        self.mappings = mappings
        self.tenants = tenants
    }

    init(_ configuration: EtcdStoreConfiguration) {
        self.init(
            range: KeyRange(prefix: configuration.prefix), mappings: configuration.keyMappings,
            tenants: configuration.tenants)
    }

    /// Returns namespaces in the order in which a batch lists them: the default namespace, those with fixed ranges, the
    /// tenants' registrations, and then the rest.
    func ordered(_ namespaces: Set<Namespace>) -> [Namespace] {
        var ordered: [Namespace] = []
        func add(_ namespace: Namespace) {
            if namespaces.contains(namespace), !ordered.contains(namespace) { ordered.append(namespace) }
        }
        for namespace in [.default] + mappings.map(\.namespace) { add(namespace) }
        let others = namespaces.subtracting(ordered).sorted()
        return ordered + others.filter { $0.kind == .registrations } + others.filter { $0.kind != .registrations }
    }

    /// Returns where the cluster stores a namespace's keys. Empty for the default namespace and for those that cannot
    /// be stored.
    private func mappings(of namespace: Namespace) -> [MirrorKeyMapping] {
        let fixed = mappings.filter { $0.namespace == namespace }
        guard fixed.isEmpty, namespace != .default, let tenants,
            let name = Self.kinds.first(where: { $0.kind == namespace.kind })?.name
        else { return fixed }
        let start = tenants + KeyLayout.encode(namespace.tenant.utf8) + [Self.slash] + name + [Self.slash]
        return [MirrorKeyMapping(namespace: namespace, prefix: [], storePrefix: start)]
    }

    /// Returns the tenant range that contains a cluster key, if any.
    private func tenantMapping(of key: [UInt8]) -> MirrorKeyMapping? {
        guard let tenants, key.starts(with: tenants) else { return nil }
        let parts = key[tenants.count...].split(separator: Self.slash, maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2, let kind = Self.kind(ofPath: parts[1]) else { return nil }
        // Accept only names that regdns would write itself, so that two cluster keys never map to one registry key.
        let namespace = Namespace(KeyLayout.decode(parts[0]), kind)
        guard (try? namespace.checkName()) != nil else { return nil }
        return mappings(of: namespace).first { key.starts(with: $0.storePrefix) }
    }

    /// Returns the kind of a path `<kind>/<key>`, or nil if the kind is unknown or the key is empty.
    private static func kind(ofPath path: ArraySlice<UInt8>) -> Namespace.Kind? {
        kinds.first { _, name in
            path.count > name.count + 1 && path.starts(with: name) && path.dropFirst(name.count).first == slash
        }?.kind
    }

    /// Returns the registry namespace and key for a cluster key.
    func local(_ key: [UInt8]) -> (namespace: Namespace, key: [UInt8]) {
        guard let mapping = mappings.first(where: { key.starts(with: $0.storePrefix) }) ?? tenantMapping(of: key) else {
            return (.default, key)
        }
        return (mapping.namespace, mapping.prefix + key.dropFirst(mapping.storePrefix.count))
    }

    /// Returns the cluster key for a registry key, or nil if it does not map into the mirrored range.
    func remote(_ namespace: Namespace, _ key: [UInt8]) -> [UInt8]? {
        guard namespace == .default else {
            return mappings(of: namespace).first { key.starts(with: $0.prefix) }
                .map { $0.storePrefix + key.dropFirst($0.prefix.count) }
        }
        return range.contains(key) && local(key).namespace == .default ? key : nil
    }

    /// Whether the cluster can store a namespace.
    func canStore(_ namespace: Namespace) -> Bool { namespace == .default || !mappings(of: namespace).isEmpty }

    /// Returns the cluster key of a registry entry.
    func remote(_ entry: Entry) -> [UInt8] { remote(entry.namespace, entry.key) ?? entry.key }

    /// Returns the cluster ranges that contain the keys of a registry range and no other mirrored keys.
    func remote(_ namespace: Namespace, _ wanted: KeyRange) -> [KeyRange] {
        guard namespace == .default else {
            return mappings(of: namespace).compactMap { mapping in
                guard let part = wanted.common(with: KeyRange(prefix: mapping.prefix)) else { return nil }
                let storeRange = KeyRange(prefix: mapping.storePrefix)
                func moved(_ key: [UInt8]) -> [UInt8] { mapping.storePrefix + key.dropFirst(mapping.prefix.count) }
                return KeyRange(
                    lower: moved(part.lower),
                    upper: part.upper.flatMap { $0.starts(with: mapping.prefix) ? moved($0) : nil } ?? storeRange.upper)
            }
        }
        guard let followed = wanted.common(with: range) else { return [] }
        return (mappings.map(\.storePrefix) + [tenants].compactMap { $0 }).reduce([followed]) { spans, start in
            spans.flatMap { $0.without(KeyRange(prefix: start)) }
        }
    }

    /// Whether the registry has any key in the cluster range `span`.
    func hasEntries(in span: KeyRange, of registry: Registry) -> Bool {
        func has(_ namespace: Namespace, _ span: KeyRange) -> Bool {
            !registry.range(namespace: namespace, lower: span.lower, upper: span.upper, limit: 1).entries.isEmpty
        }
        return has(.default, span)
            || registry.namespaces().flatMap(mappings(of:)).contains { mapping in
                guard let part = span.common(with: KeyRange(prefix: mapping.storePrefix)) else { return false }
                func moved(_ key: [UInt8]) -> [UInt8] { mapping.prefix + key.dropFirst(mapping.storePrefix.count) }
                return has(
                    mapping.namespace,
                    KeyRange(
                        lower: moved(part.lower),
                        upper: part.upper.flatMap { $0.starts(with: mapping.storePrefix) ? moved($0) : nil }
                            ?? KeyRange(prefix: mapping.prefix).upper))
            }
    }
}
