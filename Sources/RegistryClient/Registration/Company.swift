import Synchronization

/// Combines the heartbeats of a client's registrations. When one is due, those that are due soon join the same request.
final class Company: Sendable {
    /// The server's limit on IDs per request.
    static let max = 1000

    private let keepers = Mutex<[ObjectIdentifier: InstanceKeeper]>([:])

    /// Adds a registration and retains it until `leave`.
    func join(_ keeper: InstanceKeeper) { keepers.withLock { $0[ObjectIdentifier(keeper)] = keeper } }

    func leave(_ keeper: InstanceKeeper) { keepers.withLock { $0[ObjectIdentifier(keeper)] = nil } }

    /// Returns the batch for a heartbeat that has started: that registration, plus others that are now marked as in
    /// flight.
    func begin(with keeper: InstanceKeeper, at now: Duration) -> [InstanceKeeper] {
        var found = [keeper]
        for other in keepers.withLock({ Array($0.values) }) where found.count < Self.max && other !== keeper {
            if other.begin(at: now, asCompany: true) { found.append(other) }
        }
        return found
    }
}
