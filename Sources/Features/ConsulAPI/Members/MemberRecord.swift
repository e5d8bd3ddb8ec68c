import JSON
import RegistryStore

/// The store entry that holds what other nodes cannot learn about a member from gossip, whose tags are limited to 512
/// bytes. With an external store, the records are the member list.
struct MemberRecord: Hashable, Sendable {
    /// How an operator has removed a failed member. It has no effect while the member is alive.
    enum Removal: String, Sendable {
        /// The member is listed as having left.
        case left
        /// The member is not listed.
        case pruned
    }

    let name: String
    let address: String
    let meta: [String: String]
    var removal: Removal?

    /// The records belong to no tenant. Every store supports this kind, and backups omit it.
    static let namespace = Namespace.default.with(.health)
    private static let keyPrefix = Array("agent/".utf8)

    static func key(of name: String) -> [UInt8] { keyPrefix + KeyLayout.definitionKey(of: name) }

    /// Returns up to `limit` entries, which `init(_:)` decodes.
    static func entries(in registry: Registry, limit: Int) -> [Entry] {
        let keys = KeyRange(prefix: keyPrefix)
        return registry.range(namespace: namespace, lower: keys.lower, upper: keys.upper, limit: limit).entries
    }

    init(_ member: ConsulMember, removal: Removal? = nil) {
        (name, address, meta) = (member.name, member.address, member.meta)
        self.removal = removal
    }

    /// Returns nil if the entry is malformed.
    init?(_ entry: Entry) {
        guard let value = try? JSONValue.parse(entry.storedValue ?? []), let name = value.member("Node")?.stringValue,
            let address = value.member("Address")?.stringValue, case .object(let pairs)? = value.member("Meta")
        else { return nil }
        self.name = name
        self.address = address
        meta = Dictionary(pairs.map { ($0.0, $0.1.stringValue ?? "") }) { _, last in last }
        removal = value.member("Removal")?.stringValue.flatMap(Removal.init)
    }

    /// Writes the record. It expires when the member would be forgotten, so a live member must write it again.
    var intent: Intent {
        var fields: [(String, JSONValue)] = [
            ("Node", .string(name)), ("Address", .string(address)),
            ("Meta", .object(meta.sorted { $0.key < $1.key }.map { ($0, .string($1)) })),
        ]
        if let removal { fields.append(("Removal", .string(removal.rawValue))) }
        let lease = removal == nil ? AgentFailures.reapMilliseconds : MemberHistory.leftMilliseconds
        return .put(
            namespace: Self.namespace, key: Self.key(of: name), value: .bytes(JSONValue.object(fields).serialized()),
            lease: .own(milliseconds: lease))
    }
}
