import APISupport
import RegistryStore

/// Finds the instances on a node. The store's indexes find most of them, so it holds only the others.
struct NodeInstances: InstanceIndex {
    private let registry: Registry
    /// The keys of the instances that the store's indexes do not find by the lowercase name of their node.
    private var unindexed: [String: Set<[UInt8]>] = [:]
    private var unindexedCount: Int = 0

    init(_ registry: Registry) { self.registry = registry }

    var bytes: Int { 80 * unindexedCount + 32 * unindexed.capacity }

    /// Returns the instances on a node, whose name is lowercase.
    func instances(onNode name: String, of tenant: Namespace, limit: Int = .max) -> [Entry] {
        var found: [Entry] = []
        func add(_ entry: Entry) -> Bool {
            found.append(entry)
            return found.count < limit
        }
        registry.forEachInstance(in: tenant, idPrefix: ServiceRecord.storeID(node: name, id: "")) { entry in
            !ServiceRecord.hasNodeInID(entry) || !Self.isIndexed(entry, byNode: name) || add(entry)
        }
        guard found.count < limit else { return found }
        registry.forEachInstance(in: tenant, on: ServiceHost(text: name)) { entry in
            ServiceRecord.hasNodeInID(entry) || !Self.isIndexed(entry, byNode: name) || add(entry)
        }
        guard found.count < limit, let keys = unindexed[name] else { return found }
        // The order of a set differs between nodes.
        let sorted: [[UInt8]] = keys.sorted { $0.lexicographicallyPrecedes($1) }
        for key in sorted where found.count < limit {
            guard let entry = registry.entry(namespace: tenant, key: key), entry.isVisibleInstance,
                ServiceRecord.node(of: entry).lowercased() == name, !Self.isIndexed(entry, byNode: name)
            else { continue }
            found.append(entry)
        }
        return found
    }

    /// Whether an instance is on the node, and its ID or host leads to it.
    private static func isIndexed(_ entry: Entry, byNode name: String) -> Bool {
        guard ServiceRecord.hasNodeInID(entry) else {
            guard let host = entry.host, host != .none else { return false }
            return host.text.lowercased() == name && ServiceHost(text: name).folded == host.folded
        }
        let prefix: String = ServiceRecord.storeID(node: name, id: "")
        return entry.derivedIdentity == nil && entry.instance?.id.utf8.starts(with: prefix.utf8) == true
    }

    mutating func add(_ entry: Entry) {
        let node: String = ServiceRecord.node(of: entry).lowercased()
        guard !Self.isIndexed(entry, byNode: node) else { return }
        if unindexed[node, default: []].insert(entry.key).inserted { unindexedCount += 1 }
    }

    mutating func remove(_ entry: Entry) {
        let node: String = ServiceRecord.node(of: entry).lowercased()
        guard unindexed[node]?.remove(entry.key) != nil else { return }
        unindexedCount -= 1
        if unindexed[node]?.isEmpty == true { unindexed[node] = nil }
    }
}
