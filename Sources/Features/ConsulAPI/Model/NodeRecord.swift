import HTTPServer
import JSON
import RegistryStore

/// A Consul node: a machine on which services run.
struct NodeRecord: Sendable {
    var name: String
    var address: String
    var id = ""
    var taggedAddresses: JSONValue?
    var meta: [(name: String, text: String)] = []
    /// The node's own checks, excluding those of its services.
    var checks: [Check] = []
    /// Whether the agent API wrote the record, so that it is removed together with the agent.
    var isOfAgent = false
    /// The status of the node's agent; nil if it has none. `NodeLookup` sets it, and it is never stored.
    var agentStatus: ConsulMember.Status?
    /// The store entry; nil for a node that is not registered and is known only from its services.
    private(set) var entry: Entry?

    init(name: String, address: String) {
        self.name = name
        self.address = address
    }

    // MARK: Stored form

    private static let keyStart = Array("node/".utf8)
    /// The key range of all registered nodes in `Namespace.Kind.consul`.
    static let keys = KeyRange(prefix: keyStart)

    /// Returns a node's key. Node names are case-insensitive, as in the DNS.
    static func key(of name: String) -> [UInt8] { keyStart + KeyLayout.encode(name.lowercased().utf8) }

    /// Returns the lowercase node name in a key; nil if it is not a node key.
    static func name(ofKey key: [UInt8]) -> String? {
        key.starts(with: keyStart) ? KeyLayout.decode(key[keyStart.count...]) : nil
    }

    var value: [UInt8] { JSONValue.object(fields + (isOfAgent ? [("Agent", .bool(true))] : [])).serialized() }

    /// The node as it is exported.
    var exported: JSONValue { .object(fields) }

    private var fields: [(String, JSONValue)] {
        var members: [(String, JSONValue)] = [
            ("Node", .string(name)), ("Address", .string(address)), ("ID", .string(id)), ("Meta", metaShown),
            ("Checks", .array(checks.map(\.storedJSON))),
        ]
        if let taggedAddresses { members.append(("TaggedAddresses", taggedAddresses)) }
        return members
    }

    /// Returns nil if `entry` is not a node.
    init?(_ entry: Entry) {
        guard entry.key.starts(with: Self.keyStart), let value = try? JSONValue.parse(entry.storedValue ?? []) else {
            return nil
        }
        self.init(stored: value)
        isOfAgent = value.member("Agent")?.boolValue ?? false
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

    // MARK: API form

    /// The node's own checks, including `serfHealth` if it has an agent.
    var shownChecks: [Check] {
        guard let agentStatus else { return checks }
        let agentCheck = agentStatus == .alive ? Self.agentAlive : .agentFailure
        return checks.filter { $0.id != agentCheck.id } + [agentCheck]
    }

    private static let agentAlive = Check(
        id: Check.agentFailure.id, name: Check.agentFailure.name, status: .passing, output: "Agent alive and reachable")

    /// The node's ID, derived from its name if it has none. Clients such as Traefik identify instances by node ID and
    /// service ID.
    var shownID: JSONValue { .string(id.isEmpty ? Self.derivedID(of: name) : id) }

    static func derivedID(of name: String) -> String { UUIDText.named(name.lowercased()) }

    /// `shownChecks` in order.
    var renderedChecks: [JSONValue] {
        shownChecks.sortedByID.map { $0.rendered(node: name, service: nil, Self.indexes(of: entry)) }
    }

    var metaShown: JSONValue { .object(meta.map { ($0.name, .string($0.text)) }) }

    var taggedAddressesShown: JSONValue {
        if let taggedAddresses { return taggedAddresses }
        let family = address.contains(":") ? "ipv6" : "ipv4"
        let tags = agentStatus == nil ? ["lan", "wan"] : ["lan", "lan_\(family)", "wan", "wan_\(family)"]
        return .object(tags.map { ($0, .string(address)) })
    }

    func rendered(_ datacenter: String) -> JSONValue {
        .object(
            [
                ("ID", shownID), ("Node", .string(name)), ("Address", .string(address)),
                ("Datacenter", .string(datacenter)), ("TaggedAddresses", taggedAddressesShown), ("Meta", metaShown),
            ] + Self.indexes(of: entry))
    }

    /// Returns Consul's `CreateIndex` and `ModifyIndex` fields, which are 1 without an entry, because clients treat 0
    /// as unset.
    static func indexes(of entry: Entry?) -> [(String, JSONValue)] {
        [
            ("CreateIndex", .number("\(entry.map { ConsulIndex.of($0.createRevision) } ?? 1)")),
            ("ModifyIndex", .number("\(entry.map { ConsulIndex.of($0.modRevision) } ?? 1)")),
        ]
    }
}
