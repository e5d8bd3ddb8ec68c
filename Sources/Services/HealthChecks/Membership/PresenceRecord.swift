package import RegistryStore

/// The leased entry by which a node shows, in an external store, that it is running.
package enum PresenceRecord {
    static let namespace = Namespace.default.with(.health)
    static let keyPrefix = Array("node/".utf8)
    /// The values of the record. Releases that cannot confirm failures write `{}`.
    static let running = Array(#"{"confirms":true}"#.utf8)
    static let leaving = Array(#"{"leaving":true}"#.utf8)

    static func key(of node: String) -> [UInt8] { keyPrefix + KeyLayout.definitionKey(of: node) }

    /// Returns the nodes that have a record.
    package static func nodes(in registry: Registry) -> [String] {
        let keys = KeyRange(prefix: keyPrefix)
        return registry.range(namespace: namespace, lower: keys.lower, upper: keys.upper).entries.map {
            KeyLayout.decode($0.key.dropFirst(keyPrefix.count))
        }
    }

    /// Whether a node has a record. A missing one does not prove a failure; `NodeMembership` decides that.
    package static func exists(for node: String, in registry: Registry) -> Bool {
        registry.entry(namespace: namespace, key: key(of: node)) != nil
    }
}
