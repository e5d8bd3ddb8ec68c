import DNSWire
import RegistryStore

/// A name of the tree that belongs to a service or to a Kubernetes namespace, so that a tag cannot take it over.
package struct Reservation: Hashable, Sendable {
    package enum Kind {
        /// `SERVICE.DOMAIN`
        case service
        /// `NAMESPACE.DOMAIN`, `SERVICE.NAMESPACE.DOMAIN`, or the name of a service that has site failover
        case namespace
    }

    let kind: Kind
    let name: [UInt8]
    /// A 64-bit SipHash of kind and name with a per-process key. Tables store it instead of the name, because a
    /// registry can have millions of services.
    let id: Int

    package init(_ kind: Kind, _ name: [UInt8]) {
        self.kind = kind
        self.name = name
        var hasher = Hasher()
        hasher.combine(kind)
        hasher.combine(name)
        id = hasher.finalize()
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(id) }
}

extension EntryNames {
    /// The names that an entry reserves, whether it is healthy or not.
    func reservations(of entry: Entry) -> [Reservation] {
        guard entry.host != nil, let tenant = domains.number(of: entry.namespace) else { return [] }
        if let instance = entry.instance {
            return reservations(
                ofService: instance.service, kubernetesNamespace: instance.kubernetesNamespace, tenant: tenant)
        }
        let domain = domains.tenants[tenant].domain.wire
        guard let name = layout.treeName(ofKeyOf: entry), let parent = TreeName.parent(of: name) else { return [] }
        // The HTTP API lists the keys `SERVICE` and `SERVICE/ID` as instances of that service.
        let service = parent == domain ? name : TreeName.parent(of: parent) == domain ? parent : nil
        return service.flatMap { reservation(.service, $0, tenant: tenant) }.map { [$0] } ?? []
    }

    /// The names that a service reserves.
    func reservations(ofService service: String, kubernetesNamespace: String?, tenant: Int) -> [Reservation] {
        let domain = domains.tenants[tenant].domain.wire
        let label = TreeLabel.make(service)
        var found = [reservation(.service, TreeName.join([label], under: domain), tenant: tenant)]
        if let kubernetesNamespace, !kubernetesNamespace.isEmpty {
            let name = TreeName.join([TreeLabel.make(kubernetesNamespace)], under: domain)
            found.append(reservation(.namespace, name, tenant: tenant))
            found.append(reservation(.namespace, TreeName.join([label], under: name), tenant: tenant))
        }
        return found.compactMap(\.self)
    }

    /// Nil if the tenant cannot have the name.
    private func reservation(_ kind: Reservation.Kind, _ name: [UInt8], tenant: Int) -> Reservation? {
        name.first != 0 && domains.mayHave(tenant, name) ? Reservation(kind, name) : nil
    }
}
