import HTTPServer
import JSON
import RegistryStore

/// A KV key's flags and lock. Most keys have neither, and then no attributes entry is stored.
struct KeyAttributes: Sendable {
    var flags: UInt64 = 0
    /// How many times the lock has been acquired.
    var lockIndex: Int64 = 0
    /// The session that holds the lock.
    var session: String?
    private var entry: Entry?

    init() {}

    init(_ entry: Entry) {
        self.init(stored: try? JSONValue.parse(entry.storedValue ?? []))
        self.entry = entry
    }

    init(stored value: JSONValue?) {
        if case .number(let text)? = value?.member("Flags") { flags = UInt64(text) ?? 0 }
        lockIndex = value?.member("LockIndex")?.int64Value ?? 0
        session = value?.member("Session")?.stringValue
    }

    /// The attributes as they are stored and exported; nil if all have their default.
    var stored: JSONValue? {
        if flags == 0, lockIndex == 0, session == nil { return nil }
        var members: [(String, JSONValue)] = [("Flags", .number("\(flags)")), ("LockIndex", .number("\(lockIndex)"))]
        if let session { members.append(("Session", .string(session))) }
        return .object(members)
    }

    /// Returns the intents that store these attributes, provided that they have not changed since they were read.
    func intents(_ key: [UInt8], in tenant: Namespace) -> [Intent] {
        let namespace = tenant.with(.consul)
        let condition = entry.map { Precondition.modRevision($0.modRevision) } ?? .absent
        guard let stored else {
            return entry == nil ? [] : [.delete(namespace: namespace, key: key, preconditions: [condition])]
        }
        return [
            .put(
                namespace: namespace, key: key, value: .bytes(stored.serialized()),
                lease: .permanent, preconditions: [condition])
        ]
    }
}
