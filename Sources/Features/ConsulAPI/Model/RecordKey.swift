import RegistryStore

/// The service or node that a check belongs to.
enum CheckHolder: Hashable, Sendable {
    /// A service, identified by its ID in the store.
    case service(String)
    case node(String)
}

/// Identifies a Consul service or a registered node among those of all tenants.
struct RecordKey: Hashable, Sendable {
    /// The tenant's registrations namespace.
    let namespace: Namespace
    /// A node's name is lowercase here.
    let holder: CheckHolder

    init(_ holder: CheckHolder, in namespace: Namespace) {
        self.namespace = namespace
        self.holder = if case .node(let name) = holder { .node(name.lowercased()) } else { holder }
    }

    /// Returns nil for every other entry.
    init?(_ entry: Entry) {
        if let instance = entry.instance {
            guard instance.origin == ServiceRecord.origin else { return nil }
            self.init(.service(instance.id), in: entry.namespace)
        } else {
            guard let name = NodeRecord.name(ofKey: entry.key), entry.namespace.kind == .consul else { return nil }
            self.init(.node(name), in: entry.namespace.with(.registrations))
        }
    }

    var isNode: Bool { if case .node = holder { true } else { false } }

    /// Returns the current entry. An instance of another API that has taken over the ID does not count.
    func entry(in registry: Registry) -> Entry? {
        switch holder {
        case .service(let id):
            registry.entry(namespace: namespace, id: id).flatMap {
                $0.instance?.origin == ServiceRecord.origin ? $0 : nil
            }
        case .node(let name): registry.entry(namespace: namespace.with(.consul), key: NodeRecord.key(of: name))
        }
    }
}
