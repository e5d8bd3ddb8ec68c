import Logging
import RegistryStore
import Synchronization

/// Logs instances that lost their ID to another service, whichever API, import or source registered it.
///
/// At most `maxLines` replacements per second get a line each, and the rest share one.
final class ReplacementLogger: RegistryObserver {
    static let maxLines: Int = 5

    private struct State {
        var count: Int = 0
        /// The first replacements, up to `maxLines`.
        var first: [(old: Entry, new: Entry)] = []
    }

    private struct InstanceID: Hashable {
        let namespace: Namespace
        let id: String
    }

    private let state = Mutex(State())

    var readsContent: Bool { false }

    func registryDidChange(_ batch: ChangeBatch) {
        guard !batch.restarts, !batch.onlyRemoves else { return }
        // Use a span, because copying would touch every entry of a large batch.
        let changes = batch.changes.span
        // The service is part of the key, so a replacement is a removal and a write in one batch.
        var removed: [InstanceID: Entry] = [:]
        for index in changes.indices where changes[index].current == nil && changes[index].kind != .expiry {
            guard let old = changes[index].previous, let id = old.instance?.id else { continue }
            removed[InstanceID(namespace: old.namespace, id: id)] = old
        }
        guard !removed.isEmpty else { return }
        for index in changes.indices {
            guard let new = changes[index].current, let instance = new.instance,
                let old = removed[InstanceID(namespace: new.namespace, id: instance.id)],
                old.instance?.service != instance.service
            else { continue }
            state.withLock { state in
                state.count += 1
                if state.first.count < Self.maxLines { state.first.append((old, new)) }
            }
        }
    }

    /// Logs the replacements since the last call.
    func log(_ logger: Logger) {
        let replaced: State = state.withLock { state in
            defer { state = State() }
            return state
        }
        for (old, new) in replaced.first {
            var fields: Logger.Metadata = [
                "id": "\(new.instance?.id ?? "")", "service": "\(new.instance?.service ?? "")",
                "endpoint": "\(new.endpointText)", "replaced_service": "\(old.instance?.service ?? "")",
                "replaced_endpoint": "\(old.endpointText)",
            ]
            if new.namespace != .default { fields["namespace"] = "\(new.namespace)" }
            logger.warning("instance replaced: another service registered its ID", metadata: fields)
        }
        guard replaced.count > replaced.first.count else { return }
        logger.warning(
            "more instances replaced: other services registered their IDs",
            metadata: ["count": "\(replaced.count - replaced.first.count)"])
    }
}
