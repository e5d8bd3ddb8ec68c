import RegistryStore

/// Finds the records of other nodes by node ID and by check ID, which catalog writes must keep unique.
///
/// A record's checks are parsed only when a catalog write to its node needs them. The tables have one element for each
/// record or check in the store, so the store's limits apply.
struct CatalogIndex {
    private struct CheckName: Hashable {
        let namespace: Namespace
        let node: String
        let id: String
    }

    private struct NodeID: Hashable {
        let namespace: Namespace
        /// Lowercase.
        let id: String
    }

    private var holders: [CheckName: Set<CheckHolder>] = [:]
    private var checks: [RecordKey: [CheckName]] = [:]
    /// The records whose checks are not in `holders` yet, by node name. A node without an element has only such
    /// records.
    private var unparsed: [String: Set<RecordKey>] = [:]
    private var nodes: [NodeID: Set<RecordKey>] = [:]
    private var nodeIDs: [RecordKey: NodeID] = [:]

    /// Adds or replaces a record.
    ///
    /// - Parameter nodeID: The stored ID of a node. Empty if it has none, and for a service.
    mutating func insert(_ key: RecordKey, ofNode node: String, nodeID: String) {
        remove(key, ofNode: node)
        unparsed[node]?.insert(key)
        guard !nodeID.isEmpty else { return }
        let id = NodeID(namespace: key.namespace, id: nodeID.lowercased())
        nodeIDs[key] = id
        nodes[id, default: []].insert(key)
    }

    mutating func remove(_ key: RecordKey, ofNode node: String) {
        unparsed[node]?.remove(key)
        for name in checks.removeValue(forKey: key) ?? [] {
            holders[name]?.remove(key.isNode ? .node(name.node) : key.holder)
            if holders[name]?.isEmpty == true { holders[name] = nil }
        }
        guard let id = nodeIDs.removeValue(forKey: key) else { return }
        nodes[id]?.remove(key)
        if nodes[id]?.isEmpty == true { nodes[id] = nil }
    }

    /// Call this after removing a node's last record.
    mutating func forget(node: String) { unparsed[node] = nil }

    func nodes(withID id: String, in namespace: Namespace) -> Set<RecordKey> {
        nodes[NodeID(namespace: namespace, id: id.lowercased())] ?? []
    }

    /// Returns the node and those of its services that have a check with the ID.
    ///
    /// - Parameter records: All records of the node, or nil if it has none.
    mutating func holders(
        ofCheck id: String, onNode node: String, among records: RecordKeySet?, in namespace: Namespace,
        registry: Registry
    ) -> [CheckHolder] {
        guard let records else { return [] }
        for key in unparsed.updateValue([], forKey: node) ?? records.all {
            guard let entry = key.entry(in: registry) else { continue }
            let parsed = (key.isNode ? NodeRecord(entry)?.checks : ServiceRecord(entry)?.checks) ?? []
            let names = parsed.map { CheckName(namespace: key.namespace, node: node, id: $0.id) }
            checks[key] = names.isEmpty ? nil : names
            for name in names { holders[name, default: []].insert(key.isNode ? .node(node) : key.holder) }
        }
        return Array(holders[CheckName(namespace: namespace, node: node, id: id)] ?? [])
    }
}
