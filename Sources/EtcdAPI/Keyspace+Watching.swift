import RegistryStore

extension Keyspace {
    /// Begins to wait for changes at a path.
    ///
    /// - Parameters:
    ///   - since: the index of the first event wanted; 0 for the next one.
    /// - Returns: the events, and the index of the store as the wait began.
    /// - Throws: `historyCleared` when events since then are not known here, as for an index of another node. The error
    ///   names a greater index, with which the client can go on once it has read anew.
    func watch(
        _ path: [UInt8], recursive: Bool, stream: Bool, since: UInt64
    ) throws(V2Error) -> (events: EtcdEvents, index: Int64) {
        let first = Int64(clamping: since)
        guard since == 0 || registry.canFollow(fromRevision: first) else {
            let index = registry.revision(above: first, for: namespace)
            throw .cleared(oldest: index, asked: since, index: index)
        }
        // The history hears of its own tenant's changes alone; what was before this moment it has heard.
        let before = self.index
        guard let slot = shared.v2Watches.slot(for: namespace, limit: history.watchesMax) else {
            history.countRefusedWatch()
            let cause = "watchers: this namespace has used its share of the node's \(history.watchesMax)"
            throw V2Error(.overloaded, cause: cause, index: before)
        }
        let (queue, index) = try history.watch(
            path, recursive: recursive, stream: stream, since: since == 0 ? nil : since)
        return (EtcdEvents(keyspace: self, queue: queue, slot: slot), max(index, before))
    }
}

extension V2Error {
    static func cleared(oldest: Int64, asked: UInt64, index: Int64) -> V2Error {
        V2Error(.historyCleared, cause: "the requested history has been cleared [\(oldest)/\(asked)]", index: index)
    }
}
