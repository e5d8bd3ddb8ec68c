import RegistryStore

/// The store entry whose lease a TTL check's heartbeats renew. When it expires, the check becomes critical.
///
/// These heartbeats therefore cost the same as those of other APIs, are routed to the lease's owner, and expire even if
/// the node that registered the check has failed.
struct CheckHeartbeat: Sendable {
    static let keyStart = Array("check/".utf8)

    let node: String
    let check: String
    /// The ID of the service in the store. Empty for a check of the node itself.
    let service: String

    var holder: CheckHolder { service.isEmpty ? .node(node) : .service(service) }

    static func isHeartbeat(_ entry: Entry) -> Bool {
        isHeartbeat(key: entry.key) && entry.namespace.kind == .consul
    }

    static func isHeartbeat(key: [UInt8]) -> Bool { key.starts(with: keyStart) }

    static func key(node: String, check: String) -> [UInt8] {
        let (node, check) = (KeyLayout.encode(node.utf8), KeyLayout.encode(check.utf8))
        var key: [UInt8] = []
        key.reserveCapacity(keyStart.count + node.count + 1 + check.count)
        key += keyStart
        key += node
        key.append(UInt8(ascii: "/"))
        key += check
        return key
    }

    init(node: String, check: String, service: String) {
        self.node = node
        self.check = check
        self.service = service
    }

    /// Returns nil if `entry` is not a heartbeat entry.
    init?(_ entry: Entry) {
        let parts = entry.key.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
        guard Self.isHeartbeat(entry), parts.count == 3 else { return nil }
        self.init(
            node: KeyLayout.decode(parts[1], allowsNUL: true), check: KeyLayout.decode(parts[2], allowsNUL: true),
            service: String(decoding: entry.storedValue ?? [], as: UTF8.self))
    }

    /// Returns the put or delete that matches the check's new state.
    ///
    /// - Parameter namespace: The tenant's registrations namespace.
    func intent(for check: Check?, in namespace: Namespace) -> Intent {
        let key = Self.key(node: node, check: self.check)
        guard let check, check.awaitsHeartbeats, let ttl = check.ttl else {
            return .delete(namespace: namespace.with(.consul), key: key)
        }
        return .put(
            namespace: namespace.with(.consul), key: key, value: .bytes(Array(service.utf8)),
            lease: .own(milliseconds: ttl))
    }
}
