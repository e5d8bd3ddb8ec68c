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
        let range = registry.range(
            namespace: tenant.with(.consul), lower: NodeRecord.keys.lower, upper: NodeRecord.keys.upper)
        return Set(range.entries.lazy.compactMap { NodeRecord.name(ofKey: $0.key) })
            .union(members.servers.map { $0.name.lowercased() })
    }

    private static func combined(_ registered: NodeRecord?, _ member: ConsulMember?) -> NodeRecord? {
        guard let member else { return registered }
        var node = registered ?? NodeRecord(name: member.name, address: member.address)
        // The agent API stores the address that the node had at the time.
        if node.isOfAgent { node.address = member.address }
        let meta = member.shownMeta
        node.meta = meta + node.meta.filter { pair in !meta.contains { $0.name == pair.name } }
        node.agentStatus = member.status
        return node
    }
}
