package import DNSWire
package import RegistryStore
import Synchronization

/// A namespace's presence in the DNS: its domains and the clients that may query them.
package struct Tenant: Sendable {
    package let namespace: Namespace
    /// The primary domain, which holds the instances from the HTTP APIs and catalogs.
    package var domain: OwnerName
    /// Additional domains. Keys written through the etcd APIs resolve in every domain, at the names that they spell.
    package var otherDomains: [OwnerName] = []
    /// The client networks that may query its domains. Empty means all clients.
    package var clients: [IPNetwork] = []

    package init(_ namespace: Namespace, domain: OwnerName) {
        self.namespace = namespace
        self.domain = domain
    }

    package var domains: [OwnerName] { [domain] + otherDomains }
}

/// Maps names to the tenants that own them. Immutable except for the client networks.
///
/// A tenant is identified by its number, which is its index in `tenants`.
///
/// A name belongs to the tenant of its closest enclosing domain. Only the default namespace has names outside all
/// domains, like keys in SkyDNS. They are reachable through zone files and aliases.
package final class Domains: Sendable {
    /// The tenant number of the default namespace.
    package static let defaultTenant = 0

    package let tenants: [Tenant]
    /// Whether no tenant has client restrictions.
    package let isOpenToAll: Bool
    /// For each tenant, whether it is unrestricted. This is fixed because the shape of the tree depends on it.
    private let isUnrestricted: [Bool]
    private let lists: Mutex<ClientLists>
    private let owners: DomainOwners
    /// Whether there is only one, unrestricted tenant, so that ownership checks can be skipped.
    package let isShared: Bool

    /// - Parameter tenants: The tenants, starting with the default namespace. Namespaces and domains must be unique.
    init(_ tenants: [Tenant]) {
        self.tenants = tenants
        let clients = ClientLists(tenants.map(\.clients))
        lists = Mutex(clients)
        isOpenToAll = clients.isEmpty
        isUnrestricted = tenants.map(\.clients.isEmpty)
        owners = DomainOwners(tenants.map { ($0.namespace, $0.domains) })
        isShared = tenants.count == 1 && clients.isEmpty
    }

    // MARK: Clients

    /// The current client restrictions of all tenants.
    package var clients: ClientLists { lists.withLock { $0 } }

    /// Whether all clients may query a tenant's domains.
    package func isOpen(_ tenant: Int) -> Bool {
        isUnrestricted.indices.contains(tenant) ? isUnrestricted[tenant] : true
    }

    /// Returns the domain that a client may learn: an unrestricted default domain if the client has a private address,
    /// or else the first domain that lists the client.
    func domain(disclosedTo client: IPAddress) -> OwnerName? {
        if isOpen(Self.defaultTenant), IPNetwork.privateUse.contains(where: { $0.contains(client) }) {
            return tenants[Self.defaultTenant].domain
        }
        let lists: ClientLists = clients
        return tenants.indices.first { !isOpen($0) && lists.allow(client, $0) }.map { tenants[$0].domain }
    }

    /// Updates the client networks. The update is ignored if it would switch a tenant between restricted and
    /// unrestricted.
    func use(_ configuration: ViewConfiguration) {
        let clients = configuration.tenants.map(\.clients)
        guard clients.map(\.isEmpty) == isUnrestricted else { return }
        lists.withLock { $0 = ClientLists(clients) }
    }

    /// Returns a namespace's tenant number, or nil if it has no domain.
    package func number(of namespace: Namespace) -> Int? { owners.number(of: namespace) }

    // MARK: Names

    /// Returns the tenant whose domain contains `name`.
    package func owner(of name: [UInt8]) -> Int? { owners.closest(name)?.owner }

    /// Returns the offset of the domain within a name, or nil if the name is outside all domains.
    package func domainOffset(_ name: [UInt8]) -> Int? { owners.closest(name)?.start }

    package func isDomain(_ name: [UInt8]) -> Bool { owners.closest(name)?.start == 0 }

    /// Returns the tenant whose names a response for `name` may show. Nil if the name is outside all domains and the
    /// default namespace is restricted.
    package func tenant(ofName name: [UInt8]) -> Int? {
        if isShared { return Self.defaultTenant }
        return owner(of: name) ?? (isOpen(Self.defaultTenant) ? Self.defaultTenant : nil)
    }

    /// Whether a response for `tenant` may include data for the target `name`.
    package func mayShow(_ name: [UInt8], _ tenant: Int?) -> Bool {
        if isShared { return true }
        return owner(of: name).map { $0 == tenant } ?? true
    }

    /// Whether a tenant's registrations may be served at `name`.
    func mayHave(_ tenant: Int, _ name: [UInt8]) -> Bool {
        if isShared { return true }
        guard let owner = owner(of: name) else {
            // Reverse names belong to no domain. Their records are filtered per client instead.
            return tenant == Self.defaultTenant && (isOpen(tenant) || ReverseName.isReverse(name))
        }
        return owner == tenant
    }

    /// Whether two names belong to the same tenant.
    func haveSameTenant(_ a: [UInt8], _ b: [UInt8]) -> Bool {
        isShared || tenant(ofName: a) == tenant(ofName: b)
    }

    // MARK: Tree structure

    /// All domains, in tenant order.
    var all: [(name: [UInt8], tenant: Int)] {
        tenants.enumerated().flatMap { number, tenant in tenant.domains.map { ($0.wire, number) } }
    }

    /// The domains whose parent name is not the same tenant's. Each starts a separate tree that is invisible from
    /// above.
    var cuts: [[UInt8]] {
        all.filter { domain in
            TreeName.parent(of: domain.name).map { tenant(ofName: $0) != domain.tenant } ?? false
        }.map(\.name)
    }

    /// The parent names of the domains. They always exist, because a resolver that gets NXDOMAIN for a name queries
    /// nothing below it (RFC 8020).
    var enclosers: [[UInt8]] { all.compactMap { TreeName.parent(of: $0.name) } }
}

/// The client networks that may query each tenant's domains.
///
/// All networks are in one flat array to minimize reference counting, and each thread has its own copy.
package struct ClientLists: Sendable {
    private let networks: [IPNetwork]
    /// For each tenant, the end index of its networks.
    private let ends: [Int]

    /// - Parameter lists: The networks of each tenant. An empty list allows all clients.
    init(_ lists: [[IPNetwork]]) {
        var networks: [IPNetwork] = []
        ends = lists.map { list in
            networks += list
            return networks.count
        }
        self.networks = networks
    }

    private init(copying other: ClientLists) {
        networks = other.networks.map { $0 }
        ends = other.ends.map { $0 }
    }

    /// A copy that shares no storage, and so no reference counts, with the original.
    var copy: ClientLists { ClientLists(copying: self) }

    /// Whether there are no restrictions.
    var isEmpty: Bool { networks.isEmpty }

    private func range(_ tenant: Int) -> Range<Int> {
        guard ends.indices.contains(tenant) else { return 0..<0 }
        return (tenant == 0 ? 0 : ends[tenant - 1])..<ends[tenant]
    }

    package func allow(_ client: IPAddress, _ tenant: Int) -> Bool {
        let range = range(tenant)
        var position = range.lowerBound
        while position < range.upperBound {
            if networks[position].contains(client) { return true }
            position += 1
        }
        return range.isEmpty
    }
}
