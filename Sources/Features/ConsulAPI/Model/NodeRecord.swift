import APISupport
import Basics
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
    var locality: Locality?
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

    static let keyStart: [UInt8] = StoredAPI.consulNodePrefix
    /// The key range of all registered nodes in `Namespace.Kind.consul`.
    static let keys = KeyRange(prefix: keyStart)

    static func entries(of tenant: Namespace, in registry: Registry) -> [Entry] {
        registry.range(namespace: tenant.with(.consul), lower: keys.lower, upper: keys.upper).entries
    }

    /// Returns a node's key. Node names are case-insensitive, as in the DNS.
    static func key(of name: String) -> [UInt8] { keyStart + KeyLayout.encode(bytes: Array(name.foldedCase.utf8)) }

    /// Returns the lowercase node name in a key; nil if it is not a node key.
    static func name(ofKey key: [UInt8]) -> String? {
        key.starts(with: keyStart) ? KeyLayout.decode(key[keyStart.count...], allowsNUL: true) : nil
    }

    var value: [UInt8] { JSONValue.object(fields + (isOfAgent ? [("Agent", .bool(true))] : [])).serialized() }

    /// The node as it is exported.
    var exported: JSONValue { .object(fields) }

    private var fields: [(String, JSONValue)] {
        var members: [(String, JSONValue)] = [
            ("Node", .string(name)), ("Address", .string(address)), ("ID", .string(id)),
            ("Meta", .object(meta.map { ($0.name, .string($0.text)) })), ("Checks", .array(checks.map(\.storedJSON))),
        ]
        if let taggedAddresses { members.append(("TaggedAddresses", taggedAddresses)) }
        if let locality { members.append(("Locality", .string(locality.description))) }
        return members
    }

    /// Returns nil if `entry` is not a node.
    init?(_ entry: Entry) {
        guard entry.key.starts(with: Self.keyStart), let fields = entry.storedValue.flatMap(JSONSlice.init)?.fields
        else {
            return nil
        }
        self.init(stored: fields)
        isOfAgent = fields.isTrue("Agent")
        self.entry = entry
    }

    init?(stored fields: JSONSlice.Fields) {
        guard let name = fields.member("Node")?.stringValue else { return nil }
        self.name = name
        address = fields.text("Address")
        id = fields.text("ID")
        taggedAddresses = fields.member("TaggedAddresses")?.value
        meta = fields.member("Meta")?.fields.map { $0.stringValue ?? "" } ?? []
        locality = fields.member("Locality")?.stringValue.flatMap { Locality($0) }
        checks = Check.list(in: fields)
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
    var shownID: String { id.isEmpty ? Self.derivedID(of: name) : id }

    static func derivedID(of name: String) -> String { UUIDText.named(name.foldedCase) }

    func write(_ datacenter: String, into json: inout JSONWriter) {
        json.beginObject()
        writeFields(datacenter, metaName: "Meta", into: &json)
        if let locality { json.member("Locality", json: locality.consulJSON) }
        ConsulIndex.pair(of: entry).write(into: &json)
        json.endObject()
    }

    /// Writes the fields that a node has in common with the entries of `catalog/service`.
    func writeFields(_ datacenter: String, metaName: String, into json: inout JSONWriter) {
        json.member("ID", shownID)
        json.member("Node", name)
        json.member("Address", address)
        json.member("Datacenter", datacenter)
        json.name("TaggedAddresses")
        writeTaggedAddresses(into: &json)
        json.member(metaName, texts: meta)
    }

    func writeTaggedAddresses(into json: inout JSONWriter) {
        if let taggedAddresses { return json.write(taggedAddresses) }
        let isIPv6: Bool = address.utf8.contains(UInt8(ascii: ":"))
        json.beginObject()
        json.member("lan", address)
        if agentStatus != nil { json.member(isIPv6 ? "lan_ipv6" : "lan_ipv4", address) }
        json.member("wan", address)
        if agentStatus != nil { json.member(isIPv6 ? "wan_ipv6" : "wan_ipv4", address) }
        json.endObject()
    }
}
