import Synchronization

/// A memory budget shared by the requests and responses of all connections.
package final class MemoryBudget: Sendable {
    private let reserved = Atomic<Int>(0)
    private let limit: Int

    package init(limit: Int) { self.limit = limit }

    /// The number of bytes currently reserved.
    package var count: Int { reserved.load(ordering: .relaxed) }

    /// Reserves `bytes`. Returns false and reserves nothing if that would exceed the limit.
    package func reserve(_ bytes: Int) -> Bool {
        if reserved.add(bytes, ordering: .relaxed).newValue <= limit { return true }
        release(bytes)
        return false
    }

    package func release(_ bytes: Int) { reserved.subtract(bytes, ordering: .relaxed) }
}
