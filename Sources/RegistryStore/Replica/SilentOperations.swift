/// This node's operations that are not in the change feed and have yet to be announced to peers: new versions of
/// unchanged entries, and tombstones of unseen keys.
package struct SilentOperations: Sendable {
    private static let maxCount = 20_000

    package private(set) var operations: [(key: EntryKey, version: Version)] = []
    /// Whether some were dropped because of the limit. Peers find those by comparing digests.
    package private(set) var hasOverflowed = false

    mutating func add(_ key: EntryKey, _ version: Version) {
        if operations.count < Self.maxCount { operations.append((key, version)) } else { hasOverflowed = true }
    }
}

extension Registry {
    /// Returns the silent operations since the previous call.
    package func takeSilentOperations() -> SilentOperations {
        locked { state in
            defer { state.core.silentOperations = SilentOperations() }
            return state.core.silentOperations
        }
    }
}
