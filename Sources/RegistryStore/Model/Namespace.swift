/// A tenant's scope for one kind of data. Keys, IDs and services in different namespaces never collide.
///
/// A tenant has one namespace per kind. `default` is the tenant of unauthenticated requests.
package struct Namespace: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The kind of data in a namespace. The raw value is encoded in `text`, and `rules` says how it is stored.
    package enum Kind: UInt8, CaseIterable, Sendable {
        /// Service registrations and etcd keys.
        case registrations = 0x72
        /// The directory markers of etcd's v2 API.
        case directories = 0x64
        /// Service definitions, keyed by service name. They are JSON objects without a lease and produce no DNS names.
        case definitions = 0x73
        /// Consul data other than services: nodes, TTL checks and KV metadata.
        case consul = 0x63
        /// Cluster-wide settings that operators change at run time.
        case settings = 0x6f
        /// The store IDs of etcd leases whose usual ID was already taken by another tenant.
        case leaseAliases = 0x6c
        /// Drains, the reports of TTL checks, the presence of nodes that share an external store, `DownService` records
        /// and `ScopeRecord`s.
        case health = 0x68
        /// Routing policies, keyed by service name.
        case policies = 0x70
        /// DNS records from dynamic updates (`DynamicRecord`).
        case records = 0x75
        /// Leased entries about recent dynamic updates, which detect replays and concurrent writes.
        case updateLog = 0x77
        /// The revoked tokens of all tenants. Only the default tenant has this namespace.
        case revocations = 0x78

        /// Whether the entries are an API's own records, which the store does not interpret. Those that begin with a
        /// slash are the keys of that API's clients. Every build has every kind, so all nodes apply the same quotas.
        var holdsAPIRecords: Bool { self == .consul }
    }

    /// The unique encoding of the namespace on disk and between nodes.
    ///
    /// For compatibility with version 0.1, registrations use the bare tenant name and the default tenant's directories
    /// use a fixed string. Every other namespace is `mark`, the kind and the tenant name. That form is also used for
    /// the registrations of a tenant whose name would be ambiguous.
    package let text: String

    /// The encoding of the default tenant's directories namespace.
    private static let defaultDirectories = "etcd v2 directories"
    /// The first byte of an encoded kind. It is a control character, so no valid tenant name contains it.
    private static let mark: UInt8 = 1
    private static let defaultTenant = "default"

    package init(_ tenant: String, _ kind: Kind = .registrations) {
        let needsMark: Bool
        switch kind {
        case .registrations: needsMark = Self.isInternalEncoding(tenant)
        case .directories:
            if ByteOrder.same(tenant, Self.defaultTenant) {
                text = Self.defaultDirectories
                return
            }
            needsMark = true
        default: needsMark = true
        }
        text = needsMark ? String(decoding: [Self.mark, kind.rawValue], as: UTF8.self) + tenant : tenant
    }

    /// Creates a namespace from its `text`. A kind introduced by a later version is preserved and is never treated as
    /// registrations.
    package init(text: String) { self.text = text }

    /// Returns whether `text` is an internal encoding instead of a bare tenant name.
    private static func isInternalEncoding(_ text: String) -> Bool {
        text.utf8.first == mark || ByteOrder.same(text, defaultDirectories)
    }

    /// The name of the tenant.
    package var tenant: String {
        guard Self.isInternalEncoding(text) else { return text }
        return text.utf8.first == Self.mark ? String(text.unicodeScalars.dropFirst(2)) : Self.defaultTenant
    }

    /// The kind, or nil if it was introduced by a later version.
    package var kind: Kind? {
        guard Self.isInternalEncoding(text) else { return .registrations }
        return text.utf8.first == Self.mark ? text.utf8.dropFirst().first.flatMap(Kind.init) : .directories
    }

    package static let `default` = Namespace(defaultTenant)

    /// Returns the same tenant's namespace of another kind.
    package func with(_ kind: Kind) -> Namespace { Namespace(tenant, kind) }

    package func hasSameTenant(as other: Namespace) -> Bool { self == other || ByteOrder.same(tenant, other.tenant) }

    package var description: String { kind == .registrations ? tenant : "\(tenant) (\(kind.map { "\($0)" } ?? "?"))" }

    // Compare bytes: canonically equivalent Unicode names are different tenants.
    package static func == (a: Namespace, b: Namespace) -> Bool { ByteOrder.same(a.text, b.text) }

    package func hash(into hasher: inout Hasher) { hasher.combine(text) }

    package static func < (a: Namespace, b: Namespace) -> Bool { ByteOrder.compare(a.text, b.text) < 0 }
}

extension Namespace {
    /// Throws if the tenant name is invalid. This is the only place that defines valid names.
    ///
    /// - Parameter maxBytes: The maximum length of `text`, which other nodes enforce as well.
    package func checkName(maxBytes: Int = RegistryLimits().maxNamespaceBytes) throws(RegistryError) {
        // Fast path: most requests use the default namespace.
        if self == .default { return }
        try Validation.checkLimit("namespace_bytes", text.utf8.count, maxBytes)
        let tenant = tenant
        func refuse(_ expected: String) -> RegistryError {
            .invalid(field: "namespace", value: String(tenant.prefix(64)), expected: expected)
        }
        guard !tenant.isEmpty else { throw refuse("a name") }
        guard !tenant.utf8.contains(where: { $0 < 0x20 || $0 == 0x7f }) else {
            throw refuse("a name without control characters")
        }
    }
}
