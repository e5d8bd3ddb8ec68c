import Basics
import JSON

/// Identifies an entry within its namespace.
package struct EntryID: Hashable, Sendable {
    /// The raw value is the field that marks such an entry in a backup line.
    package enum Kind: String, Sendable {
        case instance, definition, key, directory, drain, policy, record
        case consulNode = "consul_node"
    }

    package let kind: Kind
    /// The service name, key, path or node name. For a drain, `instance/<ID>` or `host/<address>`. For a record,
    /// its name, type and data.
    package let name: [UInt8]
    /// The instance ID; empty for other kinds.
    package let instance: [UInt8]

    package init(_ kind: Kind, name: [UInt8], instance: [UInt8] = []) {
        self.kind = kind
        self.name = name
        self.instance = instance
    }

    /// The name for people, such as `web/web-1`.
    package var displayName: String {
        String(decoding: kind == .instance ? name + [UInt8(ascii: "/")] + instance : name, as: UTF8.self)
    }

    init?(_ json: JSONValue) {
        func bytes(_ field: String) -> [UInt8]? {
            json.member(field)?.stringValue.flatMap { Base64Text.decode($0.utf8) }
        }
        guard let kind = json.member("kind")?.stringValue.flatMap({ Kind(rawValue: $0) }), let name = bytes("name"),
            let instance = kind == .instance ? bytes("instance") : []
        else { return nil }
        self.init(kind, name: name, instance: instance)
    }

    var json: JSONValue {
        var fields: [(String, JSONValue)] = [("kind", .string(kind.rawValue))]
        fields.append(("name", .string(Base64Text.encode(name))))
        if kind == .instance { fields.append(("instance", .string(Base64Text.encode(instance)))) }
        return .object(fields)
    }
}
