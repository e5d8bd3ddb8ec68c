import DNSWire
package import RegistryStore

/// Identifies the service that a routing policy applies to. Like DNS names, it ignores case.
package struct ServiceKey: Hashable, Sendable {
    let tenant: Int
    /// The lowercased service name.
    package let name: String

    init(tenant: Int, name: String) {
        self.tenant = tenant
        self.name = name.lowercased()
    }

    /// Creates the key of the service that a tree label names.
    init(tenant: Int, label: ArraySlice<UInt8>) {
        self.init(tenant: tenant, name: String(decoding: TreeLabel.original(label), as: UTF8.self))
    }
}

extension EntryNames {
    /// Returns the service that the first label of a tree name spells. Nil unless the name is below a domain.
    func service(namedBy name: [UInt8]) -> ServiceKey? {
        guard let tenant = domains.owner(of: name), !domains.isDomain(name) else { return nil }
        return ServiceKey(tenant: tenant, label: name[1...].prefix(Int(name[0])))
    }

    /// Returns the service of the registration at a tree name: `ID.SERVICE[.MORE].DOMAIN`, or the key `SERVICE`. The
    /// HTTP API lists etcd keys by the same rule.
    func service(ofMemberAt name: [UInt8]) -> ServiceKey? {
        guard !domains.isDomain(name), let parent = TreeName.parent(of: name) else { return nil }
        return service(namedBy: domains.isDomain(parent) ? name : parent)
    }

    /// Returns the service whose name `SERVICE.DOMAIN` includes an entry. Fail-open counts the entry for that service.
    package func service(of entry: Entry) -> ServiceKey? {
        guard let tenant = domains.number(of: entry.namespace) else { return nil }
        if let instance = entry.instance { return ServiceKey(tenant: tenant, name: instance.service) }
        let domain = domains.tenants[tenant].domain.wire
        guard let name = layout.treeName(ofKeyOf: entry), TreeName.isSubdomain(name, of: domain),
            let label = TreeName.labels(of: name).dropLast(TreeName.labelCount(domain)).last
        else { return nil }
        return ServiceKey(tenant: tenant, label: label)
    }

    /// Returns the service that the HTTP API lists an entry under, whose policy selects among its instances.
    func ownService(of entry: Entry) -> ServiceKey? {
        guard let service = entry.indexedService, let tenant = domains.number(of: entry.namespace) else { return nil }
        return ServiceKey(tenant: tenant, name: service)
    }

    /// Returns the service that an entry of `Namespace.Kind.policies` is about, or nil if it has no DNS name.
    func service(ofPolicy entry: Entry) -> ServiceKey? {
        guard let tenant = domains.number(of: entry.namespace.with(.registrations)) else { return nil }
        let service = ServiceKey(tenant: tenant, name: RoutingPolicy.service(ofKey: entry.key))
        return !service.name.isEmpty && domains.mayHave(tenant, name(of: service)) ? service : nil
    }

    /// Returns `SERVICE.DOMAIN` in tree labels.
    func name(of service: ServiceKey) -> [UInt8] {
        TreeName.join([TreeLabel.make(service.name)], under: domains.tenants[service.tenant].domain.wire)
    }
}
