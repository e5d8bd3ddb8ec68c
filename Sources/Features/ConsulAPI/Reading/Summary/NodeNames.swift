import APISupport
import RegistryStore

/// The nodes that a tenant's instances refer to.
struct NodeNames: InstanceIndex {
    /// The number of instances on each node, by lowercase name.
    private(set) var counts: [String: Int] = [:]
    private var nameBytes: Int = 0

    var bytes: Int { nameBytes + 32 * counts.capacity }

    mutating func add(_ entry: Entry) { count(entry, 1) }

    mutating func remove(_ entry: Entry) { count(entry, -1) }

    /// - Parameter change: 1 or -1.
    private mutating func count(_ instance: Entry, _ change: Int) {
        let node: String = ServiceRecord.node(of: instance).lowercased()
        let count: Int = counts[node, default: 0] + change
        counts[node] = count > 0 ? count : nil
        if count == max(change, 0) { nameBytes += change * Self.bytes(of: node) }
    }

    /// Swift stores short strings inline.
    private static func bytes(of text: String) -> Int { text.utf8.count > 15 ? 32 + text.utf8.count : 0 }
}
