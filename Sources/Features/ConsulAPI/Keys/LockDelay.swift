import JSON
import RegistryStore

/// The time after a session ends during which its keys cannot be locked, so that the former holder can notice.
///
/// It is a leased entry, so all nodes observe it and it survives a restart. It outlives the deletion of its key.
enum LockDelay {
    /// A full store accepts these keys, because there is at most one for each lock and it expires within a minute.
    static let keyStart = Array("delay/".utf8)

    static func key(of name: [UInt8]) -> [UInt8] { keyStart + LongKey.storedName(name) }

    static func intent(for name: [UInt8], session: String, milliseconds: Int64, in tenant: Namespace) -> Intent {
        let value = JSONValue.object([("Session", .string(session)), ("Delay", .number("\(milliseconds)"))])
        return .put(
            namespace: tenant.with(.consul), key: key(of: name), value: .bytes(value.serialized()),
            lease: .own(milliseconds: milliseconds))
    }

    /// Whether the delay is still running. Its entry is removed a little later than that.
    static func isRunning(_ entry: Entry, in registry: Registry, clock: RegistryClock) -> Bool {
        guard registry.isMirror else { return registry.leaseInfo(of: entry)?.remainingMilliseconds ?? 0 > 0 }
        // etcd rounds a lease up to at least two seconds. Counting from the time at which this node received the entry
        // does not depend on the clocks of other nodes.
        let value = try? JSONValue.parse(entry.storedValue ?? [])
        return clock.unixMilliseconds() - entry.registeredAt <= value?.member("Delay")?.int64Value ?? 0
    }
}
