import JSON
import RegistryStore

/// A KV key's flags and lock. Most keys have neither, and then no attributes entry is stored.
struct KeyAttributes: Sendable {
    var flags: UInt64 = 0
    /// How many times the lock has been acquired since the last write without a session.
    var lockIndex: Int64 = 0
    /// The session that holds the lock.
    private(set) var session: String?
    /// The holder's terms, which are needed after its session is gone. Nil for a lock that an earlier version stored.
    private(set) var terms: Session.LockTerms?
    /// Whether `lockIndex` has been reset. A restore does not prune a key that has ever been locked.
    private(set) var wasLocked = false
    private(set) var entry: Entry?

    init() {}

    init(_ entry: Entry) {
        let value = try? JSONValue.parse(entry.storedValue ?? [])
        self.init(stored: value)
        if let value, value.member("Behavior") != nil { terms = Session.LockTerms(stored: value) }
        wasLocked = value?.member("WasLocked")?.boolValue ?? false
        self.entry = entry
    }

    init(stored value: JSONValue?) {
        if case .number(let text)? = value?.member("Flags") { flags = UInt64(text) ?? 0 }
        lockIndex = value?.member("LockIndex")?.int64Value ?? 0
        session = value?.member("Session")?.stringValue
    }

    /// Sets the holder. Nil releases the lock.
    mutating func setHolder(_ holder: Session?) { (session, terms) = (holder?.id, holder?.terms) }

    /// Consul does this on every write without a session, even while the lock is held.
    mutating func resetLockIndex() { (wasLocked, lockIndex) = (wasLocked || lockIndex != 0, 0) }

    /// Whether clients see the same in both.
    func isShownAs(_ other: KeyAttributes) -> Bool {
        flags == other.flags && lockIndex == other.lockIndex && session == other.session
    }

    private var fields: [(String, JSONValue)] {
        [("Flags", .number("\(flags)")), ("LockIndex", .number("\(lockIndex)"))]
            + (session.map { [("Session", .string($0))] } ?? [])
    }

    /// The attributes as they are exported; nil if all have their default.
    var stored: JSONValue? { isShownAs(KeyAttributes()) ? nil : .object(fields) }

    /// The value of the attributes entry; nil if none is needed.
    var value: [UInt8]? {
        guard stored != nil || wasLocked else { return nil }
        let history: [(String, JSONValue)] = wasLocked ? [("WasLocked", .bool(true))] : []
        return JSONValue.object(fields + (terms?.fields ?? []) + history).serialized()
    }

    /// Returns the intents that store these attributes, provided that they have not changed since they were read.
    func intents(_ key: [UInt8], in tenant: Namespace) -> [Intent] {
        let namespace = tenant.with(.consul)
        let condition = entry.map { Precondition.modRevision($0.modRevision) } ?? .absent
        guard let value else {
            return entry == nil ? [] : [.delete(namespace: namespace, key: key, preconditions: [condition])]
        }
        return [
            .put(namespace: namespace, key: key, value: .bytes(value), lease: .permanent, preconditions: [condition])
        ]
    }
}
