import APISupport
import HTTPServer
import JSON
import RegistryStore

/// The clients that keep one instance registered, such as two copies of `regdns run` during a restart.
///
/// They are stored in the instance's `extra`, which every store and earlier releases preserve. The lease shows whether
/// a sole holder is alive, so its heartbeats write nothing. Holders that share an instance each have a deadline.
struct InstanceHolders: Equatable, Sendable {
    private struct Holder: Equatable, Sendable {
        let name: String
        /// When the holder is dropped unless it sends a heartbeat, in Unix milliseconds.
        var deadline: Int64?
        /// Whether the instance differs from what this holder registered, because of another holder.
        var isOverridden: Bool = false
    }

    /// The most holders of one instance. Beyond that, the oldest is dropped.
    static let maxCount: Int = 32
    private static let field: String = "holders"

    private var holders: [Holder] = []

    var names: [String] { holders.map(\.name) }

    init() {}

    init(of entry: Entry?) {
        guard let entry, entry.isFromHTTPAPI, let extra = entry.instance?.extra else { return }
        for json in (try? JSONValue.parse(extra))?.member(Self.field)?.arrayValue ?? [] {
            guard let name = json.member("name")?.stringValue else { continue }
            holders.append(
                Holder(
                    name: name, deadline: json.member("deadline")?.int64Value,
                    isOverridden: json.member("overridden")?.boolValue ?? false))
        }
    }

    /// Whether this is the sole holder, and its heartbeat would change nothing.
    func isOnly(_ name: String) -> Bool { holders == [Holder(name: name)] }

    /// Removes a holder, and those whose deadlines have passed.
    mutating func remove(_ name: String, now: Int64) {
        holders.removeAll { $0.name == name || $0.deadline ?? .max <= now }
    }

    /// Gives all holders a new deadline if the instance has outlasted them. Its lease was then restarted, because no
    /// node could accept their heartbeats.
    mutating func restartIfOutlasted(until deadline: Int64, now: Int64) {
        guard holders.allSatisfy({ $0.deadline ?? .max <= now }) else { return }
        for index in holders.indices { holders[index].deadline = deadline }
    }

    /// Prepares the current holders for another one's registration.
    ///
    /// - Parameter leaseEnd: When the lease would have expired, which becomes the deadline of a sole holder.
    mutating func share(leaseEnd: Int64, isOverridden: Bool) {
        holders = holders.suffix(Self.maxCount - 1).map {
            Holder(name: $0.name, deadline: $0.deadline ?? leaseEnd, isOverridden: $0.isOverridden || isOverridden)
        }
    }

    mutating func add(_ name: String, deadline: Int64, isOverridden: Bool) {
        holders.append(Holder(name: name, deadline: holders.isEmpty ? nil : deadline, isOverridden: isOverridden))
    }

    /// Records a heartbeat. Returns false if the client must register again: it is not a holder, or it is the last one
    /// and the instance is not what it registered.
    mutating func renew(_ name: String, deadline: Int64, now: Int64) -> Bool {
        guard let own = holders.first(where: { $0.name == name }) else { return false }
        remove(name, now: now)
        add(name, deadline: deadline, isOverridden: own.isOverridden)
        return holders.count > 1 || !own.isOverridden
    }

    /// Returns the registration with these holders. Its health and the other fields of `extra` are unchanged.
    func stored(in registration: Registration) -> Registration {
        guard let instance = registration.instance, instance.extra != nil || !holders.isEmpty else {
            return registration
        }
        var fields: [(String, JSONValue)] = []
        if case .object(let existing)? = instance.extra.flatMap({ try? JSONValue.parse($0) }) {
            fields = existing.filter { $0.0 != Self.field }
        }
        if !holders.isEmpty { fields.append((Self.field, .array(holders.map(Self.json)))) }
        var registration = registration
        registration.instance = instance.replacing(extra: fields.isEmpty ? nil : JSONValue.object(fields).serialized())
        return registration
    }

    private static func json(_ holder: Holder) -> JSONValue {
        var fields: [(String, JSONValue)] = [("name", .string(holder.name))]
        if let deadline = holder.deadline { fields.append(("deadline", .number("\(deadline)"))) }
        if holder.isOverridden { fields.append(("overridden", .bool(true))) }
        return .object(fields)
    }
}

extension Entry {
    /// Whether the instance was registered through the native HTTP API. No other instance has holders.
    var isFromHTTPAPI: Bool { storedValue == nil && instance?.origin == "amalgam8" }

    /// Whether a registration with this entry's ID is a copy of it: it has the same service and endpoint.
    func isCopied(by body: RegistrationBody) -> Bool {
        guard isFromHTTPAPI, let instance else { return false }
        return instance.service.isExactly(body.service) && instance.endpoint.isExactly(body.endpoint)
    }
}
