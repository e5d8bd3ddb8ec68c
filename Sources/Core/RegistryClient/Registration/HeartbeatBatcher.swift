import Synchronization

/// Combines the heartbeats of a client's registrations. When one is due, those that are due soon join the same request.
final class HeartbeatBatcher: Sendable {
    /// The server's limit on IDs per request.
    static let max = 1000

    private let renewers = Mutex<[ObjectIdentifier: LeaseRenewer]>([:])

    /// Adds a registration and retains it until `leave`.
    func join(_ renewer: LeaseRenewer) { renewers.withLock { $0[ObjectIdentifier(renewer)] = renewer } }

    func leave(_ renewer: LeaseRenewer) { renewers.withLock { $0[ObjectIdentifier(renewer)] = nil } }

    /// Returns the batch for a heartbeat that has started: that registration, plus others that are now marked as in
    /// flight.
    func begin(with renewer: LeaseRenewer, at now: Duration) -> [LeaseRenewer] {
        var found = [renewer]
        for other in renewers.withLock({ Array($0.values) }) where found.count < Self.max && other !== renewer {
            if other.begin(at: now, asPartOfBatch: true) { found.append(other) }
        }
        return found
    }
}
