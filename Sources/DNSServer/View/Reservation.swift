import DNSWire
import RegistryStore

/// A name of the tree that belongs to a service or to a Kubernetes namespace, so that a tag cannot take it over.
struct Reservation: Hashable, Sendable {
    enum Kind {
        /// `SERVICE.DOMAIN`
        case service
        /// `NAMESPACE.DOMAIN` or `SERVICE.NAMESPACE.DOMAIN`
        case namespace
    }

    let kind: Kind
    let name: [UInt8]
    /// A 64-bit SipHash of kind and name with a per-process key. Tables store it instead of the name, because a
    /// registry can have millions of services.
    let id: Int

    init(_ kind: Kind, _ name: [UInt8]) {
        self.kind = kind
        self.name = name
        var hasher = Hasher()
        hasher.combine(kind)
        hasher.combine(name)
        id = hasher.finalize()
    }

    func hash(into hasher: inout Hasher) { hasher.combine(id) }
}

extension EntryNames {
    /// The names that an entry reserves, whether it is healthy or not.
    func reservations(of entry: Entry) -> [Reservation] {
        guard entry.host != nil, let tenant = domains.number(of: entry.namespace) else { return [] }
        let domain = domains.tenants[tenant].domain.wire
        var found: [Reservation] = []
        func reserve(_ kind: Reservation.Kind, _ name: [UInt8]) {
            if name.first != 0, domains.mayHave(tenant, name) { found.append(Reservation(kind, name)) }
        }
        if let instance = entry.instance {
            let service = TreeLabel.make(instance.service)
            reserve(.service, TreeName.join([service], under: domain))
            if let namespace = instance.kubernetesNamespace, !namespace.isEmpty {
                let name = TreeName.join([TreeLabel.make(namespace)], under: domain)
                reserve(.namespace, name)
                reserve(.namespace, TreeName.join([service], under: name))
            }
        } else if let name = layout.ownerName(ofKey: entry.key), let parent = TreeName.parent(of: name) {
            // The HTTP API lists the keys `SERVICE` and `SERVICE/ID` as instances of that service.
            if parent == domain {
                reserve(.service, name)
            } else if TreeName.parent(of: parent) == domain {
                reserve(.service, parent)
            }
        }
        return found
    }
}
