import RegistryStore

extension Keyspace {
    /// Starts a v2 watch on a path.
    ///
    /// - Parameter since: The index of the first event to deliver, or 0 for the next event.
    /// - Returns: The events, and the store's index when the watch started.
    /// - Throws: `historyCleared` if this node cannot resume from `since`, for example another node's index.
    ///   The error contains a greater index, from which the client can resume after reading again.
    func watch(
        _ path: [UInt8], recursive: Bool, stream: Bool, since: UInt64
    ) throws(V2Error) -> (events: EtcdEventStream, index: Int64) {
        let first = Int64(clamping: since)
        guard since == 0 || registry.canFollow(fromRevision: first) else {
            let index = registry.revision(above: first, for: namespace)
            throw .cleared(oldest: index, requested: since, index: index)
        }
        // The history sees only its own tenant's changes, so its index can lag. It has seen every change up to this
        // index.
        let before = self.index
        guard let slot = shared.v2Watches.slot(for: namespace, limit: history.maxWatches) else {
            history.countRefusedWatch()
            let cause = "watchers: this namespace has used its share of the node's \(history.maxWatches)"
            throw V2Error(.overloaded, cause: cause, index: before)
        }
        let (queue, index) = try history.watch(
            path, recursive: recursive, stream: stream, since: since == 0 ? nil : since)
        return (EtcdEventStream(keyspace: self, queue: queue, slot: slot), max(index, before))
    }
}

extension V2Error {
    static func cleared(oldest: Int64, requested: UInt64, index: Int64) -> V2Error {
        V2Error(.historyCleared, cause: "the requested history has been cleared [\(oldest)/\(requested)]", index: index)
    }
}
