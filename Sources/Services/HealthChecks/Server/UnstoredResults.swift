import RegistryStore
import Synchronization

/// Collects the results that this node shows to its own clients because it cannot store them yet.
final class UnstoredResults: Sendable {
    enum Reason: CaseIterable {
        /// The other nodes do not reply to a request for confirmation.
        case unconfirmed
        /// The external store is down or refuses writes.
        case outage
    }

    private let localHealth: LocalHealth
    private let byReason = Mutex<[Reason: [InstanceID: [CheckResult]]]>([:])

    init(_ localHealth: LocalHealth) { self.localHealth = localHealth }

    /// Replaces the results for one reason.
    func set(_ results: [InstanceID: [CheckResult]], for reason: Reason) {
        byReason.withLock { byReason in
            guard byReason[reason] ?? [:] != results else { return }
            byReason[reason] = results
            var all = LocalResults()
            for (instance, results) in Reason.allCases.compactMap({ byReason[$0] }).joined() {
                all.set(results, of: instance.id, in: instance.namespace)
            }
            localHealth.set(all)
        }
    }
}
