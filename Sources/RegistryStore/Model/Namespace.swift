/// Whose an entry is, and what kind of thing it is: keys, ids and services of two namespaces never meet.
///
/// A tenant has one namespace for each kind. `default` is the tenant of requests without authentication.
package struct Namespace: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// What a tenant has. The raw value stands in `text`.
    package enum Kind: UInt8, CaseIterable, Sendable {
        /// Registrations of the HTTP dialects and keys of the etcd doors.
        case registrations = 0x72
        /// What the store keeps of directories of etcd's v2 API.
        case directories = 0x64
        /// What its services are, each under its name: JSON objects without a lease, which no name comes from.
        case definitions = 0x73
        /// What Consul has beside services: nodes, checks that wait for heartbeats, what its keys have beside values.
        case consul = 0x63
        /// What operators have set for all nodes while they run.
        case settings = 0x6f
        /// The store IDs of etcd leases whose usual ID was already taken by another tenant.
        case leaseAliases = 0x6c
    }

    /// What stands for the namespace on disks and between nodes: different for any two.
    ///
    /// Registrations have the tenant's name as it is, and directories of the default tenant a text of their own: nodes
    /// and files of version 0.1 know no others. The rest begins with `mark` and the kind; so do registrations of
    /// tenants whose names are such texts themselves.
    package let text: String

    /// Directories of the default tenant.
    private static let defaultDirectories = "etcd v2 directories"
    /// No name that comes with a request has it.
    private static let mark: UInt8 = 1
    private static let defaultTenant = "default"

    package init(_ tenant: String, _ kind: Kind = .registrations) {
        let needsMark: Bool
        switch kind {
        case .registrations: needsMark = Self.isInner(tenant)
        case .directories:
            if ByteOrder.same(tenant, Self.defaultTenant) {
                text = Self.defaultDirectories
                return
            }
            needsMark = true
        case .definitions, .consul, .settings, .leaseAliases: needsMark = true
        }
        text = needsMark ? String(decoding: [Self.mark, kind.rawValue], as: UTF8.self) + tenant : tenant
    }

    /// Of what `text` was. A kind that a later version has stays what it is, and is nobody's registrations.
    package init(text: String) { self.text = text }

    /// Whether a text stands for something else than the registrations of a tenant with that name.
    private static func isInner(_ text: String) -> Bool {
        text.utf8.first == mark || ByteOrder.same(text, defaultDirectories)
    }

    /// The name of the tenant.
    package var tenant: String {
        guard Self.isInner(text) else { return text }
        return text.utf8.first == Self.mark ? String(text.unicodeScalars.dropFirst(2)) : Self.defaultTenant
    }

    /// Nil for a kind of a later version.
    package var kind: Kind? {
        guard Self.isInner(text) else { return .registrations }
        return text.utf8.first == Self.mark ? text.utf8.dropFirst().first.flatMap(Kind.init) : .directories
    }

    package static let `default` = Namespace(defaultTenant)

    /// The same tenant's of another kind.
    package func with(_ kind: Kind) -> Namespace { Namespace(tenant, kind) }

    package func isOfSameTenant(as other: Namespace) -> Bool { self == other || ByteOrder.same(tenant, other.tenant) }

    package var description: String { kind == .registrations ? tenant : "\(tenant) (\(kind.map { "\($0)" } ?? "?"))" }

    // By bytes: tenants whose names are canonically equivalent Unicode are two tenants.
    package static func == (a: Namespace, b: Namespace) -> Bool { ByteOrder.same(a.text, b.text) }

    package func hash(into hasher: inout Hasher) { hasher.combine(text) }

    package static func < (a: Namespace, b: Namespace) -> Bool { ByteOrder.compare(a.text, b.text) < 0 }
}

extension Namespace {
    /// Throws when nobody may be called so: the one place that says which names tenants can have.
    ///
    /// - Parameter bytesMax: of `text`, which other nodes bound as well.
    package func checkName(bytesMax: Int = RegistryLimits().maxNamespaceBytes) throws(RegistryError) {
        // Most requests are of nobody in particular.
        if self == .default { return }
        try Validation.bound("namespace_bytes", text.utf8.count, bytesMax)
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
