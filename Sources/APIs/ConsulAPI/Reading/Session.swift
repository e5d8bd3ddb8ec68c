import Basics
import HTTPServer
import JSON
import RegistryStore

/// A Consul session. Locks are held by a session and are lost when it expires or is destroyed.
struct Session: Sendable {
    enum Behavior: String, Sendable {
        /// Whether the session's keys are released or deleted when it is invalidated.
        case release, delete
    }

    let id: String
    var name = ""
    var node: String
    var behavior = Behavior.release
    /// In milliseconds; nil if the session lasts until it is destroyed.
    var ttl: Int64?
    /// True for a session stored by an earlier version, whose lease is only as long as its TTL.
    private(set) var hasShortLease = false
    private(set) var entry: Entry?

    /// A session expires after this many TTLs without a renewal, as in Consul (`SessionTTLMultiplier`). Clients such as
    /// Patroni rely on it: they request half the time for which they consider a lock theirs.
    private static let ttlMultiplier: Int64 = 2

    init(id: String, node: String) {
        self.id = id
        self.node = node
    }

    // MARK: Stored form

    private static let keyStart = Array("session/".utf8)
    static let keys = KeyRange(prefix: keyStart)

    static func key(of id: String) -> [UInt8] { keyStart + KeyLayout.encode(id.utf8) }

    static func isSession(_ entry: Entry) -> Bool {
        entry.key.starts(with: keyStart) && entry.namespace.kind == .consul
    }

    init?(_ entry: Entry) {
        guard Self.isSession(entry), let value = try? JSONValue.parse(entry.storedValue ?? []) else { return nil }
        self.init(id: KeyLayout.decode(entry.key.dropFirst(Self.keyStart.count)), stored: value)
        hasShortLease = ttl != nil && value.member("Lease") == nil
        self.entry = entry
    }

    init(id: String, stored value: JSONValue) {
        self.init(id: id, node: value.member("Node")?.stringValue ?? "")
        name = value.member("Name")?.stringValue ?? ""
        behavior = value.member("Behavior")?.stringValue.flatMap(Behavior.init) ?? .release
        ttl = value.member("TTL")?.int64Value
    }

    /// What the client chose, as it is stored and exported.
    var fields: [(String, JSONValue)] {
        [("Name", .string(name)), ("Node", .string(node)), ("Behavior", .string(behavior.rawValue))]
            + (ttl.map { [("TTL", .number("\($0)"))] } ?? [])
    }

    /// Stores the session and restarts its lease.
    func intent(in namespace: Namespace, if preconditions: [Precondition] = [.absent]) -> Intent {
        // An etcd client may have stored any number.
        let lease = ttl.map { min(max($0, 0), Self.longestTTL) * Self.ttlMultiplier }
        let value = JSONValue.object(fields + (lease.map { [("Lease", .number("\($0)"))] } ?? []))
        return .put(
            namespace: namespace.with(.consul), key: Self.key(of: id), value: .bytes(value.serialized()),
            lease: lease.map { .own(milliseconds: $0) } ?? .permanent, preconditions: preconditions)
    }

    // MARK: API form

    /// The minimum TTL in milliseconds: 10 seconds. The maximum is 24 hours.
    private static let shortestTTL: Int64 = 10_000
    private static let longestTTL: Int64 = 86_400_000

    /// - Parameter body: May be empty, which creates an unnamed session without a TTL.
    init(_ body: [UInt8], node: String) throws(APIError) {
        id = UUIDText.random()
        self.node = node
        guard !body.isEmpty else { return }
        let members = try ServiceRecord.members(of: body)
        name = try members.string("Name") ?? ""
        if let text = try members.string("Behavior"), !text.isEmpty {
            guard let behavior = Behavior(rawValue: text) else {
                throw APIError(.badRequest, "Invalid Behavior setting", detail: "\"\(text)\" is not release or delete")
            }
            self.behavior = behavior
        }
        guard let ttl = try members.milliseconds("TTL"), ttl > 0 else { return }
        self.ttl = ttl
        try checkTTL()
    }

    func checkTTL() throws(APIError) {
        guard let ttl, !(Self.shortestTTL...Self.longestTTL).contains(ttl) else { return }
        throw APIError(.badRequest, "Invalid Session TTL", detail: "TTL: must be between 10s and 24h")
    }

    var rendered: JSONValue {
        .object(
            [
                ("ID", .string(id)), ("Name", .string(name)), ("Node", .string(node)),
                ("Behavior", .string(behavior.rawValue)), ("LockDelay", .number("0")), ("NodeChecks", .array([])),
                ("TTL", .string(ttl.map { DurationText.format(.milliseconds($0)) } ?? "")),
            ] + NodeRecord.indexes(of: entry))
    }
}
