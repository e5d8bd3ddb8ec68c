import Basics
import JSON

/// Identifies an entry within its namespace.
struct EntryID: Hashable, Sendable {
    /// The raw value is the field that marks such an entry in a line.
    enum Kind: String, Sendable {
        case instance, definition, key, directory, drain, policy, record
        case consulNode = "consul_node"
        /// Only in exports.
        case consulSession = "consul_session"

        /// The kinds that only a `BackupSection` interprets, with the field that identifies such a record.
        static let apiRecords: KeyValuePairs<Kind, String> = [.consulNode: "Node", .consulSession: "ID"]

        var isInBackups: Bool { self != .consulSession }

        /// The name for people.
        var noun: String {
            switch self {
            case .consulNode: "Consul node"
            case .consulSession: "Consul session"
            default: rawValue
            }
        }
    }

    let kind: Kind
    /// The service name, key, path, node name or session ID. For a drain, `instance/<ID>` or `host/<address>`. For a
    /// record, its name, type and data.
    let name: [UInt8]
    /// The instance ID; empty for other kinds.
    let instance: [UInt8]

    init(_ kind: Kind, name: [UInt8], instance: [UInt8] = []) {
        self.kind = kind
        self.name = name
        self.instance = instance
    }

    init(_ kind: Kind, _ name: String?, instance: String? = nil) {
        self.init(kind, name: Array((name ?? "").utf8), instance: Array((instance ?? "").utf8))
    }

    /// The name for people, such as `web/web-1`.
    var displayName: String {
        String(decoding: kind == .instance ? name + [UInt8(ascii: "/")] + instance : name, as: UTF8.self)
    }

    /// The owner name and the type of a record; nil for other kinds.
    var recordSet: (owner: [UInt8], type: [UInt8])? {
        guard kind == .record else { return nil }
        let parts = name.split(separator: UInt8(ascii: " "), maxSplits: 2)
        return parts.count == 3 ? (Array(parts[0]), Array(parts[1])) : nil
    }

    init?(_ json: JSONValue) {
        func bytes(_ field: String) -> [UInt8]? {
            json.member(field)?.stringValue.flatMap { Base64Text.decode($0.utf8) }
        }
        guard let kind = json.member("kind")?.stringValue.flatMap({ Kind(rawValue: $0) }), kind.isInBackups,
            let name = bytes("name"),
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
