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

    /// Returns the registered nodes and the members, by lowercase name.
    func nodes(in tenant: Namespace) -> [String: NodeRecord] {
        let range = registry.range(
            namespace: tenant.with(.consul), lower: NodeRecord.keys.lower, upper: NodeRecord.keys.upper)
        var nodes: [String: NodeRecord] = [:]
        for node in range.entries.compactMap({ NodeRecord($0) }) { nodes[node.name.lowercased()] = node }
        for member in members.servers {
            let name = member.name.lowercased()
            nodes[name] = Self.combined(nodes[name], members.server(named: name))
        }
        return nodes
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
