import RegistryStore

/// The contexts of v2 writes in flight to an external cluster, used to recognize their events in the cluster's watch
/// stream.
struct PendingV2Writes: Sendable {
    private var contexts: [UInt64: V2WriteContext] = [:]
    /// The token of the latest write to each key. A token is a key of `contexts`.
    private var tokensByKey: [[UInt8]: UInt64] = [:]
    private var lastToken: UInt64 = 0

    var isEmpty: Bool { contexts.isEmpty }

    mutating func add(_ writeContext: V2WriteContext) -> UInt64 {
        lastToken += 1
        contexts[lastToken] = writeContext
        tokensByKey[writeContext.key] = lastToken
        return lastToken
    }

    mutating func remove(_ token: UInt64) {
        guard let writeContext = contexts.removeValue(forKey: token), tokensByKey[writeContext.key] == token else {
            return
        }
        tokensByKey[writeContext.key] = nil
    }

    /// Returns the context of the write that caused `change`.
    func writeContext(of change: Change) -> V2WriteContext? {
        guard !contexts.isEmpty, let writeContext = tokensByKey[change.key].flatMap({ contexts[$0] }),
            writeContext.directory == nil,
            writeContext.action.removes == (change.current == nil)
        else { return nil }
        return writeContext
    }

    /// Returns the context of the directory write that `operation` describes.
    func writeContext(of operation: DirectoryOperation) -> V2WriteContext? {
        contexts.values.first { DirectoryOperation($0) == operation }
    }
}

extension KeyspaceEvent.Action {
    fileprivate var removes: Bool {
        switch self {
        case .delete, .compareAndDelete, .expire: true
        case .get, .set, .create, .update, .compareAndSwap: false
        }
    }
}
