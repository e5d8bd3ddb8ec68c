import RegistryStore

/// A set of the records of one node. Most are services of the default tenant, for which it stores only the ID.
struct RecordKeySet {
    private var serviceIDs: Set<String> = []
    private var others: Set<RecordKey> = []

    var isEmpty: Bool { serviceIDs.isEmpty && others.isEmpty }

    /// O(n).
    var all: Set<RecordKey> { others.union(serviceIDs.map { RecordKey(.service($0), in: .default) }) }

    mutating func insert(_ key: RecordKey) {
        if let id = Self.serviceID(of: key) { serviceIDs.insert(id) } else { others.insert(key) }
    }

    mutating func remove(_ key: RecordKey) {
        if let id = Self.serviceID(of: key) { serviceIDs.remove(id) } else { others.remove(key) }
    }

    private static func serviceID(of key: RecordKey) -> String? {
        if case .service(let id) = key.holder, key.namespace == .default { id } else { nil }
    }
}
