import JSON
import RegistryStore

/// The store entry with which an agent announces at shutdown that it means to return. Its services on other machines
/// keep their health for a while, and then count as those of a failed agent.
struct RestartRecord: Sendable {
    /// How long the services keep their health, in milliseconds.
    static let holdMilliseconds: Int64 = 120_000
    /// The records belong to no tenant. Every store supports this kind, and backups omit it.
    private static let namespace: Namespace = Namespace.default.with(.health)

    let node: String
    /// When the services stop keeping their health, in Unix milliseconds.
    let holdsUntil: Int64
    /// The addresses of the services on the agent's own machine, which may be stopping too.
    let localAddresses: Set<String>

    private static func key(of node: String) -> [UInt8] { Array("restart/".utf8) + KeyLayout.definitionKey(of: node) }

    init(node: String, holdsUntil: Int64, localAddresses: Set<String>) {
        (self.node, self.holdsUntil, self.localAddresses) = (node, holdsUntil, localAddresses)
    }

    /// Returns nil if the node has no record, or a malformed one.
    init?(of node: String, in registry: Registry) {
        guard let bytes = registry.entry(namespace: Self.namespace, key: Self.key(of: node))?.storedValue,
            let value = try? JSONValue.parse(bytes), let until = value.member("Until")?.int64Value,
            let local = value.member("Local")?.arrayValue
        else { return nil }
        self.init(node: node, holdsUntil: until, localAddresses: Set(local.compactMap(\.stringValue)))
    }

    /// Whether a service or the node's own record outlasts the agent's process.
    func covers(_ entry: Entry) -> Bool {
        guard entry.instance != nil else { return true }
        return ServiceRecord(consul: entry).map { !$0.address.isEmpty && !localAddresses.contains($0.address) } ?? false
    }

    /// Writes the record. It lasts as long as the services of a failed agent.
    var intent: Intent {
        let value: JSONValue = .object([
            ("Until", .integer(Int(holdsUntil))), ("Local", .array(localAddresses.sorted().map(JSONValue.string))),
        ])
        return .put(
            namespace: Self.namespace, key: Self.key(of: node), value: .bytes(value.serialized()),
            lease: .own(milliseconds: AgentFailures.reapMilliseconds + Self.holdMilliseconds))
    }

    var removal: Intent { .delete(namespace: Self.namespace, key: Self.key(of: node)) }
}
