import Synchronization

/// Limits the memory of all tenants' v2 event histories together.
///
/// Above the limit, the largest history drops its oldest events. A tenant that writes a lot therefore shortens its own
/// history, not those of tenants that use less.
final class HistoryBudget: Sendable {
    private struct WeakHistory {
        weak var history: EventHistory?
    }

    let limit: Int
    private let used = Atomic(0)
    /// Locked before a history's own lock, never after it.
    private let registered = Mutex<[WeakHistory]>([])

    init(limit: Int) { self.limit = limit }

    /// The bytes that all histories hold.
    var bytes: Int { used.load(ordering: .relaxed) }

    func register(_ history: EventHistory) {
        registered.withLock { registered in
            registered.removeAll { $0.history == nil }
            registered.append(WeakHistory(history: history))
        }
    }

    /// Records that a history grew, or shrank if `bytes` is negative.
    func add(_ bytes: Int) { used.add(bytes, ordering: .relaxed) }

    /// Drops events until the total is within the limit. The caller must not hold a history's lock.
    func enforce() {
        guard bytes > limit else { return }
        registered.withLock { registered in
            let histories = registered.compactMap(\.history)
            while bytes > limit {
                guard let largest = histories.max(by: { $0.bytes < $1.bytes }), largest.evictOldest() else { return }
            }
        }
    }
}
