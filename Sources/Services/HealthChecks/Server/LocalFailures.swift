import RegistryStore
import Synchronization

/// The instances that this node keeps out of its own DNS responses, because it cannot store their failure yet.
final class LocalFailures: Sendable {
    enum Reason {
        /// The external store is down.
        case outage
        /// The other nodes do not reply to a request for confirmation.
        case unconfirmed
    }

    private let withhold: HealthService.Withholder
    private let instances = Mutex<[Reason: Set<InstanceID>]>([:])

    init(_ withhold: @escaping HealthService.Withholder) { self.withhold = withhold }

    /// Replaces the instances that are withheld for one reason.
    func set(_ failing: Set<InstanceID>, for reason: Reason) {
        instances.withLock { instances in
            guard instances[reason] ?? [] != failing else { return }
            instances[reason] = failing
            withhold(Dictionary(grouping: instances.values.joined(), by: \.namespace).mapValues { Set($0.map(\.id)) })
        }
    }
}
