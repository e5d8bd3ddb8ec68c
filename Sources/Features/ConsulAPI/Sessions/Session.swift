import Basics
import JSON
import RegistryStore

/// A Consul session. Locks are held by a session and are lost when it expires, is destroyed or is invalidated.
struct Session: Sendable {
    enum Behavior: String, Sendable {
        /// Whether the session's keys are released or deleted when it ends.
        case release, delete
    }

    /// What happens to a session's keys when it ends. The defaults are those of the sessions of earlier versions.
    struct LockTerms: Sendable {
        var behavior = Behavior.release
        /// In nanoseconds, as the client set it.
        var lockDelay: Int64 = 0

        /// Consul reports a longer delay, but applies only this much.
        private static let maxDelay: Int64 = 60_000_000_000

        init() {}

        init(stored value: JSONValue) {
            behavior = value.member("Behavior")?.stringValue.flatMap(Behavior.init) ?? .release
            lockDelay = value.member("LockDelay")?.int64Value ?? 0
        }

        var fields: [(String, JSONValue)] {
            [("LockDelay", .number("\(lockDelay)")), ("Behavior", .string(behavior.rawValue))]
        }

        var delayMilliseconds: Int64 { (min(max(lockDelay, 0), Self.maxDelay) + 999_999) / 1_000_000 }
    }

    let id: String
    var name = ""
    var node: String
    var terms = LockTerms()
    /// In milliseconds; nil if the session lasts until it is destroyed.
    var ttl: Int64?
    /// The TTL as the client wrote it, which Consul reports unchanged.
    var ttlText: String?
    /// The IDs of the checks in each of Consul's three fields. Nil is reported as null, or omitted.
    var checks: [String]?
    var nodeChecks: [String]? = []
    var serviceChecks: [String]?
    /// Whether its `serfHealth` is the status of a regdns node, rather than a check that a client registered.
    var watchesAgent = false
    /// The key prefixes of the scoped token that created it. Nil for any other token.
    var keyPrefixes: [String]?
    /// True for a session stored by an earlier version, whose lease is only as long as its TTL.
    private(set) var hasShortLease = false
    private(set) var entry: Entry?

    /// A session expires after this many TTLs without a renewal, as in Consul (`SessionTTLMultiplier`). Clients such as
    /// Patroni rely on it: they request half the time for which they consider a lock theirs.
    private static let ttlMultiplier: Int64 = 2
    /// From 10 seconds to 24 hours, in milliseconds.
    static let validTTLs: ClosedRange<Int64> = 10_000...86_400_000

    init(id: String, node: String) {
        self.id = id
        self.node = node
    }

    var checkIDs: [String] { (checks ?? []) + (nodeChecks ?? []) + (serviceChecks ?? []) }

    /// The lowercase IDs of the checks whose status is in the store.
    var storedCheckIDs: Set<String> {
        Set(checkIDs.map { $0.lowercased() }).subtracting(watchesAgent ? [Check.agentFailure.id.lowercased()] : [])
    }

    // MARK: Stored form

    private static let keyStart = Array("session/".utf8)
    static let keys = KeyRange(prefix: keyStart)

    static func key(of id: String) -> [UInt8] { keyStart + KeyLayout.encode(id.utf8) }

    static func isSession(_ entry: Entry) -> Bool {
        entry.key.starts(with: keyStart) && entry.namespace.kind == .consul
    }

    /// Returns a tenant's sessions, ordered by ID. They are parsed lazily.
    static func all(in registry: Registry, of tenant: Namespace) -> some Sequence<Session> {
        registry.range(namespace: tenant.with(.consul), lower: keys.lower, upper: keys.upper).entries
            .lazy.compactMap { Session($0) }
    }

    init?(_ entry: Entry) {
        guard Self.isSession(entry), let value = try? JSONValue.parse(entry.storedValue ?? []) else { return nil }
        self.init(id: KeyLayout.decode(entry.key.dropFirst(Self.keyStart.count)), stored: value)
        hasShortLease = ttl != nil && value.member("Lease") == nil
        self.entry = entry
    }

    init(id: String, stored value: JSONValue) {
        func ids(_ name: String) -> [String]? { value.member(name)?.arrayValue?.compactMap(\.stringValue) }
        self.init(id: id, node: value.text("Node"))
        name = value.text("Name")
        terms = LockTerms(stored: value)
        ttl = value.member("TTL")?.int64Value
        ttlText = value.member("TTLText")?.stringValue
        (checks, serviceChecks) = (ids("Checks"), ids("ServiceChecks"))
        // A stored null is reported as null, and a missing field as an empty list.
        if case .object(let fields) = value, fields.contains(where: { $0.0 == "NodeChecks" }) {
            nodeChecks = ids("NodeChecks")
        }
        watchesAgent = value.member("WatchesAgent")?.boolValue ?? false
        keyPrefixes = ids("KeyPrefixes")
    }

    private static func list(_ ids: [String]?) -> JSONValue { ids.map { .array($0.map(JSONValue.string)) } ?? .null }

    /// What the client chose, as it is stored and exported.
    var fields: [(String, JSONValue)] {
        var fields: [(String, JSONValue)] = [("Name", .string(name)), ("Node", .string(node))] + terms.fields
        if let ttl { fields.append(("TTL", .number("\(ttl)"))) }
        if let ttlText { fields.append(("TTLText", .string(ttlText))) }
        if checks != nil { fields.append(("Checks", Self.list(checks))) }
        if nodeChecks != [] { fields.append(("NodeChecks", Self.list(nodeChecks))) }
        if serviceChecks != nil { fields.append(("ServiceChecks", Self.list(serviceChecks))) }
        if watchesAgent { fields.append(("WatchesAgent", .bool(true))) }
        if keyPrefixes != nil { fields.append(("KeyPrefixes", Self.list(keyPrefixes))) }
        return fields
    }

    /// Stores the session and restarts its lease.
    func intent(in namespace: Namespace, if preconditions: [Precondition] = [.absent]) -> Intent {
        // An etcd client may have stored any number.
        let lease = ttl.map { min(max($0, 0), Self.validTTLs.upperBound) * Self.ttlMultiplier }
        let value = JSONValue.object(fields + (lease.map { [("Lease", .number("\($0)"))] } ?? []))
        return .put(
            namespace: namespace.with(.consul), key: Self.key(of: id), value: .bytes(value.serialized()),
            lease: lease.map { .own(milliseconds: $0) } ?? .permanent, preconditions: preconditions)
    }

    /// Ends the session. `SessionMonitor` then releases its locks.
    func deletion(in tenant: Namespace) -> Intent { .delete(namespace: tenant.with(.consul), key: Self.key(of: id)) }

    // MARK: API form

    var rendered: JSONValue {
        let services = serviceChecks?.map { JSONValue.object([("ID", .string($0)), ("Namespace", .string(""))]) }
        var fields: [(String, JSONValue)] = [("ID", .string(id)), ("Name", .string(name)), ("Node", .string(node))]
        fields += terms.fields
        fields.append(("TTL", .string(ttlText ?? ttl.map { DurationText.format(.milliseconds($0)) } ?? "")))
        fields.append(("NodeChecks", Self.list(nodeChecks)))
        fields.append(("ServiceChecks", services.map(JSONValue.array) ?? .null))
        if checks != nil { fields.append(("Checks", Self.list(checks))) }
        fields.append(("CreateIndex", .number("\(ConsulIndex.of(entry?.createRevision ?? 0))")))
        fields.append(("ModifyIndex", .number("\(ConsulIndex.of(entry?.modRevision ?? 0))")))
        return .object(fields)
    }
}
