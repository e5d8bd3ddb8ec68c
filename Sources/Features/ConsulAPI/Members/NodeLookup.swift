import RegistryStore

/// Finds the nodes of the catalog, by combining the registered nodes with the cluster's members.
struct NodeLookup: Sendable {
    let registry: Registry
    let members: ConsulMembers

    /// Returns a registered node or a member, by case-insensitive name. Its `shownChecks` include `serfHealth` if it is
    /// a member. Returns nil for a node that is known only from its services.
    func node(named name: String, in tenant: Namespace) -> NodeRecord? {
        let entry = registry.entry(namespace: tenant.with(.consul), key: NodeRecord.key(of: name))
        return Self.combined(entry.flatMap { NodeRecord($0) }, members.server(named: name))
    }

    /// Returns the lowercase names of the registered nodes and the members.
    func names(in tenant: Namespace) -> Set<String> {
        Set(NodeRecord.entries(of: tenant, in: registry).lazy.compactMap { NodeRecord.name(ofKey: $0.key) })
            .union(members.servers.map { $0.name.lowercased() })
    }

    static func combined(_ registered: NodeRecord?, _ member: ConsulMember?) -> NodeRecord? {
        guard let member else { return registered }
        var node = registered ?? NodeRecord(name: member.name, address: member.address)
        // The agent API stores the address that the node had at the time.
        if node.isOfAgent { node.address = member.address }
        let meta = member.shownMeta
        node.meta = meta + node.meta.filter { pair in !meta.contains { $0.name == pair.name } }
        node.locality = node.locality ?? member.locality
        node.agentStatus = member.status
        return node
    }
}

/// Reads the nodes of a list that is sorted by node, each only once and only as far as it is needed.
struct NodeReader {
    private let lookup: NodeLookup
    private let namespace: Namespace
    private var name: String?
    private var entry: Entry?
    private var node: NodeRecord??

    init(_ lookup: NodeLookup, _ tenant: Namespace) {
        self.lookup = lookup
        namespace = tenant.with(.consul)
    }

    /// Returns the entry of a registered node.
    mutating func entry(named name: String) -> Entry? {
        guard name != self.name else { return entry }
        (self.name, node) = (name, .none)
        entry = lookup.registry.entry(namespace: namespace, key: NodeRecord.key(of: name))
        return entry
    }

    /// Like `NodeLookup.node(named:in:)`.
    mutating func node(named name: String) -> NodeRecord? {
        let entry: Entry? = entry(named: name)
        if let node { return node }
        let read: NodeRecord? = NodeLookup.combined(
            entry.flatMap { NodeRecord($0) }, lookup.members.server(named: name))
        node = .some(read)
        return read
    }
}
