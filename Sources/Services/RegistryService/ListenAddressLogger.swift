import Logging
import RegistryStore
import Synchronization

/// Logs new registrations of 0.0.0.0 and `::`, because only the native API can warn in its response.
final class ListenAddressLogger: RegistryObserver {
    private struct State {
        var count: Int = 0
        var latest: Entry?
    }

    private let state = Mutex(State())

    var readsContent: Bool { false }

    func registryDidChange(_ batch: ChangeBatch) {
        let changes = batch.changes.span
        for index in changes.indices where changes[index].contentChanged {
            guard let entry = changes[index].current, entry.host?.listenAddressProblem != nil,
                changes[index].previous?.host != entry.host
            else { continue }
            state.withLock { $0 = State(count: $0.count + 1, latest: entry) }
        }
    }

    /// Logs one line for all such registrations since the last call.
    func log(_ logger: Logger) {
        let found: State = state.withLock { exchange(&$0, with: State()) }
        guard let entry = found.latest, let problem = entry.host?.listenAddressProblem else { return }
        var fields: Logger.Metadata =
            entry.identity.map { ["id": "\($0.id)", "service": "\($0.service)"] }
            ?? ["key": "\(String(decoding: entry.key, as: UTF8.self))"]
        if entry.namespace != .default { fields["namespace"] = "\(entry.namespace)" }
        if found.count > 1 { fields["count"] = "\(found.count)" }
        logger.warning("\(problem); register an address that clients can reach", metadata: fields)
    }
}
