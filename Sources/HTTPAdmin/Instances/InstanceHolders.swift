import APISupport
import HTTPServer
import RegistryStore

/// The rules by which clients share an instance.
extension [InstanceHolder] {
    /// The most holders of one instance. Beyond that, the oldest is dropped.
    private static var maxCount: Int { 32 }

    var names: [String] { map(\.name) }

    /// Whether this is the sole holder, and its heartbeat would change nothing.
    func isOnly(_ name: String) -> Bool { self == [InstanceHolder(name: name)] }

    /// Removes a holder, and those whose deadlines have passed.
    mutating func remove(_ name: String, now: Int64) {
        removeAll { $0.name == name || $0.deadline ?? .max <= now }
    }

    /// Gives all holders a new deadline if the instance has outlasted them. Its lease was then restarted, because no
    /// node could accept their heartbeats.
    mutating func restartIfOutlasted(until deadline: Int64, now: Int64) {
        guard allSatisfy({ $0.deadline ?? .max <= now }) else { return }
        for index in indices { self[index].deadline = deadline }
    }

    /// Prepares the current holders for another one's registration.
    ///
    /// - Parameter leaseEnd: When the lease would have expired, which becomes the deadline of a sole holder.
    mutating func share(leaseEnd: Int64, isOverridden: Bool) {
        self = suffix(Self.maxCount - 1).map {
            InstanceHolder(
                name: $0.name, deadline: $0.deadline ?? leaseEnd, isOverridden: $0.isOverridden || isOverridden)
        }
    }

    mutating func add(_ name: String, deadline: Int64, isOverridden: Bool) {
        append(InstanceHolder(name: name, deadline: isEmpty ? nil : deadline, isOverridden: isOverridden))
    }

    /// Records a heartbeat. Returns false if the client must register again: it is not a holder, or it is the last one
    /// and the instance is not what it registered.
    mutating func renew(_ name: String, deadline: Int64, now: Int64) -> Bool {
        guard let own = first(where: { $0.name == name }) else { return false }
        remove(name, now: now)
        add(name, deadline: deadline, isOverridden: own.isOverridden)
        return count > 1 || !own.isOverridden
    }
}

extension Entry {
    /// Whether the instance was registered through the native HTTP API. No other instance has holders.
    var isFromHTTPAPI: Bool { storedValue == nil && instance?.origin == "amalgam8" }

    var holders: [InstanceHolder] { isFromHTTPAPI ? instance?.holders ?? [] : [] }

    /// Whether a registration with this entry's ID is a copy of it: it has the same service and endpoint.
    func isCopied(by body: RegistrationBody) -> Bool {
        guard isFromHTTPAPI, let instance else { return false }
        return instance.service.isExactly(body.service) && instance.endpoint.isExactly(body.endpoint)
    }
}
