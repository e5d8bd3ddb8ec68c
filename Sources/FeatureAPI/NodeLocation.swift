import DNSWire
import JSON
package import RegistryStore

/// The store entry by which a node with `--locality` publishes it, with its addresses. Gossip tags have no room for
/// them, and the nodes of an external store do not gossip.
package struct NodeLocation: Hashable, Sendable {
    /// The records belong to no tenant. Every store supports this kind, and backups omit it.
    static let namespace: Namespace = .default.with(.health)
    /// The instances of a node that has failed keep their zone for as long as the Consul API lists that node.
    private static let leaseMilliseconds: Int64 = 72 * 3_600_000
    private static let keyPrefix: [UInt8] = Array("location/".utf8)

    package let locality: Locality
    let addresses: [IPAddress]

    static func key(of node: String) -> [UInt8] { keyPrefix + KeyLayout.definitionKey(of: node) }

    static func entries(in registry: Registry) -> [Entry] {
        let keys = KeyRange(prefix: keyPrefix)
        return registry.range(namespace: namespace, lower: keys.lower, upper: keys.upper).entries
    }

    /// Returns the locality of each address. One that nodes in different localities have, such as 127.0.0.1, has none.
    static func localities(of locations: [NodeLocation]) -> [IPAddress: Locality] {
        var claims: [IPAddress: Set<Locality>] = [:]
        for location in locations {
            for address in location.addresses { claims[address, default: []].insert(location.locality) }
        }
        return claims.compactMapValues { $0.count == 1 ? $0.first : nil }
    }

    func put(of node: String) -> Intent {
        let value: JSONValue = [
            "locality": .string(locality.description), "addresses": .texts(addresses.map(\.description)),
        ]
        return .put(
            namespace: Self.namespace, key: Self.key(of: node), value: .bytes(value.serialized()),
            lease: .own(milliseconds: Self.leaseMilliseconds))
    }
}

extension NodeLocation {
    /// Returns nil if the node has published no valid record.
    package init?(of node: String, in registry: Registry) {
        guard let entry = registry.entry(namespace: Self.namespace, key: Self.key(of: node)) else { return nil }
        self.init(entry)
    }

    /// Returns nil if the entry is malformed.
    init?(_ entry: Entry) {
        guard let value = try? JSONValue.parse(entry.storedValue ?? []), let locality = Locality(value.text("locality"))
        else { return nil }
        self.init(locality: locality, addresses: value.strings("addresses").compactMap { IPAddress(text: $0) })
    }
}
