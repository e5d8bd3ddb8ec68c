import HTTPServer
import JSON
import RegistryStore

/// What a key has beside its value. Most have nothing, and no entry for it.
struct KeyAttributes: Sendable {
    var flags: UInt64 = 0
    /// How often somebody has taken the key.
    var lockIndex: Int64 = 0
    /// Who holds it.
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

    /// The changes that make these the attributes of a key, if nobody else has changed them since they were read.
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
