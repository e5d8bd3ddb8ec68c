import HTTPServer
import JSON
import RegistryStore

/// A node: where services run.
struct NodeRecord: Sendable {
    let name: String
    var address: String
    var id = ""
    var taggedAddresses: JSONValue?
    var meta: [(name: String, text: String)] = []
    /// Those of the node itself.
    var checks: [Check] = []
    /// Of the store's entry; nil for nodes that nobody has registered and that services only name.
    private(set) var entry: Entry?

    init(name: String, address: String) {
        self.name = name
        self.address = address
    }

    // MARK: In the store

    private static let keyStart = Array("node/".utf8)
    /// The keys of all nodes that somebody has registered, among those of `Namespace.Kind.consul`.
    static let keys = KeyRange(prefix: keyStart)

    /// Names that differ in letter case alone are one node's, as in the DNS.
    static func key(of name: String) -> [UInt8] { keyStart + KeyLayout.encode(name.lowercased().utf8) }

    /// The name in lower case of the node that a key is of; nil for other keys.
    static func name(ofKey key: [UInt8]) -> String? {
        key.starts(with: keyStart) ? KeyLayout.decode(key[keyStart.count...]) : nil
    }

    var value: [UInt8] { stored.serialized() }

    /// The node as it is stored and exported.
    var stored: JSONValue {
        var members: [(String, JSONValue)] = [
            ("Node", .string(name)), ("Address", .string(address)), ("ID", .string(id)), ("Meta", metaShown),
            ("Checks", .array(checks.map(\.kept))),
        ]
        if let taggedAddresses { members.append(("TaggedAddresses", taggedAddresses)) }
        return .object(members)
    }

    /// Nil for entries that are no node.
    init?(_ entry: Entry) {
        guard entry.key.starts(with: Self.keyStart), let value = try? JSONValue.parse(entry.storedValue ?? []) else {
            return nil
        }
        self.init(stored: value)
        self.entry = entry
    }

    init?(stored value: JSONValue) {
        guard let name = value.member("Node")?.stringValue else { return nil }
        self.name = name
        address = value.member("Address")?.stringValue ?? ""
        id = value.member("ID")?.stringValue ?? ""
        taggedAddresses = value.member("TaggedAddresses")
        if case .object(let members)? = value.member("Meta") {
            meta = members.map { ($0.0, $0.1.stringValue ?? "") }
        }
        checks = (value.member("Checks")?.arrayValue ?? []).compactMap(Check.init)
    }

    // MARK: As clients see it

    /// Programs like Traefik tell instances apart by this and the service's id, so every node has one.
    var shownID: JSONValue { .string(id.isEmpty ? UUIDText.named(name.lowercased()) : id) }

    var metaShown: JSONValue { .object(meta.map { ($0.name, .string($0.text)) }) }

    var taggedAddressesShown: JSONValue {
        taggedAddresses ?? .object([("lan", .string(address)), ("wan", .string(address))])
    }

    func shown(_ datacenter: String) -> JSONValue {
        .object(
            [
                ("ID", shownID), ("Node", .string(name)), ("Address", .string(address)),
                ("Datacenter", .string(datacenter)), ("TaggedAddresses", taggedAddressesShown), ("Meta", metaShown),
            ] + Self.indexes(of: entry))
    }

    /// Consul's numbers of the first and the last write; 0 where there was none.
    static func indexes(of entry: Entry?) -> [(String, JSONValue)] {
        [
            ("CreateIndex", .number("\(entry?.createRevision ?? 0)")),
            ("ModifyIndex", .number("\(entry?.modRevision ?? 0)")),
        ]
    }
}
